-- SPDX-License-Identifier: MIT
--
-- Those who wait: their ids stand in ':queue' in the order of their places, and
-- in ':waiters' each has a record: 'DUE KNEW TAIL'.  He asks again before DUE, or
-- counts as dead.  KNEW is 'HOLD:FENCE/ENDS,...': of each of his names the last
-- holder that he was told of, who renews within HOLD, and the end of his lease.

local QUEUE_KEPT = '600000'
-- How long one who is silent can keep the others waiting.
local SILENCE = 5000
-- Nobody promises to ask again later than that.
local LATEST = 45000
local YEAR = 52 * WEEK

-- What one script does for others at most: 1 for each name of a dead waiter, 5 for
-- each that is granted.
local work = 500
-- Who was found to have to wait, as long as nobody leaves a line.
local waits_on = {}
-- Locks whose line has changed, but for the one that is being served.
local changed, served = {}, nil
-- Who asks is alive.
local asker

-- Whether it was sent; a user may not be allowed to.
local function tell(w, message)
  return type(redis.pcall('PUBLISH', w.names[1] .. ':' .. w.id, message))
    == 'number'
end

-- Who may not count subscribers takes everybody for live.
local function listens(w)
  local n = redis.pcall('PUBSUB', 'NUMSUB', w.names[1] .. ':' .. w.id)
  return n.err ~= nil or n[2] > 0
end

local function write_waiter(key, w)
  local records = key .. ':waiters'
  redis.call('HSET', records, w.id,
    w.due .. ' ' .. w.knew .. ' ' .. w.tail)
  redis.call('PEXPIRE', records, QUEUE_KEPT)
end

-- The server has lost the record of ID: he is to ask, and if he does not, the
-- next one.
local function without_record(s, id)
  local w = {id = id, names = {s.key}, limit = 1, ttl = 0, due = now + SILENCE,
    knew = '0:', tail = id .. ' 0 1 0 - 0 1 '}
  redis.call('PEXPIRE', s.key .. ':queue', QUEUE_KEPT)  -- rules.md: a full server
  write_waiter(s.key, w)
  tell(w, 'head 0')
  local second = redis.call('ZRANGE', s.key .. ':queue', 1, 1)[1]
  if second then tell({id = second, names = w.names}, 'head ' .. SILENCE) end
  return w
end

