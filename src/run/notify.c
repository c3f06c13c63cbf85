/* SPDX-License-Identifier: MIT */
#include "run/notify.h"

#include <errno.h>
#include <stddef.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/text/utf8.h"

int
notify_send(const char *path, const char *text)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	size_t len = path != NULL ? strlen(path) : 0;
	int fd, error = 0;

	if (len == 0)
		return 0;
	if (len > sizeof(address.sun_path))
		return ENAMETOOLONG;
	memcpy(address.sun_path, path, len);
	if (path[0] == '@')
		address.sun_path[0] = '\0';
	fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd == -1)
		return errno;
	if (sendto(fd, text, strlen(text), MSG_DONTWAIT | MSG_NOSIGNAL,
		(struct sockaddr *)&address,
		(socklen_t)(offsetof(struct sockaddr_un, sun_path) + len)) ==
	    -1)
		error = errno;
	close(fd);
	return error;
}

void
notify_status(const char *path, const char *text)
{
	char line[1600] = "STATUS=";
	size_t begin = strlen(line);

	/* After a newline the manager would read another message. */
	utf8_escape(line + begin, sizeof(line) - begin, text, strlen(text));
	notify_send(path, line);
}
