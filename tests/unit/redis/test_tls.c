/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=connection sanitized limit=60 */
/*
 * TLS against a server in this process.  Every host name leads to its unix
 * socket, and all files are in a temporary working directory.
 */
#ifndef NETFLOCK_TLS
#include <stdio.h>

int
main(void)
{
	return puts("1..1\nok 1 - this build has no TLS") == EOF;
}
#else
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmocka/scratch_directory.h"
#include "cmocka/test.h"

#include "base/error/failure.h"
#include "base/time/deadline.h"
#include "redis/certificates.h"
#include "redis/session/transport.h"
#include "redis/tls/pem_cache.h"

#define LIST(...) ((X509 *const[]){ __VA_ARGS__, NULL })

static const struct resolve_address address = { .len = sizeof(address.u.un),
	.u.un = { .sun_family = AF_UNIX, .sun_path = "socket" } };
static int listener;
static X509 *ca, *intermediate, *stranger, *good;

static SSL_CTX *server;
static struct url url, announced;
static struct locator locator;
static struct failure why;

struct link {
	struct transport client;
	SSL *server;
	int fd; /* the server's */
};
#define LINK { .client.fd = -1, .fd = -1 }

/* ------------------------------------------------------------------ */
/* Files */

/* Each version has another length, so that its stamp is certain to differ. */
static void
write_text(const char *path, const char *text)
{
	static int version;
	FILE *file = fopen(path, "w");

	assert_non_null(file);
	assert_true(fputs(text, file) >= 0);
	version += *text != '\0';
	for (long at = ftell(file); at > 0 && at < 4096 + version; at++)
		(void)fputc('\n', file);
	assert_int_equal(fclose(file), 0);
}

static void
write_certificates(const char *path, X509 *const *list)
{
	struct text pem = { 0 };

	for (; *list != NULL; list++)
		certificate_put(&pem, *list);
	write_text(path, text_string(&pem));
	text_free(&pem);
}

static void
write_key(const char *path, int key, const char *passphrase)
{
	FILE *file = fopen(path, "w");

	assert_non_null(file);
	assert_int_equal(
	    openssl.PEM_write_PrivateKey(file, openssl.keys[key],
		passphrase != NULL ? openssl.EVP_aes_128_cbc() : NULL,
		(const unsigned char *)passphrase,
		passphrase != NULL ? (int)strlen(passphrase) : 0, NULL, NULL),
	    1);
	assert_int_equal(fclose(file), 0);
}

/* ------------------------------------------------------------------ */
/* Connections */

/* Nothing is resolved, so no connection can lead to another server. */
int
getaddrinfo(const char *restrict host, const char *restrict port,
    const struct addrinfo *restrict hints, struct addrinfo **restrict found)
{
	(void)host;
	(void)port;
	(void)hints;
	(void)found;
	return EAI_FAIL;
}

/* The server shows this CHAIN from now on. */
static void
serve(X509 *const *chain)
{
	tls_lib.SSL_CTX_free(server);
	server = tls_lib.SSL_CTX_new(openssl.TLS_server_method());
	assert_int_equal(tls_lib.SSL_CTX_use_certificate(server, *chain), 1);
	assert_int_equal(
	    tls_lib.SSL_CTX_use_PrivateKey(server, openssl.keys[0]), 1);
	while (*++chain != NULL)
		(void)tls_lib.SSL_CTX_ctrl(
		    server, SSL_CTRL_CHAIN_CERT, 1, *chain);
}

/* Connect to the URL from now on, or to the HOST that its server announces. */
static void
go_to(const char *text, const char *host)
{
	url_free(&url);
	assert_int_equal(url_parse(text, &url, NULL), 0);
	url.use.cacert = "ca";
	url.use.ca_hint = "CA hint";
	url.use.name_hint = "name hint";
	url.use.cert_hint = "certificate hint";
	locator = (struct locator){ .url = &url,
		.server = &url,
		.addresses = { .list = { .count = 1, .at = { address } },
		    .fresh_until = DEADLINE_NEVER } };
	if (host == NULL)
		return;
	assert_true(url_elsewhere(&url, host, "7000", &announced));
	locator.server = &announced;
}

