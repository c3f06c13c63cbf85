-- SPDX-License-Identifier: MIT
--
-- release: who held it, waited for it, or does not know whether he got it, wants
-- it no more.
--
-- ARGV: TAIL; FENCE (0: whatever there is of him); STATE ('e': a run has ended,
-- 'n': there was none); NOTE (how it ended, to be put behind the tail); COOLS
-- ('1': --min-hold counts); ONCE, WANTED (of a success with --once-per, else
-- missing).

local id = string.match(ARGV[1], TAIL)
if not id or not string.find(ARGV[2], '^%d+$') then
  return redis.error_reply('NETFLOCK bad request')
end
local alone = not ARGV[6]
for _, name in ipairs(KEYS) do
  local s = lock(name)
  if not s then return {'foreign', name, redis.call('TYPE', name).ok} end
  alone = alone and s.id == id and s.fence == ARGV[2] and s.state == 'h'
    and s.ends > now and redis.call('ZCARD', name .. ':queue') == 0
end
if not alone then return others() end
for _, name in ipairs(KEYS) do
  local s = lock(name)
  s.state, s.ends, s.tail = ARGV[3], now, s.tail .. ARGV[4]
  if ARGV[5] ~= '1' then s.kept = 0 end
  write(s)
  -- Who waits although the server lost his place hears this.
  redis.pcall('PUBLISH', name, 'free')
end
return {'ok', 0, 0}
