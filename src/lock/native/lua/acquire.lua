-- SPDX-License-Identifier: MIT
--
-- acquire: get a lock, or all of several.  Who is told that it is granted, or did
-- not hear the reply, asks once more: then it is his for certain.
--
-- ARGV: TAIL, ORDER (to wait: his place, 0 for none yet; else ''), KNEW (as the
-- last reply had it), CHAIN, ONCE, WANTED; all but the first may be missing.

local id, ttl, limit, cool, keep = string.match(ARGV[1], TAIL)
local w = {id = id, ttl = tonumber(ttl), limit = tonumber(limit),
  cool = tonumber(cool), keep = keep, tail = ARGV[1], names = KEYS}
if not id or w.ttl == 0 or w.ttl + w.cool > 1e13 or #KEYS == 0 or #KEYS > 100
    or #w.tail > 16384 then
  return redis.error_reply('NETFLOCK bad request')
end

-- Whether nobody else is concerned: then this is all.
local alone = w.limit == 1 and (ARGV[2] or '') == '' and (ARGV[5] or '') == ''
for _, name in ipairs(KEYS) do
  local s = lock(name)
  if not s then return {'foreign', name, redis.call('TYPE', name).ok} end
  alone = alone and free(s) and s.shared == '-'
    and redis.call('ZCARD', name .. ':queue') == 0
end
if alone then
  local fence = next_fence(w)
  for i, name in ipairs(fence and KEYS or {}) do
    local refused = take(lock(name), w, 'h', fence, now + w.ttl, i == 1)
    if refused then return refused end
  end
  if fence then return {'held', fence, 0} end
end
return others(w)
