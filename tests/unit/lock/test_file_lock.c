/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=backends sanitized limit=60 */
/* File locks: real flock(2), and holders that a simulated /proc reports. */
#include <sys/prctl.h>

#include "base/message.h"
#include "base/os/signal_names.h"
#include "lock/file/file_holder.h"
#include "lock/file/file_openers.h"
#include "lock/file/file_wait.h"

#include "lock/fake_host.h"

#define WRITES "FLOCK  ADVISORY  WRITE"
#define READS "FLOCK  ADVISORY  READ"
#define WAITS "-> "
#define JOB "d/job"
#define AGE_MS 400000 /* of each process */

static struct file_holder found[8];

static void
set_up(const char *name)
{
	fresh(&lock_file, 1);
	host_reset();
	snprintf(urls[0].directory, 8, "d");
	want.name = name;
	want.token = "web1";
}

static bool
is_free(const char *path, int how)
{
	int fd = file_wait_lock(path, how | LOCK_NB);

	return fd != -1 && close(fd) == 0;
}

static void
wait_until_readable(int fd)
{
	struct pollfd event = { .fd = fd, .events = POLLIN };

	assert_int_equal(wait_really(&event, 1, 30000), 1);
}

/* Fill "found" with the processes of the lock NAME, and return how many. */
static size_t
find(const char *name)
{
	struct file_names names;
	size_t count;
	struct file_holder *all;

	file_name_all(&names, "d", name);
	all = file_holder_find(&names, &count);
	assert_true(count <= COUNT(found));
	for (size_t i = 0; i < count; i++)
		found[i] = all[i];
	free(all);
	return count;
}

/* A process NAME (NULL: netflock) that has a lock of KIND on the file JOB. */
static void
add(pid_t pid, const char *name, const char *kind)
{
	host_add_process(
	    (struct host_process){ .pid = pid, .name = name, .file = JOB });
	host_add_lock(kind, pid, JOB);
}

/* Give JOB the attribute of PID, with "~" between its strings. */
static void
sign(pid_t pid, const char *strings)
{
	char value[256] = "";
	int fd = open(JOB, O_RDONLY | O_CREAT, 0600);
	size_t len = strlen(strings);

	for (size_t i = 0; i < len; i++)
		value[i] = strings[i] != '~' ? strings[i] : '\0';
	assert_int_equal(
	    fsetxattr(fd, PROC_PATH("user.netflock.%d", pid), value, len, 0),
	    0);
	close(fd);
}

#define SIGNATURE(token, rest) token "~999000~ann~web1~why~backup~5" rest

/* ------------------------------------------------------------------ */
/* Locking files */

TEST(a_file_is_created_and_locked_for_reading_if_that_is_possible)
{
	static const struct {
		int error, mode; /* -1: it fails */
	} rows[] = {
		{ .error = 0, .mode = O_RDONLY },
		{ .error = EINTR, .mode = O_RDONLY },
		{ .error = EBADF, .mode = O_RDWR },
		{ .error = EIO, .mode = O_RDWR },
		{ .error = ENOLCK, .mode = -1 },
	};
	struct stat st;
	int fd;

	set_up("job");
	for (size_t i = 0; i < COUNT(rows); i++) {
		host.flock_error = rows[i].error;
		fd = file_wait_lock(JOB, LOCK_EX | LOCK_NB);
		if (rows[i].mode == -1) {
			assert_true(fd == -1 && errno == rows[i].error);
			continue;
		}
		assert_int_equal(fcntl(fd, F_GETFL) & (O_ACCMODE | O_NONBLOCK),
		    rows[i].mode | O_NONBLOCK);
		assert_int_equal(fcntl(fd, F_GETFD), FD_CLOEXEC);
		assert_true(!is_free(JOB, LOCK_SH) && errno == EWOULDBLOCK);
		close(fd);
	}
	assert_true(stat(JOB, &st) == 0 && (st.st_mode & 0777) == 0666);

	host.replaces = true;
	fd = file_wait_lock(JOB, LOCK_EX);
	assert_true(file_wait_is_at(fd, JOB) && !is_free(JOB, LOCK_SH));
	assert_false(file_wait_is_at(fd, "d") || file_wait_is_at(fd, "none"));
	close(fd);
	assert_int_equal(chmod("d", 0500), 0);
	assert_true(is_free(JOB, LOCK_EX));
	assert_true(!is_free("d/new", LOCK_EX) && errno == EACCES);
}

