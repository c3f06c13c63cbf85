-- SPDX-License-Identifier: MIT
-- pause MS BY: pause the scheduled job KEYS[1] for MS from now, or end its pause if MS is 0
-- (schedule/pauses.lua).  Reply: 'ok', whether the job is scheduled, and whether it was paused.

local clock = require('storage/clock')
local jobs = require('storage/jobs')
local parts = require('storage/parts')
local pauses = require('schedule/pauses')
local resharding = require('storage/resharding')
local schedules = require('schedule/schedules')

if clock.refusal then return clock.refusal end
local now = clock.now
local key, ms, by = KEYS[1], string.match(ARGV[1] or '', '^%d+$'), ARGV[2] or ''
if not ms or #ms > 11 or by == '' or #by > 1024 then return redis.error_reply('NETFLOCK bad request') end
local moving = resharding.refusal()
if moving then return moving end
local job = schedules.read(key)
if not job then return parts.refuse(key .. jobs.SCHEDULE) end
if not jobs.schedule(key).is_defined then return {'ok', 0, 0} end

local list = pauses.decode(redis.pcall('GET', key .. jobs.PAUSE))
local current = pauses.current(list)
list.by = tonumber(ms) > 0 and by or nil
if current then
  current.till = now + ms
elseif list.by then
  list[#list + 1] = {from = now, till = now + ms}
end
-- A pause matters until a later due time is claimed.  The last claim may yet be withdrawn.
while #list > 1 and list[1].till <= job.before.due do table.remove(list, 1) end
pauses.write(key, list)
return {'ok', 1, current and 1 or 0}
