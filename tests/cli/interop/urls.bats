#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=connection
# A URL leads netflock and redis-py to the same server, database and user.
# shellcheck disable=SC2154,SC2086
load ../../lib/bats/common
load ../../lib/bats/certificates

PATH=/usr/bin:/bin:$PATH # the system's Python has redis-py

setup_file() {
	export CERTS=$BATS_FILE_TMPDIR/certs
	mkdir "$CERTS"
	certificates_ca ca
	certificates_make good subjectAltName=DNS:localhost
	tls_setup_file
	server_tcp
	$R ACL SETUSER app on '>pw' '>p@ss:w' '>100%' '>a b' '>a+b' '~*' '&*' +@all >/dev/null
	$R ACL SETUSER open on nopass '~*' '&*' +@all >/dev/null
}

# The local address, database and user in a line of CLIENT LIST.
identity() { sed -E 's/.* laddr=([^ ]*) .* db=([0-9]*) .* user=([^ ]*).*/\1 \2 \3/'; }

as_redis_py() {
	python3 -c 'import sys, redis
for url in sys.argv[1:]:
    client = redis.from_url(url)
    client.response_callbacks.clear()
    info = client.execute_command("CLIENT", "INFO")
    print((info if isinstance(info, str) else info.decode()).strip())' "$@" | identity
}

as_netflock() { NETFLOCK_URL=$1 netflock -q "$lock" -- $R CLIENT LIST TYPE normal | grep -m 1 ' name=netflock' | identity; }

agree() {
	local urls=("$@") expected i
	mapfile -t expected < <(as_redis_py "$@")
	assert_equal "${#expected[@]}" $# "URLs that redis-py accepts"
	for i in "${!urls[@]}"; do
		assert_equal "$(as_netflock "${urls[i]}")" "${expected[i]}" "${urls[i]}"
	done
}

@test "databases are chosen as in redis-py" {
	local ends=('' / /3 /3/ //3 /03 '?db=4' '/?db=4' '/3?db=4' '/3?db=' '?db=4&db=5' '/3?' '/3#x' $'/3\n')
	agree "${ends[@]/#/redis://127.0.0.1:$SERVER_PORT}"
}

@test "users and passwords are read as in redis-py" {
	local at=127.0.0.1:$SERVER_PORT
	agree "redis://"{app:pw,app:p@ss:w,app:p%40ss%3Aw,app:100%,app:100%25,'app:a b',app:a+b,%61pp:pw,open,open:,:,}"@$at/1" \
		"redis://$at?username=app&password="{pw,a+b,a%2Bb,p@ss:w} "redis://app@$at?password=pw" "redis://app:@$at?password=pw" \
		"redis://app:pw@$at?username=open&password=wrong"
}

@test "hosts and sockets are found as in redis-py" {
	agree "REDIS://LocalHost:$SERVER_PORT" "redis://?host=127.0.0.1&port=$SERVER_PORT" \
		"unix:"{//,,//localhost}"$SERVER_DIR/s" "unix://app:pw@$SERVER_DIR/s?db=6&socket_timeout=2" \
		"unix://$SERVER_DIR/s?username=app&password=pw"
}

@test "what tunes redis-py does not disturb netflock" {
	agree "redis://127.0.0.1:$SERVER_PORT/7?"{socket_timeout=5,'socket_timeout=600&socket_connect_timeout=2.5',max_connections=9} \
		"redis://127.0.0.1:$SERVER_PORT/7?health_check_interval=30&decode_responses=True&retry_on_timeout=true" \
		"redis://127.0.0.1:$SERVER_PORT/7?socket_keepalive=1&client_name=web&encoding=utf-8"
}

@test "TLS is set up as in redis-py" {
	agree "rediss://app:pw@localhost:$TLS_PORT/8?"{ssl_cert_reqs=none,"ssl_ca_certs=$CERTS/ca.pem&ssl_cert_reqs="{required,optional}}
}
