/* SPDX-License-Identifier: MIT */
#include "base/os/ampersand.h"

#include <errno.h>
#include <spawn.h>
#include <stdbool.h>
#include <string.h>
#include <sys/wait.h>

#include "base/text/span.h"

#define NESTING_MAX 32

#define WARNING(arrow)                                                      \
	"sh reads '&" arrow "' as '&' and '" arrow "', so the job runs in " \
	"the background and is not protected: write '" arrow "FILE 2>&1'"

struct scanner {
	const char *script, *at;
	char closers[NESTING_MAX + 1]; /* of the open quotes; [0] is NUL */
	size_t depth;
	bool has_document; /* the next line begins a here-document */
};

static bool
is_at(const struct scanner *s, const char *operators)
{
	return span_is_listed(
	    operators, (struct span){ s->at, strnlen(s->at, 2) });
}

/* Move to the last byte of a token outside of quotes.  False: that is "&>". */
static bool
pass_code(struct scanner *s)
{
	bool begins_word =
	    s->at == s->script || strchr(" \t\n;&|()", s->at[-1]) != NULL;

	s->has_document |= is_at(s, "<<");
	if (*s->at == '(')
		s->closers[++s->depth] = ')';
	else if (*s->at == '#' && begins_word)
		s->at += strcspn(s->at, "\n") - 1;
	else if (*s->at == '\n' && s->has_document)
		s->at += strlen(s->at) - 1;
	else if (is_at(s, "&&"))
		s->at++;
	else
		return !is_at(s, "&>");
	return true;
}

const char *
ampersand_find(const char *script)
{
	struct scanner s = { .script = script, .at = script };

	for (; *s.at != '\0' && s.depth < NESTING_MAX; s.at++) {
		char closer = s.closers[s.depth];

		if (*s.at == closer)
			s.depth--;
		else if (closer == '\'')
			continue;
		else if (*s.at == '\\')
			s.at += s.at[1] != '\0';
		else if (is_at(&s, "$( ${"))
			s.closers[++s.depth] = *++s.at == '(' ? ')' : '}';
		else if (closer != '"' && (*s.at == '"' || *s.at == '\''))
			s.closers[++s.depth] = *s.at;
		else if (closer != '"' && closer != '}' && !pass_code(&s))
			return s.at;
	}
	return NULL;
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

const char *
ampersand_warning(const char *shell, const char *script)
{
	const char *found = ampersand_find(script);
	bool is_suspect = span_is_listed(
	    "/bin/sh /usr/bin/sh /bin/dash /usr/bin/dash", span_of(shell));

	if (found == NULL || !is_suspect || !splits(shell))
		return NULL;
	return found[2] == '>' ? WARNING(">>") : WARNING(">");
}
