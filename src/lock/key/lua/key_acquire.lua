-- SPDX-License-Identifier: MIT
-- ARGV: TOKEN, TTL ('0': no expiry), UNIQUE ('1': no other client has this
-- token), UPTIME ('1': report the server's, in seconds).

local lock = require('key')

local key, token, ttl = KEYS[1], ARGV[1], ARGV[2]
local created
if ttl == '0' then
  created = redis.call('SET', key, token, 'NX')
else
  created = redis.call('SET', key, token, 'NX', 'PX', ttl)
end
if not created then
  local value, kind = lock.holder(key)
  if ARGV[3] ~= '1' or value ~= token then return lock.busy(key, value, kind) end
  -- An earlier request acquired it, and its reply was lost.
  if ttl ~= '0' then redis.call('PEXPIRE', key, ttl) end
end
local info = ARGV[4] == '1' and redis.pcall('INFO', 'server')
local uptime = type(info) == 'string' and info:match('uptime_in_seconds:(%d+)')
return {'ok', -1, '', tonumber(uptime) or -1}
