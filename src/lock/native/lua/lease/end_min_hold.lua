-- SPDX-License-Identifier: MIT
-- End the --min-hold of a job's earlier runs, so that a rerun can start.  That of another job
-- stays, because that job may rely on it to run only once.

local holders = require('lease/holders')
local now = require('storage/clock').now
local record = require('storage/record')
local requests = require('storage/requests')
local store = require('storage/store')

local end_min_hold = {}

-- Whether only --min-hold keeps HOLDER in its lock, and it was a run of the job KEYS[1].
local function is_cooling(holder)
  if not holder or holder.kept <= now then return false end
  local client = requests.client(holder.tail, holder.key)
  return (holder.state == record.ENDED or holder.ends <= now) and client and client.keys[1] == KEYS[1]
end

-- Nothing changes if an exclusive holder keeps the rerun out anyway.
function end_min_hold.cut_short(locks)
  local found = {}
  for _, lock in ipairs(locks) do
    if require('storage/parts').foreign(lock.key) or not store.is_free(lock) and not is_cooling(lock) then return end
    if is_cooling(lock) then found[#found + 1] = lock end
    for _, id in ipairs(redis.call('ZRANGE', lock.key .. ':leases', '0', '-1')) do
      local sharer = holders.find(lock, id)
      if is_cooling(sharer) then found[#found + 1] = sharer end
    end
  end
  for _, holder in ipairs(found) do
    holder.kept = 0
    store.write(holder)
  end
end

return end_min_hold
