/* SPDX-License-Identifier: MIT */
#include "run/supervise/front.h"

#include <errno.h>
#include <poll.h>
#include <stddef.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/message.h"
#include "base/status.h"
#include "run/workload/descriptors.h"
#include "run/supervise/front_inner.h"
#include "run/supervise/interrupt.h"
#include "run/job.h"
#include "run/stand_in.h"
#include "run/workload/tree.h"

/* If more keepers of a script are killed that is no accident. */
#define REPLACEMENTS_MAX 100
/* How long a keeper may take to begin, or to find that it is too late. */
#define NEWBORN_TIME	 (1000 * DEADLINE_MS)
/* How long it may take to exit: time(1) counts only what we have reaped. */
#define EXIT_TIME	 (1000 * DEADLINE_MS)

int
front_share(struct job *job)
{
	void *page = job->page;

	if (page == NULL)
		page = mmap(NULL, sizeof(*job->page), PROT_READ | PROT_WRITE,
		    MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (page == MAP_FAILED)
		return -1;
	job->page = page;
	return 0;
}

/* Make what every keeper needs.  Returns 0, or -1 with F set. */
static int
prepare(struct front *front, struct failure *f)
{
	struct job *job = front->job;

	if (stand_in(job) == -1)
		return failure_set(f, STATUS_OS, "cannot fork: %s",
		    strerror(errno));
	if (tree_reserve() == -1)	/* the keeper inherits them */
		return failure_set(f, STATUS_OS, "cannot reserve file "
		    "descriptors for stopping the command: %s",
		    strerror(errno));
	/* If the keeper dies, what the command leaves becomes our child. */
	if (front_share(job) == -1 ||
	    signals_watch_children(&job->signals) == -1 ||
	    prctl(PR_SET_CHILD_SUBREAPER, 1) == -1)
		return failure_set(f, STATUS_OS, "cannot prepare to fork: %s",
		    strerror(errno));
	front->page = job->page;
	deadline_cell_init(&front->page->lease, &job->lock->want.terms,
	    job->lock->lease_end);
	front->page->front = getpid();
	return 0;
}

/* Fork the keeper.  Returns 0, or -1 with F set. */
static int
fork_keeper(struct front *front, struct failure *f)
{
	int ends[2], life = -1;
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK,
	    0, ends) == -1)
		return failure_set(f, STATUS_OS, "cannot prepare to fork: %s",
		    strerror(errno));
	/* In the background there is no shell that could stop us. */
	pid = !front->job->work.kind->foreground ||
	    signals_wake_by(&life) == 0 ? fork() : -1;
	if (pid == 0) {
		close(ends[0]);
		keeper_main(front->job, front->page, ends[1]);
	}
	if (pid == -1) {
		failure_set(f, STATUS_OS, "cannot fork: %s", strerror(errno));
		close(life);
		close(ends[0]);
		close(ends[1]);
		return -1;
	}
	close(life);
	close(ends[1]);
	front->keeper = pid;
	front->born = deadline_now();
	front->channel = ends[0];
	front->gone = front->overdue = front->closed = false;
	front->ending = 0;
	front->stops = 0;
	/* These may have come before the keeper was there to get them, too. */
	signals_early(&front->early);
	signals_watch_stops(&front->job->signals);
	return 0;
}

static int
status_of(enum message_event event)
{
	return event == MESSAGE_LOST || event == MESSAGE_RESET ? STATUS_LOST
	    : event == MESSAGE_TIMED_OUT ? STATUS_TIMEOUT : -1;
}

/* This comes before stderr, which may take nothing: systemd waits for it. */
static void
tell_manager(struct front *front)
{
	struct job *job = front->job;

	if (job->notify == NULL || front->page->result.started == 0)
		return;
	if (job->stand_in != 0)
		kill(job->stand_in, STAND_IN_READY);
	else
		job_ready(job);
	job->notify = NULL;	/* once is enough */
}

/*
 * Print what the keeper says.  As long as it lives we must not wait for stderr:
 * if that takes no more, the rest stays in the channel.
 */
