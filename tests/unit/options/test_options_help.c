/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=options sanitized limit=60 */
/* What the help lists, and which hints a mistaken call gets. */
#include "options/call.h"

#include <fcntl.h>

#include "cmd/print/version.h"
#include "options/hint.h"
#include "options/inner.h"

#define MESSAGES "quiet verbose log syslog help version"
#define CONNECTION                                                           \
	"url user password-file sentinel-password-file cacert cert key sni " \
	"insecure protocol connect-timeout io-timeout prefix"
#define CLIENT "config " CONNECTION " " MESSAGES " dump-options"
#define REQUEST                                                            \
	"nonblock if-waiting replace conflict-exit-code exclusive shared " \
	"slots with min-hold jitter poll wait reason ttl wait-replicas "   \
	"signal-expire "
#define COMMAND                                                              \
	"c schedule attempts grace rerun once-per if-unreachable fallback "  \
	"max-runtime wait-all kill-all scrub-env ready report keep-history " \
	"keep-summary keep-output close no-fork "
#define STOP "kill-after stop-timeout signal on-lost "

/* The long names of the options for which LIST is true, without dashes. */
static void
add_options(struct text *out, const enum options_id *list, bool in_file)
{
	for (enum options_id id = 0; id < OPTIONS_ROWS; id++) {
		const char *name = options_table_name(id);

		if (options_table_has(list, id) &&
		    (!in_file || options_table_in_file(id)))
			ADD_WORD(out, "%s", name + strspn(name, "-"));
	}
}

TEST(each_form_takes_the_options_of_its_page_of_the_manual)
{
	static const struct {
		const char *form, *options;
	} rows[] = {
		{ .form = "run",
		    .options = REQUEST COMMAND
		    "name unlock crontab as-cron loop pause resume " STOP
		    "token dry-run " CLIENT },
		{ .form = "netflock FD",
		    .options = REQUEST "name unlock " STOP "token " CLIENT },
		{ .form = "netflock --pause",
		    .options = "reason pause resume " CLIENT },
		{ .form = "netflock --crontab",
		    .options = REQUEST COMMAND "crontab as-cron loop " STOP
					       "dry-run " CLIENT },
		{ .form = "flock",
		    .options = "nonblock conflict-exit-code exclusive shared "
			       "wait unlock" },
		{ .form = "status",
		    .options = "json watch interval names all check max-age "
			       "prometheus match " CLIENT },
		{ .form = "reset",
		    .options = "wait reason signal-expire now waiters token "
			       "retire " CLIENT },
		{ .form = "reset-all",
		    .options = "wait reason signal-expire now waiters match "
			       "dry-run force " CLIENT },
		{ .form = "acquire",
		    .options = REQUEST STOP "pid fence token " CLIENT },
		{ .form = "renew", .options = "ttl wait-replicas add " CLIENT },
		{ .form = "release", .options = "signal-expire " CLIENT },
		{ .form = "held", .options = "fence " CLIENT },
		{ .form = "doctor",
		    .options =
			"ttl wait-replicas fallback json show-config " CLIENT },
		{ .form = "history",
		    .options = "json failed since output " CLIENT },
		{ .form = "help", .options = MESSAGES " dump-options" },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		struct text options = { 0 };

		assert_string_equal(forms[i].name, rows[i].form);
		add_options(&options, forms[i].options, false);
		assert_string_equal(options.data, rows[i].options);
		text_free(&options);
	}
	assert_null(forms[COUNT(rows)].name);
}

TEST(a_file_may_set_all_but_what_belongs_to_a_single_call)
{
	struct text keys = { 0 };

	add_options(&keys, NULL, true);
	assert_string_equal(keys.data,
	    "nonblock if-waiting conflict-exit-code exclusive shared slots "
	    "min-hold jitter poll wait reason ttl wait-replicas signal-expire "
	    "attempts grace once-per if-unreachable fallback max-runtime "
	    "wait-all kill-all scrub-env ready keep-history keep-summary "
	    "keep-output close flock-paths " STOP CONNECTION
	    " quiet verbose log syslog");
	text_free(&keys);
}

