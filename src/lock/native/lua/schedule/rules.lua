-- SPDX-License-Identifier: MIT
-- The rule of a schedule has a grace time, a POSIX zone, the name of that zone, and cron expressions
-- that semicolons separate.  Most requests only compare it as text.

local rules = {}

-- The `grace` in ms, the `zone` and its `zone_name`, the `schedule` and the number of its `expressions`,
-- and in `times` all that decides the due times.
function rules.decode(rule)
  local grace, zone, zone_name, expressions = rule:match('^(%S+) (%S+) (%S+)(.*)$')
  local _, semicolons = rule:gsub(';', '')
  return {grace = tonumber(grace or ''), expressions = semicolons + 1, times = zone and zone .. expressions or rule,
    zone = zone, zone_name = zone_name, schedule = expressions and expressions:sub(2)}
end

return rules
