-- SPDX-License-Identifier: MIT
-- The lives that depend on no job (see retention.lua).

local retention = require('retention')

return {
  QUEUE = '600000',
  ROSTER = retention.SCHEDULED,  -- like its jobs
  RETIRED_CLAIMS = '34560000000',  -- 400 days
  -- While a slot moves, one part of a shared lock does not show how long the other sharers need it.
  -- This outlasts the longest lease, and the next complete write sets the usual life.
  MOVING = '20000000000000',
  -- A success outlives its --once-per by this, since a client that waits long checks only then.
  SUCCESS_MARGIN = retention.WEEK,
  FORMAT_1_MARGIN = retention.WEEK,  -- a lock of format 1 outlives its last lease by this
}
