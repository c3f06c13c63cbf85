/* SPDX-License-Identifier: MIT */
/*
 * The protocol (protocol.md) for one exclusive lock: what the scripts do,
 * what the clients do, and what can go wrong between them.  README.md in this
 * directory says what is left out; check.sh runs it.
 *
 * Time is a discrete clock, and timers are ticks left.  The clock ticks only
 * when nobody has anything left to do at once, so "at once" means "in the same
 * tick"; what may take its time is said by the switches below.
 *
 * Fences and places are kept without gaps, so that the state space is finite
 * although time and retries are not bounded.
 */

/* Size: each client is one attempt, with an id of its own. */
#ifndef N
#define N 3
#endif

/* Durations in ticks. */
#ifndef TTL
#define TTL 3		/* lease */
#endif
#define SILENCE 1	/* how long one who is silent holds the others up */
#ifndef HOLDFOR
#define HOLDFOR 2	/* hold-back: renewal interval + I/O timeout */
#endif
#define COOLFOR 4	/* --min-hold, from the run's start on */
#define ASK 6		/* everybody asks again */

/*
 * Switches: what can happen in this configuration.
 * DIE: n clients vanish, their subscriptions with them
 * STOP: n waiters stop (their subscriptions do not); CONT: they may go on
 * LEAVE: a waiter gives up or gives a grant back, and says so
 * LATE: a renewal is delayed in flight for any time
 * COOL: some ask with --min-hold
 * LOSSY: messages are lost or late, replies are lost
 * SLOW: replies that grant the lock are late
 * SUBLOSS: a waiter's connections break n times, all in all
 * ELSEWHERE: the client of this number subscribed where no script can see it
 * RESET: an operator resets the lock once; RESETNOW: with --now
 * LOSELOCK, LOSEQUEUE, LOSERECORDS, LOSEALL: the server loses these keys, once
 * ROLLBACK: the server goes back to an older state once
 * BACK: the server's clock is stepped back once
 * AGAIN: whose attempt is over begins another one, without end
 */
#ifndef DIE
#define DIE 0
#endif
#ifndef STOP
#define STOP 0
#endif
#ifndef SUBLOSS
#define SUBLOSS 0
#endif
#ifndef ELSEWHERE
#define ELSEWHERE 0
#endif
#if defined(LOSELOCK) || defined(LOSEALL) || defined(ROLLBACK)
#define FORGETS 1
#else
#define FORGETS 0
#endif

/* No lock that is waited for is of use to nobody for longer. */
#ifndef IDLE
#define IDLE 0
#endif

/*
 * Coverage: how often a place was passed, on any path. Lives outside the state
 * and is printed at the end; check.sh wants none of the expected ones at 0.
 */
