#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Every wound to the program makes the test fail that is there for it (TAP, then a table).

usage: make mutants [T='part of a name'...]
       mutants.py --misplaced    only names what has lost its place in the source, or its test

A mutant is one small change to one function of src; its file is compiled anew, the rest is the program as it was built.
The tests named with it must pass with the program as it is and fail with the mutant; a wound whose place is not found any
more fails, too.  The wounds to the scripts are in tests/protocols/variants.py.
The second walk of the tree (rules.md: two empty walks) has no mutant: what it would leave behind fills the process table.

environment: COMPILE, LINK, LIBS as the Makefile has them; NETFLOCK_BUILD: where obj/ is.
"""

import concurrent.futures
import ctypes
import glob
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.join(HERE, "..", "..")
BUILD = os.environ.get("NETFLOCK_BUILD", os.path.join(ROOT, "build"))
LIMIT = 45  # seconds for one test: a mutant may hang
CHAOS = "--seed 7 --seconds 20 --only"
CHAOS_LIMIT = 120

# What it is; file and function; what to replace by what; the tests that must notice: "FILE.bats: part of the test's name",
# the same with "interop/protocols/PROTOCOL" or "contract/FILE/BACKEND", "unit/NAME", or "chaos SCENE: the check that must fail".
MUTANTS = [
    # The descriptor form.
    ("descriptor: its holders are not searched", "run/workload/workload.c", "workload_signal_all", "w->kind->search != NULL", "false",
     ["cli/descriptor_loss: reset stops exactly the holders", "cli/descriptor_loss: when the server stops"]),
    # $FILE is the lock file of these tests.  Descriptor 9 leaves out netflock's own processes.
    ("descriptor: all users of the file are stopped", "run/descriptor/marker.c", "has_line", "if (procfs_link(path, text, 2) == 1 && text[0] != '/')",
     'extern char *getenv(const char *); memset(text, 0, sizeof(text)); procfs_link(path, text, sizeof(text) - 1);'
     'if (fd == 9 && getenv("FILE") != NULL && strcmp(text, getenv("FILE")) == 0) return true; else if (text[0] != \'/\')',
     ["cli/descriptor_loss: reset stops exactly the holders", "cli/descriptor_loss: reset --token stops the holders of one shared lock"]),
    ("descriptor: a hidden holder does not keep the lock", "run/descriptor/holders.c", "search", "w->unseen = true;", "",
     ["cli/descriptor_loss: a holder of another user cannot be stopped"]),
    ("descriptor: the descendants of holders are not stopped", "run/descriptor/holders.c", "classify", "return !tree_is_daemon(p);", "return holder;",
     ["cli/descriptor_loss: a netflock that waits for a second lock", "cli/descriptor_loss: reset stops exactly the holders"]),
    ("descriptor: a daemon that has closed it is stopped", "run/descriptor/holders.c", "classify", "return !tree_is_daemon(p);", "return true;",
     ["cli/descriptor_loss: reset stops exactly the holders"]),
    ("descriptor: the orphans of a former holder are stopped", "run/descriptor/holders.c", "search", "!w->holders->main_left &&", "",
     ["cli/descriptor_loss: has handed the descriptor to a child"]),
    ("descriptor: a repeated call succeeds after the loss", "run/descriptor/holders.c", "lost", "MARKER_LOST", "MARKER_HELD",
     ["cli/descriptor_loss: a repeated call fails after a loss"]),
    ("descriptor: the ping stops at the first gap", "run/getting.c", "ping", "o->background ? 128 : 8", "8",
     ["cli/descriptor: outlasted many other shared holders"]),
    ("descriptor: the lock is released while a copy is open", "run/descriptor/holders.c", "reap", "!marker_exists(w->holders->marker)",
     "w->holders->watch_at != 0", ["contract/descriptor/netflock: outlasts its ttl"]),
    ("descriptor: without inotify nobody looks for the close", "run/descriptor/holders.c", "watch", "return POLL_UNWATCHED",
     "return POLL_UNWATCHED * 1000", ["cli/descriptor: with or without inotify"]),
    ("descriptor: no ping before -n", "run/getting.c", "pursue", "o->nonblock || o->fd != -1", "false",
     ["contract/descriptor/netflock: at once after the descriptor was closed"]),
    ("descriptor: a stale marker counts as held", "run/descriptor/marker.c", "marker_state", "return state;", "return state == MARKER_STALE ? MARKER_HELD : state;",
     ["cli/descriptor_loss: a repeated call then acquires the lock anew"]),
    ("descriptor: a lock of another name counts as a repeated call", "run/fdlock.c", "tag_of", "strlen(name) + 1", "0",
     ["cli/descriptor: a call with another name is refused"]),
    ("descriptor: the local lock is not taken", "run/descriptor/local.c", "local_try", "local_is_emulated(fd)", "true",
     ["cli/descriptor: flock(1) finds the file locked"]),
    ("descriptor: the server's lock is kept while waiting for the file", "run/fdlock.c", "wait_locally",
     "lock_release_unused(job->lock);", "",
     ["cli/descriptor: the call waits without the lock on the server"]),
    ("descriptor: a failed call leaves its marker", "run/fdlock.c", "fdlock_cancel", "marker_remove(&l->marker);", "",
     ["cli/descriptor: a signal while waiting"]),
    ("descriptor: a read lock of the whole file may hide the marker", "run/descriptor/marker.c", "marker_place", "!is_locked(m->fd, m->offset)", "true",
     ["cli/descriptor: an fcntl lock of the whole file"]),
    ("descriptor: an unlinked file has another name", "options/descriptor.c", "strip_deleted", "len > suffix &&", "false &&",
     ["cli/descriptor: an unlinked file keeps its name"]),
    ("descriptor: a failure may have the status of -E", "cmd/descriptor.c", "fail", "status_unlike(f->status, call->o->conflict_status)",
     "f->status", ["cli/descriptor: a failure never has the status of -E"]),
    ("descriptor: a configured conflict status of 0 counts", "options/check.c", "check_script",
     "o->command->operands == OPTIONS_COMMAND", "o->command->operands == OPTIONS_COMMAND || o->fd != -1",
     ["cli/descriptor: conflict-exit-code = 0 in a configuration file"]),
    # Planned failovers and restarts.
    ("a reply counts without the Sentinels' confirmation", "redis/session/session_request.c", "answer", "is_guarded(s)", "false",
     ["faults/switchover: a grant does not count if the failover begins"]),
    ("a promotion is not waited for", "redis/topology/discovery_sentinels.c", "discovery_end_round", "if (!promoting || w->unsettled)", "if (true)",
     ["faults/switchover: no lock is acquired while a Sentinel promotes"]),
    ("a promotion is forgotten while its address is late", "redis/topology/discovery_sentinels.c", "is_ahead", "a->view.epoch > d->epoch", "false",
     ["faults/switchover: a Sentinel that falls silent just after the promotion"]),
    ("a majority of Sentinels is enough", "redis/topology/discovery.c", "step", "sentinels ? STRAGGLER_NS : 0", "0",
     ["faults/switchover: the only Sentinel that knows of the failover"]),
    ("an outdated Sentinel has a vote", "redis/topology/discovery_sentinels.c", "discovery_discard_outdated", "a->view.epoch < latest", "false",
     ["faults/switchover: outvotes two that have not heard"]),
    ("nobody yields after a restart", "redis/session/session_restart.c", "session_note_reply", "YIELD_TIME", "0",
     ["faults/restart: the first run yields"]),
    # The name in a server's certificate.
    ("an announced address may have a certificate for any name", "redis/tls/tls.c", "accepts_other_name", "HOST_FLAGS, NULL) == 1", "HOST_FLAGS, NULL) >= 0",
     ["cli/tls_announced: with a certificate for an unrelated name is refused"]),
    ("the URL's host name excuses every fault of a certificate", "redis/tls/tls.c", "verified", "tls_is_wrong_name(", "(",
     ["cli/tls_announced: does not excuse an unknown CA"]),
    ("an address in the URL counts as announced", "redis/tls/tls.c", "set_name", "!is_in_url(tls->url, url)", "(is_in_url(tls->url, url) || true)",
     ["cli/tls_announced: even beside a host name"]),
    ("the directory is read although the bundle has the subject", "redis/tls/tls_trust.c", "find_by_subject", "find_in(store, name) == NULL", "true",
     ["cli/tls_trust: a CA in the bundle hides"]),
    ("a CA that the bundle rejects is taken from the directory", "redis/tls/tls_bundle.c", "read_certificates", '"-----BEGIN"', '"-----NONE"',
     ["cli/tls_trust: the trust settings in the bundle"]),
    # A moving slot.
    ("a split renewal leaves out the sharers' keys", "lock/native/split.c", "split_begin", "shared ?", "false ?",
     ["faults/reshard: holders of every kind outlast their lease", "faults/reshard: leases are renewed by their token"]),
    ("status does not declare the key that detects a moving slot", "lock/native/netflock_request.c", "netflock_probe",
     "name[0] != '}'", "false", ["faults/reshard: no command reports on half a lock"]),
    ("an ASK for one key lock counts for the next", "lock/key/key_client.c", "key_client_begin", "!c->old_route &&", "false &&",
     ["faults/reshard: a key that has not moved yet is not taken for free"]),
    # The lease.
    ("the lease counts from the reply to the first request", "lock/native/netflock_reply.c", "take_lease",
     "n->sent", "n->operation == LOCK_TRY ? deadline_now() : n->sent",
     ["faults/replies: the command is not started, and the lock is given back"]),
    ("the lease counts from the reply to a renewal", "lock/native/netflock_reply.c", "answer_renewal", "n->sent", "deadline_now()",
     ["faults/replies: the lease counts from the sending of a renewal"]),
    ("a clock that stands still while the host sleeps", "base/deadline.c", "deadline_now", "CLOCK_BOOTTIME", "CLOCK_MONOTONIC",
     ["faults/stopping: suspended for longer than the lease"]),
    ("a clock that can be set", "base/deadline.c", "deadline_now", "CLOCK_BOOTTIME", "CLOCK_REALTIME",
     ["faults/stopping: suspended for longer than the lease"]),
    ("a renewal that sleeps on after a suspend", "run/supervise/renewal.c", "rest", "if (r->timer != -1)", "if (false)",
     ["faults/stopping: wakes up when a renewal is overdue"]),
    ("no look at the clock after the reply", "lock/acquire.c", "accept", "deadline_may_start(&lock->want.terms, lock->lease_end, now)", "true",
     ["faults/replies: then one in time: the command runs"]),
    ("no look at the clock before the start", "run/workload/command.c", "become", "if (deadline_now() < deadline_cell_term_at(&s->page->lease))",
     "if (true)", ["faults/stopping: the host dawdles"]),
    ("no slack before the lease's end", "base/deadline.c", "needed", "c->terms.slack", "0", ["unit/test_deadline"]),
    ("the grace comes after the lease's end", "base/deadline.c", "deadline_term_at", "- t->kill_after", "", ["unit/test_deadline"]),
    ("a grace although the lease is over", "run/supervise/keeper_lock.c", "lose", "deadline_cell_kill_at(&k->page->lease)",
     "DEADLINE_NEVER", ["faults/stopping: killed without a grace"]),
    ("no allowance for the drift of clocks", "base/deadline.c", "deadline_lease", " - t->drift", "", ["unit/test_deadline"]),
    ("a renewal after TERM revives the lease", "base/deadline.c", "deadline_cell_extend", "now >= old - needs", "false",
     ["unit/test_deadline"]),
    ("a lost lease is revived by the next renewal", "base/deadline.c", "deadline_cell_extend",
     "if (old < 0 || now >= old - needs)", "if (old >= 0 && now >= old - needs)", ["unit/test_deadline"]),
    ("a renewal shortens the lease", "base/deadline.c", "deadline_cell_extend", "if (lease_end <= old)", "if (false)", ["unit/test_deadline"]),
    # The front would kill the keeper half a slack before the end: nothing overlaps, but there is no TERM.
    ("the keeper does not watch the lease's end", "run/supervise/keeper_lock.c", "keeper_check_lease", "if (k->lease_lost ||", "if (true ||",
     ["faults/stopping: told with TERM before it is killed"]),
    ("nobody watches the lease's end", "run/supervise/keeper_lock.c", "keeper_check_lease", "if (k->lease_lost ||", "if (true ||",
     ["cli/deaths: server paused beyond the lease", "faults/network: a partition for longer than the lease",
      "faults/refusals: too few replicas for good"]),
    ("a request may take until the end of time", "run/supervise/renewal.c", "request_deadline",
     "return deadline_min(now + r->lock->want.terms.io, deadline_cell_term_at(r->lease))",
     "return now + 3600000 * DEADLINE_MS + 0 * r->due",
     ["cli/deaths: server paused for less than the lease"]),
    ("each piece of a reply has the whole time", "redis/session/session_request.c", "session_step", "return r == RESULT_PENDING ?",
     "if (r == RESULT_PENDING && s->phase == PHASE_HEAR)\n\t\ts->deadline = deadline_now() + 400 * DEADLINE_MS;\n\treturn r == RESULT_PENDING ?", ["cli/errors: a reply that trickles in"]),

    # Losing it.
    ("a refused renewal is taken for a failed one", "run/supervise/renewal.c", "renew", "return tell_lost(r, &out, r->stopping)",
     "failed(r, deadline, &out);\n\t\treturn true", ["faults/server: 76 within a renewal interval"]),
    ("a lost lock does not stop the command", "run/supervise/keeper_lock.c", "lose", "if (!k->job->warn_only)", "if (false)",
     ["faults/server: 76 within a renewal interval", "chaos forgets: never two at once"]),
    ("a lost lock is reported as the command's status", "run/report.c", "report_ended", "r->status = STATUS_LOST", "r->status = WEXITSTATUS(result->wstatus)",
     ["faults/replies: the release finds the lock deleted"]),
    ("what the release finds out is not said", "run/supervise/keeper.c", "finish", "keeper_release(k, ran); page->result.outcome = outcome(k, ran)",
     "keeper_release(k, ran)",
     ["faults/replies: the release finds the lock deleted", "chaos forgets: who was run into never says success"]),
    ("a renewal that fails is the last one", "run/supervise/renewal.c", "renew", "failed(r, deadline, &out);\n\t\treturn true", "failed(r, deadline, &out);\n\t\treturn false",
     ["faults/replies: renewals are refused for a while"]),
    ("a renewal that failed is tried again no sooner as the end comes near", "run/supervise/renewal.c", "failed",
     "left / 2 > BACK_OFF_LEAST ? left / 2 : BACK_OFF_LEAST", "DEADLINE_NEVER", ["faults/server: is in time"]),
    ("a connection that breaks once during a renewal is told", "run/supervise/renewal.c", "failed", "(r->failed || now >= deadline)", "true",
     ["faults/replies: the connection breaks during a renewal"]),
    ("a renewal that fails costs the lock", "run/supervise/keeper_lock.c", "keeper_hear_renewal", "warn_if_slow(k);", "lose(k, MESSAGE_LOST, f.text);",
     ["faults/replies: renewals are refused for a while"]),
    ("a lock that was reset is not renewed while its command ends", "run/supervise/renewal.c", "tell_lost", "if (r->patient &&", "if (false &&",
     ["cli/reset: may take longer than the lease to end"]),
    ("a command goes on for long although others may have its lock", "run/supervise/keeper_lock.c", "keeper_stop", "deadline_min(k->kill_at, kill_at)", "k->kill_at",
     ["cli/reset: where others may have the lock at once"]),
    ("resets are not listened to", "run/supervise/renewal.c", "rest", "if (r->listening && !listen_to_resets(r))", "if (false)",
     ["cli/reset: told at once, over a unix socket"]),
    ("no renewal after the subscription", "run/supervise/renewal.c", "listen_to_resets", "r->due = 0;", ";",
     ["cli/reset: a reset before the holder listens"]),
    ("the server's clock is not compared", "run/supervise/renewal.c", "check_clock", "server_left_ms >= expected / DEADLINE_MS", "true",
     ["faults/clock: the server's clock runs ahead within the lease"]),

    ("a refused renewal is taken for a renewal", "lock/native/netflock_reply.c", "answer_renewal", 'if (strcmp(reply_word(r), "lost") == 0)\n\t\treturn lose(n, r, out);\n\tif (strcmp(reply_word(r), "ok") != 0)',
     'if (false)', ["faults/server: 76 within a renewal interval"]),
    ("a lock found lost at the command's end is not said", "run/supervise/keeper_lock.c", "tell_lost", "say_lost_at_end(k, event, why)", "(void)0",
     ["faults/stopping: lost at the moment when the command ends"]),
    ("who gives way to a later holder does not listen", "lock/native/netflock.c", "hear_holding", 'message_tells(text, "displaced")', "false",
     ["faults/server: who is told that a later holder is back"]),
    ("the ttl is sent in seconds", "lock/native/record.c", "record_tail", "terms->ttl / DEADLINE_MS",
     "terms->ttl / DEADLINE_MS / 1000", ["cli/reset: lease that nobody renews"]),

    # The network.
    ("a name is looked up for as long as that takes", "redis/session/transport.c", "find_addresses", "deadline_now() < t->until", "true",
     ["faults/network: the name server does not answer"]),
    ("the first address has all the time there is", "redis/session/transport.c", "open_addresses", "(t->deadline - now) / (count - t->tried)", "(t->deadline - now)",
     ["faults/network: the first of several addresses is dead"]),
    ("no connection is made anew", "run/supervise/renewal.c", "renew", "failed(r, deadline, &out);\n\t\treturn true", "failed(r, deadline, &out);\n\t\tr->due = DEADLINE_NEVER;\n\t\treturn true",
     ["faults/network: the command does not notice", "faults/refusals: too few replicas for a while"]),
    ("the thread that renews keeps the deadline, and hangs with its request", "run/supervise/keeper_lock.c", "keeper_check_lease", "if (k->lease_lost ||",
     "if (true ||", ["faults/network: the name server hangs while the lock is held"]),

    # Attempts and replies.
    ("tokens are constant", "base/token.c", "token_random", "n = getrandom(bytes, sizeof(bytes), 0)",
     "n = (ssize_t)sizeof(memset(bytes, 7, sizeof(bytes)) ? bytes : bytes)", ["unit/test_token"]),
    ("tokens have 32 random bits", "base/token.c", "token_random", "bytes[i])", "bytes[i % 4])", ["unit/test_token"]),
    ("nothing is given back when the wait is over", "lock/acquire.c", "out_of_time",
     "leave(p, LEAVE_TIME)", "(void)0", ["faults/replies: 69 in time, and no lock is left behind"]),
    ("nothing is given back when a signal ends the wait", "lock/acquire.c", "interrupted",
     "leave(p, 10 * LEAVE_TIME)", "(void)0", ["faults/replies: TERM while the reply"]),
    ("nothing is given back when the grant is too late", "lock/acquire.c", "accept", "perform(p, LOCK_LEAVE, now + lock->want.terms.io, NULL)",
     "(void)0", ["faults/replies: given back long before it would run out"]),
    ("the token is used again after a late grant", "lock/acquire.c", "accept",
     "lock_start_over(lock, &p->out->failure) == 0", "true",
     ["faults/replies: netflock asks under another token"]),
    ("a script that the server does not know is an error", "redis/session/session_request.c", "judge_error", '"NOSCRIPT", 8) == 0', '"NOSCRIPT", 8) == 1',
     ["cli/deaths: command killed: its status"]),
    ("a grant is believed, not confirmed", "lock/acquire.c", "confirm", "result = perform(p, LOCK_RENEW, deadline, &p->out->failure);",
     "p->lock->lease_end = deadline_lease(&p->lock->want.terms, deadline_now());\n"
     "\tresult = deadline > 0 ? RESULT_OK : RESULT_LOST;", ["cli/queue: costs the others five seconds, and runs later"]),
    ("a waiter loses its place when the server forgets", "lock/native/netflock_request.c", "add_place", "add_number(w, n->order)", "add_number(w, 0)",
     ["faults/server: the holder keeps the lock, they keep their order"]),
    ("a shared lock is exclusive", "options/check.c", "read_limit", "o->limit = shared ? 0", "o->limit = shared ? 1",
     ["cli/shared: readers hold the lock together"]),
    ("slots are not counted", "run/job.c", "make_lock", ".limit = limit(o)", ".limit = limit(o) == 1", ["cli/shared: at most N hold a lock with N slots"]),
    ("several names are one", "run/job.c", "make_lock", ".with_count = o->with_count", ".with_count = 0",
     ["cli/shared: all locks or none"]),
    ("of several names the first one is blamed", "lock/native/netflock_reply.c", "name_of", "return want->with[place - 2]", "return want->name",
     ["cli/shared: all locks or none", "cli/shared: a lock lost in one of its names"]),
    ("a reset of several names takes one from its next holder", "cmd/revoke.c", "came_since", "return seen_has(", "return false && seen_has(",
     ["cli/shared: leaves alone who got one of them"]),
    ("a reset forgets what it took along", "cmd/revoke.c", "remember_others", "seen_add(", "(void)(", ["cli/shared: a reset of one name is a reset of all"]),
    ("a release is tried once", "lock/lock.c", "release", "if (result != RESULT_RETRY ||", "if (true ||",
     ["faults/replies: the reply to the release never comes"]),
    ("a replica's refusal ends the search at once", "redis/session/reply_errors.c", "reply_judge", "if (m != NULL)",
     "if (m != NULL && strncmp(text, \"READONLY\", 8) != 0)", ["unit/test_reply"]),

    # Processes.
    ("our descriptors reach the command", "redis/session/transport.c", "open_address", "SOCK_CLOEXEC | ", "",
     ["cli/transparency: descriptors that the caller opened"]),
    ("the pipe of the start reaches the command", "run/supervise/keeper.c", "become_keeper", "TFD_CLOEXEC | ", "",
     ["cli/transparency: descriptors that the caller opened"]),
    ("the command has our signal mask", "run/workload/signals.c", "signals_give_back", "change_mask(SIG_SETMASK, &s->inherited, NULL)", "(void)0",
     ["cli/transparency: signal mask and dispositions"]),
    ("what we raise ourselves is taken for a signal to us", "run/workload/signals.c", "signals_next", "raised_by_us(&info) ||", "false ||",
     ["unit/test_signals"]),
    ("Ctrl-C before there is a keeper is lost", "run/supervise/front.c", "pass_on", "|| sigismember(&front->early, number) == 1", "",
     ["cli/terminal: Ctrl-C in the instant before the keeper is forked"]),
    ("Ctrl-C before there is a command is lost", "run/workload/command.c", "begin", "signal_late(k->work, &s.early)", "(void)0",
     ["cli/terminal: Ctrl-C in the instant between the last look"]),
    ("a shell is not told that the command is stopped", "run/supervise/keeper.c", "show_stops", "signals_tell_parent(k->page->front, number)", "(void)0",
     ["cli/terminal: Ctrl-Z, jobs, fg"]),
    ("Ctrl-Z stops the job although its command goes on", "run/supervise/front.c", "stop", "if (state == 0)", "if (true)",
     ["cli/terminal: Ctrl-Z stops the job when its command stops"]),
    ("a Ctrl-Z that is heard of late stops the job after its end", "run/supervise/keeper.c", "show_end", "if (!stopped)", "if (false)",
     ["cli/terminal: Ctrl-Z that the command ignored does not stop the job"]),
    ("Ctrl-Z does nothing after the command's end", "run/supervise/keeper.c", "show_end", "atomic_store(", "if (false) atomic_store(",
     ["cli/terminal: Ctrl-Z after the command's end"]),
    ("nobody wakes a job that is stopped when its keeper dies", "run/workload/signals.c", "signals_wake_by", "F_SETFL, O_ASYNC", "F_SETFL, 0",
     ["cli/terminal: a stopped job whose keeper is killed"]),
    ("a keeper's death just before the job stops is missed", "run/workload/signals.c", "signals_stop", "if (poll(&child, 1, 0) != 0)", "if (false)",
     ["unit/test_signals"]),
    ("a service manager's sockets are netflock's", "run/environment.c", "names_us", "return strcmp(", "return false && strcmp(",
     ["cli/transparency: sockets and a watchdog"]),
    ("SIGCHLD stays ignored for us", "run/workload/signals.c", "signals_take", "sigaction(SIGCHLD, &standard, &s->sigchld) == -1",
     "sigaction(SIGCHLD, NULL, &s->sigchld) == -1 || standard.sa_flags != 0", ["cli/transparency: a caller that ignores SIGCHLD"]),
    ("only the command is killed, not what is below it", "run/workload/workload.c", "workload_signal_all",
     "t = w->kind->tree(w)", "t = NULL",
     ["cli/deaths: front killed: the whole tree is dead", "cli/signals: its children are stopped before the lock is free"]),
    ("a number is signalled, whoever has it now", "run/workload/workload.c", "signal_checked",
     "if (error != ESRCH && !tree_lives(p))", "if (false)", ["faults/hosts: its number is a stranger's"]),
    ("a stopped command is not continued", "run/supervise/keeper_lock.c", "keeper_stop", "workload_signal_all(k->work, SIGCONT)", "(void)0",
     ["faults/stopping: a stopped command is continued"]),
    ("the lock is released before the tree is dead", "run/supervise/keeper_lock.c", "keeper_stop", "workload_signal_all(k->work, SIGCONT);",
     "workload_signal_all(k->work, SIGCONT);\n\tk->stage = ENDED;",
     ["cli/signals: its children are stopped before the lock is free"]),
    ("the command outlives a dead keeper", "run/workload/command.c", "become", "prctl(PR_SET_PDEATHSIG, SIGKILL)", "(void)0",
     ["cli/deaths: front and keeper killed"]),
    ("the keeper does not see that the front is dead", "run/supervise/keeper.c", "watch", "w->kind->foreground && k->stage != ENDED",
     "false", ["cli/deaths: front killed: the whole tree is dead"]),
    ("a stopped keeper is not continued", "run/supervise/front.c", "check_keeper", "kill(front->keeper, SIGCONT)", "(void)0",
     ["cli/deaths: keeper stopped once"]),
    ("a keeper that is stopped again is left alone", "run/supervise/front.c", "check_keeper", "} else { kill_keeper(front);", "} else {",
     ["cli/deaths: keeper stopped twice"]),
    ("a keeper that was born too late is killed before it can say so", "run/supervise/front.c", "overdue_at", "phase == KEEPER_STARTING", "false",
     ["faults/stopping: the host dawdles between the grant and the start"]),
    ("a lock that ran out before anything ran is complained of", "run/supervise/keeper_lock.c", "keeper_release", "if (!ran && (", "if (false && (",
     ["faults/stopping: the host dawdles until somebody else has the lock"]),
    ("what a dead keeper leaves is not killed", "run/supervise/front_lock.c", "kill_rest", "workload_kill(&job->work, l.lease) ||", "true ||", ["cli/deaths: keeper killed: the whole tree is dead", "chaos faults: never two at once"]),
    ("what a dead keeper held is not released", "run/supervise/front_lock.c", "clean_up", "if (release(front, ran ? &run : NULL, &f) == RESULT_OK || lost)",
     "if (run.lost || lost)",
     ["cli/deaths: keeper killed: the whole tree is dead"]),
    ("what cannot be killed does not keep the lock", "run/supervise/keeper_lock.c", "keeper_kill", "!workload_outlast(k->work, &l)", "true",
     ["faults/stopping: a process that we may not kill (sudo)"]),
    ("what a dead keeper leaves and cannot be killed does not keep the lock", "run/supervise/front_lock.c", "kill_rest", "|| workload_outlast(&job->work, &l)", "",
     ["faults/stopping: the front keeps the lock"]),
    ("what cannot be killed does not keep a lock that was reset", "lock/native/netflock_request.c", "add_claim", "if (n->call.stopping)", "if (false)",
     ["faults/stopping: nobody gets the lock before it ends"]),
    ("whoever got the number of one of ours is ours", "run/workload/tree.c", "place", "&& t->known[i].started == p->started", "", ["unit/test_tree"]),
    ("a parent's number leads to a stranger", "run/workload/tree.c", "tree_climb", "sight.started > young", "false", ["unit/test_tree"]),
    ("orphans of the command fall to init", "run/supervise/keeper.c", "prepare", "prctl(PR_SET_CHILD_SUBREAPER, 1) == -1", "false",
     ["cli/signals: --wait-all holds the lock until the last child"]),
    ("a signal does not end a wait", "lock/acquire.c", "wait_turn",
     "if (event == LOCK_SIGNALLED)\n\t\t\treturn interrupted(p);", "", ["cli/signals: TERM while it waits ends the wait"]),

    # Who is ours, and what the time for killing is.
    ("who was there before netflock is taken for the command's", "run/stand_in.c", "stand_in", "if (!has_children())", "if (true)",
     ["cli/deaths: children that a shell had before it became netflock"]),
    ("who stands in for the front keeps signals to himself", "run/stand_in.c", "pass_on", "kill(front, event->number)", "(void)0",
     ["cli/deaths: the pid that the caller knows passes signals on"]),
    ("who stands in for the front does not stop with it", "run/stand_in.c", "follow", "signals_stop(WSTOPSIG(wstatus))", "(void)0",
     ["cli/deaths: the pid that the caller knows passes signals on"]),
    ("nobody renews while exec hangs", "run/supervise/front.c", "check_time", "if (now >= deputy_at(front))", "if (false)",
     ["faults/stopping: a file system that answers later than the lease ends"]),
    ("a command that never began is said to have been killed", "run/supervise/front_lock.c", "began", "atomic_load(&front->page->begun)", "true",
     ["faults/stopping: a keeper that is killed before the start"]),
    ("nobody measures how long it takes to stop the tree", "run/supervise/keeper.c", "check_time", "rehearse(k, now)", "k->rehearse_at = DEADLINE_NEVER",
     ["cli/deaths: of a thousand processes that ignore TERM"]),
    ("a large tree has no more time to die than a small one", "base/deadline.c", "needed", "atomic_load(&c->stopping) + grace", "grace",
     ["unit/test_deadline", "cli/deaths: of a thousand processes that ignore TERM"]),
    ("a renewal is cut short for a large tree", "base/deadline.c", "needed", "deadline_min(atomic_load(&c->stopping) + grace, most)",
     "atomic_load(&c->stopping) + grace + 0 * most", ["unit/test_deadline"]),
    ("a host that stood still once does so always", "base/deadline.c", "usual", "deadline_min(max64(a, b), now)", "max64(max64(a, b), now)",
     ["unit/test_deadline"]),
    ("nobody is told that a tree is too large for its lease", "run/supervise/keeper_lock.c", "warn_if_slow", "if (ttl > 0 &&", "if (false &&",
     ["cli/deaths: the ttl that would do is named"]),
    ("an error is taken for the end of whoever gives the script its token", "run/workload/script.c", "script_told", "n == -1 && errno == ECONNRESET",
     "n == -1 && errno != EAGAIN", ["cli/scripts: cannot read at first"]),
    ("a process that cannot be looked at is taken for dead", "run/workload/tree.c", "look", "sight->state = TREE_UNSURE", "sight->state = TREE_GONE",
     ["faults/hosts: no memory to look at a process"]),
    ("a lost lock is told twice", "run/supervise/front_lock.c", "front_settle", "!page->said &&", "", ["faults/stopping: lost at the moment when the command ends"]),
    ("a keeper that does not send TERM is waited for until KILL is due", "run/supervise/front.c", "overdue_at", "deadline_cell_latched(lease)", "true",
     ["faults/stopping: a debugger that holds the keeper"]),
    ("a keeper that stalls after a reset is waited for until the lease ends", "run/supervise/front.c", "kill_due_at", "planned != 0", "false",
     ["faults/stopping: a keeper that stalls after reset --now"]),
    ("ours are no more urgent than a real-time command", "run/workload/scheduling.c", "scheduling_rise", "param.sched_priority++", "param.sched_priority",
     ["cli/scarce: ours are one step above the command"]),
    ("the thread that renews has as small a stack as the caller", "run/supervise/renewal.c", "renewal_start",
     "pthread_attr_setstacksize(&attributes, STACK_SIZE)", "(void)0", ["cli/scarce: has room enough, however small a stack may be"]),

    # Interrupted jobs.
    ("only a forwarded signal interrupts a job", "run/supervise/interrupt.c", "interrupt_decide", "if (fatal != 0)", "if (false)",
     ["unit/test_interrupt", "cli/interrupted: a command that dies of any signal"]),
    ("the keeper does not wait for the front's signals", "run/supervise/keeper_end.c", "keeper_end", "!w->kind->foreground ||", "true ||",
     ["cli/interrupted: the front reads the signal only after"]),
    ("a command that handles the signal may leave no daemon", "run/workload/workload.c", "is_spared", "w->spare_daemons &&", "false &&",
     ["cli/interrupted: a command that exits after"]),
    ("a script's orphans are not searched", "run/workload/script.c", "search", "w->stopping &&", "false &&",
     ["cli/interrupted: a step that the keeper has never seen"]),
    ("without an exit status, a script's step loses the lock", "run/supervise/keeper_end.c", "decide", "observer_step_survives(&w->observer)",
     "false", ["cli/interrupted: without an exit status"]),
    ("the keeper shows the job's command line", "base/title.c", "title_set_keeper", "if (len >= size)", "if (true)",
     ["cli/interrupted: the keeper does not show"]),
    ("a child that --wait-all waits for is detached", "run/workload/command.c", "begin", "if (!job->wait_all)", "if (true)",
     ["cli/interrupted: a child that its job waits for"]),
    ("a keeper that stalls while it kills is waited for", "run/supervise/front.c", "overdue_at", "phase >= KEEPER_OVER)", "phase >= KEEPER_KILLING)",
     ["faults/stopping: a keeper that stalls while it kills"]),

    # Scripts.
    ("a lock that is lost is given back while its script goes on", "run/supervise/keeper_lock.c", "lose", "k->in_use = true;", "",
     ["cli/scripts: --on-lost warn: the script is left alone"]),
    ("a lock is kept for a script that was not told its token", "run/supervise/keeper_lock.c", "end_link", "if (!told)", "if (false)",
     ["cli/scripts: a token that cannot be written"]),
    ("a script that gives its lock back is stopped", "run/supervise/renewal.c", "tell_lost", "= RENEWAL_RETURNED", "= RENEWAL_LOST",
     ["cli/scripts: release by the script: free at once", "cli/scripts: the keeper does not hear of it"]),
    ("of a script only the shell is stopped", "run/workload/workload.c", "workload_signal_all", "if (!at_once)",
     "if (!at_once && w->kind->adopted)", ["cli/scripts: what the script runs in the foreground is dead"]),
    ("what a script leaves when it dies is forgotten", "run/workload/tree.c", "drop_dead", "keep_first(t, live)", "keep_first(t, 1)",
     ["cli/scripts: leaves nobody behind who still has the lock"]),
    ("a script's commands fork while they are killed", "run/workload/workload.c", "kill_all", "if (!w->kind->adopted)", "if (false)",
     ["cli/scripts: a command of it that goes on forking"]),
    ("netflock stops itself with a script to which orphans fall", "run/workload/script.c", "script_spare", "= getpid()", "= 0",
     ["cli/scripts: a script to which orphans fall"]),
    ("a keeper of a script that was killed has no successor", "run/supervise/front.c", "replace_keeper", "if (front->job->work.kind->foreground ||", "if (true ||",
     ["cli/scripts: a keeper killed with -9"]),
    ("a keeper keeps its script's descriptors", "run/background.c", "keep", "descriptors_close_inherited();", "",
     ["cli/scripts: none of the script's descriptors"]),
    ("a keeper takes along the word that its successor needs", "run/workload/script.c", "script_told", "MSG_DONTWAIT | MSG_PEEK", "MSG_DONTWAIT",
     ["cli/scripts: as it hears that the script has its token"]),

    # Locks of other programs.
    ("who waits for a key does not hear that it is free", "lock/key/key_ear.c", "messages", "? RESULT_GRANTED", "? RESULT_OK",
     ["interop/protocols/redis-py: Python has the lock", "interop/protocols/redilock: Python has the lock"]),
    ("who waits for a key sleeps on when its ttl is over", "lock/key/key_wait.c", "key_wait_delay", "ttl_ms >= 0 &&", "false &&",
     ["interop/protocols/python-redis-lock: a Python program is killed"]),
    ("who gives up keeps the signal that he was sent", "lock/key/key.c", "begin_request", "p->blocked ||", "",
     ["interop/protocols/python-redis-lock: who waits here and is told to end"]),
    ("a key is given back whoever has it", "lock/key/key_client.c", "decode", "verdict_of(operation, reply_word(raw))",
     "operation == KEY_RENEW || operation == KEY_RELEASE ? KEY_DONE : verdict_of(operation, reply_word(raw))",
     ["interop/protocols/redis-py: somebody there takes the lock away"]),
    ("portalocker's programs get no answer", "lock/portalocker/portalocker_seats.c", "answer", "publish(p, p->told, text_string(&p->answer_text))", "(void)0",
     ["interop/portalocker: a command that is stopped keeps the lock"]),
    ("a subscription that was ended is taken again", "lock/portalocker/portalocker.c", "lose", "return held ? lost(p, out) : RESULT_BROKEN",
     "return held && out == NULL ? lost(p, out) : RESULT_BROKEN", ["interop/portalocker: a subscription is ended"]),
    ("a new master of portalocker locks grants at once", "lock/portalocker/portalocker_failover.c", "portalocker_settled_at",
     "promoted_at + HOLD_OFF", "promoted_at", ["faults/portalocker_failover: a newcomer waits for a holder that is late"]),
    ("a subscription follows the master however late", "lock/portalocker/portalocker_failover.c", "portalocker_move",
     "p->entering && !is_in_time(p)", "p->entering && !is_in_time(p) && false", ["faults/portalocker_failover: FAILOVER without Sentinels"]),
    ("a subscription follows the master whoever is there", "lock/portalocker/portalocker_failover.c", "verify",
     "round->holders > 0 ||", "false ||", ["faults/portalocker_failover: a Python program is first on the new master"]),
    ("who has subscribed first has the lock, whatever others say", "lock/portalocker/portalocker_decide.c", "portalocker_decide",
     "if (round->answers < round->others)", "if (false)", ["unit/test_portalocker", "interop/portalocker: somebody has subscribed who is no portalocker"]),
    ("a file that was deleted is a lock still", "lock/file/file_wait.c", "file_wait_is_at", "return fstat(", "return true || fstat(",
     ["interop/file: a lock whose file is deleted"]),
    ("a program that is no netflock is told to end", "lock/file/file_operator.c", "stop", "if (!h->ours)", "if (false)",
     ["interop/file: another program is left alone"]),
    ("a server that refuses is taken for none", "run/getting.c", "getting_acquire", "o->fallback != NULL && is_unreachable(job, result, f)",
     "o->fallback != NULL && result != RESULT_OK", ["interop/file: a server that answers is the only one"]),

    # Several servers.
    ("one of several servers is enough for a lock", "lock/key/quorum_node.c", "quorum_open", "q->count / 2 + 1", "1",
     ["interop/quorum: redis-py's Lock on most servers", "interop/quorum: most servers are killed"]),
    ("on several servers the lease counts from the last reply", "lock/key/quorum.c", "renew", "p->nodes.request.lease_end",
     "deadline_lease(&p->lock.want.terms, deadline_now())",
     ["interop/quorum: not from the last reply"]),
    ("a server that forgot the lock is not told of it", "lock/key/quorum.c", "advance_all", "n->vote == QUORUM_GONE && p->renewed", "false",
     ["interop/quorum: one after the other all servers forget"]),
    ("a restarted server gets the key only at the next renewal", "lock/key/quorum.c", "repair", "need == QUORUM_NEEDS_KEY", "false",
     ["interop/quorum: a rolling restart"]),
    ("a probe creates the key", "lock/key/quorum.c", "repair", "KEY_RENEW", "KEY_ACQUIRE",
     ["interop/quorum: does not revive a lock that was reset"]),
    ("most servers forgot the lock, and get it back", "lock/key/quorum.c", "advance_all", "n->vote == QUORUM_GONE && p->renewed",
     "n->vote == QUORUM_GONE && p->call.operation == LOCK_RENEW", ["interop/quorum: most servers forget the lock at the same time"]),
    ("a server that has just been started is believed", "lock/key/quorum.c", "broadcast", "min_uptime_s(&p->lock)", "0",
     ["interop/quorum: started a moment ago"]),
    ("servers that have just been started are a busy lock", "lock/key/quorum.c", "blocked_by_youth", "unavailable = true", "unavailable = false",
     ["interop/quorum: too recently are not a busy lock"]),
    ("a node of a cluster, or one server twice, may vote", "lock/key/quorum.c", "take", "!quorum_is_misconfigured(&p->nodes, NULL)", "true",
     ["interop/quorum: a node of a cluster", "interop/quorum: one server under two URLs"]),
    ("what a server has not answered yet is not taken back", "lock/key/quorum_node.c", "overtake_at", "n->due &&", "false &&",
     ["interop/quorum: still grants is taken back"]),
    ("the last of several servers is waited for", "lock/key/quorum_node.c", "quorum_must_wait", "now < q->patience",
     "now < q->request.deadline",
     ["interop/quorum: a server that hangs costs nothing"]),
    ("who waits for most servers does not hear that the lock is free", "lock/key/quorum_ear.c", "quorum_ear_hear", "key_wait_notified(wait);", ";",
     ["interop/quorum: who waits is told"]),
    ("a server that does not say how old it is passes", "doctor/doctor.c", "tell_proof", "v->votes && !v->facts.age_known", "false",
     ["interop/quorum: what happens without +info"]),
    ("a bare majority stays bare", "lock/key/quorum.c", "taken", "n->vote != QUORUM_YES", "false",
     ["interop/quorum: bare majority survives"]),
    ("a renewal acquires on a server that has had the key", "lock/key/quorum_node.c", "receive", "n->acquire_until = 0;", ";",
     ["interop/quorum: granted the lock late"]),
    ("a renewal acquires long after the vote", "lock/key/quorum_node.c", "quorum_send", "deadline_now() < n->acquire_until",
     "n->acquire_until != 0", ["interop/quorum: stays bare for an I/O timeout"]),
    ("who got too few servers keeps them", "lock/key/quorum.c", "not_taken", "let_go(p);", "", ["interop/quorum: redis-py's Lock on most servers"]),

    # The contract of the backends, and chosen tokens.
    ("the release of an earlier holder counts as ours", "lock/key/key.c", "note_release", "p->held &&", "",
     ["contract/tokens/redis-py: waited behind a holder with the same token"]),
    ("a release in another database counts as ours", "lock/key/key_client.c", "key_client_notice", "strcmp(message, c->released) == 0",
     "strncmp(message, c->released, 8) == 0", ["faults/tokens: in another database"]),
    ("a refused contender undoes what it did not do", "lock/key/key_client.c", "key_client_step",
     "verdict_of(KEY_ACQUIRE, reply_word(raw)) == KEY_DONE", "raw != NULL", ["contract/refusals/quorum: left-over password"]),
    ("a chosen token is ours after the lease", "lock/key/key_client.c", "key_client_owns", "deadline_now() < c->lease_end", "true",
     ["faults/tokens: a reply that comes after the lease"]),
    ("a grant is confirmed after the lease", "lock/key/key.c", "confirmed", "p->granted && deadline_now() >= lock->lease_end", "false",
     ["faults/tokens: a confirmation that comes after the lease"]),
    ("a keeper releases by the first lease's end", "run/supervise/keeper_lock.c", "keeper_release", "lock->lease_end = deadline_cell_end(&k->page->lease);", "",
     ["faults/tokens: a keeper that replaces another one"]),
    ("a failed listing on a quorum is an empty one", "lock/key/key_operator.c", "list_quorum", "quorum_is_down(&tally)", "false",
     ["contract/refusals/quorum: a search that the server refuses"]),
    ("reset deletes data", "cmd/revoke.c", "take_from", "h->data &&", "false &&", ["contract/data/redis-py: deleted only by reset --token"]),
    ("a file lock has its encoded file only", "lock/file/file_name.c", "file_name_all", "? 2 : 1", "? 1 : 1",
     ["contract/names/file: excludes flock(1) on that file"]),
    ("--min-hold ends with the keeper", "run/supervise/front_lock.c", "clean_up", ".lost = atomic_load(&front->page->lost)", ".lost = true",
     ["contract/loss/netflock: --min-hold outlasts kill -9"]),

    # Schedules, settings, messages.
    ("who is granted the lock does not ask whether it was done meanwhile", "lock/native/netflock_request.c", "add_place", "add_once(n);",
     "if (n->order == 0)\n\t\tadd_once(n);", ["cli/once: those who wait for the same job"]),
    ("a success is not kept for as long as it counts", "lock/native/netflock_request.c", "add_end", "add_once(n)", "(void)0",
     ["cli/once: stays known"]),
    ("who waits is silent about an outage", "lock/acquire.c", "watch_outage", "p->outage != before", "false",
     ["cli/waiting: who waits tells of an outage", "cli/unreachable: wait waits for a server that hangs"]),
    ("a command's name is a word to the service manager", "run/notify.c", "notify_status",
     "utf8_escape(line + begin, sizeof(line) - begin, text, strlen(text))", 'snprintf(line + begin, sizeof(line) - begin, "%s", text)',
     ["cli/notify: what others call their command"]),
    ("it runs without the lock though the server has answered", "run/getting.c", "is_unreachable", "!job->outcome.reached", "true",
     ["cli/unreachable: answer"]),
    ("the subscription stays where the requests went before", "redis/session/session.c", "session_is_open", "s->generation == s->where->generation", "true",
     ["faults/failover: who waits hears"]),
    ("a replica that a Sentinel names is taken for the master", "redis/session/session_greeting.c", "judge_greeting", 'strcmp(role, "master") == 0', "true",
     ["cli/master: behind the times"]),
    ("of two masters the first one is good enough", "redis/topology/discovery.c", "elect", "*rival = a;", "continue;",
     ["cli/master: two masters are none"]),
    ("a server that did not find the master is asked again and again", "redis/url/where.c", "where_found", "w->lost = w->asking = false;", "w->asking = false;",
     ["faults/cluster: whatever node has a lock"]),
    ("where a node sends us is forgotten with the first connection", "redis/url/where.c", "where_redirect", "w->asking = asking;", "w->asking = false;",
     ["faults/reshard: holders of every kind outlast their lease"]),
    ("who may not follow a slot is told that the nodes disagree", "redis/session/session_greeting.c", "judge_greeting", "topic == TOPIC_ASKING", "false",
     ["faults/cluster: a user who may not follow a slot"]),
    ("an attempt without enough time hides what the server said", "lock/acquire.c", "was_fair", "!ran_out", "true",
     ["cli/unreachable: the last attempt has too little time"]),
    ("replicas are not waited for", "redis/session/session_request.c", "answer", "s->request.lasting && s->settings.replicas > 0", "false",
     ["cli/master: --wait-replicas", "faults/partition: Sentinels, and --wait-replicas"]),
    ("a lock whose first node is gone is looked for there again", "redis/url/where.c", "where_is_sought", "if (w->server == w->redirected)", "if (false)",
     ["faults/cluster: the node that has the lock dies"]),
    ("a subscription that breaks costs the requests their connection", "redis/session/session.c", "session_note_loss",
     "if (s->where == &s->own)", "if (true)", ["faults/replies: leaves the connection alone that renews"]),
    ("a subscription that has become useless is looked at without a pause", "lock/native/netflock.c", "netflock_step", "if (!n->subscribed)", "if (false)",
     ["faults/replies: not without a pause"]),
    ("a reset whose reply was lost has taken nothing", "lock/operator.c", "operator_reset", "before = true", "before = false",
     ["faults/replies: it is said who has lost the lock"]),
    ("doctor takes no lock", "doctor/doctor.c", "examine", "doctor_lock(v->doctor, &v->f) == 0", "true", ["cli/doctor: whatever a server answers"]),
    ("what goes with a file's server is told to another", "options/files.c", "apply_file", "(!other || id",
     "(true || !other || id", ["cli/config: not told to another one"]),
    ("a configuration that others can write is read", "base/secret.c", "excess_permissions", "& (S_IWGRP | S_IWOTH)", "& 0",
     ["cli/config: that others can write is refused"]),
    ("a read-only root counts as a mounted secret", "base/secret.c", "judge", " && !is_on_read_only_root(&st)", " && (true || is_on_read_only_root(&st))",
     ["cli/secrets: does not excuse an open password file"]),
    ("a terminal is waited for", "base/message.c", "open_terminal", "if (!isatty(STDERR_FILENO))", "if (true)", ["unit/test_message"]),
    ("a line is drawn on a terminal that is full", "base/message.c", "message_live", "if (message_blocked())", "if (false)", ["unit/test_message"]),

    # Secrets and surfaces.
    ("control characters reach the terminal", "base/utf8.c", "utf8_escape", "utf8_hidden(c)", "false",
     ["cli/names: reaches the terminal escaped", "cli/status: never reach the screen"]),
    ("status shows names as they are", "cmd/status_lock.c", "status_lock_begin_row", "text_escape(&row[NAME].text, lock->name, lock->name_len)",
     "text_add(&row[NAME].text, lock->name, lock->name_len)", ["cli/status: never reach the screen"]),
    ("all locks are asked for in one request", "lock/walk.c", "walk_scan",
     '"SCAN", walk->cursor, "MATCH", match, "COUNT",\n\t\tPAGE', '"KEYS", match', ["cli/acl: the line for reset-all: all locks"]),
    ("globs in the prefix are let through", "options/values.c", "read_prefix", '" {}*?[]\\\\"',
     "false", ["cli/reset-all: the prefix is taken literally"]),
    ("--scrub-env leaves the server's address", "run/environment.c", "keeps", "scrub && i <", "false && i <",
     ["cli/transparency: --scrub-env hides"]),
]

# What has a second line of defence needs a second wound: by the name above.
AND = {
    "a keeper that is stopped again is left alone": ("run/supervise/front.c", "overdue_at", "if (front->job->warn_only ||", "if (true ||"),
    "the thread that renews keeps the deadline, and hangs with its request": ("run/supervise/front.c", "overdue_at", "if (front->job->warn_only ||",
                                                                             "if (true ||"),
    "a subscription that was ended is taken again": ("lock/portalocker/portalocker.c", "lose", "p->held = p->entering = false", "p->entering = false"),
    "SIGCHLD stays ignored for us": ("run/getting.c", "reap_strangers", "signal(SIGCHLD, how) == SIG_ERR", "false"),
    "a lock found lost at the command's end is not said": ("run/supervise/front_lock.c", "front_settle", "!page->said &&", "false &&"),
    "what a script leaves when it dies is forgotten": ("run/workload/script.c", "search", "w->stopping &&", "false &&"),
    "a script's commands fork while they are killed": ("run/workload/script.c", "search", "w->stopping &&", "false &&"),
    "nobody watches the lease's end": ("run/supervise/front.c", "overdue_at", "if (front->job->warn_only ||", "if (true ||"),
}


class Failure(Exception):
    pass


def function(text, name):
    """(begin, end) of a function's definition: its name stands at the start of a line, its last brace, too."""
    found = re.search(rf"^{re.escape(name)}\(", text, re.MULTILINE)
    if not found:
        raise Failure(f"there is no function {name}")
    return found.start(), text.index("\n}\n", found.start()) + 3


