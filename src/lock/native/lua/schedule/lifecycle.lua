-- SPDX-License-Identifier: MIT
-- What happens to the keys of the job KEY when it gains or loses its schedule.

local jobs = require('storage/jobs')
local record = require('storage/record')
local retention = require('storage/retention')
local retention_other = require('storage/retention_other')
local schedules = require('schedule/schedules')
local settings = require('history/settings')
local store = require('storage/store')
local tail_writer = require('storage/tail_writer')

-- The keys of a job, besides the schedule itself.
local LOCK = {'', ':holders', ':leases'}
local RECORDS = {':history', jobs.FAILURES, jobs.SETTINGS, jobs.PAUSE, jobs.PILE}
local RESULTS = {jobs.SUMMARY, jobs.RUN_OUTPUT, jobs.FAILURE_OUTPUT}

local lifecycle = {}

local function expire(key, suffixes, life)
  for _, suffix in ipairs(life and suffixes or {}) do redis.call('PEXPIRE', key .. suffix, life) end
end

-- Returns how many of the keys existed.
local function delete(key, suffixes)
  local count = 0
  for _, suffix in ipairs(suffixes) do count = count + redis.call('DEL', key .. suffix) end
  return count
end

local function chosen_keep_summary(key)
  return (settings.read(key) or {}).keep_summary
end

-- Remove the definition, or a damaged schedule; returns whether there was one.  The claims stay, so
-- that a host that still calls does not repeat a run.  The last one gets the fence of LOCK, which tells
-- readers that nothing has run since, so that a failure in the summary is that of a dropped job.
local function unschedule(key, lock)
  local job = schedules.read(key)
  if not job then
    local stored = jobs.schedule(key)
    stored.text, stored.is_defined = false, false
    return delete(key, {jobs.SCHEDULE}) == 1
  end
  if job.definition.rule == '' then return false end
  schedules.begin_if_needed(job, 0)
  local last = job.last
  if lock and last.status ~= '-' and tonumber(lock.fence) > tonumber(last.fence) then
    job.last = schedules.amended(last, {fence = lock.fence})
  end
  job.definition = {rule = ''}
  schedules.write(job)
  return true
end

-- The job has got a schedule.  Its earlier runs are kept like the later ones.
function lifecycle.scheduled(key)
  expire(key, LOCK, retention.life(key))
  expire(key, RECORDS, retention.life(key))
  -- The documented ACLs do not allow PERSIST.
  local pauses = redis.pcall('GET', key .. jobs.PAUSE)
  if type(pauses) == 'string' then redis.call('SET', key .. jobs.PAUSE, pauses) end
end

-- A crontab has defined the job, which it may have dropped before.
function lifecycle.listed(key)
  expire(key, RESULTS, retention_other.after_listing(key, chosen_keep_summary(key)))
end

-- No crontab lists the job any more, so let its keys expire.
function lifecycle.drop(key)
  local lock = store.read(key)
  if not unschedule(key, lock) then return end
  if lock then
    -- Readers need its fence for as long as the summary lasts.
    lock.keep_summary = chosen_keep_summary(key)
    expire(key, LOCK, retention.of_record(lock))
  end
  expire(key, RECORDS, retention.life(key))
  expire(key, RESULTS, retention_other.after_listing(key, chosen_keep_summary(key)))
end

-- Forget the job of LOCK; returns whether one was known.  Readers rebuild a summary from the
-- records of its runs, so these go too.
function lifecycle.retire(lock)
  local was_scheduled, nobody = unschedule(lock.key), tail_writer.nobody()
  if lock.tail.id ~= nobody.id and store.is_free(lock) then
    local history = require('history/history')
    local last_run = history.copy(lock)
    lock.state, lock.tail = record.VACANT, nobody
    store.write(lock)
    history.archive(lock.key, last_run, 0)
  end
  if was_scheduled then expire(lock.key, LOCK, retention.of_record(lock)) end
  delete(lock.key, {jobs.ZONES})
  return delete(lock.key, RECORDS) + delete(lock.key, RESULTS) > 0 or was_scheduled
end

return lifecycle
