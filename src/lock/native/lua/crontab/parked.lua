-- SPDX-License-Identifier: MIT
-- The versions that only hosts in the overflow have.  With a variable of its own, each host has its own
-- version, and the main list cannot keep them all.
--
-- The field `parked` lists them.  Their job names move from `names:VERSION` to `parked:VERSION`: a pass may
-- remove those names from `watched`, and they are added again only if `names:VERSION` is missing.

local fields = require('crontab/fields')
local versions = require('crontab/versions')

local parked = {}

function parked.has(version)
  return fields.find('overflow') and fields.find('parked:' .. version)
end

function parked.add(version)
  fields.set('parked:' .. version, fields.get('names:' .. version))
  fields.set('parked', fields.get('parked') .. version .. '\n')
  fields.delete('names:' .. version)
end

-- The hosts in ENTRIES have returned to the main list.
function parked.restore(entries)
  local lists = {}
  for _, entry in ipairs(entries) do
    local list = parked.has(entry.version)
    if list then
      lists[#lists + 1] = list
      fields.set('names:' .. entry.version, list)
      fields.delete('parked:' .. entry.version)
    end
  end
  if #lists > 0 then require('crontab/names').add(table.concat(lists)) end
end

-- Forget all but the versions in the set USED.
function parked.keep_only(used)
  local kept, is_kept = {}, {}
  if not fields.find('parked') then return end
  for version in fields.get('parked'):gmatch('%S+') do
    if not used[version] then
      fields.delete('parked:' .. version)
      if not versions.live()[version] then fields.delete('findings:' .. version) end
    elseif not is_kept[version] then
      kept[#kept + 1], is_kept[version] = version .. '\n', true
    end
  end
  fields.set('parked', table.concat(kept))
end

return parked
