-- SPDX-License-Identifier: MIT
-- Count RUN in the summary of the job KEY when its record is archived.  Its holder has died or lost
-- the lock, or its release did not write the summary.

local now = require('storage/clock').now
local record = require('storage/record')
local summary = require('history/summary')

return function(key, run)
  local status = run.tail.status
  local counted_after
  if run.state == record.ENDED then
    -- An event at or after its end is its own.  The summary reads a time in the future as now - 1.
    local ended = math.min(run.ends, now - 1)
    counted_after = ended - 1
  else
    status = status and require('storage/tail_writer').STATUS_LOST
    -- A failure since its grant is its own.  That does not hold for sharers, which overlap.
    counted_after = not run.lock and math.floor(run.fence / 1000)
  end
  summary.count_run(key, run.tail, math.min(run.ends, now), status, counted_after)
end
