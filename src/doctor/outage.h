/* SPDX-License-Identifier: MIT */
/*
 * Whether running jobs survive an outage or a failover.  These checks are pure
 * functions of the facts, and each fills in all of its finding.
 */
#ifndef OUTAGE_H
#define OUTAGE_H

#include "doctor/inner.h"

/* Compare the lease with the time of a failover, and advise a --ttl. */
doctor_judge doctor_judge_outage;
/* Warn unless there are more replicas than --wait-replicas requires. */
doctor_judge doctor_judge_replicas;

#endif
