/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor sanitized limit=60 */
/* The verdicts on processes, replayed from the scenes in members/scenes.h. */

#include "support/test.h"

#include "scenes.h"
/* Every unit test is built from a single source file. */
/* NOLINTBEGIN(bugprone-suspicious-include) */
#include "damage.c"
#include "replay.c"
#include "words.c"
/* NOLINTEND(bugprone-suspicious-include) */

#define ANY(...)                                        \
	((const char *[]){ __VA_ARGS__ }[damage_random( \
	    COUNT(((const char *[]){ __VA_ARGS__ })))])

static struct proctab snapshot;

static void
assert_expected(const char *scene, int number, const struct replay_process *p)
{
	int verdict = (int)p->node.notes.verdict;

	if ((p->verdict != -1 && verdict != p->verdict) ||
	    (p->outside != -1 && p->node.outside != p->outside))
		fail_msg("%s, snapshot %d: %s has verdict %d, outside %d",
		    scene, number, p->facts.traits.name, verdict,
		    p->node.outside);
}

TEST(each_scene_has_its_verdicts)
{
	for (size_t i = 0; i < COUNT(scenes); i++) {
		struct replay r = replay_begin(scenes[i].lines);

		for (int number = 1; replay_next(&r, &snapshot); number++) {
			replay_judge(&r, &snapshot);
			for (size_t j = 0; j < r.count; j++)
				if (r.all[j].present)
					assert_expected(
					    scenes[i].name, number, &r.all[j]);
		}
	}
}

/* Returns the set of processes that were spared at some time. */
static unsigned
spared_in(const char *const *scene, damage *apply, char *log, size_t size)
{
	struct replay r = replay_begin(scene);
	unsigned spared = 0;

	*log = '\0';
	while (replay_next(&r, &snapshot)) {
		if (apply != NULL)
			apply(&r, &snapshot, log, size);
		replay_judge(&r, &snapshot);
		for (size_t i = 0; i < r.count; i++)
			if (tree_is_spared(&r.all[i].node) ||
			    r.all[i].node.outside)
				spared |= 1U << i;
	}
	return spared;
}

static void
assert_damage_spares_no_work(const char *const *scene, int rounds)
{
	char log[1024];
	unsigned daemons = spared_in(scene, NULL, log, sizeof(log));

	while (rounds-- > 0) {
		damage *apply = rounds > 0 ? damage_snapshot : damage_as_gvisor;
		unsigned work =
		    spared_in(scene, apply, log, sizeof(log)) & ~daemons;

		if (work == 0)
			continue;
		for (const char *const *line = scene; *line != NULL; line++)
			fprintf(stderr, "%s\n", *line);
		fail_msg("process number %d is spared after:%s", ffs((int)work),
		    log);
	}
}

TEST(an_unknown_fact_spares_no_work_in_any_scene)
{
	for (size_t i = 0; i < COUNT(scenes); i++)
		assert_damage_spares_no_work(scenes[i].lines, 2000);
}

TEST(nor_in_a_random_family)
{
	for (int i = 0; i < 5000; i++) {
		char parent[64], child[96], sibling[64];
		const char *scene[] = { ANY("--", "-- descriptor"),
			"main bash trap waits", parent, child, sibling,
			ANY("-- killed", "-- terminated",
			    "-- signalled terminated", "-- exit-143"),
			"child", NULL };

		snprintf(parent, sizeof(parent), "  parent %s %s",
		    ANY("dash", "bash", ""),
		    ANY("waits", "waits", "reads", "runs", ""));
		snprintf(child, sizeof(child), "    child %s %s %s %s %s",
		    ANY("setsid", "nohup"),
		    ANY("&", "</dev/null", "<>/dev/null", ""),
		    ANY("server", "resets", "fork:parent", ""),
		    ANY(">log", "captured", ""), ANY("9>&-", ""));
		snprintf(sibling, sizeof(sibling), "    %s %s %s %s",
		    ANY("step", "sleep", "tail"), ANY("&", "setsid &", "", ""),
		    ANY("server", "resets", ""), ANY(">log", "captured", ""));
		assert_damage_spares_no_work(scene, 20);
	}
}

RUN_TESTS()