def pattern(old):
    """OLD, however its lines are broken."""
    return r"\s*".join(re.escape(word) for word in re.findall(r"\w+|[^\w\s]", old))


def wound(path, name, old, new):
    """The text of PATH with OLD replaced by NEW in that function."""
    with open(path, encoding="utf-8") as f:
        text = f.read()
    begin, end = function(text, name)
    hurt, count = re.subn(pattern(old), lambda _: new, text[begin:end])
    if count != 1:
        raise Failure(f"{os.path.basename(path)}, {name}(): '{old}' stands there {count} times")
    return text[:begin] + hurt + text[end:]


CHILDREN, CHILDREN_LOCK = set(), threading.Lock()  # of ours: Popen reaps them


def spawn(words, **options):
    with CHILDREN_LOCK:
        child = subprocess.Popen(words, stderr=subprocess.STDOUT, **options)
        CHILDREN.add(child.pid)
    return child


def command(words, cwd=ROOT):
    child = spawn(words, cwd=cwd, stdout=subprocess.PIPE, text=True)
    said = child.communicate()[0]
    CHILDREN.discard(child.pid)
    if child.returncode != 0:
        raise Failure(said[-2000:])


class Program:
    """The netflock of one mutant, or the one that was built (no FILE)."""

    def __init__(self, directory, mutant=None):
        self.directory, self.objects = directory, {}
        os.makedirs(directory)
        built = os.path.join(BUILD, "obj")
        for entry in glob.glob("**/*.o", root_dir=built, recursive=True):
            self.objects[entry] = os.path.join(built, entry)
        for file, name, old, new in wounds(mutant) if mutant else []:
            path, out = os.path.join(directory, file), os.path.join(directory, file[:-2] + ".o")
            os.makedirs(os.path.dirname(path), exist_ok=True)
            # A second wound may be to the same file.
            hurt = wound(path if os.path.exists(path) else os.path.join(ROOT, "src", file), name, old, new)
            with open(path, "w", encoding="utf-8") as f:
                f.write(hurt)
            # Whatever a wound leaves unused.
            command([*shlex.split(os.environ["COMPILE"]), "-w", "-Isrc", "-c", "-o", out, path])
            self.objects[file[:-2] + ".o"] = out
        self.netflock = os.path.join(directory, "netflock")
        command([*shlex.split(os.environ["LINK"]), "-o", self.netflock, *self.objects.values(), *shlex.split(os.environ["LIBS"])])

    def unit(self, name):
        out = os.path.join(self.directory, name)
        objects = [path for entry, path in self.objects.items() if entry != "main.o"]
        command([*shlex.split(os.environ["COMPILE"]), "-w", "-Isrc", "-o", out, f"tests/unit/{name}.c", "-pie", *objects,
                 *shlex.split(os.environ["LIBS"]), "-lcmocka"])
        return out


