-- SPDX-License-Identifier: MIT
-- renew, where the lock is shared, was reset, is somebody else's, or forgotten.

local w = request(ARGV[1], KEYS[1])
local fence = tonumber(ARGV[2])
local till = now + w.ttl
w.slot = tonumber(ARGV[3])
cool_since(w, fence)

-- Whether R says that we have it still.
local function ours(r)
  return lasts(r) and r.fence == ARGV[2] and (r.state ~= 'r' or ARGV[4] == '1')
end

-- A lock that knows of no fence as high as ours has lost our record, and nobody
-- has had it since.  With others it is enough that no one had it alone, and that
-- there is room (rules.md: the highest fence).
local function forgotten(s, r)
  if r and tonumber(r.fence) >= fence then return false end
  if w.limit == 1 or s.shared == '-' then return tonumber(s.fence) < fence end
  if not still_shares(s, w, fence, r) or not room(s, w.limit) then return false end
  -- Nor may anybody have had our number since.
  local _, _, _, slots = summary(s)
  return not w.slot or s.key ~= w.names[1]
    or not string.find(slots, '^[12]', w.slot + 1)
end

-- Whoever has it in our place is over: he held it before us.
local function displace(s)
  if s.ends > now and s.state ~= 'b' then
    tell(request(s.tail, s.key) or {names = {s.key}, id = s.id}, 'displaced')
  end
  redis.call('DEL', s.key .. ':leases', s.key .. ':holders')
end

local function restore(s)
  local r = holder(s, w.id)
  if r and r.shares then part(s, r) end
  if w.limit == 1 then
    displace(s)
    take(s, w, 'h', ARGV[2], now + w.ttl)
  else
    if s.shared == '-' then
      displace(s)
      share_anew(s, s.fence)
    end
    join(s, w, 'h', ARGV[2], now + w.ttl)
    -- Others who share it may come back as well.
    hold_back(s, w.hold)
  end
end

local left = math.huge
for i, name in ipairs(KEYS) do
  local s = lock(name)
  local r = holder(s, w.id)
  if ours(r) then
    left = math.min(left, r.ends - now)
  elseif not forgotten(s, r) then
    return {'lost', i, (r or s).text or '',
      redis.call('GET', name .. ':freed:' .. w.id) and 1 or 0}
  end
end
local restored = 0
for _, name in ipairs(KEYS) do
  local s = lock(name)
  local r = holder(s, w.id)
  if ours(r) then
    if r.ends <= now then restored = 1 end
    if r.ends < till then
      r.ends, r.tail = till, r.state == 'r' and r.tail or w.tail
    end
    if r.state == 'p' then r.state, r.kept = 'h', min_hold(w) end
    write(r)
  else
    restore(s)
    restored = 1
  end
end
-- It may stand in a line that is as old as the rest.
if restored == 1 then unqueue(w) end
return {'ok', restored == 1 and -1 or left, restored}
