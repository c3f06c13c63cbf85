-- SPDX-License-Identifier: MIT
-- No crontab lists the job KEYS[1] any more.  Its definition goes, and its other keys expire like
-- those of a job without a schedule.

local claims = require('claims')
local jobs = require('jobs')
local retention = require('retention')
local settings = require('settings')
local store = require('store')

local function expire(suffixes, life)
  for _, suffix in ipairs(suffixes) do redis.call('PEXPIRE', KEYS[1] .. suffix, life) end
end

local function drop()
  if not claims.retire() then return {'done'} end
  local lock, _, chosen = store.read({}, KEYS[1]), settings.read(KEYS[1])
  local keep = tonumber(chosen or '') or retention.DEFAULT_SUMMARY
  if lock then expire({'', ':holders', ':leases'}, retention.record(lock, store.now)) end
  expire({':history', jobs.PAUSE}, retention.WEEK_LIFE)
  expire({jobs.FAILURES, jobs.SETTINGS}, retention.life(KEYS[1], keep))
  -- With another --keep-summary, these expire already.
  if keep == retention.DEFAULT_SUMMARY then
    expire({jobs.SUMMARY, jobs.RUN_OUTPUT, jobs.FAILURE_OUTPUT}, retention.DEFAULT_SUMMARY_LIFE)
  end
  return {'done'}
end

return drop
