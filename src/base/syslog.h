/* SPDX-License-Identifier: MIT */
/*
 * How message.c reaches the system log, without waiting for it: syslog(3)
 * sleeps as long as the socket of the logger is full, and whoever waits for it
 * cannot clean up after a keeper that died.
 */
#ifndef SYSLOG_H
#define SYSLOG_H

#define SYSLOG_SOCKET "/dev/log"

/*
 * Send TEXT, one line without its newline, to the socket PATH, with the
 * facility "user".  False if nobody takes it: no logger, or its socket has been
 * full for a second, and from then on whenever it is full.
 */
bool syslog_send(const char *path, int severity, const char *text);

/* Whether FD is systemd's journal.  STREAM is $JOURNAL_STREAM, or NULL. */
bool syslog_is_journal(int fd, const char *stream);

#endif