/* Let the client go on, and accept its connection if it has made one. */
static enum result
step(struct link *link)
{
	enum result r = transport_open(
	    &link->client, &locator, deadline_after_ms(50000), &why);
	int fd = accept4(listener, NULL, NULL, SOCK_NONBLOCK);

	if (fd != -1) {
		tls_lib.SSL_free(link->server);
		(void)close(link->fd);
		link->fd = fd;
		link->server = tls_lib.SSL_new(server);
		(void)openssl.SSL_set_fd(link->server, fd);
	}
	return r;
}

/* After a success, the client has read the server's session tickets. */
static enum result
shake_hands(struct link *link)
{
	enum result r = RESULT_PENDING;
	size_t len;
	char byte;

	why = (struct failure){ 0 };
	for (int i = 0; i < 10 && r == RESULT_PENDING; i++) {
		r = step(link);
		tls_lib.ERR_clear_error();
		if (link->server != NULL)
			(void)openssl.SSL_accept(link->server);
	}
	if (r == RESULT_OK)
		r = transport_recv(&link->client, &byte, 1, &len, &why);
	return r == RESULT_PENDING && link->client.stage == TRANSPORT_READY
		   ? RESULT_OK
		   : r;
}

static void
disconnect(struct link *link)
{
	transport_shut(&link->client);
	tls_lib.SSL_free(link->server);
	(void)close(link->fd);
	*link = (struct link)LINK;
}

/* FAILURE is "" if the server must be trusted.  SNI: NULL for any. */
static void
check(const char *failure, const char *sni)
{
	struct link link = LINK;
	enum result r = shake_hands(&link);
	const char *sent =
	    openssl.SSL_get_servername(link.server, TLSEXT_NAMETYPE_host_name);

	assert_string_equal(why.text, failure);
	assert_int_equal(r, *failure == '\0' ? RESULT_OK : RESULT_REFUSED);
	assert_int_equal(why.status, *failure == '\0' ? 0 : STATUS_REFUSED);
	if (sni != NULL)
		assert_string_equal(sent != NULL ? sent : "", sni);
	disconnect(&link);
}

/* ------------------------------------------------------------------ */
/* Names */

#define IS_FOR(endpoint, names) \
	"'" endpoint "' is not trusted: its certificate is for " names
#define NAME_HINT "; name hint"
#define SNI_HINT " (--sni sets the name to expect)" NAME_HINT
#define NODE "192.0.2.9"

