/* SPDX-License-Identifier: MIT */
#include "redis/session/subscription.h"

#include "redis/session/session.h"

#define BATCH 100

void
subscription_begin(struct session *s, const char *const *channels, size_t count,
    int64_t deadline)
{
	const struct session_request request = { .kind = SESSION_SUBSCRIBE,
		.argc = count,
		.argv = channels,
		.deadline = deadline };

	session_begin(s, &request);
}

enum result
subscription_step(struct session *s, struct failure *f)
{
	struct reply *none;

	return session_step(s, &none, f);
}

int
subscription_receive(
    struct session *s, subscription_handler *handler, void *arg)
{
	char message[SUBSCRIPTION_MESSAGE];
	int count = 0;

	while (count < BATCH) {
		int status = session_message(s, message, sizeof(message));

		if (status != 1)
			return status == 0 ? count : -1;
		count++;
		if (handler != NULL && !handler(arg, message))
			break;
	}
	return count;
}
