-- SPDX-License-Identifier: MIT
-- The codec of a record, '2 STATE FENCE ENDS KEPT SHARED TAIL', which describes a lock, a sharer
-- or a finished run.  docs/protocol.md defines the fields and the states.

local record = {
  HELD = 'h',
  GRANTED = 'p',  -- to a waiter that has not asked again yet
  RESET = 'r',
  ENDED = 'e',  -- released after a run
  VACANT = 'n',
  HELD_BACK = 'b',
  SCHEDULE = ':freed:#schedule',  -- suffixes of keys; older releases take others for foreign
  RETENTION = ':freed:#retention',
  FAILURES = ':freed:#failures',
  RUN_OUTPUT = ':freed:#output',
  FAILURE_OUTPUT = ':freed:#failure-output',
  NOBODY = '- 0 1 0 - 0 1 ',  -- the TAIL of a lock without an exclusive holder
}

-- The record in TEXT, or nil.  The fence stays a string (rules.md: numbers are text).
function record.decode(text, key)
  local state, fence, ends, kept, shared, tail, id =
    string.match(text, '^2 (%a) (%d+) (%d+) (%d+) (%S+) ((%S+) .*)$')
  return state and {key = key, text = text, state = state, fence = fence, ends = tonumber(ends),
    kept = kept == '0' and 0 or tonumber(kept), shared = shared, tail = tail, id = id}
end

function record.encode(r)
  -- Formatting a number is slow.
  local ends, kept = r.ends ~= 0 and r.ends or '0', r.kept ~= 0 and r.kept or '0'
  return '2 ' .. r.state .. ' ' .. r.fence .. ' ' .. ends .. ' ' .. kept .. ' '
    .. (r.shared or '-') .. ' ' .. r.tail
end

-- What the history and the summary need of R, before it is overwritten.
function record.copy(r)
  return {state = r.state, fence = r.fence, ends = r.ends, tail = r.tail, text = r.text}
end

-- ID, TTL, LIMIT, COOL, KEEP, HOLD and COUNT as strings, and the position of the rest; or nil.
function record.split_tail(tail)
  return string.match(tail, '^(%S+) (%d+) (%d+) (%d+) (%S+) (%d+) (%d+) ()')
end

-- The position in TAIL after its keys and FIELDS further fields, or nil.
function record.skip(tail, fields)
  local count, at = select(7, record.split_tail(tail))
  for _ = 1, at and fields + (count == '1' and 0 or count) or 0 do
    at = string.match(tail, '^%Z*%z()', at)
    if not at then break end
  end
  return at
end

return record
