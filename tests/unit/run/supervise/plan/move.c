/* SPDX-License-Identifier: MIT */
#include "move.h"

#include <signal.h>
#include <stddef.h>

#include "base/error/status.h"

const char *
move_name(enum move move)
{
	static const char *const names[MOVE_COUNT] = {
		[MOVE_KEEPER_TURN] = "keeper turn",
		[MOVE_FRONT_TURN] = "front turn",
		[MOVE_TIME_PASSES] = "time passes",
		[MOVE_SERVER_FAILS] = "server fails",
		[MOVE_RESET] = "reset",
		[MOVE_LOCK_IS_TAKEN] = "lock is taken",
		[MOVE_GROUP_GETS_TERM] = "group gets term",
		[MOVE_MAIN_IS_KILLED] = "main is killed",
		[MOVE_MAIN_EXITS] = "main exits",
		[MOVE_WORKER_EXITS] = "worker exits",
		[MOVE_TOKEN_IS_TOLD] = "token is told",
		[MOVE_OFFER_IS_DROPPED] = "offer is dropped",
		[MOVE_KEEPER_DIES] = "keeper dies",
		[MOVE_KEEPER_FREEZES] = "keeper freezes",
		[MOVE_KEEPER_HANGS] = "keeper hangs",
		[MOVE_HANG_IN_ACTION] = "hang in action",
		[MOVE_FRONT_DIES] = "front dies",
		[MOVE_SECOND_PASSES] = "second passes",
		[MOVE_SERVER_RECOVERS] = "server recovers",
		[MOVE_RESET_NOW] = "reset now",
		[MOVE_FILE_RESET] = "file reset",
		[MOVE_SCRIPT_RELEASES] = "script releases",
		[MOVE_MAIN_FAILS] = "main fails",
		[MOVE_DETACHED_EXITS] = "detached exits",
		[MOVE_ALL_EXIT] = "all exit",
		[MOVE_SIGNAL] = "signal",
		[MOVE_SHUTDOWN] = "shutdown",
		[MOVE_OUTPUT_IS_LOST] = "output is lost",
		[MOVE_KEEPER_STOPS] = "keeper stops",
		[MOVE_KEEPER_SLOWS] = "keeper slows",
		[MOVE_KEEPER_CANNOT_DIE] = "keeper cannot die",
		[MOVE_START_FAILS] = "start fails",
		[MOVE_EXEC_HANGS] = "exec hangs",
		[MOVE_FORK_FAILS] = "fork fails",
		[MOVE_RENEWAL_HANGS] = "renewal hangs",
		[MOVE_HOST_RECOVERS] = "host recovers",
	};

	return names[move];
}

static bool
can_fail(const struct simulation *s, enum move move)
{
	const struct world *w = &s->world;
	bool command = w->policy->foreground;
	/* A second hung keeper would keep the lock of a detached process. */
	bool is_last = s->oracle.overdue && w->traits->detached;
	bool may_hang = w->front_alive && !is_last && !w->returns_early &&
			w->keeper == WORLD_KEEPER_RUNS;
	bool both_run = may_hang && s->actions_left == 0;

	switch (move) {
	case MOVE_KEEPER_DIES:
		return w->front_alive && w->keeper <= WORLD_KEEPER_FROZEN &&
		       s->actions_left == 0 && !w->keeper_cannot_die;
	case MOVE_KEEPER_HANGS:
		return both_run && s->keeper.plan.stage != PLAN_STARTING;
	case MOVE_HANG_IN_ACTION:
		return may_hang;
	case MOVE_KEEPER_FREEZES: /* only a lease sets it a deadline */
		return both_run && !w->policy->warn_only && w->policy->losable;
	case MOVE_KEEPER_STOPS:
	case MOVE_KEEPER_SLOWS:
		return both_run;
	case MOVE_KEEPER_CANNOT_DIE:
		return w->keeper == WORLD_KEEPER_HANGS ||
		       w->keeper == WORLD_KEEPER_FROZEN;
	case MOVE_FRONT_DIES:
		return both_run && !w->exec_hangs && !w->start_fails;
	case MOVE_START_FAILS:
		return w->front_alive && (w->began == 0 || !command);
	case MOVE_EXEC_HANGS:
		return both_run && command && w->began == 0;
	case MOVE_FORK_FAILS:
		return !command;
	case MOVE_RENEWAL_HANGS:
		return w->policy->losable;
	default:
		return true;
	}
}

bool
move_is_possible(const struct simulation *s, enum move move)
{
	const struct world *w = &s->world;
	bool command = w->policy->foreground;
	bool runs = (w->job.alive & PROCESSES_MAIN) != 0;

	switch (move) {
	case MOVE_SERVER_FAILS:
		return w->policy->losable && !w->server.down;
	case MOVE_SERVER_RECOVERS:
		return w->server.down;
	case MOVE_RESET:
	case MOVE_RESET_NOW:
	case MOVE_LOCK_IS_TAKEN:
		return w->policy->losable && server_excludes(&w->server);
	case MOVE_FILE_RESET:
		return w->policy->locked && !w->policy->losable &&
		       (w->front_alive || w->returns_early);
	case MOVE_SCRIPT_RELEASES:
		return !command && runs && w->relies &&
		       server_inspect(&w->server) == SERVER_HELD;
	case MOVE_GROUP_GETS_TERM:
	case MOVE_OUTPUT_IS_LOST:
		return runs && command;
	case MOVE_SIGNAL:
	case MOVE_SHUTDOWN:
		return command && w->front_alive;
	case MOVE_MAIN_IS_KILLED:
	case MOVE_MAIN_EXITS:
	case MOVE_MAIN_FAILS:
		return runs;
	case MOVE_WORKER_EXITS:
	case MOVE_ALL_EXIT:
		return w->job.alive != 0;
	case MOVE_DETACHED_EXITS:
		return (w->job.alive & PROCESSES_DETACHED) != 0;
	case MOVE_TOKEN_IS_TOLD:
	case MOVE_OFFER_IS_DROPPED:
		return w->offered;
	default:
		return can_fail(s, move);
	}
}

