/* SPDX-License-Identifier: MIT */
#include "base/secrets/password.h"

#include <string.h>

#include "base/error/memory.h"
#include "base/secrets/secret.h"

int
password_open(struct password *p, const char *path, struct failure *f)
{
	p->path = path;
	p->rereadable = stamp_refresh(&p->stamp, path);
	p->current = secret_read_password(path, f);
	p->version = 1;
	return p->current != NULL ? 0 : -1;
}

void
password_copy(
    struct password *p, const char *path, const struct password *other)
{
	*p = *other;
	p->path = path;
	p->current = memory_need(strdup(other->current));
	if (other->previous != nullptr)
		p->previous = memory_need(strdup(other->previous));
}

void
password_refresh(struct password *p)
{
	struct stamp stamp = p->stamp;
	char *text;

	if (!p->rereadable || !stamp_refresh(&stamp, p->path))
		return;
	text = secret_read_password(p->path, NULL);
	/* It may be half written: the old stamp makes us try again. */
	if (text == NULL)
		return;
	p->stamp = stamp;
	if (strcmp(text, p->current) == 0) {
		secret_free(text);
		return;
	}
	secret_free(p->accepted ? p->previous : p->current);
	if (p->accepted)
		p->previous = p->current;
	p->current = text;
	p->accepted = false;
	p->version++;
}

void
password_close(struct password *p)
{
	secret_free(p->current);
	secret_free(p->previous);
	*p = (struct password){ 0 };
}
