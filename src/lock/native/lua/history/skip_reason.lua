-- SPDX-License-Identifier: MIT
-- Why the client of an acquire gives up after the reply WORD, or nil if it does not.  SKIPS and
-- OBSTACLE are those of acquire.lua.

local record = require('storage/record')

return function(word, skips, obstacle)
  if word == 'claimed' or word == 'paused' then return word end
  if word == 'done' then return 'once-per' end
  if word == 'elsewhere' then return 'busy' end
  if word == 'home' then return 'cancelled' end
  if word ~= 'busy' then return nil end
  if skips == 'waiters' and obstacle.waiters > 0 then return 'waiters' end
  if skips == 'busy' then
    local state = obstacle.holder.state
    return (state == record.ENDED or state == record.VACANT) and 'min-hold' or 'busy'
  end
end
