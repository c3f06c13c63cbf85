/* SPDX-License-Identifier: MIT */
#include "base/syslog.h"

#include <errno.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#define FACILITY 1 /* user */
#define PATIENCE_MS 1000
#define HEADER_SIZE 80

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
static size_t
format_header(char header[HEADER_SIZE], int severity)
{
	time_t now = time(NULL);
	char date[32] = "";
	struct tm tm;

	tzset(); /* see zone_leave() */
	if (localtime_r(&now, &tm) != NULL)
		strftime(date, sizeof(date), "%b %e %T", &tm);
	snprintf(header, HEADER_SIZE, "<%d>%s netflock[%d]: ",
	    FACILITY * 8 + severity, date, (int)getpid());
	return strlen(header);
}

bool
syslog_send(const char *path, int severity, const char *text)
{
	static const char own[] = "netflock: ";
	char header[HEADER_SIZE];
	struct iovec parts[2];
	struct msghdr datagram = { .msg_iov = parts, .msg_iovlen = 2 };
	struct pollfd p = { .fd = open_log(path), .events = POLLOUT };
	ssize_t n;

	if (p.fd == -1)
		return false;
	/* The tag says that already. */
	if (strncmp(text, own, sizeof(own) - 1) == 0)
		text += sizeof(own) - 1;
	parts[0] = (struct iovec){ header, format_header(header, severity) };
	parts[1] = (struct iovec){ (void *)(uintptr_t)text, strlen(text) };
	n = sendmsg(p.fd, &datagram, MSG_NOSIGNAL);
	if (n == -1 && errno == EAGAIN &&
	    poll(&p, 1, stuck ? 0 : PATIENCE_MS) > 0)
		n = sendmsg(p.fd, &datagram, MSG_NOSIGNAL);
	stuck = n == -1 && errno == EAGAIN;
	close(p.fd);
	return n != -1;
}

bool
syslog_is_journal(int fd, const char *stream)
{
	char identity[48];
	struct stat st;

	if (stream == NULL || fstat(fd, &st) == -1)
		return false;
	snprintf(identity, sizeof(identity), "%ju:%ju", (uintmax_t)st.st_dev,
	    (uintmax_t)st.st_ino);
	return strcmp(stream, identity) == 0;
}
