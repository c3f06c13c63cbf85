-- SPDX-License-Identifier: MIT
-- The result of a run whose lease goes on, because other processes of its job keep the lock (protocol.md, "An early
-- result").  Each renewal carries it, so a server that lacks it after a failover gets it again.  The run is recorded
-- as by a release, and the lease is no run from then on, like that of a script.  So no script counts it again, not
-- even one of the last release.

local holders = require('lease/holders')
local now = require('storage/clock').now
local record = require('storage/record')
local tail_writer = require('storage/tail_writer')
local tails = require('storage/tails')

local early_result = {}

-- This key outlasts the lease's record, which the next holder can replace before the release arrives.
local function proof_key(id)
  return KEYS[1] .. ':freed:' .. id .. '#result'
end

-- TAIL as that of a lease which is no run.  A sharer with a due time would count as an attempt when it leaves.
local function without_run(tail)
  if tail.limit ~= 1 then tail = tail_writer.with_note(tail, 'due', nil) end
  return tail_writer.new({keep_history = '-'}, tail)
end

local function is_stored(own, id)
  return own and own.tail.is_recorded or type(redis.pcall('GET', proof_key(id))) == 'string'
end

-- FORGOTTEN: the server had lost the lease, so the summary may have counted the run already.
local function store(locks, run, forgotten)
  -- The end does not depend on the request that reports it.  A fence is the time of its grant, in microseconds.
  local ran = tonumber(tails.append(run.tail, run.note).ran) or 0
  run.ends = math.min(math.floor(run.fence / 1000) + ran, now)
  require('lease/finish')(locks, run, {holders = {}, forgotten = {}, superseded = {},
    early = {counted_after = forgotten and run.ends - 1}})
end

-- Renew the lease in LOCKS, and record RUN unless that was done.  RUN is as in release.lua.
function early_result.renew(locks, renewal, run)
  local id = run.tail.id
  local own = holders.find(locks[1], id)
  local was_stored = is_stored(own, id)
  renewal.tail = without_run(renewal.tail)
  local reply = require('renew_slow')(locks, renewal)
  if reply[1] ~= 'ok' then return reply end
  if not was_stored then store(locks, run, not own) end
  -- A renewal that does not extend a lease leaves its tail alone.
  for _, lock in ipairs(locks) do
    own = holders.find(lock, id)
    if not own.tail.is_recorded then
      own.tail = without_run(tail_writer.with_note(own.tail, 'ended', run.tail.ended))
      require('storage/store').write(own)
    end
  end
  require('storage/expiring').try_set(proof_key(id), '',
    string.format('%.0f', renewal.ends - now + require('storage/retention_other').QUEUE))
  return {'ok', reply[2], reply[3], 1, 1}
end

-- What the release of LOCK has to record: RUN, or no run if a renewal has stored it.
function early_result.rest_of(lock, run)
  if not is_stored(holders.find(lock, run.tail.id), run.tail.id) then return run end
  return {tail = without_run(run.tail), fence = run.fence, ends = run.ends, state = record.VACANT, note = '',
    keeps_min_hold = run.keeps_min_hold}
end

return early_result
