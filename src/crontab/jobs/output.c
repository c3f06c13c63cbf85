/* SPDX-License-Identifier: MIT */
#include "crontab/jobs/output.h"

#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/message.h"
#include "base/os/descriptors.h"
#include "base/os/signals.h"
#include "base/os/task.h"
#include "base/os/title.h"
#include "crontab/jobs/process_limit.h"
#include "crontab/jobs/start.h"
#include "options/options.h"
#include "run/workload/outlet.h"

#define SOCKET_TYPE (SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK)
#define HOLD_MS 5000
#define SYNC_MS 200
/* The time for sendmail in a shutdown, and then for the log. */
#define LAST_MAIL (5000 * DEADLINE_MS)
#define LAST_LOG (500 * DEADLINE_MS)
/* Docker sends KILL ten seconds after TERM. */
#define SHUTDOWN_TIME (9250 * DEADLINE_MS)

/* Debian's cron gives a job a deleted file, and the others a pipe. */
static bool
logs_to_cron(const struct crontab_call *call)
{
	struct stat st;

	return !call->loop && getpid() != 1 && fstat(STDERR_FILENO, &st) == 0 &&
	       (S_ISFIFO(st.st_mode) ||
		   (S_ISREG(st.st_mode) && st.st_nlink == 0));
}

static bool
hold_message(void *arg, enum message_event event, const char *line)
{
	struct outputs *all = arg;

	if (!message_is_problem(event) || !mail_route(&all->own).mails)
		return false;
	if (all->held.len == 0)
		all->mail_at = deadline_after_ms(HOLD_MS);
	text_format(&all->held, "%s\n", line);
	return true;
}

int
output_open(
    struct outputs *all, const struct crontab_call *call, struct signals *stops)
{
	*all = (struct outputs){ .link = { -1, -1 },
		.stops = stops,
		.own = { .call = call,
		    .name = call->name,
		    .command = call->path },
		.mail_at = DEADLINE_NEVER };
	if (!call->as_cron)
		return 0;
	all->shared = task_share(sizeof(*all->shared));
	if (all->shared == NULL)
		return -1;
	all->shared->until = DEADLINE_NEVER;
	all->shared->is_init = getpid() == 1;
	all->shared->logs_to_cron = logs_to_cron(call);
	if (socketpair(AF_UNIX, SOCKET_TYPE, 0, all->link) == -1)
		return -1;
	if (all->shared->logs_to_cron && !message_is_json() &&
	    !options_flag(call->options, OPTION_SYSLOG))
		message_divert(hold_message, all);
	return 0;
}

/* The signals stay blocked, so only KILL ends a collector early. */
static int
fork_collector(struct outputs *all, struct output *o, size_t reserve)
{
	int ends[2] = { -1, -1 }, channel[2] = { -1, -1 };
	pid_t pid = -1;

	if (outlet_open(ends, o->source.name) == 0 &&
	    socketpair(AF_UNIX, SOCKET_TYPE, 0, channel) == 0)
		pid = process_limit_fork(reserve);
	o->pipe = ends[1];
	o->channel = channel[1];
	if (pid <= 0)
		output_close(o);
	if (pid == 0) {
		setsid();
		(void)signals_reopen(all->stops, 0); /* they only hurry it */
		title_set_relay();
		message_divert(NULL, NULL);
		close(all->link[0]);
		collector_run(
		    &o->source, (struct collector_links){ .pipe = ends[0],
				    .front = channel[0],
				    .pass = all->link[1],
				    .shared = all->shared,
				    .stops = all->stops });
	}
	descriptors_close(&ends[0]);
	descriptors_close(&channel[0]);
	return pid > 0 ? 0 : -1;
}

int
output_start(struct outputs *all, struct output *o, const struct start *s,
    size_t reserve)
{
	*o = (struct output){ .pipe = -1,
		.channel = -1,
		.source = { .call = s->call,
		    .name = s->name,
		    .command = s->job->command,
		    .variables = s->job->variables,
		    .only_failure = s->job->mails_only_failure } };
	return all->shared != NULL ? fork_collector(all, o, reserve) : 0;
}

