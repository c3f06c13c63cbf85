-- SPDX-License-Identifier: MIT
--
-- reset: take a lock away from one who has it (rules.md: a reset waits); or give a
-- script's lease back for it (rules.md: by token); or send home who waits.
--
-- ARGV: ID ('' for nobody), NOW ('1': free at once), BY (who does it, a newline,
-- and why), WAITERS (so many are sent home, at most), BACK ('1': it is
-- the script that gives it back).

local s = lock(KEYS[1])
if not s then return {'foreign', KEYS[1], redis.call('TYPE', KEYS[1]).ok} end
local r = ARGV[1] ~= '' and holder(s, ARGV[1])
if r and math.max(r.ends, r.kept) <= now then r = nil end
local state, left = r and r.state or '', r and r.ends - now or 0

-- In one of its names.
local function take(t, own)
  local runs = own.state == 'h' or own.state == 'r'
  if ARGV[5] == '1' and not runs then return end
  if ARGV[5] == '1' then
    give_back(t, own, 'n', own.state == 'h' and own.kept or 0, own.tail)
  elseif not runs then
    give_back(t, own, own.state == 'e' and 'e' or 'n', 0, own.tail)
  else
    local tail = own.state == 'r' and own.tail or own.tail .. 'b' .. ARGV[3] .. '\0'
    if ARGV[2] == '1' or own.ends <= now then
      give_back(t, own, 'r', 0, tail)
    else
      own.state, own.kept, own.tail = 'r', 0, tail
      write(own)
    end
  end
end

local changed_names = {KEYS[1]}
if r then
  local w = request(r.tail, s.key) or {names = {s.key}, id = r.id, ttl = 60000}
  for _, name in ipairs(w.names) do
    local t = lock(name)
    local own = t and holder(t, w.id)
    if own and own.fence == r.fence then take(t, own) end
  end
  changed_names = w.names
  if state == 'h' or state == 'r' then
    tell(w, ARGV[5] == '1' and 'released' or 'revoked ' .. ARGV[3])
  end
  for _, name in ipairs(ARGV[5] == '1' and w.names or {}) do
    -- Its keeper may not hear of it.
    redis.call('SET', name .. ':freed:' .. w.id, '', 'PX',
      string.format('%.0f', w.ttl))
  end
end

-- Whoever asks again for a place from before this moment is sent home: so also
-- who does not hear it.
local home = 0
local most = tonumber(ARGV[4]) or 0
if most > 0 then
  local last = redis.call('ZRANGE', s.key .. ':queue', -1, -1, 'WITHSCORES')[2]
  last = math.max(time[1] * 1000000 + time[2], tonumber(last) or 0)
  redis.call('PEXPIRE', s.key .. ':queue', QUEUE_KEPT)  -- rules.md: a full server
  redis.call('SET', s.key .. ':home', string.format('%.0f ', last) .. ARGV[3],
    'PX', QUEUE_KEPT)
  while home < most do
    local w = first(s)
    if not w then break end
    tell(w, 'head 0')
    unqueue(w)
    home = home + 1
  end
end
serve_all(changed_names)
return {'ok', state, left, home}
