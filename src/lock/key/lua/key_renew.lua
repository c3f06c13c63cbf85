-- SPDX-License-Identifier: MIT
-- Extend the lease to TTL from now, but never shorten it.
--
-- ARGV: TOKEN, TTL ('0': only check), EXTERNAL ('1': do not give an expiry to a
-- key that has none).

local lock = require('key')

local key, token, ttl = KEYS[1], ARGV[1], ARGV[2]
local value = lock.holder(key)
if not value then
  redis.call('DEL', key)  -- a replica refuses this, as in lock.lost()
  return {'gone'}
end
if value ~= token then return lock.lost(key) end
local left = redis.call('PTTL', key)
if ARGV[3] == '1' and left == -1 then return {'endless'} end
if ttl ~= '0' and left < tonumber(ttl) then
  redis.call('PEXPIRE', key, ttl)
  -- CLIENT TRACKING reports changes to what was read after the last write.
  redis.call('EXISTS', key)
end
return {'ok', left}
