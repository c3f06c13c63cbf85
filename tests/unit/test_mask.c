/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=base sanitized limit=60 */
#include "base/mask.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

/*
 * In LINE, '~' separates the arguments, and '<' and '>' enclose what must be
 * masked.  Every smaller buffer must get the beginning of the same result.
 */
static void
check(const char *line)
{
	char text[256], want[256], got[256];
	size_t len = 0, n = 0;
	int hidden = 0;

	for (; *line != '\0'; line++) {
		if (*line == '<') {
			memset(want + n, '*', 3);
			n += 3;
		}
		if (*line == '<' || *line == '>') {
			hidden = *line == '<';
			continue;
		}
		text[len++] = (char)(*line == '~' ? '\0' : *line);
		if (!hidden)
			want[n++] = (char)(*line == '~' ? ' ' : *line);
	}
	text[len] = '\0';
	want[n] = '\0';
	assert_string_equal(mask_secrets(got, sizeof(got), text, len), want);
	for (; n > 0; n--) {
		want[n - 1] = '\0';
		assert_string_equal(mask_secrets(got, n, text, len), want);
	}
}

static void
passwords_in_urls_are_masked(void **state)
{
	(void)state;
	check("pg_dump~postgres://app:<pw>@db/shop~-v");
	check("x~redis://:<pw>@db:6379/0");
	check("x~redis://<pw>@db:6379/0");
	check("x~--db=postgres://app:<p@ss/w:rd?#>@db/shop?user=a@b");
	check("x~postgres://app@srv:<two words>@db/shop");
	check("x~amqp://app:<12345>@db");
	check("x~redis://:<a>@one,redis://:<b>@two");
	check("sh~-c~psql 'postgres://app:<a;b>@db' | mail ann@example.org");
	check("git~clone~https://<ghp_0123456789abcdefghij>@example.org/r");
	check("x~jdbc:postgresql://db:5432/s?user=a&password=<p@w>&ssl=true");
	check("sh~-c~curl 'https://h/?access_token=<t>' -o out");
	check("x~postgres://app:<a>@db/s?password=<b@c>");
	check("moving to postgres://app:<pw>@db, ask ann@example.org");
}

static void
values_of_secret_names_are_masked(void **state)
{
	(void)state;
	check("x~--password=<two words; 'more>~db");
	check("x~--password~<two words>~db");
	check("x~--password~<-dash>~db");
	check("x~--passwd~<a>~--pass=<b>~--secret~<c>~--token=<d>~-pw~<e>");
	check("x~--api-key~<a>~--client-secret=<b>~--apiKey=<c>");
	check("env~PGPASSWORD=<a b>~MYSQL_PWD=<c>~GH_TOKEN=<d>~psql");
	check("env~AWS_SECRET_ACCESS_KEY=<a>~APP_SECRET_2=<b>~STRIPE_KEY=<c>");
	check("java~-Ddb.password=<pw>~-jar~a.jar");
	check("docker~run~--env=DB_PASS=<a b>~image");
	check("psql~host=db password=<a;b> user=app");
	check("psql~host=db password = <'a \\' b'> user=app");
	check("x~Server=db;User Id=app;Pwd=<a b>;Database=shop");
	check("curl~-H~Authorization: <Bearer abc>~-H~X-Api-Key:<k>~url");
	check("curl~-H~authorization:<Bearer abc>~https://h/f?sig=<s>&sv=1");
	check("tool~--secretkey~<s>~--rootpw=<p>");
	check("curl~-d~{\"password\": <\"a, b\">,\"user\":\"app\"}");
}

