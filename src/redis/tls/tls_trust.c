/* SPDX-License-Identifier: MIT */
/*
 * The system's CAs, as an X509_LOOKUP that fills a context's store on demand.
 *
 * For each subject, the store gets what it would have if OpenSSL had loaded the
 * bundle, and in the same order: the hashed directory is read only for a
 * subject that the bundle lacks.  Asking the directory first would accept a CA
 * that the bundle rejects or replaces.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "redis/tls/tls_inner.h"

struct sources {
	struct tls_bundle *bundle;
	X509_STORE *directory; /* has what was read from there */
};

static X509 *
find_in(X509_STORE *store, const X509_NAME *name)
{
	OPENSSL_STACK *all =
	    (OPENSSL_STACK *)tls_lib.X509_STORE_get1_all_certs(store);
	X509 *found = NULL;

	for (int i = 0; i < tls_lib.OPENSSL_sk_num(all); i++) {
		X509 *one = tls_lib.OPENSSL_sk_value(all, i);

		if (found == NULL &&
		    tls_lib.X509_NAME_cmp(
			tls_lib.X509_get_subject_name(one), name) == 0)
			found = one;
		tls_lib.X509_free(one); /* the store keeps a reference */
	}
	tls_lib.OPENSSL_sk_free(all);
	return found;
}

/* A file in the directory can have other subjects, too: the bundle's go first.
 */
static void
add_from_directory(
    const struct sources *from, const X509_NAME *name, X509_STORE *store)
{
	X509_STORE_CTX *search = tls_lib.X509_STORE_CTX_new();
	OPENSSL_STACK *all;

	if (search != NULL && tls_lib.X509_STORE_CTX_init(
				  search, from->directory, NULL, NULL) == 1)
		tls_lib.X509_OBJECT_free(
		    tls_lib.X509_STORE_CTX_get_obj_by_subject(
			search, X509_LU_X509, name));
	tls_lib.X509_STORE_CTX_free(search);
	all =
	    (OPENSSL_STACK *)tls_lib.X509_STORE_get1_all_certs(from->directory);
	for (int i = 0; i < tls_lib.OPENSSL_sk_num(all); i++) {
		X509 *certificate = tls_lib.OPENSSL_sk_value(all, i);

		tls_bundle_add(from->bundle,
		    tls_lib.X509_get_subject_name(certificate), store);
		(void)tls_lib.X509_STORE_add_cert(store, certificate);
		tls_lib.X509_free(certificate);
	}
	tls_lib.OPENSSL_sk_free(all);
}

/* OpenSSL calls this if the store has no certificate for NAME yet. */
static int
find_by_subject(X509_LOOKUP *lookup, X509_LOOKUP_TYPE type,
    const X509_NAME *name, X509_OBJECT *result)
{
	const struct sources *from =
	    tls_lib.X509_LOOKUP_get_method_data(lookup);
	X509_STORE *store = tls_lib.X509_LOOKUP_get_store(lookup);
	X509 *found;

	if (type != X509_LU_X509)
		return 0;
	/* An error left in the queue would fail the handshake in progress. */
	(void)tls_lib.ERR_set_mark();
	tls_bundle_add(from->bundle, name, store);
	if (find_in(store, name) == NULL)
		add_from_directory(from, name, store);
	(void)tls_lib.ERR_pop_to_mark();
	found = find_in(store, name);
	if (found == NULL || tls_lib.X509_OBJECT_set1_X509(result, found) != 1)
		return 0;
	/* OpenSSL expects RESULT to borrow the store's reference. */
	tls_lib.X509_free(found);
	return 1;
}

static void
free_sources(X509_LOOKUP *lookup)
{
	struct sources *from = tls_lib.X509_LOOKUP_get_method_data(lookup);

	if (from == NULL)
		return;
	tls_lib.X509_STORE_free(from->directory);
	free(from->bundle);
	free(from);
}

static X509_LOOKUP *
add_lookup(X509_STORE *store)
{
	static X509_LOOKUP_METHOD *method; /* as long as the process */

	if (method == NULL)
		method = tls_lib.X509_LOOKUP_meth_new("netflock");
	if (method == NULL || store == NULL)
		return NULL;
	(void)tls_lib.X509_LOOKUP_meth_set_free(method, free_sources);
	(void)tls_lib.X509_LOOKUP_meth_set_get_by_subject(
	    method, find_by_subject);
	return tls_lib.X509_STORE_add_lookup(store, method);
}

const char *
tls_host_file(const char *path)
{
	static const char *const moved[][2] = {
		{ "/etc/ssl/openssl.cnf", "/etc/pki/tls/openssl.cnf" },
		{ "/etc/ssl/cert.pem",
		    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem" },
	};

	for (size_t i = 0; i < sizeof(moved) / sizeof(*moved); i++)
		if (strcmp(path, moved[i][0]) == 0 && access(path, F_OK) == -1)
			return moved[i][1];
	return path;
}

void
tls_trust_system(SSL_CTX *context, const char *path)
{
	struct tls_bundle *bundle = tls_bundle_read(
	    path != NULL ? path
			 : tls_host_file(tls_lib.X509_get_default_cert_file()));
	struct sources *from = malloc(sizeof(*from));
	X509_STORE *store = tls_lib.X509_STORE_new();
	X509_LOOKUP *lookup = add_lookup(store);

	if (bundle == NULL || from == NULL || lookup == NULL) {
		tls_lib.X509_STORE_free(store);
		free(from);
		free(bundle);
		(void)tls_lib.SSL_CTX_set_default_verify_paths(context);
		return;
	}
	/* The context's first store becomes that of the directory. */
	(void)tls_lib.SSL_CTX_set_default_verify_dir(context);
	(void)tls_lib.SSL_CTX_set_default_verify_store(context);
	*from =
	    (struct sources){ bundle, tls_lib.SSL_CTX_get_cert_store(context) };
	(void)tls_lib.X509_STORE_up_ref(from->directory);
	(void)tls_lib.X509_LOOKUP_set_method_data(lookup, from);
	tls_lib.SSL_CTX_set_cert_store(context, store);
}