TEST(both_files_of_a_name_are_locked_or_neither)
{
	struct file_names names;
	struct file_locks locks;
	int copy;

	set_up("50%");
	file_name_all(&names, "d", "50%");
	for (int i = 0; i < 2; i++) {
		int other = file_wait_lock(names.paths[i], LOCK_SH);

		assert_ptr_equal(
		    file_wait_lock_all(&names, LOCK_EX | LOCK_NB, &locks),
		    names.paths[i]);
		assert_true(errno == EWOULDBLOCK && locks.fds[0] == -1);
		assert_true(is_free(names.paths[!i], LOCK_EX));
		close(other);
	}
	assert_null(file_wait_lock_all(&names, LOCK_EX | LOCK_NB, &locks));
	assert_false(is_free("d/50%", LOCK_SH) || is_free("d/50%25", LOCK_SH));
	copy = dup(locks.fds[1]);
	file_wait_unlock(&locks);
	assert_true(is_free("d/50%", LOCK_EX) && is_free("d/50%25", LOCK_EX));
	close(copy);

	/* A literal file that is not there and cannot be made excludes nobody.
	 */
	assert_int_equal(chmod("d/50%", 0), 0);
	assert_ptr_equal(
	    file_wait_lock_all(&names, LOCK_EX, &locks), names.paths[1]);
	assert_int_equal(errno, EACCES);
	assert_true(unlink("d/50%") == 0 && chmod("d", 0500) == 0);
	assert_null(file_wait_lock_all(&names, LOCK_EX, &locks));
	assert_true(locks.fds[0] != -1 && locks.fds[1] == -1);
	file_wait_unlock(&locks);
}

TEST(a_waiter_gets_the_lock_when_either_file_is_released)
{
	static const char *const files[] = { "d/50%25", "d/50%" };
	struct pollfd fds[LOCK_WATCH_MAX];
	int64_t wake_at;

	for (int i = 0; i < 2; i++) {
		int other;

		set_up("50%");
		other = file_wait_lock(files[i], LOCK_EX);
		want.limit = i;
		open_lock();
		assert_run(LOCK_TRY, RESULT_BUSY);
		assert_true(out.reached && out.connected && out.subscribed);
		assert_int_equal(lock_watch(lock, fds, &wake_at), 0);
		assert_run(LOCK_QUEUE, RESULT_WAITING);
		assert_int_equal(out.ask_again, AT(10000));
		assert_int_equal(lock_watch(lock, fds, &wake_at), 1);
		assert_int_equal(fds[0].events, POLLIN);
		close(other);
		wait_until_readable(fds[0].fd);
		assert_run(LOCK_QUEUE, RESULT_WAITING);
		assert_run(LOCK_HEAR, RESULT_GRANTED);
		assert_run(LOCK_RENEW, RESULT_OK);
		assert_true(
		    lock->lease_end == DEADLINE_NEVER && lock->fence == -1);
		assert_true(host.attributes[0].inode != 0 &&
			    host.attributes[1].inode != 0);
		assert_false(
		    is_free(files[0], LOCK_EX) || is_free(files[1], LOCK_EX));
		assert_int_equal(is_free(files[i], LOCK_SH), want.limit == 0);

		assert_int_equal(unlink(files[i]), 0);
		assert_run(LOCK_RELEASE, RESULT_LOST);
		assert_failure(
		    &out.failure, "76: its file was deleted or replaced");
		assert_true(is_free(files[!i], LOCK_EX));
		assert_true(host.attributes[0].inode == 0 &&
			    host.attributes[1].inode == 0);
	}
}

