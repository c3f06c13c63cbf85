/* SPDX-License-Identifier: MIT */
/*
 * The keeper: the process between the front and the job.  It owns the lock,
 * starts the command or adopts a running job, and follows the plan (plan.h),
 * which it publishes on the page.  It has no terminal and no log: its messages
 * go to the front, and are dropped if that does not read them.
 */
#ifndef KEEPER_H
#define KEEPER_H

struct loop_job;

/* Call it in the front's child. */
[[noreturn]] void keeper_main(const struct loop_job *job, int channel);

#endif
