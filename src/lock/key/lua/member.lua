-- SPDX-License-Identifier: MIT
-- What a quorum must know about this server.

local member = {}

-- Whether it is a node of a cluster, its uptime in seconds, and its run id.
-- Nothing if the user may not run INFO.
function member.describe()
  local info = redis.pcall('INFO', 'server')
  if type(info) ~= 'string' then return end
  -- The field is redis_mode, or server_mode in Valkey.
  return info:find('_mode:cluster', 1, true) ~= nil,
    tonumber(info:match('uptime_in_seconds:(%d+)')), info:match('run_id:(%x+)')
end

return member
