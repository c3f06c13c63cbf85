-- SPDX-License-Identifier: MIT
-- Which hosts a reply of the roster shows.  Each function returns two texts, in the formats of the fields
-- `hosts` and `members`.

local entries = require('crontab/entries')
local fields = require('crontab/fields')
local hosts = require('crontab/hosts')
local overflow = require('crontab/overflow')
local versions = require('crontab/versions')

local views = {}

local function append(host_lines, entry_lines, more)
  local more_hosts = {}
  for i, entry in ipairs(more) do more_hosts[i] = versions.host_of(entry) end
  return host_lines .. entries.encode(more_hosts), entry_lines .. entries.encode(more)
end

-- As in the main list, a host that has expired is shown until the next visit of any host.
function views.all()
  local last_visit = 0
  if hosts.main[1] then last_visit = entries.seen(hosts.main[1]) end
  local shown = entries.filter(overflow.all(), function(entry)
    return entries.is_live(entry) or entry.expires >= last_visit
  end)
  return append(fields.get('hosts'), fields.get('members'), shown)
end

-- The main list, and the host NAME.
function views.main(name)
  return append(fields.get('hosts'), fields.get('members'), {overflow.find(name)})
end

-- The host NAME, the ACTIVE one, and those that have the jobs of VERSION in another time zone.
function views.of_pass(name, version, active)
  local names, jobs = {[name] = true, [active] = true}, versions.split(version)
  for _, host in ipairs(versions.hosts) do
    if host.version ~= version and versions.split(host.version) == jobs then names[host.name] = true end
  end
  local function encode(list)
    return entries.encode(entries.filter(list, function(entry) return names[entry.name] end))
  end
  return append(encode(versions.hosts), encode(hosts.main), {overflow.find(name)})
end

return views
