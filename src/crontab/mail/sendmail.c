/* SPDX-License-Identifier: MIT */
#include "crontab/mail/sendmail.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/error/failure.h"
#include "base/os/descriptors.h"
#include "base/time/deadline.h"
#include "crontab/mail/mail.h"

#define PATIENCE_MS 30000
#define POLL_MS 20

struct sendmail {
	pid_t pid;
	/* We keep the input's read end, to see what sendmail leaves unread. */
	int input[2], output[2];
	struct span next, body; /* what is still to be written, in this order */
	enum encoding encoding;
	int64_t stalled_at;
	const _Atomic int64_t *until;
	char printed[256]; /* the beginning of its output */
};

static bool
has_time(const struct sendmail *s)
{
	return deadline_now() < deadline_min(s->stalled_at, *s->until);
}

/* Returns 0, or an errno value. */
static int
spawn(struct sendmail *s, const struct mail *m)
{
	posix_spawn_file_actions_t files;
	posix_spawnattr_t attributes;
	sigset_t none;
	int error;

	if (pipe2(s->input, O_CLOEXEC) == -1 ||
	    pipe2(s->output, O_CLOEXEC) == -1 ||
	    fcntl(s->input[1], F_SETFL, O_NONBLOCK) == -1 ||
	    fcntl(s->output[0], F_SETFL, O_NONBLOCK) == -1)
		return errno;
	sigemptyset(&none);
	posix_spawnattr_init(&attributes);
	posix_spawnattr_setsigmask(&attributes, &none);
	posix_spawnattr_setflags(
	    &attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETPGROUP);
	posix_spawn_file_actions_init(&files);
	posix_spawn_file_actions_adddup2(&files, s->input[0], STDIN_FILENO);
	posix_spawn_file_actions_adddup2(&files, s->output[1], STDOUT_FILENO);
	posix_spawn_file_actions_adddup2(&files, s->output[1], STDERR_FILENO);
	while ((error = posix_spawn(&s->pid, m->program, &files, &attributes,
		    m->argv.all, m->envp)) == EAGAIN &&
	       has_time(s))
		poll(NULL, 0, POLL_MS);
	posix_spawn_file_actions_destroy(&files);
	posix_spawnattr_destroy(&attributes);
	return error;
}

static void
write_input(struct sendmail *s)
{
	static char encoded[65536];
	bool encodes = s->encoding != ENCODING_NONE;
	struct span *part = s->next.len > 0 || encodes ? &s->next : &s->body;
	ssize_t n;

	if (s->next.len == 0 && encodes)
		s->next = (struct span){ encoded,
			encoding_encode(
			    s->encoding, encoded, sizeof(encoded), &s->body) };
	n = write(s->input[1], part->at, part->len);
	if (n > 0) {
		part->at += n;
		part->len -= (size_t)n;
		s->stalled_at = deadline_after_ms(PATIENCE_MS);
	}
	if (s->next.len + s->body.len == 0)
		descriptors_close(&s->input[1]);
}

static void
read_output(struct sendmail *s)
{
	size_t len = strlen(s->printed), room = sizeof(s->printed) - len - 1;
	char rest[4096];

	if (room > 0)
		(void)!read(s->output[0], s->printed + len, room);
	else
		(void)!read(s->output[0], rest, sizeof(rest));
}

static int
judge(struct sendmail *s, int wstatus, struct failure *f)
{
	char byte;

	read_output(s);
	s->printed[strcspn(s->printed, "\n")] = '\0';
	if (wstatus != 0)
		return failure_set(f, STATUS_OS,
		    "sendmail failed with status %d%s%s",
		    WIFEXITED(wstatus) ? WEXITSTATUS(wstatus)
				       : 128 + WTERMSIG(wstatus),
		    s->printed[0] != '\0' ? ": " : "", s->printed);
	if (s->input[1] != -1 || read(s->input[0], &byte, 1) != 0)
		return failure_set(
		    f, STATUS_OS, "sendmail did not read all of it");
	return 0;
}

static int
supervise(struct sendmail *s, struct failure *f)
{
	int wstatus;

	while (waitpid(s->pid, &wstatus, WNOHANG) != s->pid) {
		struct pollfd fds[] = { { s->input[1], POLLOUT, 0 },
			{ s->output[0], POLLIN, 0 } };

		if (!has_time(s)) {
			kill(-s->pid, SIGKILL);
			return failure_set(
			    f, STATUS_OS, "sendmail did not finish in time");
		}
		poll(fds, 2, POLL_MS);
		if (fds[0].revents != 0)
			write_input(s);
		if (fds[1].revents != 0)
			read_output(s);
	}
	return judge(s, wstatus, f);
}

int
sendmail_run(const struct mail *m, struct span body,
    const _Atomic int64_t *until, struct failure *f)
{
	struct sendmail s = { .input = { -1, -1 },
		.output = { -1, -1 },
		.next = span_of(m->head.data),
		.body = body,
		.encoding = m->encoding,
		.stalled_at = deadline_after_ms(PATIENCE_MS),
		.until = until };
	int error = spawn(&s, m);
	int result = error == 0
			 ? supervise(&s, f)
			 : failure_set(f, STATUS_OS, "cannot run '%s': %s",
			       m->program, strerror(error));

	for (int i = 0; i < 2; i++) {
		descriptors_close(&s.input[i]);
		descriptors_close(&s.output[i]);
	}
	return result;
}
