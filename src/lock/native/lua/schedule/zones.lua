-- SPDX-License-Identifier: MIT
-- The hosts of a job whose time zones differ (protocol.md, "Time zones").  An entry has a `host`, the `rule` and
-- the `name` of its zone, and the time `till` which that host is expected to call again.
--
-- The job is broken while the zones of two hosts give it different due times within the next year, because its
-- time then depends on which hosts are up.  An entry counts only until `till`, so that a host that has changed its
-- zone or is gone does not keep the alarm.  Hosts are told apart by name, so if each call has a new one, as in a
-- CronJob, a change of zone raises the alarm until the next due time.

local jobs = require('storage/jobs')
local now = require('storage/clock').now
local rules = require('schedule/rules')

-- For a host that only the definition has named, `till` is that of the caller, which is too early if the due times
-- are uneven.  So the key outlasts it, until each host has stored its own.
local MARGIN = tonumber(require('storage/retention').WEEK)

local function entry_of(definition, till)
  local decoded = rules.decode(definition.rule)
  return decoded.zone and definition.host
    and {till = till, rule = decoded.zone, name = decoded.zone_name, host = definition.host}
end

-- The entries in TEXT, by host.  Those with OWN_RULE need no margin.
local function decode(text, own_rule)
  local entries = {}
  for till, rule, name, host in text:gmatch('(%d+) (%S+) (%S+) ([^\n]*)\n') do
    local expires = till + (rule == own_rule and 0 or MARGIN)
    if expires > now then entries[host] = {till = tonumber(till), rule = rule, name = name, host = host} end
  end
  return entries
end

-- Store ENTRIES for as long as two of them differ.
local function write(key, entries)
  local list, lines, differs_till = {}, {}, nil
  for _, entry in pairs(entries) do list[#list + 1] = entry end
  table.sort(list, function(a, b) return a.till > b.till or a.till == b.till and a.host < b.host end)
  for i, entry in ipairs(list) do
    lines[i] = string.format('%.0f ', entry.till) .. entry.rule .. ' ' .. entry.name .. ' ' .. entry.host .. '\n'
    if not differs_till and entry.rule ~= list[1].rule then differs_till = entry.till end
  end
  if not differs_till then return redis.pcall('DEL', key) end
  require('storage/expiring').try_set(key, table.concat(lines), string.format('%.0f', differs_till + MARGIN - now))
end

-- Note the zone of CALL.  TEXT is the stored key, or empty.
return function(call, text)
  local own, previous = entry_of(call.sent, call.expected_by), entry_of(call.job.definition, call.expected_by)
  if not own or own.till <= now then return end
  local entries = decode(text, own.rule)
  if call.rerun and not entries[own.host] then return end
  -- Nothing is stored while the hosts agree, so at first only the definition names the other host.
  if previous and previous.rule ~= own.rule and not call.rerun then
    entries[previous.host] = entries[previous.host] or previous
  end
  entries[own.host] = own
  write(call.job.key .. jobs.ZONES, entries)
end
