/* SPDX-License-Identifier: MIT */
/*
 * OpenSSL's contexts: the trusted CAs, the client certificate and the protocol
 * settings.  The process keeps one for each distinct struct url_tls, and builds
 * it again when one of its files has changed.
 *
 * Calls that succeed can leave errors in OpenSSL's queue, as for a line of
 * openssl.cnf that it ignores.  So the queue is cleared before each call whose
 * error is reported.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/error/failure.h"
#include "base/error/memory.h"
#include "base/secrets/secret.h"
#include "base/text/text.h"
#include "redis/tls/pem_cache.h"
#include "redis/tls/tls_inner.h"

/* The files of a struct url_tls; NULL for those that it does not name. */
struct files {
	const struct pem_cache_file *key, *cacert, *cert;
	unsigned serial; /* the highest of theirs */
};

struct cached_context {
	struct cached_context *next;
	char *key;
	SSL_CTX *context; /* the last one that could be built */
	unsigned serial;  /* of the files that it was built from */
};

struct passphrase {
	const char *text; /* NULL if none was given */
	bool asked;
};

static struct cached_context *cache;

static int
unusable(const char *what, const char *name, const char *why, struct failure *f)
{
	return failure_set(f, STATUS_CONFIG, "cannot use the %s '%.200s': %s",
	    what, name, why);
}

/* ------------------------------------------------------------------ */
/* Certificates and the key */

/* Without this callback, OpenSSL would ask at the terminal. */
static int
give_passphrase(char *buf, int size, int writing, void *data)
{
	struct passphrase *passphrase = data;
	int len;

	(void)writing;
	passphrase->asked = true;
	if (passphrase->text == NULL)
		return -1;
	len = snprintf(buf, (size_t)size, "%s", passphrase->text);
	return len < size ? len : -1;
}

/* In a CHAIN, the client certificate comes first, and then its issuers. */
static bool
add_one(SSL_CTX *context, X509 *certificate, bool chain, int position)
{
	if (!chain)
		return tls_lib.X509_STORE_add_cert(
			   tls_lib.SSL_CTX_get_cert_store(context),
			   certificate) == 1;
	if (position == 0)
		return tls_lib.SSL_CTX_use_certificate(context, certificate) ==
		       1;
	return tls_lib.SSL_CTX_ctrl(
		   context, SSL_CTRL_CHAIN_CERT, 1, certificate) == 1;
}

/* Add the CAs in TEXT, or the client's CHAIN.  NULL, or what is wrong. */
static const char *
add_all(SSL_CTX *context, const char *text, bool chain)
{
	BIO *bio = tls_lib.BIO_new_mem_buf(text, -1);
	struct passphrase none = { 0 };
	bool added = bio != NULL;
	unsigned long error;
	int count = 0;

	while (added) {
		X509 *certificate;

		tls_lib.ERR_clear_error();
		certificate = tls_lib.PEM_read_bio_X509_AUX(
		    bio, NULL, give_passphrase, &none);
		if (certificate == NULL)
			break;
		tls_lib.ERR_clear_error();
		added = add_one(context, certificate, chain, count);
		count += added;
		tls_lib.X509_free(certificate);
	}
	tls_lib.BIO_free(bio);
	/* OpenSSL reports the end of the text as this error. */
	error = tls_lib.ERR_peek_last_error();
	if (ERR_GET_LIB(error) != ERR_LIB_PEM ||
	    ERR_GET_REASON(error) != PEM_R_NO_START_LINE)
		return tls_reason();
	return count > 0 ? NULL : "it has no certificate in PEM format";
}

/* Returns NULL, or what is wrong. */
static const char *
add_key(SSL_CTX *context, const char *text, const char *password)
{
	struct passphrase passphrase = { .text = password };
	BIO *bio = tls_lib.BIO_new_mem_buf(text, -1);
	const char *why = NULL;
	EVP_PKEY *key = NULL;

	tls_lib.ERR_clear_error();
	if (bio != NULL)
		key = tls_lib.PEM_read_bio_PrivateKey(
		    bio, NULL, give_passphrase, &passphrase);
	if (key != NULL)
		tls_lib.ERR_clear_error();
	if (key == NULL && passphrase.asked)
		why = password == NULL ? "it has a passphrase (give it as "
		    "ssl_password in the URL)"
				       : "the passphrase is wrong";
	else if (key == NULL ||
		 tls_lib.SSL_CTX_use_PrivateKey(context, key) != 1 ||
		 tls_lib.SSL_CTX_check_private_key(context) != 1)
		why = tls_reason();
	tls_lib.EVP_PKEY_free(key);
	tls_lib.BIO_free(bio);
	return why;
}

/* Returns NULL, or what is wrong.  OpenSSL itself accepts any path. */
static const char *
add_directory(SSL_CTX *context, const char *path)
{
	struct stat st;

	if (stat(path, &st) == -1)
		return strerror(errno);
	if (!S_ISDIR(st.st_mode))
		return strerror(ENOTDIR);
	tls_lib.ERR_clear_error();
	return tls_lib.SSL_CTX_load_verify_dir(context, path) == 1
		   ? NULL
		   : tls_reason();
}

/* ------------------------------------------------------------------ */
/* Building a context */

