/* SPDX-License-Identifier: MIT */
#include "options/reload.h"

#include "options/inner.h"

static bool
is_rereadable(const struct options *o)
{
	for (int i = 0; i < o->file_count; i++)
		if (o->files[i].read_once)
			return false;
	return true;
}

static bool
have_same_files(const struct options *a, const struct options *b)
{
	for (int i = 0; i < a->file_count; i++)
		if (a->files[i].hash != b->files[i].hash)
			return false;
	return true;
}

/* Returns whether O replaces the previous options. */
static bool
read_again(struct options *o, bool force)
{
	if (options_words_read(o) != 0 || options_read_configuration(o) == -1 ||
	    (!force && have_same_files(o, o->previous)))
		return false;
	return options_settle(o) == 0;
}

struct options *
options_reload(const struct options *current, bool force, struct failure *f)
{
	struct options_call call = current->call;
	struct options *o;

	f->status = STATUS_OK;
	if (!is_rereadable(current))
		return NULL;
	if (current->own_argv.count > 0)
		call.argv = current->own_argv.all;
	o = options_new(&call, 0);
	o->previous = current;
	if (read_again(o, force)) {
		o->previous = NULL;
		return o;
	}
	*f = o->failure;
	options_free(o);
	options_set_level(current);
	return NULL;
}
