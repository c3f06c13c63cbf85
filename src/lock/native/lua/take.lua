-- SPDX-License-Identifier: MIT
--
-- A lock gets a new holder.

-- A run that is over: its text, which another one replaces, goes into the
-- history.  KEEP is how many there are to be, that one included.  No error in it
-- is one.
local function remember(key, text, keep)
  local list = key .. ':history'
  -- Its release may come once more (rules.md: a lost reply).
  local id, ttl = string.match(text or '', '^2 e %d+ %d+ %d+ %S+ (%S+) (%d+) ')
  if id then redis.pcall('SET', key .. ':freed:' .. id, '', 'PX', ttl) end
  if keep == '0' or keep == '1' then
    redis.pcall('DEL', list)
  elseif text and string.find(text, '^2 [her]') then
    local count = redis.pcall('LPUSH', list, text)
    if type(count) ~= 'number' then return end
    -- Who asks for them takes no more than 4 MiB.
    local most = math.min(tonumber(keep) or 1000, 1000,
      math.floor(3000000 / #text)) - 1
    if count > most then redis.pcall('LTRIM', list, 0, most - 1) end
    redis.pcall('PEXPIRE', list, '604800000')
  end
end

-- Until when --min-hold keeps what W has now: not what it does not know of yet.
local function min_hold(w, state)
  return state ~= 'p' and w.cool > 0 and now + w.cool or 0
end

-- W has S, alone, in this STATE and until then.  Returns the error if it MAY be
-- refused to a full server, and was.
local function take(s, w, state, fence, ends, may)
  local before = s.text
  s.state, s.fence, s.ends = state, fence, ends
  s.kept = min_hold(w, state)
  s.shared, s.tail, s.id = '-', w.tail, w.id
  local refused = write(s, may)
  if refused then return refused end
  remember(s.key, before, w.keep)
end

-- Up to which fence holders had the time to come back.
local function waited(s)
  return s.state == 'b' and tonumber((select(6, string.match(s.tail, TAIL)))) or 0
end

-- rules.md: numbers only rise
local function next_fence(w)
  local fence = time[1] * 1000000 + time[2]
  for _, name in ipairs(w.names) do
    local last = math.max(tonumber(lock(name).fence), waited(lock(name)))
    if last >= fence then fence = last + 1 end
  end
  return fence < 9007199254740992 and string.format('%.0f', fence)
end
