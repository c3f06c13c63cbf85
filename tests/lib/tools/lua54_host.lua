-- SPDX-License-Identifier: MIT
-- Run Redis scripts in Lua 5.4, with the conversions of Dragonfly or Garnet.  lua54.py lists them.
--
-- usage: lua5.4 lua54_host.lua dragonfly|garnet FROM_PARENT TO_PARENT
--
-- Standard input and output are a connection to Redis.  The parent sends {SOURCE, NUMKEYS, WORD...} in
-- RESP, and receives {'reply', RESP}.  Before that, it answers each {'sha1', TEXT} and {'json', TEXT}.
-- luacheck: std lua54

local is_garnet = arg[1] == 'garnet'
local from_parent, to_parent = assert(io.open(arg[2])), assert(io.open(arg[3], 'w'))

local function read(from)
  local line = from:read('l') or os.exit(0)
  local kind, rest = line:sub(1, 1), line:sub(2, -2)
  if kind == '+' then return {ok = rest} end
  if kind == '-' then return {err = rest} end
  local count, list = tonumber(rest), {}
  if kind == ':' then return count end
  if count < 0 then return false end
  if kind == '$' then return from:read(count + 2):sub(1, count) end
  for i = 1, count do list[i] = read(from) end
  return list
end

local function as_text(value)
  return not is_garnet and math.type(value) == 'float' and ('%.17g'):format(value) or value .. ''
end

local function encode(value)
  if not value then return '$-1\r\n' end
  if value == true then return ':1\r\n' end
  if math.type(value) == 'integer' or is_garnet and math.type(value) then return ':' .. math.floor(value) .. '\r\n' end
  if type(value) ~= 'table' then return '$' .. #as_text(value) .. '\r\n' .. as_text(value) .. '\r\n' end
  if value.err then return '-' .. value.err:gsub('^%-', '') .. '\r\n' end
  if value.ok then return '+' .. value.ok .. '\r\n' end
  local parts = {}
  for i = 1, #value do parts[i] = encode(value[i]) end
  return '*' .. #parts .. '\r\n' .. table.concat(parts)
end

local function ask(to, from, words)
  to:write(encode(words)):flush()
  return read(from)
end

-- A full Redis allows everything after a script's first write, and the directed tests rely on that.
local FIRST_WRITES = {DEL = true, PEXPIRE = true, HDEL = true, ZREM = true, LTRIM = true}
local AFTER_WRITE = "redis.pcall('DEL', ARGV[2] .. '?') redis.pcall('PEXPIRE', ARGV[2] .. '?', 1) "
  .. 'return redis.pcall(unpack(ARGV))'
local has_written

local function error_of(reply)
  return type(reply) == 'table' and reply.err
end

local function ask_redis(words)
  local reply = ask(io.stdout, io.stdin, words)
  if not error_of(reply) then
    has_written = has_written or FIRST_WRITES[words[1]]
  elseif has_written and reply.err:find('^OOM') then
    return ask(io.stdout, io.stdin, {'EVAL', AFTER_WRITE, '0', table.unpack(words)})
  end
  return reply
end

local function ask_dragonfly(words)
  local reply = ask_redis(words)
  if error_of(reply) then return {err = '-' .. reply.err} end
  if words[1] == 'TIME' then return {tonumber(reply[1]), tonumber(reply[2])} end
  if words[1] == 'ZSCORE' then return reply and tonumber(reply) end
  for i = 2, words[#words] == 'WITHSCORES' and #reply or 0, 2 do reply[i] = tonumber(reply[i]) end
  return reply
end

local function ask_garnet(words)
  if words[1] == 'SET' and words[#words - 1] == 'PX' and tonumber(words[#words]) >= 1 << 31 then
    return {err = 'ERR value is not an integer or out of range.'}
  end
  local reply = ask_redis(words)
  if error_of(reply) then return reply end
  if words[1] == 'TIME' then reply[2] = ('%06d'):format(reply[2]) end
  return words[1] == 'SET' and #words == 3 and 'OK' or reply
end

local redis, cjson = {}, {}

function redis.pcall(...)
  local words = {...}
  for i = 1, select('#', ...) do words[i] = as_text(words[i]) end
  return (is_garnet and ask_garnet or ask_dragonfly)(words)
end

function redis.call(...)
  local reply = redis.pcall(...)
  return error_of(reply) and error(reply.err, 0) or reply
end

function redis.error_reply(text)
  return {err = is_garnet and 'ERR ' .. text or text}
end

function redis.sha1hex(text)
  return ask(to_parent, from_parent, {'sha1', text})[1]
end

function cjson.decode(text)
  return load('return ' .. ask(to_parent, from_parent, {'json', as_text(text)})[1])()
end

function cjson.encode(value)
  if type(value) == 'string' then
    return '"' .. value:gsub('[%c"\\]', function(c) return ('\\u%04x'):format(c:byte()) end) .. '"'
  end
  if type(value) ~= 'table' then return math.type(value) and ('%.14g'):format(value) or tostring(value) end
  local parts = {}
  for key, member in (#value > 0 and ipairs or pairs)(value) do
    parts[#parts + 1] = (#value > 0 and '' or cjson.encode(key) .. ':') .. cjson.encode(member)
  end
  return (#value > 0 and '[%s]' or '{%s}'):format(table.concat(parts, ','))
end

local function pick(library, names)
  local picked = {}
  for name in names:gmatch('%S+') do picked[name] = library[name] end
  return picked
end

-- A script gets only what Redis and both of these servers have.
local globals = pick(_G, 'assert error ipairs next pairs pcall select setmetatable tonumber tostring type')
globals.math = pick(math, 'abs ceil floor huge max min')
globals.string = pick(string, 'byte char find format gmatch gsub len lower match rep sub upper')
globals.table = pick(table, 'concat insert remove sort')
globals.redis, globals.cjson, globals.unpack, globals.KEYS, globals.ARGV = redis, cjson, table.unpack, {}, {}
local function unknown_global(_, name) error('no global variable ' .. name, 2) end
setmetatable(globals, {__index = unknown_global, __newindex = unknown_global})

local FAILED = is_garnet and 'ERR Lua encountered an error: ' or 'ERR Error running script (call to f): '
local compiled = {}

local function run(source, key_count, ...)
  compiled[source] = compiled[source] or assert(load(source, '=@user_script', 't', globals))
  globals.KEYS, globals.ARGV = {table.unpack({...}, 1, key_count)}, {table.unpack({...}, key_count + 1)}
  has_written = false
  return compiled[source]()
end

local request = read(from_parent)
while true do
  local ok, result = pcall(run, table.unpack(request))
  request = ask(to_parent, from_parent, {'reply', encode(not ok and {err = FAILED .. result} or result)})
end
