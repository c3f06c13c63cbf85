/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=base sanitized limit=60 */
/* Finding programs and their interpreters, and matching paths with patterns. */
#include "base/os/search.h"

#include <errno.h>
#include <link.h>

#include "cmocka/test.h"

#include "base/os/interpreter.h"
#include "base/text/patterns.h"
#include "cmocka/needs.h"
#include "cmocka/scratch_directory.h"

/* A script that begins with LINE needs PATH (NULL: none), then PROGRAM. */
static void
check_script(const char *line, const char *path, const char *program)
{
	struct interpreter found = { .program = "stale", .is_loader = true };

	scratch_write("job", 0700, line);
	assert_int_equal(interpreter_read(&found, "job"), path != NULL);
	if (path == NULL)
		return;
	assert_string_equal(found.path, path);
	assert_string_equal(found.program, program);
	assert_false(found.is_loader);
}

static void
check_env(const char *rest, const char *program)
{
	char line[400];

	snprintf(line, sizeof(line), "#!/usr/bin/env%s\nnext line\n", rest);
	check_script(line, "/usr/bin/env", program);
}

TEST(the_first_word_of_a_script_is_its_interpreter)
{
	struct interpreter found;
	char line[400];

	check_script("#! \t/bin/x\t-e\ny", "/bin/x", "");
	check_script("#!x\r\n", "x\r", "");
	check_script("#!/bin/env x", "/bin/env", "x");
	check_script("#!/opt/env x", "/opt/env", "");
	check_script("#! \nx", NULL, NULL);
	check_script("# x", NULL, NULL);
	check_script("", NULL, NULL);
	assert_false(interpreter_read(&found, "missing"));
	snprintf(line, sizeof(line), "#!%0*d", INTERPRETER_SIZE - 3, 0);
	check_script(line, line + 2, "");
	snprintf(line, sizeof(line), "#!%0*d", INTERPRETER_SIZE - 2, 0);
	check_script(line, NULL, NULL);
}

TEST(the_program_of_env_is_named_only_if_it_is_certain)
{
	const int room = INTERPRETER_SIZE - (int)strlen("#!/usr/bin/env\n");
	char rest[300];

	check_env("", "");
	check_env(" \t x \t ", "x");
	check_env(" x -e", "x -e");
	check_env(" -i x", "");
	check_env(" A=1 x", "");
	check_env(" -Sx -e", "x");
	check_env(" -S A=1\tPATHS=2 x\r", "x");
	check_env(" -S A=1", "");
	check_env(" -S -i x", "");
	check_env(" -S PATH=/opt x", "");
	for (const char *sign = "\\'\"$#"; *sign != '\0'; sign++) {
		snprintf(rest, sizeof(rest), " -S A=%c x", *sign);
		check_env(rest, "");
	}
	snprintf(rest, sizeof(rest), "%*s", room, "x");
	check_env(rest, "x");
	snprintf(rest, sizeof(rest), "%*s", room + 1, "x");
	check_env(rest, "");
}

struct program {
	ElfW(Ehdr) header;
	ElfW(Phdr) segments[2];
	char loader[8];
};

/* A program for this machine whose last segment names the loader "./ld". */
static struct program
dynamic_program(void)
{
	struct program p = {
		.segments = { { .p_type = PT_LOAD },
		    { .p_type = PT_INTERP,
			.p_offset = offsetof(struct program, loader) } },
		.loader = "./ld"
	};
	int fd = open("/proc/self/exe", O_RDONLY);

	assert_int_equal(
	    read(fd, &p.header, sizeof(p.header)), sizeof(p.header));
	close(fd);
	p.header.e_phoff = offsetof(struct program, segments);
	p.header.e_phnum = 2;
	return p;
}

static bool
needs_loader(const struct program *p, size_t len)
{
	struct interpreter found;

	scratch_write_bytes("job", 0700, p, len);
	if (!interpreter_read(&found, "job"))
		return false;
	assert_string_equal(found.path, "./ld");
	assert_true(found.is_loader);
	return true;
}

