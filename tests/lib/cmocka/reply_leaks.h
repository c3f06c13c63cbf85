/* SPDX-License-Identifier: MIT */
/*
 * Counts what hiredis has allocated and not yet freed: replies, and the readers
 * of sessions.  So a leak fails a test without a sanitizer, too.
 */
#ifndef TESTS_REPLY_LEAKS_H
#define TESTS_REPLY_LEAKS_H

#include <dlfcn.h>
#include <hiredis/hiredis.h>

static int reply_leaks;

#define IN_HIREDIS(function) ((typeof(function) *)dlsym(RTLD_NEXT, #function))

redisReader *
redisReaderCreate(void)
{
	reply_leaks++;
	return IN_HIREDIS(redisReaderCreate)();
}

void
redisReaderFree(redisReader *reader)
{
	reply_leaks--;
	IN_HIREDIS(redisReaderFree)(reader);
}

int
redisReaderGetReply(redisReader *reader, void **reply)
{
	int status = IN_HIREDIS(redisReaderGetReply)(reader, reply);

	reply_leaks += *reply != nullptr;
	return status;
}

void
freeReplyObject(void *reply)
{
	static int depth; /* hiredis calls this for the elements of an array */

	reply_leaks -= depth++ == 0 && reply != nullptr;
	IN_HIREDIS(freeReplyObject)(reply);
	depth--;
}

#endif