/* A waiter for JOB whose thread has ended, after DAMAGE took its directory. */
static void
wait_for_job(bool damage)
{
	struct pollfd fds[LOCK_WATCH_MAX];
	int64_t wake_at;
	int other;

	set_up("job");
	other = file_wait_lock(JOB, LOCK_EX);
	open_lock();
	assert_run(LOCK_QUEUE, RESULT_WAITING);
	assert_int_equal(lock_watch(lock, fds, &wake_at), 1);
	if (damage)
		assert_int_equal(rename("d", "e"), 0);
	close(other);
	wait_until_readable(fds[0].fd);
}

TEST(a_waiter_that_gives_up_or_fails_keeps_nothing)
{
	wait_for_job(false);
	assert_run(LOCK_LEAVE, RESULT_OK);
	assert_true(is_free(JOB, LOCK_EX));
	assert_run(LOCK_TRY, RESULT_OK);
	assert_int_equal(close_fixture(NULL), 0);
	assert_true(is_free(JOB, LOCK_EX));
	assert_int_equal(file_wait_end(NULL).fds[0], -1);

	wait_for_job(true);
	assert_run(LOCK_HEAR, RESULT_RETRY);
	assert_run(LOCK_QUEUE, RESULT_FAILED);
	assert_failure(&out.failure,
	    "78: cannot lock 'd/job': there is no such directory");
	assert_false(out.reached);
}

TEST(an_error_has_the_status_of_its_cause)
{
	static const struct {
		int error, status;
	} rows[] = { { .error = ENOLCK, .status = STATUS_OS },
		{ .error = ENOMEM, .status = STATUS_OS },
		{ .error = EMFILE, .status = STATUS_OS },
		{ .error = ENFILE, .status = STATUS_OS },
		{ .error = EACCES, .status = STATUS_REFUSED },
		{ .error = EPERM, .status = STATUS_REFUSED },
		{ .error = EROFS, .status = STATUS_REFUSED },
		{ .error = ENAMETOOLONG, .status = STATUS_CONFIG } };
	char text[128];

	for (size_t i = 0; i < COUNT(rows); i++) {
		assert_int_equal(
		    file_name_refuse("read", "f", rows[i].error, &why),
		    RESULT_FAILED);
		snprintf(text, sizeof(text), "%d: cannot read 'f': %s",
		    rows[i].status, strerror(rows[i].error));
		assert_failure(&why, text);
	}
}

TEST(a_path_as_a_name_and_a_network_file_system_have_warnings)
{
	static const struct {
		uint32_t type;
		bool emulated, remote;
	} rows[] = {
		{ .type = 0xef53 },				      /* ext4 */
		{ .type = 0x6969, .emulated = true, .remote = true }, /* NFS */
		{ .type = 0x517b, .emulated = true, .remote = true }, /* SMB */
		{ .type = 0xff534d42, .emulated = true, .remote = true },
		{ .type = 0xfe534d42, .emulated = true, .remote = true },
		{ .type = 0x00c36400, .remote = true }, /* Ceph */
	};

	set_up("a/b");
	open_lock();
	message_level(MESSAGE_VERBOSE);
	for (size_t i = 0; i < COUNT(rows); i++) {
		host.file_system = rows[i].type;
		assert_int_equal(file_wait_is_emulated("d"), rows[i].emulated);
		assert_int_equal(
		    lock_file.warning(lock) != NULL, rows[i].remote);
		assert_false(file_wait_is_remote("none"));
	}
	assert_string_equal(lock_file.warning(lock),
	    "its file is on a network file system, which all hosts must mount "
	    "with locking");
	message_level(MESSAGE_NORMAL);
	assert_null(lock_file.warning(lock));
	lock->want.name = "/run/a";
	assert_string_equal(lock_file.warning(lock),
	    "this NAME is a path, but that file is not the one that is locked: "
	    "put the directory into --url");
}

/* ------------------------------------------------------------------ */
/* Finding holders */

