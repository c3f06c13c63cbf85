/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=connection sanitized limit=60 */
#include "base/secrets/secret.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>
#include <sys/time.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "cmocka/test.h"

#include "base/error/failure.h"
#include "base/error/limits.h"
#include "base/error/status.h"
#include "base/secrets/group.h"
#include "base/secrets/password.h"
#include "cmocka/needs.h"
#include "cmocka/scratch_directory.h"

#define BOM "\xef\xbb\xbf"

static struct failure why;

/* The password in a pipe that contains these bytes, or NULL and "why". */
static char *
read_password(const char *bytes, size_t len)
{
	char path[32], *password;
	int ends[2];

	assert_int_equal(pipe(ends), 0);
	assert_int_equal(write(ends[1], bytes, len), len);
	close(ends[1]);
	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", ends[0]);
	password = secret_read_password(path, &why);
	close(ends[0]);
	return password;
}

static void
assert_refused(const char *bytes, size_t len, const char *fault)
{
	assert_null(read_password(bytes, len));
	assert_non_null(strstr(why.text, fault));
}

TEST(only_a_byte_order_mark_and_one_line_end_are_removed)
{
	static const char *const rows[][2] = {
		{ "pw", "pw" },
		{ "pw\n", "pw" },
		{ "pw\r\n", "pw" },
		{ "pw\r", "pw" },
		{ BOM "pw", "pw" },
		{ BOM "pw\r\n", "pw" },
		{ " \"p w\" #\t\n", " \"p w\" #\t" },
		{ "pw\xc2\xa0\n", "pw\xc2\xa0" },
		{ "\xff\xfepw\n", "\xff\xfepw" },
		{ "pw\n\n", "pw\n" },
		{ "a\r\nb\r\n", "a\r\nb\r" },
		{ "a\rb\r", "a\rb\r" },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		char *password = read_password(rows[i][0], strlen(rows[i][0]));

		assert_non_null(password);
		assert_string_equal(password, rows[i][1]);
		secret_free(password);
	}
}

TEST(a_file_without_a_usable_password_is_refused_with_the_cause)
{
	assert_refused(BOM "\r\n", 5, "is empty");
	assert_refused("\xff\xfep\0w\0\r\0\n\0", 10, "is in UTF-16");
	assert_refused("\0p\0w", 4, "is in UTF-16");
	assert_refused("a\0bcd", 5, "contains a NUL byte");
}

TEST(the_limit_does_not_count_the_byte_order_mark_and_the_line_end)
{
	static char bytes[LIMIT_PASSWORD + 10];
	char *password;
	int len =
	    snprintf(bytes, sizeof(bytes), BOM "%*s\r\n", LIMIT_PASSWORD, "");

	password = read_password(bytes, (size_t)len);
	assert_non_null(password);
	assert_int_equal(strlen(password), LIMIT_PASSWORD);
	secret_free(password);
	bytes[len] = '\n';
	assert_refused(bytes, (size_t)len + 1, "is longer than 16 KiB");
	bytes[len - 2] = 'x';
	assert_refused(bytes, (size_t)len, "is longer than 16 KiB");
}

#define USER 54321
#define OTHER 54322

/* The message for FILE as a secret, or as a configuration; "" if it is read. */
static const char *
refusal_of(const char *file, bool is_config)
{
	int fd = open(file, O_RDONLY | O_NONBLOCK);
	char text[8];
	ssize_t len;

	why = (struct failure){ 0 };
	len = is_config ? secret_read_config(fd, file, text, sizeof(text), &why)
			: secret_read("key", file, text, sizeof(text), &why);
	close(fd);
	assert_int_equal(len, why.text[0] != '\0' ? -1 : 2);
	assert_int_equal(why.status, len == -1 ? STATUS_CONFIG : 0);
	return why.text;
}

/* Why the configuration "f" must not have a password, or "". */
static const char *
exposure(bool *can_chmod)
{
	int fd = open("f", O_RDONLY);
	const char *fault = secret_exposure(fd, can_chmod);

	close(fd);
	return fault != NULL ? fault : "";
}

#define TO_GROUP "is open to its group"
#define TO_OTHERS "is open to others"
#define WRITABLE "can be written by others"
#define FOREIGN "belongs to another user"

