-- SPDX-License-Identifier: MIT
-- reset ID FORCE BY WAITERS BACK [TOKEN RETIRE]: revoke a lease (rules.md: a reset waits), release a
-- script's lease for it (rules.md: by token), cancel the waiters, or retire the job.

local holders = require('holders')
local jobs = require('jobs')
local notes = require('notes')
local parts = require('parts')
local queue = require('queue')
local record = require('record')
local retention = require('retention')
local scheduler = require('scheduler')
local store = require('store')
local tails = require('tails')

local now = store.now
local id, force, by, most, back = ARGV[1], ARGV[2] == '1', ARGV[3], ARGV[4], ARGV[5] == '1'

local function end_lease(holder)
  local state = holder.state
  if not holders.may_run(holder) then
    if back then return end
    scheduler.release(holder, state == record.ENDED and state or record.VACANT, 0)
  elseif back then
    scheduler.release(holder, record.VACANT, state == record.HELD and holder.kept or 0)
  else
    if state == record.HELD then holder.tail = notes.set(holder.tail, notes.RESET_BY, by) end
    if force or holder.ends <= now then return scheduler.release(holder, record.RESET, 0) end
    holder.state, holder.kept = record.RESET, 0
    store.write(holder)
  end
end

-- End the lease of HOLDER in all its locks, and return their keys.
local function revoke(ctx, holder)
  local request = tails.request(holder.tail, holder.key)
    or {keys = {holder.key}, id = holder.id, ttl = 60000}
  local running = holders.may_run(holder)
  for _, key in ipairs(request.keys) do
    local own = ctx:lock(key) and holders.find(ctx:lock(key), request.id)
    if own and own.fence == holder.fence then end_lease(own) end
  end
  if running then queue.notify(request, back and 'released' or 'revoked ' .. by) end
  for _, key in ipairs(back and request.keys or {}) do
    -- For a keeper that misses the message.
    redis.call('SET', key .. ':freed:' .. request.id, '', 'PX', string.format('%.0f', request.ttl))
  end
  return request.keys
end

-- Cancel all waiters, and wake up to COUNT of them.  Returns how many were woken.
local function cancel_waiters(ctx, key, count)
  local last, woken = math.max(store.now_us, parts.score(key .. ':queue', '-1')), 0
  queue.touch(key)
  queue.cancel(key, last, by)
  while woken < count do
    local head = scheduler.head(ctx, key)
    if not head then break end
    queue.notify(head, 'head 0')
    scheduler.dequeue(ctx, head)
    woken = woken + 1
  end
  return woken
end

-- Cancel and wake up to COUNT waiters that have TOKEN.  Returns how many.
local function cancel_token(ctx, key, count, token)
  local woken = 0
  for _, one in ipairs(parts.list(key .. ':queue', key .. ':waiters', -1)) do
    local tail = string.find(one.text, token, 1, true) and select(3, queue.decode(one.text))
    local waiter = tail and tails.has_token(tail, token) and tails.request(tail, key)
    if waiter and woken < count then
      queue.cancel_one(key, tonumber(one.score), by)
      queue.notify(waiter, 'head 0')
      scheduler.dequeue(ctx, waiter)
      woken = woken + 1
    end
  end
  return woken
end

-- Forget the job of LOCK; returns whether one was known.  Readers rebuild a summary from the
-- records of its runs, so these go too.
local function retire(lock)
  local known = require('claims').retire()
  local run = lock.id ~= '-' and store.is_free(lock) and record.copy(lock)
  if run then
    lock.state, lock.tail, lock.id = record.VACANT, record.NOBODY, '-'
    store.write(lock)
    require('grant').archive(lock.key, run, '0')
  end
  if known then retention.expire_records(lock, now) end
  for _, suffix in ipairs({':history', jobs.SUMMARY, jobs.FAILURES, jobs.RUN_OUTPUT,
      jobs.FAILURE_OUTPUT, jobs.SETTINGS, jobs.PAUSE}) do
    known = redis.call('DEL', lock.key .. suffix) == 1 or known
  end
  return known
end

local ctx, key = store.context({}), KEYS[1]
local lock = store.read(ctx.locks, key)
if not lock then return {'foreign', key, redis.call('TYPE', key).ok} end
local moving = require('resharding').refusal()
if moving then return moving end
if ARGV[7] == '1' then return {'ok', retire(lock) and record.VACANT or '', 0, 0} end
local holder, state, left, keys = id ~= '' and holders.find(lock, id), '', 0, {key}
if holder and math.max(holder.ends, holder.kept) > now then
  state, left = holder.state, holder.ends - now
  keys = revoke(ctx, holder)
end
local cancel = (ARGV[6] or '') ~= '' and cancel_token or cancel_waiters
local woken = (tonumber(most) or 0) > 0 and cancel(ctx, key, tonumber(most), ARGV[6]) or 0
scheduler.serve(ctx, keys)
return {'ok', state, left, woken}
