/* SPDX-License-Identifier: MIT */
/*
 * Print the pids of the living processes whose soft RLIMIT_RSS is MARK KiB,
 * except for this process and its ancestors.  If NAMEs are given, print only
 * the processes that have one of them.
 *
 * Linux does not enforce that limit, and children inherit it.  Unlike the
 * environment, everybody may read it, even if the process is not dumpable.
 *
 * usage: marked MARK [NAME]...
 * The status is 0 if a process was found, 1 if none was, and 2 after an error.
 */
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct process {
	char name[64];
	char state;
	long parent;
};

static bool
read_entry(long pid, const char *entry, char *text, size_t size)
{
	char path[64];
	ssize_t length;
	int fd;

	snprintf(path, sizeof(path), "/proc/%ld/%s", pid, entry);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd == -1)
		return false;
	length = read(fd, text, size - 1);
	close(fd);
	if (length <= 0)
		return false;
	text[length] = '\0';
	return true;
}

static bool
read_process(long pid, struct process *process)
{
	char text[256];
	const char *start, *end;

	if (!read_entry(pid, "stat", text, sizeof(text)))
		return false;
	start = strchr(text, '(');
	end = strrchr(text, ')');
	if (start == NULL || end == NULL)
		return false;
	snprintf(process->name, sizeof(process->name), "%.*s",
	    (int)(end - start - 1), start + 1);
	process->state = end[2];
	process->parent = strtol(end + 3, NULL, 10);
	return true;
}

static bool
has_mark(long pid, long long mark)
{
	static const char label[] = "Max resident set";
	char text[2048];
	const char *row;

	if (!read_entry(pid, "limits", text, sizeof(text)))
		return false;
	row = strstr(text, label);
	return row != NULL &&
	       strtoll(row + strlen(label), NULL, 10) / 1024 == mark;
}

static bool
is_self_or_ancestor(long pid)
{
	struct process process;

	for (long next = getpid(); next != pid; next = process.parent)
		if (!read_process(next, &process))
			return false;
	return true;
}

static bool
is_selected(long pid, char **names)
{
	struct process process;

	if (!read_process(pid, &process) || strchr("ZX", process.state) != NULL)
		return false;
	for (char **name = names; *name != NULL; name++)
		if (strcmp(*name, process.name) == 0)
			return true;
	return *names == NULL;
}

int
main(int argc, char **argv)
{
	long long mark = argc > 1 ? strtoll(argv[1], NULL, 10) : 0;
	const struct dirent *entry;
	bool found = false;
	DIR *proc;

	if (mark <= 0) {
		fputs("usage: marked MARK [NAME]...\n", stderr);
		return 2;
	}
	proc = opendir("/proc");
	if (proc == NULL) {
		perror("marked: /proc");
		return 2;
	}
	while ((entry = readdir(proc)) != NULL) {
		long pid = strtol(entry->d_name, NULL, 10);

		if (pid > 0 && has_mark(pid, mark) &&
		    is_selected(pid, argv + 2) && !is_self_or_ancestor(pid)) {
			printf("%ld\n", pid);
			found = true;
		}
	}
	closedir(proc);
	return found ? 0 : 1;
}
