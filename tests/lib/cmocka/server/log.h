/* SPDX-License-Identifier: MIT */
/* A part of server.h: requests as lines, and their log. */
#include "cmocka/server.h"

#ifndef TESTS_SERVER_LOG_H
#define TESTS_SERVER_LOG_H

#include "redis/session/session.h"

extern const struct script script_acquire, script_enlist, script_inspect,
    script_key_acquire, script_key_inspect, script_key_peek, script_key_release,
    script_key_renew, script_migrate, script_pause, script_portalocker_look,
    script_recall, script_release, script_renew, script_reset, script_roster;

/* The script of netflock that WORDS call, or null. */
static const struct script *
log_find_script(const struct reply *words)
{
	static const struct script *const scripts[] = { &script_acquire,
		&script_enlist, &script_inspect, &script_key_acquire,
		&script_key_inspect, &script_key_peek, &script_key_release,
		&script_key_renew, &script_migrate, &script_pause,
		&script_portalocker_look, &script_recall, &script_release,
		&script_renew, &script_reset, &script_roster };
	const char *word = reply_text(reply_at(words, 1));

	for (size_t i = 0; i < COUNT(scripts); i++)
		if (strcmp(word, scripts[i]->sha1) == 0 ||
		    strcmp(word, scripts[i]->source) == 0)
			return scripts[i];
	return nullptr;
}

static void
log_put_word(struct text *line, const struct reply *word)
{
	const char *text = reply_text(word);
	size_t len = reply_length(word);

	if (len == 0)
		text_put(line, "''");
	else if (len > 4096 || strstr(text, SCRIPT_FLAGS) == text)
		text_put(line, "...");
	else
		for (size_t i = 0; i < len; i++)
			text_add(line, text[i] != '\0' ? text + i : "|", 1);
}

static void
log_put_words(struct text *line, const struct reply *words)
{
	const struct script *script = log_find_script(words);
	size_t first = 0, keys_end = 0;

	if (script != nullptr) {
		bool whole = strcmp(reply_word(words), "EVAL") == 0;

		text_format(line, "%s%s(", whole ? "EVAL " : "", script->name);
		first = 3;
		keys_end = first + (size_t)reply_number(reply_at(words, 2));
	}
	for (size_t i = first; i < reply_count(words); i++) {
		text_put(line, i > first ? " " : "");
		log_put_word(line, reply_at(words, i));
		text_put(line, i + 1 == keys_end ? ")" : "");
	}
}

/* Log the WORDS from LINK, or a connection to PORT if both are null. */
static struct request *
log_add(int port, struct link *link, const struct reply *words)
{
	assert(server.log_count < COUNT(server.log));
	struct request *request = &server.log[server.log_count++];

	*request = (struct request){
		.words = words, .link = link, .port = port, .at = clock_now
	};
	if (link != nullptr)
		log_put_words(&request->line, words);
	else
		text_format(&request->line, "<%d>", port);
	return request;
}

static bool
log_begins(const char *line, const char *prefix)
{
	return strncmp(line, prefix, strlen(prefix)) == 0;
}

const char *
server_requests(int port)
{
	static struct text all;

	server_pass(0);
	text_empty(&all);
	while (server.reported < server.log_count) {
		const struct request *r = &server.log[server.reported++];

		if (!r->quiet && (port == ANY_SERVER || port == r->port))
			text_format(&all, "%s%s", all.len > 0 ? ", " : "",
			    r->line.data);
	}
	return text_string(&all);
}

const struct request *
server_last(const char *prefix)
{
	server_pass(0);
	for (size_t i = server.log_count; i-- > 0;)
		if (log_begins(server.log[i].line.data, prefix))
			return &server.log[i];
	fail_msg("no request begins with '%s'", prefix);
	abort();
}

#endif
