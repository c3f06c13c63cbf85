-- SPDX-License-Identifier: MIT
-- portalocker_inspect: what subscribers have answered, in the words of inspect: it is the server that can read JSON.  ARGV[1] is
-- the token that matters, if not all do; ARGV[2] how many gave no answer; then come the answers.

local time = redis.call('TIME')
local reply = {'ok', 'now', string.format('%.0f', time[1] * 1000 + math.floor(time[2] / 1000))}
local holders, waiters = 0, 0

local function add(word, value)
  if type(value) ~= 'string' and type(value) ~= 'number' then return end
  reply[#reply + 1] = word
  reply[#reply + 1] = type(value) == 'number' and string.format('%.0f', value) or value
end

local function add_owner(prefix, suffix, a)
  for _, word in ipairs({'user', 'host', 'pid', 'command', 'reason'}) do add(prefix .. word .. suffix, a[word]) end
  add(prefix .. 'token' .. suffix, a.holder_id)
  add(prefix .. 'since' .. suffix, a.held)
  add(prefix .. 'limit' .. suffix, a.mode == 'shared' and 0 or 1)
  add(prefix .. 'live' .. suffix, 1)
end

-- ID: how its connection is named.
local function add_holder(a, id)
  holders = holders + 1
  local suffix = '.' .. holders
  add_owner('', suffix, a)
  add('id' .. suffix, id)
  add('state' .. suffix, a.claims == true and 'pending' or a.revoked == true and 'revoked' or 'held')
  add('kind' .. suffix, a.kind or 'program')
  add('ends' .. suffix, a.lease)
  add('ttl' .. suffix, a.ttl)
end

local function add_answer(text)
  local ok, a = pcall(cjson.decode, text)
  if not ok or type(a) ~= 'table' or a.protocol ~= 1 or type(a.holder_id) ~= 'string' then
    add_holder({holder_id = 'unknown', command = 'portalocker before 4.0'}, 'lock')
  elseif ARGV[1] ~= '' and ARGV[1] ~= a.holder_id or string.find(a.holder_id, '/guard$') then
    return
  elseif a.mode == 'pending' then
    waiters = waiters + 1
    add_owner('w', '.' .. waiters, a)
  else
    add_holder(a, (a.kind and 'netflock/' or 'lock-') .. a.holder_id)
  end
end

for i = 3, #ARGV do add_answer(ARGV[i]) end
if ARGV[1] == '' and ARGV[2] ~= '0' then
  add_holder({holder_id = 'unknown', command = ARGV[2] .. ' without an answer'}, 'mute')
end
add('exists', holders > 0 and 1 or 0)
return reply
