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
/* A subshell has its own list, because it can wait only for its children. */
#define NOTE_JOB                                        \
	" netflock_%1$d=\"${netflock_%1$d-} %2$s$!\"; " \
	"trap 'netflock_wait $netflock_%1$d' EXIT; "

enum use {
	JOB_COUNTS,  /* so far, its status is the script's */
	JOB_HANDLED, /* "||" has followed, and its branch may still exit */
	JOB_EXITS,   /* its failure would have ended the script */
	JOB_IGNORED,
	JOB_UNAWAITED
};

struct job {
	const char *end; /* behind its "&" */
	int subshells;	 /* around it */
	enum use use;
};

struct jobs {
	struct job *all;
	size_t count;
	size_t list;   /* the first job since the last separator */
	size_t branch; /* the first job that is not in an earlier branch */
	struct span previous; /* token */
	int braces;
	bool in_set; /* an option of "set" may follow */
	bool errexit, has_trap;
};

static void
change(struct jobs *j, enum use from, enum use to)
{
	for (size_t i = j->branch; i < j->count; i++)
		if (j->all[i].use == from)
			j->all[i].use = to;
}

static bool
is_separator(struct span token)
{
	return span_is_listed("; ;; & \n", token);
}

static bool
begins_command(const struct jobs *j)
{
	return is_separator(j->previous) ||
	       span_is_listed("&& || | ( { then else do", j->previous);
}

/* WORD follows a separator, and may take the place of the last command. */
static void
read_successor(struct jobs *j, struct span word)
{
	bool was_condition = span_is_listed("then do", word);

	if (span_is_listed("else elif", word) || span_is(j->previous, ";;"))
		j->branch = j->count;
	if (span_is_listed("fi esac", word))
		j->branch = 0;
	else if (!span_is_listed("done } exit", word))
		change(j, JOB_COUNTS,
		    j->errexit && !was_condition ? JOB_EXITS : JOB_IGNORED);
	if (j->braces == 0)
		change(j, JOB_HANDLED, JOB_IGNORED);
}

static bool
is_option(struct span token)
{
	return strchr("-+", token.at[0]) != NULL && !span_is(token, "--");
}

/* Returns whether TOKEN belongs to the options of "set". */
static bool
read_set_option(struct jobs *j, struct span token)
{
	/* TOKEN is the name behind "-o". */
	bool is_name = is_option(j->previous) && span_has(j->previous, 'o');
	struct span option = is_name ? j->previous : token;

	if (!is_option(option))
		return false;
	if (is_name ? span_is(token, "errexit") : span_has(option, 'e'))
		j->errexit = option.at[0] == '-';
	return true;
}

/* Note the builtins that decide whether a status matters. */
static void
read_builtin(struct jobs *j, struct span word)
{
	const char *next =
	    word.at + word.len + strspn(word.at + word.len, " \t");

	j->has_trap |= span_is(word, "trap");
	j->braces += span_is(word, "{") - span_is(word, "}");
	j->in_set = span_is(word, "set");
	if (span_is(word, "exit") && !span_is(j->previous, "&&")) {
		change(j, JOB_COUNTS, *next == '0' ? JOB_IGNORED : JOB_EXITS);
		change(j, JOB_HANDLED, *next == '0' ? JOB_IGNORED : JOB_EXITS);
	}
}

/* A wait in a subshell would delay the commands behind it, or change them. */
static void
note_unawaited(struct jobs *j, struct span token, int subshells)
{
	bool is_further = span_is_listed("&& || |", token) ||
			  (is_separator(j->previous) && !is_separator(token));

	for (size_t i = 0; i < j->count; i++)
		if ((is_further && j->all[i].subshells > subshells) ||
		    (i >= j->list && span_is(token, "&")))
			j->all[i].use = JOB_UNAWAITED;
}

/* A shell_visit. */
static void
read_token(void *jobs, struct span token, int subshells)
{
	struct jobs *j = jobs;

	if (strchr(" \t#)", token.at[0]) != NULL || span_is(token, "\\\n"))
		return;
	if (token.at[0] == '\n') /* with its here-documents */
		token.len = 1;
	note_unawaited(j, token, subshells - span_is(token, "("));
	if (is_separator(token))
		j->list = j->count;
	else if (is_separator(j->previous))
		read_successor(j, token);
	j->in_set = j->in_set && read_set_option(j, token);
	if (begins_command(j))
		read_builtin(j, token);
	if (span_is(token, "||"))
		change(j, JOB_COUNTS, JOB_HANDLED);
	if (span_is(token, "&>"))
		j->all[j->count++] =
		    (struct job){ .end = token.at + 1, .subshells = subshells };
	j->previous = token;
}

bool
rejoin_script(struct text *out, const char *script)
{
	/* Each job takes at least the two bytes of its operator. */
	struct jobs j = { .all = memory_zeroed(
			      strlen(script) / 2 + 1, sizeof(*j.all)),
		.previous = span_of(";") };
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
		    job->use == JOB_COUNTS || job->use == JOB_EXITS ? "" : "-");
		rest = job->end;
	}
	free(j.all);
	if (rest != script)
		text_put(out, rest);
	return rest != script;
}
