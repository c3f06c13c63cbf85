-- SPDX-License-Identifier: MIT
-- The roster's field `variables`: a sample of the latest visitors, each with the hash of its variables.  It
-- shows whether hosts differ, and its size does not depend on their number.

local fields = require('crontab/fields')

-- The second limit keeps many equal hosts from displacing one that differs.
local LINES, LINES_PER_HASH = 12, 8

local variables = {}

function variables.record(visitor, own_hash)
  local lines, counts = {visitor.expires .. ' ' .. own_hash .. ' ' .. visitor.name .. '\n'}, {[own_hash] = 1}
  for line, hash, name in fields.get('variables'):gmatch('(%d+ (%d+) ([^\n]*)\n)') do
    local count = counts[hash] or 0
    local has_room = #lines < LINES and count < LINES_PER_HASH
    if has_room and name ~= visitor.name then lines[#lines + 1], counts[hash] = line, count + 1 end
  end
  fields.set('variables', table.concat(lines))
end

return variables
