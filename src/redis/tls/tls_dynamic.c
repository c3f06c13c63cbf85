/* SPDX-License-Identifier: MIT */
/*
 * OpenSSL is loaded with dlopen(3), not linked: linked, it would cost every
 * run as much as all the rest of netflock, for a rediss:// that most do not
 * use. The table is the process's, as the library is; it is never unloaded.
 */
#include <dlfcn.h>
#include <string.h>

#include "base/error/failure.h"
#include "redis/tls/tls_inner.h"

#define LIBCRYPTO "libcrypto.so." TLS_VERSION
#define LIBSSL "libssl.so." TLS_VERSION

#define NOTE_TYPE 0x407c0c0a /* NT_FDO_DLOPEN_METADATA */
#define NOTE_ENTRY(soname)                                  \
	"{\"soname\":[\"" soname "\"],\"feature\":\"tls\"," \
	"\"description\":\"rediss://\",\"priority\":\"recommended\"}"
#define NOTE_TEXT "[" NOTE_ENTRY(LIBCRYPTO) "," NOTE_ENTRY(LIBSSL) "]"

/* An ELF note that tells packaging tools which libraries are loaded. */
static const struct {
	uint32_t owner_size, text_size, type;
	char owner[sizeof("FDO")], text[sizeof(NOTE_TEXT)];
} note __attribute__((used, section(".note.dlopen"), aligned(4))) = {
	sizeof(note.owner), sizeof(note.text), NOTE_TYPE, "FDO", NOTE_TEXT
};

struct tls_calls tls_lib;

int
tls_find(struct failure *f)
{
	const struct {
		const char *name;
		void *place; /* of the pointer to it, of whatever type */
	} wanted[] = {
#define CALL(call) { #call, (void *)&tls_lib.call },
		TLS_CALLS(CALL)
#undef CALL
	};
	void *ssl = NULL;

	if (dlopen(LIBCRYPTO, RTLD_NOW | RTLD_LOCAL) != NULL)
		ssl = dlopen(LIBSSL, RTLD_NOW | RTLD_LOCAL);
	if (ssl == NULL)
		return failure_set(f, STATUS_CONFIG,
		    "rediss:// needs OpenSSL " TLS_VERSION ", which cannot be "
		    "loaded: %.300s",
		    dlerror());
	for (size_t i = 0; i < sizeof(wanted) / sizeof(*wanted); i++) {
		/* It searches libcrypto too, on which libssl depends. */
		void *found = dlsym(ssl, wanted[i].name);

		if (found == NULL)
			return failure_set(f, STATUS_CONFIG,
			    "rediss:// needs OpenSSL " TLS_VERSION
			    ", and this one has no %s",
			    wanted[i].name);
		/* C has no cast from this to a function; POSIX says copy. */
		memcpy(wanted[i].place, &found, sizeof(found));
	}
	return 0;
}