def run(words, program, directory, limit=LIMIT):
    """(status, output); everything that it started is killed when it ends or takes too long."""
    mark = f"MUTANT={os.getpid()}.{time.time_ns()}"
    temporary = tempfile.mkdtemp(prefix="m", dir=directory)
    environment = dict(os.environ, NETFLOCK=program.netflock, TMPDIR=temporary, PATIENCE="8", PYTHONDONTWRITEBYTECODE="1")
    for name in ("NETFLOCK_URL", "REDIS_URL", "REDISCLI_AUTH", "NETFLOCK_CHAIN", "MAKEFLAGS", "MAKELEVEL", "MFLAGS"):
        environment.pop(name, None)
    environment.update([mark.split("="), ("NETFLOCK_CONFIG", "/dev/null")])
    with open(os.path.join(temporary, "log"), "w+", encoding="utf-8", errors="replace") as log:
        child = spawn(words, cwd=ROOT, env=environment, stdin=subprocess.DEVNULL, stdout=log, start_new_session=True)
        try:
            status = child.wait(limit)
        except subprocess.TimeoutExpired:
            status = -1
        kill_marked(mark)
        child.wait()
        CHILDREN.discard(child.pid)
        log.seek(0)
        text = log.read()
    shutil.rmtree(temporary, ignore_errors=True)
    return status, text