TEST(a_holder_writes_beside_the_file_who_it_is)
{
	static const struct owner ann = { .user = "ann",
		.host = "web1",
		.command = "backup",
		.reason = "why" };
	char name[PROC_NAME_SIZE];

	for (int limit = 0; limit <= 1; limit++) {
		set_up("job");
		add(getpid(), NULL, WRITES);
		sign(ANN, "killed");
		host.attributes[1] = host.attributes[0];
		snprintf(host.attributes[1].name, 16, "user.other");
		want.owner = &ann;
		want.limit = limit;
		want.replace_at = 77;
		open_lock();
		assert_int_equal(prctl(PR_SET_NAME, "nf"), 0);
		assert_run(LOCK_TRY, RESULT_OK);
		assert_int_equal(prctl(PR_GET_NAME, name), 0);
		assert_string_equal(name, "netflock");
		assert_int_equal(
		    getxattr(JOB, "user.netflock.5000001", name, 16) == -1,
		    limit);
		assert_int_equal(getxattr(JOB, "user.other", name, 16), 6);
		advance_to(30);
		lock_name_survivors(
		    lock, &(struct lock_survivors){ .names = "7 (sleep)" });
		assert_int_equal(find("job"), 1);
		assert_string_equal(found->token, "web1");
		assert_string_equal(found->owner.user, "ann");
		assert_string_equal(found->owner.host, "web1");
		assert_string_equal(found->owner.reason, "why");
		assert_string_equal(found->owner.command, "backup");
		assert_string_equal(found->survivors, "7 (sleep)");
		assert_true(found->for_ms == 30 && found->replace_at == 77);
		assert_true(found->shared == !limit && found->keeper == 0);
		assert_true(found->ours && !found->gone && !found->runs_us);
	}
}

TEST(the_longest_signature_is_not_cut)
{
	static struct owner owner;
	static char token[TOKEN_ROOM];
	struct lock_survivors survivors = { .names = "" };

	set_up("job");
	add(getpid(), NULL, WRITES);
	memset(owner.user, 'u', sizeof(owner.user) - 1);
	memset(owner.host, 'h', sizeof(owner.host) - 1);
	memset(owner.command, 'c', sizeof(owner.command) - 1);
	memset(owner.reason, 'r', sizeof(owner.reason) - 1);
	want.token = memset(token, 't', sizeof(token) - 1);
	want.owner = &owner;
	want.limit = 0;
	open_lock();
	assert_run(LOCK_TRY, RESULT_OK);
	memset(survivors.names, 's', sizeof(survivors.names) - 1);
	memset(survivors.cure, 'c', sizeof(survivors.cure) - 1);
	lock_name_survivors(lock, &survivors);
	assert_true(find("job") == 1 && found->shared);
	assert_string_equal(found->token, token);
	assert_string_equal(found->owner.command, owner.command);
	assert_string_equal(found->survivors, survivors.names);
	assert_string_equal(found->cure, survivors.cure);
}

TEST(the_list_of_locks_names_each_holder_and_waiter_of_the_file_once)
{
	set_up("job");
	for (int i = 0; i < 300; i++)
		host_add_lock(WRITES, 1, "d/other");
	add(ANN, "flock", READS);
	host_add_lock(READS, ANN, JOB);
	host_add_lock(WAITS WRITES, ANN, JOB);
	host_add_lock("POSIX  ADVISORY  WRITE", EVE, JOB);
	host_add_lock(WRITES, BOB, JOB);
	host_append("proc/locks", "3: FLOCK  ADVISORY  WRITE 9\n");
	sign(ANN, "a");
	assert_int_equal(find("job"), 3);
	assert_true(found[0].shared && !found[0].waits && !found[0].ours);
	assert_true(found[1].waits && !found[1].shared && !found[1].gone);
	assert_string_equal(found[0].token, "a");
	assert_string_equal(found[1].token, "5000001");
	assert_string_equal(found[1].owner.user, "uid7");
	assert_string_equal(found[1].owner.command, "flock");
	assert_true(
	    found[1].for_ms == AGE_MS && found[1].owner.host[0] != '\0');
	assert_true(
	    found[2].pid == BOB && found[2].gone && found[2].for_ms == -1);
	assert_string_equal(found[2].owner.user, "somebody");

	host_add_process((struct host_process){ .pid = BOB });
	assert_true(find("job") == 3 && found[2].gone && !found[2].ours);
	host_add_lock(WRITES, EVE, "d/50%");
	host_add_process((struct host_process){ .pid = EVE, .hidden = true });
	assert_true(find("50%") == 1 && found->ours);
}