/* What the entry point of the parsed call prints, as a static string. */
static const char *
run_help(int *status)
{
	static char page[64 * 1024];
	int saved = dup(STDOUT_FILENO);
	int fd = open("page", O_RDWR | O_CREAT | O_TRUNC, 0600);
	ssize_t len;

	fflush(stdout);
	assert_int_equal(dup2(fd, STDOUT_FILENO), STDOUT_FILENO);
	*status = options_form(parsed)->main(parsed);
	fflush(stdout);
	dup2(saved, STDOUT_FILENO);
	close(saved);
	len = pread(fd, page, sizeof(page) - 1, 0);
	close(fd);
	page[len > 0 ? len : 0] = '\0';
	return page;
}

static const char *
page_of(const char *line)
{
	const char *page;
	int status;

	PARSE(.line = line);
	page = run_help(&status);
	assert_int_equal(status, 0);
	return page;
}

/*
 * The first word of each line; but all of a title, and the page of the manual.
 * An empty line is a "|".
 */
static void
add_outline(struct text *out, const char *page)
{
	for (int len; *page != '\0'; page += len + 1) {
		const char *word = page + strspn(page, " ");

		len = (int)strcspn(page, "\n");
		if (len == 0)
			ADD_WORD(out, "|");
		else if (strncmp(page, "The manual: man ", 16) == 0)
			ADD_WORD(out, "%.*s", len - 12, page + 12);
		else if (page[len - 1] == ':' &&
			 strncmp(page, "The ", 4) != 0 && page[0] != 'S')
			ADD_WORD(out, "%.*s", len, page);
		else
			ADD_WORD(
			    out, "%.*s", (int)strcspn(word, " ,=\n"), word);
	}
}

static void
describe_page(struct text *out)
{
	int status;

	add_outline(out, run_help(&status));
	if (status != 0)
		ADD_WORD(out, "status %d", status);
}

#define SHOWN_MESSAGES "| Messages: -q -v --log --syslog -h -V"
#define SHOWN_CLIENT(example)                                                \
	"| Example: " example " "                                            \
	"| Connection: --config -u --user --password-file "                  \
	"--sentinel-password-file --cacert --cert --key --sni --insecure "   \
	"--protocol --connect-timeout --io-timeout --prefix " SHOWN_MESSAGES \
	    SERVER
#define SERVER " | DUR The There | "
#define FAILURES "64 69 70 71 77 78 | "
#define RUN_HEAD "Usage: or: or: or: or: | Run The With With | "
#define RUN_EXIT "Exit 64 69 70 71 75 76 77 78 124 126 127 | "
#define SHOWN_REQUEST                                                        \
	"Acquiring the lock: -n --if-waiting --replace -E -x -s --slots "    \
	"--with --min-hold --jitter --poll | Waiting: -w --reason | The -t " \
	"--wait-replicas | Releasing the lock: --signal-expire | "
#define SHOWN_STOP "Stopping -k --stop-timeout --signal --on-lost | "
#define OVERVIEW                                                             \
	RUN_HEAD "The -u -n -w -E --schedule --attempts --slots -T -t -v | " \
		 "Subcommands status reset reset-all acquire renew release " \
		 "held doctor history help" SERVER RUN_EXIT                  \
		 "Example: # # netflock | man netflock"
#define HELP_PAGE                                              \
	"Usage: | Explain | Example: netflock " SHOWN_MESSAGES \
	" | Exit status: 0 64 71 | man netflock"

