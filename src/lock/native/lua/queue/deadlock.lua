-- SPDX-License-Identifier: MIT
-- The reply 'nested' if an ancestor process blocks a request, or a waiter ahead of it, so that
-- waiting would deadlock.

local holders = require('lease/holders')
local now = require('storage/clock').now
local requests = require('storage/requests')
local scheduler = require('queue/scheduler')

-- The record of an ancestor of REQUEST, if the ancestors alone keep a client with LIMIT out of LOCK.
local function blocking_ancestor(lock, request, limit)
  local count, lowest, found = 1, limit > 0 and limit or math.huge, nil
  for id in request.ancestors:gmatch('[^,]+') do
    local holder = holders.find(lock, id)
    local ancestor = holder and id ~= request.id and holder.ends > now and requests.of(holder.tail, lock.key)
    if ancestor then
      count, found = count + 1, holder
      if ancestor.limit > 0 then lowest = math.min(lowest, ancestor.limit) end
    end
  end
  return count > lowest and found
end

-- The ancestor that blocks WAITER or a waiter ahead of it, and the index of that key of WAITER.
-- SEARCH bounds the recursion.
local function find(ctx, request, waiter, search)
  search.seen[waiter.id] = true
  for i, key in ipairs(waiter.keys) do
    local lock = search.steps > 0 and ctx:lock(key)
    local head = lock and request.waits and scheduler.head(ctx, key)
    local ancestor = lock and blocking_ancestor(lock, request, waiter.limit)
    search.steps = search.steps - 1
    if not ancestor and head and not search.seen[head.id] then ancestor = find(ctx, request, head, search) end
    if ancestor then return ancestor, i end
  end
end

return function(ctx, request)
  local ancestor, index = find(ctx, request, request, {seen = {}, steps = 150})
  return ancestor and {'nested', index, ancestor.text}
end
