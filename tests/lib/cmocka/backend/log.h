/* SPDX-License-Identifier: MIT */
/* A part of backend.h: the log of requests, and the events at a request. */
#include "cmocka/backend.h"

#ifndef TESTS_BACKEND_LOG_H
#define TESTS_BACKEND_LOG_H

#include <inttypes.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>

#define BACKEND_REQUESTS_MAX 5000 /* more are an endless loop */
#define IF(condition, text) ((condition) ? (text) : "")
#define OPTIONAL(label, text) \
	IF((text) != nullptr, label), IF((text) != nullptr, text)

static struct {
	size_t len;
	char text[1 << 20];
} *backend_lines;

static inline void
backend_reset(void)
{
	if (backend_lines == nullptr)
		backend_lines = mmap(nullptr, sizeof(*backend_lines),
		    PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (backend_lines == MAP_FAILED)
		abort();
	backend_lines->len = 0;
	backend = (struct backend){};
}

static inline char *
backend_requests(void)
{
	backend_lines->text[backend_lines->len] = '\0';
	backend_lines->len = 0;
	return backend_lines->text;
}

static inline void
backend_log(const char *line)
{
	if (backend_lines->len + strlen(line) + 2 > sizeof(backend_lines->text))
		abort();
	backend_lines->len += (size_t)sprintf(
	    backend_lines->text + backend_lines->len, "%s\n", line);
}

static inline const struct snapshot **
backend_find(const char *name)
{
	const struct snapshot **lock = backend.locks;

	while (*lock != nullptr && strcmp((*lock)->name, name) != 0)
		lock++;
	return lock;
}

/* A timer sends it, because netflock ignores the signals that it has raised. */
static inline void
backend_signal(int number)
{
	struct sigevent event = { .sigev_notify = SIGEV_SIGNAL,
		.sigev_signo = number };
	const struct itimerspec at_once = { .it_value.tv_nsec = 1 };
	timer_t timer;

	if (timer_create(CLOCK_MONOTONIC, &event, &timer) == -1 ||
	    timer_settime(timer, 0, &at_once, nullptr) == -1)
		abort();
}

static inline enum result
backend_act(
    struct operator* a, const struct backend_event *e, struct failure *f)
{
	if (e->lock != nullptr)
		*backend_find(e->lock->name) = e->lock;
	if (e->keys != nullptr)
		dprintf(backend.keyboard, "%s", e->keys);
	if (e->signal != 0)
		backend_signal(e->signal);
	if (e->takes_a_second)
		(void)operator_sleep(a, nullptr, deadline_after_ms(SECOND + 1));
	if (e->hangs && !operator_sleep(a, nullptr, DEADLINE_NEVER))
		return RESULT_INTERRUPTED;
	return e->fails != 0 ? lock_fail(f, e->fails, "no luck") : RESULT_OK;
}

/* Log a request, and let its events happen. */
[[gnu::format(printf, 3, 4)]] static inline enum result
backend_receive(struct operator* a, struct failure *f, const char *format, ...)
{
	enum result result = RESULT_OK;
	char line[1024];
	va_list arguments;

	if (++backend.requests > BACKEND_REQUESTS_MAX)
		abort();
	va_start(arguments, format);
	vsnprintf(line, sizeof(line), format, arguments);
	va_end(arguments);
	backend_log(line);
	backend.client = *a;
	for (int i = 0; i < 3; i++) {
		const struct backend_event *e = &backend.events[i];

		if (e->on == nullptr ||
		    strncmp(line, e->on, strlen(e->on)) != 0)
			continue;
		backend.matches[i]++;
		if (result == RESULT_OK &&
		    (e->nth == 0 || e->nth == backend.matches[i]))
			result = backend_act(a, e, f);
	}
	if (result == RESULT_OK && backend.on_request != nullptr)
		result = backend.on_request(a, line, f);
	return result;
}

static inline void
backend_open(struct operator*, const struct session_settings *settings)
{
	if (backend.on_open != nullptr)
		backend.on_open(settings);
	backend.connections++;
}

static inline void
backend_close(struct operator*)
{
	backend.connections--;
}

#endif
