-- SPDX-License-Identifier: MIT
-- reset ID FORCE BY WAITERS BACK [TOKEN RETIRE]: revoke a lease (rules.md: a reset waits), release a
-- script's lease for it (cmd/token.c), cancel the waiters, or retire the job.

local cancellations = require('queue/cancellations')
local clock = require('storage/clock')
local context = require('queue/context')
local end_lease = require('lease/end_lease')
local holders = require('lease/holders')
local parts = require('storage/parts')
local queue = require('queue/queue')
local record = require('storage/record')
local requests = require('storage/requests')
local scheduler = require('queue/scheduler')
local store = require('storage/store')
local tail_writer = require('storage/tail_writer')

local now = clock.now
local id = ARGV[1]  -- of the holder to revoke, or ''
local force = ARGV[2] == '1'  -- free the lock without waiting for the holder
local by = ARGV[3]  -- who resets it, a newline, and why
local max_waiters = tonumber(ARGV[4] or '') or 0  -- cancel the waiters, and wake this many
local releases = ARGV[5] == '1'  -- a script releases its own lease, so there is no work to stop
local waiter_token = ARGV[6] ~= '' and ARGV[6]  -- cancel only the waiters that have it
local retires = ARGV[7] == '1'

local function revoke_one(holder)
  local state = holder.state
  if not holders.may_run(holder) then
    if releases then return end
    end_lease(holder, state == record.ENDED and state or record.VACANT, 0)
  elseif releases then
    end_lease(holder, record.VACANT, state == record.HELD and holder.kept or 0)
  else
    if state == record.HELD then holder.tail = tail_writer.with_note(holder.tail, 'reset_by', by) end
    if force or holder.ends <= now then return end_lease(holder, record.RESET, 0) end
    holder.state, holder.kept = record.RESET, 0
    store.write(holder)
  end
end

-- End the lease of HOLDER in all its locks, and return their keys.
local function revoke(ctx, holder)
  local request = requests.of(holder.tail, holder.key) or {keys = {holder.key}, id = holder.tail.id}
  local running = holders.may_run(holder)
  for _, key in ipairs(request.keys) do
    local own = ctx:lock(key) and holders.find(ctx:lock(key), request.id)
    if own and own.fence == holder.fence then revoke_one(own) end
  end
  if running then queue.notify(request, releases and 'released' or 'revoked ' .. by) end
  for _, key in ipairs(releases and request.keys or {}) do
    -- In case the process that renews the lease misses the message.
    require('storage/expiring').set(key .. ':freed:' .. request.id, '', string.format('%.0f', holder.tail.ttl or 60000))
  end
  return request.keys
end

-- Cancel all waiters, and wake up to COUNT of them.  Returns how many were woken.
local function cancel_waiters(ctx, key, count)
  local last, woken = math.max(clock.now_us, parts.score(key .. ':queue', '-1')), 0
  queue.touch(key)
  cancellations.cancel_up_to(key, last, by)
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
    local stored = string.find(one.text, token, 1, true) and queue.decode(one.text)
    local waiter = stored and requests.has_token(stored.tail, token) and requests.of(stored.tail, key)
    if waiter and woken < count then
      cancellations.cancel_one(key, tonumber(one.score), by)
      queue.notify(waiter, 'head 0')
      scheduler.dequeue(ctx, waiter)
      woken = woken + 1
    end
  end
  return woken
end

if clock.refusal then return clock.refusal end
local ctx, key = context.new(), KEYS[1]
local lock = store.read(key)
if not lock then return parts.refuse(key) end
local moving = require('storage/resharding').refusal()
if moving then return moving end
if retires then return {'ok', require('schedule/lifecycle').retire(lock) and record.VACANT or '', 0, 0} end
local holder, state, left, keys = id ~= '' and holders.find(lock, id), '', 0, {key}
if holder and math.max(holder.ends, holder.kept) > now then
  state, left = holder.state, holder.ends - now
  keys = revoke(ctx, holder)
end
local cancel = waiter_token and cancel_token or cancel_waiters
local woken = max_waiters > 0 and cancel(ctx, key, max_waiters, waiter_token) or 0
scheduler.serve(ctx, keys)
return {'ok', state, left, woken}
