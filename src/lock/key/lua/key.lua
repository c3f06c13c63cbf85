-- SPDX-License-Identifier: MIT
-- A key lock: a string whose value is the token of its holder.

local lock = {}

-- The holder's token, or nil.  A value longer than any token is cut, so that it
-- costs no time.  A key of another type is held too, with an impossible token.
function lock.holder(key)
  local kind = redis.call('TYPE', key).ok
  if kind == 'none' then return nil end
  if kind ~= 'string' then return string.rep(kind, 600) end
  return redis.call('GETRANGE', key, 0, 600)
end

-- The reply if another client holds KEY.  A replica may be wrong about that: it
-- refuses this write, which changes nothing.
function lock.lost(key)
  local reply = redis.pcall('SET', key, '', 'NX')
  if type(reply) == 'table' and reply.err and not reply.err:find('OOM', 1, true) then return reply end
  return {'lost'}
end

return lock
