/* SPDX-License-Identifier: MIT */
#include "crontab/home.h"

#include <errno.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error/failure.h"
#include "base/os/proc.h"

bool
home_is_container_loop(void)
{
	char words[4096];
	ssize_t len = proc_read("1/cmdline", words, sizeof(words));

	return len > 0 &&
	       memmem(words, (size_t)len, "--loop", strlen("--loop")) &&
	       memmem(words, (size_t)len, "--crontab", strlen("--crontab"));
}

/* "sudo -E", setpriv and "su -m" keep the HOME of the user who calls them. */
static bool
is_of_another_user(const char *home)
{
	const struct passwd *owner;
	struct stat given, owners;

	if (stat(home, &given) == -1)
		return errno == EACCES;
	if (given.st_uid == geteuid())
		return false;
	owner = getpwuid(given.st_uid);
	return owner != nullptr && stat(owner->pw_dir, &owners) == 0 &&
	       owners.st_dev == given.st_dev && owners.st_ino == given.st_ino;
}

/* Returns NULL if the user has no home. */
static const char *
find_home(const char *inherited)
{
	const struct passwd *user;

	if (inherited != nullptr && *inherited == '/' &&
	    !is_of_another_user(inherited))
		return inherited;
	user = getpwuid(geteuid());
	return user != nullptr && *user->pw_dir == '/' ? user->pw_dir : nullptr;
}

static void
copy_variables(struct variables *v, struct variable *last)
{
	char **entries = variables_list(last);

	for (size_t i = 0; entries[i] != nullptr; i++) {
		struct span value;
		struct span name = span_until(span_of(entries[i]), "=", &value);

		variables_set(v, name, span_from(value, 1));
	}
	free(entries);
}

int
home_set(struct variables *v, struct variable *last, const char *inherited,
    struct failure *f)
{
	const char *assigned = variables_find(last, "HOME");
	const char *own = assigned != nullptr ? assigned : "";
	const char *base = *own == '/' ? "" : find_home(inherited);
	bool is_relative = *own != '/' && *own != '\0';
	char home[2 * PATH_MAX];

	if (base == nullptr)
		return failure_set(f, STATUS_NOEXEC,
		    "user %u has no home directory (set HOME to the directory "
		    "of the passes)",
		    (unsigned)geteuid());
	snprintf(
	    home, sizeof(home), "%s%s%s", base, is_relative ? "/" : "", own);
	copy_variables(v, last);
	variables_set(v, span_of("HOME"), span_of(home));
	return 0;
}
