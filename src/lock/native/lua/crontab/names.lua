-- SPDX-License-Identifier: MIT
-- The roster's fields `names:VERSION` and `watched`, which find the jobs that no file lists any more.
-- Each has a line for each job.

local fields = require('crontab/fields')
local versions = require('crontab/versions')

local listings = {}

-- The lines of NAMES that OTHERS does not have.
local function without(names, others)
  local known = {}
  for line in others:gmatch('[^\n]+\n') do known[line] = '' end
  return (names:gsub('[^\n]+\n', known))
end

function listings.store(version, names)
  if fields.find('names:' .. version) then return end
  local watched = fields.get('watched')
  fields.set('names:' .. version, names)
  fields.set('watched', watched .. without(names, watched))
end

-- Whether all live versions have sent their names.
function listings.are_complete()
  for _, version in ipairs(versions.live()) do
    if not fields.find('names:' .. version) then return false end
  end
  return true
end

-- The watched jobs that no live version lists (rules.md: a listed job is watched).
function listings.unlisted()
  -- netflock 1.3.0 removes a job from `watched`, but not from the catalog.
  local watched, cataloged = fields.get('watched'), fields.get('catalog'):gsub('%d %d %x+ %x+ %x+ %x+ ([^\n]*\n)', '%1')
  watched = watched .. without(cataloged, watched)
  for _, version in ipairs(versions.live()) do
    local listed = not version:find('?', 1, true) and fields.find('names:' .. version)
    if not listed then return '' end
    watched = without(watched, listed)
  end
  return watched
end

-- The jobs of the versions other than OWN.  A host with netflock 1.3.0 is no standby: it runs all its jobs.
function listings.of_standbys(own)
  local members, is_excluded, names = require('crontab/hosts').read(), {[own] = true}, {}
  for _, host in ipairs(versions.hosts) do
    local is_member = members[host.name] and members[host.name].expires == host.expires
    if not is_member then is_excluded[host.version] = true end
  end
  for _, version in ipairs(versions.live()) do
    if not is_excluded[version] then names[#names + 1] = fields.get('names:' .. version) end
  end
  return table.concat(names)
end

function listings.forget(dropped)
  fields.set('watched', without(fields.get('watched'), dropped))
end

return listings
