/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=crontab sanitized limit=60 */
/*
 * When the output of a job is mailed or logged.  This file takes the place of
 * sendmail.c and of the system log, and lists what reaches them.
 */
#include "crontab/mail/collector.h"

#include <sys/socket.h>
#include <sys/stat.h>

#include "base/error/failure.h"
#include "base/error/status.h"
#include "base/os/task.h"
#include "base/syslog.h"
#include "crontab/mail/sendmail.h"
#include "crontab/mail/spool.h"

#include "crontab/shop.h"
#include "crontab/simulation.h"

#define BODY_MAX 8000000
#define CANNOT_MAIL "netflock: shop/a: cannot mail the output, so it "

/* As in "mail@3000(text)", with '|' for a newline. */
static struct trace {
	char text[2048];
	int64_t now_ms;
	bool sender_leads_session;
} *trace;

static struct mail_source source = {
	.call = &call, .name = "shop/a", .command = "work"
};
static struct spool spool;
static bool mail_fails;
static int pass[2] = { -1,
	-1 }; /* the link of a collector, and its other end */
static int log_pipe[2], real_stdout, real_stderr;

static void
add_entry(const char *kind, struct span text)
{
	char *end = strchr(trace->text, '\0'), size[24];

	snprintf(size, sizeof(size), "%zu bytes", text.len);
	if (text.len > 200)
		text = span_of(size);
	snprintf(end, sizeof(trace->text) - (size_t)(end - trace->text),
	    "%s%s%s%.0d(%.*s)", end > trace->text ? " " : "", kind,
	    trace->now_ms > 0 ? "@" : "", (int)trace->now_ms, SPAN_ARGS(text));
	while ((end = strchr(end, '\n')) != NULL)
		*end = '|';
}

/* Whatever has been printed or closed comes first. */
static void
note(const char *kind, struct span text)
{
	const char *printed = read_available(log_pipe[0]);

	if (*printed != '\0')
		add_entry("log", span_of(printed));
	if (pass[0] != -1 && fcntl(pass[0], F_GETFD) == -1) {
		add_entry("detach", span_of(""));
		pass[0] = -1;
	}
	if (kind != NULL)
		add_entry(kind, text);
}

int
sendmail_run(const struct mail *m, struct span body,
    const _Atomic int64_t *until, struct failure *f)
{
	(void)m;
	trace->sender_leads_session = getsid(0) == getpid();
	if (mail_fails)
		return failure_set(f, STATUS_OS, "no queue");
	note(*until == DEADLINE_NEVER ? "mail" : "hurried-mail", body);
	return 0;
}

bool
syslog_send(const char *path, int severity, const char *text)
{
	(void)path;
	note(severity == 4 ? "syslog" : "syslog-error", span_of(text));
	return true;
}

bool
syslog_is_journal(int fd, const char *stream)
{
	(void)fd;
	(void)stream;
	return false;
}

/* Until end(), both stdout and stderr go to the trace. */
static void
begin(const char *extra, const char *mailto)
{
	static const _Atomic int64_t never = DEADLINE_NEVER;

	spool = (struct spool){ .source = &source, .until = &never };
	*trace = (struct trace){ 0 };
	simulation_reset(0);
	mail_fails = source.only_failure = false;
	scratch_write("sendmail", 0700, "#!/bin/sh\n");
	open_shop(extra);
	message_divert(NULL, NULL);
	if (mailto != NULL)
		setenv("MAILTO", mailto, 1);
	fflush(stdout);
	assert_int_equal(pipe2(log_pipe, O_CLOEXEC | O_NONBLOCK), 0);
	dup2(log_pipe[1], STDOUT_FILENO);
	dup2(log_pipe[1], STDERR_FILENO);
}

static void
end(const char *title, const char *expected)
{
	note(NULL, span_of(""));
	dup2(real_stdout, STDOUT_FILENO);
	dup2(real_stderr, STDERR_FILENO);
	close(log_pipe[0]);
	close(log_pipe[1]);
	close_shop();
	message_form(false, false);
	assert_text(title, trace->text, expected);
}

