-- SPDX-License-Identifier: MIT
--
-- A lock as the server keeps it: one string, which all scripts read and write by
-- these functions.  docs/protocol.md has its layout, docs/rules.md the reasons.
--
-- A client lays its own part of the text out, the TAIL.  Scripts read the first
-- words of that, and pass on the rest as it is.

local TEXT = '^2 (%a) (%d+) (%d+) (%d+) (%S+) ((%S+) .*)$'
local TAIL = '^(%S+) (%d+) (%d+) (%d+) (%S+) (%d+) (%d+) ()'
local WEEK = 604800000

local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)

-- The locks that this script has looked at, by their keys; false: no lock of
-- this version, or none at all.
local locks = {}

-- FENCE stays text, as numbers of 16 digits do (rules.md: numbers are text).
local function parse(key, text)
  local state, fence, ends, kept, shared, tail, id = string.match(text, TEXT)
  return state and {
    key = key, text = text, state = state, fence = fence, ends = tonumber(ends),
    kept = tonumber(kept), shared = shared, tail = tail, id = id,
  }
end

-- The part of a lock that is of another type, and that type; else nil.
local function damaged(key)
  local parts = {':queue', 'zset', ':waiters', 'hash', ':leases', 'zset',
    ':holders', 'hash'}
  for i = 1, #parts, 2 do
    local kind = redis.call('TYPE', key .. parts[i]).ok
    if kind ~= 'none' and kind ~= parts[i + 1] then return key .. parts[i], kind end
  end
end

local function asked_for(key)
  for _, name in ipairs(KEYS) do
    if name == key then return true end
  end
end

local function lock(key)
  local s = locks[key]
  if s ~= nil then return s end
  local text, ours = redis.pcall('GET', key), asked_for(key)
  if type(text) == 'table' and ours and not string.find(text.err, '^WRONGTYPE') then
    redis.call('GET', key)  -- forbidden: fails again, aloud
  end
  s = parse(key, type(text) == 'string' and text or text and ''
    or '2 n 0 0 0 - - 0 1 0 - 0 1 ') or false
  -- Else another lock than ours would fail, and ours with it.
  if s and not ours and damaged(key) then s = false end
  if s and not text then s.text = nil end
  locks[key] = s
  return s
end

-- Whether nobody has S alone, nor --min-hold keeps it, nor it is held back.
local function free(s)
  return (s.ends <= now or s.state == 'e' or s.state == 'n') and s.kept <= now
end

-- Write R, a lock or one of those who share it: one command, so there is no half
-- of it.  A full server refuses what MAY be refused, and the error is returned;
-- else a write that it still allows comes first (rules.md: a full server).  It is
-- kept for a week after its last use, and no less than any lease, nor its needs.
local function write(r, may)
  local till = math.max(r.ends, r.kept, r.needed or 0)
  if r.shares or r.shared ~= '-' then
    local s = locks[r.key]
    s.last = s.last or tonumber(
      redis.call('ZRANGE', r.key .. ':leases', -1, -1, 'WITHSCORES')[2]) or 0
    s.last = math.max(s.last, till)
    till = s.last
  end
  local life = till - now > WEEK
    and string.format('%.0f', math.min(till - now, 1e15)) or '604800000'
  r.text = '2 ' .. r.state .. ' ' .. r.fence .. ' ' .. r.ends .. ' ' .. r.kept
    .. ' ' .. r.shared .. ' ' .. r.tail
  if r.shares then return r.shares(r, life) end
  local done = redis.pcall('SET', r.key, r.text, 'PX', life)
  if not done.err then return end
  if may and string.find(done.err, 'OOM', 1, true) then return done end
  redis.call('PEXPIRE', r.key, life)
  redis.call('SET', r.key, r.text, 'PX', life)
end
