-- SPDX-License-Identifier: MIT
-- The position of the calling client in the queues of KEYS.

local cancellations = require('queue/cancellations')
local clock = require('storage/clock')
local knew = require('queue/knew')
local parts = require('storage/parts')
local queue = require('queue/queue')
local scheduler = require('queue/scheduler')

local DAY_US = 86400000000
local waiting = {}

-- A number after all others, except those more than a day ahead (rules.md: numbers only rise).
local function new_order()
  local order = clock.now_us
  for _, key in ipairs(KEYS) do
    local last = parts.score(key .. ':queue', '-1')
    if last < clock.now_us + DAY_US then order = math.max(order, last + 1) end
    order = math.max(order, cancellations.read(key).highest + 1)
  end
  return order
end

-- The position of REQUEST, and in how many ms it must ask again.  Later waiters ask later, so that
-- they pass unresponsive ones in turn (rules.md: everybody asks again).
function waiting.position(ctx, request)
  local position = 1
  for _, key in ipairs(KEYS) do
    position = math.max(position, redis.call('ZRANK', key .. ':queue', request.id) + 1)
  end
  local change = scheduler.next_change(ctx, request)
  if position == 1 or change == 1 then return position, change end
  local longest = math.min(queue.GRACE_MS * position, 30000 + 100 * math.min(position, 100))
  return position, math.min(change + queue.GRACE_MS * (position - 1), longest)
end

-- Put REQUEST in all its queues with one number.  Returns the reply if its wait was cancelled.  A
-- new waiter gets the error reply OUT_OF_MEMORY, if that is given.
function waiting.enqueue(ctx, request, out_of_memory)
  local order, stored, everywhere = tonumber(request.order), 0, true
  for _, key in ipairs(KEYS) do
    local score = redis.call('ZSCORE', key .. ':queue', request.id)
    stored, everywhere = math.max(stored, tonumber(score) or 0), everywhere and score
  end
  if order == 0 then
    if stored == 0 and out_of_memory then return out_of_memory end
    order = stored > 0 and stored or new_order()
  elseif not everywhere then
    for i, key in ipairs(KEYS) do
      local by = cancellations.cancelled_by(key, order)
      if by then return {'home', i, by} end
    end
  end
  request.order = string.format('%.0f', order)
  for _, key in ipairs(KEYS) do queue.insert(key, request.order, request.id) end
  request.again = select(2, waiting.position(ctx, request))
  request.due = clock.now + request.again + queue.GRACE_MS - 1000
  knew.update(ctx, request)
  for _, key in ipairs(KEYS) do queue.save(key, request) end
end

return waiting