/* ------------------------------------------------------------------ */
/* The collector. */

struct step {
	enum {
		DONE,
		WRITE,
		CLOSE,
		MESSAGE,
		SYNC,
		FAIL,
		END,
		DIE,
		FINISH,
		TERM
	} action;
	int64_t at_ms;
	const char *text;
};

static const struct run {
	const char *title, *options, *mailto;
	bool only_failure, mail_fails, is_init, logs_to_cron, shuts_down;
	struct step steps[8];
	const char *trace;
} runs[] = {
#define STEP(what, ms) { .action = (what), .at_ms = (ms) }
#define PRINT(ms, data) { .action = WRITE, .at_ms = (ms), .text = (data) }
#define SAY(ms, line) { .action = MESSAGE, .at_ms = (ms), .text = (line) }
	{ .title = "no output",
	    .steps = { STEP(CLOSE, 1), STEP(END, 9000) },
	    .trace = "exit@9000()" },
	{ .title = "the status follows the output",
	    .steps = { PRINT(0, "a"), STEP(CLOSE, 1), SAY(2999, "failed"),
		STEP(END, 3000) },
	    .trace = "mail@3000(a|failed|) exit@3000()" },
	{ .title = "the job goes on without its output",
	    .steps = { PRINT(0, "a\n"), STEP(CLOSE, 100), SAY(9000, "failed"),
		STEP(END, 9001) },
	    .trace = "mail@3100(a|) mail@9001(failed|) exit@9001()" },
	{ .title = "a job without output has no mail to hurry",
	    .steps = { STEP(CLOSE, 1), SAY(100, "late"), STEP(END, 9000) },
	    .trace = "mail@9000(late|) exit@9000()" },
	{ .title = "a background process after a success",
	    .steps = { PRINT(0, "a\n"), STEP(END, 100), PRINT(70000, "b"),
		STEP(CLOSE, 200000) },
	    .trace = "mail@60100(a|) mail@200000(b) exit@200000()" },
	{ .title = "a background process after a failure",
	    .steps = { PRINT(0, "a\n"), STEP(FAIL, 50), STEP(END, 100),
		STEP(CLOSE, 9000) },
	    .trace = "mail@5100(a|) exit@9000()" },
	{ .title = "messages leave two mails for the end",
	    .steps = { SAY(100, "one"), SAY(200, "two"), SAY(70000, "three"),
		STEP(CLOSE, 200000), SAY(300000, "four"), STEP(END, 400000) },
	    .trace = "mail@60100(one|two|) mail@203000(three|) "
		     "mail@400000(four|) exit@400000()" },
	{ .title = "the end of the run frees one of those",
	    .steps = { SAY(0, "one"), PRINT(70000, "a"), STEP(END, 80000),
		STEP(CLOSE, 200000) },
	    .trace = "mail@60000(one|) mail@140000(a) exit@200000()" },
	{ .title = "-n and a success",
	    .only_failure = true,
	    .steps = { PRINT(0, "a\n"), STEP(CLOSE, 1), STEP(END, 9000) },
	    .trace = "exit@9000()" },
	{ .title = "-n and a failure",
	    .only_failure = true,
	    .steps = { PRINT(0, "a\n"), STEP(CLOSE, 1), STEP(FAIL, 9000),
		STEP(END, 9000) },
	    .trace = "mail@9000(a|) exit@9000()" },
	{ .title = "-n and a warning",
	    .only_failure = true,
	    .steps = { PRINT(0, "a\n"), SAY(1, "late"), STEP(CLOSE, 2),
		STEP(END, 3) },
	    .trace = "mail@3(a|late|) exit@3()" },
	{ .title = "a killed front",
	    .steps = { STEP(DIE, 100), STEP(CLOSE, 9000) },
	    .trace = "mail@5100(netflock: this job's netflock was killed|) "
		     "exit@9000()" },
	{ .title = "the same in a shutdown",
	    .only_failure = true,
	    .shuts_down = true,
	    .steps = { PRINT(0, "a\n"), STEP(DIE, 1), STEP(CLOSE, 2) },
	    .trace = "hurried-mail@2(a|) exit@2()" },
	{ .title = "the same without a recipient",
	    .only_failure = true,
	    .mailto = "",
	    .steps = { PRINT(0, "a\n"), SAY(0, "late"), STEP(DIE, 1),
		STEP(CLOSE, 2) },
	    .trace = "exit@2()" },
	{ .title = "the pass waits for a filter, but not for a daemon",
	    .steps = { PRINT(0, "a\n"), STEP(END, 100), STEP(FINISH, 200),
		PRINT(900, "b\n"), STEP(CLOSE, 1000) },
	    .trace = "detach@350() mail@1000(a|b|) exit@1000()" },
	{ .title = "it need not wait later on",
	    .steps = { STEP(END, 100), STEP(FINISH, 900), STEP(CLOSE, 1000) },
	    .trace = "detach@900() exit@1000()" },
	{ .title = "no collector outlives process 1",
	    .is_init = true,
	    .steps = { PRINT(0, "a\n"), STEP(END, 0), STEP(FINISH, 0),
		STEP(CLOSE, 1000) },
	    .trace = "mail@250(a|) detach@250() exit@1000()" },
	{ .title = "a shutdown limits only the mails that it waits for",
	    .shuts_down = true,
	    .steps = { PRINT(0, "a\n"), STEP(END, 0), STEP(FINISH, 0),
		PRINT(900, "b\n"), STEP(CLOSE, 1000) },
	    .trace =
		"hurried-mail@250(a|) detach@250() mail@1000(b|) exit@1000()" },
	{ .title = "TERM hurries a collector only after the pass",
	    .steps = { PRINT(0, "a\n"), STEP(TERM, 1), STEP(END, 100),
		STEP(FINISH, 500), STEP(CLOSE, 1000) },
	    .trace = "detach@500() mail@500(a|) exit@1000()" },
	{ .title = "a log gets whole lines, and the rest at the end",
	    .options = "--loop",
	    .mailto = "",
	    .steps = { PRINT(1, "a\n\nb"), PRINT(2, "c\nd"),
		SAY(3, "logged by the front"), STEP(SYNC, 3), STEP(CLOSE, 4),
		STEP(END, 9) },
	    .trace = "log@1(shop/a: a|shop/a: |) log@2(shop/a: bc|) synced@3() "
		     "log@4(shop/a: d|) exit@9()" },
	{ .title = "the rest does not wait for a daemon",
	    .options = "--loop",
	    .steps = { PRINT(0, "a"), STEP(END, 100), STEP(CLOSE, 1000) },
	    .trace = "log@350(shop/a: a|) mail@1000(a) exit@1000()" },
	{ .title = "a loop logs what -n does not mail",
	    .options = "--loop",
	    .only_failure = true,
	    .steps = { PRINT(0, "a"), STEP(END, 100), STEP(CLOSE, 1000) },
	    .trace = "log@350(shop/a: a|) exit@1000()" },
	{ .title = "a mail does not break a line of the log",
	    .options = "--loop",
	    .steps = { SAY(0, "one"), PRINT(1, "a"), PRINT(70000, "b\n"),
		STEP(CLOSE, 70001), STEP(END, 70001) },
	    .trace = "mail@60000(one|a) log@70000(shop/a: ab|) mail@70001(b|) "
		     "exit@70001()" },
	{ .title = "after a failed mail, all goes to the log",
	    .mail_fails = true,
	    .steps = { SAY(0, "one"), PRINT(70000, "a"), SAY(70001, "two"),
		STEP(CLOSE, 70002), STEP(END, 70002) },
	    .trace = "log@60000(" CANNOT_MAIL
		     "follows here: no queue|shop/a: one|) log@70001(shop/a: "
		     "a|shop/a: two|) exit@70002()" },
	{ .title = "a loop has logged it already",
	    .options = "--loop",
	    .mail_fails = true,
	    .steps = { PRINT(0, "a\n"), STEP(CLOSE, 1), STEP(END, 1) },
	    .trace = "log(shop/a: a|) log@1(" CANNOT_MAIL
		     "is only in this log: no queue|) exit@1()" },
	{ .title = "after the pass, cron's log is closed",
	    .mail_fails = true,
	    .logs_to_cron = true,
	    .steps = { PRINT(0, "a\n"), STEP(END, 0), STEP(FINISH, 0),
		STEP(CLOSE, 1000) },
	    .trace =
		"detach@250() syslog-error@1000(" CANNOT_MAIL
		"follows here: no queue) syslog@1000(shop/a: a) exit@1000()" },
	{ .title = "unless that has the output already",
	    .mail_fails = true,
	    .logs_to_cron = true,
	    .steps = { SAY(0, "one"), STEP(END, 70000), STEP(FINISH, 70000),
		PRINT(80000, "a\n"), STEP(CLOSE, 80000) },
	    .trace = "log@60000(" CANNOT_MAIL
		     "follows here: no queue|shop/a: one|) detach@70250() "
		     "log@80000(shop/a: a|) exit@80000()" },
	{ .title = "output that is logged anyway stays out of the system log",
	    .options = "--loop",
	    .mailto = "",
	    .logs_to_cron = true,
	    .steps = { STEP(END, 0), PRINT(500, "a"), STEP(FINISH, 900),
		PRINT(950, "b\n"), STEP(CLOSE, 1000) },
	    .trace = "log@900(shop/a: a|) detach@900() log@950(shop/a: b|) "
		     "exit@1000()" },
	{ .title = "another log stays open",
	    .mail_fails = true,
	    .steps = { PRINT(0, "a\n"), STEP(END, 0), STEP(FINISH, 0),
		STEP(CLOSE, 1000) },
	    .trace = "detach@250() log@1000(" CANNOT_MAIL
		     "follows here: no queue|shop/a: a|) exit@1000()" },
};

