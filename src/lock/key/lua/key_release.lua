-- SPDX-License-Identifier: MIT
-- KEYS[2], if given, is a list that waiters BLPOP: a free lock puts one signal
-- there.
--
-- ARGV: TOKEN ('': none), the signal's TTL, a MESSAGE for the holder's keeper
-- ('': none), and the SHA-1 of the token, for tokens that are not text.

local lock = require('key')

local key, signal, token, message = KEYS[1], KEYS[2], ARGV[1], ARGV[3]
local value = lock.holder(key)
if value and (value ~= token or token == '')
    and redis.sha1hex(value) ~= ARGV[4] then
  return lock.lost(key)
end
if value and message ~= '' then
  redis.pcall('PUBLISH', key .. ':' .. token, message)
end
if signal then
  -- A node whose slot is migrating could not create the list again.
  if redis.call('TYPE', signal).ok ~= 'list' then
    redis.call('DEL', signal)
    redis.call('LPUSH', signal, '1')
  end
  redis.call('PEXPIRE', signal, ARGV[2])
end
return {redis.call('DEL', key) == 1 and 'ok' or 'gone'}