TEST(only_a_whole_dynamic_program_for_this_machine_names_its_loader)
{
	const struct program dynamic = dynamic_program();
	struct program p = dynamic;

	assert_true(needs_loader(&p, sizeof(p)));
	assert_false(needs_loader(&p, offsetof(struct program, loader) + 4));
	assert_false(needs_loader(&p, offsetof(struct program, loader)));
	assert_false(needs_loader(&p, offsetof(struct program, segments)));
	p.header.e_ident[EI_OSABI] ^= ELFOSABI_GNU;
	assert_true(needs_loader(&p, sizeof(p)));
	p.header.e_ident[EI_CLASS] ^= ELFCLASS32 ^ ELFCLASS64;
	assert_false(needs_loader(&p, sizeof(p)));
	p = dynamic;
	p.header.e_machine++;
	assert_false(needs_loader(&p, sizeof(p)));
	p = dynamic;
	p.header.e_phnum = 1;
	assert_false(needs_loader(&p, sizeof(p)));
}

static void
check_found(const char *file, const char *directories, const char *want)
{
	char culprit[INTERPRETER_SIZE] = "stale";
	char *path = search_program(file, directories, culprit);

	assert_string_equal(path != NULL ? path : culprit, want);
	assert_string_equal(culprit, "");
	free(path);
}

static void
check_failure(const char *file, const char *directories, int error,
    const char *want_culprit)
{
	char culprit[INTERPRETER_SIZE] = "stale";
	char *path = search_program(file, directories, culprit);

	assert_int_equal(errno, error);
	assert_null(path);
	assert_string_equal(culprit, want_culprit);
}

/* Each directory has a file "job" that is what its name says. */
static void
write_jobs(void)
{
	static const char *const directories[] = { "good", "plain", "broken",
		"other", "folder", "folder/job" };

	for (size_t i = 0; i < COUNT(directories); i++)
		assert_int_equal(mkdir(directories[i], 0700), 0);
	scratch_write("good/job", 0700, "exit");
	scratch_write("plain/job", 0600, "exit");
	scratch_write("broken/job", 0700, "#!./missing");
	scratch_write("other/job", 0700, "#!plain/job");
}

TEST(the_first_program_in_the_path_that_can_start_is_found)
{
	write_jobs();
	scratch_write("job", 0700, "exit");
	check_found("job", "none:plain:folder:broken:good:.", "good/job");
	check_found("job", ":good", "./job");
	check_found("job", "none::good", "./job");
	check_found("job", "none:", "./job");
	check_found("good/job", "none", "good/job");
	check_found("sh", NULL, "/bin/sh");
	check_failure("job", NULL, ENOENT, "");
	check_failure("", "good", ENOENT, "");
}

TEST(a_failed_search_reports_the_most_telling_error)
{
	write_jobs();
	check_failure("job", "none:good/job", ENOENT, "");
	check_failure("job", "none:plain:none", EACCES, "");
	check_failure("job", "folder", EACCES, "");
	check_failure("job", "plain:broken", ENOENT, "./missing");
	check_failure("job", "broken:other:plain", ENOENT, "./missing");
	check_failure("job", "other:broken", EACCES, "plain/job");
	check_failure("good/job/x", "", ENOTDIR, "");
}

TEST(interpreters_are_followed_as_deep_as_the_kernel_follows_them)
{
	const struct program dynamic = dynamic_program();
	char name[16], line[16];

	scratch_write_bytes("0", 0700, &dynamic, sizeof(dynamic));
	for (int depth = 1; depth <= 6; depth++) {
		snprintf(name, sizeof(name), "%d", depth);
		snprintf(line, sizeof(line), "#!%d", depth - 1);
		scratch_write(name, 0700, line);
	}
	check_failure("./5", "", ENOENT, "./ld");
	check_found("./6", "", "./6");
	scratch_write("ld", 0700, "#!./missing");
	check_found("./5", "", "./5");
}

TEST(the_program_of_env_is_searched_in_the_same_path)
{
	NEEDS(access("/usr/bin/env", X_OK) == 0, "no /usr/bin/env");
	write_jobs();
	scratch_write("script", 0700, "#!/usr/bin/env job");
	scratch_write("loop", 0700, "#!/usr/bin/env ./loop");
	check_found("./script", "good", "./script");
	check_failure("./script", "plain", EACCES, "job");
	check_failure("./script", "broken", ENOENT, "./missing");
	check_found("./loop", "", "./loop");
}

