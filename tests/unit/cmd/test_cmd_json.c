/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=operator,docs limit=60 */
/*
 * status and history print exactly the JSON keys that the manual documents.
 * Both sides become lists of OBJECT.KEY.  An object is named by the key that
 * leads to it, or else by its subsection of the manual.
 */
#include "base/text/strings.h"
#include "check.h"
#include "fixtures.h"

#define MANUAL "man/netflock-status.1"
#define DEPTH_MAX 8

/* clang-format off */
/* Together, these calls must print every key, also the optional ones. */
static const struct snapshot full_job = SNAPSHOT("shop/a", HELD(.failed = true, SURVIVED), WAITERS(WAITER()),
	LOCATIONS(SERVER("s1")), .last = RUN(HOUR), SUCCEEDED(2 * HOUR), FAILED(HOUR, 1), SKIPPED(0), SCHEDULED(1),
	PAUSED, .schedule.pause.until = NOW + 1, .schedule.attempts = 3, .schedule.superseded_at = NOW + HOUR,
	.schedule.of_crontab = true);

static const struct call calls[] = {
	{ .name = "Locks", .words = "status --json shop/a", .locks = { &full_job }, .crontabs = { &shop_with_file } },
	{ .name = "Jobs", .words = "status --json --all", .locks = { &full_job }, .crontabs = { &shop_with_file } },
	{ .name = "Locks", .words = "status --json shop", .locks = { &shop_a }, .crontabs = { &shop } },
	{ .name = "Runs", .words = "history --json a", .histories = { { .name = "a", RUNS(RUN(0)) } } },
};
/* clang-format on */

static void
add_key(struct strings *keys, const char *object, const char *key)
{
	/* The manual describes each of these objects together with another. */
	if (strcmp(object, "jobs") == 0)
		object = "Jobs";
	else if (strcmp(object, "last_success") == 0)
		object = "last_failure";
	strings_format(keys, "%s.%s", object, key);
}

/* No string in JSON may contain a quote. */
static void
add_printed(struct strings *keys, const char *subsection, char *json)
{
	const char *objects[DEPTH_MAX] = { subsection }, *key = nullptr;
	size_t depth = 0;

	for (char *p = json; p != nullptr && *p != '\0'; p++) {
		if (*p == '"') {
			const char *string = ++p;

			p += strcspn(p, "\"");
			*p = '\0';
			key = p[1] == ':' ? string : nullptr;
			if (key != nullptr)
				add_key(keys, objects[depth], key);
		} else if (*p == '{' || *p == '[') {
			assert_true(++depth < DEPTH_MAX);
			objects[depth] = key ? key : objects[depth - 1];
			key = nullptr;
		} else if (*p == '}' || *p == ']') {
			depth--;
			key = nullptr;
		}
	}
}

/* Add the keys in WORDS to OBJECT, and return the last one. */
static const char *
add_list(struct strings *keys, const char *object, char *words)
{
	const char *last = object;

	for (char *word; (word = strtok_r(words, " ,.", &words)) != nullptr;) {
		add_key(keys, object, word);
		last = word;
	}
	return last;
}

/* The keys in the text of an item are members of the item's last key. */
static void
add_documented(struct strings *keys, char *page)
{
	const char *subsection = "", *object = "";
	char *rest = strstr(page, ".Ss Locks\n"), *line;

	while ((line = strsep(&rest, "\n")) != nullptr &&
	       strncmp(line, ".Sh ", 4) != 0) {
		if (strncmp(line, ".Ss ", 4) == 0)
			object = subsection = line + 4;
		else if (strncmp(line, ".It Li ", 7) == 0)
			object = add_list(keys, subsection, line + 7);
		else if (strcmp(line, ".Li crontab ,") == 0)
			object = add_list(keys, "Locks", line + 4);
		else if (strcmp(line, "Each host has the keys") == 0)
			object = "hosts";
		else if (strncmp(line, ".Li ", 4) == 0 ||
			 strncmp(line, ".Ql ", 4) == 0)
			add_list(keys, object, line + 4);
	}
}

static int
count_missing(
    const struct strings *keys, const struct strings *others, const char *what)
{
	int missing = 0;

	for (size_t i = 0; i < keys->count; i++) {
		if (strings_has(others, keys->all[i]))
			continue;
		fprintf(stderr, "%s: %s\n", keys->all[i], what);
		missing++;
	}
	return missing;
}

TEST(the_manual_has_the_keys_that_are_printed_and_no_others)
{
	struct strings printed = {}, documented = {};
	struct text page = {};
	int manual = open(MANUAL, O_RDONLY), missing;

	assert_int_not_equal(manual, -1);
	while (read_more(manual, &page))
		continue;
	close(manual);
	if (page.data != nullptr)
		add_documented(&documented, page.data);
	for (size_t i = 0; i < COUNT(calls); i++) {
		struct outcome got = run(&calls[i]);

		assert_int_equal(got.status, 0);
		add_printed(&printed, calls[i].name, got.out.data);
		outcome_free(&got);
	}
	missing = count_missing(&printed, &documented, "not in " MANUAL);
	missing += count_missing(&documented, &printed, "no call prints it");
	strings_free(&printed);
	strings_free(&documented);
	text_free(&page);
	assert_int_equal(missing, 0);
}

RUN_TESTS()