/* The collector's process also plays the job, the front and the pass. */
static const struct step *next_step;
static int job_pipe[2], front[2];

static void
send_packet(enum collector_packet kind, const char *text)
{
	char packet[64];
	int len = snprintf(
	    packet, sizeof(packet), "%c%s", kind, text != NULL ? text : "");

	send(front[1], packet, (size_t)len, 0);
}

static void
take_step(const struct step *s)
{
	static const unsigned char packets[] = { [MESSAGE] = COLLECTOR_MESSAGE,
		[SYNC] = COLLECTOR_SYNC,
		[FAIL] = COLLECTOR_FAILED,
		[END] = COLLECTOR_END };

	if (s->action == WRITE)
		(void)!write(job_pipe[1], s->text, strlen(s->text));
	else if (s->action == CLOSE)
		close(job_pipe[1]);
	else if (s->action == DIE)
		shutdown(front[1], SHUT_WR);
	else if (s->action == FINISH)
		send(pass[1], "", 1, 0);
	else if (s->action == TERM)
		receive_signal(SIGTERM);
	else
		send_packet(packets[s->action], s->text);
}

/* The collector waits: note what it has done, and play the next step. */
static bool
play(int timeout_ms)
{
	bool has_step =
	    next_step->action != DONE &&
	    (timeout_ms == -1 || next_step->at_ms < trace->now_ms + timeout_ms);
	char byte;

	note(recv(front[1], &byte, 1, 0) == 1 ? "synced" : NULL, span_of(""));
	if (!has_step && timeout_ms == -1)
		_exit(1);
	trace->now_ms =
	    has_step ? next_step->at_ms : trace->now_ms + timeout_ms;
	if (has_step) {
		set_elapsed_ms(trace->now_ms);
		take_step(next_step++);
	}
	return has_step;
}

