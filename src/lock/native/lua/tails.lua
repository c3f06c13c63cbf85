-- SPDX-License-Identifier: MIT
-- The parts of a TAIL that the fast paths do not need (docs/protocol.md, "The TAIL").

local notes = require('notes')
local record = require('record')

local tails = {}

-- The request in a TAIL stored under KEY, with all its keys; nil if it is invalid.  Stored data
-- can lead a script to other keys, but only to locks with the same prefix.
function tails.request(tail, key)
  local id, ttl, limit, min_hold, keep, hold, count, at = record.split_tail(tail)
  local request = id and {id = id, ttl = ttl + 0, limit = limit + 0, keep = keep,
    min_hold = min_hold + 0, hold = hold + 0, tail = tail, keys = {key},
    fence = nil}  -- makes room for the callers' fields: a table that grows is copied
  if not request or count == '1' then return request end
  local prefix, found = string.match(key, '^[^{]*{'), false
  for i = 1, math.min(tonumber(count), 100) do
    local other, after = string.match(tail, '^(%Z+)%z()', at)
    if not other or string.sub(other, 1, #prefix) ~= prefix or string.sub(other, -1) ~= '}' then
      return nil
    end
    request.keys[i], at, found = other, after, found or other == key
  end
  return found and request or nil
end

-- Only the id and the first key, unchecked: enough to find the client's channel.
function tails.client(tail, key)
  local id, _, _, _, _, _, count, at = record.split_tail(tail)
  return id and {id = id, keys = {count == '1' and key or string.match(tail, '^%Z*', at)}}
end

-- The position of TOKEN in TAIL, or nil.
function tails.token_at(tail)
  local count, at = select(7, record.split_tail(tail))
  for _ = 1, at and count ~= '1' and tonumber(count) or 0 do
    at = string.match(tail, '^%Z*%z()', at)
    if not at then break end
  end
  return at
end

-- Whether TOKEN is the id or the chosen token of TAIL.
function tails.has_token(tail, token)
  local at = tails.token_at(tail)
  return at and (record.split_tail(tail) == token or string.match(tail, '^%Z*', at) == token)
end

local function with_ttl(tail, ms)
  local id, ttl = record.split_tail(tail)
  return id .. ' ' .. ms .. string.sub(tail, #id + #ttl + 2)
end

-- TAIL as it is stored with a lease of MS.  The scripts of all releases cut a lease to its TTL
-- (rules.md: a clock set back), so TTL must cover it, and a note keeps the requested one.
function tails.stored(tail, ms)
  local _, ttl = record.split_tail(tail)
  if tonumber(ms) <= tonumber(ttl) then return tail end
  return notes.set(with_ttl(tail, ms), notes.REQUESTED_TTL, ttl)
end

-- The reverse: a stored TAIL as it was requested.
function tails.requested(tail)
  local ttl = notes.get(tail, notes.REQUESTED_TTL)
  return ttl and with_ttl(notes.set(tail, notes.REQUESTED_TTL, nil), ttl) or tail
end

-- A TAIL up to its TOKEN.
function tails.encode(request)
  local keys = request.keys or {}
  return (request.id or '-') .. string.format(' %.0f %.0f %.0f %s %.0f %d ', request.ttl or 0,
    request.limit or 1, request.min_hold or 0, request.keep or '-', request.hold or 0,
    math.max(#keys, 1)) .. (#keys > 1 and table.concat(keys, '\0') .. '\0' or '')
end

return tails
