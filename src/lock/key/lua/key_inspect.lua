-- SPDX-License-Identifier: MIT
-- Describe the holder.  Writes nothing.
--
-- ARGV[4] is not empty for a vote in a quorum.

local lock = require('key')
local member = require('member')

if ARGV[4] ~= '' and member.describe() then return {'cluster'} end
local value, kind = lock.holder(KEYS[1])
return value and lock.busy(KEYS[1], value, kind) or {'gone'}
