-- SPDX-License-Identifier: MIT
-- The hosts of a crontab.  The main list is in the roster's fields `members` and `hosts`, where netflock
-- 1.3.0 and 1.4.0 find it.  Passes decide by that list alone, and the overflow keeps it short
-- (rules.md: a represented host).  A host moves out only by its own visit, so those with an older release stay.

local entries = require('crontab/entries')
local fields = require('crontab/fields')
local now = require('clock').now
local overflow = require('crontab/overflow')
local placement = require('crontab/placement')
local versions = require('crontab/versions')

-- The main list has room for so many.  Expired hosts fill it up, so that an outage does not clear their failures.
local MAIN_SIZE = 8

-- The latest visitor is first.  An entry has no `version` if its host has gone, or gone back to netflock 1.3.0.
local function read_main()
  local list, by_name = entries.decode(fields.get('members')), {}
  for _, host in ipairs(versions.hosts) do by_name[host.name] = host end
  for _, entry in ipairs(list) do
    local host = by_name[entry.name]
    if host and host.expires == entry.expires then entry.version = host.version end
  end
  return list
end

local hosts = {main = read_main()}

local function write_main()
  fields.set('members', entries.encode(hosts.main))
end

local function add_to_main(entry, position)
  table.insert(hosts.main, position, entry)
  table.insert(versions.hosts, versions.host_of(entry))
  overflow.remove(entry)
end

local function describe_main(state)
  return {entries = hosts.main, versions = versions.live(), has_extras = state.extras ~= 0}
end

function hosts.find(name)
  return entries.find(hosts.main, name) or overflow.find(name)
end

-- After a downgrade, a host is in the main list again, and its entry in the overflow does not count.
function hosts.find_in_overflow(name)
  if not entries.find(hosts.main, name) and not entries.find(versions.hosts, name) then return overflow.find(name) end
end

-- All entries that count there.
function hosts.overflow()
  local is_in_main = {}
  for _, host in ipairs(versions.hosts) do is_in_main[host.name] = true end
  for _, entry in ipairs(hosts.main) do is_in_main[entry.name] = true end
  return entries.filter(overflow.all(), function(entry) return not is_in_main[entry.name] end)
end

-- Move the host NAME to the main list, if it is not there.
function hosts.promote(name)
  local entry = hosts.find_in_overflow(name)
  if not entry then return end
  add_to_main(entry, #hosts.main + 1)
  versions.write()
  write_main()
end

-- Promote the hosts that are no longer represented.
function hosts.rebalance(state)
  local main, count = describe_main(state), #hosts.main
  for _, entry in ipairs(hosts.overflow()) do
    if not entries.is_live(entry) then
      overflow.remove(entry)
    elseif not placement.is_represented(entry, main) then
      add_to_main(entry, #hosts.main + 1)
      main.versions[entry.version] = true
    end
  end
  if #hosts.main == count then return end
  versions.write()
  write_main()
end

-- Whether the main list lacks a peer for one of the entries FORMER, which it has had.
local function has_lost_peer(former)
  for _, entry in ipairs(former) do
    if entry.version and entry.presence == 'up' and not placement.has_peer(entry, hosts.main) then return true end
  end
  return false
end

-- Apply CHANGES to the host NAME, if it is known.
function hosts.change(name, changes, state)
  local entry, index = entries.find(hosts.main, name)
  if entry then
    hosts.main[index] = entries.with(entry, changes)
    write_main()
    if has_lost_peer({entry}) then hosts.rebalance(state) end
  elseif overflow.find(name) then
    overflow.put(entries.with(overflow.find(name), changes))
  end
end

-- Take the visitor NAME and the expired hosts out of the main list.  Returns their entries.
local function prune(name)
  local remaining, former = {}, {}
  for _, entry in ipairs(hosts.main) do
    local is_other, is_live = entry.name ~= name, entries.is_live(entry)
    if is_other and (is_live or #remaining + 1 < MAIN_SIZE) then remaining[#remaining + 1] = entry end
    if not is_other or not is_live then former[#former + 1] = entry end
  end
  hosts.main = remaining
  versions.hosts = entries.filter(versions.hosts, function(host) return host.name ~= name and entries.is_live(host) end)
  return former
end

-- Those of the versions BEFORE that neither the main list nor the visitor OWN has.
local function lost_versions(before, own)
  local live = versions.live()
  return entries.filter(before, function(version) return not live[version] and version ~= own.version end)
end

local function renewed_entry(visitor, state)
  local old = hosts.find(visitor.name) or {failures = 0, job = '-', succeeded = 0}
  local own = entries.with(old, visitor)
  if old.version ~= own.version or not old.is_synced then
    own.is_synced = versions.is_standby_in(state.synced, own.version)
  end
  return own
end

-- Record a visit.  VISITOR has the new values of its entry.  Returns whether a version has lost its last host.
function hosts.renew(visitor, is_active, state)
  local own, before = renewed_entry(visitor, state), versions.live()
  local former = prune(own.name)
  if is_active or #versions.hosts < MAIN_SIZE or not placement.is_represented(own, describe_main(state)) then
    add_to_main(own, 1)
  else
    overflow.put(own)
  end
  if has_lost_peer(former) or #lost_versions(before, own) > 0 then hosts.rebalance(state) end
  versions.write()
  local lost = lost_versions(before, own)
  for _, version in ipairs(lost) do
    fields.delete('names:' .. version)
    fields.delete('findings:' .. version)
  end
  if #lost > 0 then versions.invalidate(before) end
  if before[own.version] and not versions.live()[own.version] then fields.delete('names:' .. own.version) end
  write_main()
  return #lost > 0
end

-- Whether all hosts that are up have this CONTENT.
function hosts.agree_on(content)
  for _, entry in ipairs(hosts.main) do
    if entries.is_up(entry) and entry.content ~= content then return false end
  end
  return true
end

-- Whether the host NAME is in the overflow, and its VERSION is not in the main list.
function hosts.is_version_omitted(name, version)
  return overflow.find(name) ~= nil and not versions.live()[version]
end

-- Count the RESULTS of the host NAME: '+' for a success or '-' for a failure, each with the number of its job.
function hosts.count(name, results, state)
  local own, succeeded = hosts.find(name), {}
  if not own then return end
  local changes = {failures = own.failures}
  for sign, job in results:gmatch('([+-])(%d+)') do
    succeeded[job] = sign == '+'
    if succeeded[job] then
      changes = {failures = 0, job = '-', succeeded = now}
    else
      changes.failures, changes.job = changes.failures + 1, job
    end
  end
  -- rules.md: a failing host hands over
  for i, other in ipairs(hosts.main) do
    if succeeded[other.job] then hosts.main[i] = entries.with(other, {job = '-'}) end
  end
  hosts.change(name, changes, state)
  write_main()
end

return hosts