/* A file of a group that is not private, as USER sees it.  NULL is no fault. */
static const struct access {
	uid_t owner;
	mode_t mode;
	const char *as_secret, *as_config;
} accesses[] = {
	{ .owner = USER, .mode = 0700 },
	{ .owner = USER, .mode = 0640, .as_secret = TO_GROUP },
	{ .owner = USER, .mode = 0610, .as_secret = TO_GROUP },
	{ .owner = USER, .mode = 0604, .as_secret = TO_OTHERS },
	{ .owner = USER, .mode = 0601, .as_secret = TO_OTHERS },
	{ .owner = USER,
	    .mode = 0620,
	    .as_secret = TO_OTHERS,
	    .as_config = WRITABLE },
	{ .owner = USER,
	    .mode = 0602,
	    .as_secret = TO_OTHERS,
	    .as_config = WRITABLE },
	{ .owner = 0, .mode = 0650 },
	{ .owner = 0, .mode = 0644, .as_secret = TO_OTHERS },
	{ .owner = 0,
	    .mode = 0660,
	    .as_secret = TO_OTHERS,
	    .as_config = WRITABLE },
	{ .owner = OTHER,
	    .mode = 0640,
	    .as_secret = FOREIGN,
	    .as_config = FOREIGN },
};

static void
check_access(const struct access *a)
{
	const char *for_secret = "", *for_config = "";
	char secret[200] = "", config[200] = "";
	bool can_chmod;

	if (a->owner == USER) {
		for_secret = ": chmod 600 f";
		for_config = ": chmod go-w f";
	} else if (a->owner == 0) {
		for_secret =
		    ": ask root to give it the job's group and mode 640";
		for_config = ": ask root to remove that permission";
	}
	if (a->as_secret != NULL)
		snprintf(secret, sizeof(secret), "key 'f' %s%s", a->as_secret,
		    for_secret);
	if (a->as_config != NULL)
		snprintf(config, sizeof(config), "configuration 'f' %s%s",
		    a->as_config, for_config);
	assert_string_equal(refusal_of("f", false), secret);
	assert_string_equal(refusal_of("f", true), config);
	assert_string_equal(
	    exposure(&can_chmod), a->as_secret != NULL ? a->as_secret : "");
	assert_int_equal(can_chmod, a->as_secret != NULL && a->owner == USER);
}

/* Root acts as USER.  Any other user checks the rows for his own files. */
TEST(a_file_must_have_the_right_owner_and_be_closed_to_others)
{
	const uid_t uid = geteuid();
	const gid_t gid = getegid();

	assert_int_equal(chmod(".", 0711), 0);
	for (size_t i = 0; i < COUNT(accesses); i++) {
		const struct access *a = &accesses[i];
		bool is_about_group = (a->mode & S_IRWXG) != 0;

		scratch_write("f", a->mode, "pw");
		if (uid != 0) {
			if (a->owner == USER &&
			    !(is_about_group && group_is_private(gid)))
				check_access(a);
		} else if (chown("f", a->owner, USER) == 0 &&
			   setegid(USER) == 0) {
			if (seteuid(USER) == 0)
				check_access(a);
			assert_int_equal(seteuid(uid), 0);
			assert_int_equal(setegid(gid), 0);
		}
	}
}

/* Let the user 0 write to "f", in the kernel's little-endian format. */
static bool
add_acl(void)
{
	static const char acl[] = "\2\0\0\0"
				  "\1\0\6\0\377\377\377\377"  /* the owner */
				  "\2\0\6\0\0\0\0\0"	      /* a named user */
				  "\4\0\6\0\377\377\377\377"  /* the group */
				  "\20\0\6\0\377\377\377\377" /* the mask */
				  "\40\0\0\0\377\377\377\377"; /* others */

	return setxattr("f", "system.posix_acl_access", acl, sizeof(acl) - 1,
		   0) == 0;
}

TEST(a_private_group_may_use_a_configuration_but_no_secret)
{
	const char *writable = "configuration 'f' " WRITABLE ": chmod go-w f";
	bool can_chmod;

	scratch_write("f", 0660, "pw");
	NEEDS_PRIVILEGE(chown("f", geteuid(), getegid()) == 0 &&
			    group_is_private(getegid()),
	    "a private group");
	assert_string_equal(refusal_of("f", true), "");
	assert_string_equal(exposure(&can_chmod), "");
	assert_string_equal(
	    refusal_of("f", false), "key 'f' " TO_OTHERS ": chmod 600 f");
	assert_int_equal(chmod("f", 0662), 0);
	assert_string_equal(refusal_of("f", true), writable);
	if (add_acl())
		assert_string_equal(refusal_of("f", true), writable);
}

