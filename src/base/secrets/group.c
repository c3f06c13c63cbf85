/* SPDX-License-Identifier: MIT */
#include "base/secrets/group.h"

#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <string.h>
#include <unistd.h>

/* Whether UID, and no other user, has the primary group GID.  Sets NAME. */
static bool
is_only_user(
    FILE *users, uid_t uid, gid_t gid, char name[static LOGIN_NAME_MAX])
{
	const struct passwd *user;

	name[0] = '\0';
	while ((user = fgetpwent(users)) != NULL) {
		if (user->pw_gid != gid)
			continue;
		if (user->pw_uid != uid)
			return false;
		if (name[0] == '\0')
			snprintf(name, LOGIN_NAME_MAX, "%s", user->pw_name);
	}
	return name[0] != '\0' && feof(users);
}

/* Whether the group GID is called NAME and lists no other member. */
static bool
is_only_member(FILE *groups, gid_t gid, const char *name)
{
	const struct group *group;
	bool named = false;

	while ((group = fgetgrent(groups)) != NULL) {
		if (group->gr_gid != gid)
			continue;
		named = named || strcmp(group->gr_name, name) == 0;
		for (char **member = group->gr_mem; *member != NULL; member++) {
			if (strcmp(*member, name) != 0)
				return false;
		}
	}
	return named && feof(groups);
}

bool
group_is_private_in(FILE *users, FILE *groups, uid_t uid, gid_t gid)
{
	char name[LOGIN_NAME_MAX];

	return is_only_user(users, uid, gid, name) &&
	       is_only_member(groups, gid, name);
}

bool
group_is_private(gid_t gid)
{
	FILE *users = fopen("/etc/passwd", "re");
	FILE *groups = fopen("/etc/group", "re");
	bool result = users != NULL && groups != NULL &&
		      group_is_private_in(users, groups, geteuid(), gid);

	if (users != NULL)
		(void)fclose(users);
	if (groups != NULL)
		(void)fclose(groups);
	return result;
}
