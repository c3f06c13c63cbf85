-- SPDX-License-Identifier: MIT
-- renew, while the hash slot moves (rules.md: a moving slot).  A lease is stored in parts: each main
-- key and, if it is shared, ':holders' and ':leases'.  Each part is extended without reading the
-- others, so they may be on different nodes.  No key is created, and no lease is restored.

local holders = require('holders')
local record = require('record')
local resharding = require('resharding')
local retention = require('retention')
local store = require('store')

local now = store.now

local function keep(key)
  redis.call('PEXPIRE', key, retention.MOVING_LIFE)
end

local function lost(claim, found)
  for i, key in ipairs(claim.keys) do
    if key == found.key then return {'lost', i, found.text, 0} end
  end
end

-- Extend the record FOUND if it is the lease of CLAIM.  Returns the ms that were left, or nil and
-- the reply if FOUND proves that the lease is lost.
local function extend(found, claim, ends)
  if found.id == claim.id and holders.may_run(found) and holders.confirms(found, claim) then
    local left = found.ends - now
    holders.extend(found, claim, ends)
    return left
  end
  return nil, found.state ~= record.GRANTED and tonumber(found.fence) >= tonumber(claim.fence)
    and lost(claim, found)
end

-- By suffix.  Each takes the main key, and returns as extend() does.
local PARTS = {}

PARTS[''] = function(key, claim, ends)
  local lock = store.read({}, key)
  if not lock or not lock.text then return nil end
  if lock.shared ~= '-' and claim.limit ~= 1 then
    keep(key)
    return math.huge
  end
  local left, reply = extend(lock, claim, ends)
  if left then store.write(lock) end
  return left, reply
end

PARTS[':holders'] = function(key, claim, ends)
  local own = record.decode(redis.call('HGET', key .. ':holders', claim.id) or '', key)
  if not own then return nil end
  local left, reply = extend(own, claim, ends)
  if left then
    keep(key .. ':holders')
    redis.call('HSET', key .. ':holders', claim.id, record.encode(own))
  end
  return left, reply
end

PARTS[':leases'] = function(key, claim, ends)
  local score = tonumber(redis.call('ZSCORE', key .. ':leases', claim.id))
  if not score then return nil end
  keep(key .. ':leases')
  redis.call('ZADD', key .. ':leases', math.max(score, ends) .. '', claim.id)
  return score - now
end

-- With PART, KEYS[1] is the one part to extend.  Otherwise all parts must be on this node.
return function(ends, part, ...)
  local tail, fence, _, killed = ...
  -- The record first: other scripts derive the score in ':leases' from it.
  local keys, suffixes = KEYS, {'', ':holders', ':leases'}
  if part then
    local key, suffix = string.match(KEYS[1], '^(.*})(.*)$')
    keys, suffixes = {key}, {suffix}
  end
  local claim, least = PARTS[suffixes[1]] and require('tails').request(tail, keys[1]), ends - now
  if not claim then return redis.error_reply('NETFLOCK bad request') end
  claim.fence, claim.killed = fence, killed == '1'
  for _, key in ipairs(keys) do
    for i = 1, claim.limit == 1 and 1 or #suffixes do
      local left, reply = PARTS[suffixes[i]](key, claim, ends)
      if not left then return reply or resharding.try_again() end
      least = math.min(least, left)
    end
  end
  return least > 0 and {'ok', least, 0} or {'ok', -1, 1}
end
