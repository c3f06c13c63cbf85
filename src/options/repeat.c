/* SPDX-License-Identifier: MIT */
/*
 * The options that a suggested call must repeat (lock/advice.h).  Files and the
 * environment are taken to be the same for that call.
 */
#include <string.h>

#include "lock/advice.h"
#include "options/inner.h"

/* A URL that may hold a password is never printed. */
static void
add_url(struct text *out, const char *url)
{
	char masked[ADVICE_SIZE];

	options_urls_mask(masked, sizeof(masked), url, true);
	text_put(out, " --url");
	advice_add_word(out, strcmp(masked, url) == 0 ? url : "URL", "URL");
}

static void
add_option(struct text *out, const struct options *o, enum options_id id)
{
	const struct options_value *v = &o->values[id];

	if (!options_given_here(o, id))
		return;
	if (id == OPTION_URL) {
		for (int i = 0; i < v->count; i++)
			add_url(out, v->count > 1 ? v->all[i] : v->text);
		return;
	}
	text_format(out, " %s", options_table_name(id));
	if (options_table[id].value != NULL)
		advice_add_word(out, v->text, options_table[id].value);
}

void
options_repeat_gather(struct options *o)
{
	struct options_repeated *r = &o->repeated;

	for (enum options_id id = OPTION_CONFIG; id <= OPTION_INSECURE; id++)
		add_option(&r->server, o, id);
	add_option(&r->lock, o, OPTION_PROTOCOL);
	add_option(&r->lock, o, OPTION_PREFIX);
	if (options_given(o, OPTION_FALLBACK)) {
		add_option(&r->fallback, o, OPTION_CONFIG);
		add_url(&r->fallback, options_text(o, OPTION_FALLBACK));
	}
}
