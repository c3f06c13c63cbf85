-- SPDX-License-Identifier: MIT
-- What all scripts of key_*.lua begin with: KEYS[1] is the lock, whose value is the token of who has it; ARGV[1] is a token.

local key, token = KEYS[1], ARGV[1]

-- Who has the lock, or nil.  What is longer than any token is cut, so that a large value costs no time.  A key of another type
-- is somebody's, too: nobody has such a token.
local function holder()
  local kind = redis.call('TYPE', key).ok
  if kind == 'none' then return nil end
  if kind ~= 'string' then return string.rep(kind, 600) end
  return redis.call('GETRANGE', key, 0, 600)
end

-- Somebody else has it, says this server.  A replica may be wrong: it refuses this write, which changes nothing.
local function lost()
  local reply = redis.pcall('SET', key, '', 'NX')
  if type(reply) == 'table' and reply.err and not reply.err:find('OOM', 1, true) then return reply end
  return {'lost'}
end
