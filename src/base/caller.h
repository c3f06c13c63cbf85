/* SPDX-License-Identifier: MIT */
/* What netflock inherits from its caller, apart from its settings. */
#ifndef CALLER_H
#define CALLER_H

struct caller {
	unsigned closed_fds;	    /* bit N: descriptor N (0-2) was closed */
	const char *chain;	    /* NETFLOCK_CHAIN, or "" */
	const char *home;	    /* HOME or NULL */
	const char *login;	    /* LOGNAME, USER or NULL */
	const char *search;	    /* PATH or NULL */
	const char *notify;	    /* NOTIFY_SOCKET or NULL */
	const char *zone_directory; /* TZDIR or NULL */
	int columns;		    /* COLUMNS, or 0 */
	bool dumb;		    /* the terminal cannot redraw a line */
	bool colour;		    /* the environment does not forbid it */
};

#endif