TEST(the_device_in_the_list_of_locks_is_that_of_the_mount)
{
	struct stat st;
	int next_fd;

	set_up("job");
	add(ANN, NULL, WRITES);
	assert_int_equal(stat(JOB, &st), 0);
	host_append("proc/locks", "3: " WRITES " %d abc:1f:%llu 0 EOF\n", BOB,
	    (unsigned long long)st.st_ino);
	assert_true(find("job") == 1 && found->pid == ANN);

	assert_true(mkdir("proc/self", 0700) == 0 &&
		    mkdir(PROC_PATH("proc/%d", getpid()), 0700) == 0 &&
		    mkdir(PROC_PATH("proc/%d/fdinfo", getpid()), 0700) == 0);
	next_fd = open(".", O_RDONLY);
	close(next_fd);
	host_append(PROC_PATH("proc/%d/fdinfo/%d", getpid(), next_fd),
	    "pos:\t0\nmnt_id:\t25\n");
	host_append("proc/self/mountinfo", "25 1 2748:31 / /\n");
	assert_true(find("job") == 1 && found->pid == BOB);
	assert_int_equal(unlink("proc/self/mountinfo"), 0);
	host_append(
	    "proc/self/mountinfo", "250 25 1:1 / /\n25 1 2748:31 / /\n");
	assert_true(find("job") == 1 && found->pid == BOB);
}

TEST(a_keeper_holds_the_lock_of_a_call_that_has_returned)
{
	static const struct {
		struct host_process keeper;
		bool listed, keeps;
	} rows[] = {
		{ .keeper = { .pid = BOB, .name = "lock-keeper", .file = JOB },
		    .keeps = true },
		{ .keeper = { .pid = BOB, .name = "lock-keeper", .file = JOB },
		    .listed = true,
		    .keeps = true },
		{ .keeper = { .pid = BOB, .name = "lock-keeper" } },
		{ .keeper = { .pid = BOB, .name = "sleep", .file = JOB },
		    .listed = true },
	};
	struct operator_removal r = { .name = "job", .id = "5000001" };

	for (size_t i = 0; i < COUNT(rows); i++) {
		bool keeps = rows[i].keeps;

		set_up("job");
		host_add_process(rows[i].keeper);
		sign(ANN, SIGNATURE("a", "~7 (sleep)~5000002~1"));
		if (rows[i].listed)
			host_add_lock(WRITES, ANN, JOB);
		assert_int_equal(find("job"), keeps || rows[i].listed);
		if (!keeps && !rows[i].listed)
			continue;
		assert_true(found->ours == keeps && found->gone == !keeps);
		assert_int_equal(found->keeper, keeps ? BOB : 0);
		open_operator();
		assert_int_equal(operator_reset(&admin, &r, &why),
		    keeps ? RESULT_OK : RESULT_BUSY);
		assert_int_equal(host.signalled, keeps ? BOB : 0);
	}
	assert_failure(&why,
	    "69: held by ann@web1 pid 5000001 (exited; its children have the "
	    "lock), which is not netflock: stop it yourself");
}

/* Without a list of locks, ANN has JOB open, and has signed it so. */
static void
set_up_gvisor(const char *signature, struct host_process opener)
{
	set_up("job");
	host.gvisor = true;
	assert_int_equal(unlink("proc/locks"), 0);
	host_add_process((struct host_process){ .pid = ANN, .file = JOB });
	host_add_process((struct host_process){ .pid = getpid(), .file = JOB });
	host_add_process(opener);
	sign(ANN, signature);
}

