/* SPDX-License-Identifier: MIT */
#include "redis/session/subscription.h"

#include "redis/session/session.h"

#define BATCH 100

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
