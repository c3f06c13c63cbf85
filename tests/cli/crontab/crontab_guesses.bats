#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=crontab
# --crontab: the warning about counterparts with different programs.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2119
load ../../lib/bats/common
load ../../lib/bats/crontab

# deploy PROGRAM: the file has one job, which replaces the job $OLD.
deploy() {
	ln -sf note "$1"
	crontab "15-30 3 * * * ./$1 $1"
	OLD=${NEW:-}
	NEW=$(names)
}
warning_pass() { # EFFECT
	pass
	assert_status 0
	assert_said_only taken-for job="$NEW" counterpart="$OLD"
	assert_stderr_matches "$1"
}

@test "--resume ends an inherited pause, and --rerun starts a job that has inherited a claim" {
	deploy mailer
	quiet_pass
	deploy dump
	warning_pass '\((--[a-z]+) starts it\)'
	netflock --crontab "$FILE" "${BASH_REMATCH[1]}" "$NEW"
	netflock --pause 2d "$NEW"
	clock 03:40
	deploy report
	warning_pass '\((--[a-z]+) ends it\)'
	netflock "${BASH_REMATCH[1]}" "$NEW"
	clock 03 03:15
	quiet_pass
	assert_noted 'mailer 02 03:15' 'dump 02 03:15' 'report 03 03:15'
}
