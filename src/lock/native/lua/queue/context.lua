-- SPDX-License-Identifier: MIT
-- The mutable state of a request that deals with waiters or sharers.

local store = require('storage/store')

local context = {QUEUE_BUDGET = 500}

-- CALLER is the id of the client that sent an acquire.  The locks in KEYS must have been read.
function context.new(caller)
  return {
    caller = caller,
    lock = function(_, key) return store.read(key, true) end,
    waiters = {},  -- by id: the waiters that have been read
    blocked = {},  -- by id: those that must wait, until somebody leaves a queue
    changed = {},  -- by key: the locks whose queue must be served
    serving = false,  -- the key whose queue is being served
    -- The work that is left for other clients (rules.md: a little at a time).
    queue_budget = context.QUEUE_BUDGET,  -- per key, a dead waiter costs 1 and a grant 5
    expiry_budget = 100000,  -- an expired sharer costs 1000 and the length of its lock's `sharing`
    unfinished = false,  -- some sharers are left for the next request to check
  }
end

return context
