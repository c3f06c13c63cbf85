-- SPDX-License-Identifier: MIT
-- The roster's field `hosts`, which netflock 1.3.0 writes too: which host has which version of the file.
--
-- A version is a hash of the file's jobs, a dot, and a hash of the time zone.  A '?' follows if an
-- invalid line may hide a job.

local fields = require('crontab/fields')
local now = require('clock').now

local LONGEST_LIFE = 600000

-- Each of `hosts` has a `name`, a `version` of the file, and a time when it `expires`.
local versions = {hosts = {}}
for line, expires, version, name in fields.get('hosts'):gmatch('((%d+) (%S+) ([^\n]*)\n)') do
  table.insert(versions.hosts, {line = line, expires = tonumber(expires), version = version, name = name})
end

function versions.has_expired(host)
  return host.expires < now or host.expires > now + LONGEST_LIFE
end

-- The versions of the hosts: a sorted list that is also a set.
function versions.live()
  local live = {}
  for _, host in ipairs(versions.hosts) do
    if not live[host.version] then live[#live + 1], live[host.version] = host.version, true end
  end
  table.sort(live)
  return live
end

-- What the catalog depends on, if the active host has VERSION.
function versions.stamp(version)
  return version .. ' ' .. table.concat(versions.live(), ' ')
end

-- Have hosts with netflock 1.3.0 and one of SOME versions define their jobs again.
function versions.invalidate(some)
  for _, version in ipairs(some) do fields.delete('settled:' .. version) end
end

-- The time before which netflock 1.3.0 would retry no due time, or 0.
function versions.settled_by_1_3()
  local earliest
  for _, version in ipairs(versions.live()) do
    local settled = tonumber(fields.get('settled:' .. version))
    earliest = settled and math.min(settled, earliest or now) or earliest
  end
  return earliest or 0
end

-- Renew the host NAME, and remove those that have expired.  Returns whether a version has lost its last host.
function versions.renew(name, version, expires)
  local before, remaining, lines = versions.live(), {}, {}
  for _, host in ipairs(versions.hosts) do
    if host.name ~= name and not versions.has_expired(host) then
      remaining[#remaining + 1], lines[#lines + 1] = host, host.line
    end
  end
  remaining[#remaining + 1] = {expires = expires, version = version, name = name}
  versions.hosts = remaining
  fields.set('hosts', table.concat(lines) .. expires .. ' ' .. version .. ' ' .. name .. '\n')
  local live, has_lost = versions.live(), false
  for _, one in ipairs(before) do
    if not live[one] then
      fields.delete('names:' .. one)
      fields.delete('findings:' .. one)
      has_lost = true
    end
  end
  if has_lost then versions.invalidate(before) end
  return has_lost
end

return versions
