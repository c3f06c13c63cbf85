-- SPDX-License-Identifier: MIT
-- The roster's field `members` (protocol.md, "Crontabs"): what is known of each host.

local fields = require('crontab/fields')
local now = require('clock').now
local versions = require('crontab/versions')

local LINE = '((%d+) (%a+) (%x+) (%d+) (%S+) (%d+) (%d+ %d+ %d+ %d+ %S+ %S+) ([^\n]*)\n)'
-- So many of the latest hosts stay after they have expired, so that an outage does not clear their failures.
local REMEMBERED = 8

local members = {}

-- The hosts, the latest visitor first.  The list also maps each `name` to its host.
function members.read()
  local list = {}
  for line, expires, presence, content, failures, job, succeeded, about, name in fields.get('members'):gmatch(LINE) do
    list[name] = {line = line, expires = tonumber(expires), presence = presence, content = content,
      failures = failures, job = job, succeeded = succeeded, about = about, name = name}
    list[#list + 1] = list[name]
  end
  return list
end

local function write(list)
  local lines = {}
  for i, one in ipairs(list) do
    lines[i] = one.line or table.concat(
      {one.expires, one.presence, one.content, one.failures, one.job, one.succeeded, one.about, one.name}, ' ') .. '\n'
  end
  fields.set('members', table.concat(lines))
end

local function update(member, changes)
  for field, value in pairs(changes) do member[field] = value end
  member.line = nil
end

-- Apply CHANGES to the host NAME, if it is known.
function members.change(name, changes)
  local list = members.read()
  if not list[name] then return end
  update(list[name], changes)
  write(list)
end

-- Record a visit of the host NAME.  Returns whether all hosts that are up have this CONTENT.
function members.renew(name, expires, content, about)
  local list, agree = members.read(), true
  local own = list[name] or {name = name, failures = 0, job = '-', succeeded = 0}
  update(own, {expires = expires, presence = 'up', content = content, about = now .. ' ' .. about})
  local remaining = {own}
  for _, other in ipairs(list) do
    local is_live = not versions.has_expired(other)
    if other ~= own and (is_live or #remaining < REMEMBERED) then remaining[#remaining + 1] = other end
    if is_live and other.presence == 'up' and other.content ~= content then agree = false end
  end
  write(remaining)
  return agree
end

-- Count the RESULTS of the host NAME: '+' for a success or '-' for a failure, each with the number of its job.
function members.count(name, results)
  local list, succeeded = members.read(), {}
  local own = list[name]
  if not own then return end
  for sign, job in results:gmatch('([+-])(%d+)') do
    succeeded[job] = sign == '+'
    update(own, succeeded[job] and {failures = 0, job = '-', succeeded = now}
      or {failures = own.failures + 1, job = job})
  end
  -- rules.md: a failing host hands over
  for _, other in ipairs(list) do
    if succeeded[other.job] then update(other, {job = '-'}) end
  end
  write(list)
end

return members
