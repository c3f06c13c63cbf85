-- SPDX-License-Identifier: MIT
-- Judge the leases of other clients, which can be from before the server's clock was set back.

local now = require('storage/clock').now
local store = require('storage/store')

-- Cut a lease that is longer than its ttl; true if it was (rules.md: a clock set back).
local function shorten(holder)
  if holder.tail.damaged then return false end
  local ends, kept = now + holder.tail.ttl, now + holder.tail.min_hold
  if holder.ends <= ends and holder.kept <= kept then return false end
  holder.ends, holder.kept = math.min(holder.ends, ends), math.min(holder.kept, kept)
  store.write(holder)
  return true
end

-- Whether the record of LOCK keeps everybody out, even after shorten(), or its holder is being recalled.
local function is_taken(lock)
  if store.is_released(lock) then return false end
  if not store.is_free(lock) then shorten(lock) end
  return not store.is_free(lock) or require('lease/expiry').awaits(lock)
end

return {shorten = shorten, is_taken = is_taken}
