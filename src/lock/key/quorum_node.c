/* SPDX-License-Identifier: MIT */
#include <poll.h>
#include <string.h>

#include "lock/key/quorum.h"
#include "redis/session/cluster.h"
#include "redis/session/proxy.h"
#include "redis/url/url.h"

/* How long a release waits for the reply to a node's previous request. */
#define RELEASE_GRACE (5 * DEADLINE_MS)

void
quorum_open(struct quorum *q, const struct session_settings *settings)
{
	const struct url *url = settings->url;

	for (; url != NULL && q->count < LIMIT_SERVERS; url = url->next) {
		struct session_settings own = *settings;

		own.url = url;
		own.no_redirects = true;
		key_client_init(&q->all[q->count++].client, &key_kind_redis_py,
		    session_new(&own), url, 0);
	}
	q->majority = q->count / 2 + 1;
}

void
quorum_close(struct quorum *q)
{
	while (q->count > 0)
		session_free(q->all[--q->count].client.session);
}

/* ------------------------------------------------------------------ */
/* The fan-out */

static bool
is_permanent(enum result result)
{
	return result == RESULT_REFUSED || result == RESULT_FAILED;
}

void
quorum_fail(struct quorum_node *n, enum result result)
{
	n->vote = QUORUM_FAILED;
	n->permanent = is_permanent(result);
}

static void
give_up(struct quorum_node *n)
{
	failure_set(&n->why, STATUS_UNAVAILABLE, "no reply from '%s'",
	    n->client.url->endpoint);
	quorum_fail(n, RESULT_TIMEOUT);
}

void
quorum_broadcast(struct quorum *q, const struct key_request *request)
{
	q->request = *request;
	q->sent = deadline_now();
	q->patience = request->deadline;
	for (struct quorum_node *n = q->all; n < q->all + q->count; n++) {
		n->due = true;
		n->votes = n->clustered = false;
		n->vote = QUORUM_SILENT;
		n->reply.verdict = KEY_NO_REPLY;
	}
}

void
quorum_send(struct quorum_node *n, const struct key_request *request)
{
	struct key_request own = *request;

	/* Like any renewal, it takes a key with our token for ours. */
	if (own.operation == KEY_RENEW && deadline_now() < n->acquire_until) {
		own.operation = KEY_ACQUIRE;
		own.unique = true;
	}
	n->due = n->votes = false;
	key_client_begin(&n->client, &own);
}

static void
reject_cluster(struct quorum_node *n)
{
	failure_set(&n->why, STATUS_CONFIG,
	    "'%s' is a node of a Redis Cluster and cannot vote: name "
	    "independent servers, or the cluster in one URL "
	    "(redis://HOST,HOST)",
	    n->client.url->endpoint);
	quorum_fail(n, RESULT_FAILED);
	n->clustered = true;
}

static void
count_vote(struct quorum_node *n)
{
	static const enum quorum_vote votes[] = {
		[KEY_DONE] = QUORUM_YES,
		[KEY_TAKEN] = QUORUM_OTHER,
		[KEY_FREE] = QUORUM_GONE,
		[KEY_NO_EXPIRY] = QUORUM_YES,
		[KEY_WRONG_TYPE] = QUORUM_FAILED,
		[KEY_YOUNG] = QUORUM_YOUNG,
		[KEY_CLUSTER] = QUORUM_FAILED,
	};

	n->vote = votes[n->reply.verdict];
	if (n->reply.verdict == KEY_CLUSTER)
		reject_cluster(n);
	if (n->reply.verdict != KEY_WRONG_TYPE)
		return;
	failure_set(&n->why, STATUS_CONFIG,
	    "'%s' has a %.40s there, not a lock of this protocol (choose "
	    "another name)",
	    n->client.url->endpoint, n->reply.value);
	quorum_fail(n, RESULT_FAILED);
}

/* Go on with the request under way.  Returns whether there is none. */
static bool
receive(struct quorum_node *n)
{
	struct key_reply aside, *reply = n->votes ? &n->reply : &aside;
	enum result result;

	if (!n->client.busy)
		return true;
	result = key_client_step(&n->client, reply, n->votes ? &n->why : NULL);
	if (result == RESULT_PENDING)
		return false;
	n->cut = result == RESULT_BROKEN;
	n->last = reply->verdict;
	n->had_key |= n->last == KEY_DONE;
	if (n->last == KEY_DONE && n->client.request.operation == KEY_ACQUIRE)
		n->acquire_until = 0;
	n->refused = is_permanent(result) || n->last == KEY_WRONG_TYPE;
	if (n->votes && result == RESULT_OK)
		count_vote(n);
	else if (n->votes && cluster_is_sender(&n->why))
		reject_cluster(n);
	else if (n->votes)
		quorum_fail(n, result);
	return true;
}

/* When a due request is sent though the previous one has had no reply. */
static int64_t
overtake_at(const struct quorum *q, const struct quorum_node *n)
{
	return n->due && q->request.operation == KEY_RELEASE
		   ? q->sent + RELEASE_GRACE
		   : DEADLINE_NEVER;
}

bool
quorum_advance(struct quorum *q, struct quorum_node *n)
{
	struct key_request request = q->request;
	bool idle = receive(n);

	if (!n->due || (!idle && deadline_now() < overtake_at(q, n)))
		return idle;
	/* What a stalled server still executes is undone by what follows it. */
	if (!idle) {
		request.kind = SESSION_GOODBYE;
		give_up(n);
	}
	quorum_send(n, &request);
	n->votes = idle;
	return receive(n);
}

