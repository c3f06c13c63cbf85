/* SPDX-License-Identifier: MIT */
/*
 * Certificates that are made in memory, and the functions of OpenSSL that a
 * server needs.  The tests are not linked with it, so they look those up.
 */
#ifndef CERTIFICATES_H
#define CERTIFICATES_H

#include <dlfcn.h>
#include <stdio.h>
#include <string.h>

#include "base/text/text.h"
#include "redis/tls/tls_inner.h"

#define SERVER_CALLS(CALL)               \
	CALL(ASN1_INTEGER_set)           \
	CALL(ASN1_TIME_set_string)       \
	CALL(EVP_EncodeBlock)            \
	CALL(EVP_PKEY_Q_keygen)          \
	CALL(EVP_aes_128_cbc)            \
	CALL(EVP_sha256)                 \
	CALL(PEM_write_PrivateKey)       \
	CALL(SSL_accept)                 \
	CALL(SSL_get_servername)         \
	CALL(SSL_session_reused)         \
	CALL(SSL_set_fd)                 \
	CALL(TLS_server_method)          \
	CALL(X509V3_EXT_nconf)           \
	CALL(X509_EXTENSION_free)        \
	CALL(X509_NAME_add_entry_by_txt) \
	CALL(X509_NAME_hash_ex)          \
	CALL(X509_add_ext)               \
	CALL(X509_get_serialNumber)      \
	CALL(X509_getm_notAfter)         \
	CALL(X509_getm_notBefore)        \
	CALL(X509_new)                   \
	CALL(X509_set_issuer_name)       \
	CALL(X509_set_pubkey)            \
	CALL(X509_set_version)           \
	CALL(X509_sign)                  \
	CALL(i2d_X509)

static struct {
#define CALL(name) typeof(name) *(name);
	SERVER_CALLS(CALL)
#undef CALL
	EVP_PKEY *keys[2];
	X509 *made[256];
	size_t count;
} openssl;

#define FAR_FUTURE "22000101000000Z"
#define FAR_FUTURE_S INT64_C(7258118400)

/* Members that are NULL or 0 give a valid, self-signed certificate. */
struct certificate {
	const char *subject; /* its common name; NULL: it has none */
	const char *names;   /* "DNS:a,IP:::1" */
	const char *purpose;
	const char *from, *until;
	bool is_ca;
	int key, issuers_key; /* which of the two */
	X509 *issuer;
};

static inline int
certificates_start(void)
{
	void *library;

	if (tls_load(NULL) == -1 ||
	    (library = dlopen("libssl.so." TLS_VERSION, RTLD_NOW)) == NULL)
		return -1;
#define CALL(name)                                                \
	memcpy(&openssl.name, &(void *){ dlsym(library, #name) }, \
	    sizeof(void *));
	SERVER_CALLS(CALL)
#undef CALL
	for (int i = 0; i < 2; i++)
		openssl.keys[i] =
		    openssl.EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
	return openssl.keys[1] != NULL ? 0 : -1;
}

static inline void
certificate_extend(X509 *x, const char *name, const char *value)
{
	X509_EXTENSION *extension;

	if (value == NULL)
		return;
	extension = openssl.X509V3_EXT_nconf(NULL, NULL, name, value);
	(void)openssl.X509_add_ext(x, extension, -1);
	openssl.X509_EXTENSION_free(extension);
}

/* The result lives as long as the process. */
static inline X509 *
certificate_make(struct certificate c)
{
	X509 *x = openssl.made[openssl.count++] = openssl.X509_new();
	X509_NAME *name = tls_lib.X509_get_subject_name(x);

	(void)openssl.X509_set_version(x, X509_VERSION_3);
	(void)openssl.ASN1_INTEGER_set(
	    openssl.X509_get_serialNumber(x), (long)openssl.count);
	(void)openssl.X509_NAME_add_entry_by_txt(name,
	    c.subject != NULL ? "CN" : "O", V_ASN1_UTF8STRING,
	    (const unsigned char *)(c.subject != NULL ? c.subject : "none"), -1,
	    -1, 0);
	(void)openssl.X509_set_issuer_name(x,
	    c.issuer != NULL ? tls_lib.X509_get_subject_name(c.issuer) : name);
	(void)openssl.ASN1_TIME_set_string(openssl.X509_getm_notBefore(x),
	    c.from != NULL ? c.from : "19700101000000Z");
	(void)openssl.ASN1_TIME_set_string(openssl.X509_getm_notAfter(x),
	    c.until != NULL ? c.until : FAR_FUTURE);
	(void)openssl.X509_set_pubkey(x, openssl.keys[c.key]);
	certificate_extend(x, "basicConstraints", c.is_ca ? "CA:true" : NULL);
	certificate_extend(x, "subjectAltName", c.names);
	certificate_extend(x, "extendedKeyUsage", c.purpose);
	(void)openssl.X509_sign(
	    x, openssl.keys[c.issuers_key], openssl.EVP_sha256());
	return x;
}
#define CERTIFICATE(...) certificate_make((struct certificate){ __VA_ARGS__ })

#define PEM_BEGIN "-----BEGIN CERTIFICATE-----"
#define PEM_END "-----END CERTIFICATE-----"

static inline void
certificate_put(struct text *pem, X509 *x)
{
	unsigned char der[2048], line[65], *end = der;
	int len = openssl.i2d_X509(x, &end);

	text_put(pem, PEM_BEGIN "\n");
	for (int at = 0; at < len; at += 48) {
		(void)openssl.EVP_EncodeBlock(
		    line, der + at, len - at < 48 ? len - at : 48);
		text_format(pem, "%s\n", line);
	}
	text_put(pem, PEM_END "\n");
}

#endif
