-- SPDX-License-Identifier: MIT
-- Decide whose turn it is, remove dead waiters, and grant locks to the live ones.

local leases = require('lease/leases')
local now = require('storage/clock').now
local parts = require('storage/parts')
local record = require('storage/record')
local store = require('storage/store')

local scheduler = {}

-- Remove WAITER from the queues of all its keys.
function scheduler.dequeue(ctx, waiter)
  ctx.blocked = {}
  for _, key in ipairs(waiter.keys) do
    if parts.dequeue(key, waiter.id, not ctx:lock(key)) and key ~= ctx.serving then
      ctx.changed[key] = true
    end
  end
end

-- The first live waiter; the dead before it are removed (rules.md: live or dead).
function scheduler.head(ctx, key)
  while true do
    local id = redis.call('ZRANGE', key .. ':queue', '0', '0')[1]
    if not id then return nil end
    local queue = require('queue/queue')
    local waiter = queue.read(ctx, key, id)
    if id == ctx.caller or waiter.due >= now and require('lease/subscribers').has(waiter) ~= false then
      return waiter
    end
    if ctx.queue_budget <= 0 then return nil end
    -- It may still be subscribed on the node that had the slot before.  Messages reach all nodes.
    if waiter.due >= now then queue.notify(waiter, 'free') end
    ctx.queue_budget = ctx.queue_budget - #waiter.keys
    scheduler.dequeue(ctx, waiter)
  end
end

function scheduler.has_room(ctx, lock, request)
  return not lock.sharing or require('lease/sharers').has_room(ctx, lock, request.limit)
end

-- Whether the holders of all locks of REQUEST leave room.  Each is examined, so that recalls run in parallel.
local function fits(ctx, request)
  local fits_all = true
  for _, key in ipairs(request.keys) do
    local lock = ctx:lock(key)
    -- In this order, since counting the sharers may hold the lock back.
    if not lock or not scheduler.has_room(ctx, lock, request) or leases.is_taken(lock) then fits_all = false end
  end
  return fits_all
end

-- Whether all locks of REQUEST admit it, with no live waiter ahead (rules.md: all names or none).
function scheduler.is_next(ctx, request)
  if ctx.blocked[request.id] then return false end
  ctx.blocked[request.id] = true
  if not fits(ctx, request) then return false end
  for i, key in ipairs(request.keys) do
    local head = scheduler.head(ctx, key)
    if head and head.id ~= request.id then return false end
    if ctx.queue_budget <= 0 then return false end
    if request.knew ~= '' and require('queue/knew').hold_back(ctx:lock(key), request, i) then return false end
  end
  ctx.blocked[request.id] = nil
  return true
end

-- In how many ms a lock of WAITER can change without a request.
function scheduler.next_change(ctx, waiter)
  if ctx.queue_budget <= 0 or ctx.unfinished then return 1 end
  local soonest = 30000
  for _, key in ipairs(waiter.keys) do
    local lock = ctx:lock(key)
    -- The waiter may be allowed to read what this user is not.
    if not lock then return 1 end
    local till = store.is_free(lock) and 0 or math.max(lock.ends, lock.kept)
    if till <= now and lock.sharing then till = parts.score(key .. ':leases', '0') end
    till = math.max(till, lock.recall_ends or 0)
    if till > now then soonest = math.min(soonest, till - now) end
  end
  return soonest
end

-- Grant LOCK to all whose turn it is, and tell the next when to ask (rules.md: the head watches).
local function serve(ctx, lock)
  local head = scheduler.head(ctx, lock.key)
  if not head and not leases.is_taken(lock) then
    redis.pcall('PUBLISH', lock.key, 'free')  -- rules.md: free is said aloud
  end
  while head and head.id ~= ctx.caller and (head.tail.ttl or 0) > 0 do
    local queue = require('queue/queue')
    if not scheduler.is_next(ctx, head) then
      queue.notify(head, 'head ' .. scheduler.next_change(ctx, head))
      return
    end
    local fence = require('lease/grant').next_fence(head)
    -- rules.md: tell, then grant
    if not fence or not queue.notify(head, 'granted ' .. fence) then return end
    local ends = now + math.min(queue.GRACE_MS, head.tail.ttl)
    require('lease/grant').all(head, {state = record.GRANTED, fence = fence, ends = ends})
    scheduler.dequeue(ctx, head)
    ctx.queue_budget = ctx.queue_budget - 5 * #head.keys
    head = scheduler.head(ctx, lock.key)
  end
end

-- Serve the queues of KEYS, and every queue that has changed (rules.md: grant at once).
function scheduler.serve(ctx, keys)
  for _, key in ipairs(keys) do ctx.changed[key] = true end
  ctx.serving = next(ctx.changed)
  while ctx.serving do
    ctx.changed[ctx.serving] = nil
    if ctx:lock(ctx.serving) then serve(ctx, ctx:lock(ctx.serving)) end
    ctx.serving = next(ctx.changed)
  end
end

return scheduler
