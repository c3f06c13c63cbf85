-- SPDX-License-Identifier: MIT
-- How long the summary and the output of the job KEY live (see retention.lua).

local DEFAULT_KEEP_SUMMARY = 40 * 86400000

-- Whether they are kept until the job is retired.  Output can hold secrets, so a KEEP_SUMMARY that
-- the user has chosen limits them even for a scheduled job.
local function are_permanent(key, keep_summary)
  return keep_summary == DEFAULT_KEEP_SUMMARY and require('jobs').schedule(key).is_defined
end

-- The life of a run's output.  An older run no longer enters the summary.
local function of_run(key, keep_summary)
  local retention = require('retention')
  if are_permanent(key, keep_summary) then return retention.SCHEDULED end
  return tostring(math.max(keep_summary or 0, tonumber(retention.WEEK)))
end

-- Their life once a crontab has listed or dropped the job; nil if they keep the life of the CHOSEN
-- --keep-summary.
local function after_listing(key, chosen)
  if not chosen or chosen == DEFAULT_KEEP_SUMMARY then return require('retention').life(key) end
end

return {DEFAULT_KEEP_SUMMARY = DEFAULT_KEEP_SUMMARY, are_permanent = are_permanent, of_run = of_run,
  after_listing = after_listing}
