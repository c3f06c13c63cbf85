/* SPDX-License-Identifier: MIT */
/* Lists of URLs as text: where each one ends, and where its passwords are. */
#include <stdio.h>
#include <string.h>

#include "base/error/memory.h"
#include "base/secrets/secret.h"
#include "base/text/span.h"
#include "options/inner.h"
#include "redis/url/url.h"

/* Whether a URL begins at S, as far as white space before it can tell. */
static bool
begins_url(struct span s)
{
	if (span_strip_prefix(&s, "/") || span_strip_prefix(&s, "file:"))
		return true;
	(void)span_until(s, ":/" SPAN_SPACE, &s);
	return span_strip_prefix(&s, "://");
}

/* Take the first URL off LIST.  A password may have white space, too. */
static struct span
next_url(struct span *list)
{
	struct span url = span_trim(*list, SPAN_SPACE), word;

	*list = url;
	do {
		word = span_until(*list, SPAN_SPACE, list);
		*list = span_trim(*list, SPAN_SPACE);
	} while (list->len > 0 && !begins_url(*list));
	url.len = (size_t)(word.at + word.len - url.at);
	return url;
}

bool
options_urls_are_several(const char *list)
{
	struct span rest = span_of(list);

	(void)next_url(&rest);
	return rest.len > 0;
}

static int
parse_one(struct span text, struct url *url, struct failure *f)
{
	char *copy = memory_need(strndup(text.at, text.len));
	int result = url_parse(copy, url, f);

	secret_free(copy);
	return result;
}

int
options_urls_parse(
    const char *list, struct url *urls, int most, struct failure *f)
{
	struct span rest = span_of(list);
	int count = 0;

	if (!options_urls_are_several(list))
		return url_parse(list, urls, f) == 0 ? 1 : -1;
	while (rest.len > 0 && count < most &&
	       parse_one(next_url(&rest), &urls[count], f) == 0) {
		count++;
		if (rest.len == 0)
			return count;
	}
	if (count == most)
		failure_set(f, STATUS_CONFIG, "more than %d server%s", most,
		    most == 1 ? "" : "s");
	options_urls_free(urls, count);
	return -1;
}

void
options_urls_free(struct url *urls, int count)
{
	for (int i = 0; i < count; i++)
		url_free(&urls[i]);
}

/* What is done with each secret in a list, from left to right. */
struct masking {
	enum { MASKING_COUNT, MASKING_COPY, MASKING_OVERWRITE } action;
	bool lone_users;
	int found;
	const char *copied; /* the list is in "out" up to here */
	struct text out;
};

static void
note(struct masking *m, struct span secret)
{
	if (secret.len == 0)
		return;
	m->found++;
	if (m->action == MASKING_OVERWRITE)
		memset((char *)(uintptr_t)secret.at, '*', secret.len);
	if (m->action == MASKING_COPY) {
		text_format(&m->out, "%.*s***", (int)(secret.at - m->copied),
		    m->copied);
		m->copied = secret.at + secret.len;
	}
}

/* A '#' does not end a password here: the user may have meant all of it. */
static void
find_secrets(struct masking *m, struct span url)
{
	struct span query, info, host, password;

	if (span_strip_prefix(&url, "/"))
		return;
	(void)span_until(span_until(url, "?", &query), "/", &url);
	if (span_strip_prefix(&url, "//")) {
		info = span_before_last(span_until(url, "/", &url), '@', &host);
		(void)span_until(info, ":", &password);
		note(m, password.len == 0 && m->lone_users
			    ? info
			    : span_from(password, 1));
	}
	/* A mistyped separator must not uncover the password behind it. */
	while (query.len > 0) {
		struct span name =
		    span_until(span_from(query, 1), "=&?;", &query);

		if (span_strip_suffix(&name, "password") &&
		    span_strip_prefix(&query, "="))
			note(m, span_until(query, "&", &query));
	}
}

static int
find_all_secrets(struct masking *m, const char *list)
{
	for (struct span rest = span_of(list); rest.len > 0;)
		find_secrets(m, next_url(&rest));
	return m->found;
}

char *
options_urls_mask(char *dst, size_t size, const char *list, bool lone_users)
{
	struct masking m = {
		.action = MASKING_COPY, .lone_users = lone_users, .copied = list
	};

	(void)find_all_secrets(&m, list);
	text_put(&m.out, m.copied);
	snprintf(dst, size, "%.*s",
	    SPAN_ARGS(span_trim(span_of(text_string(&m.out)), SPAN_SPACE)));
	text_free(&m.out);
	return dst;
}

void
options_urls_hide(char *list)
{
	(void)find_all_secrets(
	    &(struct masking){ .action = MASKING_OVERWRITE }, list);
}

bool
options_urls_have_password(const char *list)
{
	return find_all_secrets(
		   &(struct masking){ .action = MASKING_COUNT }, list) > 0;
}
