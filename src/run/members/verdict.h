/* SPDX-License-Identifier: MIT */
/*
 * Which processes of a job are its work, and which are daemons.
 *
 * A process has detached if it has left the job's session, or runs under nohup.
 * Its starter is the process that has started it.
 *
 *   work      It has not detached, or its starter was seen to wait for it.  An
 *             interruption stops it before the release.
 *   daemon    It has detached, and its starter has exited undisturbed, was
 *             running a trap, or has gone on.  A shell that has closed the
 *             lock's descriptor for it has gone on if it polls, or if a later
 *             step in its session has inherited the descriptor.  A process
 *             that is older than the lock is a daemon too, unless it has that
 *             descriptor.  A daemon runs on without the lock.
 *   in doubt  Any other process.  It runs on, and keeps the lock.
 *
 * Descendants inherit the last two.  An unknown fact never makes a daemon, but
 * a step that hides its descriptors is taken to have inherited them.  If a
 * script or a descriptor loses its lock, only a daemon that has left the
 * session can survive: it is outside the job.  There, 9>&- outweighs a doubt,
 * unless the shell has only been seen waiting.
 *
 * A dead starter shows nothing, so surveys take notes in advance:
 *
 *   tree, lineage             find the processes
 *   reader, streams, traits   read /proc into a snapshot (proctab.h)
 *   verdict_judge()           turns the notes and that snapshot into new notes:
 *     job_notes                 what has happened to the job
 *     family, starter           whether a parent waits
 *     triage                    whether a process is a daemon
 *   supervise/census          drives these, and the keeper then acts
 *
 * interrupt.h says whether the job was interrupted at all, and inference.h does
 * so without an exit status.  All functions here are pure, and
 * tests/unit/run/members/test_verdict.c replays snapshots through them.
 */
#ifndef VERDICT_H
#define VERDICT_H

#include "run/members/job_notes.h"

/* What is worth reading about a process.  Each includes the one before. */
enum verdict_need { VERDICT_NOTHING, VERDICT_PROCESS, VERDICT_FAMILY };

/* Before the snapshot: what the verdict on P, which is in T, depends on. */
enum verdict_need verdict_needs(
    const struct job_notes *n, struct tree *t, const struct tree_process *p);
/* Update N, and the notes of those processes of T that S is for. */
void verdict_judge(
    struct job_notes *n, struct tree *t, const struct proctab *s);
/* The value for P->outside, even if P was never judged.  Parents come first. */
bool verdict_is_outside(struct tree *t, const struct tree_process *p);

#endif
