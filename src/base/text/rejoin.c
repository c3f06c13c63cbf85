/* SPDX-License-Identifier: MIT */
#include "base/text/rejoin.h"

#include <stdlib.h>
#include <string.h>

#include "base/error/memory.h"
#include "base/text/shell.h"
#include "base/text/text.h"

/*
 * Its arguments are pids, with a "-" if the status is ignored.  It adds no
 * line, so that the shell's messages keep their line numbers.
 */
#define WAIT_FUNCTION                                                   \
	"netflock_wait() { s=$?; set +e; for p; do wait ${p#-}; r=$?; " \
	"case $s$p in 0[0-9]*) s=$r;; esac; done; exit $s; }; "
/* A subshell has a list of its own, because it can wait only for its children.
 */
#define NOTE_JOB                                        \
	" netflock_%1$d=\"${netflock_%1$d-} %2$s$!\"; " \
	"trap 'netflock_wait $netflock_%1$d' EXIT; "

struct job {
	const char *end; /* behind its "&" */
	int subshells;	 /* around it */
	enum { JOB_COUNTS, JOB_IGNORED, JOB_UNAWAITED } use;
};

struct jobs {
	struct job *all;
	size_t count;
	size_t list;	/* the first job since the last separator */
	size_t branch;	/* the first job outside the earlier branches */
	bool separated; /* the next word begins a command */
	bool has_trap;
};

/* Another command decides the status. */
static void
ignore_statuses(struct jobs *j)
{
	for (size_t i = j->branch; i < j->count; i++)
		if (j->all[i].use == JOB_COUNTS)
			j->all[i].use = JOB_IGNORED;
}

static void
begin_command(struct jobs *j, struct span word)
{
	if (span_is_listed("else elif", word))
		j->branch = j->count;
	else if (span_is_listed("fi esac", word))
		j->branch = 0;
	else if (!span_is_listed("done }", word))
		ignore_statuses(j);
}

/* A shell_visit. */
static void
read_token(void *jobs, struct span token, int subshells)
{
	struct jobs *j = jobs;

	if (strchr(" \t#)", token.at[0]) != NULL || span_is(token, "\\\n"))
		return;
	if (strchr(";\n", token.at[0]) != NULL) {
		j->branch = span_is(token, ";;") ? j->count : j->branch;
		j->list = j->count;
		j->separated = true;
		return;
	}
	for (size_t i = 0; i < j->count; i++)
		if (j->all[i].subshells > subshells - span_is(token, "(") ||
		    (i >= j->list && span_is(token, "&")))
			j->all[i].use = JOB_UNAWAITED;
	if (j->separated)
		begin_command(j, token);
	j->separated = span_is(token, "&");
	j->has_trap |= span_is(token, "trap");
	if (span_is(token, "||"))
		ignore_statuses(j);
	if (span_is(token, "&>"))
		j->all[j->count++] =
		    (struct job){ .end = token.at + 1, .subshells = subshells };
}

bool
rejoin_script(struct text *out, const char *script)
{
	/* Each job takes at least the two bytes of its operator. */
	struct jobs j = { .all = memory_zeroed(
			      strlen(script) / 2 + 1, sizeof(*j.all)) };
	bool is_usable =
	    shell_each_token(script, read_token, &j) && !j.has_trap;
	const char *rest = script;

	for (size_t i = 0; i < j.count && is_usable; i++) {
		const struct job *job = &j.all[i];

		if (job->use == JOB_UNAWAITED)
			continue;
		if (rest == script)
			text_put(out, WAIT_FUNCTION);
		text_add(out, rest, (size_t)(job->end - rest));
		text_format(out, NOTE_JOB, job->subshells,
		    job->use == JOB_IGNORED ? "-" : "");
		rest = job->end;
	}
	free(j.all);
	if (rest != script)
		text_put(out, rest);
	return rest != script;
}
