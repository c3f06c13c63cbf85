/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=connection sanitized limit=60 */
/*
 * Sessions on real sockets, and the names of their hosts.  These are resolved
 * by a getaddrinfo() of our own, so that they can have any addresses, or none
 * for ever.
 */
#include "redis/session/session.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cmocka/test.h"

#include "base/error/failure.h"
#include "base/error/status.h"
#include "base/time/deadline.h"
#include "cmocka/scratch_directory.h"
#include "redis/session/session_inner.h"
#include "redis/url/url.h"

static struct failure why;

/* ------------------------------------------------------------------ */
/* Names */

static struct addrinfo *
address(const char *host, int port, struct addrinfo *next)
{
	struct addrinfo *a = calloc(1, sizeof(*a));
	struct sockaddr_in *in = calloc(1, sizeof(struct sockaddr_in6));

	assert_non_null(a);
	assert_non_null(in);
	in->sin_family = AF_INET;
	in->sin_port = htons((uint16_t)port);
	a->ai_addrlen = sizeof(*in);
	if (inet_pton(AF_INET, host, &in->sin_addr) != 1) {
		struct sockaddr_in6 *in6 = (void *)in;

		in6->sin6_family = AF_INET6;
		if (inet_pton(AF_INET6, host, &in6->sin6_addr) != 1) {
			free(in);
			free(a);
			return NULL;
		}
		a->ai_addrlen = sizeof(*in6);
	}
	a->ai_addr = (void *)in;
	a->ai_family = in->sin_family;
	a->ai_socktype = SOCK_STREAM;
	a->ai_next = next;
	return a;
}

static int other_port; /* the first address's, for "two" */
static const char *name_of_two = "two";

int
getaddrinfo(const char *restrict node, const char *restrict service,
    const struct addrinfo *restrict hints, struct addrinfo **restrict res)
{
	int port = atoi(service);

	*res = address(node, port, NULL);
	if (*res != NULL)
		return 0;
	if (hints->ai_flags & AI_NUMERICHOST)
		return EAI_NONAME;
	if (strcmp(node, name_of_two) == 0)
		*res = address(
		    "127.0.0.1", other_port, address("127.0.0.1", port, NULL));
	while (strcmp(node, "slow") == 0)
		pause();
	if (strcmp(node, "busy") == 0)
		return EAI_AGAIN;
	if (strcmp(node, "crash") == 0)
		_exit(1);
	errno = EMFILE;
	if (strcmp(node, "system") == 0)
		return EAI_SYSTEM;
	/* These are not found without a configured network. */
	if (strncmp(node, "hidden-", 7) == 0 && hints->ai_flags & AI_ADDRCONFIG)
		return strcmp(node, "hidden-name") == 0	  ? EAI_NONAME
		       : strcmp(node, "hidden-data") == 0 ? EAI_NODATA
							  : EAI_ADDRFAMILY;
	if (strncmp(node, "hidden-", 7) == 0)
		*res = address("127.0.0.1", port, NULL);
	for (int i = 20; strcmp(node, "many") == 0 && i >= 0; i--)
		*res = address("127.0.0.1", port + i, *res);
	return *res == NULL ? EAI_NONAME : 0;
}

void
freeaddrinfo(struct addrinfo *a)
{
	while (a != NULL) {
		struct addrinfo *next = a->ai_next;

		free(a->ai_addr);
		free(a);
		a = next;
	}
}

/* ------------------------------------------------------------------ */
/* Servers */

/* MS on a machine and a build as slow as this one is just now:
 * tests/lib/runner/pace.py. */
static int
stretched(int ms)
{
	const char *first = getenv("NETFLOCK_TIME_FACTOR");
	const char *path = getenv("NETFLOCK_TIME_FACTOR_FILE");
	double factor = first == NULL ? 1 : atof(first);
	FILE *f = path == NULL ? NULL : fopen(path, "re");

	if (f != NULL) {
		if (fscanf(f, "%lf", &factor) != 1)
			fail_msg("%s: no number", path);
		fclose(f);
	}
	return (int)(ms * factor);
}

static void
stop_process(pid_t pid)
{
	if (pid <= 0) /* it has not started, and kill() would hit our group */
		return;
	(void)kill(pid, SIGKILL);
	(void)waitpid(pid, NULL, 0);
}

/* ------------------------------------------------------------------ */
/* Sessions */

/* One at a time, with its URL. */
static struct url url;
static struct session_settings settings;

