-- SPDX-License-Identifier: MIT
-- A job's --keep-history and --keep-summary, stored for the requests that do not set them
-- (docs/protocol.md, "Retention").  An error here never fails the request.

local record = require('record')
local store = require('store')

local cache = {}
local retention = {}

-- The stored values of the job KEY, each of which may be empty; or nil.
function retention.read(key)
  if cache[key] == nil then cache[key] = redis.pcall('GET', key .. record.RETENTION) end
  if type(cache[key]) == 'string' then return string.match(cache[key], '^(%d*) (%d*)$') end
end

-- How long to keep what a request with TAIL stores: as long as its summary, and a week at least.
function retention.life(tail)
  local ms = tonumber(string.match(tail, '^.*%zk(%d+)%z')) or 0
  return math.max(store.WEEK, math.min(ms, 1e13)) .. ''
end

-- TAIL with the job's values, and without its note j.  With SAVE, that note is stored first.
function retention.apply(tail, save)
  local history, summary = retention.read(KEYS[1])
  local at = (history or string.find(tail, '\0j', 1, true)) and record.skip(tail, 7)
  if not at then return tail end
  local set_history, set_summary, after = string.match(tail, '^j(%d*) (%d*)%z()', at)
  if not history and not after then return tail end
  if not history or after and set_history ~= '' then history = set_history end
  if not summary or after and set_summary ~= '' then summary = set_summary end
  local head, notes = string.sub(tail, 1, at - 2), '\0' .. string.sub(tail, after or at)
  if history ~= '' then head = string.gsub(head, '^(%S+ %d+ %d+ %d+ )%d+', '%1' .. history) end
  if summary ~= '' then notes = string.gsub(notes, '(%zk)%d+', '%1' .. summary) end
  if save and string.find(notes, '%zk%d') then
    -- 0 forgets the summary once: it must not keep later runs from being watched.
    cache[KEYS[1]] = history .. ' ' .. (summary ~= '0' and summary or '')
    redis.pcall('SET', KEYS[1] .. record.RETENTION, cache[KEYS[1]], 'PX', retention.life(notes))
  end
  return head .. notes
end

return retention
