/* SPDX-License-Identifier: MIT */
#include "run/members/clients.h"

#include <string.h>

#include "base/os/proc.h"

static const struct client clients[] = {
	{ "docker", "in the container" },
	{ "docker-compose", "in the container" },
	{ "podman", "in the container" },
	{ "podman-compose", "in the container" },
	{ "podman-remote", "in the container" },
	{ "nerdctl", "in the container" },
	{ "kubectl", "in the pod" },
	{ "ssh", "on the other host" },
	{ "systemctl", "in the unit" },
	{ "systemd-run", "in the unit" },
};
#define COUNT (sizeof(clients) / sizeof(*clients))

unsigned
clients_named(const char *name)
{
	for (size_t i = 0; i < COUNT; i++)
		if (strcmp(name, clients[i].name) == 0)
			return 1U << i;
	return 0;
}

unsigned
clients_of_process(pid_t pid)
{
	char name[PROC_NAME_SIZE];

	proc_name(pid, name);
	return clients_named(name);
}

const struct client *
clients_first(unsigned set)
{
	for (size_t i = 0; i < COUNT; i++)
		if ((set & (1U << i)) != 0)
			return &clients[i];
	return NULL;
}