void
output_close(struct output *o)
{
	descriptors_close(&o->pipe);
	descriptors_close(&o->channel);
}

int64_t
output_mail_held(struct outputs *all)
{
	struct output o = { .source = all->own };

	if (deadline_now() < all->mail_at)
		return all->mail_at;
	all->mail_at = deadline_after_ms(HOLD_MS);
	if (fork_collector(all, &o, 1) == 0) {
		(void)descriptors_write(o.pipe, all->held.data, all->held.len);
		output_end(&o);
		output_close(&o);
		text_free(&all->held);
		all->mail_at = DEADLINE_NEVER;
	}
	return all->mail_at;
}

void
output_stop(struct outputs *all)
{
	if (all->shared != NULL)
		all->shared->stopped_at = deadline_now();
}

/* A shutdown that has already outlasted Docker's limit has another one. */
static int64_t
last_mail_until(int64_t stopped_at, int64_t now)
{
	int64_t limit = stopped_at + SHUTDOWN_TIME;

	return deadline_min(
	    now + LAST_MAIL, now < limit ? limit : DEADLINE_NEVER);
}

int
output_finish(struct outputs *all)
{
	struct collector_shared *shared = all->shared;
	struct pollfd closed[2] = { { all->link[0], POLLIN, 0 } };
	int number = 0;

	if (shared == NULL)
		return 0;
	message_divert(NULL, NULL);
	(void)descriptors_write(STDERR_FILENO, all->held.data, all->held.len);
	text_free(&all->held);
	send(all->link[0], "", 1, MSG_NOSIGNAL);
	close(all->link[1]);
	if (shared->stopped_at == 0) {
		number =
		    signals_sleep(all->stops, all->link[0], DEADLINE_NEVER);
		if (number == 0)
			return 0;
		output_stop(all);
	}
	shared->until = last_mail_until(shared->stopped_at, deadline_now());
	deadline_poll(closed, 1, -1, shared->until + LAST_LOG);
	return number;
}

static bool
send_packet(
    const struct output *o, enum collector_packet kind, const char *line)
{
	char packet[1 + MESSAGE_LINE];
	size_t len = strnlen(line, MESSAGE_LINE);

	packet[0] = (char)kind;
	memcpy(packet + 1, line, len);
	return o->channel != -1 &&
	       send(o->channel, packet, 1 + len, MSG_NOSIGNAL) != -1;
}

/* In the log, the last lines of a job stand before the news of its end. */
static void
await_log(const struct output *o)
{
	char byte;

	if (send_packet(o, COLLECTOR_SYNC, "") &&
	    poll(&(struct pollfd){ o->channel, POLLIN, 0 }, 1, SYNC_MS) == 1)
		(void)recv(o->channel, &byte, 1, 0);
}

/* What a pass prints, cron would mail a second time.  JSON is for a log. */
static bool
mail_message(void *arg, enum message_event event, const char *line)
{
	const struct output *o = arg;

	if (message_is_problem(event)) {
		struct route route = mail_route(&o->source);

		if (!route.logs)
			return send_packet(o, COLLECTOR_MESSAGE, line) &&
			       !o->source.call->loop && !message_is_json() &&
			       !isatty(STDERR_FILENO);
		if (route.mails)
			(void)send_packet(o, COLLECTOR_MESSAGE, line);
	}
	if (event == MESSAGE_ENDED || event == MESSAGE_ERROR)
		await_log(o);
	return false;
}

void
output_attach(struct outputs *all, struct output *o)
{
	descriptors_close(&all->link[0]);
	descriptors_close(&all->link[1]);
	if (all->shared != NULL)
		message_divert(mail_message, o);
}

void
output_fail(const struct output *o)
{
	(void)send_packet(o, COLLECTOR_FAILED, "");
}

void
output_end(const struct output *o)
{
	(void)send_packet(o, COLLECTOR_END, "");
}
