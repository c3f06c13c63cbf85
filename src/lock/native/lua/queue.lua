-- SPDX-License-Identifier: MIT
-- How a queue is stored, and its clients' channels.  ':queue' has the ids, sorted by ORDER, and
-- ':waiters' has 'DUE KNEW TAIL' for each.  A waiter asks again before DUE, or counts as dead.

local now = require('store').now
local retention = require('retention')
local tails = require('tails')

local LATEST_DUE_MS = 45000  -- no waiter promises to ask again later than this
-- GRACE_MS: how long an unresponsive waiter may delay the others.
local queue = {GRACE_MS = 5000}

-- A client of format 1 has `names` and `token` in place of `keys` and `id`.
local function channel(client)
  return (client.keys or client.names)[1] .. ':' .. (client.token or client.id)
end

-- Whether the message was sent; the user may lack the permission.
function queue.notify(client, message)
  return type(redis.pcall('PUBLISH', channel(client), message)) == 'number'
end

-- Whether CLIENT is subscribed; nil if the user may not ask.
function queue.subscribed(client)
  local reply = redis.pcall('PUBSUB', 'NUMSUB', channel(client))
  if not reply.err then return reply[2] > 0 end
end

-- DUE, KNEW and TAIL, or nil.
function queue.decode(text)
  return string.match(text, '^(%d+) (%S+) (.*)$')
end

function queue.encode(waiter)
  return waiter.due .. ' ' .. (waiter.knew or '0:') .. ' ' .. waiter.tail
end

function queue.save(key, waiter)
  redis.call('HSET', key .. ':waiters', waiter.id, queue.encode(waiter))
  redis.call('PEXPIRE', key .. ':waiters', retention.QUEUE_LIFE)
end

-- Keep the queue.  A full server allows this, and then all writes (rules.md: a full server).
function queue.touch(key)
  redis.call('PEXPIRE', key .. ':queue', retention.QUEUE_LIFE)
end

function queue.insert(key, order, id)
  redis.call('ZADD', key .. ':queue', order, id)
  queue.touch(key)
end

-- Replace a lost waiter record with one that has ttl 0 and so gets no grant.  Tell the waiter to
-- ask again, and the next one to ask in case it does not.
local function replace_lost(key, id)
  local waiter = {id = id, keys = {key}, limit = 1, ttl = 0, due = now + queue.GRACE_MS,
    knew = '0:', tail = tails.encode({id = id})}
  queue.touch(key)
  queue.save(key, waiter)
  queue.notify(waiter, 'head 0')
  local second = redis.call('ZRANGE', key .. ':queue', '1', '1')[1]
  if second then queue.notify({id = second, keys = {key}}, 'head ' .. queue.GRACE_MS) end
  return waiter
end

function queue.read(ctx, key, id)
  if ctx.waiters[id] then return ctx.waiters[id] end
  local due, known, tail = queue.decode(redis.call('HGET', key .. ':waiters', id) or '')
  local waiter = due and tails.request(tail, key)
  if not waiter or waiter.id ~= id then return replace_lost(key, id) end
  waiter.due, waiter.knew = tonumber(due), known
  if waiter.due > now + LATEST_DUE_MS then
    waiter.due = now + LATEST_DUE_MS  -- rules.md: a clock set back
    queue.save(key, waiter)
  end
  ctx.waiters[id] = waiter
  return waiter
end

-- Cancel all waiters up to ORDER.  Each learns it when it asks again, even without a message.
function queue.cancel(key, order, by)
  redis.call('SET', key .. ':home', string.format('%.0f ', order) .. by, 'PX', retention.QUEUE_LIFE)
end

-- The highest ORDER that is cancelled, or 0; who did it; the ORDER up to which all are; and the
-- later ones that are, each between spaces.
function queue.cancelled(key)
  local order, by, rest = string.match(redis.call('GET', key .. ':home') or '', '^(%d+) (%Z*)(.*)$')
  local all, single = string.match(rest or '', '^%z(%d+)( .*)$')
  return tonumber(order) or 0, by, tonumber(all or order) or 0, single or ' '
end

-- Cancel only the waiter with ORDER.  The scripts of 1.0.0 read the highest ORDER alone, but only
-- for a waiter that is not in the queue.
function queue.cancel_one(key, order, by)
  local highest, _, all, single = queue.cancelled(key)
  local list = string.format('%.0f%s%.0f ', all, single, order)
  -- After the newline, 1.0.0 would take the list for a reason.
  queue.cancel(key, math.max(highest, order), string.gsub(by, '\n$', '') .. '\0' .. list)
end

-- Who has cancelled the waiter with ORDER, or nil.
function queue.cancelled_by(key, order)
  local _, by, all, single = queue.cancelled(key)
  return (order <= all or string.find(single, string.format(' %.0f ', order), 1, true)) and by
end

return queue
