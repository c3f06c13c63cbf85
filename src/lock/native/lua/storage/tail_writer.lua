-- SPDX-License-Identifier: MIT
-- Encode the tails that the scripts make or change.  tails.lua has the names of the fields and notes.

local tails = require('storage/tails')

local NOBODY = '- 0 1 0 - 0 1 '
local LETTERS = {keep_summary = 'k', settings = 'j', requested_ttl = 't', reset_by = 'b', result = 'r',
  uncounted = 'u', output = 'o', due = 'd', ended = 'f'}
local tail_writer = {STATUS_LOST = '76'}  -- the result of a run that has lost its lock

-- A tail with FIELDS, from `id` to `keys`.  The rest is that of the tail BASE, or else of no client.
function tail_writer.new(fields, base)
  base = base or tail_writer.nobody()
  local keys, keep_history = fields.keys or base.keys or {}, fields.keep_history or base.keep_history
  local numbers = string.format(' %.0f %.0f %.0f %s %.0f %d ', fields.ttl or base.ttl,
    fields.limit or base.limit, fields.min_hold or base.min_hold, keep_history or '-',
    fields.hold or base.hold, math.max(#keys, 1))
  local key_list = #keys > 1 and table.concat(keys, '\0') .. '\0' or ''
  return tails.decode((fields.id or base.id) .. numbers .. key_list .. base.text:sub(base.client_at))
end

-- The tail of a lock without an exclusive holder.
function tail_writer.nobody()
  return tails.decode(NOBODY)
end

-- The text of the note NAME with VALUE; empty if VALUE is nil.  A 'result' has `status`, `ran` and `waited`.
function tail_writer.note(name, value)
  if value == nil then return '' end
  -- The output of a run can contain NUL, so no NUL ends it, and no note may follow.
  if name == 'output' then return LETTERS.output .. value end
  if name == 'result' then value = value.status .. ' ' .. value.ran .. ' ' .. value.waited end
  return LETTERS[name] .. (value or '-') .. '\0'
end

-- TAIL with VALUE in the note NAME, or without that note if VALUE is nil.  A new note comes last.
function tail_writer.with_note(tail, name, value)
  if tail.damaged then return tail end
  local text, note = tail.text, tail_writer.note(name, value)
  local at, after = text:match('%z()' .. LETTERS[name] .. '%Z*%z()', tail.notes_at - 1)
  return tails.decode(at and text:sub(1, at - 1) .. note .. text:sub(after) or text .. note)
end

return tail_writer
