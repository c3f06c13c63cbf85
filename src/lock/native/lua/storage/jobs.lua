-- SPDX-License-Identifier: MIT
-- The keys that describe a job, beside those of its lock (protocol.md, "Keys").  A new key also needs a
-- group in lifecycle.lua.

local SCHEDULE = ':freed:#schedule'
local cache = {}  -- by main key

-- The schedule key of the job KEY.  Whoever changes the key updates this table.
--
--   text        the reply to a GET: a string, false or an error
--   is_defined  the job has a schedule and is not retired.  Only then has the text a second line.  It
--               is not decoded, so that the records of a job with a damaged schedule do not expire.
local function schedule(key)
  if cache[key] then return cache[key] end
  local text = redis.pcall('GET', key .. SCHEDULE)
  cache[key] = {text = text, is_defined = text and type(text) == 'string' and text:find('\n', 1, true) ~= nil}
  return cache[key]
end

return {
  SUMMARY = ':freed:#summary',
  SCHEDULE = SCHEDULE,
  PAUSE = ':freed:#pause',
  ZONES = ':freed:#zones',
  PILE = ':freed:#pile',
  SETTINGS = ':freed:#retention',
  FAILURES = ':freed:#failures',
  RUN_OUTPUT = ':freed:#output',
  FAILURE_OUTPUT = ':freed:#failure-output',
  schedule = schedule,
}
