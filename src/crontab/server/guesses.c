/* SPDX-License-Identifier: MIT */
#include "crontab/server/guesses.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/message.h"
#include "crontab/parse/name.h"
#include "crontab/plan/pairing.h"

static const char *const consequences[] = {
	[PAIRING_PAUSES] =
	    "it has inherited that job's pause (--resume ends it)",
	[PAIRING_SKIPS] = "it skips the due time for which that job has run "
			  "(--rerun starts it)",
	[PAIRING_DELAYS] = "it does not start until that job has ended",
	[PAIRING_REPLACES] =
	    "it does not start while another host has that job (to run both, "
	    "name one in a '# netflock:' comment)",
};

static enum pairing_effect
effect_on(const struct guesses *g, size_t i)
{
	const struct catalog_job *job = &g->catalog->jobs[i];
	const struct roster_pause *pause = &g->client->roster.pause;
	const struct due *due = &g->jobs[i].due;
	struct pairing_facts f = { .name = job->own.name,
		.transfer = PAIRING_ELSEWHERE,
		.due = due->time,
		.is_due = due->phase == DUE_FIRST,
		.crontab_paused_until = pause->current ? pause->until : 0 };
	char *rest;

	/* A named job pairs up only with its own command. */
	if (job->entry == NULL || job->entry->named || job->own.named)
		return PAIRING_HARMLESS;
	if (g->jobs[i].transfer_failed)
		return PAIRING_HARMLESS; /* the pass retries, or reports that */
	f.counterpart = job->entry->name;
	if (job->postponed) {
		f.transfer = PAIRING_POSTPONED;
		f.is_due |= g->jobs[i].blocked && due_is_timely(due);
	} else if (job->inherits) {
		f.transfer = PAIRING_TRANSFERRED;
		/* No later pass sees this pair, so ignore the jitter. */
		f.is_due |= due->phase == DUE_EARLY;
		f.paused_until =
		    strtoll(text_string(&g->imports[i].carried), &rest, 10);
		f.claimed = strtoll(rest, NULL, 10);
	}
	return pairing_judge(&f);
}

/* Have the roster record the pairs.  CLIENT learns which of them it had. */
static void
record_pairs(const struct guesses *g, struct client *client)
{
	struct text hashes = { 0 };

	for (size_t i = 0; i < g->catalog->job_count; i++) {
		const struct catalog_job *job = &g->catalog->jobs[i];

		if (effect_on(g, i) != PAIRING_HARMLESS)
			text_format(&hashes, "%016" PRIx64 " ",
			    name_hash(job->own.name) -
				name_hash(job->entry->name));
	}
	if (hashes.len > 0)
		(void)client_notify(client,
		    (struct roster_request){
			.operation = ROSTER_GUESSES, .text = hashes.data });
	text_free(&hashes);
}

void
guesses_report(const struct guesses *g)
{
	struct client own = client_clone(g->client);
	const struct strings *answers = &own.roster.names;
	const char *crontab = own.call->name;
	size_t next = 0;

	record_pairs(g, &own);
	for (size_t i = 0; i < g->catalog->job_count; i++) {
		const struct catalog_job *job = &g->catalog->jobs[i];
		enum pairing_effect effect = effect_on(g, i);
		bool known;

		if (effect == PAIRING_HARMLESS)
			continue;
		known = next < answers->count &&
			strcmp(answers->all[next++], "known") == 0;
		/* Only one pass sees a pause move, and it outlasts the pair. */
		if (!known || effect == PAIRING_PAUSES)
			message_say(MESSAGE_WARNING, crontab,
			    "%s/%s is taken for %s/%s, which has the same "
			    "times, so %s",
			    crontab, job->own.name, crontab, job->entry->name,
			    consequences[effect]);
	}
	client_free(&own);
}
