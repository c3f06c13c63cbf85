-- SPDX-License-Identifier: MIT
-- How the settings of a job (settings.lua) are encoded, in its key and in tails.

local jobs = require('storage/jobs')
local retention = require('storage/retention')
local settings = require('history/settings')

-- The key and the note that changes it have the same format.
local function decode(text)
  if type(text) ~= 'string' then return false end
  local history, summary = text:match('^(%d*) (%d*)$')
  return history ~= nil and {keep_history = tonumber(history), keep_summary = tonumber(summary)}
end

local function digits(value)
  return value and string.format('%.0f', value) or ''
end

-- TAIL with the VALUES of settings in place of its own.
local function insert(tail, values)
  if tail.keep_summary and values.keep_summary and values.keep_summary ~= tail.keep_summary then
    tail = require('storage/tail_writer').with_note(tail, 'keep_summary', digits(values.keep_summary))
  end
  if tail.keep_history and values.keep_history and values.keep_history ~= tail.keep_history then
    tail = require('storage/tail_writer').new({keep_history = values.keep_history}, tail)
  end
  return tail
end

-- settings.apply(), if the job has settings or TAIL changes them.
local function merge(tail, save)
  local key = KEYS[1]
  local values = settings.read(key) or {}
  if tail.settings then
    local change = decode(tail.settings)
    if not change then return tail end
    values = {keep_history = change.keep_history or values.keep_history,
      keep_summary = change.keep_summary or values.keep_summary}
    tail = require('storage/tail_writer').with_note(tail, 'settings', nil)
  end
  tail = insert(tail, values)
  if save and tail.keep_summary then
    -- 0 forgets the summary once: it must not keep later runs from being watched.
    if values.keep_summary == 0 then values.keep_summary = nil end
    settings.cache[key] = values
    require('storage/expiring').try_set(key .. jobs.SETTINGS,
      digits(values.keep_history) .. ' ' .. digits(values.keep_summary),
      retention.life(key, tail.keep_summary))
  end
  return tail
end

return {decode = decode, insert = insert, merge = merge}
