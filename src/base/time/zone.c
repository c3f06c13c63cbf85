/* SPDX-License-Identifier: MIT */
#include "base/time/zone.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <regex.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/text/span.h"
#include "base/text/text.h"

#define SYSTEM_ZONE "/etc/localtime"

/* The parts of a POSIX rule, such as "CET-1CEST,M3.5.0,M10.5.0/3". */
#define NAME "([A-Za-z]{3,}|<[-+A-Za-z0-9]{3,}>)"
#define TIME "[-+]?[0-9]+(:[0-9]+){0,2}"
#define DATE ",[JM]?[0-9.]+(/" TIME ")?"
#define RULE "^" NAME TIME "(" NAME "(" TIME ")?(" DATE DATE ")?)?$"

static bool
is_word(const char *text)
{
	return *text != '\0' && strlen(text) < ZONE_TEXT &&
	       span_only(span_of(text), "/_+-.,:<>");
}

static int
take_rule(struct zone *z, const char *name, const char *rule)
{
	regex_t pattern;
	bool valid;

	if (!is_word(rule) || regcomp(&pattern, RULE, REG_EXTENDED) != 0)
		return -1;
	valid = regexec(&pattern, rule, 0, NULL, 0) == 0;
	regfree(&pattern);
	snprintf(z->name, sizeof(z->name), "%s", name);
	snprintf(z->rule, sizeof(z->rule), "%s", rule);
	snprintf(z->setting, sizeof(z->setting), "TZ=%s", rule);
	return valid ? 0 : -1;
}

/* A zone file ends with its rule, between two newlines (RFC 8536). */
static int
read_rule(struct zone *z, const char *path)
{
	char text[ZONE_TEXT];
	const char *line = NULL;
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	bool valid;
	ssize_t len;
	off_t from;

	if (fd == -1)
		return -1;
	valid = pread(fd, text, 4, 0) == 4 && memcmp(text, "TZif", 4) == 0;
	from = lseek(fd, 0, SEEK_END) - (off_t)sizeof(text);
	len = pread(fd, text, sizeof(text), from > 0 ? from : 0);
	close(fd);
	if (len > 0 && text[len - 1] == '\n') {
		text[len - 1] = '\0';
		line = memrchr(text, '\n', (size_t)len);
	}
	snprintf(z->rule, sizeof(z->rule), "%s",
	    line != NULL && is_word(line + 1) ? line + 1 : "-");
	return valid ? 0 : -1;
}

/* NAME is NULL if only the path, or its link, can tell. */
static int
take_file(struct zone *z, const char *name, const char *path)
{
	char link[PATH_MAX] = "";
	int len = snprintf(z->setting, sizeof(z->setting), "TZ=:%s", path);

	if (len >= (int)sizeof(z->setting) || read_rule(z, path) == -1)
		return -1;
	if (name == NULL) {
		bool linked = readlink(path, link, sizeof(link) - 1) > 0;

		name = strstr(linked ? link : path, "zoneinfo/");
		name = name != NULL ? strchr(name, '/') + 1 : "";
	}
	snprintf(z->name, sizeof(z->name), "%.*s", ZONE_TEXT - 1,
	    is_word(name) ? name : z->rule);
	return 0;
}

static int
take_name(struct zone *z, const char *name, const char *directory)
{
	const char *const directories[] = { directory, "/usr/share/zoneinfo",
		"/etc/zoneinfo" };
	char path[PATH_MAX];

	if (!is_word(name) || strstr(name, "..") != NULL)
		return -1;
	for (size_t i = directory == NULL; i < 3; i++) {
		snprintf(path, sizeof(path), "%s/%s", directories[i], name);
		if (take_file(z, name, path) == 0)
			return 0;
	}
	return -1;
}

int
zone_find(struct zone *z, const char *tz, const char *directory)
{
	if (tz == NULL)
		tz = SYSTEM_ZONE;
	tz += *tz == ':';
	if ((*tz == '/' ? take_file(z, NULL, tz)
			: take_name(z, tz, directory)) == 0)
		return 0;
	/* A container often has no zone files. */
	if (*tz == '\0' || strcmp(tz, "UTC") == 0 ||
	    strcmp(tz, "Etc/UTC") == 0 ||
	    (strcmp(tz, SYSTEM_ZONE) == 0 && errno == ENOENT))
		return take_rule(z, "UTC", "UTC0");
	return take_rule(z, tz, tz);
}

int
zone_find_remote(struct zone *z, const char *name, const char *rule)
{
	if (take_name(z, name, NULL) == 0 && strcmp(z->rule, rule) == 0)
		return 0;
	return is_word(name) ? take_rule(z, name, rule) : -1;
}

/* Static, since the thread of an abandoned name lookup may still read it. */
char **
zone_enter(const struct zone *z)
{
	static char setting[sizeof(z->setting)];
	static char *only_zone[] = { setting, NULL };
	char **environment = environ;

	snprintf(setting, sizeof(setting), "%s", z->setting);
	environ = only_zone;
	tzset();
	return environment;
}

int64_t
zone_offset(int64_t time)
{
	time_t t = (time_t)time;
	struct tm tm;

	return localtime_r(&t, &tm) != NULL ? tm.tm_gmtoff : 0;
}

/* Loading a zone is slow, so a later user of local time calls tzset(). */
void
zone_leave(char **environment)
{
	environ = environment;
}

uint64_t
zone_fingerprint(
    const char *name, const char *rule, struct zone_cycle cycle, int64_t now_ms)
{
	uint64_t hash = TEXT_HASH;
	char **environment;
	struct zone z;

	if (zone_find_remote(&z, name, rule) == -1)
		return text_hash(hash, rule, strlen(rule));
	environment = zone_enter(&z);
	for (int64_t day = 0; day <= 366; day++) {
		time_t time = (time_t)(now_ms / 1000 + day * 86400);
		int64_t offset = zone_offset(time), period = cycle.period;
		struct tm tm;

		if (period > 0)
			offset = (offset % period + period) % period;
		if (gmtime_r(&time, &tm) == nullptr ||
		    (cycle.months >> tm.tm_mon & 1) == 0)
			offset = 0;
		hash = text_hash(hash, (const char *)&offset, sizeof(offset));
	}
	zone_leave(environment);
	return hash;
}

/* A container that mounts /etc/localtime replaces the file of Etc/UTC. */
char *
zone_label(char dst[static ZONE_LABEL], const char *name, const char *rule,
    const char *other_name)
{
	bool is_false_utc =
	    strstr(name, "/UTC") != nullptr && strcmp(rule, "UTC0") != 0;
	bool needs_rule =
	    *rule != '\0' && (is_false_utc || strcmp(name, other_name) == 0);

	snprintf(dst, ZONE_LABEL, needs_rule ? "%s = %s" : "%s", name, rule);
	return dst;
}
