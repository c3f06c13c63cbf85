/* SPDX-License-Identifier: MIT */
/*
 * The command line that ps(1) and "pkill -f" see.  The kernel reads it from the
 * memory of the original argv, so the program works on a copy.
 *
 * Steps of use: title_copy_arguments() in main(); title_publish() after a
 * change to the copy; title_set_keeper() in the keeper.
 */
#ifndef TITLE_H
#define TITLE_H

#include <sys/types.h>

/* Point the elements of ARGV at copies, which last as long as the process. */
void title_copy_arguments(int argc, char **argv);
/* Show the arguments as they are now, for example with a password masked. */
void title_publish(void);

/*
 * Name this process "lock-keeper", without the job's command line, so that
 * "killall netflock" and "pkill -f JOB" leave it to clean up.  COMMAND, unless
 * it is 0, is shown as the only child that the keeper waits for.  A keeper
 * whose call has returned shows its own pid.
 */
void title_set_keeper(pid_t command);
/* The same for the relay of --keep-output: "output-relay". */
void title_set_relay(void);
/* The same for the sentry of the process group: "group-signals". */
void title_set_sentry(void);
/* The same for the front of a job of a crontab: "crontab-job". */
void title_set_crontab_job(void);
/* The COMMAND that process PID shows; -1 if it is no keeper. */
pid_t title_of_keeper(pid_t pid);
bool title_is_sentry(pid_t pid);

#endif
