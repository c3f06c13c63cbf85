-- SPDX-License-Identifier: MIT
-- migrate: serve a request that another script refused because the lock is a
-- format 1 hash.  protocol.md has that format, and docs/install.md the rules.
--
-- KEYS and ARGV are those of the refused request, followed by the name of its
-- script.  The reply is one that the named script could give, or {'migrated'},
-- which tells the client to repeat the request.

local cancellations = require('queue/cancellations')
local clock = require('storage/clock')
local expiring = require('storage/expiring')
local jobs = require('storage/jobs')
local parts = require('storage/parts')
local queue = require('queue/queue')
local record = require('storage/record')
local requests = require('storage/requests')
local resharding = require('storage/resharding')
local retention = require('storage/retention')
local sharing = require('storage/sharing')
local tail_writer = require('storage/tail_writer')
local tails = require('storage/tails')

-- A release wakes the head of the queue; polling finds an expired lease.
local POLL_MS = 500
local MAX_LISTED = 500
local FIELDS = {born = true, fence = true, order = true, granted = true, hold = true, heard = true,
  last = true, done = true, kept = true, freed = true}
local STATES = {pending = record.GRANTED, held = record.HELD, revoked = record.RESET,
  cooling = record.VACANT}

if clock.refusal then return clock.refusal end
local now, operation = clock.now, table.remove(ARGV)
local full = operation == 'acquire' and resharding.out_of_memory()

-- In Lua 5.4, cjson decodes every number as a float.
local function number(value)
  return math.floor(tonumber(value) or 0)
end

local function decimal(value)
  return string.format('%.0f', number(value))
end

-- Reading format 1

-- The JSON object in TEXT, or nil for anything else, such as a format 2 record.
local function decode(text)
  local ok, object = pcall(cjson.decode, text)
  return ok and type(object) == 'table' and object or nil
end

-- The same for a holder or a waiter.
local function decode_client(text, token)
  local client = decode(text)
  if client and type(client.id) == 'string' and type(client.names) == 'table'
      and client.names[1] then
    client.token = token
    return client
  end
end

-- The lock in KEY, or nil and a description of the key.  HGET comes first so
-- that an application's hash needs no further permission and is not read whole.
local function read_lock(key)
  local born = redis.call('HGET', key, 'born') or ''
  if #born ~= 16 or string.find(born, '%D') then return nil, 'hash' end
  local lock = {key = key, holders = {}, last_end = 0}
  local flat = redis.pcall('HGETALL', key)
  -- The usual ACL lines lack this command, and one lock must not fail a listing.
  if flat.err and operation == 'inspect' then
    return nil, 'hash of netflock 0.1 (reading it needs +hgetall)'
  end
  if flat.err then redis.call('HGETALL', key) end
  for i = 1, #flat, 2 do
    local token = string.match(flat[i], '^h:(.*)$')
    local holder = token and decode_client(flat[i + 1], token)
    if FIELDS[flat[i]] then
      lock[flat[i]] = flat[i + 1]
    elseif not token then
      return nil, 'hash'
    elseif holder and STATES[holder.state] then
      lock.last_end = math.max(lock.last_end, number(holder.ends))
      if number(holder.ends) > now then table.insert(lock.holders, holder) end
    end
  end
  return lock
end

-- A lock that a record names: it may be migrated, or forbidden to this user.
local function related_lock(key)
  return redis.pcall('TYPE', key).ok == 'hash' and read_lock(key)
end

local function find_holder(lock, field, value)
  for _, holder in ipairs(lock.holders) do
    if holder[field] == value then return holder end
  end
end

local function key_ttl(lock)
  local needed = math.max(now, number(lock.kept), lock.last_end) - now
  return retention.life(lock.key, needed + require('storage/retention_other').FORMAT_1_MARGIN)
end

local function subscribed(client)
  return queue.subscribed(client) ~= false
end

-- Translating to format 2 records

-- The TAIL of a holder, a waiter or a finished run.
local function tail(from)
  local text = tail_writer.new({id = from.id, ttl = number(from.requested_ttl or from.ttl),
    limit = number(from.limit or 1), min_hold = number(from.state == 'cooling' and from.ttl),
    keep_history = not from.handback and 1000, keys = from.names}).text
  local kind = not from.handback and 'c' or subscribed(from) and 's' or 'l'
  text = text .. (from.token or '') .. '\0' .. kind .. '\0'
  for _, field in ipairs({'user', 'host', 'pid', 'command', 'reason'}) do
    text = text .. string.gsub(tostring(from[field] or ''), '%z', ' ') .. '\0'
  end
  if from.state ~= 'revoked' then return tails.decode(text) end
  return tail_writer.with_note(tails.decode(text), 'reset_by', from.by or '')
