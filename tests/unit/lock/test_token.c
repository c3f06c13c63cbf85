/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=protocol sanitized limit=60 */
#include "lock/token.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "cmocka/test.h"

static int next_error; /* of getrandom(), or 0 */

ssize_t
getrandom(void *buffer, size_t size, unsigned flags)
{
	if (next_error == 0)
		return syscall(SYS_getrandom, buffer, size, flags);
	errno = next_error;
	next_error = 0;
	return -1;
}

TEST(a_token_is_32_hex_digits)
{
	char token[TOKEN_SIZE + 1];

	memset(token, '#', sizeof(token));
	assert_int_equal(token_random(token), 0);
	assert_int_equal(strspn(token, "0123456789abcdef"), TOKEN_SIZE - 1);
	assert_int_equal(token[TOKEN_SIZE - 1], '\0');
	assert_int_equal(token[TOKEN_SIZE], '#');
}

TEST(no_digit_of_a_token_is_constant)
{
	char first[TOKEN_SIZE], next[TOKEN_SIZE];
	int differs[TOKEN_SIZE - 1] = { 0 };

	assert_int_equal(token_random(first), 0);
	for (int i = 0; i < 200; i++) {
		assert_int_equal(token_random(next), 0);
		assert_string_not_equal(first, next);
		for (int j = 0; j < TOKEN_SIZE - 1; j++)
			differs[j] |= first[j] != next[j];
	}
	/* Equal 200 times by chance: 32 in 16^200. */
	for (int j = 0; j < TOKEN_SIZE - 1; j++)
		assert_true(differs[j]);
}

/* As many random bits as digits say: none of them repeats another one. */
TEST(no_digit_of_a_token_follows_from_another)
{
	char next[TOKEN_SIZE];
	int differs[TOKEN_SIZE - 1][TOKEN_SIZE - 1] = { 0 };

	for (int n = 0; n < 200; n++) {
		assert_int_equal(token_random(next), 0);
		for (int i = 0; i < TOKEN_SIZE - 1; i++)
			for (int j = 0; j < i; j++)
				differs[i][j] |= next[i] != next[j];
	}
	for (int i = 0; i < TOKEN_SIZE - 1; i++)
		for (int j = 0; j < i; j++)
			assert_true(differs[i][j]);
}

TEST(a_plain_token_has_letters_digits_and_four_signs)
{
	char longest[TOKEN_MAX + 1];

	memset(longest, 'x', sizeof(longest));
	assert_true(token_is_plain("aZ09._:-", 8));
	assert_true(token_is_plain("a b", 1));
	assert_true(token_is_plain(longest, TOKEN_MAX));
	assert_false(token_is_plain(longest, TOKEN_MAX + 1));
	assert_false(token_is_plain("", 0));
	assert_false(token_is_plain("a\0b", 3));
	for (const char *sign = " ,/*{\n\xfc"; *sign != '\0'; sign++)
		assert_false(token_is_plain(sign, 1));
}

TEST(a_token_is_listed_only_as_a_whole_entry)
{
	assert_true(token_is_listed("ab", "ab"));
	assert_true(token_is_listed("ab,cd,ef", "ab"));
	assert_true(token_is_listed("ab,cd,ef", "cd"));
	assert_true(token_is_listed("ab,,ef", "ef"));
	assert_false(token_is_listed("ab,cd", "a"));
	assert_false(token_is_listed("ab,cd", "d"));
	assert_false(token_is_listed("ab,cd", "abc"));
	assert_false(token_is_listed("ab,cd", "ac"));
	assert_false(token_is_listed("ab,cd", "ab,cd"));
	assert_false(token_is_listed("", ""));
}

TEST(a_token_is_random_after_a_signal_and_refused_without_randomness)
{
	char token[TOKEN_SIZE];

	next_error = EINTR;
	assert_int_equal(token_random(token), 0);
	next_error = ENOSYS;
	assert_int_equal(token_random(token), -1);
	assert_int_equal(errno, ENOSYS);
}

RUN_TESTS()