TEST(every_pattern_must_be_able_to_match_an_absolute_path)
{
	assert_true(patterns_are_valid("/a"));
	assert_true(patterns_are_valid(" *.lock, /a:/b\t/c,"));
	assert_true(patterns_are_valid("/a\\ b /c,d /e:f /g\\"));
	assert_false(patterns_are_valid(""));
	assert_false(patterns_are_valid(" , "));
	assert_false(patterns_are_valid("a /b"));
	assert_false(patterns_are_valid("/a, b"));
}

TEST(a_path_matches_if_any_pattern_of_the_list_does)
{
	assert_true(patterns_match("/no/a,/no/b:/no/c", "/no/a"));
	assert_true(patterns_match("/no/a,/no/b:/no/c", "/no/c"));
	assert_true(patterns_match("/no/a, /no/b", "/no/a"));
	assert_true(patterns_match("/no/a:", "/no/a"));
	assert_true(patterns_match("/no/a,*.lock", "/no/b/c.lock"));
	assert_true(patterns_match("/no/a,b", "/no/a,b"));
	assert_true(patterns_match("/no/a\\ b", "/no/a b"));
	assert_true(patterns_match("/no/a/", "/no/a/b/.c"));
	assert_true(patterns_match("/", "/no"));
	assert_false(patterns_match("/no/a/", "/no/ab"));
	assert_false(patterns_match("/no/a", "/no/a/b"));
	assert_false(patterns_match("/no/a /no/b", "/no/c"));
}

/* FILE in the working directory as an absolute path, until the end of the
 * block. */
#define HERE(file) here((char[PATH_MAX + 64]){ 0 }, file)

static const char *
here(char dst[static PATH_MAX + 64], const char *file)
{
	snprintf(dst, PATH_MAX + 64, "%s/%s", scratch_path, file);
	return dst;
}

static void
check_resolved(const char *path, const char *want)
{
	char resolved[PATH_MAX];

	patterns_resolve(resolved, path);
	assert_string_equal(resolved, want);
}

static void
write_links(void)
{
	assert_int_equal(mkdir("real", 0700), 0);
	assert_int_equal(symlink("real", "link"), 0);
	assert_int_equal(symlink("new", "real/dangling"), 0);
	assert_int_equal(symlink(HERE("link/dangling"), "absolute"), 0);
	assert_int_equal(symlink("/", "root"), 0);
	assert_int_equal(symlink("loop", "loop"), 0);
}

TEST(a_path_is_resolved_to_the_file_that_open_would_create)
{
	write_links();
	check_resolved("link", HERE("real"));
	check_resolved("new", HERE("new"));
	check_resolved("none/new", HERE("none/new"));
	check_resolved("./link/none/new", HERE("real/none/new"));
	check_resolved("link/dangling", HERE("real/new"));
	check_resolved("//dev/null", "/dev/null");
	check_resolved("//dev/none/new", "/dev/none/new");
	check_resolved("//", "/");
	check_resolved("absolute", HERE("real/new"));
	check_resolved("root/no-such-file", "/no-such-file");
	check_resolved("/no-such/file", "/no-such/file");
	check_resolved("loop", HERE("loop"));
}

TEST(links_that_a_pattern_names_are_resolved)
{
	write_links();
	assert_true(patterns_match("/no /no/* */real/a", HERE("real/a")));
	/* The name of the directory must be usable as a pattern. */
	NEEDS(strpbrk(scratch_path, " \t*?[\\,:") == NULL,
	    "TMPDIR is no literal pattern");
	assert_true(patterns_match(HERE("link/"), HERE("real/a/b")));
	assert_true(patterns_match(HERE("l*/a"), HERE("real/a")));
	assert_true(patterns_match(HERE("absolute"), HERE("real/new")));
	assert_true(patterns_match(HERE("root/no-*"), "/no-such"));
	assert_false(patterns_match(HERE("link/*.lock"), HERE("real/a")));
	assert_false(patterns_match(HERE("link/"), HERE("reap/a")));
	assert_false(patterns_match(HERE("link/"), HERE("really/a")));
}

RUN_TESTS(.before_each = scratch_enter, .after_each = scratch_leave)
