-- SPDX-License-Identifier: MIT
-- renew TAIL FENCE SLOT [KILLED LEASE PART SCHEDULE NOTE ONCE WANTED OUTPUT]: extend a lease, or restore a
-- lost one.  The last four are the result of a run that has ended (lease/early_result.lua).

local clock = require('storage/clock')
local holds_all = require('lease/holds_all')
local store = require('storage/store')
local tails = require('storage/tails')

if clock.refusal then return clock.refusal end
local tail, fence, length, is_part = tails.decode(ARGV[1]), ARGV[2], ARGV[5] ~= '' and ARGV[5], ARGV[6] == '1'
if tail.damaged or not fence:find('^%d+$') or length and (not length:find('^%d+$') or tonumber(length) > 1e13) then
  return redis.error_reply('NETFLOCK bad request')
end
length = tonumber(length or tail.ttl)
-- Most leases are stored with the TAIL as it was sent, so the job has no settings to put into it.
local first = not is_part and store.read(KEYS[1])
if not first or first.tail.text ~= tail.text then tail = require('history/settings').apply(tail) end
-- A lease is cut to its stored ttl (rules.md: a clock set back).
if length > tail.ttl then
  local tail_writer = require('storage/tail_writer')
  tail = tail_writer.with_note(tail_writer.new({ttl = length}, tail), 'requested_ttl', tail.ttl)
end

local renewal = {
  tail = tail, fence = fence, ends = clock.now + length, slot = tonumber(ARGV[3] or ''),
  schedule = ARGV[7] ~= '' and ARGV[7],
  stopping = ARGV[4] == '1',  -- the work runs on although it was told to stop
}

-- REPLY, with whether this server sees the holder's subscription.  A tunnel or a firewall can drop
-- an idle connection silently, and behind a balancer the server may never see it.  A connection
-- that the server still counts, but that delivers nothing, goes unnoticed.
local function with_subscription(reply)
  if reply[1] ~= 'ok' then return reply end
  local is_subscribed = require('lease/subscribers').has({keys = KEYS, id = tail.id})
  if is_subscribed ~= nil then reply[4] = is_subscribed and 1 or 0 end
  return reply
end

if is_part then return require('lease/renew_split').one(renewal) end
local locks, foreign = store.read_all()
if foreign then return foreign end
if tail.ended or not holds_all(locks, tail.id, fence) then
  if require('storage/resharding').refusal() then return require('lease/renew_split').all(renewal) end
  if not (tail.ended and ARGV[8]) then return with_subscription(require('renew_slow')(locks, renewal)) end
  return with_subscription(require('lease/early_result').renew(locks, renewal, {
    tail = tail, fence = fence, state = require('storage/record').ENDED, note = ARGV[8], schedule = renewal.schedule,
    once_per = (ARGV[9] or '') ~= '' and {period = ARGV[9], waited = ARGV[10]}, output = ARGV[11],
  }))
end
local left = math.huge
for _, lock in ipairs(locks) do
  left = math.min(left, lock.ends - clock.now)
  -- Never shorten it: another process may have extended it.
  if lock.ends < renewal.ends then lock.ends, lock.tail = renewal.ends, tail end
  store.write(lock)
end
return with_subscription({'ok', left, 0})