static void
a_value_in_a_shell_command_ends_where_the_shell_ends_it(void **state)
{
	(void)state;
	check("sh~-c~PGPASSWORD=<pw> psql shop");
	check("bash~-ec~export A_TOKEN=<\"a b\">; B_TOKEN=<'c'\\''d e'>&&job");
	check("sh~-c~job --password <a\\ b>|gzip");
	check("sh~-c~job --password \\\n <pw> db");
	check("sh~-c~job '--password=<a b>' db");
	check("sh~-c~psql \"host=db password=<pw>\" && echo done");
	check("sh~-c~A_TOKEN=<$(echo a b)> job");
	check("sh~-c~curl -H 'Authorization: <Basic abc>' url");
	check("sh~-c~echo don\\'t; job --token=<'a b'> db");
	check("sh~-c~job --token=<'no end>~next");
	check("ssh~db~cd /srv && job --token <t> --all");
	check("wget~-c~--password=<a;b c>~url");
}

static void
password_options_of_known_programs_are_masked(void **state)
{
	(void)state;
	check("/usr/bin/mysqldump~-uroot~-p<a b>~shop");
	check("mysql~-e~a; b~-p<!pw>");
	check("sh~-c~mariadb -p<'a b'> shop; cp -pr a b");
	check("redis-cli~-h~mysql~-a~<pw>~ping");
	check("curl~-u~app:<p:w>~--user=a:<b>~-fsSu~c:<d>~-ue:<f>~url");
	check("sh~-c~curl -u 'app:<a b>' url");
	check("sshpass~-p~<pw>~ssh~-p~22~host");
	check("sshpass~-p<pw>~scp~-p~a~host:");
	check("docker~login~-u~app~-p~<pw>");
}

static void
other_arguments_are_left_alone(void **state)
{
	(void)state;
	check("");
	check("x~--password-file~/etc/pw~--password-file=/etc/pw");
	check("env~PGPASSFILE=/a~DB_PASSWORD_FILE=/b~PWD=/c~job");
	check("x~--no-password~db~--password-stdin~db");
	check("psql~--password~-h~db~--password~--list~--password");
	check("sh~-c~PGPASSWORD= psql; mkdir -p a; ssh -p 22 b");
	check("mysql~-p~shop~-P3306");
	check("find~/backup/mysql~-mtime~+7~-print");
	check("curl~-u~app~https://h:8443/a@b~--user-agent~a:b");
	check("x~ssh://git@h:22/r~postgres://app@db/s~http://[::1]:80/a@b");
	check("x~--max-tokens~9~--bypass~a~--sort-key=b~--author=c");
	check("rake~secret:rotate~passwd~ann");
	check("new password: see ticket 42");
}

/* Under a sanitizer this finds reads outside of the text. */
static void
any_text_gives_a_string_that_fits(void **state)
{
	static const char *const pieces[] = { "", " ", "'", "\"", "\\", "=",
		":", "://", "@", "?", ";", "(", "-", "-c", "-p", "-u",
		"--token", "mysql", "curl", "redis", "x", "\n", "\xff" };
	uint32_t random = 1;

	(void)state;
	for (int round = 0; round < 20000; round++) {
		char line[128], got[40], *text;
		size_t len = 0;

		for (int i = round % 12; i > 0; i--) {
			const char *piece;

			random = random * 1664525 + 1013904223;
			piece = pieces[(random >> 16) % COUNT(pieces)];
			memcpy(line + len, piece, strlen(piece) + 1);
			len += *piece != '\0' ? strlen(piece) : 1;
		}
		line[len] = '\0';
		text = malloc(len + 1);
		assert_non_null(text);
		memcpy(text, line, len + 1);
		mask_secrets(got, sizeof(got), text, len);
		assert_non_null(memchr(got, '\0', sizeof(got)));
		free(text);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(passwords_in_urls_are_masked),
		cmocka_unit_test(values_of_secret_names_are_masked),
		cmocka_unit_test(
		    a_value_in_a_shell_command_ends_where_the_shell_ends_it),
		cmocka_unit_test(password_options_of_known_programs_are_masked),
		cmocka_unit_test(other_arguments_are_left_alone),
		cmocka_unit_test(any_text_gives_a_string_that_fits),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
