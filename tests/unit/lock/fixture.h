/* SPDX-License-Identifier: MIT */
/*
 * The lock "job" and an operator, of a backend that talks to fake_server.h.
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
#include "redis/topology/nodes.h"

#include "fake_session.h"
#include "snapshot_text.h"

#define IO_MS 2000
#define LEASE_MS 29698 /* the ttl less the drift */

struct lock_request want; /* for open_lock() */
struct lock *lock;
struct lock_outcome out; /* of the last operation */
struct operator admin;
struct failure why;  /* of the operator's last call */
struct text visited; /* by list(): "a data(b,1) " */

/* Close the lock and the operator, and reset the servers, the clock and WANT.
 */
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

#define assert_run(operation, result) assert_int_equal(run(operation), result)
#define assert_failure(f, text) assert_string_equal(failure_text(f), text)

int
close_fixture(void **state)
{
	int left = 0;

	(void)state;
	lock_free(lock);
	lock = NULL;
	operator_close(&admin);
	admin = (struct operator){.backend = NULL };
	text_free(&visited);
	for (int i = 0; i < fake.session_count; i++)
		left += !fake.sessions[i].freed;
	left += fake_replies;
	fake.session_count = fake_replies = 0;
	return left > 0 ? -1 : 0;
}

void
fresh(const struct lock_backend *backend, int servers)
{
	static const struct owner owner = {
		.user = "ann", .host = "web1", .pid = "42", .command = "backup"
	};

	assert_int_equal(close_fixture(NULL), 0);
	fake_reset(servers);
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

static const struct session_settings fixture_settings = { .url = fake.urls,
	.client_name = "netflock",
	.connect_ns = 5000 * DEADLINE_MS,
	.attempt_ns = IO_MS * DEADLINE_MS };

void
open_lock(void)
{
	lock = lock_new(&want, &fixture_settings, NULL);
	assert_non_null(lock);
}

enum result
run(enum lock_operation operation)
{
	const struct lock_call call = { .operation = operation,
		.deadline =
		    clock_now + (operation == LOCK_HEAR ? 0 : want.terms.io) };

	return lock_do(lock, &call, &out);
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
	operator_open(&admin, &fixture_settings);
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

/* ------------------------------------------------------------------ */
/* The topology: no server is a cluster. */

enum result
reshard_observe(struct reshard *r, struct session *s, int64_t deadline,
    struct nodes **nodes, struct failure *f)
{
	static struct nodes one = { .count = 1 };

	(void)r, (void)s, (void)deadline, (void)f;
	*nodes = &one;
	return RESULT_OK;
}

int64_t
reshard_passes(const struct reshard *r)
{
	(void)r;
	return 1;
}

enum result
nodes_go(
    struct session *s, const struct nodes *nodes, size_t n, struct failure *f)
{
	(void)s, (void)nodes, (void)n, (void)f;
	return RESULT_OK;
}

void
nodes_free(struct nodes *nodes)
{
	(void)nodes;
}

#endif
