/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <stddef.h>
#include <sys/auxv.h>
#include <unistd.h>

#include "base/message.h"
#include "base/secrets/privacy.h"
#include "base/error/status.h"
#include "base/os/title.h"
#include "forms.h"
#include "options/options.h"

/*
 * Descriptors 0 to 2 that the caller closed would be taken by our sockets:
 * open them on /dev/null and return which, as bits, or -1.  To write to a
 * standard output that was closed is an error still.
 */
static int
open_standard(void)
{
	int closed = 0, fd;

	for (fd = 0; fd <= 2; fd++) {
		if (fcntl(fd, F_GETFD) != -1 || errno != EBADF)
			continue;
		closed |= 1 << fd;
		/* The lowest free number is FD: those below are open now. */
		if (open("/dev/null", fd == 1 ? O_RDONLY : O_RDWR) != fd)
			return -1;
	}
	return closed;
}

/* 0, or the exit status if we must not run like this. */
static int
prepare(struct options_call *call)
{
	int closed = open_standard();

	if (closed == -1) {
		message_always(NULL, "cannot open /dev/null for a standard "
				     "stream that is closed: %m");
		return STATUS_OS;
	}
	call->closed_fds = (unsigned)closed;
	if (getauxval(AT_SECURE) != 0) {
		message_always(NULL, "must not be installed set-uid, set-gid "
				     "or with capabilities");
		return STATUS_INTERNAL;
	}
	privacy_protect();
	title_copy_arguments(call->argc, call->argv);
	return STATUS_OK;
}

int
main(int argc, char **argv)
{
	static struct options *o; /* threads may use it until the exit */
	struct options_call call = { .forms = forms,
		.form = options_form_of_program(forms, argc > 0 ? argv[0] : ""),
		.argc = argc, .argv = argv };
	int status;

	if (call.form->chosen_by == OPTIONS_BY_PROGRAM)
		message_program(call.form->name);
	status = prepare(&call);
	if (status == STATUS_OK)
		status = options_parse(&o, &call);
	return status == STATUS_OK ? options_form(o)->main(o) : status;
}
