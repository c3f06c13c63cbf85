#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=crontab
# --crontab: the list of --dry-run, and the notes.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2119
load ../../lib/bats/common
load ../../lib/bats/crontab

@test "--dry-run shows the options in effect, the mode, and how often a line starts" {
	crontab '@daily work'{,,} "# netflock: -T 2h --with db --reason 'a b' one" '@daily -n dump' \
		'# netflock: -s many' '@daily a' '# netflock: many' '@daily a'
	pass --dry-run --as-cron --max-runtime 1h
	assert_equal "$(sed '/next:/d; /^$/,$d; s/work-[0-9a-f]*/work/' <<<"$output")" "shop/work  @daily (starts 3 times)
    command: work
    options: --max-runtime 1h
    mode:    plain (as under cron, so runs may overlap)
shop/one  @daily
    command: dump
    options: --reason 'a b' -T 2h --with db
    mode:    exclusive (one run at a time)
    mail:    only after a failure (-n)
shop/many  @daily (starts once)
    command: a
    options: -s --max-runtime 1h
    mode:    shared (runs may overlap)"
	pass --dry-run --as-cron -x
	assert_matches "${lines[*]:0:4}" 'starts once.* exclusive'
}

@test "--dry-run notes if another user can edit the crontab of root, and a pass stays silent" {
	needs_root
	local row owner group mode note
	crontab "$(entry job @daily)"
	for row in 0:0:644: '1234:0:644:belongs to another user' '0:1234:664:can be written by others' 0:1234:640:; do
		IFS=: read -r owner group mode note <<<"$row"
		chown "$owner:$group" "$FILE"
		chmod "$mode" "$FILE"
		pass --dry-run
		assert_equal "$status:$(sed '1,/^$/d' <<<"$output" | xargs)" \
			"0:${note:+Note: the file $note, who can thus run commands as root.}" "$row"
		quiet_pass
	done
}

@test "a loop logs the notes once, and a single pass does not" {
	crontab MAILTO=ops "$(entry job '* * * * *')"
	quiet_pass
	clock 03:16
	background "$NETFLOCK" --crontab "$FILE" --loop --log json shop
	wait_for_line "$ERR" '"ended"'
	clock 03:17
	kill -WINCH "$PID"
	wait_for_line "$STARTS" 03:17
	kill "$PID"
	finish
	assert_equal "$(jq -r .message "$ERR" | grep -c '^shop.cron:1: note: MAILTO')" 1
}

@test "--dry-run shows all times of a job, its zone, and that it is never due" {
	local words
	words=$(printf './wd %.0s' {1..13})
	crontab '# netflock: a' $'0 4 * * * ./tab\tbell\a ' '# netflock: a' $'@hourly ./tab\tbell\a ' \
		'# netflock: off' "0 0 31 2 * ${words}ab ${words}abc" CRON_TZ=Asia/Tokyo '# netflock: b' '@daily -n work'
	pass --dry-run
	assert_output "shop/a  0 4 * * *; @hourly
    command: ./tab bell\\x07
    next:    2026-03-02 04:00 UTC
shop/off  -
    command: ${words}ab
             ${words% }
             abc
    next:    never
shop/b  @daily (Asia/Tokyo)
    command: work
    next:    2026-03-02 15:00 UTC

Note on line 4: an earlier line has this command at the same time, and it starts
    only once, unlike under cron: use --as-cron, and remove the job's comment.
Note on line 6: this line is never due.
Note on line 9: -n has no effect here: netflock sends mail only with --as-cron."
}

@test "--dry-run says if there are no jobs or unnamed ones, and fails if it cannot list them" {
	local advice="Note: editing the command or the variables of an unnamed job changes its name.
To name a job, put '# netflock: NAME' on the line before it."
	pass --dry-run
	assert_equal "$status:$output" 78:
	crontab '@reboot work'
	pass --dry-run
	assert_equal "$status:$output" '78:shop.cron has no jobs'
	crontab '@daily work' '# netflock: named' '@daily work'
	pass --dry-run
	assert_equal "${output#*$'\n\n'}" "$advice"
	pass --dry-run --as-cron
	assert_equal "${output#*$'\n\n'}" "$advice"$'\nIts runs then no longer overlap.'
	run ! sh -c '"$@" >/dev/full' - "$NETFLOCK" --crontab "$FILE" --dry-run shop
	assert_output_matches 'No space left'
}
