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
 * Fill LIST with those of ::1 and 127.0.0.1, in that order, that the file HOSTS
 * gives the name.  Returns false if it gives none, or any other address: then
 * the resolver decides.
 */
bool localhost_find(
    const char *hosts, uint16_t port, struct resolve_list *list);

#endif
