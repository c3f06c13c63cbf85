/* SPDX-License-Identifier: MIT */
/*
 * What can happen next in a simulation.  An event and the turn of the process
 * that notices it are separate moves.  At most one of the front and the keeper
 * fails (rules.md: any one of us may die), and nobody watches a keeper whose
 * call has returned.
 */
#ifndef SIMULATED_MOVE_H
#define SIMULATED_MOVE_H

#include "simulation.h"

enum move {
	MOVE_KEEPER_TURN,
	MOVE_FRONT_TURN,
	MOVE_TIME_PASSES, /* until a process wakes up */
	MOVE_SERVER_FAILS,
	MOVE_RESET,
	MOVE_LOCK_IS_TAKEN,
	MOVE_GROUP_GETS_TERM, /* the main process exits with 0 */
	MOVE_MAIN_IS_KILLED,
	MOVE_MAIN_EXITS,
	MOVE_WORKER_EXITS,
	MOVE_TOKEN_IS_TOLD,
	MOVE_OFFER_IS_DROPPED,
	MOVE_KEEPER_DIES,
	MOVE_KEEPER_FREEZES,
	MOVE_KEEPER_HANGS,
	MOVE_FRONT_DIES,
	MOVE_SECOND_PASSES,
	MOVE_SERVER_RECOVERS,
	MOVE_RESET_NOW,
	MOVE_FILE_RESET,
	MOVE_SCRIPT_RELEASES,
	MOVE_MAIN_FAILS,
	MOVE_DETACHED_EXITS,
	MOVE_ALL_EXIT,
	MOVE_SIGNAL, /* one to forward, which ends no process */
	MOVE_SHUTDOWN,
	MOVE_OUTPUT_IS_LOST,
	MOVE_KEEPER_STOPS,
	MOVE_KEEPER_SLOWS,
	MOVE_KEEPER_CANNOT_DIE,
	MOVE_HANG_IN_ACTION, /* the next; one later for each further move */
	MOVE_START_FAILS,
	MOVE_EXEC_HANGS,
	MOVE_FORK_FAILS,
	MOVE_RENEWAL_HANGS,
	MOVE_HOST_RECOVERS, /* from the three faults above */
	MOVE_COUNT
};

/* The first so many moves are searched more deeply than the others. */
#define MOVE_BASIC_COUNT (MOVE_FRONT_DIES + 1)

const char *move_name(enum move move);
bool move_is_possible(const struct simulation *s, enum move move);
void move_play(struct simulation *s, enum move move);

#endif
