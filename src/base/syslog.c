/* SPDX-License-Identifier: MIT */
#include "base/syslog.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#define FACILITY 1 /* user */
#define PATIENCE_MS 1000
#define LINE 4400 /* a message, and what is put before it */

/* Full for so long that we do not wait for it any more. */
static bool stuck;

static int
open_log(const char *path)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
	if (fd != -1 && connect(fd, (struct sockaddr *)&address,
	    sizeof(address)) == -1) {
		close(fd);
		fd = -1;
	}
	return fd;
}

/* As syslog(3) writes it.  We have no locale, so the months are English. */
static int
format(char *line, size_t size, int severity, const char *text)
{
	time_t now = time(NULL);
	char date[32] = "";
	struct tm tm;
	int n;

	tzset(); /* see zone_leave() */
	if (localtime_r(&now, &tm) != NULL)
		strftime(date, sizeof(date), "%b %e %T", &tm);
	n = snprintf(line, size, "<%d>%s netflock[%d]: %s",
	    FACILITY * 8 + severity, date, (int)getpid(), text);
	return n < (int)size ? n : (int)size - 1;
}

bool
syslog_send(const char *path, int severity, const char *text)
{
	static const char own[] = "netflock: ";
	char line[LINE];
	struct pollfd p = { .fd = open_log(path), .events = POLLOUT };
	ssize_t n;
	int len;

	if (p.fd == -1)
		return false;
	/* The tag says that already. */
	if (strncmp(text, own, sizeof(own) - 1) == 0)
		text += sizeof(own) - 1;
	len = format(line, sizeof(line), severity, text);
	n = send(p.fd, line, (size_t)len, MSG_NOSIGNAL);
	if (n == -1 && errno == EAGAIN &&
	    poll(&p, 1, stuck ? 0 : PATIENCE_MS) > 0)
		n = send(p.fd, line, (size_t)len, MSG_NOSIGNAL);
	stuck = n == -1 && errno == EAGAIN;
	close(p.fd);
	return n == len;
}
