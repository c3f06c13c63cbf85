#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=crontab,docs
# The probe and the settings of the manifests in contrib/kubernetes. contrib.bats runs their containers.
# shellcheck disable=SC2154,SC2030,SC2031,SC2034
load ../../lib/bats/common
load ../../lib/bats/clock
load ../../lib/bats/examples
load ../../lib/bats/recipes

field() { contrib "kubernetes/$1" | sed -n "s/^ *$2: //p"; }
probe() { as_shell "$(contrib kubernetes/crontab.yaml | sed -n '/startupProbe:/,$s/^ *command: //p' | jq -r @sh)"; }
# log_in PASSWORD CRONTAB: use the ACL user of docs/security.md, limited to that crontab.
log_in() {
	eval "$(PAGE=$HERE/docs/security.md shown nf-run | sed "s|^redis-cli|\$R|; s|netflock:\*|netflock:{$2/*|g")"
	NETFLOCK_URL=unix://nf-run:$1@$SERVER_DIR/s
}

@test "the probe passes as the ACL user of its crontab, with a failed job, in a pause, and beside another probe" {
	hold shop/startup-probe -s
	log_in PASSWORD shop
	echo '* * * * * false' >"$STUBS/shop.cron"
	try --crontab "$STUBS/shop.cron" shop
	assert_status 1
	netflock --pause 1h shop
	probe
	assert_status 0
	release_holder
}

@test "the probe fails with a wrong password, as the user of another crontab, and without a server" {
	log_in mistyped shop
	probe
	assert_status 77
	log_in PASSWORD blog
	probe
	assert_status 77
	NETFLOCK_URL=unix://$BATS_TEST_TMPDIR/nothing probe
	assert_status 69
}

@test "every pod and container has the settings of the level restricted" {
	local file
	cd "$HERE/contrib/kubernetes"
	for file in *; do
		assert_equal "$(field "$file" runAsNonRoot) $(field "$file" seccompProfile)" 'true {type: RuntimeDefault}'
		assert_equal "$(grep -c 'allowPrivilegeEscalation: false' "$file")" "$(grep -c ' image: ' "$file")"
		assert_equal "$(grep -cF 'capabilities: {drop: [ALL]}' "$file")" "$(grep -c ' image: ' "$file")"
	done
}
