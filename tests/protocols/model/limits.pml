/* SPDX-License-Identifier: MIT */
/*
 * Limits and several names: two locks, three requests, each for one of the
 * locks or both, exclusive, for two slots or shared.  What queue.pml has for
 * one exclusive lock (messages, connections, time, silence) is left out here: a
 * script is one step, a grant is heard at once or never, and there is no clock.
 * What ends by itself (a lease, a hold-back) may end at any moment that the
 * clients' promises allow.  README.md says what is proved.
 */

/*
 * Switches.
 * DIE: n clients vanish, their subscriptions with them
 * LEAVE: a waiter gives up, and says so
 * RESET: an operator resets one of the locks once
 * LOSELOCK: the server loses one lock or both, once; LOSEALL: and the queues;
 *	LOSEPART: only the leases of who shares the first one
 * LOSEQUEUE: the server loses the queue of the first lock once
 * ROLLBACK: the server goes back to an older state once
 * LATE: one renewal of the first client is delayed in flight for any time
 * RW: requests are exclusive or shared only
 * ONE: all of them are for the first lock only
 */
#ifndef DIE
#define DIE 0
#endif

#define N 3
#define R(l, t) ((l) * (N + 1) + (t))
#define CELLS (2 * (N + 1))
#define WANTS(t, l) ((names[t] >> (l)) & 1)
#define MIN(a, b) ((a) < (b) -> (a) : (b))
#define MAX(a, b) ((a) > (b) -> (a) : (b))

