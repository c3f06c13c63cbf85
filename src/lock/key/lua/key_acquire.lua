-- SPDX-License-Identifier: MIT
-- ARGV: TOKEN, TTL ('0': no expiry), UNIQUE ('1': no other client has this
-- token), MIN_UPTIME (for a vote in a quorum, in seconds; else '').

local lock = require('key')
local member = require('member')

local key, token, ttl = KEYS[1], ARGV[1], ARGV[2]
local clustered, uptime, id
if ARGV[4] ~= '' then clustered, uptime, id = member.describe() end
if clustered then return {'cluster'} end
-- A server whose vote does not count stores nothing.  Other contenders would
-- take the key for a holder's, and the real holder could not restore its own.
if uptime and uptime < tonumber(ARGV[4]) then
  local value, kind = lock.holder(key)
  if value then return lock.busy(key, value, kind) end
  redis.call('DEL', key)  -- a replica refuses this, as in lock.lost()
  return {'young', (tonumber(ARGV[4]) - uptime) * 1000, '', id}
end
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
return {'ok', -1, '', id}
