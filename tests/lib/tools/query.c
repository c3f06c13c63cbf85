/* SPDX-License-Identifier: MIT */
/*
 * A front for redis-cli, which spends most of its time loading libraries.  It
 * sends the commands that tests poll with, and prints the reply as redis-cli
 * does.  For any other call, and after any error, it executes redis-cli.
 *
 * usage: query [-e] -s SOCKET COMMAND [ARG]...
 *        query REDIS-CLI-ARG...
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* Each must be safe to repeat. */
static const struct command {
	const char *name, *subcommand;
	bool verbatim; /* no newline is added */
} commands[] = {
	{ .name = "ACL", .subcommand = "DELUSER" },
	{ .name = "ACL", .subcommand = "SETUSER" },
	{ .name = "CLIENT", .subcommand = "LIST", .verbatim = true },
	{ .name = "CLUSTER", .subcommand = "INFO", .verbatim = true },
	{ .name = "CLUSTER", .subcommand = "KEYSLOT" },
	{ .name = "CLUSTER", .subcommand = "MYID" },
	{ .name = "CLUSTER", .subcommand = "NODES", .verbatim = true },
	{ .name = "CONFIG", .subcommand = "GET" },
	{ .name = "CONFIG", .subcommand = "RESETSTAT" },
	{ .name = "CONFIG", .subcommand = "SET" },
	{ .name = "DBSIZE" },
	{ .name = "DEL" },
	{ .name = "EXISTS" },
	{ .name = "FLUSHALL" },
	{ .name = "GET" },
	{ .name = "HGET" },
	{ .name = "INFO", .verbatim = true },
	{ .name = "KEYS" },
	{ .name = "LRANGE" },
	{ .name = "PING" },
	{ .name = "PTTL" },
	{ .name = "PUBSUB" },
	{ .name = "ROLE" },
	{ .name = "SENTINEL", .subcommand = "GET-MASTER-ADDR-BY-NAME" },
	{ .name = "SENTINEL", .subcommand = "MASTER" },
	{ .name = "SET" },
	{ .name = "TIME" },
	{ .name = "TTL" },
	{ .name = "TYPE" },
	{ .name = "ZCARD" },
	{ .name = "ZRANGE" },
};

static bool
is(const char *word, const char *expected)
{
	return word != NULL && strcmp(word, expected) == 0;
}

static const struct command *
find_command(char **words)
{
	for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
		const struct command *command = &commands[i];

		if (is(words[0], command->name) &&
		    (command->subcommand == NULL ||
			is(words[1], command->subcommand)))
			return command;
	}
	return NULL;
}

/* Returns the connection, or NULL. */
static FILE *
send_request(const char *path, int count, char **words)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	FILE *server;

	snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
	if (connect(fd, (struct sockaddr *)&address, sizeof(address)) == -1 ||
	    (server = fdopen(fd, "r+")) == NULL)
		return NULL;
	fprintf(server, "*%d\r\n", count);
	for (int i = 0; i < count; i++)
		fprintf(server, "$%zu\r\n%s\r\n", strlen(words[i]), words[i]);
	fflush(server);
	return server;
}

/* Returns false if the reply is an error or incomplete. */
static bool
copy_reply(FILE *server, FILE *out)
{
	char line[256];
	long count;

	if (fgets(line, sizeof(line), server) == NULL ||
	    strchr(line, '\n') == NULL)
		return false;
	line[strcspn(line, "\r")] = '\0';
	count = atol(line + 1);
	switch (line[0]) {
	case '+':
	case ':':
		return fputs(line + 1, out) != EOF;
	case '$':
		for (long i = 0; i < count; i++)
			putc(getc(server), out);
		return count == -1 || fread(line, 2, 1, server) == 1;
	case '*':
		for (long i = 0; i < count; i++) {
			if (i > 0)
				putc('\n', out);
			if (!copy_reply(server, out))
				return false;
		}
		return true;
	default:
		return false;
	}
}

/* Returns false, and prints nothing, if the call is left to redis-cli. */
static bool
query(const char *path, int count, char **words)
{
	const struct command *command = find_command(words);
	FILE *server, *out;
	char *text = NULL;
	size_t size = 0;
	bool answered;

	if (command == NULL || (out = open_memstream(&text, &size)) == NULL)
		return false;
	server = send_request(path, count, words);
	answered = server != NULL && copy_reply(server, out);
	if (!command->verbatim)
		putc('\n', out);
	fclose(out);
	if (answered)
		fwrite(text, 1, size, stdout);
	free(text);
	return answered;
}

int
main(int argc, char **argv)
{
	static char program[] = "redis-cli";
	int at = is(argv[1], "-e") ? 2 : 1;

	signal(SIGPIPE, SIG_IGN);
	if (argc > at + 2 && is(argv[at], "-s") && !isatty(STDOUT_FILENO) &&
	    getenv("REDISCLI_AUTH") == NULL &&
	    query(argv[at + 1], argc - at - 2, argv + at + 2))
		return 0;
	argv[0] = program;
	execvp(program, argv);
	perror(program);
	return 127;
}
