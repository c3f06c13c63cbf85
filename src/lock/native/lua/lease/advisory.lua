-- SPDX-License-Identifier: MIT
-- A sharer whose work goes on without its lease, until a reset.  A plain line of --as-cron needs no
-- lock, as under cron.  Its lease only shows the run, and lets a reset reach it.  So the keeper
-- renews through any outage, the server holds nothing back for the lease, and the run keeps its own
-- status.
--
-- This replaces the rules of lost_lease.lua for such a sharer.  OWN is its record in LOCK, if it
-- has one.

local advisory = {}

-- Only a release or a reset ends it.  Both leave the record, or else this key.
function advisory.has_held(lock, request, own)
  return not own and not redis.call('GET', lock.key .. ':freed:' .. request.id)
end

-- It displaces nobody.
function advisory.can_restore(ctx, lock, request, own)
  if not advisory.has_held(lock, request, own) then return false end
  if lock.sharing then return require('lease/sharers').has_room(ctx, lock, request.limit) end
  return not require('lease/leases').is_taken(lock)
end

-- Record RUN beside LOCK, which may have another holder.
function advisory.release(lock, request, run)
  local ended = {key = lock.key, lock = lock, state = run.state, fence = run.fence, ends = run.ends, tail = run.tail}
  require('lease/sharers').archive(lock, ended, request)
end

return advisory
