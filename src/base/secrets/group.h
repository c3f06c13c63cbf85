/* SPDX-License-Identifier: MIT */
/*
 * User private groups.  A group is private to a user if it is the user's
 * primary group, has the user's name, and has no other member.  Systems that
 * give each user such a group often set the umask to 002.
 *
 * Only /etc/passwd and /etc/group are read.  A directory server may take
 * seconds to answer, need not list all its users, and is out of reach for the
 * static build, so its groups never count as private.  Not thread-safe.
 */
#ifndef GROUP_H
#define GROUP_H

#include <stdio.h>
#include <sys/types.h>

/* Whether GID is the private group of the effective user. */
bool group_is_private(gid_t gid);
/* The same for the user UID, according to an open passwd and group file. */
bool group_is_private_in(FILE *users, FILE *groups, uid_t uid, gid_t gid);

#endif
