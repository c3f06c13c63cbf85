/* SPDX-License-Identifier: MIT */
/*
 * A file of CA certificates, parsed on demand.  OpenSSL parses all of them at
 * once, which takes longer than the rest of a run, although a handshake needs
 * only one.
 *
 * Only a regular file of plain certificates is read here.  Trust settings,
 * other PEM types and damaged blocks are left to OpenSSL, which ignores a whole
 * bundle for one damaged block.  Damage inside a certificate's fields is not
 * seen here, and disables that certificate alone.
 */
#include <ctype.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/text/span.h"
#include "redis/tls/tls_inner.h"

#define BEGIN "-----BEGIN CERTIFICATE-----"
#define END "-----END CERTIFICATE-----"
/* OpenSSL treats a longer line as several. */
#define LINE_SIZE 255
#define SEQUENCE (V_ASN1_SEQUENCE | V_ASN1_CONSTRUCTED)
#define SET (V_ASN1_SET | V_ASN1_CONSTRUCTED)
#define VERSION (V_ASN1_CONTEXT_SPECIFIC | V_ASN1_CONSTRUCTED)

/* DER bytes that have not been consumed yet; LEN is -1 after an error. */
struct der {
	const unsigned char *at;
	long len;
};

/* The certificates in DER, one after the other. */
struct tls_bundle {
	size_t len, size;
	unsigned char data[];
};

/* ------------------------------------------------------------------ */
/* The outline of a certificate */

static bool
begins_with(const struct der *der, int tag)
{
	return der->len > 0 && der->at[0] == tag;
}

/* Remove FROM's first element, which must have TAG.  Returns its contents. */
static struct der
take(struct der *from, int tag)
{
	struct der contents = *from;
	int number, class;

	if (!begins_with(from, tag) ||
	    tls_lib.ASN1_get_object(&contents.at, &contents.len, &number,
		&class, from->len) != (tag & V_ASN1_CONSTRUCTED)) {
		from->len = -1;
		return *from;
	}
	from->len -= contents.at + contents.len - from->at;
	from->at = contents.at + contents.len;
	return contents;
}

/* Remove FROM's first certificate (RFC 5280, 4.1).  Returns its subject. */
static struct der
take_certificate(struct der *from)
{
	struct der certificate = take(from, SEQUENCE);
	struct der fields = take(&certificate, SEQUENCE), subject;

	if (begins_with(&fields, VERSION))
		(void)take(&fields, VERSION);
	(void)take(&fields, V_ASN1_INTEGER); /* serial number */
	(void)take(&fields, SEQUENCE);	     /* signature algorithm */
	(void)take(&fields, SEQUENCE);	     /* issuer */
	(void)take(&fields, SEQUENCE);	     /* validity */
	subject = fields;
	(void)take(&fields, SEQUENCE);
	subject.len = fields.at - subject.at;
	(void)take(&fields, SEQUENCE);		     /* public key */
	(void)take(&certificate, SEQUENCE);	     /* signature algorithm */
	(void)take(&certificate, V_ASN1_BIT_STRING); /* signature */
	if (fields.len == -1 || certificate.len != 0)
		from->len = -1;
	return subject;
}

/* ------------------------------------------------------------------ */
/* Reading the file */

/* Read a line, without its ending.  Returns false if there is no whole one. */
static bool
read_line(FILE *file, char buffer[LINE_SIZE], struct span *line)
{
	if (fgets(buffer, LINE_SIZE, file) == NULL)
		return false;
	*line = span_of(buffer);
	while (line->len > 0 && isspace((unsigned char)buffer[line->len - 1]))
		line->len--;
	return buffer[line->len] != '\0' || feof(file);
}

/* Append a line of base64.  Returns false if it is not one. */
static bool
decode_line(struct tls_bundle *bundle, struct span line, bool *padded)
{
	int len;

	if (*padded || line.len == 0 || line.len > bundle->size - bundle->len)
		return false;
	len = tls_lib.EVP_DecodeBlock(bundle->data + bundle->len,
	    (const unsigned char *)line.at, (int)line.len);
	if (len <= 0 || (size_t)len * 4 != line.len * 3)
		return false;
	/* The decoder counts padding as bytes, and accepts it anywhere. */
	for (int i = 0; i < 2 && line.at[line.len - 1] == '='; i++) {
		*padded = true;
		line.len--;
		len--;
	}
	bundle->len += (size_t)len;
	return !span_has(line, '=');
}

