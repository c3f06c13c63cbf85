/* SPDX-License-Identifier: MIT */
#include "run/workload/relay.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/message.h"
#include "base/os/descriptors.h"
#include "base/os/signals.h"
#include "base/os/task.h"
#include "base/os/title.h"
#include "lock/lock.h"
#include "run/workload/outlet.h"

#define CHUNK 65536
/* The next holder may read the output, so the release waits this long. */
#define DELIVERY_TIME (50 * DEADLINE_MS)
/* A writer that outlives the command is given up after this much silence. */
#define QUIET_TIME (250 * DEADLINE_MS)

/*
 * Any other request asks for the tail, and is the deadline of await_writers().
 */
#define REQUEST_FINISH INT64_C(-1)

/* Each has a thread, since a write to the caller's descriptor can block. */
struct stream {
	struct relay *relay;
	int in, out;		    /* in is -1 when it has ended */
	uint64_t read, recorded;    /* bytes; peek() records ahead */
	_Atomic uint64_t delivered; /* UINT64_MAX: it has ended */
};

/* task_lock() guards the ring, the scratch pipe, and reading from a stream. */
struct relay {
	const char *name;
	struct stream streams[2]; /* stdout and stderr, or one for both */
	int count;
	int scratch[2];
	int progress; /* an eventfd: "delivered" has changed */
	_Atomic bool
	    lost; /* a write has failed, but not for lack of a reader */
	size_t size;
	uint64_t total;
	char ring[LIMIT_OUTPUT];
};

/* Record those of the LEN bytes at OFFSET in S that are new. */
static void
record(struct stream *s, uint64_t offset, const char *data, size_t len)
{
	struct relay *r = s->relay;

	while (s->recorded < offset + len) {
		size_t from = (size_t)(s->recorded - offset);
		size_t at = (size_t)(r->total % r->size), n = len - from;

		n = n < r->size - at ? n : r->size - at;
		memcpy(r->ring + at, data + from, n);
		r->total += n;
		s->recorded += n;
	}
}

/* Record what is in the pipe of S, and leave it there. */
static void
peek(struct stream *s)
{
	static char data[CHUNK];
	const int *scratch = s->relay->scratch;
	uint64_t offset = s->read;
	ssize_t n;

	if (s->in == -1)
		return;
	fcntl(scratch[1], F_SETPIPE_SZ, fcntl(s->in, F_GETPIPE_SZ));
	tee(s->in, scratch[1], INT32_MAX, SPLICE_F_NONBLOCK);
	for (; (n = read(scratch[0], data, CHUNK)) > 0; offset += (size_t)n)
		record(s, offset, data, (size_t)n);
}

/* Wait for the next bytes.  Returns their number, or 0 at the end. */
static size_t
receive(struct stream *s, char data[static CHUNK])
{
	ssize_t n;

	do {
		poll(&(struct pollfd){ s->in, POLLIN, 0 }, 1, -1);
		task_lock();
		n = read(s->in, data, CHUNK);
		/* A backlog of stdout must not push out a later error. */
		if (n > 0 && s != s->relay->streams)
			peek(s->relay->streams);
		if (n > 0) {
			record(s, s->read, data, (size_t)n);
			s->read += (size_t)n;
		}
		task_unlock();
	} while (n == -1);
	return (size_t)n;
}

/*
 * Returns false if the reader is gone.  After any other error only these bytes
 * are lost: without the relay, the command would not die of it either.
 */
static bool
deliver(struct stream *s, const char *data, size_t len)
{
	if (descriptors_write(s->out, data, len) == 0)
		return true;
	if (errno == EPIPE)
		return false;
	if (!atomic_exchange(&s->relay->lost, true))
		message_error(
		    s->relay->name, "cannot pass on the command's output: %m");
	return true;
}

/* Without a reader the pipe is closed, so the command gets SIGPIPE. */
static void *
copy(void *arg)
{
	struct stream *s = arg;
	char data[CHUNK];
	size_t n;
	int handle;

	while ((n = receive(s, data)) > 0 && deliver(s, data, n)) {
		s->delivered += n;
		eventfd_write(s->relay->progress, 1);
	}
	task_lock();
	peek(s);
	handle = outlet_close(s->in);
	s->in = -1;
	task_unlock();
	close(s->out);
	s->delivered = UINT64_MAX;
	eventfd_write(s->relay->progress, 1);
	outlet_reject_writers(handle);
	return NULL;
}

static void
await_delivery(struct relay *r, const uint64_t goals[static 2], int64_t until)
{
	struct pollfd fds[2] = { { r->progress, POLLIN, 0 } };
	eventfd_t count;

	for (int i = 0; i < r->count; i++)
		while (r->streams[i].delivered < goals[i] &&
		       deadline_now() < until) {
			deadline_poll(fds, 1, -1, until);
			eventfd_read(r->progress, &count);
		}
}

static bool
has_writer(const struct relay *r)
{
	bool found = false;

	task_lock();
	for (int i = 0; i < r->count; i++) {
		struct pollfd hangup = { r->streams[i].in, 0, 0 };

		found |= hangup.fd != -1 && poll(&hangup, 1, 0) == 0;
	}
	task_unlock();
	return found;
}

/*
 * A log filter, as in "exec > >(ts)", writes the last lines after the command's
 * end, and exits.  A daemon keeps the pipe open, so the wait is bounded.
 */
static void
await_writers(struct relay *r, int64_t until)
{
	struct pollfd fds[2] = { { r->progress, POLLIN, 0 } };
	eventfd_t count;

	while (has_writer(r) && deadline_now() < until &&
	       deadline_poll(fds, 1, -1,
		   deadline_min(until, deadline_now() + QUIET_TIME)) == 1)
		eventfd_read(r->progress, &count);
}

