/* SPDX-License-Identifier: MIT */
/*
 * The command line of util-linux's flock(1), as of version 2.38, and --fd of
 * later versions.  It is read with getopt_long(3), because scripts rely on its
 * abbreviations.  The result is in the values of netflock's own options.
 */
#include "options/flock.h"

#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/patterns.h"
#include "base/time/duration.h"
#include "options/inner.h"

enum { VERBOSE = 256, BYTE_RANGE, DESCRIPTOR };

static const struct option words[] = {
	{ "shared", no_argument, NULL, 's' },
	{ "exclusive", no_argument, NULL, 'x' },
	{ "unlock", no_argument, NULL, 'u' },
	{ "nonblocking", no_argument, NULL, 'n' },
	{ "nb", no_argument, NULL, 'n' },
	{ "timeout", required_argument, NULL, 'w' },
	{ "wait", required_argument, NULL, 'w' },
	{ "conflict-exit-code", required_argument, NULL, 'E' },
	{ "close", no_argument, NULL, 'o' },
	{ "no-fork", no_argument, NULL, 'F' },
	{ "verbose", no_argument, NULL, VERBOSE },
	{ "fcntl", no_argument, NULL, BYTE_RANGE },
	{ "start", required_argument, NULL, BYTE_RANGE },
	{ "length", required_argument, NULL, BYTE_RANGE },
	{ "fd", required_argument, NULL, DESCRIPTOR },
	{ "help", no_argument, NULL, 'h' },
	{ "version", no_argument, NULL, 'V' },
	{ NULL, 0, NULL, 0 },
};

/* As if option ID had been given to netflock. */
static int
set(struct options *o, enum options_id id, int64_t number)
{
	o->values[id].count = 1;
	o->values[id].number = number;
	o->values[id].turn = ++o->turns;
	return 0;
}

/* A decimal number from 0 to MOST, as strtol(3) reads it; otherwise -1. */
static int
read_number(const char *text, int most)
{
	char *end;
	long number;

	errno = 0;
	number = strtol(text, &end, 10);
	if (errno != 0 || end == text || *end != '\0' || number > most)
		return -1;
	return number < 0 ? -1 : (int)number;
}

static int
read_fd(struct options *o, const char *text)
{
	o->operands.fd = read_number(text, INT_MAX);
	return o->operands.fd != -1
		   ? 0
		   : options_refuse(o, "bad file descriptor: '%.60s'", text);
}

static int
read_timeout(struct options *o, const char *text)
{
	char *end;
	double ms = strtod(text, &end) * 1000;

	/* The comparison also fails for NaN. */
	if (end == text || *end != '\0' || !(ms >= 0))
		return options_refuse(
		    o, "invalid timeout value: '%.60s'", text);
	if (ms >= (double)DURATION_MAX_MS)
		return set(o, OPTION_WAIT, -1);
	return set(o, OPTION_WAIT, (int64_t)(ms + 0.999));
}

static int
read_status(struct options *o, const char *text)
{
	int status = read_number(text, 255);

	if (status == -1)
		return options_refuse(
		    o, "invalid exit code: '%.60s' (use 0 to 255)", text);
	return set(o, OPTION_CONFLICT, status);
}

/* WORD is the element of argv in which getopt_long() found OPTION. */
static int
take(struct options *o, int option, const char *word)
{
	switch (option) {
	case 'o':
		o->flock.close = true;
		return 0;
	case 'F':
		o->flock.no_fork = true;
		return 0;
	case VERBOSE:
		o->flock.verbose = true;
		return 0;
	case 'u':
		return set(o, OPTION_UNLOCK, 1);
	case 's':
	case 'x':
	case 'e':
		o->values[OPTION_UNLOCK] = (struct options_value){ 0 };
		return set(
		    o, option == 's' ? OPTION_SHARED : OPTION_EXCLUSIVE, 1);
	case 'n':
		return set(o, OPTION_NONBLOCK, 1);
	case 'w':
		return read_timeout(o, optarg);
	case 'E':
		return read_status(o, optarg);
	case DESCRIPTOR:
		return read_fd(o, optarg);
	case BYTE_RANGE:
		o->flock.byte_range = word;
		return 0;
	case ':':
		return options_refuse(
		    o, "option '%.60s' requires a value", word);
	default:
		return options_refuse(o, "unknown option '%.60s'", word);
	}
}

