-- SPDX-License-Identifier: MIT
--
-- Who says that he had a lock, to renew it or to give it back: what is his still.

-- What is left of --min-hold for who got the lock with FENCE, which says when.
local function cool_since(w, fence)
  local over = math.floor(fence / 1000) + w.cool
  w.cool = math.max(0, math.min(w.cool, over - now))
end

-- Whether W, who had FENCE and has no record R now, shares S nevertheless: nobody
-- has had it alone since (rules.md: who shares comes back).
local function still_shares(s, w, fence, r)
  count_sharers(s)
  local alone, born = summary(s)
  if tonumber(alone) >= fence then return false end
  if tonumber(born) <= fence and tonumber(s.fence) < fence
      or not r and redis.call('ZSCORE', s.key .. ':leases', w.id) then
    -- It is older than his grant, or has his lease without the record.
    forget_sharers(s)
    return true
  end
  return tonumber(born) > fence
end
