-- SPDX-License-Identifier: MIT
-- The error reply for a request that must wait until its hash slot has moved.

return redis.error_reply('TRYAGAIN the lock is being moved to another node')
