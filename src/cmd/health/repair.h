/* SPDX-License-Identifier: MIT */
/* The advice on how to end a job's alarm. */
#ifndef REPAIR_H
#define REPAIR_H

struct connection;
struct text;
struct view;

/* The lines of "status NAME"; none unless a rerun would help now. */
void repair_details(
    struct text *out, const struct connection *server, const struct view *v);
/* What the line of a check adds after a successful run by hand; or nothing. */
void repair_remark(struct text *out, const struct view *v);

#endif