end

local function holder_record(holder)
  local cooling = holder.state == 'cooling'
  return record.encode({state = STATES[holder.state], fence = decimal(holder.fence),
    ends = decimal(cooling and now or holder.ends), kept = decimal(cooling and holder.ends),
    tail = tail(holder)})
end

local function run_record(run, kept)
  local ended = tail_writer.with_note(tail(run), 'result',
    {status = decimal(run.status), ran = decimal(run.ran), waited = decimal(run.waited)})
  return record.encode({state = record.ENDED, fence = decimal(run.fence), ends = decimal(run.ended),
    kept = decimal(kept), tail = ended})
end

-- The value of KEY:done.
local function success_record(run, kept)
  return decimal(run.since) .. ' ' .. run_record(run, kept)
end

local function lock_record(lock, shared)
  local held_back = number(lock.hold) > now
  return record.encode({state = held_back and record.HELD_BACK or record.VACANT,
    fence = decimal(lock.fence), ends = decimal(held_back and lock.hold), sharing = shared,
    tail = tail_writer.nobody()})
end

-- The runs up to the list index LAST, newest first.
local function history(lock, last)
  if parts.foreign(lock.key, {':history'}) then return {} end
  local runs = redis.call('LRANGE', lock.key .. ':history', 0, last)
  -- Format 1 has the last run even where it keeps no history.
  runs[1] = runs[1] or lock.last
  for i, text in ipairs(runs) do
    local run = decode(text)
    if run then runs[i] = run_record(run) end
  end
  return runs
end

-- The queue.  Both formats use the same keys and channels.  Format 1 does not
-- pass a subscribed waiter whose record it cannot read, and wakes it instead,
-- so one queue orders the clients of both.

-- The waiters up to the index LAST; only those of format 2 have a `record`.
local function waiters(key, last)
  local list = parts.list(key .. ':queue', key .. ':waiters', last)
  for i, one in ipairs(list) do
    local stored = queue.decode(one.text)
    local client = stored and requests.client(stored.tail, key)
    list[i] = decode_client(one.text, one.id)
      or {token = one.id, names = client and client.keys or {key}, record = one.text, tail = client and stored.tail}
    list[i].order = one.score
  end
  return list
end

-- The first waiter that is subscribed; those before it are removed.
local function head(key)
  local waiter = waiters(key, 0)[1]
  if not waiter or subscribed(waiter) then return waiter end
  parts.dequeue(key, waiter.token)
  return head(key)
end

local function wake(waiter)
  if waiter then queue.notify(waiter, 'head 0') end
end

local function leave(key, token)
  parts.dequeue(key, token)
  wake(head(key))
end

-- Write a changed holder back to each of its locks.  The keeper of a lease that
-- was RELEASED learns that from `freed` if it misses the message.
local function update(holder, released)
  for _, key in ipairs(holder.names) do
    local lock = related_lock(key)
    if lock and find_holder(lock, 'id', holder.id) then
      lock.last_end = math.max(lock.last_end, number(holder.ends))
      -- First, since a full server allows it (rules.md: a full server).
      redis.call('PEXPIRE', key, key_ttl(lock))
      redis.call('HSET', key, 'h:' .. holder.token, cjson.encode(holder))
      if released then
        local freed = holder.id .. ' ' .. (lock.freed or '')
        redis.call('HSET', key, 'freed', string.sub(freed, 1, 1024))
      end
      wake(head(key))
    end
  end
end

-- Migration

-- Locks are migrated one at a time, and neither format can reset the other.  A
-- --min-hold on several locks therefore becomes a separate one for KEY.
local function detach(holder, key)
  for i = #holder.names, 1, -1 do
    if holder.names[i] == key then table.remove(holder.names, i) end
  end
  update(holder)
  holder.names = {key}
end

