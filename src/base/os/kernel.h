/* SPDX-License-Identifier: MIT */
/*
 * Which kernel this is.  Ask only where a feature cannot be probed; the probes
 * are in run/workload/platform.h.
 */
#ifndef KERNEL_H
#define KERNEL_H

bool kernel_is_gvisor(void);

#endif
