#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The set-up of docs/cron.md, with Debian's redis-server unit and cron.  This guest is the server and the host.
# shellcheck disable=SC2016,SC2034,SC2154
load common

CONF=/etc/redis/redis.conf
PAGE=cron.md

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	cp "$CONF" redis.conf
	unset NETFLOCK_URL
}
teardown() {
	crontab -u deploy -r || :
	pkill -KILL -u deploy || :
	userdel -fr deploy || :
	rm -f /etc/{netflock.pw,shop.cron} /usr/local/bin/sync-orders /usr/sbin/sendmail
	systemctl stop redis-server
	rm -rf /var/lib/redis/*
	cat redis.conf >"$CONF"
	systemctl start redis-server
	redis-cli ACL SETUSER observer on nopass allkeys allchannels allcommands
}

# image.sh has appended three lines to the package's configuration.
reinstall_server() {
	systemctl stop redis-server
	rm -rf /var/lib/redis/*
	head -n -3 redis.conf >"$CONF"
	systemctl start redis-server
}
as_deploy() { su - deploy -c "$1"; }
has_succeeded() { as_deploy 'netflock status --max-age 1h shop/orders'; }

@test "cron runs a moved job as its user and mails only its failure, and the server keeps settings and data in a restart" {
	reinstall_server
	useradd -m deploy
	local home=~deploy
	sh -ec "$(block server | grep -v '^apt ')"
	sh -ec "$(block host)"
	printf '#!/bin/sh\ncat >>~deploy/mail\n' | install /dev/stdin /usr/sbin/sendmail
	printf '#!/bin/sh\necho "$LOGNAME $PWD"\n[ ! -e ran ] && touch ran\n' | install /dev/stdin /usr/local/bin/sync-orders
	block mail | sed 's|^\*/10|*|' >shop.cron
	sh -ec "$(block install)"
	block pass | crontab -u deploy -
	wait_until has_succeeded
	wait_until grep -qs 'shop/orders: failed with status 1' ~deploy/mail
	crontab -u deploy -r
	assert_equal "$(grep -cx "deploy $home" ~deploy/mail)" "$(grep -c 'shop/orders: failed' ~deploy/mail)"
	systemctl restart redis-server
	has_succeeded
	assert_equal "$(redis-cli -h 172.17.0.1 PING)" 'NOAUTH Authentication required.'
}