/* Returns 1 for --help and --version, which end the command line. */
static int
read_options(struct options *o)
{
	set(o, OPTION_CONFLICT, 1);
	opterr = 0;
	optind = 0; /* a new scan, which begins at 1 */
	for (o->at = 1; o->at < o->call.argc; o->at = optind) {
		const char *word = o->call.argv[o->at];
		int option;

		if (o->operands.fd != -1 && options_operands_is_shell(word))
			return 0;
		option = getopt_long(
		    o->call.argc, o->call.argv, "+:sexnoFuw:E:hV", words, NULL);
		if (option == -1) {
			o->at = optind;
			return 0;
		}
		if (option == 'h' || option == 'V') {
			set(o, option == 'h' ? OPTION_HELP : OPTION_VERSION, 1);
			return 1;
		}
		if (take(o, option, word) == -1)
			return -1;
	}
	return 0;
}

/* Not close-on-exec: the command inherits it. */
int
options_flock_open(const char *file, struct failure *f)
{
	int fd = open(file, O_RDONLY | O_NOCTTY | O_CREAT, 0666);
	int status = STATUS_NOINPUT;

	if (fd == -1 && errno == EISDIR)
		fd = open(file, O_RDONLY | O_NOCTTY);
	if (fd != -1)
		return fd;
	if (errno == ENOMEM || errno == EMFILE || errno == ENFILE)
		status = STATUS_OS;
	if (errno == EROFS || errno == ENOSPC)
		status = STATUS_CANTCREAT;
	return failure_set(f, status, "cannot open lock file %.500s: %m", file);
}

static int
read_command(struct options *o)
{
	const char *shell = options_variable("SHELL");

	if (o->at == o->call.argc)
		return options_refuse(o, "--fd needs a COMMAND");
	o->operands.argv = o->call.argv + o->at;
	if (!options_operands_is_shell(o->operands.argv[0]))
		return 0;
	return options_operands_shell(o, shell);
}

static int
read_operands(struct options *o)
{
	const char *operand;

	if (o->operands.fd != -1)
		return read_command(o);
	if (o->at >= o->call.argc)
		return options_refuse(
		    o, "requires file descriptor, file or directory");
	operand = o->call.argv[o->at++];
	if (o->at == o->call.argc)
		return read_fd(o, operand);
	o->flock.file = operand;
	return read_command(o);
}

int
options_flock_read(struct options *o)
{
	int result = read_options(o);

	if (result != 0)
		return result;
	if (o->flock.no_fork && o->flock.close)
		return options_refuse(
		    o, "the --no-fork and --close options are incompatible");
	/* -n wins over -w. */
	if (options_given(o, OPTION_NONBLOCK))
		set(o, OPTION_WAIT, 0);
	/* A call with a byte range is delegated or refused, also with -u. */
	if (o->flock.byte_range != NULL)
		o->values[OPTION_UNLOCK] = (struct options_value){ 0 };
	o->flock_valid = read_operands(o) == 0;
	return o->flock_valid ? 0 : -1;
}

static int
check_open(struct options *o)
{
	if (options_descriptor_is_open(o))
		return 0;
	return failure_set(&o->failure, STATUS_DATA, "%d: %s", o->operands.fd,
	    strerror(EBADF));
}

/* Set o->flock.local.  An unlock must work without /proc. */
static int
choose_place(struct options *o)
{
	const char *file = o->flock.file;

	if (options_flag(o, OPTION_UNLOCK)) {
		o->flock.local = true;
		return file == NULL ? check_open(o) : 0;
	}
	if (!options_given(o, OPTION_FLOCK_PATHS))
		return 0;
	if (file != NULL)
		patterns_resolve(o->path, file);
	else if (check_open(o) == -1 || options_descriptor_path(o) == -1)
		return -1;
	o->flock.local =
	    !patterns_match(options_text(o, OPTION_FLOCK_PATHS), o->path);
	return 0;
}

int
options_flock_choose(struct options *o)
{
	o->flock.wrapped = options_variable("NETFLOCK_WRAPPED") != NULL;
	if (choose_place(o) == -1)
		return -1;
	if (o->flock.local)
		return 0;
	if (o->flock.byte_range != NULL)
		return options_refuse(o,
		    "option '%.60s' is not supported: netflock has no fcntl or "
		    "byte-range locks; leave this path out of flock-paths",
		    o->flock.byte_range);
	if (o->flock.file != NULL)
		o->operands.fd = options_flock_open(o->flock.file, &o->failure);
	return o->operands.fd != -1 ? 0 : -1;
}

int
options_flock_name(struct options *o)
{
	if (check_open(o) == -1 ||
	    options_descriptor_name(o, STATUS_DATA) == -1)
		return -1;
	return options_operands_check_name(o, o->operands.name);
}

bool
options_flock_fall_back(struct options *o, int status)
{
	if (!o->flock_valid || o->flock.file != NULL ||
	    o->flock.byte_range != NULL)
		return false;
	o->flock.local = true;
	o->flock.failed = status;
	return !options_flag(o, OPTION_UNLOCK);
}

const struct options_flock *
options_flock(const struct options *o)
{
	return &o->flock;
}
