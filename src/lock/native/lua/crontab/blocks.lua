-- SPDX-License-Identifier: MIT
-- A block is a claim that keeps a job from starting, because its counterpart has replaced it
-- (transfers.lua).  Its id has the revision of the roster that the blocking pass had read.

local PREFIX = 'moved:'

local blocks = {}

function blocks.id(revision)
  return PREFIX .. revision
end

function blocks.is_block(claim)
  return claim.id:find(PREFIX, 1, true) ~= nil
end

-- The revision of the pass that has blocked JOB, or nil.
function blocks.revision(job)
  if not job.last then return nil end
  return tonumber(job.last.id:match(PREFIX .. '(%d+)$') or '')
end

return blocks