c_decl {
	\#include <stdio.h>
	\#include <stdlib.h>
	enum {
		SEEN_DIRECT, SEEN_GRANTED, SEEN_TOGETHER, SEEN_BOTH, SEEN_IDLE,
		SEEN_DEAD_HEAD, SEEN_EXPIRED, SEEN_ASKED_AGAIN, SEEN_LEFT,
		SEEN_REVOKED, SEEN_RESTORED, SEEN_BESIDE, SEEN_LOST,
		SEEN_GAVE_WAY, SEEN_HELD_BACK, SEEN_PART_LOST,
		SEEN_ALL
	};
	static const char *seen_name[SEEN_ALL] = {
		"direct", "granted", "together", "both", "idle",
		"dead_head", "expired", "asked_again", "left",
		"revoked", "restored", "beside", "lost",
		"gave_way", "held_back", "part_lost"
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

mtype = { ACQUIRE, QUEUE, RENEW, RELEASE, LEAVING, RESETTING };
mtype = { GRANTED, WAITS, OK, LOST };
mtype = { PEND, HELD, REVOKED };
mtype = { IDLING, JOIN, WAIT, RUN, OVER, DEAD };

/* ---- the server ---- */
byte fence[2];		/* the locks: of the last grant */
byte alone[2];		/* ... of the last one that had it alone */
byte born[2];		/* ... nobody was forgotten whose fence is higher */
byte said[2];		/* ... how many share it */
bit hold[2];		/* ... nobody is to get it yet */
bit barred[2];		/* ... and that was so */
bit given[2];		/* ... the last one gave it back */
mtype rec[CELLS];	/* who holds them */
byte place[CELLS];	/* the queues; 0: not there */
byte knows[CELLS];	/* ... the last fence that he knew of */
bit sub[N + 1];
#ifdef ROLLBACK
bit saved, went_back;
byte o_fence[2], o_alone[2], o_born[2], o_said[2];
bit o_hold[2], o_barred[2], o_given[2];
mtype o_rec[CELLS];
byte o_place[CELLS], o_knows[CELLS];
#else
#define went_back 0
#endif

/* ---- the clients ---- */
mtype ph[N + 1];
byte names[N + 1];	/* which locks: bits */
byte lim[N + 1];	/* 1, 2, or 3: no limit */
bit poke[N + 1];	/* a reason to ask again */
bit asked[N + 1];	/* asked after 30 s, and nothing has happened since */
byte number[N + 1];	/* its first place */
byte knew[CELLS];
byte mine[N + 1];	/* its fence */
bit twice[N + 1];	/* it was granted the lock while it ran */
bit aged[CELLS];	/* an older state has an older lease of it */
bit late[N + 1], mailed;

/* ---- for the properties ---- */
bit lost[2];		/* forgotten once */
bit blind;		/* granted where nobody could know who runs */
bit hurt[N + 1];	/* ... beside this one, alone or in spite of it */
bit wasreset, lost_queue;
byte fences, places;
byte deaths = DIE;
bit looked[2], todo[2], touched[2];

/* ---- one script ---- */
mtype op, reply;
byte who, what;		/* who asks; which lock is meant */
byte h, h2, i, j, l, m, count, least, most;
bit ok, can, is_late;

/* ================================ scripts ================================ */

inline first_of(lock, found)
{
	found = 0;
	j = 1;
	do
	:: j > N -> break
	:: else ->
		if
		:: place[R(lock, j)] != 0 && (found == 0 ||
		    place[R(lock, j)] < place[R(lock, found)]) -> found = j
		:: else
		fi;
		j++
	od
}

inline touch(lock)
{
	todo[lock] = 1;
	touched[lock] = 1
}

inline unqueue(t)
{
	if
	:: place[R(0, t)] != 0 -> touch(0)
	:: else
	fi;
	if
	:: place[R(1, t)] != 0 -> touch(1)
	:: else
	fi;
	place[R(0, t)] = 0; knows[R(0, t)] = 0;
	place[R(1, t)] = 0; knows[R(1, t)] = 0
}

inline drop_record(lock, t)
{
	if
	:: rec[R(lock, t)] != 0 ->
		touch(lock);
		rec[R(lock, t)] = 0;
		aged[R(lock, t)] = 0;
		said[lock] = (said[lock] > 0 -> said[lock] - 1 : 0)
	:: else
	fi
}

inline live_first(lock, found)
{
	do
	:: 1 ->
		first_of(lock, found);
		if
		:: found != 0 && !sub[found] && found != who ->
			SEEN(DEAD_HEAD);
			unqueue(found)
		:: else -> break
		fi
	od
}

/* The server has lost who shares it: they may come back, and nobody else. */
inline forget_sharers(lock)
{
	rec[R(lock, 1)] = 0; rec[R(lock, 2)] = 0; rec[R(lock, 3)] = 0;
	aged[R(lock, 1)] = 0; aged[R(lock, 2)] = 0; aged[R(lock, 3)] = 0;
	said[lock] = 0;
	fences++;
	born[lock] = fences;
	hold[lock] = 1;
	barred[lock] = 1
}

#ifdef BUG_LIMITS_FIRST
#define ONLY_FIRST(t, lock) (lock == 1 && WANTS(t, 0))
#else
#define ONLY_FIRST(t, lock) 0
#endif

/* rules.md: one limit */
inline admits(lock, t)
{
	count = 1;
	least = lim[t];
	j = 1;
	do
	:: j > N -> break
	:: else ->
		if
		:: j != t && rec[R(lock, j)] != 0 ->
			count++;
#ifndef BUG_LIMITS_OWN
			least = MIN(least, lim[j])
#endif
		:: j == t && rec[R(lock, j)] == REVOKED -> least = 0
		:: else
		fi;
		j++
	od;
	ok = (count <= least || ONLY_FIRST(t, lock));
	if
#ifdef BUG_LIMITS_PART
	:: 1
#endif
	:: said[lock] > count - 1 + (rec[R(lock, t)] != 0 -> 1 : 0) ->
		SEEN(PART_LOST);
		forget_sharers(lock);
		ok = 0
	:: else
	fi
}

/* rules.md: hold back.  T may know of a holder that LOCK does not. */
inline doubt(lock, t)
{
#ifndef BUG_LIMITS_NOHOLD
	if
	:: !barred[lock] && knows[R(lock, t)] > fence[lock] ->
		SEEN(HELD_BACK);
		hold[lock] = 1;
		barred[lock] = 1
	:: else
	fi
#else
	skip
#endif
}

/* Whether as many run as may, and one more would be too many. */
inline check_grant(t, lock)
{
	/* first come, first served, among the living */
	count = 1;
	least = lim[t];
	j = 1;
	do
	:: j > N -> break
	:: else ->
		assert(j == t || place[R(lock, j)] == 0 || !sub[j] ||
		    ph[j] == RUN ||
		    (place[R(lock, t)] != 0 && number[j] > number[t]));
		if
		:: j != t && WANTS(j, lock) &&
		    (ph[j] == RUN || rec[R(lock, j)] != 0) ->
			count++;
			least = MIN(least, lim[j])
		:: else
		fi;
		j++
	od;
	if
	:: count > least ->
		/* only if nobody could know */
		assert(lost[lock] && knows[R(lock, t)] <= fence[lock]);
		blind = 1;
		j = 1;
		do
		:: j > N -> break
		:: else ->
			hurt[j] = hurt[j] || (j != t && ph[j] == RUN &&
			    WANTS(j, lock) && (lim[j] == 1 || lim[t] == 1));
			j++
		od
	:: else
	fi
}

inline grant_one(t, lock, state)
{
	check_grant(t, lock);
	if
	:: lim[t] == 1 ->
		alone[lock] = fences;
		born[lock] = fences;
		said[lock] = 0;
		barred[lock] = 0
	:: lim[t] != 1 && fence[lock] == 0 -> born[lock] = fences
	:: else
	fi;
	rec[R(lock, t)] = state;
	said[lock] = (lim[t] == 1 -> 0 : said[lock] + 1);
	given[lock] = 0;
	fence[lock] = fences;
	touch(lock)
}

inline grant(t, state)
{
	fences++;
	twice[t] = (ph[t] == RUN);
	mine[t] = (twice[t] -> mine[t] : fences);
	m = 0;
	do
	:: m > 1 -> break
	:: else ->
		if
		:: WANTS(t, m) -> grant_one(t, m, state)
		:: else
		fi;
		m++
	od;
	unqueue(t)
}

/* Whether T can have all its names now: CAN. */
inline its_turn(t)
{
	can = 1;
	m = 0;
	do
	:: m > 1 -> break
	:: else ->
		if
		:: WANTS(t, m) ->
			live_first(m, h2);
#ifdef BUG_LIMITS_HEADANY
			h2 = t;
#endif
			admits(m, t);
			if
			:: ok && !hold[m] -> doubt(m, t)
			:: else
			fi;
			if
			:: h2 != t && h2 != 0 && ok -> SEEN(IDLE)
			:: else
			fi;
#ifdef BUG_LIMITS_OVERTAKE
			can = can && (h2 == t || op == ACQUIRE) && ok &&
			    !hold[m]
#else
			can = can && (h2 == t || h2 == 0) && ok && !hold[m]
#endif
		:: else
		fi;
		m++
	od
}

/* The request's own locks, and those that it has changed. */
#ifdef BUG_LIMITS_REACH
#define REACHED(l) (who == 0 || WANTS(who, l))
#else
#define REACHED(l) 1
#endif

/* rules.md: free is said aloud */
inline say_free(lock)
{
	i = 1;
	do
	:: i > N -> break
	:: else ->
		if
		:: ph[i] == WAIT && WANTS(i, lock) && place[R(lock, i)] == 0 ->
			poke[i] = 1
		:: else
		fi;
		i++
	od
}

/* To all who may have it now, also under names that have become free. */
inline serve()
{
	most = 0;
	do
	:: (todo[0] && REACHED(0)) || (todo[1] && REACHED(1)) ->
#ifdef BUG_LIMITS_ONE
		if
		:: most > 0 -> break
		:: else
		fi;
#endif
		l = (todo[0] && REACHED(0) -> 0 : 1);
		live_first(l, h);
		can = 0;
		if
		:: h != 0 -> its_turn(h)
		:: else -> say_free(l)
		fi;
		if
		:: can ->
			SEEN(GRANTED);
			most++;
			if
			:: names[h] == 3 -> SEEN(BOTH)
			:: else
			fi;
			grant(h, (h == who -> HELD : PEND))
		:: else -> todo[l] = 0
		fi
	:: else -> break
	od;
	if
	:: most > 1 -> SEEN(TOGETHER)
	:: else
	fi
}

/* What a request has in all its names. */
#define IN_FORCE(l, t) (rec[R(l, t)] == PEND || rec[R(l, t)] == HELD)
#define HASREC(t) (rec[R(0, t)] != 0 || rec[R(1, t)] != 0)
#define HAS(t) \
	((!WANTS(t, 0) || IN_FORCE(0, t)) && (!WANTS(t, 1) || IN_FORCE(1, t)))

inline enqueue_in(lock)
{
#ifdef BUG_LIMITS_TWOSTEP
	places++;
	place[R(lock, who)] = places;
#else
	place[R(lock, who)] = number[who];
#endif
	knows[R(lock, who)] = knew[R(lock, who)];
	touch(lock)
}

inline script_queue()
{
	if
	:: number[who] == 0 -> places++; number[who] = places
	:: else
	fi;
#ifndef BUG_LIMITS_TWOSTEP
	if
	:: WANTS(who, 0) -> enqueue_in(0)
	:: else
	fi;
	if
	:: WANTS(who, 1) -> enqueue_in(1)
	:: else
	fi
#else
	/* in its first name, which may be either; in the other one with the
	   next request */
	if
	:: WANTS(who, who % 2) && place[R(who % 2, who)] == 0 ->
		enqueue_in(who % 2);
		poke[who] = (names[who] == 3)
	:: WANTS(who, 1 - who % 2) && place[R(1 - who % 2, who)] == 0 &&
	    !(WANTS(who, who % 2) && place[R(who % 2, who)] == 0) ->
		enqueue_in(1 - who % 2)
	:: else
	fi
#endif
}

inline script_acquire()
{
	if
	:: HAS(who) ->
		rec[R(0, who)] = (WANTS(who, 0) -> HELD : 0);
		rec[R(1, who)] = (WANTS(who, 1) -> HELD : 0);
		reply = GRANTED
	:: else ->
#ifndef BUG_LIMITS_REST
		/* it would wait for itself */
		drop_record(0, who);
		drop_record(1, who);
#endif
		if
		:: op == QUEUE -> script_queue()
		:: else ->
			its_turn(who);
			if
			:: can -> SEEN(DIRECT); grant(who, HELD)
			:: else
			fi
		fi;
		serve();
		reply = (HAS(who) -> GRANTED : WAITS);
		/* no client waits for itself */
		assert(reply == GRANTED || !HASREC(who))
	fi
}

/* May it come back in LOCK?
   (rules.md: the highest fence), (rules.md: who shares comes back) */
inline judge(lock)
{
	if
	:: rec[R(lock, who)] != 0 -> ok = IN_FORCE(lock, who)
	:: rec[R(lock, who)] == 0 && lim[who] == 1 ->
		ok = (fence[lock] < mine[who] ||
		    (fence[lock] == mine[who] && !given[lock]))
	:: else ->
		if
		:: alone[lock] < mine[who] && born[lock] < mine[who] &&
		    fence[lock] < mine[who] -> forget_sharers(lock)
		:: else
		fi;
		admits(lock, who);
		if
		:: !ok && hold[lock] -> admits(lock, who)
		:: else
		fi;
#ifdef BUG_LIMITS_RESTORE
		ok = 1;
#endif
#ifdef BUG_LIMITS_NEWCOMER
		ok = ok && fence[lock] <= mine[who];
#endif
#ifdef BUG_LIMITS_ALONE
		ok = ok && born[lock] > mine[who]
#else
		ok = ok && alone[lock] < mine[who] && born[lock] > mine[who]
#endif
	fi
}

/* Whoever has LOCK in its place is over. */
inline displace(lock)
{
	j = 1;
	do
	:: j > N -> break
	:: else ->
		if
		:: j != who && rec[R(lock, j)] != 0 ->
			SEEN(GAVE_WAY);
			assert(blind || lost[lock]);
			assert(blind || ph[j] != RUN || mine[j] < mine[who]);
			drop_record(lock, j)
		:: else
		fi;
		j++
	od
}

inline restore(lock)
{
	SEEN(RESTORED);
	if
	:: lim[who] == 1 ->
		displace(lock);
		alone[lock] = mine[who];
		born[lock] = mine[who];
		said[lock] = 0;
		hold[lock] = 0;
		barred[lock] = 0
	:: else ->
		j = 1;
		do
		:: j > N -> break
		:: else ->
			if
			:: rec[R(lock, j)] != 0 -> SEEN(BESIDE)
			:: else
			fi;
			j++
		od;
		said[lock]++;
		/* others who share it may come back as well */
#ifndef BUG_LIMITS_LIFT
		hold[lock] = 1;
		barred[lock] = 1
#else
		hold[lock] = 0
#endif
	fi;
	given[lock] = 0;
	rec[R(lock, who)] = HELD;
	fence[lock] = MAX(fence[lock], mine[who])
}

inline script_renew()
{
	reply = (twice[who] -> LOST : OK);
	l = 0;
	do
	:: l > 1 -> break
	:: else ->
		if
		:: WANTS(who, l) ->
			judge(l);
			reply = (ok -> reply : LOST)
		:: else
		fi;
		l++
	od;
	l = 0;
	do
	:: l > 1 || reply == LOST -> break
	:: else ->
		if
		:: WANTS(who, l) && rec[R(l, who)] == 0 -> restore(l)
		:: else
		fi;
		aged[R(l, who)] = 0;
		l++
	od
}

/* Its record is lost: the lock is to know that it had it, and has gone. */
inline release_forgotten(lock)
{
	admits(lock, who);	/* a part may be lost */
	if
	:: lim[who] == 1 && fence[lock] < mine[who] ->
		displace(lock);
		fence[lock] = mine[who];
		alone[lock] = mine[who];
		born[lock] = mine[who];
		said[lock] = 0;
		hold[lock] = 0;
		barred[lock] = 0
	:: lim[who] == 1 && fence[lock] == mine[who] && !given[lock]
	:: lim[who] != 1 && alone[lock] < mine[who] && born[lock] > mine[who]
	:: lim[who] != 1 && fence[lock] < mine[who] ->
		forget_sharers(lock);
		fence[lock] = mine[who]
	:: else -> reply = LOST
	fi
}

inline script_release()
{
	reply = (twice[who] -> LOST : OK);
	l = 0;
	do
	:: l > 1 -> break
	:: else ->
		if
		:: WANTS(who, l) ->
			if
			:: rec[R(l, who)] != 0 -> drop_record(l, who)
			:: else -> release_forgotten(l)
			fi;
			given[l] = (fence[l] == mine[who] -> 1 : given[l]);
			touch(l)
		:: else
		fi;
		l++
	od;
	unqueue(who);
	serve()
}

inline script_leave()
{
	reply = OK;
	drop_record(0, who);
	drop_record(1, who);
	unqueue(who);
	serve()
}

/* A holder of several names loses all of them. */
inline script_reset()
{
	i = 1;
	do
	:: i > N -> break
	:: else ->
		l = 0;
		can = (rec[R(what, i)] != 0);
		do
		:: l > 1 || !can -> break
		:: else ->
			if
#ifdef BUG_LIMITS_RESETONE
			:: l != what
#endif
			:: rec[R(l, i)] == HELD ->
				SEEN(REVOKED);
				rec[R(l, i)] = REVOKED;
				touch(l)
			:: rec[R(l, i)] == PEND -> drop_record(l, i)
			:: else
			fi;
			l++
		od;
		i++
	od;
	serve()
}

inline run_script()
{
	touched[0] = 0; touched[1] = 0;
	todo[0] = (who != 0 && WANTS(who, 0));
	todo[1] = (who != 0 && WANTS(who, 1));
	if
	:: op != QUEUE -> asked[1] = 0; asked[2] = 0; asked[3] = 0
	:: else
	fi;
	if
	:: op == ACQUIRE || op == QUEUE -> script_acquire()
	:: op == RENEW -> script_renew()
	:: op == RELEASE -> script_release()
	:: op == LEAVING -> script_leave()
	:: op == RESETTING -> script_reset()
	fi
}

/* ============================ the properties ============================= */

/* After every script: never more than any of them allows, and all or none. */
inline check_records()
{
	l = 0;
	do
	:: l > 1 -> break
	:: else ->
		count = 0;
		least = N;
		i = 1;
		do
		:: i > N -> break
		:: else ->
			if
			:: rec[R(l, i)] != 0 ->
				count++;
				least = MIN(least, lim[i])
			:: else
			fi;
			assert(lost[0] || lost[1] || names[i] != 3 ||
			    rec[R(0, i)] == rec[R(1, i)]);
			assert(names[i] != 3 || lost_queue || went_back ||
			    place[R(0, i)] == place[R(1, i)]);
			i++
		od;
		assert(count <= least);
		l++
	od
}

/* Nobody who could have all its names is left waiting in what was changed. */
inline check_waiters()
{
	l = 0;
	do
	:: l > 1 -> break
	:: else ->
		first_of(l, h);
		can = (h != 0 && touched[l] && op != RENEW);
		m = 0;
		do
		:: m > 1 || !can -> break
		:: else ->
			if
			:: WANTS(h, m) ->
				first_of(m, h2);
				admits(m, h);
				can = ok && h2 == h && !hold[m]
			:: else
			fi;
			m++
		od;
		assert(!can);
		l++
	od
}

/* ================================ clients ================================ */

/* What the asker knows of holders after this. */
inline learn(lock)
{
	if
	:: WANTS(who, lock) && (rec[R(lock, 1)] != 0 || rec[R(lock, 2)] != 0 ||
	    rec[R(lock, 3)] != 0) ->
		knew[R(lock, who)] = MAX(knew[R(lock, who)], fence[lock]);
		if
		:: place[R(lock, who)] != 0 ->
			knows[R(lock, who)] = knew[R(lock, who)]
		:: else
		fi
	:: else
	fi
}

inline finish(as)
{
	ph[who] = as;
	sub[who] = 0;
	poke[who] = 0;
	number[who] = 0;
	knew[R(0, who)] = 0;
	knew[R(1, who)] = 0
}

/* Nobody loses a lock for nothing.  Not promised: who shares one that went back
   to before his grant, and another one came before he could say so. */
#define HIDDEN(l) (went_back && lim[who] != 1 && WANTS(who, l) && \
	fence[l] > mine[who] && born[l] < mine[who])
#define REASON (blind || twice[who] || wasreset || HIDDEN(0) || HIDDEN(1))

inline take_reply()
{
	if
	:: is_late
	:: !is_late && reply == GRANTED ->
		ph[who] = RUN;
		sub[who] = 1;
		poke[who] = 0;
		number[who] = 0;
		knew[R(0, who)] = 0;
		knew[R(1, who)] = 0
	:: !is_late && reply == WAITS ->
		learn(0);
		learn(1);
		sub[who] = 1;
		ph[who] = (op == QUEUE -> WAIT : JOIN)
	:: !is_late && op == RENEW && reply == LOST ->
		SEEN(LOST);
		assert(REASON);
		ph[who] = OVER;		/* it stops, and says so */
		op = RELEASE
	:: !is_late && op == RENEW && reply == OK -> assert(!hurt[who])
	:: op == RELEASE ->
		/* no false success */
		assert(reply == LOST || !hurt[who]);
		assert(reply == OK || REASON);
		finish(OVER)
	:: op == LEAVING -> SEEN(LEFT); finish(OVER)
	:: else
	fi
}

inline clean()
{
#ifdef SHOW
	printf("%e %d %e: fence %d alone %d born %d hold %d | %e %e %e\n",
	    op, who, reply, fence[0], alone[0], born[0], hold[0], rec[1],
	    rec[2], rec[3]);
	printf("%e 1: fence %d alone %d born %d hold %d | %e %e %e\n", op,
	    fence[1], alone[1], born[1], hold[1], rec[5], rec[6], rec[7]);
	printf("%e names %d %d %d limits %d %d %d places %d %d %d, %e %e %e\n",
	    op, names[1], names[2], names[3], lim[1], lim[2], lim[3],
	    place[1], place[2], place[3], ph[1], ph[2], ph[3]);
#endif
	op = 0; reply = 0; who = 0; what = 0; is_late = 0;
	ok = 0; can = 0; h = 0; h2 = 0; i = 0; j = 0; l = 0; m = 0;
	count = 0; least = 0; most = 0;
	todo[0] = 0; todo[1] = 0; touched[0] = 0; touched[1] = 0
}

/* ================================ the world ============================== */

/* Who runs, and whose record is gone or old, renews before a hold-back ends. */
#define OWES(t, l) (ph[t] == RUN && WANTS(t, l) && \
	(rec[R(l, t)] == 0 || aged[R(l, t)]) && (lost[0] || lost[1]))
