-- SPDX-License-Identifier: MIT
-- The reply if the schedule or the --once-per of REQUEST keeps its run from starting.

return function(request)
  if request.call then return require('schedule/claims').refusal(request.call, request) end
  if not request.once_per then return nil end
  return require('schedule/successes').refusal(redis.pcall('GET', KEYS[1] .. ':done'), request.once_per)
end
