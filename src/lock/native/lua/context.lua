-- SPDX-License-Identifier: MIT
-- All mutable state of one request that has left the fast path.

local parts = require('parts')
local store = require('store')

-- The lock in KEY, or false.  A key that only stored data names may be forbidden or damaged, and
-- that must not fail the request.
local function lock(ctx, key)
  if ctx.locks[key] == nil and store.read(ctx.locks, key, true) and parts.foreign(key) then
    ctx.locks[key] = false
  end
  return ctx.locks[key]
end

-- LOCKS has the locks of all KEYS.  CALLER is the id of the client that sent an acquire.
local function new(locks, caller)
  return {
    lock = lock, locks = locks, caller = caller,
    waiters = {},  -- by id: the waiters that have been read
    blocked = {},  -- by id: those that must wait, until somebody leaves a queue
    changed = {},  -- by key: the locks whose queue must be served
    serving = false,  -- the key whose queue is being served
    -- The work that is left for other clients (rules.md: a little at a time).
    queue_budget = 500,  -- per key, a dead waiter costs 1 and a grant 5
    expiry_budget = 100000,  -- an expired sharer costs 1000 and the length of SHARED
    unfinished = false,  -- some sharers are left for the next request to check
  }
end

return {new = new}
