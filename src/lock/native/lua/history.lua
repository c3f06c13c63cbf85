-- SPDX-License-Identifier: MIT
-- The list of finished runs.  An error here never fails the request.

local record = require('record')

-- Add RUN, a record that is being replaced.  KEEP counts its successor too.
local function add(key, run, keep)
  local list, state = key .. ':history', run.state
  if state == record.ENDED then
    -- Its release may be repeated (rules.md: a lost reply).
    local id, ttl = record.split_tail(run.tail)
    if id then redis.pcall('SET', key .. ':freed:' .. id, '', 'PX', ttl) end
  end
  if keep == '0' or keep == '1' then
    redis.pcall('DEL', list)
  elseif state == record.ENDED or state == record.HELD or state == record.RESET then
    local text = run.text or record.encode(run)
    local count = redis.pcall('LPUSH', list, text)
    if type(count) ~= 'number' then return end
    -- A client accepts a reply of 4 MiB at most.
    local most = math.min(tonumber(keep) or 1000, 1000, math.floor(3000000 / #text)) - 1
    if count > most then redis.pcall('LTRIM', list, '0', most - 1) end
    redis.pcall('PEXPIRE', list, '604800000')
  end
end

return {add = add}
