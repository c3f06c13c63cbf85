/* SPDX-License-Identifier: MIT */
/*
 * A URL that replaces the url of a file inherits that file's login and TLS
 * settings if it names the same servers.  They only fill in what no other
 * source gives.  For the rest, the URL gets hints that explain a refusal.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error/memory.h"
#include "base/secrets/secret.h"
#include "options/inner.h"
#include "redis/url/url.h"

#define AT(member) offsetof(struct url, member)
#define GROUPS (sizeof(groups) / sizeof(groups[0]))
#define HINT_SIZE 400

/* Settings that are inherited together or not at all. */
struct group {
	const char *name;
	enum options_id first, last;
	size_t hint;	 /* the member of struct url for its hint */
	size_t parts[4]; /* the strings of struct url that set it, then 0 */
};

/* "insecure" yields to a CA, so it precedes the CA of its own file. */
static const struct group groups[] = {
	{ "the login", OPTION_USER, OPTION_PASSWORD_FILE, AT(login.hint),
	    { AT(login.user), AT(login.password) } },
	{ "the Sentinel login", OPTION_SENTINEL_PASSWORD_FILE,
	    OPTION_SENTINEL_PASSWORD_FILE, AT(several.login.hint),
	    { AT(several.login.user), AT(several.login.password) } },
	{ "insecure", OPTION_INSECURE, OPTION_INSECURE, AT(use.ca_hint),
	    { 0 } },
	{ "the CA", OPTION_CACERT, OPTION_CACERT, AT(use.ca_hint),
	    { AT(use.cacert), AT(use.capath), AT(use.cadata) } },
	{ "the client certificate", OPTION_CERT, OPTION_KEY, AT(use.cert_hint),
	    { AT(use.cert), AT(use.key), AT(use.passphrase) } },
	{ "sni", OPTION_SNI, OPTION_SNI, AT(use.name_hint), { 0 } },
};

/* A file whose url is replaced.  The URLs in effect point into it. */
struct options_replaced {
	const struct options_file *file;
	int count;
	/* For each server in effect, the one of URLS that covers it. */
	struct url *matches[LIMIT_SERVERS];
	bool all_match;
	char mismatch[190]; /* the cause in hints if not all match */
	char hints[GROUPS][HINT_SIZE];
	struct url urls[LIMIT_SERVERS];
};

static const char **
string_at(struct url *url, size_t offset)
{
	return (const char **)(void *)((char *)url + offset);
}

/* The login of URL that G sets, or NULL if G is about TLS. */
static struct url_login *
login_of(struct url *url, const struct group *g)
{
	if (g->first == OPTION_SENTINEL_PASSWORD_FILE)
		return &url->several.login;
	return g->first == OPTION_USER ? &url->login : NULL;
}

/* Without verification, any server could answer in place of the file's. */
static bool
verifies_less(const struct url_tls *tls, const struct url_tls *than)
{
	return !than->insecure &&
	       (tls->insecure || (tls->any_name && !than->any_name));
}

static struct url *
find_match(struct options_replaced *r, const struct url *url)
{
	bool insecure = r->file->values[OPTION_INSECURE].count > 0;

	for (int i = 0; i < r->count; i++)
		if (url_covers(&r->urls[i], url) &&
		    (insecure || !verifies_less(&url->use, &r->urls[i].use)))
			return &r->urls[i];
	return NULL;
}

static bool
file_sets(struct options_replaced *r, const struct group *g)
{
	for (int i = 0; i < r->count; i++)
		for (const size_t *part = g->parts; *part != 0; part++)
			if (*string_at(&r->urls[i], *part) != NULL)
				return true;
	return r->file->values[g->first].count > 0 ||
	       r->file->values[g->last].count > 0;
}

/* Whether URL sets G differently from the file.  MATCH may be NULL. */
static bool
url_overrides(const struct options_file *file, const struct group *g,
    struct url *url, struct url *match)
{
	const char *user = file->values[OPTION_USER].text;

	if (g->first == OPTION_INSECURE)
		return url->wishes.verification || url->use.cacert != NULL ||
		       url->use.capath != NULL || url->use.cadata != NULL;
	for (const size_t *part = g->parts; *part != 0; part++) {
		const char *ours = *string_at(url, *part);
		const char *theirs = match ? *string_at(match, *part) : NULL;

		if (*part == AT(login.user) && theirs == NULL)
			theirs = user != NULL ? user : "default";
		if (ours != NULL && (!theirs || strcmp(ours, theirs) != 0))
			return true;
	}
	return false;
}

/* --user or --cert alone is incomplete, so only the last option counts. */
static bool
is_overridden(const struct options *o, const struct options_replaced *r,
    const struct group *g)
{
	const struct options_value *v = &o->values[g->last];

	for (int i = 0; i < o->server_count; i++)
		if (url_overrides(r->file, g, &o->servers[i], r->matches[i]))
			return true;
	if (g->first == OPTION_USER && options_variable("REDISCLI_AUTH"))
		return true;
	if (g->first == OPTION_INSECURE && options_given(o, OPTION_CACERT))
		return true;
	return v->count > 0 || v->file != NULL;
}

