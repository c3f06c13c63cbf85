-- SPDX-License-Identifier: MIT
-- The rule of a schedule has a grace time, a POSIX zone, the name of that zone, and cron expressions
-- that semicolons separate.  Most requests only compare it as text.

local rules = {}

-- The `grace` in ms, the `schedule` and the number of its `expressions`, and in `times` all that
-- decides the due times.
function rules.decode(rule)
  local grace, zone, expressions = rule:match('^(%S+) (%S+) %S+(.*)$')
  local _, semicolons = rule:gsub(';', '')
  return {grace = tonumber(grace or ''), expressions = semicolons + 1, times = zone and zone .. expressions or rule,
    schedule = expressions and expressions:sub(2)}
end

return rules