def reap_orphans():
    """For ever: what falls to us, the subreaper, or the zombies of a fork storm leave no room for anybody's processes."""
    while True:
        with CHILDREN_LOCK:
            for tasks in glob.glob("/proc/self/task/*/children"):
                try:
                    with open(tasks, encoding="ascii") as f:
                        orphans = [int(pid) for pid in f.read().split() if int(pid) not in CHILDREN]
                    for pid in orphans:
                        os.waitpid(pid, os.WNOHANG)
                except OSError:  # a thread that has ended, a child that somebody else has reaped
                    pass
        time.sleep(0.02)


def kill_marked(mark):
    """Whatever forks meanwhile is found by the next walk."""
    empty, until = 0, time.monotonic() + 20
    while empty < 2 and time.monotonic() < until:
        found = kill_marked_once(mark)
        empty = 0 if found else empty + 1


def kill_marked_once(mark):
    found = 0
    for entry in os.listdir("/proc"):
        try:
            if entry.isdigit() and int(entry) != os.getpid():
                with open(f"/proc/{entry}/environ", "rb") as f:
                    if mark.encode() in f.read().split(b"\0"):
                        os.kill(int(entry), signal.SIGKILL)
                        found += 1
        except OSError:
            pass
    return found


def passes(test, program, directory):
    """(whether TEST passes with PROGRAM, what it says of its failure)"""
    kind, _, name = test.partition(": ")
    if test.startswith("unit/"):
        status, text = run([program.unit(test[5:])], program, directory)
        lines = [line for line in text.splitlines() if "FAILED" in line or line.startswith("not ok")]
    elif kind.startswith("chaos "):
        _, text = run(["python3", "tests/faults/chaos.py", *CHAOS.split(), kind[6:]], program, directory, CHAOS_LIMIT)
        lines = [line for line in text.splitlines() if line.startswith("not ok") and name in line]
        status = 1 if lines else 0 if re.search(r"^1\.\.", text, re.MULTILINE) else -1
    else:
        file, protocol = bats(kind)
        words = ["env", f"PROTOCOL={protocol}", f"BACKEND={protocol}"] if protocol else []
        status, text = run([*words, "bats", "--tap", "-f", re.escape(name), file], program, directory)
        lines = [line for line in text.splitlines() if line.startswith("not ok")]
        if status != -1 and not lines and not re.search(r"^ok 1 ", text, re.MULTILINE):
            raise Failure(f"no such test: {test}\n{text[-500:]}")
        if status == 0 and re.search(r"^ok .*# skip", text, re.MULTILINE):
            raise Failure(f"skipped: {test}")
    if status == -1 and not lines:
        return False, "did not end"
    return status == 0, text[text.find(lines[0]):][:2000] if lines else text[-300:]


