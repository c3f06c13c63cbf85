/* SPDX-License-Identifier: MIT */
#include "redis/url/where.h"

#include <stdlib.h>
#include <string.h>

#include "redis/url/url.h"

bool
where_is_sought(struct where *w)
{
	if (!w->lost && !w->doubtful)
		return false;
	if (w->server == w->redirected)
		where_found(w, w->url, false);
	w->lost = true;
	return w->finder != NULL;
}

bool
where_has_sentinels(const struct where *w)
{
	return w->finder != NULL && w->url->several.service[0] != '\0';
}

void
where_found(struct where *w, const struct url *server, bool same)
{
	w->server = server;
	w->lost = w->asking = false;
	if (same)
		return;
	w->addresses.count = 0;
	w->changes++;
	w->generation++;
}

void
where_lost(struct where *w, unsigned generation)
{
	/* Several sessions may tell of the same loss. */
	if (generation != w->generation)
		return;
	w->generation++;
	w->lost = true;
}

void
where_elsewhere(struct where *w, unsigned generation)
{
	w->doubtful = true;
	w->changes++; /* the same name may lead to another server now */
	where_lost(w, generation);
}

const char *
where_host(const struct where *w, const char *host)
{
	return *host == '\0' || strcmp(host, "?") == 0 ? w->server->host : host;
}

bool
where_redirect(struct where *w, const char *host, const char *port, bool asking)
{
	struct url to;

	if (*host == '\0') {
		where_found(w, w->url, false);
		return true;
	}
	if (!url_elsewhere(w->url, host, port, &to))
		return false;
	/* Whoever is still connected there may name the old one in a message. */
	if (w->redirected == NULL)
		w->redirected = malloc(sizeof(to));
	if (w->redirected == NULL)
		return false;
	*w->redirected = to;
	where_found(w, w->redirected, false);
	w->doubtful = false;
	w->asking = asking;
	w->cluster = true;
	return true;
}

const char *
where_tls_hint(const struct where *w)
{
	return w->answered ? "" : " (is it a TLS port?)";
}
