/* SPDX-License-Identifier: MIT */
#include "run/members/proctab.h"

size_t
proctab_place(const struct proctab *s, pid_t pid)
{
	size_t i = 0;

	while (i < s->count && s->processes[i].traits.pid != pid)
		i++;
	return i;
}

/*
 * An exiting process loses its stack, its environment and its streams one by
 * one, so nothing that was read about it can be trusted.
 */
const struct proctab_process *
proctab_find(const struct proctab *s, pid_t pid)
{
	size_t i = proctab_place(s, pid);

	if (i == s->count || s->processes[i].traits.exiting)
		return NULL;
	return &s->processes[i];
}

bool
proctab_is_piped(struct proctab_stream a, struct proctab_stream b)
{
	return a.kind == PROCTAB_PIPE && a.id == b.id;
}
