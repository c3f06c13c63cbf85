-- SPDX-License-Identifier: MIT
-- The codec of the notes at the end of a TAIL (docs/protocol.md, "Notes").  A note is a letter, a
-- value and a NUL.  This module finds notes in any order.  It keeps their order and adds new ones
-- last, because the scripts of 1.1.0 and 1.2.0 look for some of them only at the end.

-- Each name stands for the note's letter, after the NUL that precedes it.
local notes = {
  SURVIVORS = '\0w',
  SETTINGS = '\0j',
  DUE = '\0d',
  KEEP_SUMMARY = '\0k',
  REQUESTED_TTL = '\0t',
  RESET_BY = '\0b',
  RESULT = '\0r',
  UNCOUNTED = '\0u',
  SKIPPED = '\0s',
  OUTPUT = '\0o',
  FIELDS = 6,  -- how many come between TOKEN and the notes
}

local find = string.find
local last_tail, notes_at  -- the TAIL that was read last, and where its notes begin

-- The value of the note NAME, and the positions of the NULs around the note; or nil.
function notes.get(tail, name)
  local before = find(tail, name, 1, true)
  if not before then return nil end
  -- A field such as the host can begin with the same letter.
  if tail ~= last_tail then
    local at = find(tail, '\0', 1, true)
    -- With one lock, this NUL ends TOKEN, and the single letter of KIND follows.
    if string.byte(tail, at + 2) ~= 0 then at = find(tail, '\0', require('tails').token_at(tail), true) end
    for _ = 1, notes.FIELDS do at = at and find(tail, '\0', at + 1, true) end
    last_tail, notes_at = tail, at or #tail
  end
  if before < notes_at then before = find(tail, name, notes_at, true) end
  local after = before and find(tail, '\0', before + #name, true)
  if after then return string.sub(tail, before + #name, after - 1), before, after end
  return nil
end

-- TAIL with VALUE in the note NAME, or without that note if VALUE is nil.
function notes.set(tail, name, value)
  local _, before, after = notes.get(tail, name)
  local note = value and name .. value or ''
  return string.sub(tail, 1, (before or #tail) - 1) .. note .. string.sub(tail, after or #tail)
end

-- The exit status, the ms of work and those of waiting, as strings; nil if TAIL has no result.
function notes.result(tail)
  return string.match(notes.get(tail, notes.RESULT) or '', '^(%d+) (%S+) ?(%S*)')
end

function notes.set_result(tail, status, ran, waited)
  return notes.set(tail, notes.RESULT, status .. ' ' .. ran .. ' ' .. waited)
end

-- The record TEXT with OUTPUT.  That can contain NUL, so it is the last note, and no NUL ends it.
function notes.with_output(text, output)
  return string.sub(text, 1, #text - 1) .. notes.OUTPUT .. output
end

return notes