CALLS_TEST(each_page_has_its_groups_options_and_statuses_in_order,
    describe_page, { .line = "--help", .result = OVERVIEW },
    { .line = "help", .result = OVERVIEW },
    { .line = "--help nightly backup", .result = OVERVIEW },
    { .line = "-V -h --dump-options", .result = OVERVIEW },
    { .line = "help run",
	.result = RUN_HEAD SHOWN_REQUEST
	"Running the command: -c --schedule --attempts --grace "
	"--rerun --once-per --if-unreachable --fallback -T "
	"--wait-all --kill-all --scrub-env --ready --report "
	"--keep-history --keep-summary --keep-output -o | Locking "
	"a descriptor: --name --unlock | Running a crontab: "
	"--crontab --as-cron --loop --dry-run | Pausing scheduled "
	"jobs: --pause --resume | " SHOWN_STOP
	"Which holder: --token " SHOWN_CLIENT("# # netflock") RUN_EXIT
	"man netflock" },
    { .line = "help pause",
	.result = "Usage: or: | Pause NAME | The --pause --resume "
		  "--reason -u -h" SERVER "Exit status: 0 1 " FAILURES
		  "Example: netflock | man netflock" },
    { .line = "help crontab",
	.result = "Usage: or: | Run Call crontab. job | The "
		  "--crontab --as-cron --loop --dry-run --rerun "
		  "--grace --attempts --keep-output -u -v -h" SERVER
		  "Exit status: 0 1 " FAILURES
		  "Example: netflock | man netflock-crontab" },
    { .line = "status -h",
	.result = "Usage: | Show With | Output: --json | Inspecting "
		  "locks: --watch --interval --names | Checking jobs: "
		  "--all --check --max-age --prometheus | Which locks: "
		  "--match " SHOWN_CLIENT(
		      "netflock") "Exit status: 0 1 " FAILURES
				  "man netflock-status" },
    { .line = "help reset",
	.result = "Usage: | Take The when | Waiting: -w --reason | "
		  "Releasing the lock: --signal-expire | Resetting "
		  "locks: --now --waiters | Retiring jobs: "
		  "--retire | Which holder: --token " SHOWN_CLIENT(
		      "netflock") "Exit status: 0 1 64 69 70 71 75 77 78 | "
				  "man netflock-status" },
    { .line = "help acquire",
	.result = "Usage: | Acquire Give and for | " SHOWN_REQUEST SHOWN_STOP
		  "Keeping the lock for a script: --pid | Fence number: "
		  "--fence | Which holder: --token " SHOWN_CLIENT(
		      "token") "Exit status: 0 64 69 70 71 75 76 77 78 | "
			       "man netflock-scripts" },
    { .line = "help renew",
	.result = "Usage: | Extend | The -t --wait-replicas | "
		  "Extending the lease: --add " SHOWN_CLIENT(
		      "netflock") "Exit status: 0 1 " FAILURES
				  "man netflock-scripts" },
    { .line = "help doctor",
	.result = "Usage: | Check | The -t --wait-replicas | "
		  "Output: --json | Examining: --fallback "
		  "--show-config " SHOWN_CLIENT(
		      "netflock") "Exit status: 0 1 64 70 71 78 | "
				  "man netflock-doctor" },
    { .line = "help history",
	.result = "Usage: | Show | Output: --json | Which runs: "
		  "--failed --since --output " SHOWN_CLIENT(
		      "netflock") "Exit status: 0 " FAILURES
				  "man netflock-status" },
    { .line = "help help", .result = HELP_PAGE },
    { .line = "help --help", .result = HELP_PAGE },
    { .line = "help -h", .result = HELP_PAGE })

CALLS_TEST(an_option_is_explained_once_for_each_meaning, describe_page,
    { .line = "help -w",
	.result = "In run: -w In reset: -w In reset-all: -w In "
		  "acquire: -w | DUR | man netflock" },
    { .line = "help -e", .result = "In run|acquire: -x | man netflock" },
    { .line = "help slots",
	.result = "In run|acquire: --slots | man netflock" },
    { .line = "help json",
	.result = "In status|doctor|history: --json | man "
		  "netflock-status" },
    { .line = "help --add",
	.result = "In renew: --add | DUR | man netflock-scripts" },
    { .line = "help pid",
	.result = "In acquire: --pid | Example: token | man "
		  "netflock-scripts" },
    { .line = "help schedule",
	.result = "In run: --schedule | CRON netflock | Example: # "
		  "# netflock | man netflock" },
    { .line = "help -u",
	.result = "In "
		  "run|status|reset|reset-all|acquire|renew|"
		  "release|held|doctor|history: -u | The "
		  "There | man netflock.conf" })

#define UNKNOWN "unknown subcommand "
#define H_IS_HELP \
	"-h prints this help; to name a server, use --url redis://HOST:PORT"

