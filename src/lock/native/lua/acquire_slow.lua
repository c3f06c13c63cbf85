-- SPDX-License-Identifier: MIT
-- acquire, if the request waits, shares or is repeated, or a lock has sharers or waiters.

local grant = require('grant')
local holders = require('holders')
local parts = require('parts')
local record = require('record')
local scheduler = require('scheduler')
local store = require('store')

local now = store.now

-- The record of REQUEST in its first lock, if it has all its locks already.
local function granted(ctx, request)
  for _, key in ipairs(KEYS) do
    local own = holders.find(ctx:lock(key), request.id)
    if not own or own.state ~= record.HELD and (own.state ~= record.GRANTED or own.ends <= now) then
      return nil
    end
  end
  return holders.find(ctx:lock(KEYS[1]), request.id)
end

-- Make it a whole lease (rules.md: a grant is a hint; rules.md: a lost reply).
local function confirm(ctx, request)
  for _, key in ipairs(KEYS) do
    local own = holders.find(ctx:lock(key), request.id)
    if own.state == record.GRANTED or own.ends <= now then
      own.state, own.kept = record.HELD, grant.kept(request)
    end
    own.ends = math.max(own.ends, now + request.ttl)
    store.write(own)
  end
end

-- If the server has lost only some locks of REQUEST, it would wait for itself on the others.
local function release_partial(ctx, request)
  for _, key in ipairs(KEYS) do
    local own = holders.find(ctx:lock(key), request.id)
    if own and own.ends > now and (own.state == record.HELD or own.state == record.GRANTED) then
      scheduler.release(own, record.VACANT, 0)
      ctx.changed[key] = true
    end
  end
end

-- Release what the earlier attempts IDS of this client got (rules.md: abandoned attempts).
local function release_abandoned(ctx, call, ids)
  for id in string.gmatch(ids or '', '[^,]+') do
    for _, key in ipairs(KEYS) do
      local own = holders.find(ctx:lock(key), id)
      if holders.lasts(own) then
        scheduler.release(own, record.VACANT, 0)
        ctx.changed[key] = true
      end
    end
    if call then require('claims').undo(call, id) end
  end
end

-- The record of an ancestor process, if the ancestors alone keep a request with LIMIT out.
local function blocking_ancestor(lock, request, limit)
  local count, lowest, found = 1, limit > 0 and limit or math.huge, nil
  for id in string.gmatch(request.chain, '[^,]+') do
    local holder = holders.find(lock, id)
    local theirs = holder and id ~= request.id and holder.ends > now
      and require('tails').request(holder.tail, lock.key)
    if theirs then
      count, found = count + 1, holder.text
      if theirs.limit > 0 then lowest = math.min(lowest, theirs.limit) end
    end
  end
  return count > lowest and found
end

-- The reply if an ancestor of REQUEST blocks WAITER, or a waiter ahead of it, so that waiting
-- would deadlock (rules.md: nobody waits for himself).  SEARCH bounds the recursion.
local function nested(ctx, request, waiter, search)
  search.seen[waiter.id] = true
  for i, key in ipairs(waiter.keys) do
    local lock = search.steps > 0 and ctx:lock(key)
    local head = lock and request.waits and scheduler.head(ctx, key)
    local text = lock and blocking_ancestor(lock, request, waiter.limit)
    search.steps = search.steps - 1
    if not text and head and not search.seen[head.id] then
      text = (nested(ctx, request, head, search) or {})[3]
    end
    if text then return {'nested', i, text} end
  end
end

local function deadlock(ctx, request)
  return request.chain ~= '' and nested(ctx, request, request, {seen = {}, steps = 150})
end

-- An ORDER after all others, except those more than a day ahead (rules.md: numbers only rise).
local function new_order()
  local order = store.now_us
  for _, key in ipairs(KEYS) do
    local last = parts.score(key .. ':queue', '-1')
    if last < store.now_us + 86400000000 then order = math.max(order, last + 1) end
    order = math.max(order, require('queue').cancelled(key) + 1)
  end
  return order
end

-- The position of REQUEST, and in how many ms it must ask again.  Later waiters ask later, so that
-- they pass unresponsive ones in turn (rules.md: everybody asks again).
local function position(ctx, request)
  local last = 1
  for _, key in ipairs(KEYS) do
    last = math.max(last, redis.call('ZRANK', key .. ':queue', request.id) + 1)
  end
  local change = scheduler.next_change(ctx, request)
  if last == 1 or change == 1 then return last, change end
  local grace = require('queue').GRACE_MS
  return last, math.min(change + grace * (last - 1), grace * last, 30000 + 100 * math.min(last, 100))
end

-- The error of a full server for a new request (rules.md: a full server).  A request that has
-- removed or served other clients goes on, since an error would leave that work unfinished.
local function out_of_memory(ctx, request)
  return ctx.queue_budget == store.QUEUE_BUDGET and not next(ctx.changed) and request.full
end

