/* SPDX-License-Identifier: MIT */
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "base/deadline.h"
#include "base/status.h"
#include "base/text.h"
#include "lock/key/quorum.h"
#include "redis/url.h"

int
quorum_open(struct quorum_nodes *nodes, const struct session_settings *settings)
{
	const struct url *url = settings->url;

	for (; url != NULL && nodes->count < LIMIT_SERVERS; url = url->next) {
		struct quorum_node *n = &nodes->all[nodes->count];
		struct session_settings own = *settings;

		own.url = n->url = url;
		if (url->has_password)
			own.password = url->password;
		n->session = session_new(&own);
		if (n->session == NULL)
			return -1;
		nodes->count++;
	}
	return 0;
}

void
quorum_close(struct quorum_nodes *nodes)
{
	for (int i = 0; i < nodes->count; i++) {
		session_free(nodes->all[i].session);
		reply_free(nodes->all[i].reply);
	}
	nodes->count = 0;
}

/* ------------------------------------------------------------------ */
/* Votes. */

static enum quorum_vote
fail(struct quorum_node *n, int status, const char *what)
{
	failure_set(&n->why, status, "'%s' %s", n->url->endpoint, what);
	n->lasting = status != STATUS_UNAVAILABLE;
	return QUORUM_FAILED;
}

static enum quorum_vote
give_up(struct quorum_node *n)
{
	failure_set(&n->why, STATUS_UNAVAILABLE, "no reply from '%s'",
	    n->url->endpoint);
	n->lasting = false;
	return QUORUM_FAILED;
}

void
quorum_ask(struct quorum_node *n, enum session_kind kind,
    const struct script *script, const char *const words[QUORUM_WORDS],
    int64_t deadline, bool aside)
{
	const struct session_request q = { .kind = kind, .script = script,
		.nkeys = 1, .argc = QUORUM_WORDS, .argv = n->words,
		.deadline = deadline };

	if (words[1] != n->token)
		snprintf(n->token, sizeof(n->token), "%s", words[1]);
	memmove(n->words, words, sizeof(n->words));
	n->words[1] = n->token;
	n->asked = script;
	n->aside = aside;
	n->ours |= script == &script_key_acquire;
	n->late = kind == SESSION_GOODBYE;
	if (!aside)
		n->vote = n->late ? give_up(n) : QUORUM_SILENT;
	session_begin(n->session, &q);
}

static enum quorum_vote
understand(struct quorum_node *n, const struct reply *reply)
{
	static const struct {
		const char *word;
		enum quorum_vote vote;
	} words[] = { { "ok", QUORUM_YES }, { "busy", QUORUM_OTHER },
		{ "lost", QUORUM_OTHER }, { "gone", QUORUM_GONE } };
	const char *word = reply_word(reply);
	char what[128];

	if (n->asked == &script_key_inspect && strcmp(word, "ok") == 0)
		return reply_field(reply, "token.1", NULL) != NULL
			   ? QUORUM_OTHER : QUORUM_GONE;
	for (size_t i = 0; i < sizeof(words) / sizeof(*words); i++)
		if (strcmp(word, words[i].word) == 0)
			return words[i].vote;
	if (strcmp(word, "wrongtype") != 0)
		return fail(n, STATUS_UNAVAILABLE, "sent an invalid reply");
	snprintf(what, sizeof(what), "has a %s there, not such a lock (choose "
	    "another name)", reply_field(reply, "type", NULL));
	return fail(n, STATUS_CONFIG, what);
}

/* Whether our key may be there now, of which the reply says VOTE. */
static bool
may_be_ours(const struct quorum_node *n, enum quorum_vote vote)
{
	if (vote == QUORUM_OTHER || vote == QUORUM_GONE)
		return false;
	if (n->asked == &script_key_release)
		return n->ours && vote == QUORUM_FAILED;
	return n->ours || vote == QUORUM_YES;
}

