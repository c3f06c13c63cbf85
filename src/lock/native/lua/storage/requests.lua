-- SPDX-License-Identifier: MIT
-- A request is what one client wants.  It has a `tail`, the `keys` of its locks, and the tail's `id`,
-- `limit`, `min_hold` and `keep_history`.  The scripts add their own arguments to it.

local now = require('storage/clock').now

local MAX_KEYS = 100
local requests = {}

-- The request in a TAIL of the lock KEY; nil if it is invalid.  Stored data can lead a script to
-- other keys, but only to locks with the same prefix.
function requests.of(tail, key)
  if tail.damaged then return nil end
  if tail.keys then
    local prefix, has_key = key:match('^[^{]*{'), false
    for _, other in ipairs(tail.keys) do
      if other:sub(1, #prefix) ~= prefix or other:sub(-1) ~= '}' then return nil end
      has_key = has_key or other == key
    end
    if not has_key or #tail.keys > MAX_KEYS then return nil end
  end
  return {tail = tail, keys = tail.keys or {key}, id = tail.id, limit = tail.limit,
    min_hold = tail.min_hold, keep_history = tail.keep_history}
end

-- The request of a client that says it got its locks with FENCE.  A fence is also the time of its
-- grant, so `min_hold` is cut to what is left of it.
function requests.of_holder(tail, fence)
  local request = requests.of(tail, KEYS[1])
  local min_hold_ends = math.floor(fence / 1000) + tail.min_hold
  request.fence, request.min_hold = fence, math.max(0, math.min(tail.min_hold, min_hold_ends - now))
  return request
end

-- Only the id and the first key, unchecked: enough to find the client's channel and its job.
function requests.client(tail, key)
  return not tail.damaged and {id = tail.id, keys = {tail.keys and tail.keys[1] or key}}
end

function requests.has_token(tail, token)
  return tail.id == token or tail.token == token
end

return requests
