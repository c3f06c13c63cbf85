-- SPDX-License-Identifier: MIT
-- The subscribers of a lock's channels, as this server sees them (rules.md: a recall).

local subscribers = {}

-- How many CHANNEL has; nil if the user may not ask.  The result of PUBLISH would also count a
-- monitor's pattern subscription.
function subscribers.count(channel)
  local reply = redis.pcall('PUBSUB', 'NUMSUB', channel)
  if not reply.err then return reply[2] end
end

function subscribers.channel(client)
  return client.keys[1] .. ':' .. client.id
end

-- Whether CLIENT is subscribed; nil if the user may not ask.
function subscribers.has(client)
  local count = subscribers.count(subscribers.channel(client))
  return count and count > 0
end

-- Ask the holders of LOCK to renew, and its waiters to ask again, once per request.  Returns whether
-- the message was sent.
function subscribers.recall(lock)
  lock.is_recalled = lock.is_recalled or type(redis.pcall('PUBLISH', lock.key, 'free forgotten')) == 'number'
  return lock.is_recalled
end

return subscribers
