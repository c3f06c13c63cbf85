-- SPDX-License-Identifier: MIT
-- Store TEXT in KEY with a LIFE (retention.lua) that can exceed 24 days.  Garnet refuses that in SET,
-- but accepts it in PEXPIRE.

local LONGEST_PX = '2147483647'

-- Returns whether it is stored.
local function try_set(key, text, life)
  local refusal = redis.pcall('SET', key, text, 'PX', life).err
  if not refusal then return true end
  return refusal:find('out of range', 1, true) ~= nil
    and not redis.pcall('SET', key, text, 'PX', LONGEST_PX).err and redis.pcall('PEXPIRE', key, life) == 1
end

local function set(key, text, life)
  if try_set(key, text, life) then return end
  redis.call('SET', key, text, 'PX', life)  -- raises the same error
end

return {try_set = try_set, set = set}
