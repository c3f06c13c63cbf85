/* SPDX-License-Identifier: MIT */
#include "redis/tls/pem_cache.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error/failure.h"
#include "base/error/memory.h"
#include "base/secrets/secret.h"

/* Enough for a key that shares its file with a whole bundle of CAs. */
#define SECRET_MAX 1048576

static struct pem_cache_file *files;
static unsigned reads;

static char *
read_secret(const char *what, const char *path, struct failure *f)
{
	char *text = memory_zeroed(1, SECRET_MAX + 1);

	if (secret_read(what, path, text, SECRET_MAX, f) != -1)
		return text;
	secret_free(text);
	return NULL;
}

static char *
read_public(const char *what, const char *path, struct failure *f)
{
	FILE *stream = fopen(path, "re");
	char *text = NULL;
	size_t size = 0;

	/* PEM has no NUL byte, so this reads to the end of the file. */
	if (stream == NULL || getdelim(&text, &size, '\0', stream) == -1 ||
	    ferror(stream)) {
		failure_set(f, STATUS_CONFIG, "cannot use the %s '%.200s': %s",
		    what, path,
		    stream != NULL && feof(stream) ? "it is empty"
						   : strerror(errno));
		free(text);
		text = NULL;
	}
	if (stream != NULL)
		(void)fclose(stream);
	return text;
}

static struct pem_cache_file *
find_or_add(const char *path, bool secret)
{
	size_t size = strlen(path) + 1;
	struct pem_cache_file *file;

	for (file = files; file != NULL; file = file->next)
		if (strcmp(file->path, path) == 0 && (file->secret || !secret))
			return file;
	file = memory_zeroed(1, sizeof(*file) + size);
	memcpy(file->path, path, size);
	file->secret = secret;
	file->next = files;
	files = file;
	return file;
}

const struct pem_cache_file *
pem_cache_read(
    const char *what, const char *path, bool secret, struct failure *f)
{
	struct pem_cache_file *file = find_or_add(path, secret);
	struct stamp stamp = file->stamp;
	char *text;

	if (!stamp_refresh(&stamp, path) && file->text != NULL)
		return file;
	text = file->secret ? read_secret(what, path, f)
			    : read_public(what, path, f);
	/* After a failure the old stamp stays, so the next call tries again. */
	if (text != NULL) {
		secret_free(file->text);
		file->text = text;
		file->stamp = stamp;
		file->serial = ++reads;
	}
	return file->text != NULL ? file : NULL;
}
