/* SPDX-License-Identifier: MIT */
/* Do not edit these tables: any change renames jobs (see frozen.h). */
#include "crontab/parse/frozen.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

static const struct mask_program programs[] = {
	{ .names = "mysql* mariadb* xtrabackup 7z 7za",
	    .options = "-p",
	    .attached_only = true },
	{ .names = "redis-cli valkey-cli redis-benchmark", .options = "-a" },
	{ .names = "mongo mongosh mongodump mongorestore mongoexport "
		   "mongoimport cqlsh",
	    .options = "-p" },
	{ .names = "login", .options = "-p" },
	{ .names = "sshpass",
	    .options = "-p",
	    .until = "ssh scp sftp rsync ssh-copy-id" },
	{ .names = "sqlcmd bcp ipmitool zip unzip", .options = "-P" },
	{ .names = "ldapsearch ldapadd ldapmodify ldapdelete",
	    .options = "-w" },
	{ .names = "curl",
	    .options = "-u -U --user --proxy-user",
	    .after_user = ':' },
	{ .names = "lftp", .options = "-u", .after_user = ',' },
	{ .names = "smbclient", .options = "-U --user", .after_user = '%' },
};

const struct mask_tables frozen_mask = {
	.secret_parts =
	    "password- passwd- passphrase- secret- token- credentials- "
	    "bearer- authorization- cookie-$ apikey- api-key- access-key- "
	    "account-key- private-key- encryption-key- license-key- "
	    "master-key- signing-key- -pass-$ -pw-$ -pwd-$ -auth-$ -passin- "
	    "-passout- dbpass- pgpass-$ sshpass- storepass- keypass- "
	    "requirepass- masterauth- secretkey- accesskey- adminpass- "
	    "rootpw- ^-sig-$ -signature-$",
	.harmless_parts =
	    "^-no- ^-ask- ^-skip- ^-without- -file-$ -path-$ -dir-$ -stdin-$ "
	    "-fd-$ -env-$ -command-$ -cmd-$ -prompt-$ -name-$ -type-$ -url-$ "
	    "-ttl-$ -length-$ -limit-$",
	.headers = "authorization x-api-key",
	.password_schemes = "redis*",
	.token_schemes = "http*",
	.programs = programs,
	.program_count = COUNT(programs),
	.harmless_options = "-print* -prune -path -perm",
};

static const struct programs_wrapper wrappers[] = {
	{ .names = "sh bash dash ash ksh zsh",
	    .valued = "o",
	    .code = "cs",
	    .shell = true },
	{ .names = "flock",
	    .valued = "wE",
	    .code = "c",
	    .operands = 1,
	    .shell = true },
	{ .names = "timeout", .valued = "ks", .operands = 1 },
	{ .names = "nice ionice", .valued = "cn" },
	{ .names = "runuser", .valued = "gsu", .code = "c", .shell = true },
	{ .names = "env sudo", .valued = "Cgu" },
	{ .names = "chronic cronic exec command nohup setsid time" },
	{ .names = "python", .valued = "WX", .code = "c", .named = "m" },
	{ .names = "php", .valued = "cd", .code = "r-", .named = "f" },
	{ .names = "perl ruby node", .valued = "Ir", .code = "eE" },
	{ .names = "java", .valued = "DXp" },
};

const struct programs_tables frozen_programs = {
	.wrappers = wrappers,
	.wrapper_count = COUNT(wrappers),
	.keywords = "if then elif else while until do ! {",
	.builtins =
	    "cd . source export set unset umask ulimit trap test [ [[ echo "
	    "printf read sleep wait true false : exit for case fi done esac }",
};
