/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "doctor/inner.h"
#include "lock/file/file_name.h"
#include "lock/file/file_wait.h"
#include "redis/session/session.h"
#include "redis/url/url.h"

static void
judge_reach(const char *directory, struct doctor_finding *f)
{
	struct stat st;

	if (stat(directory, &st) == -1) {
		judge(f, "reach", DOCTOR_PROBLEM, "'%.300s': %s", directory,
		    errno == ENOENT ? "no such directory" : strerror(errno));
		snprintf(f->advice, sizeof(f->advice),
		    "create it, writable by all users of the locks");
	} else if (file_wait_is_remote(directory)) {
		judge(f, "reach", DOCTOR_WARNING,
		    "'%.300s' is on a network file system", directory);
		snprintf(f->advice, sizeof(f->advice),
		    "hosts share its locks only if all mount it with locking "
		    "(not nolock or local_lock), and a command keeps running "
		    "if the file server loses its lock: a Redis server is "
		    "safer");
	} else {
		judge(f, "reach", DOCTOR_OK,
		    "'%.300s' exists; its locks apply to this host only",
		    directory);
	}
}

/* The proof: a lock that nobody else wants. */
static void
judge_run(const char *directory, struct doctor_finding *f)
{
	struct file_names names;
	char random[TOKEN_SIZE] = "", name[TOKEN_SIZE + 16];
	int fd = -1;

	if (token_random(random) == 0) {
		snprintf(name, sizeof(name), "netflock.%s", random);
		file_name_all(&names, directory, name);
		fd = file_wait_lock(names.paths[0], LOCK_EX | LOCK_NB);
	}
	if (fd == -1) {
		judge(f, "run", DOCTOR_PROBLEM,
		    "cannot lock a new file there: %m");
		return;
	}
	judge(f, "run", DOCTOR_OK, "a new file was locked there, and deleted");
	unlink(names.paths[0]);
	close(fd);
}

/* Without a lock of that name there is nothing that could be closed to us. */
static void
judge_lock(const char *directory, const char *name, struct doctor_finding *f)
{
	struct file_names names;

	file_name_all(&names, directory, name);
	for (int i = 0; i < names.count && f->level != DOCTOR_PROBLEM; i++)
		if (access(names.paths[i], R_OK) == 0 || errno == ENOENT)
			judge(f, "lock", DOCTOR_OK, "'%.300s'", names.paths[i]);
		else
			judge(f, "lock", DOCTOR_PROBLEM,
			    "cannot open '%.300s': %m", names.paths[i]);
}

void
doctor_directory(const struct doctor *doctor)
{
	const char *directory = doctor->settings->url->directory;
	const char *name = doctor->settings->name;
	struct doctor_finding all[3] = { 0 };
	size_t count = 1;

	judge_reach(directory, &all[0]);
	if (all[0].level != DOCTOR_PROBLEM)
		judge_run(directory, &all[count++]);
	if (all[0].level != DOCTOR_PROBLEM && name != NULL)
		judge_lock(directory, name, &all[count++]);
	for (size_t i = 0; i < count; i++)
		doctor->found(doctor->arg, &all[i]);
}
