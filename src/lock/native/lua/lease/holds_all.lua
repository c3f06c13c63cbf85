-- SPDX-License-Identifier: MIT
-- Whether the attempt ID holds all LOCKS exclusively with FENCE, and its lease has not ended.

local now = require('storage/clock').now
local record = require('storage/record')

return function(locks, id, fence)
  for i = 1, #locks do
    local lock = locks[i]
    local is_own = lock.tail.id == id and lock.fence == fence
    if not is_own or lock.state ~= record.HELD or lock.ends <= now then return false end
  end
  return true
end
