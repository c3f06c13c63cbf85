/* SPDX-License-Identifier: MIT */
/*
 * Replace the passwords in a command line with "***", before it is stored or
 * shown.  They are found by their context:
 *
 *     scheme://user:PASSWORD@host
 *     --password=VALUE  --api-key VALUE  DB_SECRET=VALUE  ?token=VALUE
 *     Authorization: VALUE  "password": VALUE
 *     mysql -pVALUE  curl -u user:VALUE   and other programs that mask.c lists
 *
 * Each form is also found inside a longer argument, such as that of "sh -c".
 * Where the end of a value is ambiguous, more is masked rather than less.
 *
 * The tables in mask.c may change.  Stored job names depend on the code, so a
 * new rule must be enabled by a table member: see crontab/parse/frozen.h.
 */
#ifndef MASK_H
#define MASK_H

#include <stdbool.h>
#include <stddef.h>

/* Options that take a password only in certain programs. */
struct mask_program {
	const char *names; /* a final '*' matches any rest */
	const char *options;
	char after_user; /* the value is a user, this byte and the password */
	bool attached_only; /* the next argument is not its value */
	const char *until; /* programs that it starts, with their own options */
};

/* What counts as a secret.  Each string is a list of words. */
struct mask_tables {
	/*
	 * The value of a name is masked if the name has a secret part and no
	 * harmless part.  Names are compared in the form "^-api-key-$".
	 */
	const char *secret_parts, *harmless_parts;
	const char *headers; /* in lower case; they need no blank after ':' */
	const char *password_schemes; /* a URL's lone user is a password */
	const char *token_schemes;    /* the same, but only if it is long */
	const struct mask_program *programs;
	size_t program_count;	      /* at most 32 */
	const char *harmless_options; /* as in "find /backup/mysql -print" */
};

/*
 * TEXT has LEN bytes and then a NUL.  NULs separate its arguments, as in
 * /proc/PID/cmdline, and become blanks.  The result is cut to fit the SIZE
 * bytes of DST after it has been masked.  Returns DST.
 */
char *mask_secrets(char *dst, size_t size, const char *text, size_t len);
/* The same for a shell command alone. */
char *mask_script(char *dst, size_t size, const char *text);
/* The same with TABLES instead of those for display. */
char *mask_script_with(
    const struct mask_tables *tables, char *dst, size_t size, const char *text);

#endif
