-- SPDX-License-Identifier: MIT
-- What happens to the records of the job KEYS[1] when a crontab stops or starts to list it.

local claims = require('claims')
local jobs = require('jobs')
local retention = require('retention')
local settings = require('settings')
local store = require('store')

local listed = {}

local function expire(suffixes, life)
  for _, suffix in ipairs(suffixes) do redis.call('PEXPIRE', KEYS[1] .. suffix, life) end
end

-- A --keep-summary that was chosen limits these keys already (rules.md: one retention rule).
local function expire_results(life)
  local _, chosen = settings.read(KEYS[1])
  if (chosen or '') ~= '' and chosen ~= retention.DEFAULT_SUMMARY_LIFE then return end
  expire({jobs.SUMMARY, jobs.RUN_OUTPUT, jobs.FAILURE_OUTPUT}, life)
end

-- Remove the definition, and let the records expire.
function listed.drop()
  if not claims.retire() then return end
  local lock = store.read({}, KEYS[1])
  if lock then
    -- The last record tells readers that a failure in the summary is that of a dropped job.
    lock.needed = store.now + (tonumber(select(2, settings.read(KEYS[1])) or '') or 0)
    retention.expire_records(lock, store.now)
  end
  expire({':history', jobs.FAILURES, jobs.SETTINGS, jobs.PAUSE}, retention.WEEK_LIFE)
  expire_results(retention.WEEK_LIFE)
end

-- The job is defined again.  schedules.write() keeps its other keys.
function listed.keep()
  expire_results(retention.SCHEDULED_LIFE)
end

return listed
