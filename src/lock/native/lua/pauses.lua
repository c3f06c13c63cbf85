-- SPDX-License-Identifier: MIT
-- The codec of a job's pause key (docs/protocol.md, "Pauses"), and what it means for a call.  The
-- pauses of a job are a list of {from, till}, oldest first.  Its field `by` says who began the last
-- one and why, unless that one was ended early.

local jobs = require('jobs')
local retention = require('retention')
local store = require('store')

local now = store.now
local pauses = {
  MOST = 100,
}

-- TEXT is the reply to a GET.  A damaged key pauses nothing.
function pauses.decode(text)
  local times, by = string.match(type(text) == 'string' and text or '', '^([^\n]*)\n?(.*)$')
  local list = {by = by ~= '' and by or nil}
  local rest = string.gsub(times .. ' ', '(%d+) (%d+) ', function(from, till)
    list[#list + 1] = {from = from + 0, till = till + 0}
    return ''
  end)
  return rest == '' and list or {}
end

function pauses.write(key, list)
  if #list == 0 then return redis.call('DEL', key .. jobs.PAUSE) end
  local times = {}
  for i = math.max(1, #list - pauses.MOST + 1), #list do
    times[#times + 1] = string.format('%.0f %.0f', list[i].from, list[i].till)
  end
  local text = table.concat(times, ' ') .. (list.by and '\n' .. list.by or '')
  redis.call('SET', key .. jobs.PAUSE, text, 'PX', retention.life(key, 0))
end

-- The pause that has not ended, or nil.
function pauses.current(list)
  return list.by and list[#list].till > now and list[#list] or nil
end

-- The pause that a call for DUE falls into, or nil (rules.md: a pause).
function pauses.covering(list, due)
  local current = pauses.current(list)
  for _, pause in ipairs(list) do
    if due < pause.till and (due >= pause.from or pause == current) then return pause end
  end
end

return pauses
