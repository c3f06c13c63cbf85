-- SPDX-License-Identifier: MIT
-- The fields of the roster KEYS[1], as one request sees them.

local fields, cache = {}, {}
local is_prolonged = false

-- The text of the field NAME, or false.
function fields.find(name)
  if cache[name] == nil then cache[name] = redis.call('HGET', KEYS[1], name) end
  return cache[name]
end

function fields.get(name)
  return fields.find(name) or ''
end

function fields.set(name, text)
  if fields.find(name) == text then return end
  -- This must be the first write (rules.md: a full server).
  if not is_prolonged then
    is_prolonged = redis.call('PEXPIRE', KEYS[1], require('storage/retention_other').ROSTER) == 1
  end
  redis.call('HSET', KEYS[1], name, text)
  cache[name] = text
end

function fields.delete(name)
  redis.call('HDEL', KEYS[1], name)
  cache[name] = false
end

-- How CONDITION is stored and sent.
function fields.flag(condition)
  if condition then return 1 end
  return 0
end

return fields
