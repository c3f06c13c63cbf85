-- SPDX-License-Identifier: MIT
-- The entry of one host: the codec of its line in the roster's field `members` (protocol.md, "Crontabs").

local now = require('storage/clock').now

local LINE = '((%d+) (%a+) (%x+) (%d+) (%S+) (%d+) (%d+ %d+ %d+ %d+ %S+ %S+) ([^\n]*)\n)'
local LONGEST_LIFE = 600000  -- rules.md: a clock set back

local entries = {}

function entries.decode(text)
  local list = {}
  for line, expires, presence, content, failures, job, succeeded, about, name in text:gmatch(LINE) do
    list[#list + 1] = {line = line, expires = tonumber(expires), presence = presence, content = content,
      failures = tonumber(failures), job = job, succeeded = succeeded, about = about, name = name}
  end
  return list
end

function entries.encode(list)
  local lines = {}
  for i, entry in ipairs(list) do lines[i] = entry.line end
  return table.concat(lines)
end

-- A copy of ENTRY with CHANGES.
function entries.with(entry, changes)
  local new = {}
  for field, value in pairs(entry) do new[field] = value end
  for field, value in pairs(changes) do new[field] = value end
  new.line = table.concat(
    {new.expires, new.presence, new.content, new.failures, new.job, new.succeeded, new.about, new.name}, ' ') .. '\n'
  return new
end

-- The element of LIST for the host NAME, and its index; or nil.
function entries.find(list, name)
  for i, entry in ipairs(list) do
    if entry.name == name then return entry, i end
  end
end

function entries.filter(list, keeps)
  local kept = {}
  for _, entry in ipairs(list) do
    if keeps(entry) then kept[#kept + 1] = entry end
  end
  return kept
end

function entries.is_live(entry)
  return entry.expires >= now and entry.expires <= now + LONGEST_LIFE
end

function entries.is_up(entry)
  return entry.presence == 'up' and entries.is_live(entry)
end

function entries.seen(entry)
  return tonumber(entry.about:match('^%d+'))
end

-- A host's minutes follow its own clock, and each lasts until the pass for the next one.
function entries.has_succeeded_this_minute(entry)
  local seen, clock = entry.about:match('^(%d+) (%d+)')
  local succeeded = tonumber(entry.succeeded)
  return succeeded >= seen - clock % 60000 and succeeded <= now
end

function entries.has_bad_line(entry)
  return not entry.about:find('^%d+ %d+ 0 ')
end

return entries
