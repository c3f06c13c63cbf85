/* SPDX-License-Identifier: MIT */
/*
 * The one voice of netflock: "netflock: NAME: text" on stderr, one line per
 * event; as an object of JSON after --log json; to the system log after
 * --syslog, and to stderr as well if that is a terminal, or if there is no
 * system log.  Everything is escaped here (control characters, invalid UTF-8,
 * bidi controls become \xNN), so callers pass raw text.
 *
 * A line never blocks for more than a second, nor do several that nobody
 * takes: if the reader of stderr (a full pipe, a terminal stopped by Ctrl-S)
 * does not, they are dropped.  So with the system log, whose lines go to stderr
 * then.  Who must not wait at all polls stderr first.
 * Nor does a line raise a signal: not from a terminal with "stty tostop", a
 * pipe without a reader, or a file that has reached the limit of its size.
 *
 * A line of text needs no heap.  One of JSON does, and may end the process
 * (base/error/memory.h).
 */
#ifndef MESSAGE_H
#define MESSAGE_H

#include <stddef.h>
#include <stdint.h>

struct owner;

#define MESSAGE_LINE 4096 /* PIPE_BUF: lines of several writers never mix */

enum message_level {
	MESSAGE_QUIET,
	MESSAGE_NORMAL,
	MESSAGE_SERVICE, /* also the start and end of each command: --loop */
	MESSAGE_VERBOSE
};

/*
 * What is told.  message.c has its word for --log json, how grave it is, and
 * from which level on it is said; the manual lists them.
 */
enum message_event {
	/* what has no word of its own: */
	MESSAGE_WARNING,   /* it goes on */
	MESSAGE_HAZARD,	   /* the same, even with -q: a job may run twice */
	MESSAGE_CHOICE,	   /* a warning about a standing choice of the user */
	MESSAGE_NOTE,	   /* said with -v only */
	MESSAGE_ERROR,	   /* it went wrong */
	MESSAGE_ALWAYS,	   /* the same, even with -q: usage, and the like */
	MESSAGE_SHUTDOWN,  /* of --loop */
	/* before the command: */
	MESSAGE_WAITING,
	MESSAGE_OUTAGE,	   /* and while it runs */
	MESSAGE_RECOVERED, /* from an outage */
	MESSAGE_BUSY,
	MESSAGE_SKIPPED,
	MESSAGE_FAILED,	   /* any other reason not to start it */
	MESSAGE_FALLBACK,  /* the lock is taken elsewhere */
	MESSAGE_UNLOCKED,  /* it runs without the lock */
	MESSAGE_ACQUIRED,
	/* while it runs: */
	MESSAGE_STARTED,
	MESSAGE_RESTORED,  /* the lock, that the server had forgotten */
	MESSAGE_LOST,
	MESSAGE_RESET,	   /* that is why it is lost */
	MESSAGE_TIMED_OUT,
	MESSAGE_OUTPUT,	   /* see message_format_output() */
	MESSAGE_ENDED,
	MESSAGE_STOPPED,   /* always, and only to the system log */
	MESSAGE_LEFT_OVER, /* always to the system log, and also a warning */
	MESSAGE_KEPT,	   /* the same; a script's own stderr gets it too */
	MESSAGE_KEPT_FAILURE, /* the same, even with -q: nobody else tells */
	MESSAGE_EVENTS
};

/* What ends a run before its command was started says so, in cron's mail. */
#define MESSAGE_NOT_RUN "; the command was not run"
/* After "'netflock reset NAME' stops them". */
#define MESSAGE_OR_NOW ", and with --now frees it at once"
/*
 * For a process that keeps the lock of a job that has ended.  A service that
 * inherits the job's output would keep the job's tee or logger alive.
 */
#define MESSAGE_CURE "start a service with 'setsid -f SERVICE >LOG 2>&1'"
#define MESSAGE_HOLDS_DATA \
	"its key holds data, not a lock (choose another name)"

/* What --log json tells besides; -1 or NULL is unknown. */
struct message_facts {
	const struct owner *holder; /* who keeps us out */
	int64_t waited_ms, held_ms, fence;
	int status; /* that netflock will exit with */
};

/* What lines begin with instead of "netflock". */
void message_program(const char *name);
void message_level(enum message_level level);
void message_form(bool json, bool to_syslog);
/*
 * If stderr is systemd's journal, reach the system log through it.  The journal
 * cannot assign a datagram to its unit once the sender has exited.  STREAM is
 * as for syslog_is_journal().  Call this after message_form().
 */
void message_prefer_journal(const char *stream);
/*
 * cron would mail MESSAGE_CHOICE after every run, so it needs a terminal, -v,
 * the log of --loop, or this call.
 */
void message_show_choices(void);
bool message_verbose(void);
bool message_is_shown(enum message_event event);
bool message_is_json(void);
/* Whether messages go neither to a terminal nor to a log, as under cron. */
bool message_is_mailed(void);
/* Whether EVENT is an error or a warning that deserves a mail. */
bool message_is_problem(enum message_event event);
/*
 * Offer each message to TAKE (or NULL), as a line of text without its newline.
 * If that returns true, the message does not go to stderr.
 */
void message_divert(
    bool (*take)(void *arg, enum message_event event, const char *line),
    void *arg);
/*
 * Make LINE of a line of output of the job NAME: "NAME: " and the bytes as they
 * are, or a JSON event.  *LEN is the length of DATA, and becomes that of the
 * part which fits.  Returns the length of LINE, which has no newline.
 */
size_t message_format_output(char line[static MESSAGE_LINE], const char *name,
    const char *data, size_t *len);
/* Whether lines for people, of text, go to stderr. */
bool message_plain(void);
/* Whether what is said must wait for stderr: it takes nothing now. */
bool message_blocked(void);
/* False if stderr is our controlling terminal, and another group has it. */
bool message_in_foreground(void);

/* NAME is the lock's, or NULL; so may be FACTS. */
void message_tell(enum message_event event, const char *name,
    const struct message_facts *facts, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
#define message_say(event, name, ...) \
	message_tell(event, name, NULL, __VA_ARGS__)
#define message_error(name, ...)  message_say(MESSAGE_ERROR, name, __VA_ARGS__)
#define message_always(name, ...) message_say(MESSAGE_ALWAYS, name, __VA_ARGS__)
#define message_note(name, ...)	  message_say(MESSAGE_NOTE, name, __VA_ARGS__)

/*
 * A line on the terminal that is drawn in place of the last one: "netflock: "
 * and TEXT, cut to the width.  Whatever else is said erases it first.  Returns
 * false if there can be none: no terminal, or another form was asked for.  In
 * the background of a shell nothing is drawn.
 */
bool message_live(const char *text);
void message_erase_live(void);

#endif
