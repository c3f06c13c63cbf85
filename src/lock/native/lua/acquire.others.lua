-- SPDX-License-Identifier: MIT
-- acquire, where others hold the lock, share it, or wait.

local waits = (ARGV[2] or '') ~= ''
asker = w.id
w.knew = ARGV[3] or ''

-- The record that says that W has all its names, granted before.
local function granted()
  for _, name in ipairs(KEYS) do
    local r = holder(lock(name), w.id)
    if not r or r.state ~= 'h' and (r.state ~= 'p' or r.ends <= now) then
      return nil
    end
  end
  return holder(lock(KEYS[1]), w.id)
end

local function confirm()
  for _, name in ipairs(KEYS) do
    local r = holder(lock(name), w.id)
    if r.state == 'p' then r.state, r.kept = 'h', min_hold(w) end
    r.ends = math.max(r.ends, now + w.ttl)
    write(r)
  end
end

-- W has some of its names only: the server has lost the others.  It would wait for
-- itself.
local function give_back_rest()
  for _, name in ipairs(#KEYS > 1 and KEYS or {}) do
    local r = holder(lock(name), w.id)
    if r and r.ends > now and (r.state == 'h' or r.state == 'p') then
      give_back(lock(name), r, 'n', 0, r.tail)
      changed[name] = true
    end
  end
end

-- The run that makes this one needless, or nil: it succeeded, and had wanted the
-- lock less than ONCE before this one did, or later.  In the future means a clock
-- that stepped back (rules.md: once per period).
local function done()
  local run = redis.pcall('GET', KEYS[1] .. ':done')
  local since = type(run) == 'string' and
    tonumber(string.match(run, '^(%d+) 2 '))
  if not since then return nil end
  local apart = now - (tonumber(ARGV[6]) or 0) - since
  return (since > now and -apart or apart) < tonumber(ARGV[5]) and run or nil
end

-- The ancestor of W that has S, if its ancestors alone keep out who allows LIMIT.
local function ancestor(s, limit)
  local count, least, found = 1, limit > 0 and limit or math.huge, nil
  for id in string.gmatch(ARGV[4], '[^,]+') do
    local r = holder(s, id)
    local theirs = r and id ~= w.id and r.ends > now and request(r.tail, s.key)
    if theirs then
      count, found = count + 1, r.text
      if theirs.limit > 0 then least = math.min(least, theirs.limit) end
    end
  end
  return count > least and found
end

-- Which name keeps V out because an ancestor of W has it, or keeps out somebody
-- before V; and the record of that one (rules.md: nobody waits for himself).
local looked_at, steps = {}, 150
local function nested(v)
  looked_at[v.id] = true
  for i, name in ipairs(v.names) do
    local s = steps > 0 and lock(name)
    local f = s and waits and first(s)
    local who = s and ancestor(s, v.limit)
    steps = steps - 1
    if not who and f and not looked_at[f.id] then who = select(2, nested(f)) end
    if who then return i, who end
  end
end

-- A reset has sent home all who had a place up to that one; and who did it.
local function home(name)
  local last, by = string.match(redis.call('GET', name .. ':home') or '',
    '^(%d+) (.*)$')
  return tonumber(last) or 0, by
end

local function sent_home()
  for i, name in ipairs(KEYS) do
    local last, by = home(name)
    if w.order <= last then return {'home', i, by} end
  end
end

-- A new place is behind all others (rules.md: numbers only rise), but for those
-- that a clock gave which went mad.
local function new_place()
  local order = time[1] * 1000000 + time[2]
  local latest = order + 86400000000
  for _, name in ipairs(KEYS) do
    local last = redis.call('ZRANGE', name .. ':queue', -1, -1, 'WITHSCORES')
    last = tonumber(last[2]) or 0
    if last < latest then order = math.max(order, last + 1) end
    order = math.max(order, home(name) + 1)
  end
  return order
end

-- Where W stands, and in how many ms it is to ask again: the later its turn, the
-- later, so that one after the other passes over those who are silent
-- (rules.md: everybody asks again).
local function position()
  local most = 1
  for _, name in ipairs(KEYS) do
    most = math.max(most, redis.call('ZRANK', name .. ':queue', w.id) + 1)
  end
  local change = next_change(w)
  if most == 1 or change == 1 then return most, change end
  return most, math.min(change + SILENCE * (most - 1), SILENCE * most,
    30000 + 100 * math.min(most, 100))
end

-- What W knows of holders after this, to be told next time: of the latest one,
-- even if a server that went back shows an earlier one (rules.md: hold back).
local function learn()
  local hold, list = tonumber(string.match(w.knew, '^%d+')) or 0, known(w.knew)
  for i, name in ipairs(KEYS) do
    local s = lock(name)
    local fence, ends = unpack(list[i] or {})
    local later = tonumber(s.fence) - (tonumber(fence) or 0)
    if s.shared ~= '-' then
      hold = RETURN
      local last = tonumber(redis.call('ZRANGE', name .. ':leases', -1, -1,
        'WITHSCORES')[2]) or 0
      if later > 0 or later == 0 and last > tonumber(ends or 0) then
        fence, ends = s.fence, last
      end
    elseif s.ends > now and s.state ~= 'b' and
        (later > 0 or later == 0 and s.ends > tonumber(ends or 0)) then
      fence, ends = s.fence, s.ends
      hold = math.max(hold, (request(s.tail, name) or {}).hold or RETURN)
    end
    list[i] = (fence or 0) .. '/' .. (ends or 0)
  end
  w.knew = hold .. ':' .. table.concat(list, ',', 1, #KEYS)
end

-- The place that W has, and whether it has one in all its lines.
local function known_place()
  local place, everywhere = 0, true
  for _, name in ipairs(KEYS) do
    local score = redis.call('ZSCORE', name .. ':queue', w.id)
    place = math.max(place, tonumber(score) or 0)
    everywhere = everywhere and score
  end
  return place, everywhere
end

-- Stand in the lines of all names, with one number.  Returns the reply if that is
-- not to be.
local function enqueue()
  local place, everywhere = known_place()
  w.order = tonumber(ARGV[2])
  local away = not everywhere and w.order > 0 and sent_home()
  if away then return away end
  if w.order > 0 or place > 0 then
    -- To ask again must work even then (rules.md: a full server).
    redis.call('PEXPIRE', KEYS[1] .. ':queue', QUEUE_KEPT)
  end
  if w.order == 0 then w.order = place > 0 and place or new_place() end
  w.order = string.format('%.0f', w.order)
  for _, name in ipairs(KEYS) do
    redis.call('ZADD', name .. ':queue', w.order, w.id)
    redis.call('PEXPIRE', name .. ':queue', QUEUE_KEPT)
  end
  w.again = select(2, position())
  w.due = now + w.again + SILENCE - 1000
  learn()
  for _, name in ipairs(KEYS) do write_waiter(name, w) end
end

-- W does not want it any more: neither its place nor what it was granted.
local function leave(reply)
  for _, name in ipairs(KEYS) do
    local r = holder(lock(name), w.id)
    if r and r.ends > now then give_back(lock(name), r, 'n', 0, r.tail) end
  end
  unqueue(w)
  asker = nil
  serve_all(KEYS)
  return reply
end

-- Of the names that keep W out: which, who has it, and how many more; if nobody
-- does, others wait before W.
local function obstacle()
  local behind = 1
  for i, name in ipairs(KEYS) do
    local s = lock(name)
    local some = room(s, w.limit)
    if taken(s) then return i, s.text, 0 end
    if not some then
      local last = redis.call('ZRANGE', name .. ':leases', -1, -1)[1]
      local r = last and holder(s, last)
      return i, r and r.text or '', redis.call('ZCARD', name .. ':leases') - 1
    end
    local f = first(s)
    if f and f.id ~= w.id then behind = i end
  end
  return behind, '', 0
end

-- W is first, and all its names are free; if somebody before it can have his, he
-- comes first.  What W knows of holders counts for both.
local function can_have_it()
  if its_turn(w) then return true end
  for i, name in ipairs(KEYS) do
    local s = lock(name)
    local f = first(s)
    if f and f.id ~= w.id and its_turn(f) and not doubts(s, w, i) then
      serve_all(KEYS)
      return its_turn(w)
    end
  end
end

-- How many wait: the dead at the head do not count.
local function ahead()
  local most = 0
  for _, name in ipairs(KEYS) do
    if first(lock(name)) then
      most = math.max(most, redis.call('ZCARD', name .. ':queue'))
    end
  end
  return most
end

-- Before anything is written.
for _, name in ipairs(KEYS) do
  local part, kind = damaged(name)
  if part then return {'foreign', part, kind} end
end
local own = granted()
local run = (ARGV[5] or '') ~= '' and (not own or own.state == 'p') and done()
if run then return leave({'done', run, now}) end
if own then
  confirm()
  return {'held', own.fence, tonumber(own.shared) or 0}
end
give_back_rest()
local away = waits and enqueue()
if away then return leave(away) end
if (ARGV[4] or '') ~= '' then
  -- Who stands before W is certain only now.
  local i, who = nested(w)
  if i then return leave({'nested', i, who}) end
end
if can_have_it() then
  local fence = next_fence(w)
  if not fence then
    return redis.error_reply('NETFLOCK fence is used up: delete the lock')
  end
  local refused = grant(w, 'h', fence, now + w.ttl, not waits)
  if refused then return refused end
  unqueue(w)
  if waits or next(changed) then serve_all(KEYS) end
  return {'held', fence, w.slot or 0}
end
if next(changed) then serve_all({}) end
local i, text, others = obstacle()
if waits then
  local place, again = position()
  -- The dead before it may have gone; it has promised no more than that.
  return {'queued', w.order, place, math.min(again, w.again), w.knew, i, text,
    others, now}
end
-- Some who are dead may be all that keeps it out.
if (work <= 0 or unfinished) and not taken(lock(KEYS[i])) then return {'more'} end
learn()
return {'busy', ahead(), w.knew, i, text, others, now}
