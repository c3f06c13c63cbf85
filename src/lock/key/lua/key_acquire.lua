-- SPDX-License-Identifier: MIT
-- key_acquire: take the lock for ARGV[2] ms, or for ever if that is "".

local lock = require('key')

local key, token = KEYS[1], ARGV[1]
local ttl, taken = ARGV[2]

-- ARGV[4]: tell for how many seconds this server has been up.  What it knew before that it may have forgotten.
local function ok()
  if ARGV[4] ~= '1' then return {'ok'} end
  local info = redis.pcall('INFO', 'server')
  return {'ok', 'up', type(info) == 'string' and info:match('uptime_in_seconds:(%d+)') or '-1'}
end

if ttl == '' then
  taken = redis.call('SET', key, token, 'NX')
else
  taken = redis.call('SET', key, token, 'NX', 'PX', ttl)
end
if taken then return ok() end
local kind = redis.call('TYPE', key).ok
if kind ~= 'string' then return {'wrongtype', 'type', kind} end
local who = lock.holder(key)
-- ARGV[3]: nobody else has this token.  So it was taken before, and the reply to that never came.
if ARGV[3] == '1' and who == token then
  if ttl ~= '' then redis.call('PEXPIRE', key, ttl) end
  return ok()
end
return {'busy', 'token', who, 'ends', tostring(redis.call('PTTL', key))}
