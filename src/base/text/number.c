/* SPDX-License-Identifier: MIT */
#include "base/text/number.h"

#include <stdckdint.h>
#include <string.h>

int64_t
number_parse(const char *text, size_t len, int64_t max)
{
	int64_t n = 0;

	for (size_t i = 0; i < len; i++) {
		int digit = text[i] - '0';

		if (digit < 0 || digit > 9 || ckd_mul(&n, n, 10) ||
		    ckd_add(&n, n, digit))
			return -1;
	}
	return len > 0 && n <= max ? n : -1;
}

const char *
number_leading(const char *text, int64_t max, int64_t *number)
{
	size_t len = strspn(text, "0123456789");

	*number = number_parse(text, len, max);
	return text + len;
}