#define OWED(l) (OWES(1, l) || OWES(2, l) || OWES(3, l))
#define SOME(f) (f(1) || f(2) || f(3))
#define ANY(f) if :: f(1) -> who = 1 :: f(2) -> who = 2 :: f(3) -> who = 3 fi

#define NEW(t) (ph[t] == IDLING)
#define ASKS(t) (ph[t] == JOIN || (ph[t] == WAIT && (poke[t] || HASREC(t))))
#define RUNS(t) (ph[t] == RUN)
#define MUST_RENEW(t) (OWES(t, 0) || OWES(t, 1) || (ph[t] == RUN && twice[t]))
#define WAITING(t) (ph[t] == WAIT)
#define IS_LATE(t) (late[t])
#define LIVES(t) (sub[t])
/* The lease of who has gone ends; so does one in an older state. */
#define ENDS(t) \
	(((ph[t] == DEAD || ph[t] == OVER) && HASREC(t) && \
	!(WANTS(t, 0) && OWED(0)) && !(WANTS(t, 1) && OWED(1))) || \
	(aged[R(0, t)] && rec[R(0, t)] != 0) || \
	(aged[R(1, t)] && rec[R(1, t)] != 0))

/* Its first one is to ask: something has changed by itself. */
inline watch(lock)
{
	first_of(lock, h);
	if
	:: h != 0 && ph[h] == WAIT -> poke[h] = 1
	:: else
	fi;
	h = 0;
	j = 0
}