static const struct {
	const char *url, *announced, *option; /* --sni */
	const char *subject, *names;	      /* of the certificate */
	const char *failure, *sni;	      /* NULL: none */
} names[] = {
	{ .url = "rediss://db.", .names = "DNS:db", .sni = "db" },
	{ .url = "rediss://a.", .names = "DNS:a", .sni = "a" },
	{ .url = "rediss://db1.a.test",
	    .names = "DNS:*.a.test",
	    .sni = "db1.a.test" },
	{ .url = "rediss://db1.a.test",
	    .names = "DNS:db*.a.test",
	    .failure = IS_FOR("db1.a.test:6379",
		"'db*.a.test', not for 'db1.a.test'" NAME_HINT) },
	{ .url = "rediss://[fe80::1%25eth0]", .names = "IP:fe80::1" },
	{ .url = "rediss://" NODE, .names = "IP:" NODE },
	{ .url = "rediss://db",
	    .names = "email:a@b,IP:::1,DNS:a,IP:192.0.2.1,DNS:fifth",
	    .failure = IS_FOR(
		"db:6379", "'::1', 'a', '192.0.2.1', not for 'db'" NAME_HINT) },
	{ .url = "rediss://db",
	    .subject = "other",
	    .failure = IS_FOR("db:6379", "'other', not for 'db'" NAME_HINT) },
	{ .url = "rediss://db",
	    .subject = "other",
	    .names = "DNS:a",
	    .failure = IS_FOR("db:6379", "'a', not for 'db'" NAME_HINT) },
	{ .url = "rediss://db",
	    .failure = IS_FOR("db:6379", "no host, not for 'db'" NAME_HINT) },
	{ .url = "rediss://db?ssl_check_hostname=no",
	    .names = "DNS:a",
	    .sni = "db" },
	/* The URL's names count for an announced address. */
	{ .url = "rediss://db.",
	    .announced = NODE,
	    .names = "DNS:db",
	    .sni = "db" },
	{ .url = "rediss://db",
	    .announced = NODE,
	    .names = "IP:" NODE,
	    .sni = "db" },
	{ .url = "rediss://a,b,c", .announced = NODE, .names = "DNS:c" },
	{ .url = "rediss+sentinel://a/m",
	    .announced = "::1",
	    .names = "DNS:a" },
	{ .url = "rediss://a,a,a,a,a,a,a,a,a,a,a,a,a,a,a,last",
	    .announced = NODE,
	    .names = "DNS:last" },
	{ .url = "rediss://" NODE ",a", .announced = NODE, .names = "DNS:a" },
	{ .url = "rediss://a,192.0.2.1,b,a.,.test",
	    .announced = NODE,
	    .names = "DNS:x.test",
	    .failure = IS_FOR(NODE ":7000",
		"'x.test', not for '" NODE "' or 'a' or 'b'" SNI_HINT) },
	{ .url = "rediss://db1.a.test",
	    .announced = NODE,
	    .names = "DNS:db*.a.test",
	    .failure = IS_FOR(NODE ":7000",
		"'db*.a.test', not for '" NODE "' or 'db1.a.test'" SNI_HINT) },
	{ .url = "rediss://192.0.2.1", .announced = NODE, .names = "IP:" NODE },
	{ .url = "/socket", .announced = NODE, .names = "IP:" NODE },
	{ .url = "rediss://192.0.2.1:7000",
	    .announced = NODE,
	    .names = "IP:192.0.2.1",
	    .failure = IS_FOR(
		NODE ":7000", "'192.0.2.1', not for '" NODE "'" SNI_HINT) },
	/* They do not for a name, for a listed address, or with --sni. */
	{ .url = "rediss://db",
	    .announced = "node",
	    .names = "DNS:db",
	    .failure = IS_FOR("node:7000", "'db', not for 'node'" SNI_HINT) },
	{ .url = "rediss://a," NODE ":7000",
	    .announced = NODE,
	    .names = "DNS:a",
	    .failure =
		IS_FOR(NODE ":7000", "'a', not for '" NODE "'" NAME_HINT) },
	{ .url = "rediss://db",
	    .announced = NODE,
	    .option = "x",
	    .names = "DNS:x",
	    .sni = "x" },
	{ .url = "rediss://db",
	    .announced = NODE,
	    .option = "::1",
	    .names = "DNS:db",
	    .failure = IS_FOR(NODE ":7000", "'db', not for '::1'" NAME_HINT) },
};

TEST(a_certificate_must_be_for_the_server_or_for_a_name_in_the_url)
{
	for (size_t i = 0; i < COUNT(names); i++) {
		serve(LIST(CERTIFICATE(.issuer = ca,
		    .subject = names[i].subject, .names = names[i].names)));
		go_to(names[i].url, names[i].announced);
		url.use.sni = announced.use.sni = names[i].option;
		announced.tls = true;
		if (names[i].failure != NULL)
			check(names[i].failure, NULL);
		else
			check("", names[i].sni != NULL ? names[i].sni : "");
	}
}

/* ------------------------------------------------------------------ */
/* Issuers */

#define FOR_DB .subject = "db", .names = "DNS:db"
#define LONG_AGO "19700102000000Z"
#define DISTRUST(text) "'db:6379' is not trusted: " text "; CA hint"
#define UNKNOWN_CA \
	"certificate was issued by an unknown CA (--cacert names one)"
#define EXPIRED "certificate has expired (or this host's clock is wrong)"

