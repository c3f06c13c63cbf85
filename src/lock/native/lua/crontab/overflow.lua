-- SPDX-License-Identifier: MIT
-- The roster's fields `overflow` and `overflow:XX`: the entries that are not in the main list.  A hash of
-- the host's name chooses the bucket XX.  The names of the buckets are fixed, because the documented ACL
-- users cannot list the fields of a hash.

local entries = require('crontab/entries')
local fields = require('crontab/fields')

local overflow, buckets = {}, {}

local function field_of(name)
  return 'overflow:' .. redis.sha1hex(name):sub(1, 2)
end

local function read(field)
  if buckets[field] then return buckets[field] end
  buckets[field] = {}
  for version, line in fields.get(field):gmatch('(%S+) ([^\n]*\n)') do
    for _, entry in ipairs(entries.decode(line)) do
      entry.version = version
      table.insert(buckets[field], entry)
    end
  end
  return buckets[field]
end

local function write(field, list)
  local lines = {}
  for i, entry in ipairs(list) do lines[i] = entry.version .. ' ' .. entry.line end
  buckets[field] = list
  if #list == 0 then fields.delete(field) else fields.set(field, table.concat(lines)) end
end

-- The bucket of the host OWN, without that host and without those that have expired.
local function others_in_bucket(own)
  return entries.filter(read(field_of(own.name)), function(entry)
    return entry.name ~= own.name and entries.is_live(entry)
  end)
end

function overflow.find(name)
  if fields.find('overflow') then return (entries.find(read(field_of(name)), name)) end
end

function overflow.put(entry)
  local list = others_in_bucket(entry)
  list[#list + 1] = entry
  fields.set('overflow', '1')
  write(field_of(entry.name), list)
end

function overflow.remove(entry)
  if overflow.find(entry.name) then write(field_of(entry.name), others_in_bucket(entry)) end
end

-- This reads each bucket, so it is not for an idle pass.
function overflow.all()
  local all = {}
  if not fields.find('overflow') then return all end
  for number = 0, 255 do
    for _, entry in ipairs(read(string.format('overflow:%02x', number))) do all[#all + 1] = entry end
  end
  return all
end

return overflow