/* The server may admit a user who cannot read the secrets of the file. */
static bool
is_usable(const struct options_replaced *r, const struct group *g)
{
	const struct options_value *values = r->file->values;

	if (values[g->last].count > 0)
		return options_table[g->last].kind != OPTIONS_KIND_PATH ||
		       access(values[g->last].text, R_OK) == 0;
	return values[g->first].count == 0 ||
	       (g->first == OPTION_USER && r->urls[0].login.password != NULL);
}

/* Returns -1 with F set if G needs a password file that would be rejected. */
static int
check_password_file(const struct options *o, const struct options_replaced *r,
    const struct group *g, struct failure *f)
{
	const char *path = r->file->values[g->last].text;
	bool needed = false;
	struct stat st;
	char *password;

	for (int i = 0; i < o->server_count; i++) {
		const struct url_login *login = login_of(r->matches[i], g);

		needed |= login != NULL && login->password == NULL;
	}
	if (!needed || path == NULL)
		return 0;
	/* A pipe can be read only once. */
	if (stat(path, &st) == 0 && S_ISFIFO(st.st_mode))
		return 0;
	password = secret_read_password(path, f);
	if (password == NULL)
		return -1;
	secret_free(password);
	return 0;
}

/* Call this before URL inherits G.  A user that was named is never optional. */
static void
mark_optional(const struct options *o, const struct group *g, struct url *url)
{
	struct url_login *login = login_of(url, g);

	if (login == NULL || login->optional != URL_OPTIONAL_NONE ||
	    login->user != NULL || options_given(o, g->first))
		return;
	login->optional =
	    url_has_secret(login) ? URL_OPTIONAL_USER : URL_OPTIONAL_ALL;
}

static void
take(struct options *o, const struct options_replaced *r, const struct group *g)
{
	bool from_url = false;

	for (int i = 0; i < o->server_count; i++) {
		mark_optional(o, g, &o->servers[i]);
		for (const size_t *part = g->parts; *part != 0; part++) {
			const char **ours = string_at(&o->servers[i], *part);

			if (*ours != NULL)
				continue;
			*ours = *string_at(r->matches[i], *part);
			from_url |= *ours != NULL;
		}
		*string_at(&o->servers[i], g->hint) = NULL;
	}
	for (enum options_id id = g->first; id <= g->last; id++) {
		if (!options_given(o, id))
			o->values[id] = r->file->values[id];
		if (from_url)
			o->values[id].inherited = &r->file->values[OPTION_URL];
	}
}

static void
leave_hint(struct options *o, struct options_replaced *r, const struct group *g,
    const char *why)
{
	char *hint = r->hints[g - groups];

	(void)snprintf(hint, HINT_SIZE,
	    "%s in '%.150s' is ignored, because %.190s", g->name, r->file->path,
	    why);
	for (int i = 0; i < o->server_count; i++)
		*string_at(&o->servers[i], g->hint) = hint;
}

static void
inherit_group(
    struct options *o, struct options_replaced *r, const struct group *g)
{
	struct failure f;

	if (!file_sets(r, g) || (g->first >= OPTION_CACERT && !o->servers->tls))
		return;
	if (is_overridden(o, r, g)) {
		if (r->all_match)
			leave_hint(o, r, g, "another source overrides it");
	} else if (!r->all_match) {
		leave_hint(o, r, g, r->mismatch);
	} else if (!is_usable(r, g)) {
		leave_hint(o, r, g, "it is incomplete or unreadable");
	} else if (check_password_file(o, r, g, &f) == -1) {
		leave_hint(o, r, g, f.text);
	} else {
		take(o, r, g);
	}
}

void
options_inherit(
    struct options *o, struct options_file *file, const char *source)
{
	const struct options_value *url = &file->values[OPTION_URL];
	struct options_replaced *r;

	if (url->count == 0 || url->text == o->url)
		return;
	r = file->replaced = memory_zeroed(1, sizeof(*r));
	r->file = file;
	(void)snprintf(r->mismatch, sizeof(r->mismatch),
	    "%.150s differs from the url of that file", source);
	/* An invalid url matches nothing. */
	r->count = options_urls_parse(url->text, r->urls, LIMIT_SERVERS, NULL);
	r->all_match = true;
	for (int i = 0; i < o->server_count; i++) {
		r->matches[i] = find_match(r, &o->servers[i]);
		r->all_match &= r->matches[i] != NULL;
	}
	for (size_t i = 0; i < GROUPS; i++)
		inherit_group(o, r, &groups[i]);
}

void
options_inherit_free(struct options_replaced *r)
{
	if (r != NULL)
		options_urls_free(r->urls, r->count);
	free(r);
}
