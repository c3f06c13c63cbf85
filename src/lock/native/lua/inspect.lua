-- SPDX-License-Identifier: MIT
--
-- inspect: look at one lock at one moment; writes nothing.
--
-- ARGV: how many who wait are to be told of, how many runs of the history, and an
-- id, if of those who share the lock only that one matters.
--
-- Reply: the server's clock; the lock's text; those who share it, each as {id,
-- text, whether somebody listens on his channel}, and how many; those who wait, the
-- same with their places in front, and how many; runs that are over; whether
-- somebody listens on the channel of who has it alone.

local TAIL = '(%S+) %d+ %d+ %d+ %S+ %d+ (%d+) (%Z*)'
local HOLDER, WAITER = '^2 %a %d+ %d+ %d+ %S+ ' .. TAIL, '^%d+ %S+ ' .. TAIL

local key = KEYS[1]
local time = redis.call('TIME')

-- He does so on the channel of the first lock that he asked for.
local function listens(text, pattern)
  local id, count, first = string.match(text, pattern)
  if not id then return 0 end
  local n = redis.pcall('PUBSUB', 'NUMSUB',
    (count == '1' and key or first) .. ':' .. id)
  return not n.err and n[2] > 0 and 1 or 0
end

-- The first COUNT of a sorted set, with their records.
local function some(set, records, count, pattern)
  if count < 1 then return {} end
  local flat = redis.call('ZRANGE', key .. set, 0, count - 1, 'WITHSCORES')
  local list = {}
  for i = 1, #flat, 2 do
    local text = redis.call('HGET', key .. records, flat[i]) or ''
    list[#list + 1] = {flat[i], text, listens(text, pattern), flat[i + 1]}
  end
  return list
end

local function sharers()
  local text = ARGV[3] and redis.call('HGET', key .. ':holders', ARGV[3])
  return text and {{ARGV[3], text, listens(text, HOLDER), ''}}
    or some(':leases', ':holders', 500, HOLDER)
end

local count = tonumber(ARGV[2])
local parts = {'', 'string', ':leases', 'zset', ':holders', 'hash', ':queue', 'zset',
  ':waiters', 'hash', ':history', 'list'}
for i = 1, #parts, 2 do
  local kind = redis.call('TYPE', key .. parts[i]).ok
  if kind ~= 'none' and kind ~= parts[i + 1] then
    -- For want of the last run alone no lock is out of reach.
    if i < #parts - 1 or count > 1 then return {'foreign', key .. parts[i], kind} end
    count = 0
  end
end
local text = redis.call('GET', key)
if text and not string.find(text, HOLDER) then return {'foreign', key, 'string'} end
text = text or ''
return {'lock', time[1] * 1000 + math.floor(time[2] / 1000), text,
  sharers(), redis.call('ZCARD', key .. ':leases'),
  some(':queue', ':waiters', tonumber(ARGV[1]), WAITER),
  redis.call('ZCARD', key .. ':queue'),
  count > 0 and redis.call('LRANGE', key .. ':history', 0, count - 1) or {},
  listens(text, HOLDER)}