static void
collect(const struct run *r)
{
	const int type = SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK;
	struct collector_shared shared = { .is_init = r->is_init,
		.logs_to_cron = r->logs_to_cron };
	struct signals stops;

	shared.stopped_at = r->shuts_down;
	shared.until = r->shuts_down ? 1 : DEADLINE_NEVER;
	if (pipe2(job_pipe, O_CLOEXEC) == -1 ||
	    socketpair(AF_UNIX, type, 0, front) == -1 ||
	    socketpair(AF_UNIX, type, 0, pass) == -1 ||
	    signals_take(&stops) == -1)
		_exit(1);
	next_step = r->steps;
	simulation.expects_event = play;
	collector_run(&source, (struct collector_links){ .pipe = job_pipe[0],
				   .front = front[0],
				   .pass = pass[0],
				   .shared = &shared,
				   .stops = &stops });
}

TEST(output_is_passed_on_when_it_is_complete_or_has_waited_enough)
{
	for (const struct run *r = runs; r < runs + COUNT(runs); r++) {
		int wstatus = -1;
		pid_t pid;

		begin(r->options, r->mailto);
		source.only_failure = r->only_failure;
		mail_fails = r->mail_fails;
		pid = fork();
		if (pid == 0)
			collect(r);
		waitpid(pid, &wstatus, 0);
		note(wstatus == 0 ? "exit" : "hang", span_of(""));
		end(r->title, r->trace);
	}
}

