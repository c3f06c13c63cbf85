-- SPDX-License-Identifier: MIT
-- The keys beside a lock's main key, named by their suffixes (protocol.md, "Keys").

local TYPES = {[''] = 'string', [':queue'] = 'zset', [':waiters'] = 'hash', [':leases'] = 'zset',
  [':holders'] = 'hash', [':history'] = 'list'}

local parts = {}

-- The reply 'foreign' if a part has the wrong type.  The default is all that a decision needs.
function parts.foreign(key, suffixes)
  for _, suffix in ipairs(suffixes or {':queue', ':waiters', ':leases', ':holders'}) do
    local kind = redis.call('TYPE', key .. suffix).ok
    if kind ~= 'none' and kind ~= TYPES[suffix] then return {'foreign', key .. suffix, kind} end
  end
end

-- The reply 'foreign' for KEY, whose value cannot be decoded.
function parts.refuse(key)
  return {'foreign', key, redis.call('TYPE', key).ok}
end

-- The string with SUFFIX; empty if there is none, and '?' if it cannot be read.
function parts.text(key, suffix)
  local text = redis.pcall('GET', key .. suffix) or ''
  return type(text) == 'string' and text or '?'
end

-- The score at INDEX of a sorted set, or 0.
function parts.score(set, index)
  return tonumber(redis.call('ZRANGE', set, index, index, 'WITHSCORES')[2]) or 0
end

-- The members of SET up to the index LAST, each with its text from HASH.
function parts.list(set, hash, last)
  local flat, list = redis.call('ZRANGE', set, 0, last, 'WITHSCORES'), {}
  for i = 1, #flat, 2 do
    local text = redis.call('HGET', hash, flat[i]) or ''
    -- Dragonfly gives a score as a number.
    list[#list + 1] = {id = flat[i], score = tostring(flat[i + 1]), text = text}
  end
  return list
end

-- Remove ID from a queue; returns whether it was there.  Errors are ignored if KEY is OPTIONAL.
function parts.dequeue(key, id, optional)
  local call = optional and redis.pcall or redis.call
  local removed = call('ZREM', key .. ':queue', id) == 1
  call('HDEL', key .. ':waiters', id)
  return removed
end

return parts
