-- SPDX-License-Identifier: MIT
-- key_peek PRESUMED CHANNEL KEY...: look for the locks of all protocols.  Writes nothing.
--
-- The server logs each denial, also that of a declared key.  So the keys are arguments, and the script
-- leaves out what the user may not read.  Before Redis 7.0 it cannot ask, and runs the commands in PRESUMED.
--
-- Reply: the number of CHANNEL's subscribers, and for each KEY the start of its value.  That is empty unless
-- it is a readable string, and nil if the key is on another node of a cluster.  Last comes 1 if the user is
-- known to lack SCAN, or else 0.

local LAST_BYTE = 600  -- beyond any token, and beyond the numbers of a record

local function may(command, ...)
  if redis.acl_check_cmd then return redis.acl_check_cmd(command, ...) end
  return ARGV[1]:find(command, 1, true)
end

local function read(key)
  if may('GETRANGE', key, 0, LAST_BYTE) then return redis.pcall('GETRANGE', key, 0, LAST_BYTE) end
  -- The users of the protocol netflock have only GET.
  return redis.acl_check_cmd and may('GET', key) and redis.pcall('GET', key) or ''
end

local reply = {may('PUBSUB', 'NUMSUB', ARGV[2]) and redis.call('PUBSUB', 'NUMSUB', ARGV[2])[2] or 0}
for i = 3, #ARGV do
  local value = read(ARGV[i])
  if type(value) == 'string' then
    reply[i - 1] = value:sub(1, LAST_BYTE + 1)
  else
    reply[i - 1] = value.err:find('WRONGTYPE', 1, true) and '' or false
  end
end
reply[#ARGV] = redis.acl_check_cmd and not may('SCAN', 0) and 1 or 0
return reply
