/* SPDX-License-Identifier: MIT */
/*
 * All subcommands, and what several of them do.  forms.c has their words and
 * their options.  Each has a file of its own; only renew, release and held
 * share one, token.c.
 */
#ifndef CMD_H
#define CMD_H

#include <stddef.h>

#include "base/error/status.h"
#include "lock/advice.h"
#include "lock/operator.h"
#include "lock/snapshot.h"

struct caller;
struct crontab;
struct crontab_call;
struct start;
struct failure;
struct job_spec;
struct lock_backend;
struct options;
struct options_typed;
struct report;

/* Exit status if the answer is no: not held, not fit, not confirmed. */
#define CMD_NO 1

/* The entry points of the forms (options/form.h). */
int cmd_run(const struct options *o);
int cmd_crontab(const struct options *o);
int cmd_descriptor(const struct options *o);
int cmd_flock(const struct options *o);
int cmd_status(const struct options *o);
int cmd_history(const struct options *o);
int cmd_reset(const struct options *o);
int cmd_reset_all(const struct options *o);
int cmd_pause(const struct options *o); /* and --resume */
int cmd_acquire(const struct options *o);
int cmd_renew(const struct options *o);
int cmd_release(const struct options *o);
int cmd_held(const struct options *o);
int cmd_doctor(const struct options *o);
/* Also for "WORD --help" and "--version". */
int cmd_help(const struct options *o);

/*
 * The work of cmd_run(), which a process can do once.  Returns the outcome,
 * whose name, path and job are valid only as long as SPEC.
 */
const struct report *cmd_run_job(
    const struct job_spec *spec, const struct options_typed *typed);
/* The work of cmd_descriptor(), for the descriptor FD. */
int cmd_descriptor_lock(const struct job_spec *spec, int fd);
/* --crontab FILE --dry-run */
int cmd_crontab_list(const struct crontab_call *call);
/* Returns 0, or an exit status after a message if NAME/JOB lacks --rerun. */
int cmd_crontab_check_name(
    const struct crontab_call *call, const struct crontab *c);
/* --crontab FILE --rerun, called in MINUTE */
int cmd_crontab_rerun(
    const struct crontab_call *call, const struct crontab *c, int64_t minute);
/* Returns the outcome, or NULL if the run could not be prepared. */
const struct report *cmd_crontab_run(const struct start *s);
/* The same in a child of a pass.  Returns what the pass is to exit with. */
int cmd_crontab_child(const struct start *s);

/*
 * For subcommands that start nothing: a write to a pipe without a reader, or
 * beyond the limit of a file's size, fails, and does not end the process.
 */
void cmd_ignore_write_signals(void);
/* Say why it failed, of the lock NAME or of none; returns the exit status. */
int cmd_fail(const char *name, const struct failure *f);
/* The same for a KEY of the lock NAME that is a TYPE, and no WHAT of ours. */
int cmd_refuse_key(
    const char *name, struct span key, struct span type, const char *what);
/* Who we are, for whoever loses a lock: "ann@web1".  Returns DST. */
char *cmd_by(char *dst, size_t size, const struct caller *caller);
/* The same for the lock NAME, which is held anonymously (lock/snapshot.h). */
int cmd_refuse_untold(const char *name);
/* A walk has skipped the key of NAME: count it, and name it with -v. */
void cmd_count_skipped(size_t counts[static OPERATOR_SKIPS], const char *name,
    enum operator_skip why);
/* Warn of the keys that a walk skipped, if any; COUNTS is by reason. */
void cmd_warn_skipped(const size_t counts[static OPERATOR_SKIPS]);
/* The call that resets the locks of SERVER that match GLOB.  Returns DST. */
const char *cmd_advise_match(char dst[static ADVICE_SIZE],
    const struct connection *server, const char *glob);
/* Whether NAME is short enough for a lock, and BACKEND accepts it. */
bool cmd_name_fits(const struct lock_backend *backend, const char *name);
/* Whether NAME, if no lock is called so, stands for those that match. */
bool cmd_is_glob(const char *name);
/* The same, but not for what may be a subscript, as in "cache[eu]". */
bool cmd_is_surely_glob(const char *name);
/* Whether GLOB matches the whole NAME of LEN bytes.  NULL matches any. */
bool cmd_matches(const char *glob, const char *name, size_t len);

#endif
