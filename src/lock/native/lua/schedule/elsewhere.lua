-- SPDX-License-Identifier: MIT
-- A job whose runs may overlap on one host only (crontab/parse/flock_line.h).

local elsewhere = {}

-- The host other than that of CALL on which JOB runs, or nil.
function elsewhere.find(job, call)
  for _, run in ipairs(require('schedule/pile').runs_of(job.key)) do
    if run.tail.host ~= call.host and require('lease/holders').is_running(job.key, run.tail.id) then
      return run.tail.host
    end
  end
end

-- Let the due times of JOB begin after DUE, so that it is not overdue.  A claim would hide the result of the
-- run that goes on.  The caller writes the job.
function elsewhere.excuse(job, due)
  local definition = job.definition
  if definition.since and due > job.last.due then definition.since = math.max(definition.since, due + 1) end
end

return elsewhere
