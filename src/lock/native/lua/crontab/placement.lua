-- SPDX-License-Identifier: MIT
-- Whether the main list of a roster can do without a host (rules.md: a represented host).
-- These functions make no requests.

local entries = require('crontab/entries')
local versions = require('crontab/versions')

local placement = {}

local function have_same_file(a, b)
  local _, zone_a = versions.split(a.version)
  local _, zone_b = versions.split(b.version)
  return a.content == b.content and zone_a == zone_b and entries.has_bad_line(a) == entries.has_bad_line(b)
end

-- Whether a host in LIST raises the same alarms as ENTRY, and is as fit to be a successor.
function placement.has_peer(entry, list)
  for _, other in ipairs(list) do
    local is_fit = other.version and entries.is_up(other) and other.failures <= entry.failures
    if is_fit and have_same_file(other, entry) then return true end
  end
  return false
end

-- MAIN has the `entries` and the `versions` of the main list, and whether the catalog `has_extras`.
--
-- A host with a variable of its own has its own version.  That matters until the active host has marked
-- its job names, and again while standbys may run jobs under such names.
function placement.is_represented(entry, main)
  local version_matters = main.has_extras or not entry.is_synced
  if version_matters and not main.versions[entry.version] then return false end
  return entry.presence ~= 'up' or placement.has_peer(entry, main.entries)
end

return placement
