-- SPDX-License-Identifier: MIT
-- key_release: give the lock back.  Whatever became of it: if it is free now one who waits is to know, by an element in the
-- list KEYS[2], which lasts ARGV[2] ms.

local lock = require('key')

local key, token = KEYS[1], ARGV[1]
local signal = KEYS[2]
local who = lock.holder(key)
-- It is the holder's token ("" is nobody's), or ARGV[4] is its SHA1: so operators name tokens that are no text.
if who and (who ~= token or token == '') and redis.sha1hex(who) ~= ARGV[4] then return lock.lost(key) end
-- ARGV[3]: its keeper, if it has one, is to know that it was given back and not taken away.
if ARGV[3] == '1' then redis.pcall('PUBLISH', key .. ':' .. token, 'returned') end
if signal then
  redis.call('DEL', signal)
  redis.call('LPUSH', signal, '1')
  redis.call('PEXPIRE', signal, ARGV[2])
end
return {redis.call('DEL', key) == 1 and 'ok' or 'gone'}
