/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=crontab sanitized limit=60 */
#include "crontab/mail/route.h"

#include "cmocka/test.h"

TEST(a_loop_logs_unless_a_recipient_gets_the_mail)
{
	const struct route discarded = { 0 };
	const struct route logged = { .logs = true };
	const struct route mailed = { .mails = true };
	const struct route both = { .mails = true, .logs = true };
	const struct {
		struct route_facts facts;
		struct route route;
	} rows[] = {
		{ { .mailto = NULL }, logged },
		{ { .mailto = ", ops" }, logged },
		{ { .has_sendmail = true, .mailto = NULL }, mailed },
		{ { .has_sendmail = true, .mailto = "" }, discarded },
		{ { .has_sendmail = true, .mailto = " ,\t" }, discarded },
		{ { .has_sendmail = true, .mailto = ", ops" }, mailed },
		{ { .has_sendmail = true, .mailto = "/dev/null" }, discarded },
		{ { .has_sendmail = true, .mailto = "'/dev/null' " },
		    discarded },
		{ { .has_sendmail = true, .mailto = "\"\"" }, discarded },
		{ { .has_sendmail = true, .mailto = "/dev/null,ops" }, mailed },
		{ { .has_sendmail = true, .mailto = "/dev/null2" }, mailed },
		{ { .loop = true, .mailto = ", ops" }, logged },
		{ { .loop = true, .has_sendmail = true, .mailto = NULL },
		    both },
		{ { .loop = true, .has_sendmail = true, .mailto = "" },
		    logged },
		{ { .loop = true, .has_sendmail = true, .mailto = ", ops" },
		    mailed },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		struct route route = route_choose(&rows[i].facts);

		assert_int_equal(route.mails, rows[i].route.mails);
		assert_int_equal(route.logs, rows[i].route.logs);
	}
}

RUN_TESTS()