static struct session *
session_to(const char *text)
{
	struct session *s;

	url_free(&url);
	if (url_parse(text, &url, &why) != 0)
		fail_msg("%s", why.text);
	settings = (struct session_settings){ .url = &url,
		.connect_ns = 5000 * DEADLINE_MS };
	s = session_new(&settings);
	assert_non_null(s);
	return s;
}

/* The descriptor to poll for, or -1. */
static int
watched(const struct session *s)
{
	struct pollfd fd;

	(void)session_watch(s, &fd);
	return fd.fd;
}

static enum result
ask(struct session *s, int ms, const char *const *words, struct reply **reply)
{
	size_t n = 0;

	while (words[n] != NULL)
		n++;
	why.text[0] = '\0';
	return session_call(s,
	    &(struct session_request){
		.argc = n, .argv = words, .deadline = deadline_after_ms(ms) },
	    reply, &why);
}

#define WORDS(...) ((const char *const[]){ __VA_ARGS__, NULL })

/* Ask, and have the result WANT and a text with PART. */
static void
ends(struct session *s, const char *word, enum result want, const char *part)
{
	struct reply *reply;
	enum result r = ask(s, stretched(2000), WORDS(word), &reply);

	if (r != want)
		fail_msg("%s: result %d, %s", word, (int)r, why.text);
	if (strstr(why.text, part) == NULL)
		fail_msg("%s: no '%s' in: %s", word, part, why.text);
	if (r != RESULT_OK)
		assert_null(reply);
	reply_free(reply);
}

struct expectation {
	struct session *s;
	const char *word;
	enum result want;
	const char *part;
};

static void *
expect(void *arg)
{
	const struct expectation *e = arg;

	ends(e->s, e->word, e->want, e->part);
	return NULL;
}

/* The same in another thread, from which no process is forked. */
static void
ends_in_a_thread(
    struct session *s, const char *word, enum result want, const char *part)
{
	struct expectation e = { s, word, want, part };
	pthread_t thread;

	assert_int_equal(pthread_create(&thread, NULL, expect, &e), 0);
	assert_int_equal(pthread_join(thread, NULL), 0);
}

/* The text of a reply that must be OK. */
static const char *
answer(struct session *s, const char *const *words)
{
	static char text[100];
	struct reply *reply;

	if (ask(s, stretched(2000), words, &reply) != RESULT_OK)
		fail_msg("%s: %s", words[0], why.text);
	snprintf(text, sizeof(text), "%s", reply_text(reply));
	reply_free(reply);
	return text;
}

/* It took at least MS, and not much longer. */
static void
took(int64_t since, int ms)
{
	int64_t passed = (deadline_now() - since) / DEADLINE_MS;

	if (passed > ms + stretched(150))
		(void)poll(NULL, 0, 200); /* the runner was held up, too */
	if (passed < ms || passed > ms + stretched(150))
		fail_msg("took %lld ms, not %d", (long long)passed, ms);
}

TEST(an_interrupt_ends_the_wait_for_a_name)
{
	struct session *s = session_to("redis://slow");
	int readable = open("/dev/null", O_RDONLY | O_CLOEXEC);
	struct reply *r;

	session_interrupt(s, readable);
	assert_int_equal(ask(s, 5000, WORDS("PING"), &r), RESULT_INTERRUPTED);
	session_free(s);
	(void)close(readable);
}

#define PING_SIZE ((int)sizeof("*1\r\n$4\r\nPING\r\n") - 1)
#define NEVER (-1)

/*
 * A child that writes TEXT to whoever connects to FD.  It closes the connection
 * after HANG_UP_AFTER bytes, or NEVER.
 */