-- Put REQUEST in all its queues with one ORDER.  Returns the reply if it is cancelled or refused.
local function enqueue(ctx, request, order)
  local queue = require('queue')
  local stored, everywhere = 0, true
  for _, key in ipairs(KEYS) do
    local score = redis.call('ZSCORE', key .. ':queue', request.id)
    stored, everywhere = math.max(stored, tonumber(score) or 0), everywhere and score
  end
  for i, key in ipairs(not everywhere and order > 0 and KEYS or {}) do
    local by = queue.cancelled_by(key, order)
    if by then return {'home', i, by} end
  end
  if order == 0 and stored == 0 and out_of_memory(ctx, request) then return request.full end
  if order == 0 then order = stored > 0 and stored or new_order() end
  request.order = string.format('%.0f', order)
  for _, key in ipairs(KEYS) do queue.insert(key, request.order, request.id) end
  request.again = select(2, position(ctx, request))
  request.due = now + request.again + queue.GRACE_MS - 1000
  require('knew').update(ctx, request)
  for _, key in ipairs(KEYS) do queue.save(key, request) end
end

-- Remove REQUEST from the queues, release what it was granted, and return REPLY.
local function withdraw(ctx, request, reply)
  for _, key in ipairs(KEYS) do
    local own = holders.find(ctx:lock(key), request.id)
    if own and own.ends > now then scheduler.release(own, record.VACANT, 0) end
  end
  scheduler.dequeue(ctx, request)
  ctx.caller = nil
  scheduler.serve(ctx, KEYS)
  return reply
end

-- Whether REQUEST can have its locks now.  Waiters ahead that can have theirs are served first,
-- unless REQUEST knows of a lost holder.
local function admissible(ctx, request)
  if scheduler.is_next(ctx, request) then return true end
  for i, key in ipairs(KEYS) do
    local head = scheduler.head(ctx, key)
    if head and head.id ~= request.id and scheduler.is_next(ctx, head)
        and not require('knew').hold_back(ctx:lock(key), request, i) then
      scheduler.serve(ctx, KEYS)
      return scheduler.is_next(ctx, request)
    end
  end
end

-- I, RECORD and OTHERS of the reply.  RECORD is empty if only earlier waiters block REQUEST.
local function obstacle(ctx, request)
  local behind = 1
  for i, key in ipairs(KEYS) do
    local lock = ctx:lock(key)
    local room = scheduler.has_room(ctx, lock, request)
    if store.is_taken(lock) then return i, lock.text, 0 end
    if not room then
      local id = redis.call('ZRANGE', key .. ':leases', '-1', '-1')[1]
      local holder = id and holders.find(lock, id)
      return i, holder and holder.text or '', redis.call('ZCARD', key .. ':leases') - 1
    end
    local head = scheduler.head(ctx, key)
    if head and head.id ~= request.id then behind = i end
  end
  return behind, '', 0
end

local function refusal(ctx, request)
  if next(ctx.changed) then scheduler.serve(ctx, {}) end
  local i, text, others = obstacle(ctx, request)
  if request.waits then
    local at, again = position(ctx, request)
    -- Dead waiters may have gone since DUE was stored, but DUE still holds.
    again = math.min(again, request.again)
    return {'queued', request.order, at, again, request.knew, i, text, others, now}
  end
  -- Dead clients may be the only obstacle.
  if (ctx.queue_budget <= 0 or ctx.unfinished) and not store.is_taken(ctx:lock(KEYS[i])) then
    return {'more'}
  end
  require('knew').update(ctx, request)
  local ahead = 0
  for _, key in ipairs(KEYS) do
    if scheduler.head(ctx, key) then
      ahead = math.max(ahead, redis.call('ZCARD', key .. ':queue'))
    end
  end
  return {'busy', ahead, request.knew, i, text, others, now}
end

-- FULL is the error reply of a server that is out of memory.  UNNECESSARY() returns the reply if
-- the run must not start.
return function(locks, request, full, unnecessary, ...)
  local ctx, order, known, chain, _, _, _, abandoned = store.context(locks, request.id), ...
  request.waits, request.knew, request.chain = (order or '') ~= '', known or '', chain or ''
  request.full = full
  -- Before the first write, since Redis does not roll a script back.
  for _, key in ipairs(KEYS) do
    local foreign = parts.foreign(key)
    if foreign then return foreign end
  end
  release_abandoned(ctx, request.call, abandoned)
  local own = granted(ctx, request)
  local done = (not own or own.state == record.GRANTED) and unnecessary()
  -- An ancestor's claim must not make this a silent skip.
  if done then return withdraw(ctx, request, request.call and deadlock(ctx, request) or done) end
  if own then
    confirm(ctx, request)
    return {'held', own.fence, tonumber(own.shared) or 0}
  end
  if #KEYS > 1 then release_partial(ctx, request) end
  -- In this order, since the waiters ahead are known only after the enqueue.
  local final = request.waits and enqueue(ctx, request, tonumber(order))
    or deadlock(ctx, request)
  if final then return final.err and final or withdraw(ctx, request, final) end
  if not admissible(ctx, request) then return refusal(ctx, request) end
  local fence = grant.next_fence(locks, request)
  if not fence then return redis.error_reply('NETFLOCK fence is used up: delete the lock') end
  if not request.waits and out_of_memory(ctx, request) then return full end
  scheduler.admit(ctx, request, {state = record.HELD, fence = fence, ends = now + request.ttl})
  if request.waits or next(ctx.changed) then scheduler.serve(ctx, KEYS) end
  return {'held', fence, request.slot or 0}
end