TEST(each_fault_of_a_chain_has_its_message)
{
	X509 *expired = CERTIFICATE(.subject = "expired", .is_ca = true,
	    .issuer = ca, .until = LONG_AGO);
	X509 *foreign = CERTIFICATE(.subject = "foreign", .is_ca = true,
	    .issuer = stranger);
	const struct {
		X509 *chain[3];
		const char *failure;
	} cases[] = {
		{ .chain = { CERTIFICATE(FOR_DB, .issuer = intermediate),
		      intermediate },
		    .failure = "" },
		{ .chain = { CERTIFICATE(FOR_DB, .issuer = stranger) },
		    .failure = DISTRUST("its " UNKNOWN_CA) },
		{ .chain = { CERTIFICATE(FOR_DB, .issuer = foreign), foreign },
		    .failure = DISTRUST("an issuer's " UNKNOWN_CA) },
		{ .chain = { CERTIFICATE(FOR_DB, .issuer = stranger),
		      stranger },
		    .failure = DISTRUST("an issuer's certificate belongs to an "
					"unknown CA (--cacert names one)") },
		{ .chain = { CERTIFICATE(FOR_DB) },
		    .failure = DISTRUST("its certificate is self-signed "
					"(--cacert can name it)") },
		{ .chain = { CERTIFICATE(
		      FOR_DB, .issuer = ca, .from = FAR_FUTURE) },
		    .failure = DISTRUST("its certificate is not valid yet (or "
					"this host's clock is wrong)") },
		{ .chain = { CERTIFICATE(FOR_DB, .issuer = expired), expired },
		    .failure = DISTRUST("an issuer's " EXPIRED) },
		{ .chain = { CERTIFICATE(
		      FOR_DB, .issuer = ca, .purpose = "clientAuth") },
		    .failure = DISTRUST(
			"its certificate is not a server certificate") },
		{ .chain = { CERTIFICATE(
		      FOR_DB, .issuer = ca, .issuers_key = 1) },
		    .failure = DISTRUST("its certificate failed verification: "
					"certificate signature failure") },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		serve(cases[i].chain);
		go_to("rediss://db", NULL);
		check(cases[i].failure, NULL);
	}
	/* The URL's name excuses only the name of an announced address. */
	serve(LIST(CERTIFICATE(FOR_DB, .issuer = stranger)));
	go_to("rediss://db", NODE);
	check("'" NODE ":7000' is not trusted: its " UNKNOWN_CA "; CA hint",
	    NULL);
	go_to("rediss://db", NULL);
	/* Accepting any name excuses no other fault. */
	serve(LIST(
	    CERTIFICATE(.names = "DNS:a", .issuer = ca, .until = LONG_AGO)));
	url.use.any_name = true;
	check(DISTRUST("its " EXPIRED), NULL);
	url.use.insecure = true;
	check("", "db");
}

/* Have the system trust these, in a context that is not cached yet. */
static void
trust(X509 *in_bundle, X509 *hashed)
{
	static int count;
	static char unique[32];
	char path[64];

	snprintf(unique, sizeof(unique), "hashed-%d", ++count);
	assert_int_equal(mkdir(unique, 0700), 0);
	snprintf(path, sizeof(path), "%s/%08lx.0", unique,
	    openssl.X509_NAME_hash_ex(
		tls_lib.X509_get_subject_name(hashed), NULL, NULL, NULL));
	write_certificates(path, LIST(hashed));
	write_certificates("bundle", LIST(in_bundle));
	assert_int_equal(setenv("SSL_CERT_DIR", unique, 1), 0);
	go_to("rediss://db", NULL);
	url.use.cacert = NULL;
	url.use.passphrase = unique;
}

TEST(the_systems_bundle_and_directory_are_trusted)
{
	serve(LIST(good));
	trust(ca, stranger);
	check("", NULL);
	trust(stranger, ca);
	check("", NULL);
	trust(stranger, stranger);
	check(DISTRUST("its " UNKNOWN_CA), NULL);
	trust(ca, ca);
	assert_int_equal(unlink("bundle"), 0);
	check("", NULL);
}

/* ------------------------------------------------------------------ */
/* Files and contexts */

#define CANNOT_USE "cannot use the "

