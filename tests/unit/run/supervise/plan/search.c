/* SPDX-License-Identifier: MIT */
#include "search.h"

#include <stdio.h>
#include <string.h>

#define SEQUENCE_MAX 24
/* What nobody has killed by then ends or continues by itself. */
#define JOB_TIME (5 * WORLD_SECOND)
#define SLEEPS_MAX 1000
#define SEEN_SLOTS (1U << 18)

struct search {
	enum move path[SEQUENCE_MAX];
	int length;
	int moves;
	long played;
	uint64_t id; /* keeps the states of different searches apart */
	bool failed;
};

static uint64_t
mix(uint64_t n)
{
	n *= UINT64_C(0x9e3779b97f4a7c15);
	return n ^ n >> 32;
}

/* Whether this state was reached before, with at least DEPTH moves to go. */
static bool
is_known(const struct search *search, const struct simulation *s, int depth)
{
	static struct {
		uint64_t hash;
		int depth;
	} seen[SEEN_SLOTS];
	uint64_t words[(sizeof(*s) + 7) / 8] = { 0 }, hash = mix(search->id);
	size_t slot;

	memcpy(words, s, sizeof(*s));
	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
		hash = mix(hash ^ words[i]);
	slot = hash % SEEN_SLOTS;
	if (seen[slot].hash == hash && seen[slot].depth >= depth)
		return true;
	seen[slot].hash = hash;
	seen[slot].depth = depth;
	return false;
}

static bool
goes_on(const struct simulation *s)
{
	return s->oracle.broken == NULL && !simulation_is_over(s);
}

static void
print_failure(const struct search *search, const struct simulation *s)
{
	fprintf(stderr, "broken by %lld ms: %s\n  moves:",
	    (long long)((s->world.now - WORLD_BEGIN) / DEADLINE_MS),
	    s->oracle.broken);
	for (int i = 0; i < search->length; i++)
		fprintf(stderr, " %s;", move_name(search->path[i]));
	fprintf(stderr,
	    "\n  keeper in stage %d, front in stage %d with status %d\n",
	    s->keeper.plan.stage, s->front.plan.stage,
	    plan_verdict(&s->front.plan).status);
}

static void
play_to_the_end(struct search *search, struct simulation s)
{
	int64_t end = s.world.now + JOB_TIME;

	search->played++;
	for (int sleeps = 0; goes_on(&s); sleeps++) {
		/* Many sequences converge as soon as time has passed. */
		if (sleeps == 1 && is_known(search, &s, 0))
			return;
		oracle_require(
		    &s.oracle, sleeps < SLEEPS_MAX, "every run ends");
		if (s.world.now >= end) {
			s.world.exec_hangs = false;
			if (s.world.keeper == WORLD_KEEPER_FROZEN ||
			    s.world.keeper == WORLD_KEEPER_SLOW)
				s.world.keeper = WORLD_KEEPER_RUNS;
			move_play(&s, MOVE_ALL_EXIT);
		}
		simulation_sleep(&s, s.world.now + WORLD_SECOND);
	}
	oracle_check_end(&s.oracle, &s.world);
	search->failed = s.oracle.broken != NULL;
	if (search->failed)
		print_failure(search, &s);
}

static void
extend(struct search *search, struct simulation *s, enum move move)
{
	search->path[search->length++] = move;
	move_play(s, move);
}

static void
explore(struct search *search, const struct simulation *s, int depth)
{
	if (search->failed || is_known(search, s, depth))
		return;
	play_to_the_end(search, *s);
	if (depth == 0 || !goes_on(s))
		return;
	for (enum move move = 0; (int)move < search->moves; move++) {
		struct simulation next;

		if (!move_is_possible(s, move))
			continue;
		next = *s;
		extend(search, &next, move);
		explore(search, &next, depth - 1);
		search->length--;
	}
}

static void
start_job(struct search *search, struct simulation *s)
{
	extend(search, s, MOVE_KEEPER_TURN);
	if (move_is_possible(s, MOVE_TOKEN_IS_TOLD))
		extend(search, s, MOVE_TOKEN_IS_TOLD);
	extend(search, s, MOVE_TIME_PASSES);
	extend(search, s, MOVE_KEEPER_TURN);
	extend(search, s, MOVE_KEEPER_TURN); /* the renewal begins */
}

static void
end_main(struct search *search, struct simulation *s)
{
	extend(search, s,
	    s->world.traits->timed ? MOVE_MAIN_FAILS : MOVE_MAIN_IS_KILLED);
	extend(search, s, MOVE_TIME_PASSES);
}

static struct search
new_search(int moves)
{
	static uint64_t searches;

	return (struct search){ .moves = moves, .id = ++searches };
}

long
search_all(const struct simulation *start, int moves, int depth)
{
	struct search search = new_search(moves);
	struct simulation s = *start;

	explore(&search, &s, depth);
	start_job(&search, &s);
	explore(&search, &s, depth);
	if (s.world.traits->detached) {
		end_main(&search, &s);
		explore(&search, &s, depth);
		extend(&search, &s, MOVE_SECOND_PASSES);
		explore(&search, &s, depth);
	}
	return search.failed ? -1 : search.played;
}

/* Half of the moves only let the run proceed, so that it reaches late stages.
 */
static enum move
draw_move(uint64_t *seed)
{
	static const enum move quiet[] = { MOVE_KEEPER_TURN, MOVE_FRONT_TURN,
		MOVE_TIME_PASSES, MOVE_SECOND_PASSES };
	uint64_t n = mix(mix(++*seed));

	return n % 8 < 4 ? quiet[n % 8] : (enum move)(n / 8 % MOVE_COUNT);
}

long
search_sample(const struct simulation *start, int count)
{
	struct search search = new_search(MOVE_COUNT);
	uint64_t seed = search.id << 32;

	for (int i = 0; i < count && !search.failed; i++) {
		struct simulation s = *start;

		search.length = 0;
		if (i % 2 == 0)
			start_job(&search, &s);
		if (i % 4 == 0 && s.world.traits->detached)
			end_main(&search, &s);
		while (search.length < SEQUENCE_MAX && goes_on(&s)) {
			enum move move = draw_move(&seed);

			if (move_is_possible(&s, move))
				extend(&search, &s, move);
		}
		play_to_the_end(&search, s);
	}
	return search.failed ? -1 : search.played;
}