TEST(only_a_regular_file_or_a_closed_pipe_is_read)
{
	int fd;

	assert_string_equal(refusal_of("none", false),
	    "cannot open the key 'none': No such file or directory");
	assert_string_equal(refusal_of(".", false), "key '.' is a directory");
	assert_string_equal(refusal_of("/dev/null", true),
	    "configuration '/dev/null' is neither a regular file nor a pipe");
	assert_int_equal(mkfifo("pipe", 0600), 0);
	assert_int_equal(chmod("pipe", 0602), 0);
	assert_string_equal(refusal_of("pipe", true),
	    "configuration 'pipe' " WRITABLE ": create the pipe with mode 600");
	scratch_write("f", 0600, "pw");
	fd = open("f", O_WRONLY);
	assert_false(secret_is_read_only(fd));
	assert_int_equal(
	    secret_read_config(fd, "f", (char[4]){ 0 }, 4, &why), -1);
	assert_string_equal(
	    why.text, "cannot read the configuration 'f': Bad file descriptor");
	assert_int_equal(why.status, STATUS_CONFIG);
	close(fd);
}

TEST(a_cr_belongs_to_a_password_of_several_lines)
{
	char *password = read_password("a\nb\r", 4);

	assert_string_equal(password, "a\nb\r");
	secret_free(password);
	assert_refused(BOM, 3, "is empty");
	assert_refused("\r", 1, "is empty");
	assert_int_equal(why.status, STATUS_CONFIG);
}

static void
assert_passwords(const struct password *p, unsigned version,
    const char *current, const char *previous)
{
	assert_int_equal(p->version, version);
	assert_string_equal(p->current, current);
	assert_string_equal(p->previous != NULL ? p->previous : "", previous);
}

static void
rotate(struct password *p, const char *text)
{
	scratch_write("f", 0600, text);
	password_refresh(p);
}

/* The texts differ in length, because an inode and a time may recur. */
TEST(a_rotated_password_keeps_the_last_one_that_was_accepted)
{
	struct password p = { 0 }, copy;

	assert_int_equal(password_open(&p, "f", &why), -1);
	scratch_write("f", 0600, "a");
	assert_int_equal(password_open(&p, "f", &why), 0);
	assert_passwords(&p, 1, "a", "");
	p.accepted = true;
	rotate(&p, "a\n");
	assert_passwords(&p, 1, "a", "");
	rotate(&p, "");
	assert_passwords(&p, 1, "a", "");
	rotate(&p, "bbb");
	assert_passwords(&p, 2, "bbb", "a");
	rotate(&p, "cccc");
	assert_passwords(&p, 3, "cccc", "a");
	assert_false(stamp_refresh(&(struct stamp){ 0 }, "none"));
	assert_false(stamp_refresh(&p.stamp, "f"));
	p.accepted = true;
	password_copy(&copy, "./f", &p);
	password_close(&p);
	assert_null(p.current);
	assert_string_equal(copy.path, "./f");
	assert_passwords(&copy, 3, "cccc", "a");
	rotate(&copy, "ddddd");
	assert_passwords(&copy, 4, "ddddd", "cccc");
	password_close(&copy);
}

TEST(a_password_from_a_descriptor_is_read_only_once)
{
	struct password p = { 0 };
	char path[32];
	int fd;

	scratch_write("f", 0600, "a");
	fd = open("f", O_WRONLY | O_APPEND);
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	assert_int_equal(password_open(&p, path, &why), 0);
	assert_false(p.rereadable);
	assert_int_equal(write(fd, "b", 1), 1);
	password_refresh(&p);
	assert_passwords(&p, 1, "a", "");
	password_close(&p);
	close(fd);
}