CALLS_TEST(an_unknown_topic_is_refused_with_the_nearest_one, describe_page,
    { .line = "help -q stauts",
	.result = "status 64",
	.said = UNKNOWN "'stauts' (did you mean 'status'?)" },
    { .line = "help list",
	.result = "status 64",
	.said = UNKNOWN "'list' (did you mean 'status'?)" },
    { .line = "help jiter",
	.result = "status 64",
	.said = UNKNOWN "'jiter' (did you mean '--jitter'?)" },
    { .line = "help expire",
	.result = "status 64",
	.said = UNKNOWN "'expire' (did you mean '--ttl'?)" },
    { .line = "help flock-paths",
	.result = "status 64",
	.said = UNKNOWN "'flock-paths'" },
    { .line = "help zzz", .result = "status 64", .said = UNKNOWN "'zzz'" },
    { .line = "help --jiter",
	.usage_error = "unknown option '--jiter' (did you mean '--jitter'?)" },
    { .line = "help --expire",
	.usage_error = "unknown option '--expire' (did you mean '--ttl'?)" },
    { .line = "help -z", .usage_error = "unknown option '-z'" },
    { .line = "help --dump-option",
	.usage_error = "unknown option '--dump-option'" },
    { .line = "help --jitter=1",
	.usage_error = "'help' takes no option '--jitter', see netflock "
		       "help help" },
    { .line = "help --now x",
	.usage_error = "'help' takes no option '--now', see netflock help "
		       "help" })

static void
describe_nothing_of_page(struct text *out)
{
	int status;

	(void)out;
	(void)run_help(&status);
	assert_int_equal(status, 0);
}

CALLS_TEST(on_a_terminal_h_before_a_host_is_explained, describe_nothing_of_page,
    { .terminal = true, .line = "-h db1", .said = H_IS_HELP },
    { .terminal = true, .line = "-v -h db1 status", .said = H_IS_HELP },
    { .line = "-h db1" }, { .terminal = true, .line = "-h" },
    { .terminal = true, .line = "-h -v" },
    { .terminal = true, .line = "-h all" },
    { .terminal = true, .line = "-h ttl" },
    { .terminal = true, .line = "--help db1" },
    { .terminal = true, .line = "--version a -h db1" })

static void
assert_has(const char *page, const char *text)
{
	if (strstr(page, text) == NULL)
		fail_msg("%s\nlacks: %s", page, text);
}

static const struct {
	const char *line, *text;
} excerpts[] = {
	{ .line = "help",
	    .text = "COMMAND [ARG]...\n   or: netflock [run] "
		    "[OPTION]... NAME -c 'SHELL COMMAND'\n" },
	{ .line = "help",
	    .text = "\n  reset-all  Take all locks away, or those that "
		    "match a pattern.\n" },
	{ .line = "help",
	    .text = "\nExit status: that of COMMAND, or\n   64  the "
		    "command line is wrong\n" },
	{ .line = "help",
	    .text = "\n  -w, --wait, --timeout=DUR   max. wait "
		    "(default: for ever; --schedule: --grace)\n" },
	{ .line = "help crontab",
	    .text = "\n      --dry-run               check FILE and "
		    "list its jobs, without a server\n" },
	{ .line = "help",
	    .text =
		"\n   69  the server cannot be reached, or cannot be used now"
		"\n   70  an internal error, or a process of netflock was "
		"killed"
		"\n   71  out of system resources (processes, memory, files)"
		"\n   75  busy: the lock was not acquired (-E changes it; "
		"flock has 1)"
		"\n   76  the lock was lost, or may have been lost"
		"\n   77  the password, a permission or a certificate was "
		"refused"
		"\n   78  the URL is missing, a setting is wrong, or a key "
		"is not a lock"
		"\n  124  COMMAND was stopped by --max-runtime"
		"\n  126  COMMAND cannot be executed"
		"\n  127  COMMAND was not found\n" },
	{ .line = "help",
	    .text = "\nDUR is a duration: 500ms, 30s, 5m, 1h30m, 2d, 1w, or a "
		    "number of seconds.\nThe server is the first of: --url, "
		    "$NETFLOCK_URL, url in netflock.conf.\n"
		    "There is no default.\n" },
	{ .line = "help held",
	    .text = "Usage: netflock held [OPTION]... NAME TOKEN\n" },
	{ .line = "help held",
	    .text = "\n    0  this token holds the lock\n    1  this "
		    "token does not hold the lock\n" },
	{ .line = "help held",
	    .text = "\nExample:\n  netflock held import \"$token\" || "
		    "exit\n" },
	{ .line = "help held",
	    .text = "\n      --fence                 print the fence "
		    "number\n" },
	{ .line = "help run",
	    .text = " the lease, renewed automatically (default: 30s)\n" },
	{ .line = "help acquire",
	    .text = " how long it is held (with --pid, default: 30s)\n" },
	{ .line = "help acquire",
	    .text = " the token, instead of a random one\n" },
	{ .line = "help renew",
	    .text = " the new lease; without it, as long as before\n" },
	{ .line = "help reset",
	    .text = " take it from the holder with this token only\n" },
	{ .line = "help --crontab",
	    .text = "\nThe manual: man netflock-crontab\n" },
	{ .line = "help ttl", .text = "\nIn acquire:\n" },
	{ .line = "help reset",
	    .text = "\n   75  a lock was still held when --wait "
		    "expired\n" },
	{ .line = "help all",
	    .text = "\n\nnetflock renew [OPTION]... NAME TOKEN\n  "
		    "Extend the lease of a lock that a script holds.\n "
		    "     --add=DUR               extend the lease by "
		    "that much\n\n" },
	{ .line = "--dump-options",
	    .text = "\noption\t-x,-e,--exclusive\tAcquiring the "
		    "lock\trun\thold the lock alone (the default)\n" },
	{ .line = "--dump-options",
	    .text = "\noption\t-w,--wait,--"
		    "timeout\tWaiting\treset\twait until it is free, "
		    "at most that long\tDUR\tduration\t\n" },
	{ .line = "--dump-options",
	    .text = "\noption\t--on-lost\tStopping the "
		    "command\tacquire\twhen the lock is lost (default: "
		    "kill)\tkill|warn\taction\tkill warn\n" },
	{ .line = "--dump-options",
	    .text = "\noption\t--fallback\tExamining\tdoctor\t" },
	{ .line = "--dump-options",
	    .text = "\noption\t--dry-run\tConfirmation\treset-all\t" },
	{ .line = "--dump-options",
	    .text = "\ncommand\tstatus\t-1\tShow who holds each "
		    "lock\ncommand\treset\t-1\tTake locks away from "
		    "their holders\ncommand\treset-all\t0\tTake all "
		    "locks away\ncommand\tacquire\t1\t" },
};

