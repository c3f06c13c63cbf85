-- SPDX-License-Identifier: MIT
--
-- Those who share a lock: each has a record in the hash ':holders', laid out as
-- that of who has a lock alone, and the end of its lease in ':leases'.  The lock
-- itself keeps what a decision needs, in its word SHARED: '-', or
-- 'ALONE:BORN:LIMITS:SLOTS'.
--
-- ALONE is the fence of the last one that had it alone, BORN since when nobody
-- was forgotten, LIMITS how many hold it with which limit (',4=2,0=17'), SLOTS
-- which numbers are taken ('1121': 2 is free again).

-- How long those who share a lock may need to come back if the server lost them.
local RETURN = 12000

-- What a tail asks for, and the keys of all the locks; nil if it makes no sense.
local function request(tail, key)
  local id, ttl, limit, cool, keep, hold, count, at = string.match(tail, TAIL)
  if not id then return nil end
  local w = {id = id, ttl = tonumber(ttl), limit = tonumber(limit),
    cool = tonumber(cool), keep = keep, hold = tonumber(hold), tail = tail,
    names = {key}}
  if count == '1' then return w end
  -- A record may lead us to its other names, but to locks of our prefix only.
  local start, found = string.match(key, '^[^{]*{'), false
  for i = 1, math.min(tonumber(count), 100) do
    local name, behind = string.match(tail, '^(%Z+)%z()', at)
    if not name or string.sub(name, 1, #start) ~= start
        or string.sub(name, -1) ~= '}' then
      return nil
    end
    w.names[i], at, found = name, behind, found or name == key
  end
  return found and w or nil
end

local function summary(s)
  local alone, born, limits, slots =
    string.match(s.shared, '^(%d+):(%d+):([^:]*):(%d*)$')
  return alone or s.fence, born or s.fence, limits or '', slots or ''
end

local function summarize(s, alone, born, limits, slots)
  s.shared = alone .. ':' .. born .. ':' .. limits .. ':' .. slots
end

-- LIMITS with BY more of those who asked for LIMIT.
local function counted(limits, limit, by)
  local entry = ',' .. limit .. '='
  local count = (tonumber(string.match(limits, entry .. '(%d+)')) or 0) + by
  limits = string.gsub(limits, entry .. '%d+', '')
  return count > 0 and limits .. entry .. count or limits
end

local function marked(slots, slot, mark)
  slot = tonumber(slot)
  if not slot or slot > 100000 then return slots end
  slots = slots .. string.rep('0', slot + 1 - #slots)
  return string.sub(slots, 1, slot) .. mark .. string.sub(slots, slot + 2)
end

-- What write() does with one of them.
local function write_shared(r, life)
  local holders, leases = r.key .. ':holders', r.key .. ':leases'
  redis.call('PEXPIRE', r.key, life)
  redis.call('HSET', holders, r.id, r.text)
  redis.call('ZADD', leases, math.max(r.ends, r.kept) .. '', r.id)
  redis.call('PEXPIRE', holders, life)
  redis.call('PEXPIRE', leases, life)
end

-- The record of ID, or nil; that of who has S alone is S itself.
local function holder(s, id)
  if s.id == id then return s end
  if s.shared == '-' then return nil end
  local text = redis.call('HGET', s.key .. ':holders', id)
  local r = text and parse(s.key, text)
  if not r or r.id ~= id then return nil end
  r.shares = write_shared
  return r
end

-- Whether R has its lock until somebody else gets it: nothing ended its lease but
-- time, and a server may have lost renewals (rules.md: the highest fence).
local function lasts(r)
  return r and (r.state == 'h' or r.state == 'p' or
    (r.state == 'r' and r.ends > now))
end

-- R holds S no more; its run goes into the history.  MARK is for its slot.
local function part(s, r, mark)
  local alone, born, limits, slots = summary(s)
  local w = request(r.tail, s.key)
  redis.call('ZREM', s.key .. ':leases', r.id)
  redis.call('HDEL', s.key .. ':holders', r.id)
  if not w then return end
  -- The lock's own text is no run here.
  remember(s.key, r.text, tonumber(w.keep) and w.keep + 1 .. '' or w.keep)
  summarize(s, alone, born, counted(limits, w.limit, -1),
    marked(slots, r.shared, mark or '2'))
end

-- R gives S back: at once, or when --min-hold is over.
local function give_back(s, r, state, kept, tail)
  -- Who waits may know until when R was to have it: nothing was lost (see doubts).
  if r.shares and s.state ~= 'b' then s.ends = math.max(s.ends, r.ends) end
  r.state, r.ends, r.kept, r.tail = state, math.min(r.ends, now), kept, tail
  if not r.shares or kept > now then
    write(r)
    if r.shares then write(s) end
  else
    r.text = '2 ' .. state .. ' ' .. r.fence .. ' ' .. r.ends .. ' 0 - ' .. tail
    part(s, r)
    if s.state ~= 'b' and select(3, summary(s)) == '' then s.ends = 0 end
    write(s)
  end
end

-- Nobody is to get S for MS, but who had it before, with up to this FENCE
-- (rules.md: hold back).
local function hold_back(s, ms, fence)
  fence = math.max(fence or tonumber(s.fence), waited(s))
  s.state, s.ends, s.kept = 'b', math.max(free(s) and 0 or s.ends, now + ms), 0
  s.tail, s.id = string.format('- %.0f 1 0 - %.0f 1 ',
    s.ends - now, fence), '-'
  write(s)
end

-- S knows of nobody who shares it from now on; all who do may come back.
local function share_anew(s, alone)
  redis.call('DEL', s.key .. ':leases', s.key .. ':holders')
  summarize(s, alone, string.format('%.0f',
    math.max(time[1] * 1000000 + time[2], tonumber(s.fence)) + 1), '', '')
end

-- The server has lost who shares S.
local function forget_sharers(s)
  share_anew(s, (summary(s)))
  hold_back(s, RETURN)
end

-- Those whose lease is over go, some at a time; the next script goes on.  Who did
-- not give it back counts as forgotten.  ENDS tells until when the last one had it.
local unfinished
local effort = 100000
local function expire(s)
  local before = effort
  while true do
    local id, ends = unpack(
      redis.call('ZRANGE', s.key .. ':leases', 0, 0, 'WITHSCORES'))
    if not id or tonumber(ends) > now then break end
    unfinished = unfinished or effort <= 0
    if effort <= 0 then break end
    effort = effort - 1000 - #s.shared  -- which is written anew
    local r = holder(s, id)
    -- Without his record nobody can say what is left to the others.
    if not r then return forget_sharers(s) end
    part(s, r, lasts(r) and '0')
    local alone, born, limits, slots = summary(s)
    if lasts(r) and tonumber(born) <= tonumber(r.fence) then
      summarize(s, alone, string.format('%.0f', r.fence + 1), limits, slots)
    end
    if s.state ~= 'b' then s.ends = math.max(s.ends, r.ends, r.kept) end
  end
  if effort < before then write(s) end
end

-- A clock that was set back would make a lease longer than it was to be
-- (rules.md: a clock set back).
local function shorten(r)
  local w = request(r.tail, r.key)
  if not w or (r.ends <= now + w.ttl and r.kept <= now + w.cool) then return end
  r.ends, r.kept = math.min(r.ends, now + w.ttl), math.min(r.kept, now + w.cool)
  write(r)
  return true
end

local function taken(s)
  if free(s) then return false end
  shorten(s)
  return not free(s)
end

-- How many share S, and how many they allow; 0 if the server has lost one of them.
local function count_sharers(s)
  expire(s)
  local count = redis.call('ZCARD', s.key .. ':leases')
  local _, _, limits = summary(s)
  local least, known = math.huge, 0
  for one, holders in string.gmatch(limits, ',(%d+)=(%d+)') do
    if one ~= '0' then least = math.min(least, tonumber(one)) end
    known = known + holders
  end
  if count == known then return count, least end
  forget_sharers(s)
  return 0, math.huge
end

-- Whether one more may share S who allows LIMIT (rules.md: one limit).
local function room(s, limit)
  if s.shared == '-' then return true end
  local count, least = count_sharers(s)
  if count < least and (limit == 0 or count < limit) then return true end
  local last = redis.call('ZRANGE', s.key .. ':leases', -100, -1)
  for i = #last, 1, -1 do
    if not shorten(holder(s, last[i]) or s) then return false end
  end
  unfinished = unfinished or #last == 100
  return false
end

-- W holds S with others.  Its slot is the least number that nobody has, or the one
-- that it had.  Returns the error if it MAY be refused, and was.
local function join(s, w, state, fence, ends, may)
  local first, alone, born, limits, slots = s.shared == '-', summary(s)
  local r = {key = s.key, id = w.id, state = state, fence = fence, ends = ends,
    kept = min_hold(w, state), shared = w.slot or '-', tail = w.tail,
    shares = write_shared}
  -- Who shares a lock that the server did not know has forgotten nobody since.
  if first and not s.text then born = fence end
  if w.limit > 1 and s.key == w.names[1] then
    if not w.slot then
      w.slot = (string.find(slots, '[^1]') or #slots + 1) - 1
      r.shared = w.slot
    end
    slots = marked(slots, w.slot, '1')
  else
    r.shared = '-'
  end
  if s.state ~= 'b' or s.ends <= now then
    s.state, s.ends, s.kept, s.tail, s.id = 'n', 0, 0, '- 0 1 0 - 0 1 ', '-'
  end
  if tonumber(fence) > tonumber(s.fence) then s.fence = fence end
  summarize(s, alone, born, counted(limits, w.limit, 1), slots)
  local before = s.text
  local refused = write(s, may)
  if refused then return refused end
  if first then
    -- They may be left from a lock that was lost.
    redis.call('DEL', s.key .. ':leases', s.key .. ':holders')
  end
  remember(s.key, before, w.keep)
  write(r)
end
