-- SPDX-License-Identifier: MIT
-- How long the summary of the job KEY lives (see retention.lua).

local DEFAULT_KEEP = 3456000000  -- 40 days

-- The life of a summary that has MS left of its --keep-summary KEEP.  For a scheduled job, the default
-- lasts until the job is retired: then the result is nil.
local function life(key, keep, ms)
  if keep == DEFAULT_KEEP and require('storage/jobs').schedule(key).is_defined then return nil end
  return ms == DEFAULT_KEEP and '3456000000' or tostring(ms)  -- formatting a number is slow
end

return {DEFAULT_KEEP = DEFAULT_KEEP, life = life}
