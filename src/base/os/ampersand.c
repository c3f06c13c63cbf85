/* SPDX-License-Identifier: MIT */
#include "base/os/ampersand.h"

#include <errno.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "base/error/failure.h"
#include "base/os/search.h"
#include "base/text/patterns.h"
#include "base/text/programs.h"
#include "base/text/shell.h"
#include "base/text/span.h"

#define SYSTEM_SHELLS "/bin/sh /usr/bin/sh /bin/dash /usr/bin/dash"

static bool
is_system_shell(const char *path)
{
	char resolved[PATH_MAX];

	patterns_resolve(resolved, path);
	return span_is_listed(SYSTEM_SHELLS, span_of(path)) ||
	       span_is_listed(SYSTEM_SHELLS, span_of(resolved));
}

/* To such a shell, an '&' without a command before it is a syntax error. */
static bool
splits(const char *shell)
{
	static char name[] = "sh", option[] = "-c",
		    test[] = "eval 'if false; then &>x; fi' 2>&-";
	char *argv[] = { name, option, test, NULL }, *environment[] = { NULL };
	int status = 0;
	pid_t pid;

	if (posix_spawn(&pid, shell, NULL, NULL, argv, environment) != 0)
		return false;
	while (waitpid(pid, &status, 0) == -1 && errno == EINTR)
		continue;
	return WIFEXITED(status) && WEXITSTATUS(status) != 0;
}

struct check {
	const char *search;
	const char *arrow; /* of the first "&>" that is split; or NULL */
};

/* A shell_visit. */
static void
note_background(void *found, struct span token, int)
{
	*(bool *)found |= span_is(token, "&");
}

/* A programs_visit.  An inner shell may be in the background on purpose. */
static bool
examine(void *arg, const char *shell, const char *script)
{
	struct check *c = arg;
	const char *arrow =
	    c->arrow == NULL ? shell_find_ampersand(script) : NULL;
	char *path =
	    arrow != NULL ? search_program(shell, c->search, NULL) : NULL;
	bool has_background = false;

	if (path != NULL && is_system_shell(path) && splits(path))
		c->arrow = arrow;
	free(path);
	return strstr(script, "&>") != NULL &&
	       shell_each_token(script, note_background, &has_background) &&
	       !has_background;
}

int
ampersand_check(char *const *argv, const char *search, struct failure *f)
{
	struct check c = { .search = search };
	const char *script = shell_script(argv);

	/* The program may be a link to sh under another name. */
	if (script != NULL)
		(void)examine(&c, argv[0], script);
	programs_each_shell(argv, examine, &c);
	if (c.arrow == NULL)
		return 0;
	return failure_set(f, STATUS_NOEXEC,
	    "cannot run the command: sh reads '&%s' as '&' and '%s', and would "
	    "put the job into the background; write '%sFILE 2>&1'",
	    c.arrow, c.arrow, c.arrow);
}