/* Append what follows a BEGIN line.  Returns whether it is one certificate. */
static bool
read_certificate(struct tls_bundle *bundle, FILE *file)
{
	struct der der = { bundle->data + bundle->len, 0 };
	char buffer[LINE_SIZE];
	bool padded = false;
	struct span line;

	do {
		if (!read_line(file, buffer, &line))
			return false;
	} while (!span_is(line, END) && decode_line(bundle, line, &padded));
	der.len = bundle->data + bundle->len - der.at;
	(void)take_certificate(&der);
	return span_is(line, END) && der.len == 0;
}

/* Returns whether FILE has nothing but certificates and comments. */
static bool
read_certificates(struct tls_bundle *bundle, FILE *file)
{
	char buffer[LINE_SIZE];
	struct span line;

	while (read_line(file, buffer, &line))
		if (span_is(line, BEGIN) ? !read_certificate(bundle, file)
					 : strstr(buffer, "-----BEGIN") != NULL)
			return false;
	return feof(file) && !ferror(file);
}

struct tls_bundle *
tls_bundle_read(const char *path)
{
	static char buffer[16384];
	struct tls_bundle *bundle = NULL;
	FILE *file = NULL;
	struct stat st;

	/* A pipe must stay unopened for OpenSSL. */
	if (stat(path, &st) == 0 && S_ISREG(st.st_mode) && st.st_size < INT_MAX)
		file = fopen(path, "re");
	if (file == NULL)
		return NULL;
	bundle = malloc(sizeof(*bundle) + (size_t)st.st_size);
	if (bundle != NULL)
		*bundle = (struct tls_bundle){ .size = (size_t)st.st_size };
	/* musl would read 1 kB at a time. */
	(void)setvbuf(file, buffer, _IOFBF, sizeof(buffer));
	if (bundle != NULL && !read_certificates(bundle, file)) {
		free(bundle);
		bundle = NULL;
	}
	(void)fclose(file);
	return bundle;
}

/* ------------------------------------------------------------------ */
/* Finding certificates by subject */

/*
 * The sum of the ASCII letters in the values of NAME, or -1 if there is no
 * telling.  Equal names can differ in string type, case and spaces, but not in
 * this.  It spares parsing most of the subjects.
 */
static long
checksum(struct der name)
{
	struct der sets = take(&name, SEQUENCE), set = { NULL, 0 };
	long sum = 0;

	while (sets.len != 0 || set.len != 0) {
		struct der pair, value;

		if (set.len == 0)
			set = take(&sets, SET);
		pair = take(&set, SEQUENCE);
		(void)take(&pair, V_ASN1_OBJECT);
		/* A nested header or a wide character can look like letters. */
		if (pair.len <= 0 || (pair.at[0] & V_ASN1_CONSTRUCTED) != 0 ||
		    begins_with(&pair, V_ASN1_BMPSTRING) ||
		    begins_with(&pair, V_ASN1_UNIVERSALSTRING))
			return -1;
		value = take(&pair, pair.at[0]);
		for (long i = 0; i < value.len; i++)
			if (isalpha(value.at[i]))
				sum += tolower(value.at[i]);
	}
	return sum;
}

static bool
is_name(struct der subject, const X509_NAME *name)
{
	X509_NAME *parsed =
	    tls_lib.d2i_X509_NAME(NULL, &subject.at, subject.len);
	bool same = parsed != NULL && tls_lib.X509_NAME_cmp(parsed, name) == 0;

	tls_lib.X509_NAME_free(parsed);
	return same;
}

void
tls_bundle_add(
    const struct tls_bundle *bundle, const X509_NAME *name, X509_STORE *store)
{
	struct der rest = { bundle->data, (long)bundle->len };
	const unsigned char *der;
	long wanted = -1;
	size_t len;

	if (tls_lib.X509_NAME_get0_der(name, &der, &len) == 1)
		wanted = checksum((struct der){ der, (long)len });
	while (rest.len > 0) {
		struct der start = rest, subject = take_certificate(&rest);
		long sum = checksum(subject);
		X509 *certificate = NULL;

		if ((sum == wanted || sum == -1 || wanted == -1) &&
		    is_name(subject, name))
			certificate =
			    tls_lib.d2i_X509(NULL, &start.at, start.len);
		if (certificate != NULL)
			(void)tls_lib.X509_STORE_add_cert(store, certificate);
		tls_lib.X509_free(certificate);
	}
}