static const struct {
	struct url_tls use;
	const char *failure; /* its beginning */
} unusable[] = {
	{ .use = { .cacert = "missing" },
	    .failure = "CA certificate 'missing': No such file or directory" },
	{ .use = { .cacert = "." },
	    .failure = "CA certificate '.': Is a directory" },
	{ .use = { .cacert = "empty" },
	    .failure = "CA certificate 'empty': it is empty" },
	{ .use = { .cacert = "key" },
	    .failure = "CA certificate 'key': it has no certificate in "
		       "PEM format" },
	{ .use = { .cacert = "damaged" },
	    .failure = "CA certificate 'damaged': bad end line" },
	{ .use = { .cadata = PEM_BEGIN "\nAAAA\n" PEM_END "\n" },
	    .failure = "parameter 'ssl_ca_data': wrong tag" },
	{ .use = { .capath = "missing" },
	    .failure = "CA directory 'missing': No such file or directory" },
	{ .use = { .capath = "ca" },
	    .failure = "CA directory 'ca': Not a directory" },
	{ .use = { .cacert = "ca", .cert = "missing", .key = "key" },
	    .failure = "certificate 'missing': No such file or directory" },
	{ .use = { .cacert = "ca", .cert = "other-key", .key = "key" },
	    .failure = "certificate 'other-key': it has no certificate "
		       "in PEM format" },
	{ .use = { .cacert = "ca", .cert = "ca", .key = "other-key" },
	    .failure = "key 'other-key': key values mismatch" },
	{ .use = { .cacert = "ca", .key = "key" },
	    .failure = "key 'key': no certificate assigned" },
	{ .use = { .cacert = "ca", .cert = "ca", .key = "damaged" },
	    .failure = "key 'damaged': " },
	{ .use = { .cacert = "ca", .cert = "ca", .key = "locked" },
	    .failure = "key 'locked': it has a passphrase (give it as "
		       "ssl_password in the URL)" },
	{ .use = { .cacert = "ca",
	      .cert = "ca",
	      .key = "locked",
	      .passphrase = "wrong" },
	    .failure = "key 'locked': the passphrase is wrong" },
	{ .use = { .min_version = 773 },
	    .failure = "parameter 'ssl_min_version': OpenSSL has no "
		       "such version" },
};

TEST(a_file_or_parameter_that_cannot_be_used_is_named)
{
	struct text pem = { 0 };

	certificate_put(&pem, ca);
	text_put(&pem, PEM_BEGIN "\nAAAA\n-----END X-----\n");
	write_text("damaged", pem.data);
	write_text("empty", "");
	write_key("other-key", 1, NULL);

	for (size_t i = 0; i < COUNT(unusable); i++) {
		text_empty(&pem);
		text_format(&pem, CANNOT_USE "%s", unusable[i].failure);
		assert_null(tls_context(&unusable[i].use, &why));
		assert_int_equal(why.status, STATUS_CONFIG);
		if (strstr(why.text, "passphrase") != NULL)
			assert_string_equal(why.text, pem.data);
		why.text[pem.len] = '\0';
		assert_string_equal(why.text, pem.data);
	}
	text_free(&pem);
}

TEST(each_distinct_setting_has_a_context_of_its_own)
{
	static const struct url_tls uses[] = {
		{ .cacert = "ca" },
		{ .cacert = "./ca" },
		{ .cacert = "ca", .insecure = true },
		{ .cacert = "ca", .min_version = 772 },
		{ .cacert = "ca", .ciphers = "HIGH" },
		{ .cacert = "ca", .passphrase = "HIGH" },
		{ .cacert = "ca", .cert = "ca" },
		{ .cacert = "ca", .cert = "ca", .key = "key" },
		{ .cacert = "ca",
		    .cert = "ca",
		    .key = "locked",
		    .passphrase = "right" },
	};
	const SSL_CTX *contexts[COUNT(uses)];

	for (size_t i = 0; i < COUNT(uses); i++) {
		assert_non_null(contexts[i] = tls_context(&uses[i], NULL));
		for (size_t j = 0; j < i; j++)
			assert_true(contexts[i] != contexts[j]);
	}
	for (size_t i = 0; i < COUNT(uses); i++)
		assert_ptr_equal(tls_context(&uses[i], NULL), contexts[i]);
	assert_null(tls_context(
	    &(struct url_tls){ .cacert = "ca", .cadata = "x" }, NULL));
	assert_null(tls_context(
	    &(struct url_tls){ .cacert = "ca", .capath = "missing" }, NULL));
	assert_int_equal(tls_lib.SSL_CTX_ctrl(tls_context(&uses[0], NULL),
			     SSL_CTRL_GET_MIN_PROTO_VERSION, 0, NULL),
	    TLS1_2_VERSION);
	assert_true(
	    tls_lib.SSL_CTX_set_options(tls_context(&uses[0], NULL), 0) &
	    SSL_OP_NO_RENEGOTIATION);
}

