-- SPDX-License-Identifier: MIT
-- portalocker_look: how many have subscribed to the channel KEYS[1]; to exactly those goes the ping ARGV[1], if there
-- is one.  A caller that has subscribed passes its private channel as ARGV[2], and the number of its subscriptions as
-- ARGV[3].  It gets -1 if this server does not have them all (portalocker.h).

-- A replica has other subscribers than its master.  That it is one shows a write, which changes nothing.
local refused = redis.pcall('SETRANGE', KEYS[1], 0, '')
if type(refused) == 'table' and string.find(refused.err or '', 'READONLY') then return refused end
if ARGV[2] and redis.call('PUBSUB', 'NUMSUB', ARGV[2])[2] < tonumber(ARGV[3]) then return -1 end
local count = redis.call('PUBSUB', 'NUMSUB', KEYS[1])[2]
if ARGV[1] ~= '' then redis.call('PUBLISH', KEYS[1], ARGV[1]) end
return count