bool
quorum_must_wait(struct quorum *q, int64_t grace)
{
	int silent = quorum_count(q, QUORUM_SILENT);
	int failed = quorum_count(q, QUORUM_FAILED);
	int64_t now = deadline_now();

	/* A server that refuses at once is no measure for the others. */
	if (q->patience == q->request.deadline &&
	    (q->count - silent - failed >= q->majority ||
		quorum_blocks(q, failed)))
		q->patience = deadline_min(
		    q->patience, now + 2 * (now - q->sent) + grace);
	return silent > 0 && now < q->patience;
}

int
quorum_watch(const struct quorum *q, bool repairs, struct pollfd *fds,
    int64_t *wake_at)
{
	int count = 0;

	for (const struct quorum_node *n = q->all; n < q->all + q->count; n++) {
		*wake_at = deadline_min(*wake_at, overtake_at(q, n));
		if (n->client.busy ||
		    (repairs && n->repair.state == REPAIR_HEALTHY))
			*wake_at = deadline_min(*wake_at,
			    session_watch(n->client.session, &fds[count++]));
		else if (repairs && n->repair.state == REPAIR_SCHEDULED)
			*wake_at = deadline_min(*wake_at, n->repair.probe_at);
	}
	return count;
}

/* ------------------------------------------------------------------ */
/* Counting */

int
quorum_count(const struct quorum *q, enum quorum_vote vote)
{
	int count = 0;

	for (int i = 0; i < q->count; i++)
		count += q->all[i].vote == vote;
	return count;
}

bool
quorum_blocks(const struct quorum *q, int count)
{
	return count > q->count - q->majority;
}

bool
quorum_is_down(const struct quorum *q)
{
	return quorum_blocks(
	    q, quorum_count(q, QUORUM_FAILED) + quorum_count(q, QUORUM_SILENT));
}

bool
quorum_agree(const struct quorum_node *a, const struct quorum_node *b)
{
	return a->vote == QUORUM_OTHER && b->vote == QUORUM_OTHER &&
	       a->reply.len == b->reply.len &&
	       memcmp(a->reply.value, b->reply.value, a->reply.len) == 0;
}

const struct quorum_node *
quorum_rival(const struct quorum *q, int *votes)
{
	const struct quorum_node *rival = NULL;

	*votes = 0;
	for (int i = 0; i < q->count; i++) {
		int same = 0;

		for (int j = 0; j < q->count; j++)
			same += quorum_agree(&q->all[i], &q->all[j]);
		if (same > *votes) {
			*votes = same;
			rival = &q->all[i];
		}
	}
	return rival;
}

/* Some compatible servers have no run id, or report zeros. */
static bool
has_run_id(const struct quorum_node *n)
{
	return (n->vote == QUORUM_YES || n->vote == QUORUM_YOUNG) &&
	       strlen(n->reply.id) == KEY_ID_SIZE - 1 &&
	       strspn(n->reply.id, "0") < KEY_ID_SIZE - 1;
}

bool
quorum_is_misconfigured(const struct quorum *q, struct failure *f)
{
	for (const struct quorum_node *n = q->all; n < q->all + q->count; n++) {
		if (n->clustered) {
			failure_set(f, STATUS_CONFIG, "%s", n->why.text);
			return true;
		}
		for (const struct quorum_node *m = q->all; m < n; m++) {
			if (!has_run_id(m) || !has_run_id(n) ||
			    strcmp(m->reply.id, n->reply.id) != 0)
				continue;
			failure_set(f, STATUS_CONFIG,
			    "'%s' and '%s' are the same server: it has only "
			    "one vote",
			    m->client.url->endpoint, n->client.url->endpoint);
			return true;
		}
	}
	return false;
}

enum result
quorum_complain(struct quorum *q, struct failure *f)
{
	struct text all = { 0 };
	int failed = 0, permanent = 0, status = STATUS_UNAVAILABLE;
	int gone = quorum_count(q, QUORUM_GONE);
	enum failure_cause cause = FAILURE_OTHER;
	bool refuse;

	for (struct quorum_node *n = q->all; n < q->all + q->count; n++) {
		if (n->vote == QUORUM_SILENT)
			give_up(n);
		permanent += n->vote == QUORUM_FAILED && n->permanent;
	}
	refuse = quorum_blocks(q, permanent);
	for (struct quorum_node *n = q->all; n < q->all + q->count; n++) {
		if (n->vote != QUORUM_FAILED || (refuse && !n->permanent))
			continue;
		text_format(
		    &all, "%s%s", failed++ > 0 ? "; " : "", n->why.text);
		if (refuse)
			status = n->why.status;
		if (proxy_suspected(&n->why))
			cause = n->why.cause;
	}
	if (gone > 0 && q->request.operation != KEY_INSPECT)
		text_format(&all, "; %d forgot the lock", gone);
	failure_set_caused(f, status, cause, "%d of %d servers %s: %s", failed, q->count,
	    refuse	  ? "refuse"
	    : failed == 1 ? "does not answer"
			  : "do not answer",
	    text_string(&all));
	text_free(&all);
	return refuse ? RESULT_FAILED : RESULT_RETRY;
}
