/* SPDX-License-Identifier: MIT */
#include "crontab/parse/variables.h"

#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error/memory.h"
#include "crontab/parse/name.h"

struct variable {
	struct variable *previous;
	size_t number;	    /* from 1 on */
	size_t replaced_by; /* the number of the next one with its name */
	char entry[];	    /* NAME=VALUE; the index points here */
};

static int
compare_names(const void *a, const void *b)
{
	size_t len = strcspn(a, "="), other = strcspn(b, "=");

	if (len != other)
		return len < other ? -1 : 1;
	return memcmp(a, b, len);
}

static void
add_hash(struct variables *v, const char *entry, uint64_t change)
{
	v->hash += change;
	if (compare_names(entry, "MAILTO") == 0 ||
	    compare_names(entry, "MAILFROM") == 0)
		v->mail_hash += change;
}

void
variables_set(struct variables *v, struct span name, struct span value)
{
	size_t size = name.len + value.len + sizeof("=");
	struct variable *added = memory_zeroed(1, sizeof(*added) + size), *old;
	char **slot;

	added->previous = v->last;
	added->number = v->last != NULL ? v->last->number + 1 : 1;
	added->replaced_by = SIZE_MAX;
	snprintf(
	    added->entry, size, "%.*s=%.*s", SPAN_ARGS(name), SPAN_ARGS(value));
	v->last = added;
	add_hash(v, added->entry, name_hash(added->entry));
	slot = memory_need(tsearch(added->entry, &v->index, compare_names));
	if (*slot != added->entry) {
		old = (void *)(*slot - offsetof(struct variable, entry));
		old->replaced_by = added->number;
		add_hash(v, old->entry, -name_hash(old->entry));
		*slot = added->entry;
	}
}

const char *
variables_get(const struct variables *v, const char *name)
{
	char *const *slot = tfind(name, &v->index, compare_names);

	return slot != NULL ? *slot + strlen(name) + 1 : NULL;
}

const char *
variables_find(const struct variable *last, const char *name)
{
	while (last != NULL && compare_names(last->entry, name) != 0)
		last = last->previous;
	return last != NULL ? last->entry + strlen(name) + 1 : NULL;
}

char **
variables_list(struct variable *last)
{
	size_t count = last != nullptr ? last->number : 0;
	char **list = memory_zeroed(count + 1, sizeof(*list)), **next = list;

	for (struct variable *v = last; v != NULL; v = v->previous)
		if (v->replaced_by > count)
			*next++ = v->entry;
	return list;
}

void
variables_free(struct variables *v)
{
	while (v->last != NULL) {
		struct variable *last = v->last;

		(void)tdelete(last->entry, &v->index, compare_names);
		v->last = last->previous;
		free(last);
	}
}
