/* SPDX-License-Identifier: MIT */
/*
 * The lock "job" and an operator, of a backend that talks to servers.h.
 * Unless a test says otherwise, the ttl is 30 s and the I/O timeout is 2 s.
 *
 * Steps of use: fresh(), open_lock() or open_operator(), any number of times;
 * TEST() closes what is left, and checks that all of it was freed.
 */
#ifndef FIXTURE_H
#define FIXTURE_H

#include "base/text/text.h"
#include "lock/backend.h"
#include "lock/operator.h"

#include "servers.h"
#include "snapshot_text.h"

#define LEASE_MS 29698 /* the ttl less the drift */

struct lock_request want; /* for open_lock() */
struct lock *lock;
struct lock_outcome out; /* of the last operation */
struct operator admin;
struct failure why;  /* of the operator's last call */
struct text visited; /* by list(): "a data(b,1) " */

/* Close the lock and the operator; reset the servers, the clock and WANT. */
void fresh(const struct lock_backend *backend, int servers);
int close_fixture(void **state);
void open_lock(void);
/* One operation, with an I/O timeout as its deadline. */
enum result run(enum lock_operation operation);
/* Sleep until the lock has an event, at most until MS.  Returns the time. */
int64_t next_event(int64_t ms);
void open_operator(void);
/* The snapshot of "job" as text, or the failure as "STATUS: TEXT". */
const char *inspect(void);
/* Walk until the lock "stop" is found. */
enum result list(const char *match);
const char *failure_text(const struct failure *f);
/* TEXT with "#1" for the first random token of the test, and so on. */
const char *number_tokens(const char *text);
/*
 * The requests since the last call of either: in full, or by their names.  With
 * several servers these follow each name: "key_acquire:123 goodbye:2".
 */
const char *sent(void);
const char *commands(void);
/* The latest request that begins with PREFIX. */
#define last(prefix) text_string(&server_last(prefix)->line)
#define begins(text, prefix) (strncmp(text, prefix, strlen(prefix)) == 0)

#define assert_run(operation, result) assert_int_equal(run(operation), result)
#define assert_failure(f, text) assert_string_equal(failure_text(f), text)
#define assert_sent(text) assert_string_equal(sent(), text)
#define assert_commands(text) assert_string_equal(commands(), text)

static struct text tokens_seen;

int
close_fixture(void **state)
{
	(void)state;
	lock_free(lock);
	lock = NULL;
	operator_close(&admin);
	admin = (struct operator){.backend = NULL };
	text_free(&visited);
	text_free(&tokens_seen);
	return servers_are_unused() ? 0 : -1;
}

void
fresh(const struct lock_backend *backend, int servers)
{
	static const struct owner owner = {
		.user = "ann", .host = "web1", .pid = "42", .command = "backup"
	};

	assert_int_equal(close_fixture(NULL), 0);
	servers_reset(servers);
	RULES({ .to = "SUBSCRIBE", .reply = SUBSCRIBED },
	    { .to = "CLIENT ID", .reply = "7" },
	    { .to = "TYPE", .reply = "+none", .quiet = true });
	want = (struct lock_request){ .backend = backend,
		.name = "job",
		.chain = "",
		.owner = &owner,
		.renewed = true,
		.limit = 1,
		.poll_ms = -1,
		.signal_ms = 1000 };
	terms_init(&want.terms, 30000, -1, -1);
}

void
open_lock(void)
{
	lock = lock_new(&want, &settings, NULL);
	assert_non_null(lock);
}

enum result
run(enum lock_operation operation)
{
	const struct lock_call call = { .operation = operation,
		.deadline =
		    clock_now + (operation == LOCK_HEAR ? 0 : want.terms.io) };
	enum result result = lock_do(lock, &call, &out);

	server_pass(0); /* the servers receive what it has not waited for */
	return result;
}

int64_t
next_event(int64_t ms)
{
	(void)lock_sleep(lock, AT(ms), true);
	return elapsed_ms();
}

void
open_operator(void)
{
	admin.backend = want.backend;
	admin.signal_ms = 700;
	operator_open(&admin, &settings);
	operator_interrupt(&admin, INTERRUPT_FD);
	admin.deadline = deadline_after_ms(IO_MS);
	why = (struct failure){ .status = 0 };
}

const char *
failure_text(const struct failure *f)
{
	static char text[sizeof(f->text) + 16];

	snprintf(text, sizeof(text), "%d: %s", f->status, f->text);
	return text;
}

const char *
inspect(void)
{
	struct snapshot in;
	enum result result =
	    admin.backend->operator->inspect(&admin, "job", 10, &in, &why);
	const char *text;

	if (result != RESULT_OK)
		return result == RESULT_INTERRUPTED ? "interrupted"
						    : failure_text(&why);
	assert_string_equal(in.name, "job");
	text = snapshot_as_text(&in);
	snapshot_free(&in);
	return text;
}

static bool
note_lock(void *arg, const struct snapshot *in)
{
	text_format(arg, "%.8s ", in->name);
	return strcmp(in->name, "stop") != 0;
}

static void
note_skip(void *arg, const char *name, size_t len, enum operator_skip reason)
{
	static const char *const reasons[] = { [OPERATOR_SKIP_TOKEN] = "token",
		[OPERATOR_SKIP_DATA] = "data",
		[OPERATOR_SKIP_NAME] = "name" };

	text_format(arg, "%s(%.8s,%zu) ", reasons[reason], name, len);
}

enum result
list(const char *match)
{
	struct operator_walk walk = { .match = match,
		.exact = true,
		.found = note_lock,
		.skipped = note_skip,
		.arg = &visited };

	text_empty(&visited);
	return operator_list(&admin, &walk, &why);
}

const char *
number_tokens(const char *text)
{
	static struct text result;
	const size_t len = TOKEN_SIZE - 1;

	text_empty(&result);
	while (*text != '\0') {
		size_t at = 0;

		if (strspn(text, "0123456789abcdef") != len) {
			text_add(&result, text++, 1);
			continue;
		}
		while (at < tokens_seen.len &&
		       memcmp(tokens_seen.data + at, text, len) != 0)
			at += len;
		if (at == tokens_seen.len)
			text_add(&tokens_seen, text, len);
		text_format(&result, "#%zu", at / len + 1);
		text += len;
	}
	return text_string(&result);
}

const char *
sent(void)
{
	return number_tokens(server_requests(ANY_SERVER));
}

/* A goodbye is a script by its sha1, and at once by its source. */
static bool
is_goodbye(const struct request *r)
{
	return r + 1 < server.log + server.log_count && r[1].link == r->link &&
	       begins(r[1].line.data, "EVAL ") &&
	       strcmp(r[1].line.data + strlen("EVAL "), r->line.data) == 0;
}

const char *
commands(void)
{
	static struct text all;
	bool several = urls[0].next != nullptr;
	char previous[32] = "", name[32];

	server_pass(0);
	text_empty(&all);
	while (server.reported < server.log_count) {
		const struct request *r = &server.log[server.reported++];
		const char *line = is_goodbye(r) ? "goodbye" : r->line.data;

		server.reported += is_goodbye(r);
		if (r->quiet)
			continue;
		snprintf(
		    name, sizeof(name), "%.*s", (int)strcspn(line, " ("), line);
		if (!several || strcmp(name, previous) != 0)
			text_format(&all, "%s%s%s", all.len > 0 ? " " : "",
			    name, several ? ":" : "");
		if (several)
			text_format(&all, "%d", r->port);
		memcpy(previous, name, sizeof(name));
	}
	return text_string(&all);
}

#endif
