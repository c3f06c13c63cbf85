-- SPDX-License-Identifier: MIT
-- The roster of a crontab: which hosts have which version of the file, and which jobs each version
-- lists (docs/protocol.md, "Crontabs").  It is one key, so a moving slot cannot split it.
--
--   roster 'visit' VERSION HOST LIFE [NAMES]
--   roster 'commit' VERSION LIVE SETTLED DROPPED
--
-- A version is a hash of the file's jobs, a dot, and a hash of the time zone.  A '?' follows if an
-- invalid line may hide a job.

local clock = require('clock')
local retention_other = require('retention_other')

if clock.refusal then return clock.refusal end
local LONGEST_LIFE = 600000
local now, key, version = clock.now, KEYS[1], ARGV[2]
local kind = redis.call('TYPE', key).ok
if kind ~= 'hash' and kind ~= 'none' then return {'foreign', key, kind} end

-- Each host has a `name`, a `version` of the file, and a time when it `expires`.
local hosts = {}
for line, expires, has, name in string.gmatch(redis.call('HGET', key, 'hosts') or '', '((%d+) (%S+) ([^\n]*)\n)') do
  hosts[#hosts + 1] = {line = line, expires = tonumber(expires), version = has, name = name}
end

-- This must be the first write (rules.md: a full server).
local function keep_roster()
  redis.call('PEXPIRE', key, retention_other.ROSTER)
end

-- The versions of SOME hosts: a sorted list that also maps each version to the name of one of them.
local function versions_of(some)
  local versions = {}
  for _, host in ipairs(some) do
    if not versions[host.version] then versions[#versions + 1], versions[host.version] = host.version, host.name end
  end
  table.sort(versions)
  return versions
end

-- The lines of NAMES that OTHERS does not have.
local function without(names, others)
  local known = {}
  for line in string.gmatch(others, '[^\n]+\n') do known[line] = '' end
  return (string.gsub(names, '[^\n]+\n', known))
end

-- Have the next pass of each of VERSIONS define its jobs again.
local function invalidate(versions)
  for _, one in ipairs(versions) do redis.call('HDEL', key, 'settled:' .. one) end
end

-- Renew the host NAME, and remove those that have expired.  Returns the live versions.
local function renew(name, life)
  local remaining, lines = {}, {}
  for _, host in ipairs(hosts) do
    local is_live = host.expires >= now and host.expires <= now + LONGEST_LIFE
    if is_live and host.name ~= name then remaining[#remaining + 1], lines[#lines + 1] = host, host.line end
  end
  remaining[#remaining + 1] = {version = version, name = name}
  keep_roster()
  redis.call('HSET', key, 'hosts', table.concat(lines) .. now + life .. ' ' .. version .. ' ' .. name .. '\n')
  local live, before = versions_of(remaining), versions_of(hosts)
  for _, one in ipairs(before) do
    if not live[one] then
      redis.call('HDEL', key, 'names:' .. one)
      invalidate(before)
    end
  end
  return live
end

-- Watch NAMES.  Returns the watched jobs that none of the LIVE versions lists
-- (rules.md: a listed job is watched).
local function list(names, live)
  local watched = redis.call('HGET', key, 'watched') or ''
  redis.call('HSET', key, 'names:' .. version, names, 'watched', watched .. without(names, watched))
  for _, one in ipairs(live) do
    local listed = not string.find(one, '?', 1, true) and redis.call('HGET', key, 'names:' .. one)
    if not listed then return '' end
    watched = without(watched, listed)
  end
  return watched
end

local function visit(host, life, names)
  local live, other_zone = renew(host, life), ''
  for _, one in ipairs(live) do
    if one ~= version and string.match(one, '^%x*') == string.match(version, '^%x*') then
      other_zone = live[one]
    end
  end
  local settled = tonumber(redis.call('HGET', key, 'settled:' .. version) or '') or -1
  return {'ok', settled <= now and settled or 0, table.concat(live, ' '), other_zone,
    names and list(names, live) or ''}
end

local function commit(seen, settled, dropped)
  local live = versions_of(hosts)
  if table.concat(live, ' ') ~= seen then
    -- A version that has arrived meanwhile may list a job that was dropped.
    if dropped ~= '' then invalidate(live) end
    return {'ok'}
  end
  keep_roster()
  redis.call('HSET', key, 'settled:' .. version, math.min(settled, now) .. '')
  if dropped ~= '' then
    redis.call('HSET', key, 'watched', without(redis.call('HGET', key, 'watched') or '', dropped))
  end
  return {'ok'}
end

local operation = ARGV[1] == 'visit' and visit or ARGV[1] == 'commit' and ARGV[5] and commit
if not operation or not string.find(ARGV[4] or '', '^%d+$') or not string.find(version, '^%S+$') then
  return redis.error_reply('NETFLOCK bad request')
end
return operation(unpack(ARGV, 3, 5))
