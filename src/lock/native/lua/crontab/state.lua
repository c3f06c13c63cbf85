-- SPDX-License-Identifier: MIT
-- The codec of the roster's field `state` (protocol.md, "Crontabs").  A damaged one starts anew.

local fields = require('crontab/fields')
local now = require('storage/clock').now

local NUMBERS = {'revision', 'minute', 'updated', 'dispatched', 'retries', 'leftovers', 'missed', 'start_from',
  'retry_from', 'extras', 'differs'}

local states = {}

-- rules.md: a claim from the future
function states.is_too_far_ahead(time)
  return time > now + require('storage/clock').MAX_AHEAD_MS
end

function states.read()
  local numbers, host, version, synced, sources =
    fields.get('state'):match('^([%d ]+)\n([^\n]*)\n([^\n]*)\n([^\n]*)\n?(%x*)')
  local state = {host = host or '', version = version or '', synced = synced or '', sources = sources or ''}
  local next_number = (numbers or ''):gmatch('%d+')
  for _, name in ipairs(NUMBERS) do state[name] = tonumber(next_number() or 0) end
  -- rules.md: a clock set back
  if states.is_too_far_ahead(state.start_from) then state.start_from = 0 end
  if state.retry_from > now then state.retry_from = 0 end
  return state
end

function states.encode(state)
  local numbers = {}
  for i, name in ipairs(NUMBERS) do numbers[i] = state[name] end
  return table.concat({table.concat(numbers, ' '), state.host, state.version, state.synced}, '\n')
    .. (state.sources ~= '' and '\n' .. state.sources or '')
end

function states.write(state)
  fields.set('state', states.encode(state))
end

return states
