/* SPDX-License-Identifier: MIT */
/* What several subcommands print, for people and as JSON. */
#ifndef PRINT_H
#define PRINT_H

#include <stddef.h>
#include <stdint.h>

#include "base/text/json.h"
#include "base/text/text.h"
#include "lock/snapshot.h"

struct caller;
struct url;
struct table_cell;

/*
 * Add up to eight parts to OUT.  A struct span is escaped, and may have
 * NULs; a string is ours, and is added as it is.  There is no format that could
 * disagree with them.  The texts of the AS_ macros last until the block ends.
 */
#define PRINT(out, ...)                                                      \
	PRINT_PICK(__VA_ARGS__, PRINT_8, PRINT_7, PRINT_6, PRINT_5, PRINT_4, \
	    PRINT_3, PRINT_2, PRINT_1, none)(out, __VA_ARGS__)
#define PRINT_PICK(a, b, c, d, e, f, g, h, macro, ...) macro
#define PRINT_1(out, part)                                 \
	_Generic((part), struct span: print_text, \
	    const char *: text_put, char *: text_put)(out, part)
#define PRINT_2(out, part, ...) (PRINT_1(out, part), PRINT_1(out, __VA_ARGS__))
#define PRINT_3(out, part, ...) (PRINT_1(out, part), PRINT_2(out, __VA_ARGS__))
#define PRINT_4(out, part, ...) (PRINT_1(out, part), PRINT_3(out, __VA_ARGS__))
#define PRINT_5(out, part, ...) (PRINT_1(out, part), PRINT_4(out, __VA_ARGS__))
#define PRINT_6(out, part, ...) (PRINT_1(out, part), PRINT_5(out, __VA_ARGS__))
#define PRINT_7(out, part, ...) (PRINT_1(out, part), PRINT_6(out, __VA_ARGS__))
#define PRINT_8(out, part, ...) (PRINT_1(out, part), PRINT_7(out, __VA_ARGS__))

#define AS_NAME(lock) ((struct span){ (lock)->name, (lock)->name_len })
/* "3m12s", and "2026-11-21 09:41:38" in UTC; "?" if MS is unknown. */
#define AS_DURATION(ms) span_of(print_duration((char[PRINT_ROOM]){ 0 }, ms))
#define AS_TIME(ms) span_of(print_time((char[PRINT_ROOM]){ 0 }, ms))
#define PRINT_ROOM 64

const char *print_duration(char dst[static PRINT_ROOM], int64_t ms);
const char *print_time(char dst[static PRINT_ROOM], int64_t ms);
/* As state_text(), but a terminal gets "running [N]" for a plain job. */
const char *print_state(
    char dst[static PRINT_ROOM], const struct snapshot *lock);

/* "ops@db3 pid 4711", escaped. */
void print_who(struct text *out, const struct snapshot_owner *who);
/* The same, or "token 4f2a..." if no more is known. */
void print_holder(struct text *out, const struct snapshot_holder *h);
/* " by ann@web1 (why)", as far as it is known who took the lock from H. */
void print_reset_by(struct text *out, const struct snapshot_holder *h);
/* The struct table_column of lock names: it makes room last, and stays. */
#define PRINT_NAME_COLUMN                                           \
	{ .title = "NAME", .least = 8, .middle = true, .yields = 1, \
		.stays = true }
/* HOST, escaped.  A narrow table drops its domain. */
void print_host_cell(struct table_cell *cell, struct span host);
/* "ops@db3:4711".  A narrow table drops the domain, the pid, and the user. */
void print_who_cell(struct table_cell *cell, const struct snapshot_owner *who);
#define PRINT_WHO_CAP .cap = 24, .cut = 16 /* of a column of such cells */
/* The struct table_column of --reason: it outlasts the command. */
#define PRINT_REASON_COLUMN                                            \
	{ .title = "REASON", .least = 10, .yields = 4, .sparse = true, \
		.terminal_only = true, .cap = 24, .essential = true }
/*
 * The names that are not LOCK's, if there are any: LEAD, and "b, c and 2 more",
 * escaped.  Returns whether there are.
 */
bool print_others(struct text *out, const char *lead,
    const struct snapshot *lock, const struct snapshot_names *names);
/* "key 'x' is a string, not a lock of netflock", escaped. */
void print_problem(struct text *out, const struct snapshot *lock);
void print_text(struct text *out, struct span what);
/* "user", "host", "pid" and "command"; a text that is empty is null. */
void print_json_owner(struct json *j, const struct snapshot_owner *who);
void print_json_text(
    struct json *j, const char *key, struct span what);
/*
 * How a run ended: "0", "76 lost", "76 reset", "running", "stopping", "vanished
 * reset", "reset"; and as "state", "status" and "reset".
 */
void print_end(struct text *out, const struct snapshot_run *run);
void print_json_end(struct json *j, const struct snapshot_run *run);
/*
 * An array with one object on each line.  Open the next one, behind BEFORE
 * others; the caller closes it.  Then end the array of COUNT.
 */
struct json print_json_object(struct text *out, size_t before);
void print_json_next(struct text *out, size_t before); /* without opening it */
void print_json_last(struct text *out, size_t count);
/*
 * How wide a line on the standard output may be (SIZE_MAX if it is no
 * terminal), and whether in colour.
 */
size_t print_width(const struct caller *caller);
bool print_colour(const struct caller *caller);
/* "db1:6379", or "db1:6379 and 2 more", escaped. */
void print_server(struct text *out, const struct url *first);

/*
 * Write OUT to the standard output, and empty it.  Returns 0, or -1: *STATUS is
 * what to exit with, and why has been said; a reader who left is no error.
 */
int print_out(struct text *out, int *status);

#endif
