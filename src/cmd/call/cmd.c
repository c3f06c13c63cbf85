/* SPDX-License-Identifier: MIT */
#include "cmd/call/cmd.h"

#include <fnmatch.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "base/caller.h"
#include "base/error/failure.h"
#include "base/error/limits.h"
#include "base/message.h"
#include "base/owner.h"
#include "lock/backend.h"
#include "lock/operator.h"

void
cmd_ignore_write_signals(void)
{
	signal(SIGPIPE, SIG_IGN);
	signal(SIGXFSZ, SIG_IGN);
}

int
cmd_fail(const char *name, const struct failure *f)
{
	message_error(name, "%s", f->text);
	return f->status;
}

const char *
cmd_advise_match(char dst[static ADVICE_SIZE], const struct connection *server,
    const char *glob)
{
	struct text words = { 0 };

	text_put(&words, "reset-all --match");
	advice_add_word(&words, glob, "GLOB");
	advice_command(dst, server, text_string(&words), NULL);
	text_free(&words);
	return dst;
}

bool
cmd_name_fits(const struct lock_backend *backend, const char *name)
{
	return strlen(name) <= LIMIT_NAME &&
	       (backend->unfit == NULL || backend->unfit(name) == NULL);
}

bool
cmd_is_glob(const char *name)
{
	return strpbrk(name, "*?[") != NULL;
}

bool
cmd_is_surely_glob(const char *name)
{
	static const char *const forms[] = { "*[*?]*", "[[]*]*",
		"*[/:._-][[]*]*", "*[[]?-?]*" };

	for (size_t i = 0; i < sizeof(forms) / sizeof(*forms); i++) {
		if (fnmatch(forms[i], name, 0) == 0)
			return true;
	}
	return false;
}

/* Glob characters mean bytes: we have no locale. */
bool
cmd_matches(const char *glob, const char *name, size_t len)
{
	return glob == NULL ||
	       (strlen(name) == len && fnmatch(glob, name, 0) == 0);
}

char *
cmd_by(char *dst, size_t size, const struct caller *caller)
{
	struct owner me;

	owner_self(&me, caller->login, NULL, NULL);
	snprintf(dst, size, "%s@%s", me.user, me.host);
	return dst;
}

int
cmd_refuse_key(const char *name, struct span key,
    struct span type, const char *what)
{
	message_error(name, "key '%.*s' is a %.*s, not a %s of this version of "
	    "netflock",
	    SPAN_ARGS(key), SPAN_ARGS(type), what);
	return STATUS_CONFIG;
}

void
cmd_count_skipped(size_t counts[static OPERATOR_SKIPS], const char *name,
    enum operator_skip why)
{
	counts[why]++;
	if (why == OPERATOR_SKIP_TOKEN)
		message_note(name, "skipped: it has a chosen token, or data");
}

void
cmd_warn_skipped(const size_t counts[static OPERATOR_SKIPS])
{
	static const char *const reasons[] = {
		[OPERATOR_SKIP_TOKEN] = ("with a chosen token or data (use the "
					 "exact name for such a lock; -v lists "
					 "the names)"),
		[OPERATOR_SKIP_DATA] = "with data",
		[OPERATOR_SKIP_NAME] = "with a name that no lock can have",
	};
	struct text why = { 0 };
	size_t total = 0;

	for (int i = 0; i < OPERATOR_SKIPS; i++) {
		if (counts[i] > 0)
			text_format(&why, "%s%zu %s", total > 0 ? ", " : "",
			    counts[i], reasons[i]);
		total += counts[i];
	}
	if (total > 0)
		message_say(MESSAGE_WARNING, NULL,
		    "skipped %zu matching key%s: %s", total,
		    total == 1 ? "" : "s", text_string(&why));
	text_free(&why);
}

int
cmd_refuse_untold(const char *name)
{
	message_error(name,
	    "held by a netflock whose token is not known: it could not set "
	    "the file's extended attribute");
	return STATUS_UNAVAILABLE;
}
