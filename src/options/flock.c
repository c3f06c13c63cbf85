/* SPDX-License-Identifier: MIT */
/*
 * The command line of util-linux's flock(1), as of version 2.38, and --fd of
 * later versions.  It is read with getopt_long(3), because scripts rely on its
 * abbreviations.  The result is the descriptor form.
 */
#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <stdlib.h>

#include "base/duration.h"
#include "base/patterns.h"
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
set(struct options_memory *m, enum options_id id, int64_t number)
{
	m->values[id].count = 1;
	m->values[id].number = number;
	m->values[id].turn = ++m->turns;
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
read_fd(struct options *o, struct options_memory *m, const char *text)
{
	o->fd = read_number(text, INT_MAX);
	return o->fd != -1
		   ? 0
		   : options_refuse(m, "bad file descriptor: '%.60s'", text);
}

static int
read_timeout(struct options_memory *m, const char *text)
{
	char *end;
	double ms = strtod(text, &end) * 1000;

	/* The comparison also fails for NaN. */
	if (end == text || *end != '\0' || !(ms >= 0))
		return options_refuse(
		    m, "invalid timeout value: '%.60s'", text);
	if (ms >= (double)DURATION_MAX_MS)
		return set(m, OPTION_WAIT, -1);
	return set(m, OPTION_WAIT, (int64_t)(ms + 0.999));
}

static int
read_status(struct options_memory *m, const char *text)
{
	int status = read_number(text, 255);

	if (status == -1)
		return options_refuse(
		    m, "invalid exit code: '%.60s' (use 0 to 255)", text);
	return set(m, OPTION_CONFLICT, status);
}

/* WORD is the element of argv in which getopt_long() found OPTION. */
static int
take(struct options *o, struct options_memory *m, int option, const char *word)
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
		return set(m, OPTION_UNLOCK, 1);
	case 's':
	case 'x':
	case 'e':
		m->values[OPTION_UNLOCK] = (struct options_value){ 0 };
		o->limit = option != 's';
		return set(
		    m, option == 's' ? OPTION_SHARED : OPTION_EXCLUSIVE, 1);
	case 'n':
		return set(m, OPTION_NONBLOCK, 1);
	case 'w':
		return read_timeout(m, optarg);
	case 'E':
		return read_status(m, optarg);
	case DESCRIPTOR:
		return read_fd(o, m, optarg);
	case BYTE_RANGE:
		o->flock.byte_range = word;
		return 0;
	case ':':
		return options_refuse(
		    m, "option '%.60s' requires a value", word);
	default:
		return options_refuse(m, "unknown option '%.60s'", word);
	}
}

/* Returns 1 for --help and --version, which end the command line. */
static int
read_options(struct options *o, struct options_memory *m)
{
	set(m, OPTION_CONFLICT, 1);
	o->limit = 1;
	opterr = 0;
	optind = 0; /* a new scan, which begins at 1 */
	for (m->at = 1; m->at < m->argc; m->at = optind) {
		const char *word = m->argv[m->at];
		int option;

		if (o->fd != -1 && options_words_is_shell(word))
			return 0;
		option = getopt_long(
		    m->argc, m->argv, "+:sexnoFuw:E:hV", words, NULL);
		if (option == -1) {
			m->at = optind;
			return 0;
		}
		if (option == 'h' || option == 'V') {
			o->show = option == 'h' ? OPTIONS_SHOW_HELP
						: OPTIONS_SHOW_VERSION;
			o->fd = -1;
			return 1;
		}
		if (take(o, m, option, word) == -1)
			return -1;
	}
	return 0;
}

/* Not close-on-exec: the command inherits it. */
int
options_flock_open(struct options *o, struct failure *f)
{
	const char *path = o->flock.file;
	int status = STATUS_NOINPUT;

	o->fd = open(path, O_RDONLY | O_NOCTTY | O_CREAT, 0666);
	if (o->fd == -1 && errno == EISDIR)
		o->fd = open(path, O_RDONLY | O_NOCTTY);
	if (o->fd != -1)
		return 0;
	if (errno == ENOMEM || errno == EMFILE || errno == ENFILE)
		status = STATUS_OS;
	if (errno == EROFS || errno == ENOSPC)
		status = STATUS_CANTCREAT;
	return failure_set(f, status, "cannot open lock file %.500s: %m", path);
}

static int
read_command(struct options *o, struct options_memory *m)
{
	const char *shell = options_variable("SHELL");

	if (m->at == m->argc)
		return options_refuse(m, "--fd needs a COMMAND");
	o->argv = m->argv + m->at;
	if (!options_words_is_shell(o->argv[0]))
		return 0;
	return options_words_shell(o, m, shell);
}

static int
read_operands(struct options *o, struct options_memory *m)
{
	const char *operand;

	if (o->fd != -1)
		return read_command(o, m);
	if (m->at >= m->argc)
		return options_refuse(
		    m, "requires file descriptor, file or directory");
	operand = m->argv[m->at++];
	if (m->at == m->argc)
		return read_fd(o, m, operand);
	o->flock.file = operand;
	return read_command(o, m);
}

int
options_flock_read(struct options *o, struct options_memory *m)
{
	int result = read_options(o, m);

	if (result != 0)
		return result;
	if (o->flock.no_fork && o->flock.close)
		return options_refuse(
		    m, "the --no-fork and --close options are incompatible");
	/* -n wins over -w. */
	if (options_given(m, OPTION_NONBLOCK))
		set(m, OPTION_WAIT, 0);
	/* A call with a byte range is delegated or refused, also with -u. */
	if (o->flock.byte_range != NULL)
		m->values[OPTION_UNLOCK] = (struct options_value){ 0 };
	o->flock.argv = m->argv;
	m->flock_valid = read_operands(o, m) == 0;
	return m->flock_valid ? 0 : -1;
}

int
options_flock_choose(struct options *o, struct options_memory *m)
{
	bool selective = options_given(m, OPTION_FLOCK_PATHS);

	if (o->flock.file == NULL && (selective || o->unlock) &&
	    options_descriptor_path(o, m) == -1)
		return -1;
	if (o->flock.file != NULL && selective)
		patterns_resolve(m->path, o->flock.file);
	o->flock.local =
	    o->unlock ||
	    (selective && !patterns_match(o->flock.paths, m->path));
	o->flock.wrapped = options_variable("NETFLOCK_WRAPPED") != NULL;
	if (o->flock.local)
		return 0;
	if (o->flock.byte_range == NULL)
		return o->flock.file != NULL
			   ? options_flock_open(o, &m->failure)
			   : 0;
	return options_refuse(m,
	    "option '%.60s' is not supported: netflock has no fcntl or "
	    "byte-range locks; leave this path out of flock-paths",
	    o->flock.byte_range);
}

bool
options_flock_fall_back(struct options *o, struct options_memory *m, int status)
{
	if (!m->flock_valid || o->flock.file != NULL ||
	    o->flock.byte_range != NULL)
		return false;
	options_values_take(o, m);
	o->flock.local = true;
	o->flock.failed = status;
	return !o->unlock;
}
