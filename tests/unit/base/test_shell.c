/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=base sanitized limit=60 */
#include "base/text/shell.h"

#include "cmocka/test.h"

#include "base/text/text.h"

static const struct {
	const char *script;
	const char *found; /* the arrow, or NULL */
} scripts[] = {
	{ .script = "" },
	{ .script = "job &>log", .found = ">" },
	{ .script = "job&>>log; b", .found = ">>" },
	{ .script = "a && b &> log", .found = ">" },
	{ .script = "job >log 2>&1" },
	{ .script = "job & >log" },
	{ .script = "a &&>log" },
	{ .script = "job &" },
	{ .script = "echo '&>' \"&>\" \\&>log" },
	{ .script = "echo 'a\\' &>log", .found = ">" },
	{ .script = "echo \"a\\\" &>log\"" },
	{ .script = "echo \"it's\" &>log", .found = ">" },
	{ .script = "bash -c 'job &>log'" },
	{ .script = "(job &>log)", .found = ">" },
	{ .script = "echo \"$(job &>log)\"", .found = ">" },
	{ .script = "echo \"$(echo \"&>\")&>\"" },
	{ .script = "echo ${x:-&>} &>log", .found = ">" },
	{ .script = "job # &>log" },
	{ .script = "# it's\njob &>log", .found = ">" },
	{ .script = "job a#b $# &>log", .found = ">" },
	{ .script = "cat <<END\n&>\nEND" },
	{ .script = "cat <<END &>log\nEND", .found = ">" },
	{ .script = "job 2>&1>log" },
	{ .script = "job &>log; job &>>log", .found = ">" },
	{ .script = "job \\\n# &>log" },
	{ .script = "echo \"a\"#b &>log", .found = ">" },
	/* Here-documents. */
	{ .script = "cat <<END\ntext\nEND\njob &>log", .found = ">" },
	{ .script = "cat <<END\nit's \"\nEND\njob &>log", .found = ">" },
	{ .script = "cat <<END\nEND \n END\n&>\nEND" },
	{ .script = "cat <<-END\n\tEND\njob &>log", .found = ">" },
	{ .script = "cat <<END\n\tEND\n&>\nEND" },
	{ .script = "cat << 'E'\"N D\"\nEN D\njob &>log", .found = ">" },
	{ .script = "cat <<\\END\nEND\njob &>log", .found = ">" },
	{ .script = "cat <<''\n\njob &>log", .found = ">" },
	{ .script = "cat <<A <<B\nB\nA\n&>\nB" },
	{ .script = "cat <<A <<B\nA\nB\njob &>log", .found = ">" },
	{ .script = "(cat <<END)\n&>\nEND" },
	{ .script = "cat <<END # text\n&>\nEND" },
	{ .script = "cat <<END\na\\\nEND\n&>\nEND" },
	{ .script = "cat <<'END'\na\\\nEND\njob &>log", .found = ">" },
	{ .script = "cat <<END\n$(job &>log)\nEND", .found = ">" },
	{ .script = "cat <<'END'\n$(job &>log)\nEND" },
	{ .script = "cat <<END $(\njob &>log)\nEND", .found = ">" },
	{ .script = "cat <<END\n&>" },
	/* Expansions. */
	{ .script = "size=$((1<<20))\njob &>log", .found = ">" },
	{ .script = "echo $(((1<<2)&(3>1)))\njob &>log", .found = ">" },
	{ .script = "echo $((1&>2))" },
	{ .script = "echo $(($(job &>log)))", .found = ">" },
	{ .script = "echo \"`job &>log`\"", .found = ">" },
	{ .script = "echo \"`echo \"&>\"`\"" },
	{ .script = "echo \"`echo \\\"&>\\\"`\"" },
	{ .script = "echo `echo \\\\&>log`" },
	{ .script = "echo `a \\`job &>log\\``", .found = ">" },
	{ .script = "echo `a # b` &>log", .found = ">" },
	{ .script = "echo \"${x:-it's}\" &>log", .found = ">" },
	{ .script = "echo \"${x#'\"'}\" &>log", .found = ">" },
	{ .script = "echo \"${x:-\"&>\"}\"" },
	{ .script = "echo \"$$(a &>b)\"" },
	{ .script = "echo \"$(case a in a) echo \"&>\";; b) echo \"&>\";; "
		    "esac)\"" },
	{ .script = "echo \"$(case a in (a) b;; esac)\" &>log", .found = ">" },
	{ .script = "case a in a) job &>log;; esac", .found = ">" },
	/* Scripts that cannot be read to their end. */
	{ .script = "echo '&>" },
	{ .script = "echo $'it\\'s &>'" },
	{ .script = "job &>log `" },
	{ .script = "job &>log $((" },
	{ .script = "job &>log )" },
	{ .script = "job \\" },
	{ .script = "((((((((((((((((((((((((((((((((((((((((job" },
};

TEST(only_an_operator_is_found)
{
	for (size_t i = 0; i < COUNT(scripts); i++) {
		const char *found = shell_find_ampersand(scripts[i].script);

		if ((found == NULL) != (scripts[i].found == NULL))
			fail_msg("wrong for: %s", scripts[i].script);
		if (found != NULL)
			assert_string_equal(found, scripts[i].found);
	}
}

static const char *
find_in_repetition(const char *head, const char *tail, int count)
{
	struct text script = { 0 };
	const char *found;

	text_put(&script, "job &>log ");
	for (int i = 0; i < 2 * count; i++)
		text_put(&script, i < count ? head : tail);
	found = shell_find_ampersand(text_string(&script));
	text_free(&script);
	return found;
}

TEST(a_script_beyond_the_limits_has_no_result)
{
	assert_non_null(find_in_repetition("$(a ", ")", 30));
	assert_null(find_in_repetition("$(a ", ")", 100000));
	assert_non_null(find_in_repetition("<<A ", "\nA", 16));
	assert_null(find_in_repetition("<<A ", "\nA", 17));
}

TEST(the_script_is_the_first_operand_after_the_option_c)
{
	static const struct {
		const char *argv[7];
		bool has_script;
	} calls[] = {
		{ .argv = { "sh", "-c", "job" }, .has_script = true },
		{ .argv = { "sh", "-ec", "job", "name" }, .has_script = true },
		{ .argv = { "sh", "-cx", "job" }, .has_script = true },
		{ .argv = { "sh", "-e", "-c", "job" }, .has_script = true },
		{ .argv = { "sh", "-c", "-e", "job" }, .has_script = true },
		{ .argv = { "sh", "-o", "errexit", "-c", "job" },
		    .has_script = true },
		{ .argv = { "sh", "-eco", "nounset", "job" },
		    .has_script = true },
		{ .argv = { "sh", "+e", "+o", "noglob", "-c", "job" },
		    .has_script = true },
		{ .argv = { "sh", "-c", "--", "job" }, .has_script = true },
		{ .argv = { "sh" } },
		{ .argv = { "sh", "-c" } },
		{ .argv = { "sh", "-co" } },
		{ .argv = { "sh", "-e", "job" } },
		{ .argv = { "sh", "file", "-c", "job" } },
		{ .argv = { "sh", "--", "-c", "job" } },
	};

	for (size_t i = 0; i < COUNT(calls); i++) {
		const char *script =
		    shell_script((char *const *)(uintptr_t)calls[i].argv);

		assert_string_equal(script != NULL ? script : "none",
		    calls[i].has_script ? "job" : "none");
	}
}

RUN_TESTS()
