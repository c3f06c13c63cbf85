-- SPDX-License-Identifier: MIT
-- Give locks to a new holder.  A lease is {state, fence, ends}.

local clock = require('storage/clock')
local history = require('history/history')
local record = require('storage/record')
local store = require('storage/store')

-- Until when --min-hold keeps a new lease in STATE: an unconfirmed grant does not count
-- (rules.md: min-hold).
local function kept(request, state)
  return state ~= record.GRANTED and request.min_hold > 0 and clock.now + request.min_hold or 0
end

-- Make REQUEST the exclusive holder, and archive the previous one.
local function exclusive(lock, request, lease)
  local previous = history.copy(lock)
  lock.state, lock.fence, lock.ends = lease.state, lease.fence, lease.ends
  lock.kept, lock.tail = kept(request, lease.state), request.tail
  if lock.sharing then lock.sharing = nil end
  store.write(lock)
  history.archive(lock.key, previous, request.keep_history)
end

-- The fence for REQUEST, or false if it would reach 2^53 (rules.md: numbers only rise).
local function next_fence(request)
  local fence = clock.now_us
  for i = 1, #request.keys do
    local lock = store.read(request.keys[i])
    local last = math.max(tonumber(lock.fence), store.awaited_fence(lock))
    -- In Lua 5.4, an integer could wrap around.
    if last >= fence then fence = last + 1.0 end
  end
  return fence < 2 ^ 53 and string.format('%.0f', fence)
end

-- Give REQUEST all its locks.
local function all(request, lease)
  local add = request.limit == 1 and exclusive or require('lease/sharers').join
  for i = 1, #request.keys do add(store.read(request.keys[i]), request, lease) end
end

-- Begin the lease of the client that has sent REQUEST, unless it has `recalled` holders.  Returns its reply.
local function acquire(request)
  if request.recalled then return {'recalled'} end  -- rules.md: a recall
  local fence = next_fence(request)
  if not fence then return redis.error_reply('NETFLOCK fence is used up: delete the lock') end
  all(request, {state = record.HELD, fence = fence, ends = clock.now + request.tail.ttl})
  return {'held', fence, request.slot or 0}
end

return {kept = kept, exclusive = exclusive, next_fence = next_fence, all = all, acquire = acquire}