/* A lease ends in LOCK; who shared it may come back. */
inline expire(lock)
{
	if
	:: rec[R(lock, who)] != 0 ->
		SEEN(EXPIRED);
		if
		:: lim[who] != 1 -> fences++; born[lock] = fences
		:: else
		fi;
		drop_record(lock, who);
		watch(lock)
	:: else
	fi
}

/* ---- what happens to the server ---- */

inline lose_text(lock)
{
	lost[lock] = 1;
	fence[lock] = 0; alone[lock] = 0; born[lock] = 0; said[lock] = 0;
	hold[lock] = 0; barred[lock] = 0; given[lock] = 0
}

/* Without its text nobody looks at what belongs to a lock. */
inline lose_records(lock)
{
	rec[R(lock, 1)] = 0; rec[R(lock, 2)] = 0; rec[R(lock, 3)] = 0
}

inline lose_queue(lock)
{
	lost_queue = 1;
	place[R(lock, 1)] = 0; place[R(lock, 2)] = 0; place[R(lock, 3)] = 0;
	knows[R(lock, 1)] = 0; knows[R(lock, 2)] = 0; knows[R(lock, 3)] = 0
}

inline lose(lock)
{
	lose_text(lock);
	lose_records(lock);
#ifdef LOSEALL
	lose_queue(lock)
#endif
}