TEST(in_gvisor_the_processes_that_have_the_file_open_stand_in)
{
	static const struct {
		struct host_process opener;
		bool shared, counts, waits;
	} rows[] = {
		{ .opener = { .pid = BOB, .name = "sh", .file = JOB },
		    .counts = true,
		    .waits = true },
		{ .opener = { .pid = BOB,
		      .name = "sh",
		      .file = JOB,
		      .threads = 2 },
		    .shared = true,
		    .counts = true },
		{ .opener = { .pid = BOB, .file = JOB },
		    .shared = true,
		    .counts = true },
		{ .opener = { .pid = BOB, .file = JOB, .threads = 2 },
		    .shared = true,
		    .counts = true,
		    .waits = true },
		{ .opener = { .pid = BOB, .parent = ANN, .file = JOB } },
		{ .opener = { .pid = BOB,
		      .name = "lock-keeper",
		      .file = JOB } },
		{ .opener = { .pid = BOB, .name = "sh" } },
		{ .opener = { .pid = EVE, .hidden = true } },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		set_up_gvisor(rows[i].shared ? SIGNATURE("a", "~~0~0")
					     : SIGNATURE("a", "~~5000002~1"),
		    rows[i].opener);
		assert_int_equal(find("job"), 1 + rows[i].counts);
		assert_true(found[0].pid == ANN && !found[0].waits);
		assert_true(!rows[i].counts || found[1].waits == rows[i].waits);
		assert_int_equal(
		    file_openers_can_find_holders(), !rows[i].opener.hidden);
	}
	set_up_gvisor("a", rows[0].opener);
	sign(EVE, "killed");
	host.gvisor = false;
	assert_int_equal(find("job"), 1);
	open_operator();
	assert_true(begins(inspect(), "78: cannot read '/proc/locks': "));
	assert_int_equal(list(NULL), RESULT_FAILED);
}

TEST(a_busy_lock_names_its_first_holder_or_the_one_that_runs_us)
{
	int other;

	set_up("job");
	other = file_wait_lock(JOB, LOCK_SH);
	open_lock();
	add(EVE, NULL, WAITS WRITES);
	host_add_lock(READS, EVE + 1, JOB);
	assert_run(LOCK_TRY, RESULT_BUSY);
	assert_true(!out.holder.known && out.holder.state == SNAPSHOT_HELD);
	assert_true(out.holder.ends_ms == -1 && out.holder.learned == AT(0));
	add(ANN, NULL, READS);
	add(BOB, NULL, READS);
	sign(ANN, SIGNATURE("a", "~7 (sleep)"));
	assert_run(LOCK_TRY, RESULT_BUSY);
	assert_string_equal(out.holder.owner.pid, "5000001");
	assert_string_equal(out.holder.survivors, "7 (sleep)");
	assert_true(out.holder.known && out.holder.also == 1);
	assert_int_equal(out.holder.since_ms, 1000);

	/* The first process of a container has no parent. */
	if (getppid() > 0) {
		add(getppid(), NULL, READS);
		add(EVE + 2, NULL, READS);
		assert_run(LOCK_TRY, RESULT_FAILED);
		assert_true(out.nested && out.holder.also == 3);
		assert_int_equal(
		    strtol(out.holder.owner.pid, NULL, 10), getppid());
	}
	close(other);
}

/* ------------------------------------------------------------------ */
/* Operators */

TEST(status_shows_holders_waiters_and_the_file)
{
	struct snapshot in;

	set_up("job");
	open_operator();
	assert_string_equal(inspect(), "file d/job");
	add(ANN, NULL, WRITES);
	sign(ANN, SIGNATURE("a", "~7 (sleep)"));
	add(BOB, "flock", WAITS READS);
	add(EVE, "flock", WAITS WRITES);
	assert_string_equal(inspect(), "holder token=a id=5000001 user=ann "
				       "command=backup held=1000 limit=1 "
				       "live endless; waiter token=5000002 "
				       "user=uid7 waiting=400000 limit=0; "
				       "waiter token=5000003 user=uid7 "
				       "waiting=400000 limit=1; file d/job");

	host_add_lock(READS, BOB, JOB);
	add(EVE + 1, NULL, READS);
	if (getppid() > 0)
		add(getppid(), NULL, READS);
	assert_int_equal(
	    operator_inspect(&admin, "job", 0, &in, &why), RESULT_OK);
	assert_string_equal(in.holders[0].survivors.at, "7 (sleep)");
	assert_true(in.holders[0].replace_at == 5 && in.holders[1].limit == 0);
	for (size_t i = 0; i < in.holder_count; i++) {
		assert_int_equal(in.holders[i].foreign, i == 1);
		assert_int_equal(in.holders[i].anonymous, i >= 2);
		assert_int_equal(in.holders[i].ancestor, i == 3);
	}
	snapshot_free(&in);
	assert_int_equal(
	    operator_inspect(&admin, "50%", 0, &in, &why), RESULT_OK);
	assert_string_equal(in.locations[0].address.at, "d/50%");
	snapshot_free(&in);
}

