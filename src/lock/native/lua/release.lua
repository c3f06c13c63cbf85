-- SPDX-License-Identifier: MIT
-- release TAIL FENCE STATE NOTE COOLS [ONCE WANTED SCHEDULE OUTPUT]: end a lease; with FENCE 0, a
-- wait too.

local clock = require('storage/clock')
local finish = require('lease/finish')
local holds_all = require('lease/holds_all')
local record = require('storage/record')
local store = require('storage/store')
local tails = require('storage/tails')

if clock.refusal then return clock.refusal end
local run = {
  tail = tails.decode(ARGV[1]), fence = ARGV[2], ends = clock.now,
  state = ARGV[3],  -- ENDED after a run, and otherwise VACANT
  note = ARGV[4],  -- its result, or why it is skipped, as a note of tails.lua
  keeps_min_hold = ARGV[5] == '1',
  once_per = (ARGV[6] or '') ~= '' and {period = ARGV[6], waited = ARGV[7]},  -- only after a success
  schedule = ARGV[8] ~= '' and ARGV[8],
}
if ARGV[9] then run.output = ARGV[9] end
if run.tail.damaged or not run.fence:find('^%d+$') then return redis.error_reply('NETFLOCK bad request') end
local locks, foreign = store.read_all()
if foreign then return foreign end
if run.tail.ended then run = require('lease/early_result').rest_of(locks[1], run) end

local held = holds_all(locks, run.tail.id, run.fence)
local is_periodic = run.once_per or run.schedule
local is_ordinary = not run.output and (run.state == record.ENDED or run.note == '' and not is_periodic)
local uncontended = held and is_ordinary
for i = 1, #KEYS do uncontended = uncontended and redis.pcall('ZCARD', KEYS[i] .. ':queue') == 0 end
local moving = (is_periodic or not uncontended) and require('storage/resharding').refusal()
if moving then
  -- No key may be created, so the record in the lock must be enough (rules.md: a moving slot).  With a
  -- single attempt, no retry depends on the claim's status, and `netflock status` finds it in the record.
  local call = run.schedule and require('schedule/calls').decode(run.schedule)
  local needs_schedule = run.schedule and not (call and call.attempts == 1 and run.state == record.ENDED)
  if not held or run.once_per or needs_schedule then return moving end
elseif not uncontended then
  return require('release_slow')(locks, run)
end

-- There is no queue to serve.  In a moving slot it is unknown, but the message makes all waiters ask.
finish(locks, run, {holders = locks, moving = moving})
for i = 1, #locks do
  if locks[i].kept > clock.now then require('lease/leases').shorten(locks[i]) end
  redis.pcall('PUBLISH', KEYS[i], 'free')  -- rules.md: free is said aloud
end
return {'ok', 0, 0}
