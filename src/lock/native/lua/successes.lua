-- SPDX-License-Identifier: MIT
-- The last success of a job with --once-per, in ':done' (rules.md: once per period).

local record = require('record')
local retention = require('retention')
local store = require('store')

local now = store.now
local successes = {}

-- When the success wanted the lock, and where its record begins.  TEXT is the reply to a GET.
local function decode(text)
  local wanted, at = string.match(type(text) == 'string' and text or '', '^(%d+) ()2 ')
  return tonumber(wanted), at
end

-- The reply 'done' if TEXT makes a run unnecessary that has wanted the lock for WAITED ms.  A time
-- in the future means that the clock was set back.
function successes.refusal(text, period, waited)
  local wanted = decode(text)
  if not wanted then return nil end
  local apart = now - (tonumber(waited) or 0) - wanted
  return (wanted > now and -apart or apart) < tonumber(period) and {'done', text, now}
end

-- Store RUN as a success for PERIOD ms, unless the stored one wanted the lock later.  If it is
-- stored, the caller writes LOCK, which must last as long.
function successes.store(lock, run, period, waited)
  local key, wanted = lock.key .. ':done', now - waited
  local text = redis.pcall('GET', key)
  local last, at = decode(text)
  local stored = at and record.decode(string.sub(text, at))
  local known = stored and stored.state == record.ENDED
  if known and last > wanted and last <= now then return false end
  -- A week more, since a client that waits long checks only then.
  lock.needed = math.max(known and stored.kept or 0, now + period + retention.WEEK)
  text = record.encode({state = record.ENDED, fence = run.fence, ends = now, kept = lock.needed,
    tail = run.tail})
  redis.pcall('SET', key, wanted .. ' ' .. text, 'PX', string.format('%.0f', lock.needed - now))
  redis.pcall('PEXPIRE', lock.key .. ':history', retention.life(lock.key, lock.needed - now))
  return true
end

return successes
