-- SPDX-License-Identifier: MIT
-- Apply the last --pause or --resume of a crontab to the job KEY, if that command has not reached it
-- (rules.md: a paused crontab).  TEXT is the roster's field `pause`.  IS_NEW: the job was not scheduled
-- before this request.

local jobs = require('jobs')
local now = require('clock').now

-- The roster and the job may be on nodes whose clocks differ.
local SKEW_MS = 60000

return function(key, text, is_new)
  -- rules.md: a time with a fraction
  local given, till, by = text:match('^(%d+)%.?0?%f[%D] (%d+)%.?0?%f[%D]\n(.+)$')
  if not given then return end
  given, till = tonumber(given), tonumber(till)
  local is_paused = till > now and till > given
  if not is_paused and not is_new then return end

  local pauses = require('pauses')
  local list = pauses.decode(redis.pcall('GET', key .. jobs.PAUSE))
  local last, current = list[#list], pauses.current(list)
  local has_outdated_pause = is_new and current and current.from < given
  -- The command itself reaches a scheduled job, so a --resume at about that time came after it.
  local ended_before = not last or not current and last.till < given - (is_new and 0 or SKEW_MS)
  local expired_while_dropped = is_new and list.by and not current
  local lacks_pause = is_paused and (ended_before or expired_while_dropped)
  if has_outdated_pause then
    current.till = till
  elseif lacks_pause then
    list[#list + 1] = {from = math.max(given, last and last.till or 0), till = till}
  else
    return
  end
  list.by = is_paused and by or nil
  pauses.write(key, list)
end
