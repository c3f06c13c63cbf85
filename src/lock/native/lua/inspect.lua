-- SPDX-License-Identifier: MIT
-- inspect WAITERS RUNS [TOKEN PART OUTPUT]: describe one lock at one moment, without writing.
-- WAITERS and RUNS say how many to list.  With a TOKEN, only the sharers with that id or token are
-- listed.  RUNS -1 describes the job without its runs, which needs fewer permissions.
--
-- The user may lack DEL, so resharding.refusal() is not available.  Instead the client declares a
-- second key that never exists, and the server refuses the request (rules.md: a moving slot).
--
-- Reply: 'lock', the time, the main record, the sharers, their number, the waiters, their number,
-- the runs, whether the exclusive holder is subscribed, and, unless RUNS is 0, the summary, the
-- schedule, the failures and the pauses.  With OUTPUT, the failures end with the records that have one.
-- If the history or the failures are damaged, the next element is the reply 'foreign' for that key.
-- Otherwise it is empty.  Then come the number of runs that have piled up, and the differing time zones.
-- A sharer or a waiter is {id, text, subscribed, score}.

local clock = require('storage/clock')
local jobs = require('storage/jobs')
local parts = require('storage/parts')
local queue = require('queue/queue')
local record = require('storage/record')
local requests = require('storage/requests')
local subscribers = require('lease/subscribers')
local tail_writer = require('storage/tail_writer')

local MAX_LISTED, MAX_RUNS = 500, 1000
local key, waiter_count, run_count, token = KEYS[1], tonumber(ARGV[1]), tonumber(ARGV[2]), ARGV[3]

-- The client of the record HOLDER, and its text with the ttl that the client requested.
local function as_requested(holder)
  local client, ttl = requests.client(holder.tail, key), holder.tail.requested_ttl
  if not ttl then return client, holder.text end
  holder.tail = tail_writer.new({ttl = ttl}, tail_writer.with_note(holder.tail, 'requested_ttl', nil))
  return client, record.encode(holder)
end

local function decode_sharer(text)
  return record.decode(text, key, {key = key})
end

local function sharer_in(text)
  local sharer = decode_sharer(text)
  if not sharer then return nil, text end
  return as_requested(sharer)
end

local function waiter_in(text)
  local waiter = queue.decode(text)
  return waiter and requests.client(waiter.tail, key), text
end

local function subscribed(client)
  return client and subscribers.has(client) and 1 or 0
end

local function describe(list, client_in)
  for i, one in ipairs(list) do
    local client, text = client_in(one.text)
    list[i] = {one.id, text, subscribed(client), one.score}
  end
  return list
end

local function sharers()
  local leases, holders = key .. ':leases', key .. ':holders'
  if (token or '') == '' then return parts.list(leases, holders, MAX_LISTED - 1) end
  local by_id = redis.call('HGET', holders, token)
  local found = {by_id and {id = token, text = by_id, score = ''} or nil}
  -- Chosen tokens have no index.  An id, the usual token, must not cost a search of all sharers.
  local ids = redis.call('ZRANGE', leases, by_id and -MAX_LISTED or 0, -1)
  -- The latest lease first, so that expired ones cannot fill the list.
  for i = #ids, 1, -1 do
    local text = ids[i] ~= token and redis.call('HGET', holders, ids[i])
    local holder = text and string.find(text, token, 1, true) and decode_sharer(text)
    if holder and requests.has_token(holder.tail, token) then
      found[#found + 1] = {id = ids[i], text = text, score = ''}
      if #found == MAX_LISTED then break end
    end
  end
  return found
end

-- COUNT records of the list with SUFFIX, and the reply 'foreign' if that key is no list.
local function runs(suffix, count)
  if run_count <= 0 then return {} end
  local kind = redis.call('TYPE', key .. suffix).ok
  if kind ~= 'list' and kind ~= 'none' then return {}, {'foreign', key .. suffix, kind} end
  return redis.call('LRANGE', key .. suffix, 0, count - 1)
end

-- While the slot moves: the holder in the one key KEYS[1], which is a main key or ':holders'.  The
-- reply 'shared' tells the client to ask the latter.
local function part()
  local lock_key, suffix = string.match(key, '^(.*})(.*)$')
  local text = suffix ~= '' and redis.call('HGET', key, token)
    or redis.call('TYPE', key).ok == 'string' and redis.call('GET', key)
  local found = text and (suffix == '' and record.decode or decode_sharer)(text, key)
  if not found then return require('storage/try_again') end
  if found.sharing then return {'shared'} end
  key = lock_key
  local holder, shown = as_requested(found)
  return {'lock', clock.now, shown, {}, 0, {}, 0, {}, subscribed(holder)}
end

if clock.refusal then return clock.refusal end
if ARGV[4] == '1' then return part() end
local foreign = parts.foreign(key, {'', ':leases', ':holders', ':queue', ':waiters'})
if foreign then return foreign end
local stored = redis.call('GET', key)
local lock = stored and record.decode(stored, key)
local holder, text = nil, ''
if lock then holder, text = as_requested(lock) end
if stored and not holder then return {'foreign', key, 'string'} end
local waiters = waiter_count >= 1
  and parts.list(key .. ':queue', key .. ':waiters', waiter_count - 1)
local schedule = run_count ~= 0 and parts.text(key, jobs.SCHEDULE) or ''
-- The health of a scheduled job can depend on any of its runs.
local history, damaged_history = runs(':history', schedule ~= '' and MAX_RUNS or run_count)
local kept, damaged_failures = runs(jobs.FAILURES, run_count)
for _, suffix in ipairs(ARGV[5] == '1' and {jobs.FAILURE_OUTPUT, jobs.RUN_OUTPUT} or {}) do
  kept[#kept + 1] = redis.call('GET', key .. suffix) or nil
end
local sharer_count = redis.call('ZCARD', key .. ':leases')
local piled_up = schedule ~= '' and sharer_count > 0 and require('schedule/pile').find(key, 0) or 0
return {'lock', clock.now, text,
  describe(sharers(), sharer_in), sharer_count,
  describe(waiters or {}, waiter_in), redis.call('ZCARD', key .. ':queue'),
  history, subscribed(holder), run_count ~= 0 and parts.text(key, jobs.SUMMARY) or '',
  schedule, kept, schedule ~= '' and parts.text(key, jobs.PAUSE) or '',
  damaged_history or damaged_failures or {}, piled_up, schedule ~= '' and parts.text(key, jobs.ZONES) or ''}
