-- SPDX-License-Identifier: MIT
-- release, if a lock has other clients or does not show the lease, or with output or no run.

local context = require('queue/context')
local finish = require('lease/finish')
local holders = require('lease/holders')
local record = require('storage/record')
local requests = require('storage/requests')
local scheduler = require('queue/scheduler')
local settings = require('history/settings')
local tails = require('storage/tails')

-- Add to FOUND what LOCK, the Ith one, says about the lease (see finish.lua).  Returns false if
-- another client may have held LOCK during the run.
local function examine(ctx, lock, i, found)
  local request = found.request
  local own, fence = holders.find(lock, request.id), tonumber(request.fence)
  if holders.lasts(own) and tonumber(own.fence) >= fence then
    found.holders[i], found.reset = own, found.reset or own.state == record.RESET
    -- A server that went back has granted it anew, and others may have held it in between.
    return fence == 0 or own.fence == request.fence
  elseif own and own.fence == request.fence and (own.state == record.ENDED or own.state == record.VACANT) then
    found.repeated = true
  elseif fence > 0 then
    -- A server that went back may have the client in a queue.
    found.queued = true
    if redis.call('GET', lock.key .. ':freed:' .. request.id) ~= '' then
      found.superseded[i] = found.late and not own and tonumber(lock.fence) > fence
      found.forgotten[i] = not found.superseded[i] and require('lease/lost_lease').has_held(ctx, lock, request, own)
      return found.forgotten[i] or found.superseded[i]
    end
    found.repeated = true
  end
  return true
end

return function(locks, run)
  local ctx, request = context.new(), requests.of_holder(run.tail, run.fence)
  local reported = tails.append(run.tail, run.note)
  local found = {request = request, holders = {}, forgotten = {}, superseded = {}, late = reported.late,
    queued = tonumber(run.fence) == 0, failed_start = run.state ~= record.ENDED and reported.status}
  -- A failed start may have sent no acquire, which would have stored its settings.
  run.tail = settings.apply(run.tail, found.failed_start)
  for i, lock in ipairs(locks) do
    if not examine(ctx, lock, i, found) then found.lost = found.lost or i end
  end
  finish(locks, run, found)
  if found.queued or found.lost then scheduler.dequeue(ctx, request) end
  local successor = found.lost and locks[found.lost].text or ''
  scheduler.serve(ctx, KEYS)
  local more = ctx.queue_budget <= 0 and 1 or 0
  -- With more to do, the client sends this request again.
  local reason = request.fence == '0' and more == 0 and run.tail.skipped
  if reason and #reason <= 17 and reason:find('^[%l-]+$') then
    require('history/summary').count_skip(run.tail, reason)
  end
  return found.lost and {'lost', found.lost, successor, more} or {'ok', found.reset and 1 or 0, more}
end
