/* SPDX-License-Identifier: MIT */
#include "cmd/health/sources.h"

#include <stdlib.h>
#include <string.h>

#include "base/error/limits.h"
#include "base/error/memory.h"
#include "base/text/number.h"
#include "cmd/health/crontabs.h"
#include "cmd/health/fleet.h"
#include "cmd/print/print.h"
#include "cmd/print/table.h"

struct entry {
	const char *job, *lines;
};

/* The file of one host.  All strings are parts of "text". */
struct file {
	char *text;
	const char *path, *user, *host;
	bool as_cron;
	struct entry *entries; /* sorted by job */
	size_t count;
};

struct sources_crontab {
	struct sources_crontab *next;
	bool exists;
	struct job_source common; /* what holds for each of its jobs */
	struct file files[ROSTER_SOURCE_TEXTS];
	char name[];
};

static int
by_job(const void *a, const void *b)
{
	return strcmp(
	    ((const struct entry *)a)->job, ((const struct entry *)b)->job);
}

/* The path comes last, after an empty line, since it can have any byte. */
static void
parse_file(struct file *file, const char *stored)
{
	const char *end = strstr(stored, "\n\n");
	char *left, *line;

	if (end == nullptr)
		return;
	left = file->text = memory_need(strdup(stored));
	left[end - stored] = '\0';
	file->path = left + (end - stored) + 2;
	line = strsep(&left, "\n");
	file->as_cron = strcmp(strsep(&line, " "), "1") == 0;
	file->user = strsep(&line, " ");
	file->host = line;
	while (
	    file->host != nullptr && (line = strsep(&left, "\n")) != nullptr) {
		const char *lines = strsep(&line, " ");

		if (line == nullptr ||
		    lines[strspn(lines, "0123456789,")] != '\0')
			continue;
		file->entries = memory_grow(
		    file->entries, file->count, sizeof(*file->entries));
		file->entries[file->count++] =
		    (struct entry){ .job = line, .lines = lines };
	}
	if (file->count > 0)
		qsort(
		    file->entries, file->count, sizeof(*file->entries), by_job);
}

static void
free_file(struct file *file)
{
	free(file->text);
	free(file->entries);
}

static struct sources_crontab *
find_crontab(const struct sources *s, const char *name)
{
	struct sources_crontab *c = s->crontabs;

	while (c != nullptr && strcmp(c->name, name) != 0)
		c = c->next;
	return c;
}

void
sources_add(struct sources *s, const struct roster *roster)
{
	size_t size = strlen(roster->name) + 1;
	struct sources_crontab *c;

	if (find_crontab(s, roster->name) != nullptr)
		return;
	c = memory_zeroed(1, sizeof(*c) + size);
	memcpy(c->name, roster->name, size);
	c->exists = roster->host_count > 0;
	c->common.is_abandoned = fleet_of(roster).hosts_up == 0;
	c->common.retry_from = roster->progress.retry_from;
	for (size_t i = 0; i < ROSTER_SOURCE_TEXTS; i++)
		parse_file(&c->files[i], text_string(&roster->sources[i]));
	c->next = s->crontabs;
	s->crontabs = c;
}

/* A name that is no crontab is remembered too. */
static const struct sources_crontab *
read_crontab(struct sources *s, struct operator *server, const char *name)
{
	struct failure f = { .status = STATUS_INTERNAL };
	struct roster roster = { .name = name };

	if (find_crontab(s, name) == nullptr && !s->gave_up) {
		if (crontabs_read(server, ROSTER_READ_NAMES, &roster, &f) !=
		    RESULT_OK)
			s->gave_up = f.status != STATUS_REFUSED &&
				     f.status != STATUS_CONFIG;
		sources_add(s, &roster);
		roster_free(&roster);
	}
	return find_crontab(s, name);
}

static struct job_source
find_job(const struct sources_crontab *c, const char *job)
{
	const struct entry key = { .job = job }, *found;
	struct job_source source = c->common;

	for (size_t i = 0; i < ROSTER_SOURCE_TEXTS; i++) {
		const struct file *file = &c->files[i];

		if (file->count == 0 ||
		    (found = bsearch(&key, file->entries, file->count,
			 sizeof(key), by_job)) == nullptr)
			continue;
		source.file = file->path;
		source.lines = found->lines;
		source.user = file->user;
		source.host = file->host;
		source.as_cron = file->as_cron;
		break;
	}
	return source;
}

/* Both the crontab's name and the job's may have slashes of their own. */
struct job_source
sources_find(struct sources *s, struct operator *server, const char *name)
{
	struct job_source best = {};
	char prefix[LIMIT_NAME + 1];

	for (size_t len = 1;
	    len < sizeof(prefix) && name[len] != '\0' && best.file == nullptr;
	    len++) {
		const struct sources_crontab *c;

		if (name[len] != '/')
			continue;
		*(char *)mempcpy(prefix, name, len) = '\0';
		c = read_crontab(s, server, prefix);
		if (c != nullptr && c->exists)
			best = find_job(c, name + len + 1);
	}
	return best;
}

void
sources_free(struct sources *s)
{
	while (s->crontabs != nullptr) {
		struct sources_crontab *c = s->crontabs;

		s->crontabs = c->next;
		for (size_t i = 0; i < ROSTER_SOURCE_TEXTS; i++)
			free_file(&c->files[i]);
		free(c);
	}
}

void
sources_describe(struct text *out, const struct job_source *source)
{
	PRINT(out, span_of(source->file), ":", source->lines, " on ",
	    span_of(source->host));
}

void
sources_cell(struct table_cell *cell, const struct job_source *source)
{
	const char *shown, *slash;
	size_t directory;

	if (source->file == nullptr) {
		text_put(&cell->text, "-");
		return;
	}
	PRINT(&cell->text, span_of(source->file), ":");
	shown = text_string(&cell->text);
	slash = strrchr(shown, '/');
	directory = slash != nullptr ? (size_t)(slash + 1 - shown) : 0;
	cell->optional[0] = (struct table_part){ 0, directory };
	cell->optional[1] =
	    (struct table_part){ directory, cell->text.len - directory };
	text_put(&cell->text, source->lines);
}

void
sources_put_file(struct text *out, const struct roster *roster)
{
	struct file file = {};

	parse_file(&file, text_string(&roster->sources[0]));
	if (file.host != nullptr)
		PRINT(out, "  file     ", span_of(file.path), " on ",
		    span_of(file.host), "\n");
	free_file(&file);
}

static int64_t
take_line(const char **lines)
{
	size_t len = strcspn(*lines, ",");
	int64_t number = number_parse(*lines, len, LIMIT_NUMBER);

	*lines += len + ((*lines)[len] != '\0');
	return number;
}

void
sources_json(struct json *j, const struct job_source *source)
{
	const char *first = source->lines;

	if (source->file == nullptr)
		return;
	json_open(j, "source", '{');
	json_string(j, "file", source->file);
	json_number(j, "line", take_line(&first));
	json_open(j, "lines", '[');
	for (const char *left = source->lines; *left != '\0';)
		json_number(j, nullptr, take_line(&left));
	json_close(j, '[');
	json_string(j, "host", source->host);
	json_close(j, '{');
}