/* ------------------------------------------------------------------ */
/* The spool. */

/* Add COUNT lines of 1,000 bytes. */
static void
flood(size_t count)
{
	static char line[1000];

	memset(line, 'x', sizeof(line) - 1);
	line[sizeof(line) - 1] = '\n';
	while (count-- > 0)
		spool_add(&spool, line, sizeof(line));
}

TEST(a_full_mail_is_sent_at_once_and_ends_with_a_line)
{
	begin(NULL, NULL);
	flood(BODY_MAX / 1000);
	note("full", span_of(""));
	spool_add(&spool, "a", 1);
	flood(BODY_MAX / 1000 - 1);
	spool_add(&spool, "b", 1);
	flood(1);
	spool_finish(&spool);
	end("a flood",
	    "full() mail(8000000 bytes) mail(7999001 bytes) mail(1001 bytes)");
}

TEST(a_fourth_mail_goes_to_the_log)
{
	begin(NULL, NULL);
	spool.reserved = 2;
	for (const char *text = "abcd"; *text != '\0'; text++) {
		spool_add(&spool, text, 1);
		spool_finish(&spool);
		note(spool.reserved != 2 ? "unreserved" : NULL, span_of(""));
	}
	end("four mails",
	    "mail(a) mail(b) mail(c) log(" CANNOT_MAIL
	    "follows here: this run has sent its three mails|shop/a: d|)");
}

TEST(after_the_first_mail_a_message_follows_the_output)
{
	begin(NULL, NULL);
	for (int i = 0; i < 2; i++) {
		spool_add_message(&spool, "late");
		spool_add(&spool, "a", 1);
		spool_flush_mail(&spool);
	}
	mail_fails = true;
	spool_add_message(&spool, "failed");
	spool_flush_mail(&spool);
	end("messages", "mail(late|a) mail(a|late|) log(" CANNOT_MAIL
			"follows here: no queue|shop/a: failed|)");
}

TEST(without_a_sendmail_a_pass_logs_messages_among_the_output)
{
	begin(NULL, NULL);
	spool.routed = spool.route.logs = true;
	spool_add(&spool, "a", 1);
	spool_add_message(&spool, "one");
	spool_add_message(&spool, "two");
	note(spool_has_mail(&spool) ? "waiting" : "done", span_of(""));
	spool_finish(&spool);
	end("the log", "log(shop/a: a|shop/a: one|shop/a: two|) done()");
}

