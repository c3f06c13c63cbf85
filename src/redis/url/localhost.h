/* SPDX-License-Identifier: MIT */
/*
 * The addresses of "localhost", read from the hosts file.  Unlike
 * getaddrinfo(3) this cannot wait for a name server, so it needs no helper
 * process (resolve.h).
 */
#ifndef LOCALHOST_H
#define LOCALHOST_H

#include <stdbool.h>
#include <stdint.h>

struct resolve_list;

/*
 * Fill LIST with those of ::1 and 127.0.0.1, in that order, that ETC/hosts
 * gives the name.  Returns false if the resolver has to decide: the file gives
 * none, or another address, or ETC/gai.conf or ETC/host.conf may change the
 * list.
 */
bool localhost_find(const char *etc, uint16_t port, struct resolve_list *list);

#endif
