/* SPDX-License-Identifier: MIT */
/* What the files of the doctor share, and nobody but tests sees. */
#ifndef DOCTOR_INNER_H
#define DOCTOR_INNER_H

#include "base/error/limits.h"
#include "lock/token.h"
#include "doctor/doctor.h"
#include "redis/session/transport.h"
#include "redis/topology/failover.h"

struct reply;

/* ------------------------------------------------------------------ */
/* judge.c: facts, and what they mean. */

/* Texts are "" and numbers -1 while they are not known. */
struct doctor_facts {
	char endpoint[300];
	char peer[108];	 /* the address that we are connected to */
	bool local;	 /* it is on this machine */
	int failed;	 /* addresses that did not answer ... */
	char tried[300]; /* ... and all that were tried: "::1 (refused), ..." */
	char user[256];	 /* "default" if none is named */
	bool password;

	bool encrypted; /* as the URL wants it; more only if tls is set */
	bool tls, verified;
	struct tls_security security;
	int64_t now_s; /* our clock */

	char kind[32], version[32]; /* "redis", "7.0.15" */
	char mode[32], role[32];    /* "standalone", "master" */
	char master[300];	    /* of a replica */
	bool active_replica;	    /* KeyDB: a replica that accepts writes */
	int64_t nodes;		    /* of a cluster that have locks */
	bool several;		    /* hosts are in the URL */
	char run_id[64];	    /* of its process, which no other has */
	bool age_known;		    /* it says for how long it has been up */

	int samples;
	int64_t median_us, most_us;
	bool clock; /* the server told its time: */
	int64_t ahead_us, error_us;

	char policy[32]; /* "noeviction" */
	int64_t memory_limit, memory_used;
	int64_t clients_limit, clients;
	bool full; /* a command was refused for want of memory */
	char append_only[8], fsync[16]; /* "yes", "everysec" */
	char save[200];			/* "3600 1 300 100" */
	bool save_known;
	char stops_writes[8]; /* stop-writes-on-bgsave-error */
	char fsync_pauses[8]; /* no-appendfsync-on-rewrite */
	bool configurable; /* CONFIG SET is allowed */

	struct terms terms;
	bool default_ttl, endless;
	bool needs_connection; /* the lock is a subscription */
	bool sentinels;
	struct failover failover;
	int wait_replicas;
	int64_t replicas; /* that are connected */
};

/* All unknown. */
void doctor_facts_init(struct doctor_facts *facts);

/* Fill in all of F, without advice. */
void judge(struct doctor_finding *f, const char *check, enum doctor_level level,
    const char *format, ...) __attribute__((format(printf, 4, 5)));

/* What the facts mean for one check: each fills in all of F. */
typedef void doctor_judge(
    const struct doctor_facts *facts, struct doctor_finding *f);
doctor_judge doctor_judge_reach, doctor_judge_tls, doctor_judge_login,
    doctor_judge_server, doctor_judge_role, doctor_judge_latency,
    doctor_judge_clock, doctor_judge_memory, doctor_judge_clients,
    doctor_judge_eviction, doctor_judge_persistence, doctor_judge_snapshots,
    doctor_judge_age;

bool doctor_is_cluster(const struct doctor_facts *facts);
/* Whether each change is on disk before the server replies. */
bool doctor_is_durable(const struct doctor_facts *facts);
/* Whether a failed snapshot would make the server refuse writes. */
bool doctor_stops_writes(const struct doctor_facts *facts);
/* Whether ADDRESS, as text, is one of this very machine's loopback. */
bool doctor_is_loopback(const char *address);

/* product.c */
struct doctor_product {
	const char *kind;
	const char *marker;  /* a field of INFO that only it has, or NULL */
	const char *version; /* the field of its version; NULL: the marker */
	const char *caveat;  /* why its locks may not exclude, or NULL */
	int oldest;	     /* the first major version that works */
	bool tested;
	bool on_disk; /* it writes every change to disk, and evicts nothing */
};

/* The line "FIELD:value" of what INFO says; false if there is none. */
bool doctor_info(const char *info, const char *field, char *dst, size_t size);
/* Correct the kind and version of a server that calls itself Redis. */
void doctor_identify(struct doctor_facts *facts, const char *info);
/* Never NULL: an unknown kind has a row without properties. */
const struct doctor_product *doctor_product(const struct doctor_facts *facts);

/* ------------------------------------------------------------------ */
/* trial.c */

/* Take a lock and give it back.  0, or -1 and F says why that is impossible. */
int doctor_lock(const struct doctor *doctor, struct failure *f);

/* ------------------------------------------------------------------ */
/* directory.c: all there is to say of --url file:DIR. */

void doctor_directory(const struct doctor *doctor);

/* ------------------------------------------------------------------ */
/* rights.c */

#define DOCTOR_COMMANDS 5 /* that need rights: run, status, ... */
#define DOCTOR_RIGHTS 40  /* at most */

struct doctor_rights {
	enum {
		DOCTOR_HAS,
		DOCTOR_LACKS,
		DOCTOR_ABSENT,
		DOCTOR_UNTRIED /* for want of another one */
	} has[DOCTOR_RIGHTS];
	/* Rights to keys show only with a command that one may give. */
	bool keys_tried, keys_denied, channels_tried, channels_denied;
	bool database_denied; /* then the probes of commands prove nothing */
	bool full; /* as in the facts */
};

/* A request that shows whether we have a right. */
struct doctor_probe {
	const char *words[8]; /* ends with NULL */
	bool for_cluster, for_sentinels; /* other servers are not asked */
	/* Of no lock, and of nobody else: "PREFIX:{NAME}:TOKEN". */
	char key[LIMIT_PREFIX + LIMIT_NAME + sizeof(":{}:") + TOKEN_SIZE];
};

/* That for right N, from 0 on; the last one subscribes.  False: no more. */
bool doctor_rights_probe(struct doctor_probe *p, size_t n, const char *prefix,
    const char *name, const char *random);
/* REPLY is what the server said to it; NULL if it closed the connection. */
void doctor_rights_note(
    struct doctor_rights *r, size_t n, const struct reply *reply);
/* The trial has shown that the server refuses TIME in scripts. */
void doctor_rights_lack_time(struct doctor_rights *r);
/* What is missing for command N: "run", "status", "reset", "reset-all". */
void doctor_rights_judge(const struct doctor_rights *r, size_t n,
    const char *user, const struct session_settings *settings,
    struct doctor_finding *f);

#endif
