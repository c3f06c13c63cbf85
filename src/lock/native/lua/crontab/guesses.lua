-- SPDX-License-Identifier: MIT
-- Add HASHES to the roster's field `guesses` (protocol.md, "Crontabs").  Returns a line for each: 'new' or 'known'.

local fields = require('crontab/fields')

-- A file has at most 10,000 jobs, so its pairs cannot displace each other.
local BYTES = 10000 * 17

return function(hashes)
  local stored, known, added, answers = fields.get('guesses'), {}, {}, {}
  for hash in stored:gmatch('%x+ ') do known[hash] = true end
  for hash in hashes:gmatch('%x+ ') do
    if not known[hash] then added[#added + 1] = hash end
    answers[#answers + 1] = known[hash] and 'known\n' or 'new\n'
  end
  fields.set('guesses', (table.concat(added) .. stored):sub(1, BYTES))
  return table.concat(answers)
end