static void
end_processes(struct simulation *s, unsigned set, int wstatus)
{
	bool main_ends = (s->world.job.alive & set & PROCESSES_MAIN) != 0;

	processes_end(&s->world.job, set, wstatus);
	if (main_ends)
		oracle_note_main_end(&s->oracle, &s->world);
}

static void
play_job(struct simulation *s, enum move move)
{
	struct world *w = &s->world;

	switch (move) {
	case MOVE_GROUP_GETS_TERM:
		w->group_term = true;
		end_processes(s, PROCESSES_MAIN, 0);
		break;
	case MOVE_MAIN_IS_KILLED:
		end_processes(s, PROCESSES_MAIN, SIGKILL);
		break;
	case MOVE_MAIN_EXITS:
		end_processes(s, PROCESSES_MAIN, 0);
		break;
	case MOVE_MAIN_FAILS:
		end_processes(s, PROCESSES_MAIN,
		    (w->traits->timed ? STATUS_TIMEOUT : 3) << 8);
		break;
	case MOVE_WORKER_EXITS:
		end_processes(s, PROCESSES_WORKER, 0);
		break;
	case MOVE_DETACHED_EXITS:
		end_processes(s, PROCESSES_DETACHED, 0);
		break;
	case MOVE_ALL_EXIT:
		end_processes(s, PROCESSES_ALL, 0);
		break;
	case MOVE_TOKEN_IS_TOLD:
		w->offered = false;
		w->relies = true;
		oracle_note_time(&s->oracle, w);
		simulation_post(s, PLAN_ON_CONFIRMED);
		break;
	case MOVE_OFFER_IS_DROPPED:
		w->offered = false;
		simulation_post(s, PLAN_ON_CANCELLED);
		break;
	case MOVE_SCRIPT_RELEASES:
		w->returned = true;
		server_release(&w->server);
		break;
	default:
		break;
	}
}

static void
play_server(struct server *server, enum move move)
{
	if (move == MOVE_SERVER_FAILS || move == MOVE_SERVER_RECOVERS)
		server->down = move == MOVE_SERVER_FAILS;
	else if (move == MOVE_RESET)
		server->lock = SERVER_RESET;
	else if (move == MOVE_RESET_NOW)
		server->lock = SERVER_RESET_NOW;
	else if (move == MOVE_LOCK_IS_TAKEN)
		server->lock = SERVER_TAKEN;
}

static void
play_host(struct world *w, enum move move)
{
	w->output_lost |= move == MOVE_OUTPUT_IS_LOST;
	w->start_fails |= move == MOVE_START_FAILS;
	w->exec_hangs |= move == MOVE_EXEC_HANGS;
	w->fork_fails |= move == MOVE_FORK_FAILS;
	w->renewal_hangs |= move == MOVE_RENEWAL_HANGS;
	w->keeper_cannot_die |= move == MOVE_KEEPER_CANNOT_DIE;
	if (move == MOVE_HOST_RECOVERS)
		w->exec_hangs = w->fork_fails = w->renewal_hangs = false;
}

static void
play_netflock(struct simulation *s, enum move move)
{
	struct world *w = &s->world;
	int64_t limit = w->now + WORLD_SECOND;

	switch (move) {
	case MOVE_KEEPER_TURN:
		simulation_keeper_turn(s);
		break;
	case MOVE_FRONT_TURN:
		simulation_front_turn(s);
		break;
	case MOVE_TIME_PASSES:
		simulation_sleep(s, limit);
		break;
	case MOVE_SECOND_PASSES:
		while (w->now < limit && !simulation_is_over(s) &&
		       s->oracle.broken == NULL)
			simulation_sleep(s, limit);
		break;
	case MOVE_SIGNAL:
		simulation_post(s, PLAN_ON_SIGNAL);
		break;
	case MOVE_SHUTDOWN:
		simulation_request(s, PLAN_ON_SHUTDOWN);
		break;
	case MOVE_FILE_RESET:
		simulation_request(s, PLAN_ON_LOSS);
		break;
	default:
		break;
	}
}

static void
play_failure(struct simulation *s, enum move move)
{
	struct world *w = &s->world;

	switch (move) {
	case MOVE_KEEPER_HANGS:
		simulation_hang_keeper(s);
		break;
	case MOVE_HANG_IN_ACTION:
		s->actions_left++;
		break;
	case MOVE_KEEPER_DIES:
		oracle_note_keeper_death(&s->oracle, w, STATUS_INTERNAL);
		simulation_kill_keeper(s);
		break;
	case MOVE_KEEPER_SLOWS:
		w->keeper = WORLD_KEEPER_SLOW;
		break;
	case MOVE_KEEPER_FREEZES:
		w->keeper = WORLD_KEEPER_FROZEN;
		break;
	case MOVE_KEEPER_STOPS:
		w->keeper = WORLD_KEEPER_STOPPED;
		w->keeper_stops++;
		simulation_post(s, PLAN_ON_KEEPER_STOPPED);
		break;
	case MOVE_FRONT_DIES:
		w->front_alive = false;
		oracle_note_front_death(&s->oracle, w);
		simulation_post(s, PLAN_ON_FRONT_GONE);
		break;
	default:
		break;
	}
}

void
move_play(struct simulation *s, enum move move)
{
	play_job(s, move);
	play_server(&s->world.server, move);
	play_host(&s->world, move);
	play_netflock(s, move);
	play_failure(s, move);
}