#ifdef ROLLBACK
inline save(lock)
{
	o_fence[lock] = fence[lock]; o_alone[lock] = alone[lock];
	o_born[lock] = born[lock]; o_said[lock] = said[lock];
	o_hold[lock] = hold[lock]; o_barred[lock] = barred[lock];
	o_given[lock] = given[lock];
	i = 1;
	do
	:: i > N -> break
	:: else ->
		o_rec[R(lock, i)] = rec[R(lock, i)];
		o_place[R(lock, i)] = place[R(lock, i)];
		o_knows[R(lock, i)] = knows[R(lock, i)];
		i++
	od;
	i = 0
}

inline go_back(lock)
{
	lost[lock] = 1;
	fence[lock] = o_fence[lock]; alone[lock] = o_alone[lock];
	born[lock] = o_born[lock]; said[lock] = o_said[lock];
	hold[lock] = o_hold[lock]; barred[lock] = o_barred[lock];
	given[lock] = o_given[lock];
	i = 1;
	do
	:: i > N -> break
	:: else ->
		rec[R(lock, i)] = o_rec[R(lock, i)];
		aged[R(lock, i)] = (o_rec[R(lock, i)] != 0);
		place[R(lock, i)] = o_place[R(lock, i)];
		knows[R(lock, i)] = o_knows[R(lock, i)];
		o_rec[R(lock, i)] = 0;
		o_place[R(lock, i)] = 0;
		o_knows[R(lock, i)] = 0;
		i++
	od;
	i = 0
}
#endif

