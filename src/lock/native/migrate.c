/* SPDX-License-Identifier: MIT */
#include "lock/native/migrate.h"

#include <string.h>

#include "lock/native/netflock.h"

bool
migrate_redirects(const struct script *sent, const struct reply *reply)
{
	const char *brace;

	if (sent == &script_migrate)
		return strcmp(reply_word(reply), "migrated") == 0;
	if (strcmp(reply_word(reply), "foreign") != 0 ||
	    strcmp(reply_text(reply_at(reply, 2)), "hash") != 0)
		return false;
	/* Only the main key counts, not a part such as "{NAME}:queue". */
	brace = strrchr(reply_text(reply_at(reply, 1)), '}');
	return brace != NULL && brace[1] == '\0';
}

const struct script *
migrate_redirect(const struct script *sent, const struct script *original,
    struct netflock_words *words)
{
	if (sent == &script_migrate) {
		words->count--;
		return original;
	}
	netflock_add_word(words, original->name, strlen(original->name));
	return &script_migrate;
}
