/* SPDX-License-Identifier: MIT */
#include "base/number.h"

#include <string.h>

int64_t
number_parse(const char *text, size_t len, int64_t max)
{
	int64_t n = 0;
	int digit;

	for (size_t i = 0; i < len; i++) {
		digit = text[i] - '0';
		if (digit < 0 || digit > 9 || n > (max - digit) / 10)
			return -1;
		n = 10 * n + digit;
	}
	/* If MAX has one digit, the division above lets a larger one pass. */
	return len > 0 && n <= max ? n : -1;
}

const char *
number_leading(const char *text, int64_t max, int64_t *number)
{
	size_t len = strspn(text, "0123456789");

	*number = number_parse(text, len, max);
	return text + len;
}

size_t
number_format(char dst[static 20], uint64_t n)
{
	size_t len = 1;

	for (uint64_t rest = n; rest >= 10; rest /= 10)
		len++;
	for (size_t i = len; i > 0; n /= 10)
		dst[--i] = (char)('0' + n % 10);
	return len;
}