TEST(a_page_has_whole_lines_with_defaults_for_its_subcommand)
{
	for (size_t i = 0; i < COUNT(excerpts); i++)
		assert_has(page_of(excerpts[i].line), excerpts[i].text);
	assert_null(strstr(page_of("--dump-options"), "no-fork"));
	assert_string_equal(page_of("--dump-options -V"), version_text);
}

TEST(help_all_adds_for_each_subcommand_the_groups_that_run_lacks)
{
	struct text outline = { 0 };

	add_outline(&outline, page_of("help all"));
	assert_has(text_string(&outline), SHOWN_MESSAGES
	    " | The | netflock Show --json --watch --interval --names --all "
	    "--check --max-age --prometheus --match | netflock Take --now "
	    "--waiters --retire | netflock Take --now --waiters --match "
	    "--dry-run --force | netflock Acquire --pid --fence | netflock "
	    "Extend --add | netflock Release | netflock Check --fence | "
	    "netflock Check --fallback --json --show-config | netflock Show "
	    "--json --failed --since --output | netflock "
	    "Explain" SERVER RUN_EXIT "Example: # # netflock | man netflock");
	text_free(&outline);
}

TEST(a_terminal_is_both_standard_output_and_error)
{
	for (int streams = 0; streams < 4; streams++) {
		call_terminals[STDOUT_FILENO] = (streams & 1) != 0;
		call_terminals[STDERR_FILENO] = (streams & 2) != 0;
		assert_int_equal(options_hint_on_terminal(), streams == 3);
	}
}

struct meaning {
	const char *words; /* separated by blanks */
	const char *meant; /* NULL: nothing */
	bool terminal;
};

static void
check_meanings(const struct meaning *rows, size_t count,
    const char *(*hint)(const char *word))
{
	int wrong = 0;

	for (const struct meaning *row = rows; row < rows + count; row++) {
		char words[200], *rest = words, *word;

		snprintf(words, sizeof(words), "%s", row->words);
		call_terminals[STDOUT_FILENO] = row->terminal;
		call_terminals[STDERR_FILENO] = row->terminal;
		while ((word = strsep(&rest, " ")) != NULL) {
			const char *meant = hint(word);

			wrong += differs(
			    word, meant != NULL ? meant : "", row->meant);
		}
	}
	assert_int_equal(wrong, 0);
}

static const char *
hint_command(const char *word)
{
	return options_hint_command(forms, word);
}

