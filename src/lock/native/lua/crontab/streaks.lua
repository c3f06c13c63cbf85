-- SPDX-License-Identifier: MIT
-- The roster's field `streaks`: the jobs that have failed since their last success (protocol.md, "Crontabs";
-- rules.md: a failing job hands over).

local fields = require('crontab/fields')

-- LIMIT is FAILURES_MAX of crontab/plan/role.c, since a hand-over marks its host as failing with that count.
local streaks = {LIMIT = 3}
local TRIED_MAX, MARK_BYTES = 8, 9

-- A deployment may change the path of the file, so only the name of the host counts.
local function mark_of(host)
  return redis.sha1hex(host:match(' .*') or host):sub(1, MARK_BYTES - 1) .. ','
end

-- By the name of the job.
local function read()
  local all = {}
  for failures, host, tried, job in fields.get('streaks'):gmatch('(%d+) (%S+) (%S*) ([^\n]*)\n') do
    all[job] = {failures = tonumber(failures), host = host, tried = tried}
  end
  return all
end

-- This forgets the jobs that are no longer watched.
local function write(all)
  local lines = {}
  for job in (next(all) and fields.get('watched') or ''):gmatch('[^\n]+') do
    local streak = all[job]
    if streak then lines[#lines + 1] = table.concat({streak.failures, streak.host, streak.tried, job}, ' ') .. '\n' end
  end
  if #lines > 0 or fields.find('streaks') then fields.set('streaks', table.concat(lines)) end
end

local function has_tried(streak, mark)
  return streak.tried:find(mark, 1, true) ~= nil
end

local function may_try_more(streak)
  return #streak.tried < TRIED_MAX * MARK_BYTES
end

local function add_tried(streak, mark)
  if may_try_more(streak) and not has_tried(streak, mark) then streak.tried = streak.tried .. mark end
end

-- Those of ALL that are a reason for HOST to hand over.
local function calling_for_hand_over(all, host)
  local found, mark = {}, mark_of(host)
  for _, streak in pairs(all) do
    local keeps_failing = streak.host == mark and streak.failures >= streaks.LIMIT
    if keeps_failing and may_try_more(streak) then found[#found + 1] = streak end
  end
  return found
end

-- Count the RESULTS of HOST (lock/roster.h).  A success counts on any host, and a failure only on the active one.
function streaks.count(host, results, is_active)
  local all, mark = read(), mark_of(host)
  for sign, job in results:gmatch('(.)%d+ ([^\n]*)\n') do
    if sign == '+' then
      all[job] = nil
    elseif sign == '-' and is_active then
      local streak = all[job] or {tried = ''}
      if streak.host ~= mark then streak.host, streak.failures = mark, 0 end
      streak.failures = streak.failures + 1
      if streak.failures >= streaks.LIMIT then add_tried(streak, mark) end
      all[job] = streak
    end
  end
  write(all)
end

-- A line for each host in ENTRIES that has not had its turn at a job that keeps failing on HOST.
function streaks.untried(host, entries)
  local lines, failing = {}, calling_for_hand_over(read(), host)
  for _, entry in ipairs(entries) do
    local mark, is_untried = mark_of(entry.name), false
    for _, streak in ipairs(failing) do
      if not has_tried(streak, mark) then is_untried = true end
    end
    if is_untried then lines[#lines + 1] = entry.name .. '\n' end
  end
  return table.concat(lines)
end

-- HOST has had its turn, even if it hands back before a job is due again.  Returns whether one kept failing on it.
function streaks.hand_over(host)
  local all, mark = read(), mark_of(host)
  local has_failing_job = #calling_for_hand_over(all, host) > 0
  for _, streak in pairs(all) do
    if streak.tried ~= '' then add_tried(streak, mark) end
    streak.failures = 0
  end
  write(all)
  return has_failing_job
end

return streaks
