-- SPDX-License-Identifier: MIT
-- The codec of a record, which describes a lock, a sharer or a finished run (protocol.md,
-- "Records").  A decoded record has these fields:
--
--   key      the main key of its lock
--   text     the record as it is stored; nil if it is not
--   state    one of the constants below
--   fence    the fencing token of its grant, as a string (rules.md: numbers are text)
--   ends     when the lease ends or ended
--   kept     until when --min-hold keeps the lock taken, or 0
--   tail     the holder; see tails.lua
--   sharing  only in a shared lock: see sharing.lua
--   lock     only in a sharer: the record of its lock
--   slot     only in a sharer: its slot, if it has one

local tails = require('storage/tails')

-- The record in TEXT, or nil.  LOCK is given for a sharer.  Without a KEY, the record has no `tail`,
-- `sharing` or `slot`.
local function decode(text, key, lock)
  -- rules.md: a time with a fraction
  local state, fence, ends, kept, shared, tail_at =
    text:match('^2 (%a) (%d+) (%d+)%.?0?%f[%D] (%d+)%.?0?%f[%D] (%S+) ()')
  if not state then return nil end
  local record = {key = key, text = text, state = state, fence = fence, ends = ends + 0, kept = kept + 0}
  if not key then return record end
  record.tail = tails.decode(text:sub(tail_at))
  if not record.tail.id then return nil end
  if lock then
    record.lock, record.slot = lock, tonumber(shared)
  elseif shared ~= '-' then
    record.sharing = require('storage/sharing').decode(shared, fence)
  end
  return record
end

local function encode(record)
  local shared = record.sharing and require('storage/sharing').encode(record.sharing) or record.slot or '-'
  return '2 ' .. record.state .. ' ' .. record.fence .. ' ' .. record.ends .. ' '
    .. (record.kept ~= 0 and record.kept or '0') .. ' ' .. shared .. ' ' .. record.tail.text
end

return {
  HELD = 'h',
  GRANTED = 'p',  -- to a waiter that has not confirmed it yet
  RESET = 'r',  -- the holder has to stop
  ENDED = 'e',  -- released after a run
  VACANT = 'n',  -- released without a run, or never held
  HELD_BACK = 'b',  -- reserved for a holder that the server has lost
  -- A `kept` long past.  It tells a RESET lease that its holder has renewed from one that `reset --now` has ended.
  STOPPING = 1,
  decode = decode,
  encode = encode,
}