/* ------------------------------------------------------------------ */
/* The pass and the front. */

static const struct diversion {
	const char *options, *mailto;
	enum message_event event;
	bool on_terminal;
	const char *trace;
} diversions[] = {
#define PRINTED "log(netflock: text|)"
#define FOR_MAIL "packet(\1netflock: text)"
	{ .event = MESSAGE_WARNING, .trace = FOR_MAIL },
	{ .event = MESSAGE_ERROR, .trace = FOR_MAIL },
	{ .event = MESSAGE_NOTE, .trace = PRINTED },
	{ .event = MESSAGE_ENDED,
	    .trace = "log@200(netflock: text|) packet@200(\2)" },
	{ .event = MESSAGE_ERROR,
	    .on_terminal = true,
	    .trace = PRINTED " " FOR_MAIL },
	{ .event = MESSAGE_ERROR,
	    .options = "--loop",
	    .mailto = "ops",
	    .trace = PRINTED " " FOR_MAIL },
	{ .event = MESSAGE_WARNING,
	    .options = "--loop",
	    .trace = PRINTED " " FOR_MAIL },
	{ .event = MESSAGE_WARNING,
	    .options = "--loop",
	    .mailto = "",
	    .trace = PRINTED },
	{ .event = MESSAGE_ERROR,
	    .options = "--loop",
	    .mailto = "",
	    .trace = "log@200(netflock: text|) packet@200(\2)" },
};

TEST(a_front_puts_its_problems_into_the_mail_and_prints_the_rest)
{
	for (size_t i = 0; i < COUNT(diversions); i++) {
		const struct diversion *row = &diversions[i];
		struct collector_shared shared = { 0 };
		struct outputs all = { .shared = &shared, .link = { -1, -1 } };
		struct output o = { .pipe = -1, .source = source };
		char packet[64];
		ssize_t n;

		assert_int_equal(
		    socketpair(AF_UNIX, SOCK_SEQPACKET, 0, front), 0);
		begin(row->options, row->mailto);
		simulation.on_terminal = row->on_terminal;
		o.channel = front[1];
		output_attach(&all, &o);
		message_say(row->event, NULL, "text");
		trace->now_ms = elapsed_ms();
		output_close(&o);
		while ((n = recv(front[0], packet, sizeof(packet), 0)) > 0)
			note("packet", (struct span){ packet, (size_t)n });
		close(front[0]);
		end("a message", row->trace);
	}
}

static struct outputs outputs;
static struct signals stops;

static void
open_outputs(void)
{
	if (signals_take(&stops) == -1 ||
	    output_open(&outputs, &call, &stops) == -1)
		abort();
}

static void
close_outputs(void)
{
	close(outputs.link[0]);
	close(stops.fd);
	signals_give_back(&stops);
}

static const struct holding {
	const char *options, *mailto;
	enum { PIPE, DELETED_FILE, FILE_WITH_NAME } stream;
	bool is_note, held;
} holdings[] = {
	{ .options = "--as-cron", .held = true },
	{ .options = "--as-cron", .stream = DELETED_FILE, .held = true },
	{ .options = "--as-cron", .stream = FILE_WITH_NAME },
	{ .options = "--as-cron", .is_note = true },
	{ .options = "--as-cron", .mailto = "" },
	{ .options = "--as-cron --loop" },
	{ .options = "--as-cron --log json" },
	{ .options = "--as-cron --syslog" },
	{ .options = NULL },
};

