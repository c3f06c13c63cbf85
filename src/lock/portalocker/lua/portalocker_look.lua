-- SPDX-License-Identifier: MIT
-- portalocker_look: how many have subscribed to the channel KEYS[1]; to exactly those goes the ping ARGV[1], if there is one.

-- A replica has other subscribers than its master.  That it is one shows a write, which changes nothing.
local refused = redis.pcall('SETRANGE', KEYS[1], 0, '')
if type(refused) == 'table' and string.find(refused.err or '', 'READONLY') then return refused end
local count = redis.call('PUBSUB', 'NUMSUB', KEYS[1])[2]
if ARGV[1] ~= '' then redis.call('PUBLISH', KEYS[1], ARGV[1]) end
return count
