-- SPDX-License-Identifier: MIT
-- key_inspect: who has the lock, in the words of inspect; if there is a token, whether that has it.

local lock = require('key')

local key, token = KEYS[1], ARGV[1]
local time = redis.call('TIME')
local now = string.format('%.0f', time[1] * 1000 + math.floor(time[2] / 1000))
local kind = redis.call('TYPE', key).ok
if kind == 'none' then return {'ok', 'now', now} end
if kind ~= 'string' then return {'wrongtype', 'key', key, 'type', kind} end
local who = lock.holder(key)
if token ~= '' and token ~= who then return {'ok', 'now', now, 'exists', '1'} end
return {'ok', 'now', now, 'exists', '1', 'holders', '1', 'token.1', who, 'id.1', redis.sha1hex(who), 'state.1', 'held',
  'kind.1', 'program', 'limit.1', '1', 'ends.1', tostring(redis.call('PTTL', key))}
