/* SPDX-License-Identifier: MIT */
/*
 * The host's TLS policy, for the static build.  openssl.cnf is written for the
 * host's own OpenSSL, and can name providers, options and algorithms that the
 * built-in one lacks.  That one would then refuse to start, or drop a whole
 * list for one unknown name.  So only the section "system_default" is applied.
 *
 * The built-in OpenSSL expects its files in /etc/ssl.  Red Hat's systems can
 * have them only in /etc/pki.
 */
#include <openssl/conf.h>
#include <string.h>
#include <unistd.h>

#include "base/error/failure.h"
#include "base/error/memory.h"
#include "base/text/span.h"
#include "base/text/text.h"
#include "redis/tls/tls_inner.h"

#define RED_HAT_CONFIG "/etc/pki/tls/openssl.cnf"
#define RED_HAT_CAS "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem"

static bool
is_algorithm_list(const char *command)
{
	struct span name = span_of(command);

	return span_is_like(name, "Groups") || span_is_like(name, "Curves") ||
	       span_is_like(name, "SignatureAlgorithms");
}

/* Set COMMAND to the known entries of LIST.  Returns false if there is none. */
static bool
apply_known(SSL_CONF_CTX *target, const char *command, struct span list)
{
	struct text known = { 0 };
	bool any;

	for (; list.len > 0; list = span_from(list, 1)) {
		/* OpenSSL 3.5 has these prefixes, and groups with slashes. */
		struct span one =
		    span_trim(span_until(list, ":/", &list), "*? ");
		size_t before = known.len;

		text_format(
		    &known, "%s%.*s", before > 0 ? ":" : "", SPAN_ARGS(one));
		if (SSL_CONF_cmd(target, command, text_string(&known)) <= 0)
			known.len = before;
	}
	any = known.len > 0; /* a refused list leaves the previous one */
	text_free(&known);
	return any;
}

/* Returns the line that cannot be obeyed, or NULL. */
static const CONF_VALUE *
apply_section(SSL_CONF_CTX *target, const STACK_OF(CONF_VALUE) * lines)
{
	for (int i = 0; i < sk_CONF_VALUE_num(lines); i++) {
		const CONF_VALUE *line = sk_CONF_VALUE_value(lines, i);
		/* A prefix, as in "TLS.MinProtocol", only makes it unique. */
		const char *dot = strchr(line->name, '.');
		const char *command = dot != NULL ? dot + 1 : line->name;

		if (SSL_CONF_cmd(target, command, line->value) <= 0 &&
		    is_algorithm_list(command) &&
		    !apply_known(target, command, span_of(line->value)))
			return line;
	}
	return NULL;
}

/* A file that is missing or has bad syntax sets no policy, as in OpenSSL. */
static const STACK_OF(CONF_VALUE) * find_policy(CONF *file, const char *path)
{
	static const char *const chain[] = { "openssl_conf", "ssl_conf",
		"system_default" };
	const char *section = "default";

	if (strcmp(path, "/etc/ssl/openssl.cnf") == 0 &&
	    access(path, F_OK) == -1)
		path = RED_HAT_CONFIG;
	if (NCONF_load(file, path, NULL) <= 0)
		return NULL;
	for (size_t i = 0;
	    section != NULL && i < sizeof(chain) / sizeof(*chain); i++)
		section = NCONF_get_string(file, section, chain[i]);
	return section != NULL ? NCONF_get_section(file, section) : NULL;
}

int
tls_policy_apply(SSL_CTX *context, struct failure *f)
{
	char *path = memory_need(CONF_get1_default_config_file());
	SSL_CONF_CTX *target = memory_need(SSL_CONF_CTX_new());
	CONF *file = memory_need(NCONF_new(NULL));
	const CONF_VALUE *line;
	int result = 0;

	SSL_CONF_CTX_set_ssl_ctx(target, context);
	(void)SSL_CONF_CTX_set_flags(
	    target, SSL_CONF_FLAG_FILE | SSL_CONF_FLAG_CLIENT);
	line = apply_section(target, find_policy(file, path));
	if (line != NULL)
		result = failure_set(f, STATUS_CONFIG,
		    "the built-in OpenSSL supports nothing that openssl.cnf "
		    "allows in '%.60s = %.200s': build netflock for this host",
		    line->name, line->value);
	(void)SSL_CONF_CTX_finish(target);
	NCONF_free(file);
	SSL_CONF_CTX_free(target);
	OPENSSL_free(path);
	return result;
}

void
tls_policy_add_cas(SSL_CTX *context)
{
	if (access(X509_get_default_cert_file(), F_OK) == -1)
		(void)SSL_CTX_load_verify_file(context, RED_HAT_CAS);
}
