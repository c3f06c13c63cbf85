/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor sanitized limit=60 */
#include "run/workload/observer.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/kernel.h"
#include "run/workload/descriptors.h"

static void
a_zombies_status_stays_known_after_it_is_reaped(void **state)
{
	struct tree_process process;
	struct observer o;
	siginfo_t info;
	/* gVisor shows 0, which must not pass for a success. */
	int expected = kernel_is_gvisor() ? -1 : SIGKILL;
	pid_t pid = fork();

	(void)state;
	if (pid == 0)
		_exit(pause());
	assert_true(pid > 0);
	assert_true(tree_identify(pid, &process));
	observer_begin(&o, &process, -1);
	descriptors_close(&o.pidfd); /* from Linux 6.15 on, it has the status */
	assert_int_equal(observer_status(&o), OBSERVER_RUNNING);
	assert_int_equal(kill(pid, SIGKILL), 0);
	assert_int_equal(waitid(P_PID, (id_t)pid, &info, WEXITED | WNOWAIT), 0);
	assert_int_equal(observer_status(&o), expected);
	assert_int_equal(waitpid(pid, NULL, 0), pid);
	assert_int_equal(observer_status(&o), expected);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
		    a_zombies_status_stays_known_after_it_is_reaped),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