static pid_t
start_answering(int fd, const char *text, int hang_up_after)
{
	pid_t pid = fork();
	char bytes[2 * PING_SIZE];

	assert_int_not_equal(pid, -1);
	if (pid == 0)
		(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	while (pid == 0) {
		int one = accept(fd, NULL, NULL);

		(void)!write(one, text, strlen(text));
		if (hang_up_after > 0)
			(void)!recv(
			    one, bytes, (size_t)hang_up_after, MSG_WAITALL);
		if (hang_up_after != NEVER)
			(void)close(one);
	}
	return pid;
}

/* It is cut short in the middle of the request: no SIGPIPE, and it is heard. */
TEST(a_server_may_say_why_it_hangs_up)
{
	struct sockaddr_un un = { .sun_family = AF_UNIX, .sun_path = "socket" };
	char path[PATH_MAX + sizeof("/socket")];
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct session *s;
	size_t size = 4 << 20;
	char *word = malloc(size);
	struct reply *r;
	pid_t pid;

	assert_non_null(word);
	memset(word, 'x', size);
	word[size - 1] = '\0';
	snprintf(path, sizeof(path), "%s/socket", scratch_path);
	s = session_to(path);
	assert_int_equal(bind(fd, (struct sockaddr *)&un, sizeof(un)), 0);
	assert_int_equal(listen(fd, 5), 0);
	pid = start_answering(fd, "-ERR max number of clients reached\r\n", 0);
	assert_int_equal(
	    ask(s, stretched(2000), WORDS(word), &r), RESULT_RETRY);
	assert_non_null(strstr(why.text, "says: ERR max number of clients"));
	assert_null(r);
	stop_process(pid);
	(void)close(fd);
	free(word);
	session_free(s);
}

/* ------------------------------------------------------------------ */
/* Addresses */

/* Bind a socket to *PORT of 127.0.0.1.  If that is 0, it gets a free port. */
static int
bind_port(int *port)
{
	struct sockaddr_in in = { .sin_family = AF_INET,
		.sin_port = htons((uint16_t)*port),
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t len = sizeof(in);
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	(void)setsockopt(
	    fd, SOL_SOCKET, SO_REUSEADDR, &(int){ 1 }, sizeof(int));
	assert_int_equal(bind(fd, (struct sockaddr *)&in, len), 0);
	assert_int_equal(getsockname(fd, (struct sockaddr *)&in, &len), 0);
	*port = ntohs(in.sin_port);
	return fd;
}

/* A port on which nobody listens (FULL: nobody accepts), as long as *FD is
 * open. */
static int
dead_port(int full, int *fd)
{
	struct sockaddr_in in;
	socklen_t len = sizeof(in);
	int port = 0;

	*fd = bind_port(&port);
	assert_int_equal(getsockname(*fd, (struct sockaddr *)&in, &len), 0);
	if (full)
		assert_int_equal(listen(*fd, 0), 0);
	for (int i = 0; i < full; i++)
		(void)connect(
		    socket(
			AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0),
		    (struct sockaddr *)&in, len);
	return port;
}

/* The same as start_answering(), at *PORT as bind_port() takes it. */
static pid_t
start_listening(int *port, const char *text, int hang_up_after)
{
	int fd = bind_port(port);

	assert_int_equal(listen(fd, 8), 0);
	pid_t pid = start_answering(fd, text, hang_up_after);

	(void)close(fd);
	return pid;
}

static struct session *
session_at(const char *host, int port)
{
	char text[100];

	snprintf(text, sizeof(text), "redis://%s:%d", host, port);
	return session_to(text);
}

/* Nothing has been heard of children from here on. */
static void
forget_children(void)
{
	struct timespec none = { 0, 0 };
	sigset_t child;

	sigemptyset(&child);
	sigaddset(&child, SIGCHLD);
	(void)sigtimedwait(&child, NULL, &none);
}

/* No child has ended, but for those that were waited for by themselves. */
static void
no_helper_is_left(void)
{
	sigset_t pending;

	assert_true(waitpid(-1, NULL, WNOHANG | __WALL) <= 0);
	sigpending(&pending);
	assert_false(sigismember(&pending, SIGCHLD));
}

TEST(every_address_of_a_name_is_tried)
{
	int fd, port = 0;
	pid_t pid = start_listening(&port, "+PONG\r\n", NEVER);
	struct session *s = session_at("127.0.0.1", port);

	forget_children();
	assert_string_equal(answer(s, WORDS("PING")), "PONG");
	session_free(s);
	other_port = dead_port(0, &fd);
	s = session_at("two", port);
	assert_string_equal(answer(s, WORDS("PING")), "PONG");
	no_helper_is_left();
	/* The addresses are kept. */
	name_of_two = "nothing";
	session_close(s);
	assert_string_equal(answer(s, WORDS("PING")), "PONG");
	name_of_two = "two";
	session_free(s);
	(void)close(fd);
	/* A silent first one gets its share of the time, not more. */
	other_port = dead_port(8, &fd);
	s = session_at("two", port);
	assert_string_equal(answer(s, WORDS("PING")), "PONG");
	session_free(s);
	(void)close(fd);
	stop_process(pid);
}

TEST(an_old_address_is_better_than_none)
{
	int fd, port = 0;
	pid_t pid = start_listening(&port, "+PONG\r\n", NEVER);
	struct session *s = session_at("two", port);

	other_port = dead_port(0, &fd);
	assert_string_equal(answer(s, WORDS("PING")), "PONG");
	session_close(s);
	stop_process(pid);
	ends(s, "PING", RESULT_BROKEN, "connection refused");
	/* Now the name is to be resolved anew, and cannot be. */
	name_of_two = "nothing";
	pid = start_listening(&port, "+PONG\r\n", NEVER);
	assert_string_equal(answer(s, WORDS("PING")), "PONG");
	name_of_two = "two";
	session_free(s);
	(void)close(fd);
	stop_process(pid);
}

/* The old address still accepts connections, so only the loss is a hint. */
TEST(a_name_is_resolved_again_after_a_timeout_or_a_hang_up)
{
	int new_port = 0;
	pid_t new_server = start_listening(&new_port, "+new\r\n", NEVER);

	for (int hangs_up = 0; hangs_up <= 1; hangs_up++) {
		struct reply *none;

		/* The process remembers the last answer for each name. */
		name_of_two = hangs_up ? "two" : "pair";
		other_port = 0;
		struct session *s = session_at(name_of_two, new_port);
		pid_t old_server = start_listening(
		    &other_port, "+old\r\n", hangs_up ? 2 * PING_SIZE : NEVER);

		assert_string_equal(answer(s, WORDS("PING")), "old");
		other_port = new_port;
		if (hangs_up)
			ends(s, "PING", RESULT_BROKEN, "");
		else
			assert_int_equal(
			    ask(s, 20, WORDS("PING"), &none), RESULT_TIMEOUT);
		assert_string_equal(answer(s, WORDS("PING")), "new");
		session_free(s);
		stop_process(old_server);
	}
	stop_process(new_server);
}

TEST(names_without_addresses_are_said_so)
{
	struct session *s = session_to("redis://none:7000");
	int64_t now;
	struct reply *r;

	ends(s, "PING", RESULT_BROKEN,
	    "cannot connect to 'none:7000': name or service not known");
	ends_in_a_thread(s, "PING", RESULT_BROKEN, "name or service not known");
	session_free(s);
	s = session_to("redis://busy");
	ends(s, "PING", RESULT_BROKEN, "temporary failure in name res");
	session_free(s);
	/* A resolver that does not answer does not outlast the deadline. */
	s = session_to("redis://slow");
	forget_children();
	now = deadline_now();
	assert_int_equal(ask(s, 200, WORDS("PING"), &r), RESULT_BROKEN);
	took(now, 200);
	assert_non_null(strstr(why.text, "name not resolved"));
	no_helper_is_left();
	session_free(s);
}

TEST(connecting_has_a_budget_of_its_own)
{
	struct session *s;
	int64_t now = deadline_now();
	struct reply *r;

	session_free(session_to("redis://slow"));
	settings.connect_ns = 100 * DEADLINE_MS;
	s = session_new(&settings);
	assert_int_equal(ask(s, 5000, WORDS("PING"), &r), RESULT_BROKEN);
	took(now, 100);
	assert_non_null(strstr(why.text, "timed out after "));
	session_free(s);
}

TEST(ipv6_works_where_it_exists)
{
	struct sockaddr_in6 in6 = { .sin6_family = AF_INET6,
		.sin6_addr = IN6ADDR_LOOPBACK_INIT };
	int fd = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
	socklen_t len = sizeof(in6);
	struct session *s;
	pid_t pid;

	if (bind(fd, (struct sockaddr *)&in6, sizeof(in6)) != 0) {
		print_message("# no IPv6 here\n");
		(void)close(fd);
		return;
	}
	assert_int_equal(getsockname(fd, (struct sockaddr *)&in6, &len), 0);
	assert_int_equal(listen(fd, 1), 0);
	pid = start_answering(fd, "+PONG\r\n", NEVER);
	(void)close(fd);
	s = session_at("[::1]", ntohs(in6.sin6_port));
	assert_string_equal(answer(s, WORDS("PING")), "PONG");
	session_free(s);
	stop_process(pid);
}

/* ------------------------------------------------------------------ */
/* Connections and resolvers */

TEST(closing_a_session_leaves_its_connection_to_another_process)
{
	int port = 0;
	pid_t pid = start_listening(&port, "+PONG\r\n", NEVER);
	struct session *s = session_at("127.0.0.1", port);
	int inherited;

	assert_string_equal(answer(s, WORDS("PING")), "PONG");
	assert_true(fcntl(watched(s), F_GETFD) & FD_CLOEXEC);
	inherited = dup(watched(s));
	session_close(s);
	assert_int_equal(send(inherited, "x", 1, MSG_NOSIGNAL), 1);
	(void)close(inherited);
	session_free(s);
	stop_process(pid);
}

TEST(tls_is_never_replaced_by_plain_text)
{
	struct session *s = session_to("rediss://127.0.0.1:1");

#ifdef NETFLOCK_TLS
	ends(s, "PING", RESULT_BROKEN, "connection refused");
	session_free(s);
	s = session_to("rediss://127.0.0.1:1");
	url.use.cacert = "/nonexistent";
	ends(s, "PING", RESULT_REFUSED, "'/nonexistent'");
#else
	ends(s, "PING", RESULT_REFUSED, "without TLS");
#endif
	assert_int_equal(why.status, STATUS_CONFIG);
	session_free(s);
}

/* Resolve the URL's host to the end. */
static enum result
resolved(const char *text, struct resolve_list *list, const char **reason)
{
	struct resolve_helper helper = { 0 };
	enum result r;

	session_free(session_to(text));
	while ((r = resolve_url(&helper, &url, list, reason)) == RESULT_PENDING)
		(void)poll(&(struct pollfd){ helper.fd, POLLIN, 0 }, 1, -1);
	assert_int_equal(helper.owner, 0);
	return r;
}

TEST(a_name_gives_its_first_sixteen_addresses_or_a_reason)
{
	static const char *const hidden[] = { "redis://hidden-name",
		"redis://hidden-family", "redis://hidden-data" };
	struct resolve_list list;
	const char *reason;
	int unused = dup(0);

	(void)close(unused);
	assert_int_equal(resolved("redis://many:100", &list, &reason), 0);
	assert_int_equal(list.count, RESOLVE_MAX);
	for (int i = 0; i < RESOLVE_MAX; i++) {
		assert_int_equal(ntohs(list.at[i].u.in.sin_port), 100 + i);
		assert_int_equal(list.at[i].len, sizeof(struct sockaddr_in));
	}
	for (size_t i = 0; i < COUNT(hidden); i++)
		assert_int_equal(
		    resolved(hidden[i], &list, &reason), RESULT_OK);
	assert_int_equal(
	    resolved("redis://system", &list, &reason), RESULT_BROKEN);
	assert_string_equal(reason, strerror(EMFILE));
	assert_int_equal(
	    resolved("redis://crash", &list, &reason), RESULT_BROKEN);
	assert_string_equal(reason, "the name could not be resolved");
	assert_int_equal(fcntl(unused, F_GETFD), -1);
}

TEST(a_child_leaves_its_parents_resolver_alone)
{
	struct resolve_helper helper = { 0 };
	struct resolve_list list;
	const char *reason;
	pid_t child;
	int status;

	session_free(session_to("redis://slow"));
	assert_int_equal(
	    resolve_url(&helper, &url, &list, &reason), RESULT_PENDING);
	child = fork();
	if (child == 0) {
		bool own = resolve_url(&helper, &url, &list, &reason) ==
			       RESULT_PENDING &&
			   helper.owner == getpid();

		resolve_stop(&helper);
		_exit(own ? 0 : 1);
	}
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_int_equal(status, 0);
	forget_children();
	assert_int_equal(
	    resolve_url(&helper, &url, &list, &reason), RESULT_PENDING);
	resolve_stop(&helper);
	assert_int_equal(fcntl(helper.fd, F_GETFD), -1);
	no_helper_is_left();
}

TEST(a_tcp_connection_notices_a_dead_peer)
{
	static const struct {
		int level, name, value;
	} options[] = {
		{ IPPROTO_TCP, TCP_NODELAY, 1 },
		{ SOL_SOCKET, SO_KEEPALIVE, 1 },
		{ IPPROTO_TCP, TCP_KEEPIDLE, 10 },
		{ IPPROTO_TCP, TCP_KEEPINTVL, 5 },
		{ IPPROTO_TCP, TCP_KEEPCNT, 3 },
		{ IPPROTO_TCP, TCP_USER_TIMEOUT, 15000 },
	};
	int port = 0;
	pid_t pid = start_listening(&port, "+PONG\r\n", NEVER);
	struct session *s = session_at("two", port);

	other_port = port;
	assert_string_equal(answer(s, WORDS("PING")), "PONG");
	for (size_t i = 0; i < COUNT(options); i++) {
		int value = 0;
		socklen_t len = sizeof(value);

		assert_int_equal(getsockopt(watched(s), options[i].level,
				     options[i].name, &value, &len),
		    0);
		assert_int_equal(value, options[i].value);
	}
	session_free(s);
	stop_process(pid);
}

static int
set_up(void **state)
{
	sigset_t child;

	/* As the program does: a helper must not look like an interrupt. */
	sigemptyset(&child);
	sigaddset(&child, SIGCHLD);
	sigprocmask(SIG_BLOCK, &child, NULL);
	return scratch_enter(state);
}

RUN_TESTS(.before_all = set_up, .after_all = scratch_leave)
