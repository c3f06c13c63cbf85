-- SPDX-License-Identifier: MIT
-- The server's time, read once per request: `now` in ms, `now_us` in microseconds.

local time = redis.call('TIME')
local now_us = time[1] * 1000000 + time[2]

return {now = (now_us - now_us % 1000) / 1000, now_us = now_us}
