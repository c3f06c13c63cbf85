-- SPDX-License-Identifier: MIT
-- What the sharers of a scheduled job's lock mean for its health.  They may be attempts that end in
-- any order, or readers that have nothing to do with the job.

local notes = require('notes')
local record = require('record')
local schedules = require('schedules')
local store = require('store')

local attempts = {}

-- Whether the lock of JOB has been shared without a break since before its last claim.  Then that
-- attempt shared it, although 1.2.0 has not stored its LIMIT.
local function was_shared(job)
  local lock = store.read({}, job.key)
  if not lock or lock.shared == '-' then return false end
  local sum, _, _, _, fence = require('sharers').summary(lock), schedules.claim(job.last)
  return fence - sum.alone > 0 and sum.born - fence <= 1
end

-- Mark REQUEST, which has no schedule, as no run of the job KEY if it admits more holders than the
-- job's own calls (rules.md: a reader).
function attempts.mark_reader(key, request)
  local job = schedules.read(key)
  if not job or job.limit == '0' or request.limit > 0 and request.limit <= job.limit + 0 then return end
  if job.limit == '1' and was_shared(job) then return end
  request.tail = notes.set(request.tail, notes.KEEP_SUMMARY, '-')
end

-- The record RUN leaves the sharers of the job KEY.  The claims show neither when an attempt ended
-- nor more than two attempts, so store its result once attempts have overlapped
-- (rules.md: the last attempt decides).
function attempts.left(key, run)
  local job = schedules.read(key)
  if not job or not job.ended and schedules.is_of(job.last, run.id) then return end
  local ran = run.state == record.ENDED or require('holders').may_run(run)
  if not ran or not notes.get(run.tail, notes.DUE) then return end
  -- A time in the future must not hide new results (rules.md: a clock set back).
  if job.ended and job.ended > run.ends and job.ended <= store.now then return end
  job.ended, job.status = run.ends, notes.result(run.tail) or '-'
  schedules.write(job)
end

return attempts
