/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=connection sanitized limit=60 */
#include "redis/url/locator.h"

#include "cmocka/test.h"
#include "redis/url/url.h"

static const struct locator_finder finder;

/* One letter for each thing that a session can report. */
static void
report(struct locator *locator, char event)
{
	unsigned generation = locator->generation;

	if (event == 'f')
		locator_found(locator, locator->url, true);
	else if (event == 'm' || event == 'a')
		assert_true(locator_redirect(locator, "node", "7",
		    event == 'a' ? LOCATOR_ASKING : LOCATOR_MOVED));
	else if (event == 'x')
		assert_false(
		    locator_redirect(locator, "n", "0", LOCATOR_MOVED));
	else if (event == 'h')
		assert_true(locator_redirect(locator, "", "", LOCATOR_MOVED));
	else if (event == 'l' || event == 'o')
		locator_lost(locator, generation - (event == 'o'));
	else if (event == 'w')
		locator_wrong_server(locator, generation);
	else if (event == 'u' || event == 's')
		locator_doubt(
		    locator, event == 'u' ? LOCATOR_SUSPECT : LOCATOR_KNOWN);
}

/*
 * f: found.  m, a: MOVED, ASK.  x: an invalid redirect.  h: back to the URL.
 * l: the connection is lost; o: an older one is; s: a subscription is.
 * w: the wrong server.  u: unreachable.
 */
static const struct {
	const char *events;
	enum locator_state state; /* KNOWN, or else a search is needed */
	enum locator_route route;
	unsigned generation, changes;
} histories[] = {
	{ "", .state = LOCATOR_UNKNOWN },
	{ "f", .state = LOCATOR_KNOWN },
	{ "fx", .state = LOCATOR_KNOWN },
	{ "fs", .state = LOCATOR_KNOWN },
	{ "fl", .state = LOCATOR_UNKNOWN, .generation = 1 },
	{ "flfo", .state = LOCATOR_KNOWN, .generation = 1 },
	{ "fu", .state = LOCATOR_SUSPECT },
	{ "ful", .state = LOCATOR_SUSPECT, .generation = 1 },
	{ "fw", .state = LOCATOR_SUSPECT, .generation = 1, .changes = 1 },
	{ "um", .route = LOCATOR_MOVED, .generation = 1, .changes = 1 },
	{ "as", .route = LOCATOR_ASKING, .generation = 1, .changes = 1 },
	{ "ah", .route = LOCATOR_DIRECT, .generation = 2, .changes = 2 },
	/* A redirect that has led nowhere is dropped. */
	{ "al", .state = LOCATOR_UNKNOWN, .generation = 3, .changes = 2 },
	{ "mu", .state = LOCATOR_SUSPECT, .generation = 2, .changes = 2 },
};

TEST(what_sessions_report_decides_where_the_next_connection_goes)
{
	struct url url;

	assert_int_equal(url_parse("redis://a,b", &url, nullptr), 0);
	for (size_t i = 0; i < COUNT(histories); i++) {
		struct locator locator = {};

		locator_init(&locator, &url, &finder, 0);
		for (const char *e = histories[i].events; *e != '\0'; e++)
			report(&locator, *e);
		assert_int_equal(locator_needs_search(&locator),
		    histories[i].state != LOCATOR_KNOWN);
		assert_int_equal(locator.state, histories[i].state);
		assert_int_equal(locator.route, histories[i].route);
		assert_int_equal(locator.generation, histories[i].generation);
		assert_int_equal(locator.changes, histories[i].changes);
		assert_string_equal(locator.server->endpoint,
		    locator.route == LOCATOR_DIRECT ? url.endpoint : "node:7");
		locator_free(&locator);
	}
	url_free(&url);
}

RUN_TESTS()
