/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=connection limit=120 */
/*
 * Sessions that hear whatever the input says.  The transport is here instead
 * of sockets, so that pieces, ends and time-outs come where the input wants
 * them.
 */
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "base/time/deadline.h"
#include "base/error/failure.h"
#include "fuzz.h"
#include "redis/session/session_inner.h"
#include "redis/url/url.h"

/* No session has more of the server's bytes in memory than this. */
#define HELD_MOST (4 * SESSION_CAP)

static struct fuzz_input said; /* by the server */
static uint8_t piece;	       /* how much at a time */
static bool stalls, is_open, dawdles;
static unsigned calls;
static struct session *hearing; /* its time is over when nothing comes */

void
transport_finish(struct transport *t)
{
	(void)t;
}

enum result
transport_open(struct transport *t, struct locator *locator, int64_t deadline,
    struct failure *f)
{
	static bool knocked;

	(void)t;
	(void)deadline;
	(void)f;
	REQUIRE(locator != NULL);
	knocked = dawdles && !knocked;
	is_open = !knocked;
	return is_open ? RESULT_OK : RESULT_PENDING;
}

void
transport_shut(struct transport *t)
{
	(void)t;
	is_open = false;
}

int64_t
transport_watch(const struct transport *t, struct pollfd *fd)
{
	(void)t;
	*fd = (struct pollfd){ .fd = is_open ? 0 : -1 };
	return 0;
}

bool
transport_pending(const struct transport *t)
{
	(void)t;
	return said.size > 0 && (piece & 1) != 0;
}

enum result
transport_send(struct transport *t, const void *buf, size_t len, size_t *sent)
{
	(void)t;
	REQUIRE(is_open && buf != NULL && len > 0);
	*sent = dawdles && len > 1 ? len / 2 : len;
	return *sent == len ? RESULT_OK : RESULT_PENDING;
}

enum result
transport_recv(struct transport *t, void *buf, size_t size, size_t *len,
    struct failure *f)
{
	size_t n = piece + (size_t)1;

	(void)t;
	(void)f;
	REQUIRE(is_open && size > 0);
	calls++;
	if (said.size == 0 && stalls)
		hearing->deadline = 0;
	if (said.size == 0)
		return stalls ? RESULT_PENDING : RESULT_BROKEN;
	n = n < size ? n : size;
	n = n < said.size ? n : said.size;
	memcpy(buf, said.data, n);
	said.data += n;
	said.size -= n;
	*len = n;
	return RESULT_OK;
}

/* ------------------------------------------------------------------ */

static void
hear_batch(void *arg, size_t i, struct reply *reply)
{
	(void)arg;
	(void)i;
	REQUIRE(reply != NULL && reply_kind(reply) != REPLY_ERROR);
	reply_free(reply);
}

static void
settled(enum result r, const struct reply *reply, struct failure *f)
{
	REQUIRE((unsigned)r <= RESULT_INTERRUPTED);
	if (r == RESULT_OK)
		REQUIRE(reply != NULL && reply_kind(reply) != REPLY_ERROR);
	else if (r != RESULT_INTERRUPTED)
		REQUIRE(f->text[0] != '\0' && f->status > 0);
}

/* But for the last one, of four, all of WORDS are keys. */
static enum result
call(struct session *s, enum session_kind kind, const struct script *script,
    size_t n, const char *const *words, struct reply **reply, struct failure *f)
{
	return session_call(s,
	    &(struct session_request){ .kind = kind,
		.script = script,
		.nkeys = 3,
		.argc = n,
		.argv = words,
		.deadline = kind == SESSION_GOODBYE ? deadline_now()
						    : DEADLINE_NEVER },
	    reply, f);
}

static void
one_call(struct session *s, uint8_t what)
{
	static const char *const words[] = { "k", "k:queue", "k:waiters", "v" };
	static const struct script script = { "x", "return 1", "0123" };
	struct session_batch batch = { .script = &script,
		.nkeys = 3,
		.argc = 1,
		.argv = words,
		.count = 4,
		.each = hear_batch };
	struct reply *reply = NULL;
	struct failure f = { .status = 0 };
	enum result r;
	char text[16];
	int n;

	switch (what % 5) {
	case 0:
		r = call(s, SESSION_CALL, NULL, 2, words, &reply, &f);
		settled(r, reply, &f);
		break;
	case 1:
		r = call(s, SESSION_CALL, &script, 4, words, &reply, &f);
		settled(r, reply, &f);
		if (r != RESULT_OK && reply != NULL) {
			REQUIRE(s->state == SESSION_UNFIT);
			reply_free(reply);
			reply = NULL;
			(void)call(s, SESSION_UNDO, &script, 4, words, &reply, &f);
		}
		break;
	case 2:
		r = session_many(s, &batch, DEADLINE_NEVER, &f);
		REQUIRE((unsigned)r <= RESULT_INTERRUPTED);
		break;
	case 3:
		(void)call(s, SESSION_GOODBYE, &script, 4, words, &reply, &f);
		REQUIRE(!is_open);
		break;
	default:
		r = call(s, SESSION_SUBSCRIBE, NULL, 1, words, &reply, &f);
		while (r == RESULT_OK &&
		    (n = session_message(s, text, sizeof(text))) == 1)
			REQUIRE(memchr(text, '\0', sizeof(text)) != NULL);
	}
	reply_free(reply);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct url url = { .host = "h" };
	struct session_settings settings = { .url = &url };
	struct session *s;
	struct pollfd fd;
	uint8_t how, count;

	said = (struct fuzz_input){ data, size };
	how = fuzz_byte(&said);
	piece = fuzz_byte(&said);
	count = fuzz_byte(&said) % 6;
	stalls = how & 1;
	calls = 0;
	if (how & 2)
		settings.client_name = "netflock";
	url.login.password = how & 4 ? "password" : NULL;
	url.db = how & 8 ? 3 : 0;
	dawdles = how & 32;
	s = hearing = session_new(&settings);
	if (s == NULL)
		return 0;
	if (how & 16)
		session_cap(s, 256);
	for (uint8_t i = 0; i <= count; i++) {
		one_call(s, fuzz_byte(&said));
		REQUIRE(s->in.size <= HELD_MOST && s->in.end <= s->in.size);
		REQUIRE(s->in.start <= s->in.end);
		(void)session_watch(s, &fd);
		REQUIRE(session_is_open(s) == (fd.fd != -1));
		REQUIRE(s->out.end == 0);
	}
	session_free(s);
	/* It neither spins nor reads on for ever. */
	REQUIRE(calls <= size + 20);
	return 0;
}
