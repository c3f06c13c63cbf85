/* SPDX-License-Identifier: MIT */
/*
 * A grant on its way (rules.md: a grant is a hint).  The server gives the lock to
 * B, who waits, for GRANT ticks, and then to C, who runs at once.  The message to
 * B takes any time.  Could B run without asking first, if the server's time were
 * in the message, and in the reply to B's last request?  B would know how old the
 * message is: here it goes by that, and asks while the command runs already.
 * README.md says what came out; check.sh runs it.
 *
 * BUG_GRANT_JUMP: the server's clock is set forward, once, while B waits or later.
 */
#define GRANT 200	/* 5 s: a tick is 25 ms */
#define SLACK 2		/* a command that may not run is dead so long before the end */
#define TRIP 9		/* B's last request and its reply took up to that long */
#define JUMP 60		/* at most */

c_decl {
	\#include <stdio.h>
	enum { SEEN_RAN, SEEN_REFUSED, SEEN_EXPIRED, SEEN_JUMPED, SEEN_ALL };
	static const char *seen_name[SEEN_ALL] = {
		"ran", "refused", "expired", "jumped"
	};
	static unsigned long seen[SEEN_ALL];
	static void
	seen_print(void)
	{
		int i;

		for (i = 0; i < SEEN_ALL; i++)
			printf("seen %s %lu\n", seen_name[i], seen[i]);
	}
};
#define SEEN(what) c_code { seen[SEEN_##what]++; }

mtype = { BEFORE, GRANTED, CONFIRMED, PASSED };
mtype lock = BEFORE;
byte left;		/* of the grant, by the server's clock */
byte age;		/* of the message, truly ... */
byte less;		/* ... and by how much less B takes it for, or more */
byte more;
bit jumped;
bit letter;		/* it is on its way */
bit asking;		/* so is B's request */
bit runs;		/* B's command */

#define BELIEVED (age + more > less -> age + more - less : 0)
#define TOO_OLD (BELIEVED + SLACK >= GRANT)
/* It runs without an answer, and must be stopped. */
#define MUST_STOP (runs && asking && TOO_OLD)

active proctype World()
{
	byte by;

	atomic { c_code { atexit(seen_print); } };
	select (more : 0 .. TRIP);
end:	do
	:: d_step {		/* time */
		lock == GRANTED && left > 0 && !MUST_STOP ->
		left--;
		age++
	}
	:: d_step {
		lock == BEFORE ->
		lock = GRANTED;
		left = GRANT;
		letter = 1
	}
	:: d_step {
		lock == GRANTED && left == 0 ->
		SEEN(EXPIRED);
		lock = PASSED;
		/* rules.md: never two at once */
		assert(!runs)
	}
#ifdef BUG_GRANT_JUMP
	:: !jumped && (lock == BEFORE || lock == GRANTED) ->
		select (by : 1 .. JUMP);
		atomic {
			SEEN(JUMPED);
			jumped = 1;
			if
			:: lock == BEFORE -> less = by
			:: else -> left = (left > by -> left - by : 0)
			fi;
			by = 0
		}
#endif

	/* ---- B ---- */
	:: d_step {
		letter ->
		letter = 0;
		runs = !TOO_OLD;
		assert(!runs || lock != PASSED);
		asking = 1
	}
	:: d_step { MUST_STOP -> runs = 0 }
	:: d_step {
		asking ->
		asking = 0;
		if
		:: lock == GRANTED ->
			SEEN(RAN);
			lock = CONFIRMED;
			runs = 1
		:: else ->
			SEEN(REFUSED);
			runs = 0
		fi
	}
	od
}