TEST(a_pass_holds_its_problems_only_if_cron_would_mail_them)
{
	for (size_t i = 0; i < COUNT(holdings); i++) {
		const struct holding *row = &holdings[i];
		int fd = open("log", O_WRONLY | O_CREAT, 0600);
		bool held, printed;

		begin(row->options, row->mailto);
		if (row->stream != PIPE)
			dup2(fd, STDERR_FILENO);
		if (row->stream == DELETED_FILE)
			unlink("log");
		close(fd);
		open_outputs();
		message_say(row->is_note ? MESSAGE_NOTE : MESSAGE_WARNING, NULL,
		    "text");
		held = outputs.held.len > 0;
		printed = *read_available(log_pipe[0]) != '\0';
		trace->text[0] = '\0';
		(void)output_finish(&outputs);
		close_outputs();
		end("the end of the pass",
		    row->held && row->stream == PIPE ? PRINTED : "");
		if (held != row->held || (row->is_note && !printed))
			fail_msg("row %zu", i);
	}
}

static int
count_channels(void)
{
	struct stat st;
	int count = 0;

	for (int fd = 0; fd < 256; fd++)
		count += fstat(fd, &st) == 0 &&
			 (S_ISFIFO(st.st_mode) || S_ISSOCK(st.st_mode));
	return count;
}

TEST(held_messages_are_mailed_five_seconds_after_the_first)
{
	int64_t mail_at, found[4];
	int leaked;

	begin("--as-cron", NULL);
	open_outputs();
	found[0] = output_mail_held(&outputs);
	mail_at = deadline_after_ms(5000);
	message_error(NULL, "one");
	set_elapsed_ms(4999);
	message_error(NULL, "two");
	found[1] = output_mail_held(&outputs);
	set_elapsed_ms(5000);
	leaked = -count_channels();
	found[2] = output_mail_held(&outputs);
	leaked += count_channels();
	found[3] = output_finish(&outputs);
	wait(NULL);
	close_outputs();
	end("the mail", "mail(netflock: one|netflock: two|)");
	assert_true(found[0] == DEADLINE_NEVER && found[2] == DEADLINE_NEVER);
	assert_true(found[1] == mail_at && found[3] == 0);
	assert_true(trace->sender_leads_session);
	assert_int_equal(leaked, 0);
}

TEST(a_shutdown_waits_for_mails_within_the_limit_of_docker)
{
	static const struct {
		int64_t stopped_ms; /* so long ago; -1: a signal is pending */
		int64_t until_ms;
	} rows[] = {
		{ .stopped_ms = -1, .until_ms = 5000 },
		{ .stopped_ms = 0, .until_ms = 5000 },
		{ .stopped_ms = 8000, .until_ms = 9250 },
		{ .stopped_ms = 9249, .until_ms = 9250 },
		{ .stopped_ms = 9250, .until_ms = 14250 },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		struct children c = { 0 };
		int64_t until;
		int collector; /* one that never ends */

		begin("--as-cron --loop", NULL);
		until = deadline_after_ms(rows[i].until_ms);
		open_outputs();
		collector = dup(outputs.link[1]);
		if (rows[i].stopped_ms == -1) {
			receive_signal(SIGTERM);
		} else {
			output_stop(&outputs);
			set_elapsed_ms(rows[i].stopped_ms);
		}
		c.outputs = outputs;
		children_finish(&c);
		note(recv(collector, &(char){ 0 }, 1, 0) == 1 ? "told" : NULL,
		    span_of(""));
		close(collector);
		close_outputs();
		end("a shutdown", "told()");
		assert_int_equal(outputs.shared->until, until);
		assert_int_equal(elapsed_ms(), rows[i].until_ms + 500);
		assert_int_equal(
		    c.ended_by, rows[i].stopped_ms == -1 ? SIGTERM : 0);
	}
}

TEST(many_messages_do_not_wait_for_the_end_of_the_output)
{
	size_t waiting[2];

	begin(NULL, NULL);
	spool.sent = 1;
	for (int i = 0; i < 65536 / 8; i++)
		spool_add_message(&spool, "message");
	waiting[0] = spool.messages.len;
	spool_add_message(&spool, "");
	waiting[1] = spool.messages.len;
	spool_finish(&spool);
	end("the messages", "mail(65537 bytes)");
	assert_true(waiting[0] == 65536 && waiting[1] == 0);
}