-- What a waiter knows of the holders of its names, in their order: {FENCE, ENDS}.
local function known(knew)
  local list = {}
  for one in string.gmatch(string.match(knew, ':(.*)$') or '', '[^,]+') do
    list[#list + 1] = {string.match(one, '^(%d+)/(%d+)$')}
  end
  return list
end

local read = {}
local function waiter(s, id)
  if read[id] then return read[id] end
  local record = redis.call('HGET', s.key .. ':waiters', id)
  local due, knew, tail = string.match(record or '', '^(%d+) (%S+) (.*)$')
  local w = due and request(tail, s.key)
  if not w or w.id ~= id then return without_record(s, id) end
  w.due, w.knew = tonumber(due), knew
  if w.due > now + LATEST then
    w.due = now + LATEST  -- rules.md: a clock set back
    write_waiter(s.key, w)
  end
  read[id] = w
  return w
end

-- Out of the lines of all its names.
local function unqueue(w)
  waits_on = {}
  for _, name in ipairs(w.names) do
    -- Other names than ours may be forbidden to us, or damaged.
    local call = lock(name) and redis.call or redis.pcall
    if call('ZREM', name .. ':queue', w.id) == 1 and name ~= served then
      changed[name] = true
    end
    call('HDEL', name .. ':waiters', w.id)
  end
end

-- The first one who is alive; the dead before him go (rules.md: live or dead).
local function first(s)
  while true do
    local id = redis.call('ZRANGE', s.key .. ':queue', 0, 0)[1]
    if not id then return nil end
    local w = waiter(s, id)
    if id == asker or (w.due >= now and listens(w)) then return w end
    if work <= 0 then return nil end
    work = work - #w.names
    unqueue(w)
  end
end

-- Whether W knew of a holder whose grant, or last renewal, S has lost, its Ith
-- name: he may come back (rules.md: hold back).
local function doubts(s, w, i)
  w.known = w.known or known(w.knew)
  local hold = string.match(w.knew, '^%d+') or 0
  local fence, ends = unpack(w.known[i] or {})
  fence, ends = tonumber(fence), tonumber(ends)
  local last, alone, _, limits = tonumber(s.fence), summary(s)
  if not fence or fence < last or fence <= waited(s)
      or fence > (now + YEAR) * 1000 then
    return false
  end
  if fence > last then
    remember(s.key, s.text, '-')
  elseif s.ends == 0 or ends <= s.ends or limits ~= '' or s.shared == '-' and
      (not lasts(s) or ends > now + (request(s.tail, s.key) or w).ttl) then
    -- What is too long is from before the clock was set back.
    return false
  elseif s.shared == '-' then
    -- As if it had never known him.
    s.fence = string.format('%.0f', fence - 1)
  else
    share_anew(s, alone)
  end
  hold_back(s, math.min(tonumber(hold), 3600000), fence)
  return true
end

-- Whether W can have all its names now: they are free, and nobody alive stands
-- before it (rules.md: all names or none).
local function its_turn(w)
  if waits_on[w.id] then return false end
  waits_on[w.id] = true
  for i, name in ipairs(w.names) do
    local s = lock(name)
    -- To look for room may show that it must be held back.
    if not s or not room(s, w.limit) or taken(s) then return false end
    local f = first(s)
    if (f and f.id ~= w.id) or work <= 0 or doubts(s, w, i) then
      return false
    end
  end
  waits_on[w.id] = nil
  return true
end

-- W gets all its names.  Returns the error if it MAY be refused, and was.
local function grant(w, state, fence, ends, may)
  for _, name in ipairs(w.names) do
    local refused = (w.limit == 1 and take or join)(
      lock(name), w, state, fence, ends, may)
    if refused then return refused end
    may = false
  end
end

-- When something can change by itself, in ms.
local function next_change(w)
  if work <= 0 or unfinished then return 1 end
  local soonest = 30000
  for _, name in ipairs(w.names) do
    local s = lock(name)
    -- He can look at it, we cannot.
    if not s then return 1 end
    local till = free(s) and 0 or math.max(s.ends, s.kept)
    if till <= now and s.shared ~= '-' then
      till = tonumber(redis.call('ZRANGE', name .. ':leases', 0, 0,
        'WITHSCORES')[2]) or 0
    end
    if till > now then soonest = math.min(soonest, till - now) end
  end
  return soonest
end

-- Give S to all who may have it now.  Who is first after that is told when to ask
-- (rules.md: the head watches); if nobody waits, whoever does so nevertheless.
local function serve(s)
  local w, quiet = first(s), true
  while w and w.id ~= asker and w.ttl > 0 and its_turn(w) do
    local fence = next_fence(w)
    -- rules.md: tell, then grant
    if not fence or not tell(w, 'granted ' .. fence) then return end
    grant(w, 'p', fence, now + math.min(SILENCE, w.ttl))
    unqueue(w)
    work = work - 5 * #w.names
    w, quiet = first(s), false
  end
  if not w and quiet and not taken(s) then
    redis.pcall('PUBLISH', s.key, 'free')
  elseif w and w.id ~= asker and w.ttl > 0 then
    tell(w, 'head ' .. next_change(w))
  end
end

-- Whatever has changed may let somebody in under another name
-- (rules.md: grant at once).
local function serve_all(names)
  for _, name in ipairs(names) do changed[name] = true end
  served = next(changed)
  while served do
    changed[served] = nil
    if lock(served) then serve(lock(served)) end
    served = next(changed)
  end
end
