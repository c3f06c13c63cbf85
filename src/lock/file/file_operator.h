/* SPDX-License-Identifier: MIT */
/* Locks that are files (file.c), as operators use them: no server is asked. */
#ifndef FILE_OPERATOR_H
#define FILE_OPERATOR_H

#include "lock/operator.h"

extern const struct lock_operator file_operator;

#endif