TEST(slips_abbreviations_and_the_words_of_other_programs_lead_to_a_subcommand)
{
	static const struct meaning rows[] = {
		{ .words = "Status tatus statuss xtatus tsatus statsu sta STAT",
		    .meant = "status" },
		{ .words =
			"list ls locks show ps info inspect describe check "
			"query get who holders waiters queue top watch HEALTH",
		    .meant = "status" },
		{ .words = "log logs last tail his", .meant = "history" },
		{ .words =
			"unlock force-unlock kill stop cancel abort terminate "
			"break clear free remove rm delete del revoke res",
		    .meant = "reset" },
		{ .words = "reset_all resetall", .meant = "reset-all" },
		{ .words = "lock", .meant = "acquire --ttl DUR" },
		{ .words = "pause disable", .meant = "--pause DUR" },
		{ .words = "resume unpause enable", .meant = "--resume" },
		{ .words = "extend refresh", .meant = "renew" },
		{ .words = "start restart exec rnu", .meant = "run" },
		{ .words = "version", .meant = "--version" },
		{ .words = "rerun", .meant = "--rerun", .terminal = true },
		{ .words = "retire",
		    .meant = "reset --retire",
		    .terminal = true },
		{ .words = "rerun retire status st tsatsu statusss atus lis "
			   "lists flock" },
	};

	check_meanings(rows, COUNT(rows), hint_command);
}

static const char *
hint_option(const char *word)
{
	static char near[32];

	return options_hint_option(word, NULL, true, near, sizeof(near));
}

TEST(an_option_is_suggested_if_it_is_near_but_never_its_opposite)
{
	static const struct meaning rows[] = {
		/* Two slips from five letters on, and one before. */
		{ .words = "jiter jxttxr jittr ijttre jtter JITTER jit",
		    .meant = "jitter" },
		{ .words = "grxxe xgracex", .meant = "grace" },
		{ .words = "grxe gxxxe jxxxer" },
		{ .words = "prom", .meant = "prometheus" },
		{ .words = "timeot", .meant = "timeout" },
		{ .words = "retries retry tries max-retries Max-Attempts",
		    .meant = "attempts" },
		{ .words = "nowait no-wait noblock no-block",
		    .meant = "nonblock" },
		{ .words = "unpause un-pause no-pause", .meant = "resume" },
		{ .words = "host hostname port p db socket",
		    .meant = "url",
		    .terminal = true },
		{ .words = "expire expires expiry",
		    .meant = "ttl",
		    .terminal = true },
		{ .words = "blocking-timeout blocking_timeout",
		    .meant = "wait",
		    .terminal = true },
		{ .words = "hostname expire secure unshared noquiet "
			   "inexclusive keep-" },
		{ .words = "reshared unhared", .meant = "shared" },
		{ .words = "noww", .meant = "now" },
	};

	check_meanings(rows, COUNT(rows), hint_option);
}

TEST(a_name_is_mistyped_by_one_slip_that_is_not_at_a_digit)
{
	static const struct {
		const char *typed, *name;
		bool mistyped;
	} rows[] = {
		{ .typed = "shpo", .name = "shop", .mistyped = true },
		{ .typed = "sho", .name = "shop", .mistyped = true },
		{ .typed = "xshop", .name = "shop", .mistyped = true },
		{ .typed = "SHOP", .name = "shop", .mistyped = true },
		{ .typed = "DB1-shpo", .name = "db1-shop", .mistyped = true },
		{ .typed = "a-name-that-is-longer-than-32-bytes/shpo",
		    .name = "a-name-that-is-longer-than-32-bytes/shop",
		    .mistyped = true },
		{ .typed = "xbcdefghijklmnopqrstuvwxyzabcdef",
		    .name = "abcdefghijklmnopqrstuvwxyzabcdef",
		    .mistyped = true },
		{ .typed = "xbcdefghijklmnopqrstuvwxyzabcdefg",
		    .name = "abcdefghijklmnopqrstuvwxyzabcdefg" },
		{ .typed = "hspo", .name = "shop" },
		{ .typed = "sh", .name = "shop" },
		{ .typed = "shxo", .name = "shop" },
		{ .typed = "shpx", .name = "shop" },
		{ .typed = "jobs", .name = "job" },
		{ .typed = "shop1", .name = "shop" },
		{ .typed = "shop", .name = "shop1" },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		if (options_hint_is_mistyped(rows[i].typed, rows[i].name) !=
		    rows[i].mistyped)
			fail_msg("%s for %s", rows[i].typed, rows[i].name);
	}
}

