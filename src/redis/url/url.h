/* SPDX-License-Identifier: MIT */
/*
 * Where the server is, and how to log in there:
 *
 *     redis://[user[:password]@]host[:port][/db][?query]; rediss:// with TLS
 *     unix://[user[:password]@]/path[?query], or a bare absolute path
 *     redis://host,host/db           that one of them which is the master
 *     redis+sentinel://host,host/service/db    the master that these name
 *     file:DIR                       no server: locks are files there
 *
 * A URL that redis-py accepts has the meaning that it has there, but a database
 * or a parameter that redis-py would silently drop is refused.  So is a URL
 * without a host, for which each host would use a server of its own.
 *
 *     url.c          the parts before the query
 *     url_query.c    the parameters
 *     url_decode.c   percent-encoding
 *     url_foreign.c  connection strings of other clients
 */
#ifndef URL_H
#define URL_H

#include <stddef.h>
#include <stdint.h>

struct failure;
struct password;

/* For messages that ask for a URL. */
#define URL_EXAMPLE "redis://HOST"
#define URL_LOCAL_EXAMPLE "redis://127.0.0.1 if no other host shares the locks"

/* How TLS is done: from options, or from the URL's ssl_* parameters. */
struct url_tls {
	const char *cacert; /* file of CAs instead of the system's, or NULL */
	const char *cert;   /* file of our certificate, or NULL */
	const char *key;    /* file of its key, or NULL */
	const char *sni;    /* the server's name instead of the host, or NULL */
	bool insecure;	    /* do not verify */
	const char *bundle; /* $SSL_CERT_FILE; NULL only if it is unset */
	/* These come from the URL's query only; NULL, 0 or false if absent. */
	const char *capath;	/* hashed directory of CAs, as for cacert */
	const char *cadata;	/* CAs as PEM text, as for cacert */
	const char *passphrase; /* of the key */
	const char *ciphers;	/* OpenSSL's list, for TLS 1.2 */
	int min_version;	/* as on the wire: 772 is TLS 1.3 */
	unsigned long verify_flags; /* OpenSSL's X509_V_FLAG_... to add */
	bool any_name;		/* verify the issuer, but not the name */
	/* Why a configured CA, name or certificate is not used; or NULL. */
	const char *ca_hint, *name_hint, *cert_hint;
};

/* What AUTH sends: from the URL, or from options.  NULL: not given. */
struct url_login {
	const char *user;
	const char *password;  /* may be "" */
	struct password *file; /* instead of password */
	const char *hint;      /* why a configured login is not used */
	/* What only a replaced url's file gives, so a server may refuse it. */
	enum { URL_OPTIONAL_NONE, URL_OPTIONAL_USER, URL_OPTIONAL_ALL } optional;
};

/* Whom to ask which server it is: all zero if the URL names just one. */
struct url_several {
	char hosts[1024]; /* "db1:6379,db2", as the URL has them */
	char service[128]; /* they are Sentinels, which know the master by this
			      name; "" if they are the servers themselves */
	bool tls;	   /* how to ask the Sentinels, and as whom */
	struct url_login login;
};

/* Parameters that stand for options, to be weighed against those. */
struct url_wishes {
	int64_t io_ms, connect_ms; /* 0 if not given */
	bool verification;	   /* use.insecure was stated, true or false */
};

struct url {
	bool tls;
	bool unix_socket;
	bool sentinel;	    /* one of the Sentinels of another URL */
	char host[256];	    /* name or address, no brackets; "" for a socket */
	char port[6];	    /* decimal, "6379" if not given */
	char path[108];	    /* socket path; "" for TCP */
	char directory[1024]; /* of file:, may be relative; "" for a server */
	int db;		    /* 0 if not given */
	char endpoint[300]; /* for messages: "db1:6379", "/run/redis.sock"; a
			       long directory is cut */
	struct url_login login;
	struct url_tls use;
	struct url_several several;
	struct url_wishes wishes;
	/* Of a lock on several servers: the next one, or NULL. */
	const struct url *next;
	char *strings; /* decoded from the text; copies of the URL share them */
	size_t strings_len;
};

/*
 * Parse TEXT, which may have white space around it.  Returns 0, and then the
 * caller owes url_free(); or -1 with F set (STATUS_CONFIG): the text names
 * what is wrong and never repeats a password.
 */
int url_parse(const char *text, struct url *url, struct failure *f);
/* Overwrite and free its strings.  A zeroed URL is fine. */
void url_free(struct url *url);

/* Whether LOGIN has a password that is not empty. */
bool url_has_secret(const struct url_login *login);
/* Whether both lead to the same locks, as far as their texts can tell. */
bool url_is_same(const struct url *a, const struct url *b);
/*
 * Whether KNOWN names every server of URL, with the same use of TLS, so that
 * its secrets may be sent there.  Aliases of a host do not count.
 */
bool url_covers(const struct url *known, const struct url *url);
/* Add HINT, one of a URL's, to the text of F.  Both may be NULL. */
void url_add_hint(struct failure *f, const char *hint);

#define URL_HOSTS_MAX 16
/*
 * The Nth of URL's hosts into ONE, from 0 on; false if there are no more.  URL
 * may have only one.
 */
bool url_nth(const struct url *url, int n, struct url *one);
/*
 * The server that somebody names instead, into OTHER: the same as URL but for its
 * host, which may be an IPv6 address, and its port.  False if they are odd.
 */
bool url_elsewhere(const struct url *url, const char *host, const char *port,
    struct url *other);

#endif