TEST(a_changed_file_counts_at_once_unless_it_cannot_be_used)
{
	serve(LIST(good));
	go_to("rediss://db", NULL);
	url.use.cacert = "rotated";
	url.use.cert = "ca";
	url.use.key = "key";
	write_certificates("rotated", LIST(stranger));
	check(DISTRUST("its " UNKNOWN_CA), NULL);
	write_certificates("rotated", LIST(stranger, ca));
	check("", NULL);
	write_text("rotated", "garbage");
	check("", NULL);
	write_text("rotated", "");
	check("", NULL);
	assert_int_equal(unlink("rotated"), 0);
	check("", NULL);
	write_certificates("rotated", LIST(stranger));
	check(DISTRUST("its " UNKNOWN_CA), NULL);
}

TEST(a_pipe_is_read_once_and_a_secret_is_always_checked)
{
	const struct pem_cache_file *file;
	unsigned serial;
	char path[32];
	int ends[2];

	assert_int_equal(pipe(ends), 0);
	assert_int_equal(write(ends[1], "a\nb", 3), 3);
	(void)close(ends[1]);
	snprintf(path, sizeof(path), "/dev/fd/%d", ends[0]);
	assert_non_null(file = pem_cache_read("key", path, true, &why));
	serial = file->serial;
	assert_ptr_equal(
	    pem_cache_read("certificate", path, false, &why), file);
	assert_string_equal(file->text, "a\nb");
	assert_int_equal(file->serial, serial);
	(void)close(ends[0]);
	write_text("public", "x");
	assert_int_equal(chmod("public", 0644), 0);
	assert_non_null(
	    file = pem_cache_read("certificate", "public", false, &why));
	assert_true(file->serial > serial);
	serial = file->serial;
	assert_null(pem_cache_read("key", "public", true, &why));
	assert_null(pem_cache_read("key", "public", true, &why));
	assert_int_equal(chmod("public", 0600), 0);
	assert_non_null(file = pem_cache_read("key", "public", true, &why));
	assert_int_equal(
	    pem_cache_read("key", "public", true, &why)->serial, serial + 1);
}

/* Whether a server that trusts only the CA accepts the client's certificate. */
static bool
client_is_accepted(void)
{
	struct link link = LINK;
	X509 *shown;
	bool accepted;

	serve(LIST(good));
	(void)tls_lib.X509_STORE_add_cert(
	    tls_lib.SSL_CTX_get_cert_store(server), ca);
	assert_int_equal(step(&link), RESULT_PENDING);
	tls_lib.SSL_set_verify(link.server, SSL_VERIFY_PEER, NULL);
	accepted = shake_hands(&link) == RESULT_OK;
	shown = tls_lib.SSL_get1_peer_certificate(link.server);
	assert_int_equal(shown != NULL, accepted);
	tls_lib.X509_free(shown);
	disconnect(&link);
	return accepted;
}

TEST(the_clients_chain_comes_from_its_file_or_from_the_system)
{
	X509 *client = CERTIFICATE(.subject = "client", .issuer = intermediate);

	go_to("rediss://db", NULL);
	url.use.cert = "client";
	url.use.key = "key";
	write_certificates("client", LIST(client, intermediate));
	assert_true(client_is_accepted());
	write_certificates("client", LIST(client));
	assert_false(client_is_accepted());
	assert_string_equal(why.text,
	    "'db:6379' refused the client certificate: tlsv1 alert "
	    "unknown ca; certificate hint");
	trust(intermediate, stranger);
	url.use.cert = "client";
	url.use.key = "key";
	url.use.insecure = true;
	assert_true(client_is_accepted());
}

/* ------------------------------------------------------------------ */
/* Handshakes that break */

/* The server answers the client's greeting with LEN BYTES, and closes. */
static enum result
answer_with(const char *bytes, size_t len)
{
	struct link link = LINK;
	char greeting[4096];
	enum result r;

	assert_int_equal(step(&link), RESULT_PENDING);
	assert_true(read(link.fd, greeting, sizeof(greeting)) > 0);
	assert_int_equal(write(link.fd, bytes, len), len);
	assert_int_equal(shutdown(link.fd, SHUT_WR), 0);
	r = step(&link);
	assert_int_equal(link.client.stage, TRANSPORT_CONNECTED);
	assert_int_equal(link.client.fd, -1);
	disconnect(&link);
	return r;
}