c_decl {
	\#include <stdio.h>
	\#include <stdlib.h>
	enum {
		SEEN_DIRECT, SEEN_BY_MESSAGE, SEEN_IN_REPLY, SEEN_CONFIRMED,
		SEEN_DEAD_HEAD, SEEN_SILENT_HEAD, SEEN_GRANT_LAPSED,
		SEEN_LEASE_ENDED, SEEN_HEAD_TOLD, SEEN_FREE_SAID,
		SEEN_LATE_KEPT, SEEN_LATE_REFUSED, SEEN_COOLING,
		SEEN_REVOKED, SEEN_LEFT_GRANT, SEEN_TOO_LATE, SEEN_RESTORED,
		SEEN_LOST, SEEN_HELD_BACK, SEEN_NO_RECORD, SEEN_DISPLACED,
		SEEN_RELEASE_FORGOT, SEEN_BACK_GRANT, SEEN_RENEWALS_LOST,
		SEEN_HELD_LONGER, SEEN_ALL
	};
	static const char *seen_name[SEEN_ALL] = {
		"direct", "by_message", "in_reply", "confirmed", "dead_head",
		"silent_head", "grant_lapsed", "lease_ended", "head_told",
		"free_said", "late_kept", "late_refused", "cooling",
		"revoked", "left_grant", "too_late", "restored", "lost",
		"held_back", "no_record", "displaced", "release_forgot",
		"back_grant", "renewals_lost", "held_longer"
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

mtype = { ACQUIRE, QUEUE, RENEW, RELEASE, LEAVING, RESETTING };	/* requests */
mtype = { GRANTED, BUSY, QUEUED, OK, LOST };			/* replies */
mtype = { ENDED, HELD, PEND, REVOKED, BARRED };			/* the lock */
mtype = { BLANK, FULL };					/* records */
mtype = { IDLING, JOIN, WAIT, GOT, RUN, ENDING, OVER, DEAD, STOPPED };

/* ---- the server ---- */
mtype state = ENDED;	/* the lock: one text ... */
byte fence;
byte ends, kept;
byte last;		/* which end that is: a later one is higher */
byte owner;
byte waited;		/* held back for holders with up to this fence */
byte place[N + 1];	/* the queue: id -> place; 0: not there */
mtype note[N + 1];	/* the waiters: 0: no such record */
byte due[N + 1];	/* ... for so many ticks he counts as live */
byte knows[N + 1];	/* ... the fence of the last holder that he knew of */
byte until[N + 1];	/* ... and which end of a lease */
bit sub[N + 1];		/* a subscriber on the id's channel */
#ifdef ROLLBACK
/* An older state that may come back; BLANK: none yet, FULL: it came back. */
mtype o_state = BLANK;
byte o_fence, o_ends, o_kept, o_owner, o_last, o_waited;
byte o_place[N + 1], o_due[N + 1], o_knows[N + 1], o_until[N + 1];
mtype o_note[N + 1];
#endif

/* ---- the network: messages and renewals on their way ---- */
bit m_granted[N + 1], m_free[N + 1];
byte m_head[N + 1];	/* `head MS`, + 1 */
byte late[N + 1];	/* a renewal with this fence */

/* ---- the clients ---- */
mtype ph[N + 1];
byte number[N + 1];	/* its first place */
byte knew[N + 1];	/* what it was told of the last holder: his fence */
byte till[N + 1];	/* and the end of his lease */
byte tm[N + 1];		/* when to ask again */
byte mine[N + 1];	/* its own fence */
byte dl[N + 1];		/* the end (rules.md: from the sending on) */
byte rt[N + 1];		/* when to renew at the latest */
bit cool[N + 1];	/* asks with --min-hold */

/* ---- what happens, and what the properties need ---- */
byte deaths = DIE, stops = STOP, breaks = SUBLOSS;
bit lost_keys, lost_part, back, wasreset;
byte fmax;		/* largest fence ever granted */
byte idle;		/* ticks that it was waited for, of use to nobody */
byte over;		/* ticks of overlap */
byte keep;		/* what is left of a --min-hold */
byte top[N + 1];	/* the latest lease that it was ever told of */
bit hurt[N + 1];	/* somebody else was granted the lock while it ran */
bit twice[N + 1];	/* it was granted the lock while it ran */
bit gone[N + 1];	/* it has given the lock back, or lost it to a reset */
#ifdef BACK
byte behind[N + 1];	/* who was in the queue when it came (bits) */
#endif

/* ---- one script ---- */
mtype op, reply;
byte who;		/* who asks */
byte asker;		/* who is alive because he asks */
byte a_fence;		/* argument of a renewal or a release */
byte h, j, k, v;
bit ok, changed, is_late;
bit ran;		/* who releases had the lock, to his knowledge */

/* He was told that he has it. */
#define HOLDS(k) (ph[k] == RUN || (ph[k] == GOT && dl[k] > 0))
#define FREE ((ends == 0 || state == ENDED) && kept == 0)
#define IN_USE (ends > 0 && state != ENDED && state != BARRED)
#define LATEST (state == BARRED && waited > fence -> waited : fence)
#define LISTENS(k) (sub[k] && (k) != ELSEWHERE)
/* He keeps all his promises; a server that went back knows older ones. */
#define FAITHFUL(k) (ph[k] == WAIT && LISTENS(k))
#ifdef ROLLBACK
#define OLD_RECORD lost_keys
#else
#define OLD_RECORD 0
#endif
#define LESS(timer) timer = ((timer) > 0 -> (timer) - 1 : 0)
#define LEAST(a, b) ((a) < (b) -> (a) : (b))
#define MOST(a, b) ((a) > (b) -> (a) : (b))
#define BIT(i) (1 << (i))
#if N == 2
#define SOME(f) (f(1) || f(2))
#elif N == 3
#define SOME(f) (f(1) || f(2) || f(3))
#else
#define SOME(f) (f(1) || f(2) || f(3) || f(4))
#endif

/* ================================ scripts ================================ */

/* What a variant does instead of a rule; others are where the rule is. */
#ifdef BUG_TOKEN
#define OWN (owner != 0)	/* all have the same token */
#else
#define OWN (owner == who)
#endif
#ifdef BUG_REGRANT
#define AS_OURS 1
#else
#define AS_OURS (fence == a_fence)
#endif
#ifdef BUG_RENEW_STATE
#define RENEWABLE 1
#else
#define RENEWABLE (state == HELD || state == PEND)
#endif
#ifdef BUG_RENEWALS
#define LASTS (ends > 0)
#else
#define LASTS 1
#endif
/* A lock that knows of no fence as high as this has lost its last writes. */
#if defined(BUG_RESTORE_NEVER)
#define FORGOTTEN 0
#elif defined(BUG_RESTORE_ABSENT)
#define FORGOTTEN (fence == 0)
#elif defined(BUG_RESTORE_ENDED)
#define FORGOTTEN (fence <= a_fence)
#elif defined(BUG_RESTORE_ANY)
#define FORGOTTEN (lost_keys)
#else
#define FORGOTTEN (fence < a_fence)
#endif
#ifdef BUG_SILENT
#define ALIVE(k) (LISTENS(k) && note[k] == FULL)
#elif defined(BUG_NORECORD)
#define ALIVE(k) (LISTENS(k) && (due[k] > 0 || note[k] == BLANK))
#elif defined(BUG_DEAD_HEAD)
#define ALIVE(k) 1
#else
#define ALIVE(k) (LISTENS(k) && due[k] > 0)
#endif
#ifdef BUG_DEAD_HEAD
#define TOLD(k) LISTENS(k)	/* the dead neither go nor get it */
#else
#define TOLD(k) 1
#endif
#ifdef BUG_LIMIT
#define ADMITS 1
#else
#define ADMITS FREE
#endif

inline forget_record(t)
{
	note[t] = 0;
	due[t] = 0;
	knows[t] = 0;
	until[t] = 0
}

inline unqueue(t)
{
	place[t] = 0;
	forget_record(t)
}

/* When something can change by itself (rules.md: the head watches). */
#define CHANGE (FREE -> ASK : LEAST(MOST(ends, kept), ASK))

inline tell_head(t, ticks)
{
	if
#ifdef BUG_HEAD_UNTOLD
	:: 1
#endif
	:: ph[t] == WAIT && sub[t] &&
	    (m_head[t] == 0 || m_head[t] > ticks + 1) ->
		SEEN(HEAD_TOLD);
		m_head[t] = ticks + 1
	:: else
	fi
}

/* The first one in the queue but for BUT, into FOUND. */
inline find_first(found, but)
{
	found = 0;
	k = 1;
	do
	:: k > N -> break
	:: else ->
		if
		:: place[k] != 0 && k != but &&
		    (found == 0 || place[k] < place[found]) -> found = k
		:: else
		fi;
		k++
	od;
	k = 0
}

/* The server has lost his record: he is to ask, or else the next one. */
inline without_record()
{
	SEEN(NO_RECORD);
	note[h] = BLANK;
	due[h] = SILENCE;
	tell_head(h, 0);
	find_first(v, h);
	if
	:: v != 0 -> tell_head(v, SILENCE)
	:: else
	fi;
	v = 0
}

/* The first one who is alive (rules.md: live or dead).  The dead go. */
inline first()
{
	do
	:: 1 ->
		find_first(h, 0);
		if
		:: h != 0 && note[h] == 0 -> without_record()
		:: else
		fi;
		if
		:: h == 0 || h == asker || ALIVE(h) -> break
		:: else ->
			if
			:: LISTENS(h) -> SEEN(SILENT_HEAD)
			:: else -> SEEN(DEAD_HEAD)
			fi;
			assert(!FAITHFUL(h) || OLD_RECORD);
			unqueue(h);
			changed = 1
		fi
	od
}

/* rules.md: numbers only rise.  The server's time is above everything that it
   ever gave out, or, once stepped back, below. */
inline next_fence()
{
#if defined(BUG_FENCE_COUNTER)
	v = fence + 1;
#elif defined(BUG_FENCE_CLOCK)
	v = (back -> 1 : fmax + 1);
#else
	v = (back -> fence + 1 : fmax + 1);
#endif
	if
	:: back -> SEEN(BACK_GRANT)
	:: else
	fi;
	/* Not promised: a server that forgot *and* whose clock went back. */
	assert(v > fmax || (back && lost_keys));
	fence = v;
	last = v;
	fmax = MOST(v, fmax);
	v = 0
}

/* What must be true whenever the lock changes hands. */
#define KNOWN(t) (t == asker -> top[t] : until[t])
#ifdef RESETNOW
#define NOW wasreset
#else
#define NOW 0
#endif
inline check_grant(t)
{
	assert(keep == 0 || lost_keys || wasreset);
	j = 1;
	do
	:: j > N -> break
	:: else ->
		/* first come, first served, among the living */
		assert(j == t || !FAITHFUL(j) || place[j] == 0 ||
		    (place[t] != 0 && number[j] >= number[t]));
#ifdef BACK
		assert(!FAITHFUL(j) || place[j] == 0 || !(behind[t] & BIT(j)));
		behind[j] = behind[j] & ~BIT(t);
#endif
		/* exclusion: only if nobody could know of who runs */
		assert(j == t || !HOLDS(j) || NOW ||
		    (lost_keys && KNOWN(t) <= last));
		hurt[j] = hurt[j] || (HOLDS(j) && j != t);
		twice[j] = twice[j] || (HOLDS(j) && j == t);
		j++
	od;
	j = 0
}

/* The only place where a lock changes hands. */
inline grant(t, as, ticks)
{
	check_grant(t);
	next_fence();
	unqueue(t);
	state = as;
	ends = ticks;
#if defined(BUG_PENDING_HOLD)
	kept = (cool[t] -> COOLFOR : 0);
#elif defined(BUG_MIN_HOLD)
	kept = 0;
#else
	kept = (cool[t] && as == HELD -> COOLFOR : 0);
#endif
	owner = t
}

/* rules.md: free is said aloud */
inline say_free()
{
#ifdef BUG_FREE
	k = N + 1;
#else
	k = 1;
#endif
	do
	:: k > N -> break
	:: else ->
		if
		:: ph[k] == WAIT && sub[k] -> SEEN(FREE_SAID); m_free[k] = 1
		:: else
		fi;
		k++
	od;
	k = 0
}

#define WAITED (state == BARRED -> waited : 0)

/* T may know better than the lock who has it (rules.md: hold back). */
inline doubt(t)
{
	if
#ifndef BUG_NOHOLD
	:: knows[t] > fence && knows[t] > WAITED ->
		SEEN(HELD_BACK);
		waited = knows[t];
		state = BARRED;
		ends = HOLDFOR;
		kept = 0;
		owner = 0
#endif
#ifndef BUG_LONGER
	:: knows[t] == fence && until[t] > last &&
	    (state == HELD || state == PEND) ->
		/* the scripts hold it back as if it had never known him */
		SEEN(HELD_LONGER);
		last = until[t];
		ends = HOLDFOR
#endif
	:: else
	fi
}

/* The asker learns who has the lock, if he does not know of a later holder. */
inline learn()
{
	if
#ifdef BUG_LEARN
	:: IN_USE ->
#else
	:: IN_USE && (fence > knew[who] ||
	    (fence == knew[who] && last > till[who])) ->
#endif
		knew[who] = fence;
		till[who] = last
	:: !IN_USE && !FREE && LATEST > knew[who] ->
		knew[who] = LATEST;
		till[who] = 0
	:: else
	fi
}

/* In how many ticks the asker is to ask again, into V. */
inline ask_again()
{
	v = 1;
	k = 1;
	do
	:: k > N -> break
	:: else ->
		if
		:: place[k] != 0 && place[k] < place[who] -> v++
		:: else
		fi;
		k++
	od;
	k = 0;
	if
	:: v == 1 -> v = CHANGE
#ifdef BUG_HEAD_ONLY
	:: else -> v = ASK
#else
	:: else -> v = LEAST(CHANGE + SILENCE * (v - 1), SILENCE * v)
#endif
	fi
}

/* A new place is behind all others (rules.md: numbers only rise). */
inline new_place()
{
	v = 1;
	k = 1;
	do
	:: k > N -> break
	:: else ->
#ifdef BACK
		behind[who] = behind[who] | (place[k] != 0 -> BIT(k) : 0);
#endif
#ifndef BUG_PLACE_CLOCK
		v = MOST(v, place[k] + 1);
#endif
		v = MOST(v, (back -> 0 : number[k] + 1));
		k++
	od;
	k = 0;
	number[who] = v
}

inline enqueue()
{
	if
	:: number[who] == 0 -> new_place()
	:: else
	fi;
#ifdef BUG_NEW_PLACE
	place[who] = 0;
	j = number[who];
	new_place();
	place[who] = number[who];
	number[who] = j;
	j = 0;
#else
	place[who] = number[who];
#endif
	note[who] = FULL;
	ask_again();
	due[who] = v + 1;
	learn();
	knows[who] = knew[who];
	until[who] = till[who];
	v = 0
}

/* A lease ends later than before. */
inline extend()
{
#ifdef ROLLBACK
	if
	:: ends < TTL -> fmax++; last = fmax
	:: else
	fi;
#endif
	state = HELD;
	ends = TTL
}

inline script_acquire()
{
#ifndef BUG_ASKER
	asker = who;
#endif
	if
	:: OWN && (state == HELD || (state == PEND && ends > 0)) ->
		SEEN(CONFIRMED);
		/* rules.md: min-hold */
#ifndef BUG_MIN_HOLD
		kept = (state == PEND && cool[who] -> COOLFOR : kept);
#endif
		extend();
		reply = GRANTED
	:: else ->
		reply = (op == QUEUE -> QUEUED : BUSY);
		if
		:: op == QUEUE -> enqueue()
		:: else
		fi
	fi
}

/* rules.md: the highest fence */
inline script_renew()
{
	reply = OK;
	if
	:: owner == who && AS_OURS && RENEWABLE && LASTS ->
		if
		:: ends == 0 -> SEEN(RENEWALS_LOST)
		:: else
		fi;
		extend()
	:: FORGOTTEN && !(owner == who && AS_OURS && RENEWABLE && LASTS) ->
		SEEN(RESTORED);
		if
		:: IN_USE && owner != who -> SEEN(DISPLACED)
		:: else
		fi;
		fence = a_fence;
		last = fence;
		ends = 0;
		kept = 0;
		owner = who;
		extend();
		unqueue(who)
	:: else -> reply = LOST
	fi
}

inline script_release()
{
	reply = OK;
	if
	:: owner == who && state != ENDED && AS_OURS ->
		kept = (state == REVOKED -> 0 : kept);
#ifdef BUG_MIN_HOLD
		kept = (cool[who] -> COOLFOR : 0);
#endif
		if
		:: kept > 0 -> SEEN(COOLING)
		:: else
		fi
	:: owner == who && state == ENDED && fence == a_fence
#ifndef BUG_RELEASE_SILENT
	:: fence < a_fence ->
		SEEN(RELEASE_FORGOT);
		fence = a_fence;
		last = fence;
		waited = 0;
		if
		:: (state == HELD || state == REVOKED) && ends > 0 ->
			/* he held it before us, and is to stop first */
			state = BARRED;
			owner = 0
		:: else -> owner = who
		fi;
		kept = 0;
#ifndef BUG_RELEASE_PLACE
		unqueue(who)
#endif
#endif
	:: else -> reply = LOST; unqueue(who)
	fi;
	if
#ifdef BUG_RELEASE
	:: 1 -> state = ENDED; ends = 0; kept = 0
#endif
	:: owner == who -> state = ENDED; ends = 0
	:: else
	fi
}

inline script_leave()
{
	reply = OK;
	if
	:: owner == who && IN_USE ->
		SEEN(LEFT_GRANT);
		state = ENDED;
		ends = 0;
		kept = 0
	:: else
	fi;
	unqueue(who)
}

/* rules.md: a reset waits */
inline script_reset()
{
	reply = OK;
	if
	:: state == HELD && ends > 0 ->
		SEEN(REVOKED);
		gone[owner] = 1;
		state = REVOKED;
#if defined(RESETNOW) || defined(BUG_RESET_FREE)
		ends = 0;
#endif
		kept = 0
	:: else ->
		state = ENDED;
		ends = 0;
		kept = 0
	fi
}

/* To H, if he does not doubt that it is free. */
inline pass_on()
{
	doubt(h);
	if
	:: !ADMITS
	:: else ->
		if
		:: h != asker ->
			SEEN(BY_MESSAGE);
			m_granted[h] = (ph[h] == WAIT && sub[h])
		:: op == QUEUE -> SEEN(IN_REPLY); reply = GRANTED
		:: else -> SEEN(DIRECT); reply = GRANTED
		fi;
		if
		:: h == asker -> grant(h, HELD, TTL)
		:: else -> grant(h, PEND, SILENCE)
		fi;
		changed = 1;
		first()
	fi
}

/* What every script ends with that may have changed something.  Who could not
   have the lock wakes nobody. */
inline serve()
{
	changed = (asker == 0);
	first();
#ifdef BUG_OVERTAKE
	h = (op == ACQUIRE -> who : h);
#else
	h = (h == 0 && op == ACQUIRE -> who : h);
#endif
	if
	:: ADMITS && h != 0 && (h == asker || (note[h] == FULL && TOLD(h))) ->
		pass_on()
	:: else
	fi;
	if
	:: h == 0 && FREE -> say_free()
	:: changed && h != 0 && h != asker && note[h] == FULL ->
		/* rules.md: the head watches */
		v = CHANGE;
		tell_head(h, v);
		v = 0
	:: else
	fi
}

inline run_script()
{
	asker = 0;
	if
	:: op == ACQUIRE || op == QUEUE -> script_acquire()
	:: op == RENEW -> script_renew()
	:: op == RELEASE -> script_release()
	:: op == LEAVING -> script_leave()
	:: op == RESETTING -> script_reset()
	fi;
	if
	:: reply == GRANTED || op == RENEW
#ifdef BUG_HAND_OVER
	:: op == RELEASE
#endif
#ifdef BUG_LEAVE
	:: op == LEAVING
#endif
	:: else -> serve()
	fi;
	/* no ghost: what was given back or taken away never lives again */
	assert(!((state == PEND || state == HELD) && ends > 0 && gone[owner]))
}

/* Fences without gaps: only which one is higher matters. */
#ifdef ROLLBACK
#define OLD_USES(v) \
	(o_fence == v || o_last == v || o_waited == v || o_knows[1] == v || \
	o_knows[2] == v || o_knows[N] == v || o_until[1] == v || o_until[2] == v || \
	o_until[N] == v)
#else
#define OLD_USES(v) 0
#endif
#define LOWER(f) f = ((f) > v -> (f) - 1 : (f))

inline close_gap()
{
	LOWER(fence);
	LOWER(last);
	LOWER(waited);
	LOWER(fmax);
#ifdef ROLLBACK
	LOWER(o_fence);
	LOWER(o_last);
	LOWER(o_waited);
#endif
	k = 1;
	do
	:: k > N -> break
	:: else ->
		LOWER(mine[k]);
		LOWER(late[k]);
		LOWER(knew[k]);
		LOWER(till[k]);
		LOWER(knows[k]);
		LOWER(until[k]);
		LOWER(top[k]);
#ifdef ROLLBACK
		LOWER(o_knows[k]);
		LOWER(o_until[k]);
#endif
		k++
	od
}

inline squeeze()
{
	v = 1;
	do
	:: v >= fmax -> break
	:: else ->
		ok = (fence == v || last == v || waited == v || OLD_USES(v));
		k = 1;
		do
		:: ok || k > N -> break
		:: else ->
			ok = (mine[k] == v || late[k] == v || knew[k] == v ||
			    till[k] == v || knows[k] == v || until[k] == v ||
			    top[k] == v);
			k++
		od;
		if
		:: ok -> v++
		:: else -> close_gap()
		fi
	od
}

/* ================================ clients ================================ */

inline no_letters(t)
{
	m_granted[t] = 0;
	m_free[t] = 0;
	m_head[t] = 0
}

/* It waits no more. */
inline stop_waiting(t)
{
	no_letters(t);
	tm[t] = 0;
	number[t] = 0;
	knew[t] = 0;
	till[t] = 0;
	top[t] = 0;
#ifdef BACK
	behind[t] = 0;
	behind[1] = behind[1] & ~BIT(t);
	behind[2] = behind[2] & ~BIT(t);
	behind[N] = behind[N] & ~BIT(t)
#endif
}

inline hear()
{
	if
#ifdef BUG_PROOF
	:: m_granted[who] -> ph[who] = GOT; dl[who] = TTL - 1; mine[who] = fmax
#endif
	:: m_granted[who] || m_free[who] -> tm[who] = 0
	:: else -> tm[who] = LEAST(tm[who], m_head[who] - 1)
	fi;
	no_letters(who)
}

/* This attempt is over. */
inline finish(t, as)
{
	stop_waiting(t);
	ph[t] = as;
	sub[t] = 0;
	dl[t] = 0;
	rt[t] = 0;
	mine[t] = 0;
	hurt[t] = 0;
	twice[t] = 0
}

inline told()
{
	if
	:: reply == BUSY -> learn()
	:: else
	fi;
	top[who] = MOST(top[who], till[who]);
	if
	:: reply == QUEUED ->
		ask_again();
		ph[who] = WAIT;
#ifdef BUG_PROMISE
		tm[who] = v
#else
		tm[who] = LEAST(v, due[who] - 1)
#endif
	:: else -> ph[who] = JOIN
	fi
}


/* Nobody loses a lock for nothing. */
#define REASON (hurt[who] || twice[who] || gone[who])

inline renewed()
{
	if
	:: reply == OK ->
		assert(!hurt[who]);	/* no false success */
		dl[who] = TTL - 1;
		rt[who] = HOLDFOR - 1
	:: else ->
		SEEN(LOST);
		assert(REASON);
		ph[who] = ENDING
	fi
}

inline take_reply()
{
	if
	:: is_late && reply == OK -> SEEN(LATE_KEPT)
	:: is_late && reply == LOST -> SEEN(LATE_REFUSED)
	:: !is_late && reply == GRANTED ->
		stop_waiting(who);
		ph[who] = GOT;
		sub[who] = 1;
		mine[who] = fence;
		dl[who] = TTL - 1
	:: reply == BUSY || reply == QUEUED -> told()
	:: !is_late && op == RENEW -> renewed()
	:: op == RELEASE || op == LEAVING ->
		if
		:: ran ->
			assert(reply == LOST || !hurt[who]);
			assert(reply == OK || REASON)
		:: else
		fi;
		gone[who] = 1;
		finish(who, OVER)
	:: else
	fi
}

#ifdef AGAIN
/* Ids that nothing refers to are used again, and places kept without gaps. */
inline reborn()
{
	k = 1;
	do
	:: k > N -> break
	:: else ->
		if
		:: ph[k] == OVER && late[k] == 0 && place[k] == 0 &&
		    (owner != k || (state == ENDED && kept == 0)) ->
			ph[k] = IDLING;
			gone[k] = 0;
			cool[k] = 0;
			owner = (owner == k -> 0 : owner)
		:: else
		fi;
		k++
	od;
	v = 1;
	do
	:: v > N -> break
	:: else ->
		ok = 0;
		k = 1;
		do
		:: k > N -> break
		:: else -> ok = ok || number[k] == v || place[k] == v; k++
		od;
		if
		:: !ok ->
			k = 1;
			do
			:: k > N -> break
			:: else -> LOWER(number[k]); LOWER(place[k]); k++
			od
		:: else
		fi;
		v++
	od
}
#else
#define reborn() skip
#endif

inline clean()
{
	waited = WAITED;
	reborn();
#ifdef SHOW
	printf("%e %d %e: lock %e %d fence %d ends %d kept %d queue %d %d %d",
	    op, who, reply, state, owner, fence, ends, kept, place[1], place[2],
	    place[N]);
	printf(" | %e %d, %e %d, %e %d\n", ph[1], mine[1], ph[2], mine[2],
	    ph[N], mine[N]);
#endif
	squeeze();
	op = 0; reply = 0; who = 0; asker = 0; a_fence = 0; is_late = 0;
	h = 0; j = 0; k = 0; v = 0; ok = 0; changed = 0; ran = 0
}

/* rules.md: a lost reply.  He asks again. */
inline no_reply()
{
	if
	:: op == QUEUE -> ph[who] = WAIT; tm[who] = 1
	:: else
	fi
}

/* Its command runs. */
inline start()
{
	ph[who] = RUN;
#ifdef BUG_FROM_REPLY
	dl[who] = TTL - 1;
#endif
	rt[who] = HOLDFOR - 1;
	idle = 0;
	keep = (cool[who] -> COOLFOR : 0)
}

/* ================================ the clock ============================== */

/* Somebody has something to do at once. */
#ifdef LOSSY
#define LETTER(k) 0
#else
#define LETTER(k) (m_granted[k] || m_free[k] || m_head[k] != 0)
#endif
#ifdef SLOW
#define MUST_START(k) 0
#else
#define MUST_START(k) (ph[k] == GOT)
#endif
#if defined(LOSELOCK) || defined(LOSEALL) || defined(ROLLBACK) || \
    defined(RESETNOW)
#define MUST_RENEW(k) (rt[k] == 0)
#else
#define MUST_RENEW(k) 0
#endif
#if defined(BUG_NO_REASK)
#define ASKS(k) (ph[k] == JOIN || (ph[k] == WAIT && !sub[k]))
#elif defined(BUG_QUEUE_FIRST)
#define ASKS(k) (ph[k] == JOIN || (ph[k] == WAIT && tm[k] == 0))
#else
#define ASKS(k) (ph[k] == JOIN || (ph[k] == WAIT && (tm[k] == 0 || !sub[k])))
#endif
#define TODO(k) \
	(ASKS(k) || MUST_START(k) || ph[k] == ENDING || \
	(ph[k] == WAIT && (LETTER(k) || !sub[k])) || \
	(ph[k] == RUN && (dl[k] == 0 || MUST_RENEW(k))))

#define QUEUED_(k) (place[k] != 0)
#define WAITING(k) (ph[k] == WAIT && sub[k])
#define ACTIVE(k) (ph[k] != IDLING && ph[k] != OVER && ph[k] != DEAD)
#define RUNS(k) (ph[k] == RUN && hurt[k])

inline tick()
{
#ifdef SHOW
	printf("TICK 1\n");
#endif
	if
	:: (FREE || state == PEND || state == BARRED) && SOME(WAITING) ->
		/* no lost wake-up */
		assert(idle < IDLE);
		idle++
	:: else -> idle = 0
	fi;
	if
	:: SOME(RUNS) ->
		/* rules.md: no long overlap */
		assert(over < HOLDFOR);
		over++
	:: else -> over = 0
	fi;
	if
	:: ends == 1 && state == HELD -> SEEN(LEASE_ENDED)
	:: ends == 1 && state == PEND -> SEEN(GRANT_LAPSED)
	:: else
	fi;
	LESS(ends);
	LESS(kept);
	LESS(keep);
#ifdef ROLLBACK
	LESS(o_ends);
	LESS(o_kept);
#endif
	k = 1;
	do
	:: k > N -> break
	:: else ->
		LESS(tm[k]);
		LESS(dl[k]);
		LESS(rt[k]);
		LESS(due[k]);
#ifdef ROLLBACK
		LESS(o_due[k]);
#endif
		k++
	od;
	k = 0
}

/* ================================= faults ================================ */

inline lose_lock()
{
	state = ENDED;
	fence = 0;
	last = 0;
	ends = 0;
	kept = 0;
	owner = 0;
	lost_keys = 1;
	/* a release that is forgotten cannot be held against a renewal */
	gone[1] = 0; gone[2] = 0; gone[N - 1] = 0; gone[N] = 0
}

inline lose_records()
{
	k = 1;
	do
	:: k > N -> break
	:: else -> forget_record(k); k++
	od;
	k = 0
}

inline lose_queue()
{
	k = 1;
	do
	:: k > N -> break
	:: else -> place[k] = 0; k++
	od;
	k = 0
}

#ifdef ROLLBACK
inline save()
{
	o_state = state; o_fence = fence; o_ends = ends; o_kept = kept;
	o_owner = owner; o_last = last; o_waited = waited;
	k = 1;
	do
	:: k > N -> break
	:: else ->
		o_place[k] = place[k];
		o_note[k] = note[k];
		o_due[k] = due[k];
		o_knows[k] = knows[k];
		o_until[k] = until[k];
		k++
	od;
	k = 0
}

inline go_back()
{
	lose_lock();
	state = o_state; fence = o_fence; ends = o_ends; kept = o_kept;
	owner = o_owner; last = o_last; waited = o_waited;
	o_state = FULL; o_fence = 0; o_ends = 0; o_kept = 0; o_owner = 0;
	o_last = 0; o_waited = 0;
	k = 1;
	do
	:: k > N -> break
	:: else ->
		place[k] = o_place[k]; o_place[k] = 0;
		note[k] = o_note[k]; o_note[k] = 0;
		due[k] = o_due[k]; o_due[k] = 0;
		knows[k] = o_knows[k]; o_knows[k] = 0;
		until[k] = o_until[k]; o_until[k] = 0;
		k++
	od;
	k = 0
}
#endif

/* ================================ the world ============================== */

/* One of those for whom F is true, into WHO. */
#if N == 2
#define ANY(f) if :: f(1) -> who = 1 :: f(2) -> who = 2 fi
#elif N == 3
#define ANY(f) if :: f(1) -> who = 1 :: f(2) -> who = 2 :: f(3) -> who = 3 fi
#else
#define ANY(f) if :: f(1) -> who = 1 :: f(2) -> who = 2 :: f(3) -> who = 3 \
	:: f(4) -> who = 4 fi
#endif

#define NEW(k) (ph[k] == IDLING)
#define CAN_END(k) (ph[k] == RUN || ph[k] == ENDING)
#define CAN_RENEW(k) (ph[k] == RUN && dl[k] > 0)
#define CAN_START(k) (ph[k] == GOT && dl[k] > 0)
#define TOO_LATE(k) (ph[k] == GOT && dl[k] == 0)
#define WAITS(k) (ph[k] == WAIT)
#define SLEEPS(k) (ph[k] == STOPPED)
#define DEAF(k) (ph[k] == WAIT && !sub[k])
#define HEARS(k) \
	(ph[k] == WAIT && (m_granted[k] || m_free[k] || m_head[k] != 0))
#define MAY_BE_LATE(k) (ph[k] == RUN && late[k] == 0)
#define IS_LATE(k) (late[k] != 0)
#define LIVES(k) \
	(ph[k] != IDLING && ph[k] != OVER && ph[k] != DEAD && ph[k] != ENDING)

/* Who sends which request, and what is in it. */
inline choose()
{
	if
	/* first without waiting; they are alike: numbered as they come */
	:: SOME(NEW) ->
		who = 1;
		do
		:: ph[who] == IDLING -> break
		:: else -> who++
		od;
#ifdef COOL
		if
		:: cool[who] = 1
		:: 1
		fi;
#endif
		op = ACQUIRE
	/* rules.md: everybody asks again */
	:: SOME(ASKS) ->
		ANY(ASKS);
		op = QUEUE;
#ifndef BUG_QUEUE_FIRST
		/* rules.md: listen, then ask */
		sub[who] = 1
#endif
	:: SOME(CAN_RENEW) -> ANY(CAN_RENEW); op = RENEW; a_fence = mine[who]
	/* the command ends, by itself or because it must */
	:: SOME(CAN_END) ->
		ANY(CAN_END);
		op = RELEASE;
		a_fence = mine[who];
		ran = (ph[who] == RUN);
		ph[who] = ENDING
	/* rules.md: who goes says so */
	:: SOME(TOO_LATE) -> ANY(TOO_LATE); SEEN(TOO_LATE); op = LEAVING
#ifdef LEAVE
	:: SOME(WAITS) -> ANY(WAITS); op = LEAVING
#endif
#ifdef LATE
	:: SOME(IS_LATE) ->
		ANY(IS_LATE);
		op = RENEW;
		is_late = 1;
		a_fence = late[who];
		late[who] = 0
#endif
#if defined(RESET) || defined(RESETNOW)
	:: !wasreset && (IN_USE || kept > 0) -> wasreset = 1; op = RESETTING
#endif
	fi
}

active proctype World()
{
	atomic {
		c_code { atexit(seen_print); };
		ph[1] = IDLING; ph[2] = IDLING;
		ph[N - 1] = IDLING; ph[N] = IDLING
	};
end:	do
	:: atomic {
		choose();
		d_step { run_script() };
		if
#ifdef LOSSY
		:: op == QUEUE || op == RELEASE ->
			d_step { no_reply(); clean() }
#endif
		:: d_step { take_reply(); clean() }
		fi
	}
	:: atomic {
		SOME(CAN_START) -> ANY(CAN_START);
		d_step { start(); who = 0 }
	}
	:: d_step { !SOME(TODO) && SOME(ACTIVE) -> tick() }
#ifdef BUG_QUEUE_FIRST
	:: atomic { SOME(DEAF) -> ANY(DEAF); sub[who] = 1; who = 0 }
#endif

	/* ---- the network ---- */
	:: atomic {
		SOME(HEARS) -> ANY(HEARS);
		d_step { hear(); who = 0 }
	}
#ifdef LOSSY
	:: atomic {
		SOME(HEARS) -> ANY(HEARS);
		d_step { no_letters(who); who = 0 }
	}
#endif
#ifdef LATE
	/* A renewal goes out, and arrives whenever, if at all. */
	:: atomic {
		SOME(MAY_BE_LATE) -> ANY(MAY_BE_LATE);
		late[who] = mine[who];
		who = 0
	}
	:: atomic {
		SOME(IS_LATE) -> ANY(IS_LATE);
		d_step { late[who] = 0; clean() }
	}
#endif

	/* ---- what happens to the clients ---- */
#if DIE > 0
	:: atomic {
		deaths > 0 && SOME(LIVES) -> ANY(LIVES);
		d_step { deaths--; finish(who, DEAD); clean() }
	}
#endif
#if STOP > 0
	:: atomic {
		stops > 0 && SOME(WAITS) -> ANY(WAITS);
		d_step {
			stops--;
			ph[who] = STOPPED;
			no_letters(who);
#ifndef CONT
			stop_waiting(who);
#endif
			clean()
		}
	}
#ifdef CONT
	:: atomic {
		SOME(SLEEPS) -> ANY(SLEEPS);
		ph[who] = JOIN;
		who = 0
	}
#endif
#endif
#if SUBLOSS > 0
	/* both connections break */
	:: atomic {
		breaks > 0 && SOME(WAITING) -> ANY(WAITING);
		d_step { breaks--; sub[who] = 0; no_letters(who); who = 0 }
	}
#endif

	/* ---- what happens to the server ---- */
#ifdef LOSELOCK
	:: d_step { !lost_keys && fence != 0 -> lose_lock(); clean() }
#endif
#ifdef LOSEALL
	:: d_step {
		!lost_keys && fence != 0 ->
		lose_lock(); lose_queue(); lose_records(); clean()
	}
#endif
#ifdef LOSEQUEUE
	:: d_step {
		!lost_part && SOME(QUEUED_) ->
		lost_part = 1; lose_queue(); clean()
	}
#endif
#ifdef LOSERECORDS
	:: d_step {
		!lost_part && SOME(QUEUED_) ->
		lost_part = 1; lose_records(); clean()
	}
#endif
#ifdef ROLLBACK
	:: d_step { o_state == BLANK && fence != 0 -> save() }
	:: d_step { o_state != BLANK && o_state != FULL -> go_back(); clean() }
#endif
#ifdef BACK
	:: d_step { !back && fence != 0 -> back = 1 }
#endif
	od
}
