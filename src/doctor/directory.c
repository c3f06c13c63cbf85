/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "doctor/inner.h"
#include "lock/file/file_name.h"
#include "lock/file/file_wait.h"
#include "redis/session/session.h"
#include "redis/url/url.h"

static void
judge_reach(const char *directory, struct doctor_finding *f)
{
	struct stat st;
	const char *why;

	f->check = "reach";
	if (stat(directory, &st) == -1) {
		why = errno == ENOENT ? "no such directory" : strerror(errno);
		f->level = DOCTOR_PROBLEM;
		snprintf(f->text, sizeof(f->text), "'%.300s': %s", directory,
		    why);
		snprintf(f->advice, sizeof(f->advice),
		    "create it, writable by all users of the locks");
	} else if (file_wait_is_remote(directory)) {
		f->level = DOCTOR_WARNING;
		snprintf(f->text, sizeof(f->text),
		    "'%.300s' is on a network file system", directory);
		snprintf(f->advice, sizeof(f->advice),
		    "hosts share its locks only if all mount it with locking "
		    "(not nolock or local_lock), and a command keeps running "
		    "if the file server loses its lock: a Redis server is "
		    "safer");
	} else {
		snprintf(f->text, sizeof(f->text),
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

	f->check = "run";
	if (token_random(random) == 0) {
		snprintf(name, sizeof(name), "netflock.%s", random);
		file_name_all(&names, directory, name);
		fd = file_wait_lock(names.paths[0], LOCK_EX | LOCK_NB);
	}
	if (fd == -1) {
		f->level = DOCTOR_PROBLEM;
		snprintf(f->text, sizeof(f->text),
		    "cannot lock a new file there: %s", strerror(errno));
	} else {
		snprintf(f->text, sizeof(f->text),
		    "a new file was locked there, and deleted");
		unlink(names.paths[0]);
		close(fd);
	}
}

/* Without a lock of that name there is nothing that could be closed to us. */
static void
judge_lock(const char *directory, const char *name, struct doctor_finding *f)
{
	struct file_names names;

	f->check = "lock";
	file_name_all(&names, directory, name);
	for (int i = 0; i < names.count && f->level != DOCTOR_PROBLEM; i++) {
		const char *path = names.paths[i];

		snprintf(f->text, sizeof(f->text), "'%.300s'", path);
		if (access(path, R_OK) == 0 || errno == ENOENT)
			continue;
		f->level = DOCTOR_PROBLEM;
		snprintf(f->text, sizeof(f->text), "cannot open '%.300s': %s",
		    path, strerror(errno));
	}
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
