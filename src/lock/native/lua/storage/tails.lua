-- SPDX-License-Identifier: MIT
-- Decode a TAIL, which describes a request and its client (protocol.md, "The TAIL").
-- A decoded tail is never modified; tail_writer.lua makes new ones.  It has these fields:
--
--   text           the TAIL itself
--   id             the name of this attempt
--   ttl, min_hold  the length of the lease, and --min-hold; `ttl_text` is the former as a string
--   limit          how many clients may hold the lock together; 0 means any number
--   keep_history   --keep-history; false for the lease of a shell script, which is no run
--   hold           the longest time between two renewals; a lock that is held back has a fence here
--   keys           the keys of all its locks if there are several; empty if that list is damaged
--   token, host    the holder's chosen name and its host; either may be nil
--   client_at      where the token begins in `text`, and `notes_at` where the notes do
--
-- Its notes add these fields, each of which can be absent:
--
--   survivors      the processes that keep the lock after the command has ended
--   ended          the status and the length of a run that has ended, although its lease goes on
--   is_recorded    the server has stored that run (lease/early_result.lua)
--   settings       a change of the job's settings, for settings.lua
--   advisory       the work of this sharer goes on without the lease; see advisory.lua
--   due            the due time that the run is an attempt for
--   keep_summary   --keep-summary in ms; false if the run must stay out of the summary
--   requested_ttl  the client's ttl, if the stored one is longer
--   reset_by       who has reset the lock, and why
--   status         the exit status, with the ms that the run `ran` and `waited`; all are strings
--   shut_down      the run has failed because a shutdown stopped it
--   late           the run ended within its lease, but its release was sent after that
--   uncounted      the release could not write the summary
--   skipped        why the client has given up without a run
--
-- A damaged tail has only `damaged`, `text` and perhaps `id`.

local decoded = {}  -- by text: a request and the records of its locks usually have the same TAIL

-- Add the notes of TAIL from the position AT on, and return it.  A note is a letter, a value and a
-- NUL.  Unknown ones are ignored.
local function decode_notes(tail, at)
  local text = tail.text
  while at and at <= #text do
    local letter, value, after = text:match('^(%Z?)(%Z*)%z()', at)
    if letter == 'k' then
      local ms = tonumber(value)
      tail.keep_summary = ms ~= nil and (ms < 10000000000000 and ms or 10000000000000)
    elseif letter == 'r' then
      local shut_down
      tail.status, tail.ran, tail.waited, shut_down = value:match('^(%d+) (%S+) ?(%S*) ?%d* ?(1?)')
      if shut_down == '1' then tail.shut_down = true end
    elseif letter == 'd' then tail.due = value
    elseif letter == 'v' then tail.advisory = tail.limit == 0
    elseif letter == 'j' then tail.settings = value
    elseif letter == 'w' then tail.survivors = value
    elseif letter == 'f' then tail.ended, tail.is_recorded = value, tail.keep_history == false
    elseif letter == 't' then tail.requested_ttl = tonumber(value)
    elseif letter == 'b' then tail.reset_by = value
    elseif letter == 'l' then tail.late = true
    elseif letter == 'u' then tail.uncounted = true
    elseif letter == 's' then tail.skipped = value
    end
    at = after
  end
  return tail
end

local function decode(text)
  if decoded[text] then return decoded[text] end
  local id, ttl, limit, min_hold, keep_history, hold, key_count, at =
    text:match('^(%S+) (%d+) (%d+) (%d+) (%S+) (%d+) (%d+) ()')
  if not id then return {text = text, id = text:match('^(%S+) '), damaged = true} end
  local keys = key_count ~= '1' and {}
  for i = 1, keys and tonumber(key_count) or 0 do
    local key, after = text:match('^(%Z+)%z()', at)
    if not key then keys = {} break end
    keys[i], at = key, after
  end
  -- The fields are the token, kind, user, host, pid, command and reason.
  local token, host, notes_at = text:match('^(%Z*)%z%Z*%z%Z*%z(%Z*)%z%Z*%z%Z*%z%Z*%z()', at)
  notes_at = notes_at or #text + 1
  -- In the decoders, `digits + 0` is a cheaper tonumber().
  local tail = {text = text, id = id, ttl = ttl + 0, ttl_text = ttl, limit = limit + 0, min_hold = min_hold + 0,
    keep_history = tonumber(keep_history) or false, hold = hold + 0, host = host,
    client_at = at, notes_at = notes_at}
  if token ~= '' then tail.token = token end
  if keys then tail.keys = keys end
  decoded[text] = decode_notes(tail, notes_at)
  return tail
end

-- TAIL with the encoded NOTES at its end.  The result inherits all other fields from TAIL.
local function append(tail, notes)
  local added = {text = tail.text .. notes, status = nil, ran = nil, waited = nil}  -- nil only reserves room
  return setmetatable(decode_notes(added, #tail.text + 1), {__index = tail})
end

return {decode = decode, append = append}
