-- SPDX-License-Identifier: MIT
-- The keys that describe a job, beside those of its lock (docs/protocol.md, "Keys").  Their suffixes
-- begin with ':freed:', since 1.0.0 reports any other new one as foreign.

local jobs = {
  SUMMARY = ':freed:#summary',
  SCHEDULE = ':freed:#schedule',
  PAUSE = ':freed:#pause',
  SETTINGS = ':freed:#retention',
  FAILURES = ':freed:#failures',
  RUN_OUTPUT = ':freed:#output',
  FAILURE_OUTPUT = ':freed:#failure-output',
  -- By main key: the text of the schedule, or false if there is none or the job is retired.
  -- Whoever reads or writes a schedule updates it.
  schedules = {},
}

-- Whether the job KEY has a schedule and is not retired.
function jobs.is_scheduled(key)
  local text = jobs.schedules[key]
  if text == nil then
    text = redis.pcall('GET', key .. jobs.SCHEDULE)
    -- Only a definition has a second line.
    text = text and type(text) == 'string' and string.find(text, '\n', 1, true) and text or false
    jobs.schedules[key] = text
  end
  return text ~= false
end

-- The string with SUFFIX; empty if there is none, and '?' if it cannot be read.
function jobs.text(key, suffix)
  local text = redis.pcall('GET', key .. suffix) or ''
  return type(text) == 'string' and text or '?'
end

return jobs