/* Answer requests until the last one, or until netflock has ended. */
static void
serve(struct relay *r, int channel)
{
	static char tail[1 + LIMIT_OUTPUT]; /* "lost", and the bytes */
	uint64_t goals[2] = { 0, 0 };
	int64_t request;

	send(channel, tail, 1, MSG_NOSIGNAL); /* ready */
	while (recv(channel, &request, sizeof(request), 0) == sizeof(request)) {
		size_t len, start;

		if (request != REQUEST_FINISH)
			await_writers(r, request);
		task_lock();
		for (int i = 0; i < r->count; i++) {
			peek(&r->streams[i]);
			goals[i] = r->streams[i].recorded;
		}
		len = r->total < r->size ? (size_t)r->total : r->size;
		start = (size_t)((r->total - len) % r->size);
		memcpy(mempcpy(tail + 1, r->ring + start, len - start), r->ring,
		    start);
		task_unlock();
		if (request == REQUEST_FINISH)
			break;
		await_delivery(r, goals, deadline_now() + DELIVERY_TIME);
		tail[0] = r->lost ? 1 : 0;
		send(channel, tail, 1 + len, MSG_NOSIGNAL);
	}
	await_delivery(r, goals, DEADLINE_NEVER);
	close(channel);
}

/* In the grandchild. */
[[noreturn]] static void
run(struct relay *r, int channel)
{
	static const uint64_t ends[2] = { UINT64_MAX, UINT64_MAX };
	sigset_t all;

	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, NULL);
	setsid();
	title_set_relay();
	descriptors_close_inherited();
	descriptors_null(r->count == 1 ? 2 : 1);
	r->progress = eventfd(0, EFD_NONBLOCK);
	if (chdir("/") == -1 || r->progress == -1 ||
	    pipe2(r->scratch, O_NONBLOCK) == -1)
		_exit(1);
	for (int i = 0; i < r->count; i++)
		if (task_thread(copy, &r->streams[i]) != 0)
			_exit(1);
	serve(r, channel);
	await_delivery(r, ends, DEADLINE_NEVER);
	_exit(0);
}

/* If stdout and stderr are one file, one pipe keeps the order of the writes. */
static int
open_streams(struct relay *r, int streams[static 2])
{
	struct stat out, err;
	int ends[2];

	if (fstat(STDOUT_FILENO, &out) == -1 ||
	    fstat(STDERR_FILENO, &err) == -1)
		return -1;
	r->count = out.st_dev == err.st_dev && out.st_ino == err.st_ino ? 1 : 2;
	if (streams[0] != -1)
		r->count = 1;
	for (int i = 0; i < r->count; i++) {
		if (outlet_open(ends, r->name) == -1 ||
		    fcntl(ends[0], F_SETFL, O_NONBLOCK) == -1)
			return -1;
		r->streams[i].relay = r;
		r->streams[i].in = ends[0];
		r->streams[i].out =
		    i + 1 < r->count ? STDOUT_FILENO : STDERR_FILENO;
		streams[i] = streams[1] = ends[1];
	}
	return 0;
}

int
relay_start(struct lock *lock, size_t size, int streams[static 2])
{
	static struct relay r;
	int channel, target = streams[0];
	char ready;
	pid_t pid;

	r.name = lock->want.name;
	r.size = size;
	if (open_streams(&r, streams) == -1)
		return -1;
	pid = task_fork(SOCK_SEQPACKET | SOCK_CLOEXEC, &channel);
	if (pid == 0 && fork() != 0)
		_exit(0);
	if (pid == 0 && target != -1)
		dup2(target, STDERR_FILENO);
	descriptors_close(&target);
	if (pid == 0) {
		lock_abandon(lock);
		relay_close_streams(streams);
		run(&r, channel);
	}
	if (pid == -1)
		return -1;
	for (int i = 0; i < r.count; i++)
		close(r.streams[i].in);
	waitpid(pid, NULL, 0);
	if (recv(channel, &ready, 1, 0) == 1)
		return channel;
	errno = EAGAIN; /* it lacked a process, a thread or a descriptor */
	return -1;
}

void
relay_close_streams(const int streams[static 2])
{
	if (streams[0] != -1)
		close(streams[0]);
	if (streams[1] != streams[0])
		close(streams[1]);
}

static bool
send_request(int relay, int64_t request)
{
	return send(relay, &request, sizeof(request), MSG_NOSIGNAL) != -1;
}

bool
relay_tail(int relay, char dst[static LIMIT_OUTPUT], struct lock_run *run,
    int64_t until)
{
	struct pollfd fds[2] = { { relay, POLLIN, 0 } };
	int64_t now = deadline_now();
	char lost = 0;
	struct iovec parts[] = { { &lost, 1 }, { dst, LIMIT_OUTPUT } };
	ssize_t n = 0;

	/* The rest of the time is for the delivery and the reply. */
	if (relay != -1 &&
	    send_request(relay, now + (until - now - DELIVERY_TIME) * 3 / 4) &&
	    deadline_poll(fds, 1, -1, until) == 1)
		n = readv(relay, parts, 2);
	if (n > 0) {
		run->output = dst;
		run->output_len = (size_t)n - 1;
	}
	return lost != 0;
}

void
relay_finish(int relay, struct signals *signals, int64_t until)
{
	char byte;

	if (!send_request(relay, REQUEST_FINISH))
		return;
	/* A tail that came too late is still to be read. */
	while (signals_sleep(signals, relay, until) == 0 &&
	       recv(relay, &byte, 1, MSG_DONTWAIT) > 0)
		;
}