static void
describe_guess(struct text *out)
{
	const struct options_typed typed = options_typed(parsed);
	const char *meant = options_hint_guess(&typed);

	if (meant != NULL)
		ADD_WORD(out, "%s", meant);
	if (options_hint_lacks_name(&typed))
		ADD_WORD(out, "lacks a name");
}

CALLS_TEST(only_a_word_and_one_name_may_be_a_guessed_subcommand, describe_guess,
    { .line = "-n stop job", .result = "reset" }, { .line = "run stop job" },
    { .line = "-- stop job" }, { .line = "stop -- job" },
    { .line = "stop -c job" }, { .terminal = true, .line = "stop job 2h" },
    { .terminal = true, .line = "pause job 2h", .result = "--pause DUR" },
    { .terminal = true, .line = "pause job 2h more" },
    { .terminal = true, .line = "pause job soon" }, { .line = "pause job 2h" },
    { .line = "tool job", .result = "lacks a name" },
    { .line = "cd /srv", .result = "lacks a name" },
    { .line = "run A=1 job", .result = "lacks a name" },
    { .line = "tool -- job" }, { .line = "cd -c job" }, { .line = "c job" },
    { .line = "cdx job" })

/* The hints for the statuses 126 and 127. */
static void
describe_hints(struct text *out)
{
	const struct options_typed typed = options_typed(parsed);
	char hint[OPTIONS_HINT_SIZE];

	text_format(out, "126%s", options_hint(&typed, 126, hint));
	text_format(out, " 127%s", options_hint(&typed, 127, hint));
}

#define NEEDS_C " (a shell command needs -c: netflock NAME -c 'SHELL COMMAND')"
#define FORGOT(name)                                                        \
	" (if '" name "' is the COMMAND, the NAME of the lock is missing: " \
	"netflock NAME " name " ...)"

CALLS_TEST(a_command_that_cannot_start_gets_the_likeliest_explanation,
    describe_hints, { .line = "job c", .result = "126 127" },
    { .line = "job 'c -l'", .result = "126 127" NEEDS_C },
    { .line = "job -- A=1 c", .result = "126 127" NEEDS_C },
    { .line = "job . file", .result = "126" NEEDS_C " 127" NEEDS_C },
    { .line = "tool c", .result = "126" FORGOT("tool") " 127" FORGOT("tool") },
    { .line = "ls c", .result = "126" FORGOT("ls") " 127" FORGOT("ls") },
    { .line = "tool -- c", .result = "126 127" },
    { .line = "Unlock -- c", .result = "126 127" },
    { .line = "histroy c",
	.result = "126 (did you mean 'netflock history'?) 127 (did "
		  "you mean 'netflock history'?)" },
    { .line = "'my job' c", .result = "126 127" },
    { .line = "Unlock",
	.usage_error = "no COMMAND to run under the lock 'Unlock' (did you "
		       "mean 'netflock reset' or 'netflock release'?)" })

static const char *
hint_shell(const char *word)
{
	static char hint[OPTIONS_HINT_SIZE];
	char copy[20], *argv[] = { copy, NULL };
	const struct options_typed typed = {
		.name = "job", .argv = argv, .separated = true
	};

	snprintf(copy, sizeof(copy), "%s", word);
	return options_hint(&typed, 127, hint);
}

TEST(the_words_and_signs_of_a_shell_are_recognized)
{
	static const struct meaning rows[] = {
		{ .words =
			"cd source . export set unset umask ulimit exec eval "
			"command trap pushd if for while until case [[ { ! :",
		    .meant = NEEDS_C },
		{ .words = "a|b a&b a;b a<b a>b a=b a\tb a\nb",
		    .meant = NEEDS_C },
		{ .words = "CD sour sources a-b" },
	};

	check_meanings(rows, COUNT(rows), hint_shell);
}

/* The programs "tool" and "ls" are in the search path. */
static int
set_up(void **state)
{
	if (calls_set_up(state) != 0 || mkdir("bin", 0700) == -1)
		return -1;
	write_file("bin/tool", "#!/bin/sh\n");
	return chmod("bin/tool", 0700) == -1 || symlink("tool", "bin/ls") == -1;
}

RUN_TESTS(.before_all = set_up, .after_all = calls_tear_down)
