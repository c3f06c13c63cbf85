-- SPDX-License-Identifier: MIT
-- key_renew: the lock is to last ARGV[2] ms from now on, or longer if it does already.  If that is "", only look.

local lock = require('key')

local key, token = KEYS[1], ARGV[1]
local ttl = ARGV[2]
local who = lock.holder(key)
if who and who ~= token then return lock.lost(key) end
if not who then
  -- As in lock.lost().
  redis.call('DEL', key)
  return {'gone'}
end
local left = redis.call('PTTL', key)
if ttl == '' then return {'ok', 'left', tostring(left)} end
-- ARGV[3]: somebody from outside asks.
if ARGV[3] == '1' and left == -1 then return {'endless'} end
if left < tonumber(ttl) then
  redis.call('PEXPIRE', key, ttl)
  -- CLIENT TRACKING tells of what was read after the last write.
  redis.call('EXISTS', key)
end
return {'ok', 'left', tostring(left)}
