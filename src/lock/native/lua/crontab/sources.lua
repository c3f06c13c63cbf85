-- SPDX-License-Identifier: MIT
-- Which file and lines define the jobs (protocol.md, "Crontabs").  The active host's text counts while the state has
-- its hash, and a standby's until that host's next visit, so that readers get no line rather than an outdated one.

local fields = require('crontab/fields')
local hosts = require('crontab/hosts')

local sources = {}

-- What identifies the latest visit of the host NAME, or nil.
local function visit_of(name)
  local entry = hosts.find(name)
  return entry and entry.expires .. ' ' .. name
end

function sources.store(host, hash, text, state)
  local visit = visit_of(host)
  if not visit then return end
  if state.host ~= host then return fields.set('sources:standby', visit .. '\n' .. text) end
  fields.set('sources', text)
  state.sources = hash
end

-- The texts of the active host and of a standby.  Either may be nil.
function sources.read(state)
  local visit, name, text = fields.get('sources:standby'):match('^(%S+ ([^\n]*))\n(.*)$')
  return state.sources ~= '' and fields.find('sources') or nil, visit and visit == visit_of(name) and text or nil
end

return sources
