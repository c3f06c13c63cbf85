-- SPDX-License-Identifier: MIT
-- Apply the last --pause or --resume of a crontab to the job KEY, if that command has not reached it.
-- The command stores its time in the roster and then changes each job, because runs and readers look
-- only at the job's own pause.  TEXT is the roster's field `pause`.  IS_NEW: the job was not scheduled
-- before this request.

local jobs = require('storage/jobs')
local now = require('storage/clock').now

-- The roster and the job may be on nodes whose clocks differ.
local SKEW_MS = 60000

-- Whether the pauses in LIST, none of which is current, lack the crontab's pause of the time GIVEN.
local function lacks_pause(list, given, is_new)
  local last = list[#list]
  if not last then return true end
  -- The command itself reaches a scheduled job, so a --resume at about that time came after it.
  if not is_new then return last.till < given - SKEW_MS end
  local expired_while_dropped = list.by
  return last.till < given or expired_while_dropped
end

return function(key, text, is_new)
  -- rules.md: a time with a fraction
  local given, till, by = text:match('^(%d+)%.?0?%f[%D] (%d+)%.?0?%f[%D]\n(.+)$')
  if not given then return end
  given, till = tonumber(given), tonumber(till)
  local is_paused = till > now and till > given
  if not is_paused and not is_new then return end

  local pauses = require('schedule/pauses')
  local list = pauses.decode(redis.pcall('GET', key .. jobs.PAUSE))
  local last, current = list[#list], pauses.current(list)
  if current then
    local is_outdated = is_new and current.from < given
    if not is_outdated then return end
    current.till = till
  elseif is_paused and lacks_pause(list, given, is_new) then
    local from = given
    if last then from = math.max(given, last.till) end
    list[#list + 1] = {from = from, till = till}
  else
    return
  end
  if is_paused then list.by = by else list.by = nil end
  pauses.write(key, list)
end
