-- SPDX-License-Identifier: MIT
-- Whether one host can stand for another in the main list (hosts.lua).  These functions make no
-- requests.

local entries = require('crontab/entries')
local versions = require('crontab/versions')

local peers = {}

local function raise_same_alarms(a, b)
  local _, zone_a = versions.split(a.version)
  local _, zone_b = versions.split(b.version)
  return a.content == b.content and zone_a == zone_b and entries.has_bad_line(a) == entries.has_bad_line(b)
end

-- This follows role_successor() in crontab/plan/role.c.
local function is_as_good_a_successor(other, entry)
  if other.job ~= entry.job or other.failures > entry.failures then return false end
  return entry.job == '-' or tonumber(other.succeeded) >= tonumber(entry.succeeded)
end

-- Whether ENTRY needs a peer, and LIST has none.
function peers.is_missing(entry, list)
  if not entry.version or entry.presence ~= 'up' then return false end
  for _, other in ipairs(list) do
    local takes_part = other.version and entries.is_up(other)
    if takes_part and is_as_good_a_successor(other, entry) and raise_same_alarms(other, entry) then return false end
  end
  return true
end

return peers
