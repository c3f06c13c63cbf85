-- SPDX-License-Identifier: MIT
-- Detect that the hash slot of KEYS is migrating or importing (rules.md: a moving slot).
--
-- The keys of a slot move one by one, and neither node can tell an absent key from one on the
-- other node.  The source refuses each command on a key that it lacks.  The target refuses only
-- commands with several keys.  DEL is the only such command in the documented ACLs, so the probe
-- deletes two keys that never exist: they have no valid ID.

-- The error reply if the slot is moving, else nil.  That cannot change while the script runs.
local function refusal()
  local absent = KEYS[1] .. ':freed:'
  local reply = redis.pcall('DEL', absent, absent .. '?')
  -- With an empty hash tag, the keys of a lock share no slot that could be probed.
  if type(reply) == 'number' or string.find(absent, '^[^{]*{}') then return nil end
  if string.find(reply.err, 'non local key') or string.find(reply.err, 'rehashing') then
    return require('storage/try_again')
  end
  redis.call('DEL', absent, absent .. '?')  -- raises the same error
end

-- The error reply if the server is out of memory.  Call it before refusal(): after the first write
-- of a script, a full server allows all others (rules.md: a full server).
local function out_of_memory()
  local reply = redis.pcall('SET', KEYS[1] .. ':freed:', '', 'XX')
  return reply and reply.err and string.find(reply.err, 'OOM', 1, true) and reply
end

return {refusal = refusal, out_of_memory = out_of_memory}
