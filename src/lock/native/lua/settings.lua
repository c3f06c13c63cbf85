-- SPDX-License-Identifier: MIT
-- A job's --keep-history and --keep-summary, stored for the requests that do not set them
-- (docs/protocol.md, "Settings").  An error here never fails the request.

local jobs = require('jobs')
local notes = require('notes')
local retention = require('retention')

local cache = {}
local settings = {
  FORMAT = '^(%d*) (%d*)$',  -- of the key, and of the note that changes it
}

-- The stored values of the job KEY, each of which may be empty; or nil.
function settings.read(key)
  local text = cache[key]
  if text == nil then
    text = redis.pcall('GET', key .. jobs.SETTINGS)
    cache[key] = text
  end
  if text and type(text) == 'string' then return string.match(text, settings.FORMAT) end
end

-- Put the job's values into the `tail` of REQUEST, and remove the note that changes them.  SAVE
-- stores that change.
function settings.apply(request, save)
  local key = KEYS[1]
  if (request.limit or 1) ~= 1 and jobs.is_scheduled(key) and not notes.get(request.tail, notes.DUE) then
    require('attempts').mark_reader(key, request)
  end
  local tail = request.tail
  local change = notes.get(tail, notes.SETTINGS)
  local history, summary = settings.read(key)
  if not change and not history then return end
  local keep = retention.keep_summary(tail)
  if change then
    local new_history, new_summary = string.match(change, settings.FORMAT)
    if not new_history then return end
    if not history or new_history ~= '' then history = new_history end
    if not summary or new_summary ~= '' then summary = new_summary end
    tail = notes.set(tail, notes.SETTINGS, nil)
  end
  if keep and summary ~= '' and summary + 0 ~= keep then
    tail = notes.set(tail, notes.KEEP_SUMMARY, summary)
    keep = retention.keep_summary(tail)
  end
  if history ~= '' and history ~= request.keep then
    tail = string.gsub(tail, '^(%S+ %d+ %d+ %d+ )%d+', '%1' .. history)
  end
  request.tail = tail
  if not save or not keep then return end
  -- 0 forgets the summary once: it must not keep later runs from being watched.
  cache[key] = history .. ' ' .. (summary ~= '0' and summary or '')
  redis.pcall('SET', key .. jobs.SETTINGS, cache[key], 'PX', retention.life(key, keep))
end

return settings