/* Who sends which request. */
inline choose()
{
	if
	/* they are alike: numbered as they come */
	:: SOME(NEW) ->
		who = 1;
		do
		:: ph[who] == IDLING -> break
		:: else -> who++
		od;
		if
		:: names[who] = 1
#ifndef ONE
		:: names[who] = 2
		:: names[who] = 3
#endif
		fi;
		if
		:: lim[who] = 1
#ifndef RW
		:: lim[who] = 2
#endif
		:: lim[who] = 3
		fi;
		op = ACQUIRE
	:: SOME(ASKS) -> ANY(ASKS); poke[who] = 0; op = QUEUE
	:: SOME(MUST_RENEW) -> ANY(MUST_RENEW); op = RENEW
	:: SOME(RUNS) -> ANY(RUNS); op = RELEASE; ph[who] = OVER
#ifdef LEAVE
	:: SOME(WAITING) -> ANY(WAITING); op = LEAVING
#endif
#ifdef LATE
	:: SOME(IS_LATE) -> ANY(IS_LATE); op = RENEW; is_late = 1; late[who] = 0
#endif
#ifdef RESET
	:: !wasreset ->
		if
		:: what = 0
		:: what = 1
		fi;
		wasreset = 1;
		op = RESETTING
#endif
	fi
}

