/* SPDX-License-Identifier: MIT */
/* What the files of TLS share (see tls.h), and nobody else sees. */
#ifndef TLS_INNER_H
#define TLS_INNER_H

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "redis/tls/tls.h"
#include "redis/url/url.h"

/* All of OpenSSL that is called: each is a member of the same name. */
#define TLS_CALLS(CALL)                           \
	CALL(OPENSSL_init_ssl)                    \
	CALL(SSL_CIPHER_get_name)                 \
	CALL(SSL_CTX_check_private_key)           \
	CALL(SSL_CTX_ctrl)                        \
	CALL(SSL_CTX_free)                        \
	CALL(SSL_CTX_get_cert_store)              \
	CALL(SSL_CTX_load_verify_dir)             \
	CALL(SSL_CTX_new)                         \
	CALL(SSL_CTX_set_cipher_list)             \
	CALL(SSL_CTX_set_default_verify_paths)    \
	CALL(SSL_CTX_set_options)                 \
	CALL(SSL_CTX_use_PrivateKey)              \
	CALL(SSL_CTX_use_certificate)             \
	CALL(SSL_connect)                         \
	CALL(SSL_ctrl)                            \
	CALL(SSL_free)                            \
	CALL(SSL_get0_param)                      \
	CALL(SSL_get1_peer_certificate)           \
	CALL(SSL_get_SSL_CTX)                     \
	CALL(SSL_get_current_cipher)              \
	CALL(SSL_get_error)                       \
	CALL(SSL_get_ex_data)                     \
	CALL(SSL_get_ex_data_X509_STORE_CTX_idx)  \
	CALL(SSL_get_session)                     \
	CALL(SSL_get_version)                     \
	CALL(SSL_new)                             \
	CALL(SSL_pending)                         \
	CALL(SSL_read)                            \
	CALL(SSL_set_bio)                         \
	CALL(SSL_set_ex_data)                     \
	CALL(SSL_set_hostflags)                   \
	CALL(SSL_set_session)                     \
	CALL(SSL_set_verify)                      \
	CALL(SSL_write)                           \
	CALL(TLS_client_method)                   \
	CALL(ASN1_STRING_get0_data)               \
	CALL(ASN1_STRING_length)                  \
	CALL(ASN1_TIME_to_tm)                     \
	CALL(BIO_clear_flags)                     \
	CALL(BIO_free)                            \
	CALL(BIO_get_data)                        \
	CALL(BIO_get_new_index)                   \
	CALL(BIO_meth_new)                        \
	CALL(BIO_meth_set_ctrl)                   \
	CALL(BIO_meth_set_read)                   \
	CALL(BIO_meth_set_write)                  \
	CALL(BIO_new)                             \
	CALL(BIO_new_mem_buf)                     \
	CALL(BIO_set_data)                        \
	CALL(BIO_set_flags)                       \
	CALL(BIO_set_init)                        \
	CALL(ERR_clear_error)                     \
	CALL(ERR_peek_error)                      \
	CALL(ERR_peek_last_error)                 \
	CALL(ERR_pop_to_mark)                     \
	CALL(ERR_reason_error_string)             \
	CALL(ERR_set_mark)                        \
	CALL(EVP_PKEY_free)                       \
	CALL(GENERAL_NAMES_free)                  \
	CALL(OPENSSL_init_crypto)                 \
	CALL(OPENSSL_sk_num)                      \
	CALL(OPENSSL_sk_value)                    \
	CALL(PEM_read_bio_PrivateKey)             \
	CALL(PEM_read_bio_X509_AUX)               \
	CALL(X509_NAME_ENTRY_get_data)            \
	CALL(X509_NAME_get_entry)                 \
	CALL(X509_NAME_get_index_by_NID)          \
	CALL(X509_STORE_CTX_get0_cert)            \
	CALL(X509_STORE_CTX_get_error)            \
	CALL(X509_STORE_CTX_get_error_depth)      \
	CALL(X509_STORE_CTX_get_ex_data)          \
	CALL(X509_STORE_CTX_set_error)            \
	CALL(X509_STORE_add_cert)                 \
	CALL(X509_VERIFY_PARAM_set1_host)         \
	CALL(X509_VERIFY_PARAM_set1_ip_asc)       \
	CALL(X509_VERIFY_PARAM_set_flags)         \
	CALL(X509_check_host)                     \
	CALL(X509_free)                           \
	CALL(X509_get0_notAfter)                  \
	CALL(X509_get_ext_d2i)                    \
	CALL(X509_get_subject_name)               \
	CALL(X509_verify_cert_error_string)

struct tls_calls {
#define CALL(name) typeof(name) *(name);
	TLS_CALLS(CALL)
#undef CALL
	BIO_METHOD *method; /* how we read and write a socket */
};

#define TLS_NAME_SIZE 256

struct tls {
	struct locator *locator;
	unsigned generation;   /* of LOCATOR, when it was made */
	const struct url *url; /* its own */
	const char *name;      /* that the certificate must be for */
	SSL *ssl;
	int fd;		 /* not owned */
	bool ended;	 /* the peer closed, well or not */
	int broken;	 /* errno that ended the connection, or 0 */
	int alert;	 /* the peer's last word, as a number of TLS; or -1 */
	int verdict;	 /* of verification: X509_V_... */
	int depth;	 /* of the certificate that failed; 0: the server's */
	char names[200]; /* whom the certificate is for, if not for the host */
	bool offered;	 /* the session of another connection */
	bool announced;	 /* a server named this one, and the URL does not */
	/* The URL's host names, if the certificate may be for one of them. */
	char aliases[URL_HOSTS_MAX][TLS_NAME_SIZE];
	int alias_count;
};

#define TLS_TEXT(number) #number
#define TLS_VALUE(number) TLS_TEXT(number)
#define TLS_VERSION TLS_VALUE(OPENSSL_SHLIB_VERSION)

/* Fill tls_lib: 0, or -1 with F set.  There is one way for each build. */
int tls_find(struct failure *f);
/* Load OpenSSL into tls_lib, once: 0, or -1 with F set (STATUS_CONFIG). */
int tls_load(struct failure *f);
extern struct tls_calls tls_lib;
/* The reason of the oldest error since ERR_clear_error(). */
const char *tls_reason(void);
/* Static build only: apply the host's policy.  0, or -1 with F set. */
int tls_policy_apply(SSL_CTX *context, struct failure *f);
/* Static build only: trust Red Hat's CAs if /etc/ssl has no bundle. */
void tls_policy_add_cas(SSL_CTX *context);

/*
 * The context for USE, up to date as tls_new() describes; NULL with F set.  It
 * belongs to the cache, and is valid until the next call.
 */
SSL_CTX *tls_context(const struct url_tls *use, struct failure *f);

/* Whether VERDICT (X509_V_...) is that the certificate is for another host. */
bool tls_is_wrong_name(int verdict);
/* Keep whom the CERTIFICATE is for. */
void tls_note_names(struct tls *tls, X509 *certificate);
/* Why there is no connection: sets F, tells whether trying again helps. */
enum result tls_failed(const struct tls *tls, struct failure *f);

#endif