TEST(only_an_alert_about_the_client_is_a_refusal)
{
	static const struct {
		char alert;
		bool refusal;
	} cases[] = {
		{ .alert = SSL_AD_HANDSHAKE_FAILURE },
		{ .alert = SSL_AD_NO_CERTIFICATE },
		{ .alert = SSL_AD_BAD_CERTIFICATE, .refusal = true },
		{ .alert = SSL_AD_CERTIFICATE_UNKNOWN, .refusal = true },
		{ .alert = SSL_AD_ILLEGAL_PARAMETER },
		{ .alert = SSL_AD_ACCESS_DENIED, .refusal = true },
		{ .alert = SSL_AD_DECODE_ERROR },
		{ .alert = SSL_AD_CERTIFICATE_REQUIRED, .refusal = true },
	};

	go_to("rediss://db", NULL);
	for (size_t i = 0; i < COUNT(cases); i++) {
		const char record[] = { 0x15, 3, 3, 0, 2, 2, cases[i].alert };
		bool refusal = cases[i].refusal;
		char expected[200];

		snprintf(expected, sizeof(expected), "%s: %s%s",
		    refusal ? "'db:6379' refused the connection without a "
			      "client certificate (--cert, --key)"
			    : "no TLS with 'db:6379'",
		    tls_lib.ERR_reason_error_string(ERR_PACK(
			ERR_LIB_SSL, 0, SSL_AD_REASON_OFFSET + cases[i].alert)),
		    refusal || cases[i].alert == SSL_AD_HANDSHAKE_FAILURE
			? "; certificate hint"
			: "");
		assert_int_equal(answer_with(record, sizeof(record)),
		    refusal ? RESULT_REFUSED : RESULT_BROKEN);
		assert_int_equal(
		    why.status, refusal ? STATUS_REFUSED : STATUS_UNAVAILABLE);
		assert_string_equal(why.text, expected);
	}
}

#define NO_TLS "no TLS with 'db:6379': "
#define PORT_HINT " (is it a TLS port?)"

TEST(a_server_that_never_answered_may_not_speak_tls)
{
	struct link link = LINK;
	struct pollfd fd;
	short want;
	int ends[2];

	go_to("rediss://db", NULL);
	assert_int_equal(answer_with("", 0), RESULT_BROKEN);
	assert_string_equal(
	    why.text, NO_TLS "it closed the connection" PORT_HINT);
	assert_int_equal(answer_with("-ERR unknown\r\n", 14), RESULT_BROKEN);
	assert_string_equal(why.text, NO_TLS "wrong version number" PORT_HINT);
	/* This would raise SIGPIPE with write(2). */
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
	(void)close(ends[1]);
	link.client.tls = tls_new(&locator, NULL);
	(void)signal(SIGPIPE, SIG_DFL);
	assert_int_equal(
	    tls_shake_hands(link.client.tls, ends[0], &want, NULL, &why),
	    RESULT_BROKEN);
	(void)signal(SIGPIPE, SIG_IGN);
	assert_string_equal(why.text, NO_TLS "Broken pipe" PORT_HINT);
	(void)close(ends[0]);
	assert_int_equal(step(&link), RESULT_PENDING);
	assert_int_equal(
	    transport_watch(&link.client, &fd), link.client.deadline);
	assert_int_equal(fd.fd, link.client.fd);
	assert_int_equal(fd.events, POLLIN);
	disconnect(&link);
	locator.contact = LOCATOR_SERVER;
	assert_int_equal(answer_with("", 0), RESULT_BROKEN);
	assert_string_equal(why.text, NO_TLS "it closed the connection");
}

/* ------------------------------------------------------------------ */
/* Open connections */

static bool
resumes(void)
{
	struct link link = LINK;
	bool resumed;

	assert_int_equal(shake_hands(&link), RESULT_OK);
	resumed = openssl.SSL_session_reused(link.server);
	disconnect(&link);
	return resumed;
}

/* LINK has verified the server, and is the only connection. */
static void
reconnect(struct link *link)
{
	disconnect(link);
	assert_int_equal(shake_hands(link), RESULT_OK);
	assert_false(openssl.SSL_session_reused(link->server));
}