active proctype World()
{
	atomic {
		c_code { atexit(seen_print); };
		ph[1] = IDLING; ph[2] = IDLING; ph[3] = IDLING
	};
end:	do
	:: atomic {
		choose();
		d_step { run_script() };
		d_step { check_records(); check_waiters() };
		d_step { take_reply(); clean() }
	}
	:: atomic {
		deaths > 0 && SOME(LIVES) -> ANY(LIVES);
		d_step { deaths--; finish(DEAD); who = 0 }
	}
	:: atomic {
		SOME(ENDS) -> ANY(ENDS);
		d_step {
			expire(0);
			expire(1);
			asked[1] = 0; asked[2] = 0; asked[3] = 0;
			clean()
		}
	}
	/* a hold-back is over when all who live have had time to renew */
	:: d_step { hold[0] && !OWED(0) -> hold[0] = 0; watch(0) }
	:: d_step { hold[1] && !OWED(1) -> hold[1] = 0; watch(1) }
#ifdef LATE
	:: d_step { ph[1] == RUN && !mailed -> mailed = 1; late[1] = 1 }
#endif
#ifdef LOSEQUEUE
	:: d_step { !lost_queue && places > 0 -> lose_queue(0) }
#endif
#ifdef LOSEPART
	:: d_step {
		!lost[0] && said[0] > 0 -> lost[0] = 1; lose_records(0)
	}
#endif
#if defined(LOSELOCK) || defined(LOSEALL)
	:: d_step { !lost[0] && fence[0] != 0 -> lose(0) }
	:: d_step {
		!lost[0] && fence[0] != 0 && fence[1] != 0 ->
		lose(0);
		lose(1)
	}
#endif
#ifdef ROLLBACK
	:: d_step { !saved && fences > 0 -> saved = 1; save(0); save(1) }
	:: d_step {
		saved && !went_back -> went_back = 1;
		go_back(0); go_back(1);
		asked[1] = 0; asked[2] = 0; asked[3] = 0
	}
#endif
	od
}

/* Nothing happens any more: after 30 s everybody asks again.  Once all have
   done so in vain nobody may be waiting: no deadlock, no lost wake-up. */
active proctype Clock()
{
	do
	:: timeout ->
#if DIE == 0 && !defined(ROLLBACK) && !defined(LOSEQUEUE) && \
    !defined(LOSELOCK) && \
    !defined(LOSEALL) && !defined(LOSEPART) && !defined(BUG_LIMITS_TWOSTEP)
		/* not that it were needed */
		assert(!SOME(WAITING));
#endif
		if
		:: WAITING(1) && !asked[1] ->
			SEEN(ASKED_AGAIN);
			asked[1] = 1;
			poke[1] = 1
		:: WAITING(2) && !asked[2] ->
			SEEN(ASKED_AGAIN);
			asked[2] = 1;
			poke[2] = 1
		:: WAITING(3) && !asked[3] ->
			SEEN(ASKED_AGAIN);
			asked[3] = 1;
			poke[3] = 1
		:: else -> assert(!SOME(WAITING)); break
		fi
	od
}
