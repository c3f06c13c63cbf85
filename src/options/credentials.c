/* SPDX-License-Identifier: MIT */
/*
 * As whom, and how securely: the user, the password and TLS of each server are
 * settled here, and then stand in its struct url only.
 */
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "base/message.h"
#include "options/inner.h"
#include "redis/url/url.h"

/* One server, and the option that names it. */
struct access {
	struct options *o;
	enum options_id id;
	struct url *url;
};

/* The place of the source of option ID in the order of precedence. */
static int
rank(const struct options *o, enum options_id id)
{
	const struct options_value *v = &o->values[id];

	if (id == OPTION_URL && o->url_in_environment)
		return 1;
	if (v->file != NULL)
		return v->file == o->files[0].path ? 2 : 3;
	return v->count > 0 ? 0 : 4;
}

bool
options_access_url_wins(
    const struct options *o, enum options_id url, enum options_id id)
{
	if (url == OPTION_URL && o->values[id].inherited != NULL)
		return !options_given(o, id);
	return rank(o, url) < rank(o, id);
}

/* PATH may be nullptr.  A background keeper rereads it from within "/". */
static const char *
anchor(struct options *o, const char *path)
{
	bool background = o->operands.fd != -1 || options_given(o, OPTION_PID);
	char directory[PATH_MAX];

	if (!background || path == nullptr || *path == '/' ||
	    getcwd(directory, sizeof(directory)) == nullptr)
		return path;
	strings_format(&o->paths, "%s/%s", directory, path);
	return o->paths.all[o->paths.count - 1];
}

/* A reload keeps what a pipe has given, and the state of a rotation. */
static int
open_password(struct options *o, struct password *file, const char *path)
{
	if (o->previous != NULL) {
		const struct password *old =
		    file == &o->password ? &o->previous->password
					 : &o->previous->sentinel_password;

		if (old->current != NULL && strcmp(old->path, path) == 0) {
			password_copy(file, path, old);
			return 0;
		}
	}
	if (options_files_check_path(o, path) == -1)
		return -1;
	return password_open(file, path, &o->failure);
}

/* Give LOGIN the file of option ID, if there is one.  It is opened once. */
static int
use_password_file(const struct access *a, enum options_id id,
    struct password *file, struct url_login *login)
{
	const char *path = a->o->values[id].text;

	if (path == NULL)
		return 0;
	login->file = file;
	if (file->current == NULL &&
	    open_password(a->o, file, anchor(a->o, path)) == -1)
		return options_blame(a->o, OPTIONS_LIST(id));
	return 0;
}

static int
read_login(const struct access *a)
{
	struct options *o = a->o;
	struct url_login *login = &a->url->login;

	if (options_given(o, OPTION_USER))
		login->user = o->values[OPTION_USER].text;
	if (login->password != NULL)
		return 0;
	if (options_given(o, OPTION_PASSWORD_FILE))
		return use_password_file(
		    a, OPTION_PASSWORD_FILE, &o->password, login);
	login->password = options_variable("REDISCLI_AUTH");
	if (login->password != NULL || !options_given(o, OPTION_USER))
		return 0;
	return options_refuse_values(o, OPTIONS_LIST(OPTION_USER),
	    "--user %.60s has no password: use --password-file or "
	    "REDISCLI_AUTH",
	    login->user);
}

static int
read_sentinel_login(const struct access *a)
{
	const enum options_id id = OPTION_SENTINEL_PASSWORD_FILE;
	struct url_several *by = &a->url->several;

	if (by->service[0] == '\0' && options_given_here(a->o, id))
		return options_refuse(a->o,
		    "--sentinel-password-file needs Sentinels: --url "
		    "redis+sentinel://...");
	if (by->service[0] == '\0' || by->login.password != NULL)
		return 0;
	return use_password_file(a, id, &a->o->sentinel_password, &by->login);
}

/* SHOWN is the value of the URL's parameter, or NULL if it has none. */
static bool
keeps_parameter(const struct access *a, enum options_id id, const char *shown)
{
	bool keeps = shown != NULL && options_access_url_wins(a->o, a->id, id);

	if (keeps && a->url == a->o->servers)
		a->o->values[id].from_url = shown;
	return keeps;
}

static void
settle_path(const struct access *a, enum options_id id, const char **path)
{
	if (!keeps_parameter(a, id, *path))
		*path = a->o->values[id].text;
	*path = anchor(a->o, *path);
}

static void
settle_tls(const struct access *a)
{
	struct url_tls *use = &a->url->use;
	const char *insecure = use->insecure ? "yes" : "no";

	/* In redis-py, the file of the certificate may have the key, too. */
	if (use->key == NULL &&
	    options_access_url_wins(a->o, a->id, OPTION_CERT))
		use->key = use->cert;
	if (!keeps_parameter(a, OPTION_INSECURE,
		a->url->wishes.verification ? insecure : NULL))
		use->insecure = options_given(a->o, OPTION_INSECURE);
	if (!options_access_url_wins(a->o, a->id, OPTION_CACERT))
		use->capath = use->cadata = NULL;
	use->sni = a->o->values[OPTION_SNI].text;
	use->bundle = options_raw_variable("SSL_CERT_FILE");
	settle_path(a, OPTION_CACERT, &use->cacert);
	settle_path(a, OPTION_CERT, &use->cert);
	settle_path(a, OPTION_KEY, &use->key);
	use->capath = anchor(a->o, use->capath);
}

/* Whoever asks for TLS must not be given a connection without it. */
static int
check_tls(const struct access *a)
{
	struct options *o = a->o;
	const struct url *url = a->url;
	bool plain = !url->tls && !url->several.tls;

	if (plain && a->id == OPTION_FALLBACK)
		return 0;
	for (enum options_id id = OPTION_CACERT; id <= OPTION_INSECURE; id++) {
		if (plain && options_given(o, id))
			return options_refuse_values(o, OPTIONS_LIST(id),
			    "%s needs a server with TLS: --url rediss://...",
			    options_table_name(id));
	}
	if ((url->use.cert != NULL) == (url->use.key != NULL))
		return 0;
	if (!options_given(o, OPTION_CERT) && !options_given(o, OPTION_KEY))
		return failure_set(&o->failure, STATUS_CONFIG,
		    "ssl_keyfile in the URL needs ssl_certfile");
	return options_refuse_values(o, OPTIONS_LIST(OPTION_CERT, OPTION_KEY),
	    "--cert and --key need each other (it may be the same file)");
}

int
options_access_read(
    struct options *o, enum options_id id, struct url *urls, int count)
{
	bool insecure = false, by_option = options_given(o, OPTION_INSECURE);

	for (int i = 0; i < count; i++) {
		const struct access a = { o, id, &urls[i] };

		/* Options do not say who we are at the fallback. */
		if (id == OPTION_URL &&
		    (read_login(&a) == -1 || read_sentinel_login(&a) == -1))
			return -1;
		settle_tls(&a);
		if (check_tls(&a) == -1)
			return -1;
		insecure |= urls[i].use.insecure;
	}
	if (insecure && (id == OPTION_URL || !by_option))
		message_say(MESSAGE_CHOICE, o->operands.name,
		    "%s: anyone on the network path can read and change the "
		    "traffic to the server",
		    by_option ? "--insecure" : "ssl_cert_reqs=none");
	return 0;
}
