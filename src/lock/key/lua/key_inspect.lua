-- SPDX-License-Identifier: MIT
-- Describe the holder.  Writes nothing.

local lock = require('key')

local value, kind = lock.holder(KEYS[1])
return value and lock.busy(KEYS[1], value, kind) or {'gone'}
