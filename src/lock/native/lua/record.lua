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
  -- Patterns for a part of what split_tail() returns.  Each capture costs time.
  ID_AND_TTL = '^(%S+) (%d+)',
  KEEP_AND_COUNT = '^%S+ %d+ %d+ %d+ (%S+) %d+ (%d+) ()',
  NOBODY = '- 0 1 0 - 0 1 ',  -- the TAIL of a lock without an exclusive holder
}

-- The record in TEXT, or nil.  The fence stays a string (rules.md: numbers are text).  In all
-- modules, `digits + 0` is tonumber() in half the time.
function record.decode(text, key)
  local state, fence, ends, kept, shared, at = string.match(text, '^2 (%a) (%d+) (%d+) (%d+) (%S+) ()%S')
  local space = at and string.find(text, ' ', at, true)
  return space and {key = key, text = text, state = state, fence = fence, ends = ends + 0,
    kept = kept == '0' and 0 or kept + 0, shared = shared, tail = string.sub(text, at),
    id = string.sub(text, at, space - 1)}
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

return record
