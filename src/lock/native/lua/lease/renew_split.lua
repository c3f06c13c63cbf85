-- SPDX-License-Identifier: MIT
-- renew, while the hash slot moves (rules.md: a moving slot).  A lease is stored in parts: each main
-- key and, if it is shared, ':holders' and ':leases'.  Each part is extended without reading the
-- others, so they may be on different nodes.  No key is created, and no lease is restored.

local holders = require('lease/holders')
local now = require('storage/clock').now
local record = require('storage/record')
local requests = require('storage/requests')
local retention_other = require('storage/retention_other')
local store = require('storage/store')

local function keep(key)
  redis.call('PEXPIRE', key, retention_other.MOVING)
end

local function lost(renewal, found)
  for i, key in ipairs(renewal.keys) do
    if key == found.key then return {'lost', i, found.text, 0} end
  end
end

-- Extend the record FOUND if it is the lease of RENEWAL.  Returns the ms that were left, or nil and
-- the reply if FOUND proves that the lease is lost.
local function extend(found, renewal)
  if found.tail.id == renewal.tail.id and holders.may_run(found) and holders.confirms(found, renewal) then
    local left = found.ends - now
    holders.extend(found, renewal)
    return left
  end
  return nil, found.state ~= record.GRANTED and tonumber(found.fence) >= tonumber(renewal.fence)
    and lost(renewal, found)
end

-- By suffix.  Each takes the main key, and returns as extend() does.
local PARTS = {}

PARTS[''] = function(key, renewal)
  local lock = store.read(key)
  if not lock or not lock.text then return nil end
  if lock.sharing and renewal.tail.limit ~= 1 then
    keep(key)
    return math.huge
  end
  local left, reply = extend(lock, renewal)
  if left then store.write(lock) end
  return left, reply
end

PARTS[':holders'] = function(key, renewal)
  local own = record.decode(redis.call('HGET', key .. ':holders', renewal.tail.id) or '', key, {key = key})
  if not own then return nil end
  local left, reply = extend(own, renewal)
  if left then
    keep(key .. ':holders')
    redis.call('HSET', key .. ':holders', renewal.tail.id, record.encode(own))
  end
  return left, reply
end

PARTS[':leases'] = function(key, renewal)
  local score = tonumber(redis.call('ZSCORE', key .. ':leases', renewal.tail.id))
  if not score then return nil end
  keep(key .. ':leases')
  redis.call('ZADD', key .. ':leases', tostring(math.max(score, renewal.ends)), renewal.tail.id)
  return score - now
end

-- Extend the parts with SUFFIXES of the locks KEYS.
local function renew(renewal, keys, suffixes)
  local request, least = PARTS[suffixes[1]] and requests.of(renewal.tail, keys[1]), renewal.ends - now
  if not request then return redis.error_reply('NETFLOCK bad request') end
  renewal.keys = request.keys
  for _, key in ipairs(keys) do
    for i = 1, request.limit == 1 and 1 or #suffixes do
      local left, reply = PARTS[suffixes[i]](key, renewal)
      if not left then return reply or require('storage/try_again') end
      least = math.min(least, left)
    end
  end
  return least > 0 and {'ok', least, 0} or {'ok', -1, 1}
end

-- KEYS[1] is the one part to extend.
local function one(renewal)
  local key, suffix = KEYS[1]:match('^(.*})(.*)$')
  return renew(renewal, {key}, {suffix})
end

-- All parts must be on this node.  The record comes first: other scripts derive the score in
-- ':leases' from it.
local function all(renewal)
  return renew(renewal, KEYS, {'', ':holders', ':leases'})
end

return {one = one, all = all}