TEST(pipes_and_descriptors_are_streams_and_have_no_stamp)
{
	static const char *const streams[] = { "pipe", "/dev/fd/99",
		"/dev/stdin", "/proc/self/fd/99" };
	struct stamp stamp = { 0 };

	assert_int_equal(mkfifo("pipe", 0600), 0);
	scratch_write("f", 0600, "a");
	for (size_t i = 0; i < COUNT(streams); i++) {
		assert_true(stamp_is_stream(streams[i]));
		assert_false(stamp_refresh(&stamp, streams[i]));
	}
	assert_false(stamp_is_stream("f"));
	assert_false(stamp_is_stream("none"));
	assert_false(stamp_is_stream("/dev/fdx"));
	assert_false(stamp_is_stream("/proc/self/comm"));
	assert_false(stamp_refresh(&stamp, "."));
}

TEST(a_stamp_has_the_identity_the_size_and_the_time_of_the_last_change)
{
	const struct timespec long_ago[2] = { { .tv_sec = 1 },
		{ .tv_sec = 1 } };
	struct stamp stamp = { 0 };
	struct stat st;

	scratch_write("f", 0600, "abc");
	assert_int_equal(utimensat(AT_FDCWD, "f", long_ago, 0), 0);
	assert_int_equal(symlink("f", "link"), 0);
	assert_true(stamp_refresh(&stamp, "link"));
	assert_false(stamp_refresh(&stamp, "f"));
	assert_int_equal(stat("f", &st), 0);
	assert_true(stamp.device == st.st_dev && stamp.inode == st.st_ino);
	assert_int_equal(stamp.size, 3);
	assert_int_equal(stamp.changed_ns / 1000000000, st.st_ctim.tv_sec);
	assert_int_equal(stamp.changed_ns % 1000000000, st.st_ctim.tv_nsec);
	stamp.changed_ns--;
	assert_true(stamp_refresh(&stamp, "f"));
}

static int slow_pipe[2];

static void
finish_writing(int number)
{
	(void)number;
	(void)!write(slow_pipe[1], "rest", 4);
	close(slow_pipe[1]);
}

TEST(a_pipe_fills_the_buffer_in_spite_of_a_signal)
{
	const struct sigaction action = { .sa_handler = finish_writing };
	const struct itimerval soon = { .it_value.tv_usec = 10000 };
	char text[16];

	assert_int_equal(pipe(slow_pipe), 0);
	assert_int_equal(write(slow_pipe[1], "the ", 4), 4);
	assert_int_equal(sigaction(SIGALRM, &action, NULL), 0);
	assert_int_equal(setitimer(ITIMER_REAL, &soon, NULL), 0);
	assert_int_equal(
	    secret_read_config(slow_pipe[0], "f", text, 7, &why), 7);
	assert_memory_equal(text, "the res", 7);
	close(slow_pipe[0]);
}

static unsigned long mount_flags, root_flags;

int
fstatvfs(int fd, struct statvfs *mount)
{
	(void)fd;
	*mount = (struct statvfs){ .f_flag = mount_flags };
	return 0;
}

int
statvfs(const char *restrict path, struct statvfs *restrict mount)
{
	(void)path;
	*mount = (struct statvfs){ .f_flag = root_flags };
	return 0;
}

#define AT_SOURCE ": it is read-only here, so change the mode at its source"

TEST(a_read_only_mount_other_than_the_root_excuses_a_mode)
{
	struct stat root, here;

	assert_int_equal(stat("/", &root), 0);
	mount_flags = ST_RDONLY;
	scratch_write("f", 0666, "pw");
	assert_string_equal(refusal_of("f", true), "");
	assert_string_equal(
	    refusal_of("f", false), "key 'f' " TO_OTHERS AT_SOURCE);
	scratch_write("f", 0664, "pw");
	assert_string_equal(refusal_of("f", false), "");
	scratch_write("f", 0600, "pw");
	if (geteuid() == 0 && chown("f", OTHER, OTHER) == 0)
		assert_string_equal(refusal_of("f", false), "");
	scratch_write("f", 0644, "pw");
	assert_int_equal(stat("f", &here), 0);
	root_flags = ST_RDONLY;
	assert_string_equal(refusal_of("f", false),
	    here.st_dev == root.st_dev ? "key 'f' " TO_OTHERS AT_SOURCE : "");
	mount_flags = root_flags = 0;
}

RUN_TESTS(.before_each = scratch_enter, .after_each = scratch_leave)