/* Log TEXT, and note the size of each write to stdout. */
static void
note_writes(const struct text *text)
{
	char packet[2 * PIPE_BUF];
	int ends[2];
	ssize_t n;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends) == -1)
		abort();
	dup2(ends[1], STDOUT_FILENO);
	close(ends[1]);
	spool_add(&spool, text->data, text->len);
	dup2(log_pipe[1], STDOUT_FILENO);
	while ((n = recv(ends[0], packet, sizeof(packet), 0)) > 0)
		note("write", (struct span){ packet, (size_t)n });
	close(ends[0]);
}

TEST(a_write_to_the_log_has_whole_lines_and_is_atomic)
{
	struct text lines = { 0 };

	begin("--loop", "");
	/* With "shop/a: ", a line has 64 bytes. */
	for (int i = 0; i < 2 * PIPE_BUF / 64 + 4; i++)
		text_format(&lines, "%55d\n", i);
	note_writes(&lines);
	spool_finish(&spool);
	text_free(&lines);
	end("the log", "write(4096 bytes) write(4096 bytes) write(256 bytes)");
}

TEST(a_line_that_fills_its_buffer_does_not_wait_for_its_end)
{
	struct text line = { 0 };
	size_t waiting[2];

	begin("--loop", "");
	text_pad(&line, MESSAGE_LINE - 1);
	spool_add(&spool, line.data, line.len);
	waiting[0] = spool.log.len;
	spool_add(&spool, "x", 1);
	waiting[1] = spool.log.len;
	spool_finish(&spool);
	(void)read_available(log_pipe[0]);
	text_free(&line);
	end("the log", NULL);
	assert_int_equal(waiting[0], MESSAGE_LINE - 1);
	assert_int_in_range(waiting[1], 0, MESSAGE_LINE / 2);
}

TEST(held_output_loses_its_middle_only_if_the_mails_cannot_carry_it)
{
	/* With a gap, 1,000 and 6,999 lines stand around the line about it. */
	static const struct {
		int mails_left;
		size_t lines;
		const char *trace;
	} rows[] = {
		{ .mails_left = 2,
		    .lines = 16000,
		    .trace = "mail(8000000 bytes) mail(8000000 bytes)" },
		{ .mails_left = 2,
		    .lines = 16001,
		    .trace = "mail(7999036 bytes)" },
		{ .mails_left = 1,
		    .lines = 8001,
		    .trace = "mail(7999033 bytes)" },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		begin(NULL, NULL);
		spool.reserved = rows[i].mails_left;
		spool.sent = 3 - spool.reserved;
		flood(rows[i].lines);
		spool_finish(&spool);
		end("a flood", rows[i].trace);
	}
}

TEST(a_message_after_the_last_mail_is_logged)
{
	begin(NULL, NULL);
	spool.sent = 3;
	spool_finish(&spool);
	spool_add_message(&spool, "failed");
	spool_finish(&spool);
	end("a message",
	    "log(" CANNOT_MAIL "follows here: this run has sent its "
	    "three mails|shop/a: failed|)");
}

TEST(output_that_has_a_bad_recipient_is_logged)
{
	begin(NULL, "|prog");
	spool_add(&spool, "a", 1);
	spool_finish(&spool);
	end("the log", "log(" CANNOT_MAIL "follows here: '|prog' in MAILTO is "
		       "not an address|shop/a: a|)");
}

static int
set_up(void **state)
{
	trace = task_share(sizeof(*trace));
	real_stdout = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 3);
	real_stderr = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 3);
	signal(SIGTERM, SIG_DFL);
	return scratch_enter(state);
}

RUN_TESTS(.before_all = set_up, .after_all = scratch_leave)
