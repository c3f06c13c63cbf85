/* SPDX-License-Identifier: MIT */
/*
 * The command that gives a user the rights he lacks, to be pasted into a
 * shell:
 *
 *     redis-cli ACL SETUSER jobs '~netflock:{a}*' && redis-cli ACL SAVE
 *
 * Steps of use: grant_begin(), grant_add() for each rule, read the text.
 */
#ifndef GRANT_H
#define GRANT_H

#include <stddef.h>

struct grant {
	char text[560];
	size_t len; /* up to the end of the last rule */
};

/* USER is "" for the default one. */
void grant_begin(struct grant *g, const char *user);
/* A rule that has no room is left out as a whole. */
void grant_add(struct grant *g, const char *rule);

/*
 * The rule for keys (SIGN '~') or channels ('&'): those of the lock NAME, of
 * all locks if it is NULL; what is too long ends early, with "*".  PREFIX may
 * be NULL for "netflock", or "" for keys that only have the name in them.
 * Returns DST.
 */
#define GRANT_RULE 200
char *grant_rule(char dst[static GRANT_RULE], char sign, const char *prefix,
    const char *name);

#endif