TEST(a_lock_that_cannot_be_examined_is_not_called_free)
{
	set_up("job");
	open_operator();
	assert_int_equal(chmod("d", 0), 0);
	assert_true(begins(inspect(), "77: cannot examine 'd/job': "));
	assert_int_equal(rmdir("d"), 0);
	assert_string_equal(inspect(),
	    "78: cannot examine 'd/job': there is no such directory");
	assert_int_equal(list(NULL), RESULT_FAILED);
	assert_failure(&why, "78: cannot read 'd': there is no such directory");
}

TEST(a_search_lists_each_held_lock_once_until_it_is_told_to_stop)
{
	set_up("job");
	open_operator();
	host_append("d/free", "%s", "");
	host_add_lock(WRITES, ANN, "d/50%");
	host_add_lock(WRITES, ANN, "d/50%25");
	assert_int_equal(list(NULL), RESULT_OK);
	assert_string_equal(text_string(&visited), "50% ");
	host_add_lock(WRITES, ANN, "d/a");
	host_add_lock(WRITES, ANN, "d/stop");
	host_add_lock(WRITES, ANN, "d/z");
	assert_int_equal(list(NULL), RESULT_OK);
	assert_string_equal(strstr(text_string(&visited), "stop"), "stop ");
}

TEST(a_reset_signals_only_the_netflock_that_it_names)
{
	static const struct {
		const char *id, *failure;
		bool now, dry;
		int error, count;
		enum result result;
	} rows[] = {
		{ .id = "5000001", .count = 1 },
		{ .id = "5000001", .error = ESRCH, .count = 1 },
		{ .id = "5000001", .dry = true },
		{ .id = "5000003" },
		{ .id = "5000001",
		    .error = EPERM,
		    .result = RESULT_BUSY,
		    .failure = "77: cannot signal ann@web1 pid 5000001: " },
		{ .id = "5000001",
		    .now = true,
		    .result = RESULT_FAILED,
		    .failure = "64: --now is not possible with --url file: the "
			       "lock is free when its command has ended" },
		{ .id = "5000002",
		    .dry = true,
		    .result = RESULT_BUSY,
		    .failure = "69: held by ann@web1 pid 5000002 (backup), "
			       "which is not netflock: stop it yourself" },
	};

	set_up("job");
	add(ANN, NULL, READS);
	add(BOB, "flock", READS);
	add(EVE, NULL, WAITS WRITES);
	sign(ANN, SIGNATURE("a", ""));
	sign(BOB, SIGNATURE("b", ""));
	open_operator();
	for (size_t i = 0; i < COUNT(rows); i++) {
		struct operator_removal r = { .name = "job",
			.id = rows[i].id,
			.now = rows[i].now,
			.dry = rows[i].dry };

		host.signalled = 0;
		host.signal_error = rows[i].error;
		assert_int_equal(
		    operator_reset(&admin, &r, &why), rows[i].result);
		assert_int_equal(r.count, rows[i].count);
		assert_int_equal(
		    host.signalled, r.count + rows[i].error > 0 ? ANN : 0);
		assert_true(rows[i].failure == NULL ||
			    begins(failure_text(&why), rows[i].failure));
	}
	assert_true(
	    host.signal == SIGTERM && host.signal_value == SIGNAL_RESET_VALUE);
}

RUN_TESTS(.before_all = host_begin, .after_all = host_end,
    .after_each = close_fixture)
