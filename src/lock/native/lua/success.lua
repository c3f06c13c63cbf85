-- SPDX-License-Identifier: MIT
-- The last success for --once-per.  ':done' has the time when it wanted the lock, and its record.

local now = require('clock').now
local record = require('record')

local success = {}

-- The time and the record in the reply TEXT, or nil.
function success.decode(text)
  local wanted, run = string.match(type(text) == 'string' and text or '', '^(%d+) (2 .*)$')
  return tonumber(wanted), run and record.decode(run)
end

-- The reply 'done' if TEXT makes a run unnecessary that has wanted the lock for WAITED ms.  A time
-- in the future means that the clock was set back (rules.md: once per period).
function success.reply(text, period, waited)
  local wanted = success.decode(text)
  if not wanted then return nil end
  local apart = now - (tonumber(waited) or 0) - wanted
  return (wanted > now and -apart or apart) < tonumber(period) and {'done', text, now}
end

return success