/* The request has ended with R. */
static void
end(struct quorum_node *n, enum result r, struct reply *reply)
{
	const struct script *asked = n->asked;
	bool executed = r != RESULT_OK && reply != NULL;
	struct failure why = n->why;
	enum quorum_vote vote = QUORUM_FAILED;

	if (r == RESULT_OK && reply != NULL)
		vote = understand(n, reply);
	else if (r != RESULT_OK)
		n->lasting = r == RESULT_REFUSED || r == RESULT_FAILED;
	n->ours = may_be_ours(n, vote);
	n->cut = r == RESULT_BROKEN;
	n->asked = NULL;
	if (n->aside || n->late) {
		n->why = why;
		reply_free(reply);
	} else {
		reply_free(n->reply);
		n->reply = reply;
		n->vote = vote;
	}
	/* AUTH failed, yet the default user may do it, and has: take it back. */
	if (executed && asked == &script_key_acquire)
		quorum_ask(n, SESSION_UNDO, &script_key_release, n->words,
		    deadline_now() + 1000 * DEADLINE_MS, true);
}

bool
quorum_hear(struct quorum_node *n)
{
	struct reply *reply;
	enum result r;

	while (n->asked != NULL) {
		r = session_step(n->session, &reply, n->aside ? NULL : &n->why);
		if (r == RESULT_PENDING)
			return false;
		end(n, r, reply);
	}
	return true;
}

int
quorum_watch(
    const struct quorum_nodes *nodes, struct pollfd *fds, int64_t *wake_at)
{
	int count = 0;

	for (int i = 0; i < nodes->count; i++)
		if (nodes->all[i].asked != NULL)
			*wake_at = deadline_min(*wake_at, session_watch(
			    nodes->all[i].session, &fds[count++]));
	return count;
}

/* ------------------------------------------------------------------ */
/* Counting. */

int
quorum_most(const struct quorum_nodes *nodes)
{
	return nodes->count / 2 + 1;
}

int
quorum_count(const struct quorum_nodes *nodes, enum quorum_vote vote)
{
	int count = 0;

	for (int i = 0; i < nodes->count; i++)
		count += nodes->all[i].vote == vote;
	return count;
}

bool
quorum_is_busy(const struct quorum_nodes *nodes)
{
	bool busy = false;

	for (int i = 0; i < nodes->count; i++)
		busy |= nodes->all[i].asked != NULL && !nodes->all[i].late;
	return busy;
}

const char *
quorum_holder(const struct quorum_node *n)
{
	const char *token = reply_field(n->reply, "token", NULL);

	if (token == NULL)
		token = reply_field(n->reply, "token.1", NULL);
	return token != NULL ? token : "";
}

bool
quorum_agree(const struct quorum_node *a, const struct quorum_node *b)
{
	return a->vote == QUORUM_OTHER && b->vote == QUORUM_OTHER &&
	       strcmp(quorum_holder(a), quorum_holder(b)) == 0;
}

const struct quorum_node *
quorum_rival(const struct quorum_nodes *nodes, int *count)
{
	const struct quorum_node *rival = NULL;

	*count = 0;
	for (int i = 0; i < nodes->count; i++) {
		int same = 0;

		for (int j = 0; j < nodes->count; j++)
			same += quorum_agree(&nodes->all[i], &nodes->all[j]);
		if (same > *count) {
			*count = same;
			rival = &nodes->all[i];
		}
	}
	return rival;
}

enum result
quorum_complain(struct quorum_nodes *nodes, struct failure *f)
{
	struct text all = { 0 };
	int failed = 0, lasting = 0, status = STATUS_UNAVAILABLE;
	int gone = quorum_count(nodes, QUORUM_GONE);
	bool refuse;

	for (int i = 0; i < nodes->count; i++) {
		struct quorum_node *n = &nodes->all[i];

		if (n->vote == QUORUM_SILENT)
			n->vote = give_up(n);
		lasting += n->vote == QUORUM_FAILED && n->lasting;
	}
	refuse = lasting > nodes->count - quorum_most(nodes);
	for (int i = 0; i < nodes->count; i++) {
		const struct quorum_node *n = &nodes->all[i];

		if (n->vote != QUORUM_FAILED || (refuse && !n->lasting))
			continue;
		text_format(&all, "%s%s", failed++ > 0 ? "; " : "", n->why.text);
		if (refuse)
			status = n->why.status;
	}
	if (gone > 0)
		text_format(&all, "; %d forgot the lock", gone);
	failure_set(f, status, "%d of %d servers %s: %s", failed, nodes->count,
	    refuse	  ? "refuse"
		: failed == 1 ? "does not answer"
			      : "do not answer",
	    text_string(&all));
	text_free(&all);
	return refuse ? RESULT_FAILED : RESULT_RETRY;
}