static void
print_messages(struct front *front)
{
	struct message_facts facts;
	struct keeper_message m;
	ssize_t n;

	tell_manager(front);
	for (;;) {
		front->blocked = !front->gone && message_blocked();
		if (front->blocked)
			return;
		n = recv(front->channel, &m, sizeof(m) - 1, 0);
		/* It has ended before it read all of ours: this comes once. */
		if (n == -1 && errno == ECONNRESET)
			continue;
		if (n <= (ssize_t)offsetof(struct keeper_message, text))
			return;
		((char *)&m)[n] = '\0';
		facts = job_facts(front->job,
		    status_of((enum message_event)m.event));
		message_tell((enum message_event)m.event,
		    front->job->lock->want.name, &facts, "%s", m.text);
	}
}

static void
kill_keeper(struct front *front)
{
	front->overdue = true;
	front->ending = deadline_now();
	kill(front->keeper, SIGKILL);
}

/*
 * A stopped keeper keeps no deadline.  The first time it may be somebody's
 * mistake, and we continue it.  The second time we kill it: the command dies
 * with it (PDEATHSIG), and we clean up.
 */
static void
check_keeper(struct front *front)
{
	int wstatus;
	pid_t pid;

	/* There may be other children, which nobody else reaps. */
	while (!front->gone && (pid = waitpid(-1, &wstatus,
	    WNOHANG | WUNTRACED)) > 0) {
		if (pid == front->deputy && !WIFSTOPPED(wstatus)) {
			front->deputy = 0;
			front->idle = atomic_load(&front->page->lost) &&
			    front->page->result.started == 0;
			if (front->idle)
				kill_keeper(front);
		}
		if (pid != front->keeper)
			continue;
		if (!WIFSTOPPED(wstatus)) {
			front->gone = true;
		} else if (++front->stops == 1) {
			kill(front->keeper, SIGCONT);
		} else {
			kill_keeper(front);
		}
	}
}

/*
 * A shell must see that the command has stopped, so we stop, too.  The keeper
 * tells us with the same signal, and goes on.  Without a command NUMBER is for
 * us alone.
 */
static void
stop(struct front *front, int number)
{
	int state = atomic_load(&front->page->state);

	if (state == 0)
		signals_stop(number);
	else if (state != SIGCONT && atomic_compare_exchange_strong(
	    &front->page->state, &state, SIGCONT))	/* once */
		signals_stop(state);
}

static void
send_to_keeper(const struct front *front, int number)
{
	send(front->channel, &number, sizeof(number),
	    MSG_NOSIGNAL | MSG_DONTWAIT);
}

static void
pass_on(struct front *front, const struct signals_event *event)
{
	int number = event->reset ? KEEPER_RESET : event->number;

	if (event->reset ||
	    (!event->told_to_all && event->sender != front->keeper) ||
	    sigismember(&front->early, number) == 1) {
		front->page->forwarded |= INTERRUPT_BIT(event->number);
		send_to_keeper(front, number);
	}
	sigdelset(&front->early, event->number);
	if (number == SIGTSTP || number == SIGTTIN || number == SIGTTOU)
		stop(front, number);
}

static void
take_signals(struct front *front)
{
	struct signals_event event;

	while (signals_next(&front->job->signals, &event)) {
		front->page->received |= INTERRUPT_BIT(event.number);
		if (event.number == SIGCHLD)
			check_keeper(front);
		if (front->job->work.kind->foreground)
			pass_on(front, &event);
	}
}

/* Only a read that begins after the request sees all that came before it. */
static void
sync_signals(struct front *front)
{
	if (atomic_load(&front->page->sync) != KEEPER_SYNC_REQUESTED)
		return;
	take_signals(front);
	atomic_store(&front->page->sync, KEEPER_SYNC_DONE);
	send_to_keeper(front, KEEPER_WAKE);
}

/* When KILL is due.  After a reset that is long before the lease ends. */
static int64_t
kill_due_at(const struct keeper_page *page)
{
	int64_t planned = atomic_load(&page->kill_at);

	return deadline_min(deadline_cell_kill_at(&page->lease),
	    planned != 0 ? planned : DEADLINE_NEVER);
}

/*
 * When something must be wrong with the keeper: by then it should have seen
 * that the lease is lost, or have finished killing.  If it has started nothing
 * by then, it never will; so there is time to hear why.  For what survives KILL
 * it only has to renew the lease.
 */
