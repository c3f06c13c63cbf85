/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=backends limit=120 */
/* What anybody may send to the subscribers of a channel, and what they answer. */
#include <stdlib.h>
#include <string.h>

#include "fuzz.h"
#include "lock/portalocker/portalocker.h"

/* Whatever was read can be said again. */
static void
write_and_read(const struct portalocker_answer *a)
{
	struct portalocker_answer again;
	struct text text = { 0 };

	portalocker_put_answer(&text, a);
	REQUIRE(fuzz_is_json(text_string(&text), text.len));
	portalocker_read_answer(text_string(&text), &again);
	REQUIRE(again.legacy == (a->id[0] == '\0'));
	REQUIRE(again.legacy || again.mode == a->mode);
	text_free(&text);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fuzz_input in = { data, size };
	struct portalocker_ping ping;
	struct portalocker_answer answer = { .legacy = true };
	struct text text = { 0 };
	size_t len;
	char *input = fuzz_rest(&in, &len);

	if (portalocker_read_ping(input, "ch", &ping)) {
		REQUIRE(strncmp(ping.response, "ch-", 3) == 0);
		portalocker_put_ping(&text, &ping);
		REQUIRE(fuzz_is_json(text_string(&text), text.len));
	}
	portalocker_read_answer(input, &answer);
	REQUIRE(!answer.legacy || answer.mode == PORTALOCKER_EXCLUSIVE);
	write_and_read(&answer);
	text_free(&text);
	free(input);
	return 0;
}
