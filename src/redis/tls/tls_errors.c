/* SPDX-License-Identifier: MIT */
#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "base/error/failure.h"
#include "base/text/text.h"
#include "redis/tls/tls_inner.h"
#include "redis/url/locator.h"

#define NAMES_MAX 4

const char *
tls_reason(void)
{
	unsigned long error = tls_lib.ERR_peek_error();
	const char *text = NULL;

	if (ERR_SYSTEM_ERROR(error))
		text = strerror(ERR_GET_REASON(error));
	else if (error != 0)
		text = tls_lib.ERR_reason_error_string(error);
	return text != NULL ? text : "unknown error";
}

/* ------------------------------------------------------------------ */
/* While verifying */

/* Add a name of TYPE, GEN_DNS or GEN_IPADD, unless it is malformed. */
static void
add_name(struct tls *tls, int type, const ASN1_STRING *value)
{
	const unsigned char *data = tls_lib.ASN1_STRING_get0_data(value);
	int len = tls_lib.ASN1_STRING_length(value);
	size_t used = strlen(tls->names);
	char name[256] = "";

	if (type == GEN_DNS)
		(void)snprintf(name, sizeof(name), "%.*s", len, data);
	else if (len == 4 || len == 16)
		(void)inet_ntop(
		    len == 4 ? AF_INET : AF_INET6, data, name, sizeof(name));
	if (*name != '\0')
		(void)snprintf(tls->names + used, sizeof(tls->names) - used,
		    "%s'%.60s'", used > 0 ? ", " : "", name);
}

void
tls_note_names(struct tls *tls, X509 *certificate)
{
	GENERAL_NAMES *names = tls_lib.X509_get_ext_d2i(
	    certificate, NID_subject_alt_name, NULL, NULL);
	const OPENSSL_STACK *stack = (const OPENSSL_STACK *)names;
	int count = names != NULL ? tls_lib.OPENSSL_sk_num(stack) : 0;
	const X509_NAME *subject = tls_lib.X509_get_subject_name(certificate);
	int at =
	    tls_lib.X509_NAME_get_index_by_NID(subject, NID_commonName, -1);

	tls->names[0] = '\0';
	for (int i = 0; i < count && i < NAMES_MAX; i++) {
		const GENERAL_NAME *name = tls_lib.OPENSSL_sk_value(stack, i);

		if (name->type == GEN_DNS || name->type == GEN_IPADD)
			add_name(tls, name->type, name->d.ia5);
	}
	tls_lib.GENERAL_NAMES_free(names);
	if (tls->names[0] == '\0' && at >= 0)
		add_name(tls, GEN_DNS,
		    tls_lib.X509_NAME_ENTRY_get_data(
			tls_lib.X509_NAME_get_entry(subject, at)));
}

bool
tls_is_wrong_name(int verdict)
{
	return verdict == X509_V_ERR_HOSTNAME_MISMATCH ||
	       verdict == X509_V_ERR_IP_ADDRESS_MISMATCH;
}

/* ------------------------------------------------------------------ */
/* What the peer says */

/* Whether an alert is about our certificate, or that there is none. */
static bool
is_about_us(int alert)
{
	return alert == SSL_AD_CERTIFICATE_REQUIRED ||
	       (alert >= SSL_AD_BAD_CERTIFICATE &&
		   alert <= SSL_AD_ACCESS_DENIED &&
		   alert != SSL_AD_ILLEGAL_PARAMETER);
}

bool
tls_refused(const struct tls *tls, struct failure *f)
{
	const char *alert;

	if (tls == NULL || !is_about_us(tls->alert))
		return false;
	alert = tls_lib.ERR_reason_error_string(
	    ERR_PACK(ERR_LIB_SSL, 0, SSL_AD_REASON_OFFSET + tls->alert));
	failure_set(f, STATUS_REFUSED, "'%s' refused %s: %s",
	    tls->url->endpoint,
	    tls->url->use.cert != NULL
		? "the client certificate"
		: "the connection without a client certificate (--cert, --key)",
	    alert != NULL ? alert : "unknown alert");
	url_add_hint(f, tls->url->use.cert_hint);
	return true;
}

/* ------------------------------------------------------------------ */
/* Why there is no connection */

/* Behind "its certificate" or "an issuer's certificate". */
static const char *
verdict_text(const struct tls *tls)
{
	switch (tls->verdict) {
	case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
	case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
	case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
		return "was issued by an unknown CA (--cacert names one)";
	case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
		return "belongs to an unknown CA (--cacert names one)";
	case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
		return "is self-signed (--cacert can name it)";
	case X509_V_ERR_CERT_NOT_YET_VALID:
		return "is not valid yet (or this host's clock is wrong)";
	case X509_V_ERR_CERT_HAS_EXPIRED:
		return "has expired (or this host's clock is wrong)";
	case X509_V_ERR_INVALID_PURPOSE:
		return "is not a server certificate";
	default:
		return NULL;
	}
}

static void
wrong_name(const struct tls *tls, struct failure *f)
{
	struct text aliases = { 0 };

	for (int i = 0; i < tls->alias_count; i++)
		text_format(&aliases, " or '%s'", tls->aliases[i]);
	failure_set(f, STATUS_REFUSED,
	    "'%s' is not trusted: its certificate is for %s, not for "
	    "'%s'%.199s%s",
	    tls->url->endpoint, tls->names[0] != '\0' ? tls->names : "no host",
	    tls->name, text_string(&aliases),
	    tls->announced ? " (--sni sets the name to expect)" : "");
	text_free(&aliases);
}

static enum result
not_trusted(const struct tls *tls, struct failure *f)
{
	const char *endpoint = tls->url->endpoint;
	const char *whose = tls->depth > 0 ? "an issuer's" : "its";
	const char *text = verdict_text(tls);

	if (tls_is_wrong_name(tls->verdict))
		wrong_name(tls, f);
	else if (text != NULL)
		failure_set(f, STATUS_REFUSED,
		    "'%s' is not trusted: %s certificate %s", endpoint, whose,
		    text);
	else
		failure_set(f, STATUS_REFUSED,
		    "'%s' is not trusted: %s certificate failed verification: "
		    "%s",
		    endpoint, whose,
		    tls_lib.X509_verify_cert_error_string(tls->verdict));
	url_add_hint(f, tls_is_wrong_name(tls->verdict)
			    ? tls->url->use.name_hint
			    : tls->url->use.ca_hint);
	return RESULT_REFUSED;
}

enum result
tls_failed(const struct tls *tls, struct failure *f)
{
	unsigned long error = tls_lib.ERR_peek_error();
	const char *why = tls_reason(), *hint = "";

	if (tls->verdict != X509_V_OK)
		return not_trusted(tls, f);
	if (tls_refused(tls, f))
		return RESULT_REFUSED;
	if (tls->broken != 0)
		why = strerror(tls->broken);
	else if (tls->ended)
		why = "it closed the connection";
	/* It said something, and that was not TLS. */
	if (tls->ended || tls->broken != 0 ||
	    ERR_GET_REASON(error) == SSL_R_WRONG_VERSION_NUMBER)
		hint = locator_tls_hint(tls->locator);
	failure_set(f, STATUS_UNAVAILABLE, "no TLS with '%s': %s%s",
	    tls->url->endpoint, why, hint);
	/* TLS 1.2 has no alert of its own for a missing client certificate. */
	if (tls->alert == SSL_AD_HANDSHAKE_FAILURE)
		url_add_hint(f, tls->url->use.cert_hint);
	return tls->offered ? RESULT_RETRY : RESULT_BROKEN;
}
