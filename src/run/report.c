/* SPDX-License-Identifier: MIT */
#include "run/report.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/os/descriptors.h"
#include "base/text/json.h"
#include "base/os/signal_names.h"
#include "run/supervise/front.h"
#include "run/job.h"

/* ------------------------------------------------------------------ */
/* What came of it. */

bool
report_ended(struct report *r, const struct front_result *result)
{
	static const char *const outcomes[] = { [PLAN_ENDED] = "ended",
		[PLAN_NOT_STARTED] = "not_started",
		[PLAN_TIMED_OUT] = "timed_out", [PLAN_LOST_LOCK] = "lost",
		[PLAN_FAILED] = "failed" };
	const struct plan_verdict *v = &result->verdict;

	r->result = result;
	r->outcome = outcomes[v->outcome];
	r->status = v->status;
	r->signal = v->signal;
	r->tolerated = v->tolerated;
	r->message = v->outcome != PLAN_ENDED ? result->failure.text : NULL;
	return v->outcome != PLAN_NOT_STARTED && v->outcome != PLAN_FAILED;
}

void
report_refused(struct report *r, const struct failure *f)
{
	r->status = f->status;
	r->message = f->text;
	r->outcome = f->status == STATUS_UNAVAILABLE ? "unreachable"
	    : f->status == STATUS_REFUSED	     ? "refused"
	    : f->status == STATUS_NOEXEC || f->status == STATUS_NOTFOUND
		? "not_started" : "failed";
}

void
report_given_up(struct report *r, enum result result)
{
	r->signal = r->job->ended_by;
	r->outcome = r->signal != 0 ? "interrupted"
	    : result == RESULT_BUSY || result == RESULT_SENT_HOME ? "busy"
								  : "skipped";
}

int
report_exit(const struct report *r)
{
	if (r->signal != 0)
		signals_die(r->signal);
	return r->status;
}

/* ------------------------------------------------------------------ */
/* The file. */

/* A new file beside PATH, whose name goes to TEMP.  -1: errno. */
static int
open_beside(const char *path, char temp[static PATH_MAX])
{
	char random[TOKEN_SIZE];

	if (token_random(random) == -1)
		return -1;
	if (snprintf(temp, PATH_MAX, "%s.%.8s", path, random) >= PATH_MAX) {
		errno = ENAMETOOLONG;
		return -1;
	}
	return open(temp, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
}

int
report_open(struct report *r, const struct job *job, struct failure *f)
{
	const char *path = job->spec->report;
	char temp[PATH_MAX];
	struct stat st;
	int fd;

	*r = (struct report){ .name = job->spec->lock.name, .job = job };
	if (path == NULL)
		return 0;
	/* A device, or a link to elsewhere, would be replaced by a file. */
	if (lstat(path, &st) == 0 && !S_ISREG(st.st_mode))
		return failure_set(f, STATUS_CONFIG,
		    "--report '%s': not a regular file", path);
	fd = open_beside(path, temp);
	if (fd == -1)
		return failure_set(f, STATUS_CONFIG,
		    "--report '%s': cannot be written: %s", path,
		    strerror(errno));
	close(fd);
	unlink(temp);
	r->path = path;
	return 0;
}

static int
replace(const char *path, const struct text *text)
{
	char temp[PATH_MAX];
	int fd = open_beside(path, temp), saved;
	bool written;

	if (fd == -1)
		return -1;
	written = descriptors_write(fd, text->data, text->len) == 0 &&
	    fsync(fd) == 0;
	if (close(fd) == 0 && written && rename(temp, path) == 0)
		return 0;
	saved = errno;
	unlink(temp);
	errno = saved;
	return -1;
}

/* ------------------------------------------------------------------ */
/* What is in it. */

/* INSTANT by the wall clock, which may have been set meanwhile; 0: null. */
static void
put_instant(struct json *j, const char *key, int64_t instant)
{
	int64_t ago = (deadline_now() - instant) / DEADLINE_MS;

	json_time(j, key, instant == 0 ? -1 : deadline_wall_us() / 1000 - ago);
}

static void
put_times(struct json *j, const struct report *r)
{
	const struct job *job = r->job;
	bool began = job->began != 0, ran = r->result != NULL;
	bool held = ran && job->acquired != 0;
	int64_t now = deadline_now();

	json_time(j, "due", job->lock != NULL && job->lock->want.schedule != NULL
	    ? job->lock->want.due_ms : -1);
	put_instant(j, "began", job->began);
	put_instant(j, "acquired", job->acquired);
	put_instant(j, "started", ran ? r->result->verdict.started : 0);
	put_instant(j, "ended", now);
	json_number(j, "waited_ms", began ? job->waited_ms : -1);
	json_number(j, "held_ms",
	    held ? (now - job->acquired) / DEADLINE_MS : -1);
	json_number(j, "ran_ms", ran ? r->result->verdict.ran_ms : -1);
	json_number(j, "renewals", held ? r->result->renewals : -1);
}

static void
put_all(struct json *j, const struct report *r)
{
	const struct lock *lock = r->job->lock;
	const struct lock_holder *holder = &r->job->outcome.holder;
	bool held = r->job->acquired != 0;

	json_open(j, NULL, '{');
	json_string(j, "name", r->name);
	json_hex(j, "name_hex", r->name, strlen(r->name));
	json_string(j, "outcome", r->outcome);
	json_number(j, "exit_status", r->status);
	json_string(j, "signal", r->signal > 0 ? signal_name(r->signal) : NULL);
	json_string(j, "message", r->message);
	owner_members(j, &r->job->owner);
	json_bool(j, "locked", held);
	json_bool(j, "fallback", r->job->fallback);
	json_string(j, "token", held ? lock->token : NULL);
	json_number(j, "fence", held ? lock->fence : -1);
	put_times(j, r);
	owner_json(j, "holder", holder->known && !held ? &holder->owner : NULL);
	json_close(j, '{');
}

int
report_write(const struct report *r, struct failure *f)
{
	const char *path = r->path;
	struct text text = { 0 };
	struct json j = { .out = &text };
	int result = 0;

	if (path == NULL)
		return 0;
	put_all(&j, r);
	text_put(&text, "\n");
	if (replace(path, &text) == -1)
		result = failure_set(f, STATUS_OS,
		    "cannot write the report '%s': %s", path, strerror(errno));
	text_free(&text);
	return result;
}
