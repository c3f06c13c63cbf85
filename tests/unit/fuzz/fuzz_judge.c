/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=connection limit=120 */
/* What an error means, and that no secret of ours is in what is said of it. */
#include <stdlib.h>
#include <string.h>

#include "base/error/failure.h"
#include "base/error/status.h"
#include "fuzz.h"
#include "redis/session/session_inner.h"
#include "base/secrets/password.h"
#include "redis/url/url.h"

static void
check(const struct failure *f, const char *secret)
{
	const char *said = strstr(f->text, ": ");

	/* What stands before it is ours, it too; "*" may be what hides another. */
	REQUIRE(said != NULL);
	said += 2;
	/* All of this is ours but the name of a command. */
	if (strstr(said, "(ACL SETUSER") != NULL)
		return;
	if (*secret != '\0' && strchr(secret, '*') == NULL)
		REQUIRE(strstr(said, secret) == NULL);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fuzz_input in = { data, size };
	struct url url = { .host = "h", .endpoint = "db1" };
	struct locator locator = { .url = &url, .server = &url };
	struct session s = { .settings = { .url = &url }, .locator = &locator };
	struct password file = { .current = NULL };
	enum session_topic topic = (enum session_topic)(fuzz_byte(&in) % (TOPIC_REQUEST + 1));
	struct failure f = { .status = -1 };
	struct reply_verdict v;
	size_t len, n;
	char *password = fuzz_word(&in, '\0', &len);
	char *other = fuzz_word(&in, '\0', &n);
	char *text = fuzz_word(&in, '\0', &len);

	/* A blank or a letter is in every message: no secret. */
	if (strlen(password) > 5)
		file.current = password;
	if (n > 5)
		file.previous = other;
	url.login.file = &file;
	v = session_judge(&s, text, topic, &f);
	REQUIRE(v.result == RESULT_RETRY || v.result == RESULT_REFUSED ||
	    v.result == RESULT_FAILED);
	REQUIRE(v.status == STATUS_UNAVAILABLE || v.status == STATUS_REFUSED ||
	    v.status == STATUS_CONFIG);
	REQUIRE(f.status == v.status ||
	    (topic == TOPIC_SELECT && f.status == STATUS_CONFIG));
	REQUIRE(strlen(f.text) < sizeof(f.text));
	check(&f, file.current != NULL ? file.current : "");
	check(&f, file.previous != NULL ? file.previous : "");
	free(password);
	free(other);
	free(text);
	return 0;
}
