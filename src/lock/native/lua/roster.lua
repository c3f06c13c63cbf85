-- SPDX-License-Identifier: MIT
-- The roster of a crontab: which hosts have which version of the file, and which jobs each version
-- lists (docs/protocol.md, "Crontabs").  It is one key, so a moving slot cannot split it.
--
--   roster 'visit' VERSION HOST LIFE [NAMES]
--   roster 'commit' VERSION LIVE SETTLED DROPPED

local now = require('store').now
local retention = require('retention')

local LONGEST_LIFE = 600000
local key, version = KEYS[1], ARGV[2]
local kind = redis.call('TYPE', key).ok
if kind ~= 'hash' and kind ~= 'none' then return {'foreign', key, kind} end
local stored = redis.call('HGET', key, 'hosts') or ''

-- The versions in the lines HOSTS: a sorted list that also maps each of them to one of its hosts.
local function versions_in(hosts)
  local versions = {}
  for one, host in string.gmatch(hosts, '%d+ (%S+) ([^\n]*)\n') do
    if not versions[one] then versions[#versions + 1], versions[one] = one, host end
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

-- Renew the line of HOST, and remove those that have expired.  Returns the live versions.
local function renew(host, life)
  local hosts = string.gsub(stored, '(%d+) %S+ ([^\n]*)\n', function(ends, other)
    if other == host or ends - now < 0 or ends - now > LONGEST_LIFE then return '' end
  end) .. now + life .. ' ' .. version .. ' ' .. host .. '\n'
  retention.keep_roster(key)
  redis.call('HSET', key, 'hosts', hosts)
  local live, before = versions_in(hosts), versions_in(stored)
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
  local live = versions_in(stored)
  if table.concat(live, ' ') ~= seen then
    -- A version that has arrived meanwhile may list a job that was dropped.
    if dropped ~= '' then invalidate(live) end
    return {'ok'}
  end
  retention.keep_roster(key)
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