static int
set_protocol(SSL_CTX *context, const struct url_tls *use, struct failure *f)
{
	int version = use->min_version > TLS1_2_VERSION ? use->min_version
							: TLS1_2_VERSION;
	struct text ciphers = {};
	int accepted;

#ifdef NETFLOCK_STATIC
	if (tls_policy_apply(context, f) == -1)
		return -1;
#endif
	(void)tls_lib.SSL_CTX_ctrl(context, SSL_CTRL_MODE,
	    SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER,
	    NULL);
	(void)tls_lib.SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION);
	/* The host's policy is in the context already, and is never lowered. */
	if (version > tls_lib.SSL_CTX_ctrl(
			  context, SSL_CTRL_GET_MIN_PROTO_VERSION, 0, NULL) &&
	    tls_lib.SSL_CTX_ctrl(
		context, SSL_CTRL_SET_MIN_PROTO_VERSION, version, NULL) != 1)
		return unusable("parameter", "ssl_min_version",
		    "OpenSSL has no such version", f);
	if (use->ciphers == NULL)
		return 0;
	/* With an anonymous cipher, there would be no certificate to verify. */
	text_format(&ciphers, "%s:!aNULL:!eNULL", use->ciphers);
	tls_lib.ERR_clear_error();
	accepted = tls_lib.SSL_CTX_set_cipher_list(context, ciphers.data);
	text_free(&ciphers);
	return accepted == 1
		   ? 0
		   : unusable("parameter", "ssl_ciphers", tls_reason(), f);
}

static int
set_certificates(SSL_CTX *context, const struct url_tls *use,
    const struct files *files, struct failure *f)
{
	const char *why;

	if (files->cacert != NULL &&
	    (why = add_all(context, files->cacert->text, false)) != NULL)
		return unusable("CA certificate", use->cacert, why, f);
	if (use->cadata != NULL &&
	    (why = add_all(context, use->cadata, false)) != NULL)
		return unusable("parameter", "ssl_ca_data", why, f);
	if (use->capath != NULL &&
	    (why = add_directory(context, use->capath)) != NULL)
		return unusable("CA directory", use->capath, why, f);
	/* OpenSSL also completes a client certificate's chain from the CAs. */
	if (use->cacert == NULL && use->cadata == NULL && use->capath == NULL &&
	    (!use->insecure || use->cert != NULL)) {
#ifdef NETFLOCK_STATIC
		if (use->bundle == NULL)
			tls_policy_add_cas(context);
#endif
		/* A file that cannot be used adds no CA, and is no error. */
		(void)tls_lib.SSL_CTX_set_default_verify_paths(context);
	}
	if (files->cert != NULL &&
	    (why = add_all(context, files->cert->text, true)) != NULL)
		return unusable("certificate", use->cert, why, f);
	if (files->key != NULL &&
	    (why = add_key(context, files->key->text, use->passphrase)) != NULL)
		return unusable("key", use->key, why, f);
	return 0;
}

static SSL_CTX *
build(const struct url_tls *use, const struct files *files, struct failure *f)
{
	SSL_CTX *context;

	tls_lib.ERR_clear_error();
	context = tls_lib.SSL_CTX_new(tls_lib.TLS_client_method());
	if (context == NULL)
		failure_set(
		    f, STATUS_OS, "cannot prepare TLS: %s", tls_reason());
	else if (set_protocol(context, use, f) == 0 &&
		 set_certificates(context, use, files, f) == 0)
		return context;
	tls_lib.SSL_CTX_free(context);
	return NULL;
}

/* ------------------------------------------------------------------ */
/* The cache */

static int
read_files(const struct url_tls *use, struct files *files, struct failure *f)
{
	/* The key is first, because its file may hold the others, too. */
	const struct {
		const char *what, *path;
		const struct pem_cache_file **file;
	} rows[] = {
		{ "key file", use->key, &files->key },
		{ "CA certificate", use->cacert, &files->cacert },
		{ "certificate", use->cert, &files->cert },
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		const struct pem_cache_file *file;

		if (rows[i].path == NULL)
			continue;
		file = pem_cache_read(
		    rows[i].what, rows[i].path, rows[i].file == &files->key, f);
		if (file == NULL)
			return -1;
		*rows[i].file = file;
		if (file->serial > files->serial)
			files->serial = file->serial;
	}
	return 0;
}

/*
 * The key of USE in the cache, which outlives its strings.  The other
 * members are applied to each connection, in tls.c.
 */
static char *
make_key(const struct url_tls *use)
{
	const char *const parts[] = { use->cacert, use->capath, use->cadata,
		use->cert, use->key, use->ciphers, use->passphrase };
	struct text key = { 0 };

	text_format(&key, "%d %d", use->min_version, use->insecure);
	for (size_t i = 0; i < sizeof(parts) / sizeof(*parts); i++)
		if (parts[i] != NULL)
			text_format(
			    &key, " %zu:%zu:%s", i, strlen(parts[i]), parts[i]);
	return key.data;
}

static struct cached_context *
find_or_add(const struct url_tls *use)
{
	char *key = make_key(use);
	struct cached_context *entry;

	for (entry = cache; entry != nullptr; entry = entry->next) {
		if (strcmp(entry->key, key) == 0) {
			secret_free(key);
			return entry;
		}
	}
	entry = memory_zeroed(1, sizeof(*entry));
	*entry = (struct cached_context){ .next = cache, .key = key };
	cache = entry;
	return entry;
}

SSL_CTX *
tls_context(const struct url_tls *use, struct failure *f)
{
	struct cached_context *entry = find_or_add(use);
	struct files files = { 0 };
	SSL_CTX *context;

	if (entry->context != NULL)
		f = NULL; /* there is a context to fall back on */
	if (tls_load(f) == -1 || read_files(use, &files, f) == -1)
		return entry->context;
	/* A context would not notice that a CA in a directory was replaced. */
	if (entry->context != NULL && entry->serial == files.serial &&
	    use->capath == NULL)
		return entry->context;
	context = build(use, &files, f);
	if (context != NULL) {
		/* Each open connection holds a reference of its own. */
		tls_lib.SSL_CTX_free(entry->context);
		entry->context = context;
		entry->serial = files.serial;
	}
	return entry->context;
}
