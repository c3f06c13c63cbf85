-- SPDX-License-Identifier: MIT
-- acquire, if the request waits, shares or is repeated, or a lock has sharers or waiters.

local context = require('queue/context')
local end_lease = require('lease/end_lease')
local grant = require('lease/grant')
local holders = require('lease/holders')
local leases = require('lease/leases')
local now = require('storage/clock').now
local parts = require('storage/parts')
local record = require('storage/record')
local scheduler = require('queue/scheduler')
local store = require('storage/store')
local unnecessary = require('schedule/unnecessary')

-- The record of REQUEST in its first lock, if it has all LOCKS already.
local function granted(locks, request)
  for _, lock in ipairs(locks) do
    local own = holders.find(lock, request.id)
    local has_it = own and (own.state == record.HELD or own.state == record.GRANTED and own.ends > now)
    if not has_it then return nil end
  end
  return holders.find(locks[1], request.id)
end

-- Make it a whole lease (rules.md: a grant is a hint; rules.md: a lost reply).
local function confirm(locks, request)
  for _, lock in ipairs(locks) do
    local own = holders.find(lock, request.id)
    if own.state == record.GRANTED or own.ends <= now then
      own.state, own.kept = record.HELD, grant.kept(request)
    end
    own.ends = math.max(own.ends, now + request.tail.ttl)
    store.write(own)
  end
end

-- If the server has lost only some locks of REQUEST, it would wait for itself on the others.
local function release_partial(ctx, request)
  for _, key in ipairs(KEYS) do
    local own = holders.find(ctx:lock(key), request.id)
    if own and own.ends > now and (own.state == record.HELD or own.state == record.GRANTED) then
      end_lease(own, record.VACANT, 0)
      ctx.changed[key] = true
    end
  end
end

-- Release what the earlier attempts of this client got (rules.md: abandoned attempts).
local function release_abandoned(ctx, request)
  local abandoned = require('queue/abandoned')
  for _, key in ipairs(KEYS) do
    for _, id in ipairs(abandoned.candidates(request, ctx:lock(key))) do
      local own = abandoned.includes(request, id) and holders.find(ctx:lock(key), id)
      if holders.lasts(own) then
        end_lease(own, record.VACANT, 0)
        ctx.changed[key] = true
      end
    end
  end
  local job = request.call and request.call.job
  for _, claim in ipairs(job and {job.last, job.before} or {}) do
    if abandoned.includes(request, claim.id) then require('schedule/calls').withdraw(request.call, claim.id) end
  end
end

local function deadlock(ctx, request)
  return request.ancestors ~= '' and require('queue/deadlock')(ctx, request)
end

-- The error of a full server for a new request (rules.md: a full server).  A request that has
-- removed or served other clients goes on, since an error would leave that work unfinished.
local function out_of_memory(ctx, request)
  return ctx.queue_budget == context.QUEUE_BUDGET and not next(ctx.changed) and request.out_of_memory
end

-- Remove REQUEST from the queues, release what it was granted, and return REPLY.
local function withdraw(ctx, request, reply)
  for _, key in ipairs(KEYS) do
    local own = holders.find(ctx:lock(key), request.id)
    if own and own.ends > now then end_lease(own, record.VACANT, 0) end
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
        and not require('queue/knew').hold_back(ctx:lock(key), request, i) then
      scheduler.serve(ctx, KEYS)
      return scheduler.is_next(ctx, request)
    end
  end
end

-- What keeps REQUEST out: the `index` of a key, the record of a `holder`, and how many `others` hold
-- it too.  The record is empty if only earlier waiters block REQUEST.
local function find_obstacle(ctx, request)
  local behind, nobody = 1, {text = ''}
  for i, key in ipairs(KEYS) do
    local lock = ctx:lock(key)
    local room = scheduler.has_room(ctx, lock, request)
    if leases.is_taken(lock) then return {index = i, holder = lock, others = 0} end
    if not room then
      local id = redis.call('ZRANGE', key .. ':leases', '-1', '-1')[1]
      return {index = i, holder = id and holders.find(lock, id) or nobody,
        others = redis.call('ZCARD', key .. ':leases') - 1}
    end
    local head = scheduler.head(ctx, key)
    if head and head.id ~= request.id then behind = i end
  end
  return {index = behind, holder = nobody, others = 0}
end

-- The reply; or nil and the obstacle of a single try, with the number of `waiters`.
local function refusal(ctx, request)
  if next(ctx.changed) then scheduler.serve(ctx, {}) end
  local obstacle = find_obstacle(ctx, request)
  if request.waits then
    local position, again = require('queue/waiting').position(ctx, request)
    -- Dead waiters may have gone since the request was stored, but its stored due time still holds.
    return {'queued', request.order, position, math.min(again, request.again), request.knew,
      obstacle.index, obstacle.holder.text, obstacle.others, now}
  end
  local dead_clients_remain = ctx.queue_budget <= 0 or ctx.unfinished
  if dead_clients_remain and not leases.is_taken(ctx:lock(KEYS[obstacle.index])) then return {'more'} end
  require('queue/knew').update(ctx, request)
  obstacle.waiters = 0
  for _, key in ipairs(KEYS) do
    if scheduler.head(ctx, key) then
      obstacle.waiters = math.max(obstacle.waiters, redis.call('ZCARD', key .. ':queue'))
    end
  end
  return nil, obstacle
end

-- Returns as refusal() does.
return function(locks, request)
  local ctx = context.new(request.id)
  request.waits = request.order ~= ''
  -- Before the first write, since Redis does not roll a script back.
  for _, key in ipairs(KEYS) do
    local foreign = parts.foreign(key)
    if foreign then return foreign end
  end
  if request.abandoned ~= '' then release_abandoned(ctx, request) end
  local own = granted(locks, request)
  local done = (not own or own.state == record.GRANTED) and unnecessary(request)
  -- An ancestor's claim must not make this a silent skip.
  if done then return withdraw(ctx, request, request.call and deadlock(ctx, request) or done) end
  if own then
    confirm(locks, request)
    return {'held', own.fence, own.slot or 0}
  end
  if #KEYS > 1 then release_partial(ctx, request) end
  -- In this order, since the waiters ahead are known only after the enqueue.
  local final = request.waits and require('queue/waiting').enqueue(ctx, request, out_of_memory(ctx, request))
    or deadlock(ctx, request)
  if final then return final.err and final or withdraw(ctx, request, final) end
  if not admissible(ctx, request) then return refusal(ctx, request) end
  local reply = not request.waits and out_of_memory(ctx, request) or grant.acquire(request)
  if reply.err then return reply end
  scheduler.dequeue(ctx, request)
  if request.waits or next(ctx.changed) then scheduler.serve(ctx, KEYS) end
  return reply
end
