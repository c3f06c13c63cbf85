-- SPDX-License-Identifier: MIT
-- The server's time: `now` in ms, and `now_us` in microseconds.  If the server refuses TIME, there
-- is only `refusal`, the error reply that each script returns before it does anything else.
--
-- A client's time may be `MAX_AHEAD_MS` after `now` (rules.md: a claim from the future).

local time = redis.pcall('TIME')
-- Servers refuse TIME in words of their own, so name it.
if time.err then return {refusal = {err = time.err .. ' [TIME]'}} end
local now_us = time[1] * 1000000 + time[2]
return {now = math.floor(now_us / 1000), now_us = now_us, MAX_AHEAD_MS = 600000}
