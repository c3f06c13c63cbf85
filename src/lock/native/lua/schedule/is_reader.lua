-- SPDX-License-Identifier: MIT
-- Whether the request with TAIL is no run of the scheduled job KEY: it has no due time, and admits
-- more holders than the job's own calls (rules.md: a reader).

local schedules = require('schedule/schedules')
local store = require('storage/store')

-- Whether the lock of JOB has been shared without a break since its last claim.  Then that attempt
-- shared it, although 1.2.0 has not stored its limit.
local function last_attempt_shared(job)
  local lock, fence = store.read(job.key), tonumber(job.last.fence)
  if not lock or not lock.sharing then return false end
  local after_exclusive_holders = fence > lock.sharing.last_exclusive
  -- If the lease of that attempt has expired, the sharers are complete only from the next fence on.
  local no_sharer_lost_since = lock.sharing.complete_since <= fence + 1
  return after_exclusive_holders and no_sharer_lost_since
end

return function(key, tail)
  local job = not tail.due and schedules.read(key)
  if not job or job.limit == 0 then return false end
  local admits_more = tail.limit == 0 or tail.limit > job.limit
  return admits_more and not (job.limit == 1 and last_attempt_shared(job))
end
