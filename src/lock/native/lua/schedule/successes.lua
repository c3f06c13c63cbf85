-- SPDX-License-Identifier: MIT
-- The last success of a job with --once-per, in ':done'.  The `once_per` of a request has the `period`,
-- and for how many ms the client has `waited` since it first wanted the lock.  Runs are compared by
-- that time.  Counted from their start, a wait or --jitter could suppress the next period's run.  The
-- client shortens the period, so a daily job that is called all day runs earlier every day.

local now = require('storage/clock').now

-- When the success began to want the lock, and the text of its record.  TEXT is the reply to a GET.
local function decode(text)
  -- rules.md: a time with a fraction
  local wanted, at = string.match(type(text) == 'string' and text or '', '^(%d+)%.?0?%f[%D] ()2 ')
  return wanted and {wanted = tonumber(wanted), record = text:sub(at)}
end

-- The reply 'done' if TEXT makes a run with ONCE_PER unnecessary.
local function refusal(text, once_per)
  local last = decode(text)
  if not last then return nil end
  local apart = now - (tonumber(once_per.waited) or 0) - last.wanted
  -- A success in the future is from before the clock was set back.
  if last.wanted > now then apart = -apart end
  return apart < tonumber(once_per.period) and {'done', text, now}
end

-- Store RUN with TAIL as a success, unless the stored one wanted the lock later.  The `kept` of its
-- record says when it expires.  LOCK and its history last until then.
local function store(lock, run, tail)
  local record, retention = require('storage/record'), require('storage/retention')
  local key, wanted = lock.key .. ':done', now - run.once_per.waited
  local expires = now + run.once_per.period + require('storage/retention_other').SUCCESS_MARGIN
  local last = decode(redis.pcall('GET', key))
  local last_run = last and record.decode(last.record)
  if last_run and last_run.state == record.ENDED then
    if last.wanted > wanted and last.wanted <= now then return end
    expires = math.max(expires, last_run.kept)
  end
  local text = record.encode({state = record.ENDED, fence = run.fence, ends = now, kept = expires, tail = tail})
  require('storage/expiring').try_set(key, wanted .. ' ' .. text, string.format('%.0f', expires - now))
  redis.pcall('PEXPIRE', lock.key .. ':history', retention.life(lock.key, expires - now))
  lock.success_expires = expires
  require('storage/store').write(lock)
end

return {refusal = refusal, store = store}