static int64_t
overdue_at(const struct front *front)
{
	const struct deadline_cell *lease = &front->page->lease;
	int phase = atomic_load(&front->page->phase);
	int64_t end = deadline_cell_end(lease);
	int64_t kill_at = kill_due_at(front->page);
	int64_t due = (end - kill_at) / 2 + (deadline_cell_latched(lease)
	    ? kill_at : deadline_cell_term_at(lease));

	if (front->ending != 0)
		return front->ending + (phase >= KEEPER_OVER ? EXIT_TIME
		    : lease->terms.slack / 4);
	if (front->job->warn_only || phase >= KEEPER_OVER)
		return DEADLINE_NEVER;
	if (phase == KEEPER_OUTLASTING)
		return end - (end - deadline_cell_kill_at(lease)) / 2;
	if (phase == KEEPER_STARTING && !atomic_load(&front->page->begun) &&
	    deadline_now() >= due)
		return front->born + NEWBORN_TIME;
	return due;
}

/* The first renewal is due, and exec has not come back. */
static int64_t
deputy_at(const struct front *front)
{
	if (atomic_load(&front->page->phase) != KEEPER_STARTING ||
	    front->deputy != 0)
		return DEADLINE_NEVER;
	return deadline_cell_renew_at(&front->page->lease);
}

static void
check_time(struct front *front)
{
	int64_t now = deadline_now();

	if (now >= overdue_at(front)) {
		/* It is dead; only a debugger may still hold it. */
		if (front->ending != 0)
			front->gone = true;
		else
			kill_keeper(front);
	}
	if (now >= deputy_at(front))
		front->deputy = front_fork_deputy(front);
}

static void
watch(struct front *front)
{
	while (!front->gone) {
		struct pollfd fds[4] = {
			{ front->job->signals.fd, POLLIN, 0 },
			{ front->closed ? -1 : front->channel,
			    front->blocked ? 0 : POLLIN, 0 },
			{ front->blocked ? STDERR_FILENO : -1, POLLOUT, 0 },
			{ front->job->attended ? front->job->link : -1, 0, 0 },
		};

		poll(fds, 4, deadline_poll_ms(deadline_min(overdue_at(front),
		    deputy_at(front)), deadline_now()));
		check_time(front);
		if ((fds[1].revents & POLLIN) || fds[2].revents != 0)
			print_messages(front);
		if (fds[0].revents != 0)
			take_signals(front);
		sync_signals(front);
		if (fds[3].revents != 0) {	/* flock has ended */
			front->job->attended = false;
			descriptors_null(3);
		}
		if (fds[1].revents & (POLLHUP | POLLERR)) {
			front->closed = true;	/* the keeper exits */
			front->ending = deadline_now();
		}
	}
}

/*
 * The death of a keeper must change nothing for a script: the lock is ours as
 * before, and another keeper goes on.  If there is no room for one just now, we
 * try until the script would have to be stopped.
 */
static bool
replace_keeper(struct front *front)
{
	const struct deadline_cell *lease = &front->page->lease;
	const struct timespec pause = { 0, 20000000 };
	struct failure f;

	if (front->job->work.kind->foreground ||
	    atomic_load(&front->page->phase) >= KEEPER_OVER ||
	    deadline_now() >= kill_due_at(front->page) ||
	    front->replaced++ == REPLACEMENTS_MAX)
		return false;
	close(front->channel);
	front->channel = -1;
	while (fork_keeper(front, &f) == -1) {
		if (deadline_now() >= deadline_cell_term_at(lease))
			return false;
		nanosleep(&pause, NULL);
	}
	return true;
}

void
front_run(struct job *job, struct front_result *result)
{
	struct front front = { .job = job };
	struct failure unsaid;

	memset(result, 0, sizeof(*result));
	if (prepare(&front, &result->failure) == -1 ||
	    fork_keeper(&front, &result->failure) == -1) {
		result->outcome = FRONT_NOT_STARTED;
		lock_release_unused(job->lock);
		return;
	}
	lock_abandon(job->lock);	/* the keeper's from here on */
	do
		watch(&front);
	while (replace_keeper(&front));
	front_settle(&front, result, &unsaid);
	/* Last, since it may have to wait for stderr. */
	print_messages(&front);
	if (unsaid.status != 0)
		message_error(job->lock->want.name, "%s", unsaid.text);
	close(front.channel);
}