def wounds(mutant):
    return filter(None, [mutant[1:5], AND.get(mutant[0])])


def bats(kind):
    """(file, protocol) of "cli/reset", "interop/protocols/redis-py" or "contract/loss/quorum"."""
    if kind.startswith("contract/"):
        file, _, backend = kind.rpartition("/")
        return f"tests/{file}.bats", backend
    file, _, protocol = kind.partition("/protocols/")
    return f"tests/{file}{'/protocols' if protocol else ''}.bats", protocol


def misplaced(mutants):
    """What nobody would notice before the next "make mutants", a line each."""
    for mutant in mutants:
        for file, *place in wounds(mutant):
            try:
                wound(os.path.join(ROOT, "src", file), *place)
            except Failure as e:
                yield f"{mutant[0]}: {e}"
        for test in mutant[5]:
            kind, _, name = test.partition(": ")
            if name and not kind.startswith("chaos "):
                with open(os.path.join(ROOT, bats(kind)[0]), encoding="utf-8") as f:
                    if not re.search(rf'^@test ".*{re.escape(name)}', f.read(), re.MULTILINE):
                        yield f"{mutant[0]}: no such test: {test}"


def main():
    words = sys.argv[1:]
    if words == ["--misplaced"]:
        print("".join(line + "\n" for line in misplaced(MUTANTS)), end="")
        return 0
    chosen = [m for m in MUTANTS if not words or any(w in m[0] for w in words)]
    ctypes.CDLL(None).prctl(36, 1, 0, 0, 0)  # a subreaper: orphans are killed by their mark and must not hang about
    threading.Thread(target=reap_orphans, daemon=True).start()
    began, failed, count, table = time.monotonic(), 0, 0, []
    base = tempfile.mkdtemp(prefix="nfm", dir="/tmp")
    lock = threading.Lock()

    def tap(good, name, more=""):
        nonlocal failed, count
        with lock:
            count += 1
            failed += not good
            print(f"{'ok' if good else 'not ok'} {count} {name}")
            if not good:
                print("".join(f"# {line}\n" for line in more.splitlines()), end="")
            sys.stdout.flush()

    # A surviving mutant is tried once more, alone: the machine may have been busy with the others.
    again = []

    def sound(test):
        try:
            good, found = passes(test, whole, base)
        except Failure as e:
            good, found = False, str(e)
        tap(good, "the program as it is passes " + test, found)

    def fight(number, mutant, program, test, alone=False):
        try:
            survived, found = passes(test, program, base)
        except Failure as e:
            survived, found = True, str(e)
        if survived and not alone:
            again.append((number, mutant, program, test))
            return
        table.append((number, mutant[0], test, not survived))
        tap(not survived, f"killed: {mutant[0]} -> {test}", "survived: " + found)

    def hunt(number, mutant):
        try:
            program = Program(os.path.join(base, str(number)), mutant)
        except Failure as e:
            tap(False, mutant[0], str(e))
            return
        for test in mutant[5]:
            fight(number, mutant, program, test)

    try:
        whole = Program(os.path.join(base, "whole"))
        tests = list(dict.fromkeys(test for m in chosen for test in m[5]))
        with concurrent.futures.ThreadPoolExecutor(2 * max(2, os.cpu_count() or 2)) as pool:
            # Mostly they wait: two for each processor.  The longest first.
            list(pool.map(sound, sorted(tests, key=lambda t: not t.startswith("chaos"))))
            list(pool.map(hunt, range(len(chosen)), sorted(chosen, key=lambda m: not m[5][-1].startswith("chaos"))))
        for what in again:
            fight(*what, alone=True)
    finally:
        shutil.rmtree(base, ignore_errors=True)
    print(f"1..{count}")
    width = max((len(row[1]) for row in table), default=0)
    for name, test, killed in sorted(row[1:] for row in table):
        print(f"{name:{width}}  {'killed by' if killed else 'SURVIVED '} {test}")
    print(f"{len(chosen)} mutants, {sum(not row[3] for row in table)} survived, {failed} failed, {time.monotonic() - began:.0f} s")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
