/* SPDX-License-Identifier: MIT */
/* The names under which run/descriptor/holders.c uses base/proc.h. */
#include "base/proc.h"

#define procfs_listing proc_listing
#define procfs_list proc_list
#define procfs_next proc_next
#define procfs_end proc_end
