/* SPDX-License-Identifier: MIT */
/*
 * Which server is the master, of a URL that names several hosts: they are asked
 * all at once, Sentinels for the name of the master, servers whether they are
 * it.  Who does not answer costs little as long as more than half of them agree,
 * and a moment otherwise.  If two are named equally often there is no master now:
 * to guess could give a lock to two.
 *
 * Among Sentinels only the latest configuration counts, and a search waits while
 * any of them promotes a replica.  If none answers, the master that was found
 * before stays, without votes (locator_witnesses()).  Their connections are
 * kept for the next search.
 *
 * Steps of use: settings.finder = &discovery, for sessions (session.h).
 */
#ifndef DISCOVERY_H
#define DISCOVERY_H

struct locator_finder;

extern const struct locator_finder discovery;

#endif