TEST(a_session_is_resumed_once_beside_the_connection_that_verified_it)
{
	struct link first = LINK, second = LINK;

	serve(LIST(good));
	go_to("rediss://db", NULL);
	url.use.cacert = "resumed";
	write_certificates("resumed", LIST(ca));
	locator.generation = 7;
	reconnect(&first);
	assert_int_equal(shake_hands(&second), RESULT_OK);
	assert_true(openssl.SSL_session_reused(second.server));
	assert_false(resumes());
	reconnect(&first);
	disconnect(&second);
	assert_true(resumes());
	reconnect(&first);
	reconnect(&first);
	locator.generation++;
	assert_false(resumes());
	reconnect(&first);
	write_certificates("resumed", LIST(ca));
	assert_false(resumes());
	/* A server that fails at the offer gets a full handshake at once. */
	reconnect(&first);
	assert_int_equal(step(&second), RESULT_PENDING);
	assert_int_equal(shutdown(second.fd, SHUT_WR), 0);
	assert_int_equal(step(&second), RESULT_PENDING);
	assert_int_equal(
	    transport_watch(&second.client, &(struct pollfd){ 0 }), 0);
	assert_int_equal(shake_hands(&second), RESULT_OK);
	assert_false(openssl.SSL_session_reused(second.server));
	disconnect(&second);
	disconnect(&first);
}

TEST(a_connection_tells_what_to_wait_for)
{
	static char bytes[1 << 22];
	struct link link = LINK;
	struct transport *t = &link.client;
	struct pollfd fd;
	size_t len, sent;
	int n;

	serve(LIST(good));
	go_to("rediss://db", NULL);
	assert_int_equal(shake_hands(&link), RESULT_OK);
	assert_string_equal(t->security.version, "TLSv1.3");
	assert_string_equal(t->security.cipher,
	    tls_lib.SSL_CIPHER_get_name(
		tls_lib.SSL_get_current_cipher(link.server)));
	assert_int_equal(t->security.expires, FAR_FUTURE_S);
	assert_int_equal(tls_lib.SSL_write(link.server, "abc", 3), 3);
	assert_int_equal(transport_recv(t, bytes, 2, &len, NULL), RESULT_OK);
	assert_int_equal(len, 2);
	assert_int_equal(transport_watch(t, &fd), 0);
	assert_int_equal(
	    transport_recv(t, bytes + 2, 9, &len, NULL), RESULT_OK);
	assert_string_equal(bytes, "abc");
	assert_int_equal(transport_watch(t, &fd), DEADLINE_NEVER);
	assert_int_equal(fd.events, POLLIN);
	assert_int_equal(
	    transport_send(t, bytes, sizeof(bytes), &len), RESULT_PENDING);
	assert_true(len >= 1 && len < sizeof(bytes));
	sent = len;
	assert_int_equal(transport_watch(t, &fd), DEADLINE_NEVER);
	assert_int_equal(fd.events, POLLOUT);
	/* The rest may come from another address. */
	assert_int_equal(transport_send(t, bytes + 8, sizeof(bytes) - 8, &len),
	    RESULT_PENDING);
	while ((n = tls_lib.SSL_read(link.server, bytes, 16384)) > 0)
		sent -= (size_t)n;
	assert_int_equal(sent, 0);
	assert_int_equal(shutdown(link.fd, SHUT_WR), 0);
	assert_int_equal(
	    transport_recv(t, bytes, 1, &len, NULL), RESULT_BROKEN);
	disconnect(&link);
}

static int
set_up(void **state)
{
	(void)umask(077);
	(void)signal(SIGPIPE, SIG_IGN);
	listener = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);
	if (scratch_enter(state) == -1 ||
	    bind(listener, &address.u.sa, address.len) == -1 ||
	    listen(listener, 8) == -1 ||
	    setenv("OPENSSL_CONF", "/dev/null", 1) == -1 ||
	    setenv("SSL_CERT_FILE", "bundle", 1) == -1 ||
	    certificates_start() == -1)
		return -1;
	ca = CERTIFICATE(.subject = "ca", .is_ca = true);
	stranger = CERTIFICATE(.subject = "stranger", .is_ca = true);
	intermediate =
	    CERTIFICATE(.subject = "intermediate", .is_ca = true, .issuer = ca);
	good = CERTIFICATE(FOR_DB, .issuer = ca);
	write_certificates("ca", LIST(ca));
	write_key("key", 0, NULL);
	write_key("locked", 0, "right");
	return 0;
}

RUN_TESTS(.before_all = set_up, .after_all = scratch_leave)
#endif
