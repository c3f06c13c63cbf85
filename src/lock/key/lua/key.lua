-- SPDX-License-Identifier: MIT
-- A key lock: a string whose value is the token of its holder.
--
-- Every script takes the lock's key first, and a token as ARGV[1].  It replies
-- {WORD, PTTL, VALUE, EXTRA}, or a prefix of that.  key_client.c is the caller.

local lock = {}

-- The value of KEY and its type; nil if there is no such key.  A value longer
-- than any token is truncated.  That of another type is an impossible token.
function lock.holder(key)
  local kind = redis.call('TYPE', key).ok
  if kind == 'none' then return nil end
  if kind ~= 'string' then return string.rep(kind, 600), kind end
  return redis.call('GETRANGE', key, 0, 600), kind
end

-- The reply that describes a key which is not the caller's.
function lock.busy(key, value, kind)
  if kind ~= 'string' then return {'wrongtype', -1, kind} end
  return {'busy', redis.call('PTTL', key), value, redis.sha1hex(value)}
end

-- The reply if another client holds KEY.  A replica may be wrong about that: it
-- refuses this write, which changes nothing.
function lock.lost(key)
  local reply = redis.pcall('SET', key, '', 'NX')
  local refused = type(reply) == 'table' and reply.err
  if refused and not refused:find('OOM', 1, true) then return reply end
  return {'lost'}
end

return lock
