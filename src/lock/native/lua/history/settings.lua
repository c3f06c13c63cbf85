-- SPDX-License-Identifier: MIT
-- A job's `keep_history` and `keep_summary`, stored for the requests that do not set them
-- (protocol.md, "Settings").  Either may be nil.  An error here never fails the request.

local jobs = require('storage/jobs')

local cache = {}  -- by key; settings_codec.lua updates it

-- The settings of the job KEY; false if it has none.
local function read(key)
  if cache[key] == nil then
    local text = redis.pcall('GET', key .. jobs.SETTINGS)
    cache[key] = text and require('history/settings_codec').decode(text)
  end
  return cache[key]
end

-- The TAIL of a request as it is stored: with the settings of the job KEYS[1], and without the note
-- that changes them.  SAVE stores that change.
local function apply(tail, save)
  if read(KEYS[1]) or tail.settings then tail = require('history/settings_codec').merge(tail, save) end
  -- While a job has a schedule, a call without a due time says nothing about its health.  Such a
  -- run enters the history, but not the summary.  A rerun has a due time.  Runs that began before
  -- the job's first scheduled call count as its own.
  if tail.due or tail.keep_summary == false or not jobs.schedule(KEYS[1]).is_defined then return tail end
  return require('storage/tail_writer').with_note(tail, 'keep_summary', false)
end

return {cache = cache, read = read, apply = apply}
