/* SPDX-License-Identifier: MIT */
/*
 * A name server that does not answer, preloaded into netflock (build/tools/nameshim.so): whoever asks for the host
 * "hangs" waits for a minute.
 */
#include <dlfcn.h>
#include <netdb.h>
#include <string.h>
#include <unistd.h>

int
getaddrinfo(const char *node, const char *service,
    const struct addrinfo *hints, struct addrinfo **found)
{
	int (*real)(const char *, const char *, const struct addrinfo *,
	    struct addrinfo **);

	if (node != NULL && strcmp(node, "hangs") == 0 &&
	    (hints->ai_flags & AI_NUMERICHOST) == 0) {
		(void)sleep(60);
		return EAI_AGAIN;
	}
	*(void **)&real = dlsym(RTLD_NEXT, "getaddrinfo");
	return real(node, service, hints, found);
}
