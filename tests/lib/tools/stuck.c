/* SPDX-License-Identifier: MIT */
/*
 * A step that hangs with the lock of its address space, so that reading its
 * environment hangs too.  It changes a mapping of FILE, and prints its pid.  On
 * SIGUSR1 a second thread unmaps it, which waits for the file system.
 *
 * usage: stuck FILE
 */
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#define SIZE 4096

static sigset_t go;

/* Unlike munmap(2), this keeps the lock exclusively throughout. */
static void *
replace(void *page)
{
	int number;

	sigwait(&go, &number);
	return mmap(page, SIZE, PROT_READ,
	    MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
}

int
main(int argc, char **argv)
{
	int fd = argc == 2 ? open(argv[1], O_RDWR) : -1;
	char *page = mmap(NULL, SIZE, PROT_WRITE, MAP_SHARED, fd, 0);
	pthread_t thread;

	sigemptyset(&go);
	sigaddset(&go, SIGUSR1);
	sigprocmask(SIG_BLOCK, &go, NULL);
	if (page == MAP_FAILED ||
	    pthread_create(&thread, NULL, replace, page) != 0)
		return 1;
	*page = 1;
	printf("%d\n", (int)getpid());
	fflush(stdout);
	pause();
	return 0;
}
