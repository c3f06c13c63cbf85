-- SPDX-License-Identifier: MIT
--
-- renew: a lease goes on for another whole ttl; one that the server forgot comes
-- back.
--
-- ARGV: TAIL, FENCE, SLOT ('-' if it has none), KILLED ('1': keep it though it was
-- reset).

local id, ttl = string.match(ARGV[1], TAIL)
if not id or not string.find(ARGV[2], '^%d+$') then
  return redis.error_reply('NETFLOCK bad request')
end
local till, left, ours = now + ttl, math.huge, true
for _, name in ipairs(KEYS) do
  local s = lock(name)
  if not s then return {'foreign', name, redis.call('TYPE', name).ok} end
  ours = ours and s.id == id and s.fence == ARGV[2] and s.state == 'h'
    and s.ends > now
  left = math.min(left, s.ends - now)
end
if not ours then return others() end
for _, name in ipairs(KEYS) do
  local s = lock(name)
  -- Never shorter: others may have made it longer (rules.md: by token).
  if s.ends < till then s.ends, s.tail = till, ARGV[1] end
  write(s)
end
return {'ok', left, 0}