-- Store the holders that --min-hold keeps; returns the record for the lock.
local function convert_holders(lock, ttl)
  local records, leases = lock.key .. ':holders', lock.key .. ':leases'
  local shared = sharing.new(0, 0)
  redis.call('DEL', records, leases)
  for _, holder in ipairs(lock.holders) do
    local limit = number(holder.limit)
    detach(holder, lock.key)
    if limit == 1 then return holder_record(holder) end
    sharing.count(shared, limit, 1)
    redis.call('HSET', records, holder.id, holder_record(holder))
    redis.call('ZADD', leases, holder.ends, holder.id)
  end
  redis.call('PEXPIRE', records, ttl)
  redis.call('PEXPIRE', leases, ttl)
  return lock_record(lock, #shared.limits > 0 and shared)
end

-- Redis does not roll a script back.  Format 1 data is therefore replaced
-- last, with commands that the server has already allowed once.
local function convert(lock)
  if full then return full end
  local key, ttl = lock.key, key_ttl(lock)
  local runs, done = history(lock, -1), decode(lock.done)
  -- Changes nothing, but fails without the permission.
  redis.call('SET', key, '', 'NX')
  if #runs > 0 then redis.call('LTRIM', key .. ':history', 0, -1) end
  local text = convert_holders(lock, ttl)
  if done then expiring.set(key .. ':done', success_record(done, now + ttl), ttl) end
  for _, waiter in ipairs(waiters(key, -1)) do
    -- A format 1 waiter is about to be refused, and then cannot leave by itself.
    -- Its other locks may be forbidden to this user.
    for _, name in ipairs(waiter.record and {} or waiter.names) do
      pcall(leave, name, waiter.token)
    end
    wake(waiter)
  end
  for i = #runs, 1, -1 do redis.call('LPUSH', key .. ':history', runs[i]) end
  if #runs > 0 then
    redis.call('LTRIM', key .. ':history', 0, #runs - 1)
    redis.call('PEXPIRE', key .. ':history', ttl)
  end
  expiring.set(key, text, ttl)
  return {'migrated'}
end

-- While format 1 clients use the lock: the RECORD and OTHERS of a busy reply.
local function in_use(lock)
  local first, running = head(lock.key), {}
  for _, holder in ipairs(lock.holders) do
    if holder.state ~= 'cooling' then table.insert(running, holder) end
  end
  if running[1] then return holder_record(running[1]), #running - 1 end
  if number(lock.hold) > now then return lock_record(lock), 0 end
  -- A format 1 waiter keeps its turn until all its locks have been free a while.
  for _, key in ipairs(first and not first.record and first.names or {}) do
    local other = related_lock(key) or {last_end = 0}
    if now < math.max(other.last_end, number(other.hold)) + queue.GRACE_MS then
      return lock.holders[1] and holder_record(lock.holders[1]) or '', 0
    end
  end
end

-- Operations: arguments and replies are those of the scripts with these names.

-- Returns how many were cancelled, and how many of format 1 cannot be.  TOKEN may select some.
local function cancel_waiters(key, by, token)
  local cancelled, remaining = 0, 0
  for _, waiter in ipairs(waiters(key, -1)) do
    local chosen = not token or waiter.token == token
      or waiter.tail and requests.has_token(waiter.tail, token)
    if chosen and waiter.record then
      parts.dequeue(key, waiter.token)
      if token then
        cancellations.cancel_one(key, number(waiter.order), by)
      else
        cancellations.cancel_up_to(key, math.max(clock.now_us, number(waiter.order)), by)
      end
      wake(waiter)
      cancelled = cancelled + 1
    elseif chosen and subscribed(waiter) then
      remaining = remaining + 1
    end
  end
  return cancelled, remaining
end

-- The reply if --once-per skips the run.  Only the first lock counts, and it may
-- have been migrated already.
local function already_succeeded(lock, once, wanted)
  if not tonumber(once) then return nil end
  local run = lock.index == 1 and decode(lock.done)
  local text = run and success_record(run) or redis.call('GET', KEYS[1] .. ':done')
  return require('schedule/successes').refusal(text, {period = once, waited = wanted})
end

-- The reply if an ancestor process holds the lock, so waiting would deadlock.
local function nested(lock, chain)
  for token in string.gmatch(chain or '', '[^,]+') do
    local holder = find_holder(lock, 'token', token)
    if holder and holder.state ~= 'cooling' then
      return {'nested', lock.index, holder_record(holder)}
    end
  end
end

local operations = {}

function operations.acquire(lock, ...)
  local request, order, knew, chain, once, wanted = ...
  local holder, others = in_use(lock)
  if not holder then return convert(lock) end
  local refusal = already_succeeded(lock, once, wanted) or nested(lock, chain)
  if refusal then
    operations.release(lock, request, '0')
    return refusal
  end
  if not tonumber(order) then
    local ahead = redis.call('ZCARD', lock.key .. ':queue')
    return {'busy', ahead, '', lock.index, holder, others, now}
  end
  local id = tails.decode(request).id
  local by = order ~= '0' and not redis.call('ZSCORE', lock.key .. ':queue', id)
    and cancellations.cancelled_by(lock.key, number(order))
  if order == '0' then
    if full then return full end
    order = decimal(math.max(clock.now_us, cancellations.read(lock.key).highest + 1))
  elseif by then
    return {'home', lock.index, by}
  end
  queue.insert(lock.key, order, id)
  queue.save(lock.key, {id = id, due = now + queue.GRACE_MS, tail = tails.decode(request)})
  local position = redis.call('ZRANK', lock.key .. ':queue', id) + 1
  return {'queued', order, position, POLL_MS, knew, lock.index, holder, others, now}
end

-- A format 2 holder only gets here after the server has lost its record.
function operations.release(lock, request, fence, _, note)
  if fence ~= '0' then return {'lost', lock.index, '', 0} end
  -- Only format 2 can record a failed start.
  if tails.decode(request .. (note or '')).status and not in_use(lock) then return convert(lock) end
  for _, key in ipairs(KEYS) do leave(key, tails.decode(request).id) end
  return {'ok', 0, 0}
end

function operations.renew(lock, request, ...)
  local sent = tails.decode(request)
  local id, ttl = sent.id, decimal(sent.ttl)
  local lease = tonumber((select(4, ...))) or number(ttl)
  local holder = find_holder(lock, 'id', id)
  if not holder or holder.state ~= 'held' then return {'lost', lock.index, '', 0} end
  local left = holder.ends - now
  if lease > left then
    holder.ends, holder.ttl = decimal(now + lease), decimal(math.max(lease, sent.ttl))
    -- Format 1 also cuts a lease to its `ttl` (see renew.lua).
    holder.requested_ttl = lease > number(ttl) and ttl or nil
    update(holder)
  end
  return {'ok', left, 0}
end

function operations.reset(lock, ...)
  local id, force, by, cancel, back, token, retire = ...
  if retire == '1' and not in_use(lock) then return convert(lock) end
  if number(cancel) > 0 then
    return {'ok', '', 0, cancel_waiters(lock.key, by, token ~= '' and token)}
  end
  local holder = find_holder(lock, 'id', id)
  if not holder then return {'ok', '', 0, 0} end
  local reply = {'ok', STATES[holder.state], holder.ends - now, 0}
  local running = holder.state == 'held' or holder.state == 'revoked'
  if back == '1' then
    if not running then return reply end
    local kept = holder.state == 'held'
      and math.min(number(holder.since), now) + number(holder.handback)
    holder.ends = decimal(math.max(kept or 0, now))
    holder.state, holder.ttl = 'cooling', decimal(holder.ends - now)
  else
    holder.state, holder.by = 'revoked', holder.by or by
    if force == '1' or not running then holder.ends = decimal(now) end
  end
  update(holder, back == '1')
  queue.notify(holder, (back == '1' and 'released ' or 'revoked ') .. id)
  return reply
end

function operations.inspect(lock, waiter_count, run_count, token)
  local active, listed = {}, {}
  for _, holder in ipairs(lock.holders) do
    if (token or '') == '' or holder.token == token or holder.id == token then
      table.insert(active, {holder.id, holder_record(holder), subscribed(holder) and 1 or 0})
      if #active == MAX_LISTED then break end
    end
  end
  if number(waiter_count) > 0 then
    for i, waiter in ipairs(waiters(lock.key, waiter_count - 1)) do
      listed[i] = {waiter.token, waiter.record or queue.encode({due = 0, tail = tail(waiter)}),
        subscribed(waiter) and 1 or 0, waiter.order}
    end
  end
  local waiting = redis.call('ZCARD', lock.key .. ':queue')
  return {'lock', now, lock_record(lock), active, #lock.holders, listed,
    waiting, number(run_count) > 0 and history(lock, run_count - 1) or {}, 0,
    number(run_count) > 1 and parts.text(lock.key, jobs.SUMMARY) or ''}
end

for index, key in ipairs(KEYS) do
  if redis.call('TYPE', key).ok == 'hash' then
    local lock, what = read_lock(key)
    if not lock then return {'foreign', key, what} end
    -- The server has checked that for inspect (see inspect.lua).
    local moving = operation ~= 'inspect' and resharding.refusal()
    if moving then return moving end
    local foreign = parts.foreign(key, {':waiters', ':queue'})
    if foreign then return foreign end
    lock.index = index
    return operations[operation](lock, unpack(ARGV))
  end
end
return {'migrated'}
