-- SPDX-License-Identifier: MIT
-- release, where others wait or share, or where it is not ours as it should be.

local w = request(ARGV[1], KEYS[1])
local fence = tonumber(ARGV[2])
w.tail = w.tail .. ARGV[4]
cool_since(w, ARGV[5] == '1' and fence or 0)

-- The lock knows of nobody who could have had it since: so it was ours all the time
-- (rules.md: the highest fence).  From now on it knows that we had it, and that we
-- are gone.
local function forgotten(s, r)
  if w.limit ~= 1 and s.shared ~= '-' then
    return still_shares(s, w, fence, r)
  end
  if tonumber(s.fence) >= fence then return false end
  -- Who came back in our place, though he had it before us, is to stop first.
  local last = redis.call('ZRANGE', s.key .. ':leases', -1, -1, 'WITHSCORES')
  local till = s.shared ~= '-' and tonumber(last[2]) or 0
  if string.find(s.state, '[hr]') then
    till = s.ends
    tell({names = {s.key}, id = s.id}, 'displaced')
  end
  local alone = s.fence
  take(s, w, ARGV[3], ARGV[2], now)
  if w.limit ~= 1 then
    -- Those who shared it with us may come back.
    share_anew(s, alone)
    till = math.max(till, now + w.hold)
  end
  if till > now then
    remember(s.key, s.text, w.keep)
    s.state, s.ends, s.kept = 'b', till, 0
    write(s)
  end
  return true
end

-- An earlier request did it, whose reply was lost (rules.md: a lost reply).
local function ended(s)
  return redis.call('GET', s.key .. ':freed:' .. w.id)
end

-- A success is remembered for as long as --once-per asks for it, and nothing that
-- was wanted earlier takes its place.
local function succeed()
  local key, wanted = KEYS[1] .. ':done', now - tonumber(ARGV[7])
  local run = redis.pcall('GET', key)
  local last, kept =
    string.match(type(run) == 'string' and run or '', '^(%d+) 2 e %d+ %d+ (%d+) ')
  if last and tonumber(last) > wanted and tonumber(last) <= now then return end
  -- Who waits for long may ask only then.
  kept = math.max(tonumber(kept) or 0, now + ARGV[6] + WEEK)
  local life = string.format('%.0f', kept - now)
  redis.pcall('SET', key, wanted .. ' 2 e ' .. ARGV[2] .. ' ' .. now .. ' ' .. kept
    .. ' - ' .. w.tail, 'PX', life)
  -- The runs before it are of interest for as long.
  redis.pcall('PEXPIRE', KEYS[1] .. ':history', life)
  local s = lock(KEYS[1])
  s.needed = kept
  write(s)
end

local lost, reset, gone
-- He may stand in a line that is as old as the rest.
local away = fence == 0
for i, name in ipairs(KEYS) do
  local s = lock(name)
  local r = holder(s, w.id)
  if lasts(r) and (fence == 0 or tonumber(r.fence) >= fence) then
    reset = reset or r.state == 'r'
    -- Granted anew by a server that went back: others may have had it between.
    if fence > 0 and r.fence ~= ARGV[2] then lost = lost or i end
    r.ends = math.max(r.ends, now)
    give_back(s, r, ARGV[3], ARGV[5] == '1' and r.state ~= 'r' and r.kept or 0,
      r.tail .. ARGV[4])
  elseif r and r.fence == ARGV[2] and string.find(r.state, '[en]') then
    -- An earlier request did it, whose reply was lost.
    gone = true
  elseif fence > 0 then
    away = true
    if ended(s) then
      gone = true
    elseif not forgotten(s, r) then
      lost = lost or i
    end
  end
end
if away or lost then unqueue(w) end
if ARGV[6] and not lost and not reset and not gone then succeed() end
local text = lost and lock(KEYS[lost]).text or ''
if lost and ARGV[3] == 'e' then
  -- The run that lost its lock is told by nobody else.
  remember(KEYS[lost], '2 h ' .. ARGV[2] .. ' ' .. now .. ' 0 - ' .. w.tail, w.keep)
end
serve_all(KEYS)
-- So many of the dead were met that there may be more: to ask again goes on.
local more = work <= 0 and 1 or 0
if lost then return {'lost', lost, text, more} end
return {'ok', reset and 1 or 0, more}
