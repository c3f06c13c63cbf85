/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor sanitized limit=60 */
#include "run/workload/observer.h"

#include <stdio.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/utsname.h>

#include "base/os/descriptors.h"
#include "base/os/kernel.h"
#include "run/child.h"

static const char *release; /* NULL: the real one */

int
uname(struct utsname *system)
{
	int result = (int)syscall(SYS_uname, system);

	if (release != NULL)
		snprintf(
		    system->release, sizeof(system->release), "%s", release);
	return result;
}

static pid_t
observe_child(struct observer *o)
{
	struct tree_process process;

	assert_true(tree_identify(child_start(NULL), &process));
	observer_begin(o, &process, -1);
	return process.pid;
}

TEST(a_zombies_status_stays_known_after_it_is_reaped)
{
	struct observer o;
	/* gVisor shows 0, which must not pass for a success. */
	int expected = kernel_is_gvisor() ? -1 : SIGKILL;
	pid_t pid = observe_child(&o);

	descriptors_close(&o.pidfd); /* from Linux 6.15 on, it has the status */
	assert_int_equal(observer_status(&o), OBSERVER_RUNNING);
	assert_int_equal(kill(pid, SIGKILL), 0);
	child_await(pid, WEXITED);
	assert_int_equal(observer_status(&o), expected);
	assert_int_equal(waitpid(pid, NULL, 0), pid);
	assert_int_equal(observer_status(&o), expected);
}

static bool
trusts_pidfd_on(const char *linux_release)
{
	struct observer o;
	pid_t pid = observe_child(&o);
	bool trusted;

	release = linux_release;
	observer_subscribe(&o);
	release = NULL;
	trusted = o.source == OBSERVER_BY_PIDFD;
	observer_unsubscribe(&o);
	child_end(pid);
	descriptors_close(&o.pidfd);
	return trusted;
}

TEST(a_pidfd_is_trusted_from_linux_6_15_on)
{
	assert_false(trusts_pidfd_on("6.9.0"));
	assert_false(trusts_pidfd_on("6.14.11"));
	/* Both are false if the real kernel does not answer. */
	assert_int_equal(trusts_pidfd_on("6.15"), trusts_pidfd_on("10.0"));
}

TEST(an_exit_is_seen_with_or_without_a_pidfd)
{
	struct observer o, without;
	pid_t pid = observe_child(&o);

	without = o;
	without.pidfd = -1;
	assert_false(observer_has_exited(&o) || observer_has_exited(&without));
	child_end(pid);
	assert_true(observer_has_exited(&o) && observer_has_exited(&without));
	descriptors_close(&o.pidfd);
}

TEST(the_status_of_another_process_with_that_pid_does_not_count)
{
	struct observer o;
	pid_t pid = observe_child(&o);

	descriptors_close(&o.pidfd);
	o.process.started += o.process.started != 0;
	kill(pid, SIGKILL);
	child_await(pid, WEXITED);
	observer_subscribe(&o);
	assert_int_equal(o.source, OBSERVER_UNSUBSCRIBED);
	assert_int_equal(observer_status(&o), -1);
	child_end(pid);
}

TEST(a_job_without_a_main_process_counts_as_running)
{
	struct observer o = { .pidfd = -1 };

	observer_subscribe(&o);
	assert_int_equal(o.source, OBSERVER_UNDECIDED);
	assert_false(observer_has_exited(&o));
	assert_int_equal(observer_status(&o), OBSERVER_RUNNING);
}

/* The words of the kernel's exit event; the status is the last that is read. */
enum { WHAT = 9, PID = 13, STATUS = 15, EVENT_WORDS };

TEST(the_status_of_a_reaped_process_comes_from_its_exit_event)
{
	static const uint32_t event[EVENT_WORDS] = {
		[WHAT] = 0x80000000, [PID] = NOBODY, [STATUS] = EXITED(3)
	};
	static const size_t sizes[] = { sizeof(event), sizeof(event) - 1, 0 };

	for (size_t i = 0; i < COUNT(sizes); i++) {
		struct observer o = { .process.pid = NOBODY,
			.pidfd = -1,
			.source = OBSERVER_SUBSCRIBED,
			.wstatus = -1 };
		uint32_t request[EVENT_WORDS];
		int ends[2];

		assert_int_equal(socketpair(AF_UNIX,
				     SOCK_SEQPACKET | SOCK_NONBLOCK, 0, ends),
		    0);
		o.socket = ends[0];
		if (sizes[i] > 0)
			send(ends[1], event, sizes[i], 0);
		for (int again = 0; again < 2; again++)
			assert_int_equal(
			    observer_status(&o), i == 0 ? EXITED(3) : -1);
		/* One request to ignore further events, then the close. */
		assert_int_equal(
		    recv(ends[1], request, sizeof(request), 0), 40);
		assert_true(request[0] == 40 && request[4] == 1 &&
			    request[5] == 1 && request[WHAT] == 2);
		assert_int_equal(recv(ends[1], request, sizeof(request), 0), 0);
		close(ends[1]);
	}
}

RUN_TESTS()
