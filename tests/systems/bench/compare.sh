#!/bin/bash
# SPDX-License-Identifier: MIT
# The experiments of docs/internals/comparison.md.  Each one starts private servers from the programs on PATH, and prints what it saw.
# usage: compare.sh netflock|flock|consul|etcd|postgres|kubernetes [EXPERIMENT]...
# Environment: WATCH, how many seconds to wait for a command to start; LATER, how many to wait then for the old one to end;
# NETFLOCK, the program; OPTIONS, for netflock or consul lock.
#
# The command is a shell script with one child.
#   revoke    The lock is taken away by "netflock reset", by removing the lock file, or by ending the session, the lease or
#             the backend.  consul lock then signals only the command, not its child.
#   cut       A relay between the holder and the server is stopped.  Its kernel still answers TCP keepalive probes.  If a
#             network dropped all packets, a TCP timeout might change the results of Consul and PostgreSQL.
#   failover  The leader of three servers is killed.  For Redis and PostgreSQL, which replicates synchronously here, the
#             script promotes a replica.  The clients of etcd and Consul use a follower.  With its default of three retries,
#             consul lock stops the command but not its child; OPTIONS=-monitor-retry=30 keeps the lock.
#   minority  The other two servers are stopped.  "The command does not run" is the safe result, because they would not know
#             the lock after a failover.  For netflock, try OPTIONS='--wait-replicas 2'.
#   lease     A real Kubernetes API server.  It refuses a write with an old resourceVersion, but lets anyone replace the
#             holder of a valid Lease, and never ends one.  No failover is run.
# shellcheck disable=SC2016,SC2317,SC2329  # text for other shells; functions are called as "${tool}_lock"
set -u
root=$(cd "$(dirname "$0")/../../.." && pwd)
program=${NETFLOCK:-$root/build/netflock} watch=${WATCH:-90} later=${LATER:-90} tool=${1:-}
# Server N listens on $net.N:$port.  Number 9 is a relay to server 1.
net=127.$((1 + RANDOM % 250)).$((RANDOM % 250)) port=31001
unset "${!NETFLOCK_@}" "${!CONSUL_@}" "${!ETCD@}" "${!PG@}"
export NETFLOCK_CONFIG=/dev/null KUBECONFIG=/dev/null PGPORT=$port PGUSER=postgres

# Each tool has these functions:
#   _server N      become server N of $count         _lock N COMMAND   become the wrapper, connected to server N
#   _ready N       whether server N is ready         _waiters          print the number of waiters
#   _leads N       whether server N is the leader    _revoke           take the lock away from its holder
#   _promote       make server 2 the leader, if the servers do not elect one

flock_lock() { exec flock job "$2"; }
flock_waiters() { grep -c -e "-> FLOCK.*:$(stat -c %i job) " /proc/locks; }
flock_revoke() { rm job; }

redis() { redis-cli -h "$net.$1" -p $port "${@:2}"; }
netflock_server() {
	local replica=()
	[ "$1" = 1 ] || replica=(--replicaof "$net.1" "$port")
	exec "$root/tests/lib/tools/redis-server.sh" --bind "$net.$1" --port $port --protected-mode no --dbfilename "$1.rdb" \
		--repl-diskless-sync no "${replica[@]}"
}
netflock_ready() { redis "$1" ROLE | grep -qxE 'master|connected'; }
netflock_leads() { [ "$1" = 1 ]; }
netflock_promote() { redis 2 REPLICAOF NO ONE; }
redis_has_lock() { [ "$(redis "$1" EXISTS 'netflock:{job}')" = 1 ]; }
# shellcheck disable=SC2086  # a list of words
netflock_lock() { exec "$program" --url "redis://$net.$1:$port${others:-}" ${OPTIONS:-} job -- "$2"; }
netflock_waiters() { redis 1 ZCARD 'netflock:{job}:queue'; }
netflock_revoke() { "$program" reset --url "redis://$net.1:$port" job; }

api() { curl -fsS --noproxy '*' "http://$net.$1:$port/v1/$2" "${@:3}"; }
consul_server() {
	exec consul agent -server -node "n$1" -data-dir "data$1" -bind "$net.$1" -client "$net.$1" -http-port $port \
		-bootstrap-expect "$count" -retry-join "$net.1" -retry-interval 1s -hcl disable_update_check=true
}
consul_ready() { api "$1" "health/node/n$1" | grep -q passing; }
consul_leads() { api "$1" status/leader | grep -qF "$net.$1:"; }
consul_promote() { :; }
# shellcheck disable=SC2086  # a list of words
consul_lock() { exec consul lock -http-addr "$net.$1:$port" -shell=false ${OPTIONS:-} job "$2"; }
consul_waiters() { api 1 session/list | jq 'length - 1'; }
consul_revoke() { api 1 "session/destroy/$(api 1 kv/job/.lock | jq -r '.[0].Session')" -X PUT; }

ctl() { etcdctl --endpoints "$net.$1:$port" "${@:2}"; }
etcd_server() {
	local url=http://$net.$1
	exec etcd --name "n$1" --listen-client-urls "$url:$port" --advertise-client-urls "$url:$port" \
		--listen-peer-urls "$url:31002" --initial-advertise-peer-urls "$url:31002" \
		--initial-cluster "$(seq "$count" | sed "s|.*|n&=http://$net.&:31002|" | paste -sd,)"
}
etcd_ready() { ctl "$1" endpoint health; }
etcd_leads() { [ "$(ctl "$1" endpoint status -w json | jq '.[0].Status | .leader == .header.member_id')" = true ]; }
etcd_promote() { :; }
etcd_lock() { exec etcdctl --endpoints "$net.$1:$port" lock job "$2"; }
etcd_waiters() { ctl 1 get --prefix job/ -w json | jq '.count - 1'; }
etcd_revoke() { ctl 1 lease revoke "$(ctl 1 lease list | tail -n 1)"; }

sql() { psql -XAtq -h "$net.$1" -c "$2"; }
postgres_server() {
	local as=()
	mkdir -m 700 "data$1"
	if [ "$UID" = 0 ]; then # PostgreSQL refuses to run as root
		as=(setpriv --reuid nobody --regid "$(id -g nobody)" --clear-groups)
		chmod 711 . && chown nobody "data$1"
	fi
	if [ "$1" = 1 ]; then
		"${as[@]}" initdb -N -U postgres data1
	else
		must "${as[@]}" pg_basebackup -N -R -c fast -h "$net.1" -D "data$1"
	fi
	exec "${as[@]}" postgres -D "data$1" -h "$net.$1" -k '' -c 'synchronous_standby_names=*'
}
postgres_ready() { sql "$1" 'SELECT 1'; }
postgres_leads() { [ "$1" = 1 ]; }
postgres_promote() { sql 2 'SELECT pg_promote()'; }
postgres_lock() { exec psql -XAtq -h "$net.$1" -v ON_ERROR_STOP=1 -c 'SELECT pg_advisory_lock(1)' -c "\\! $2"; }
postgres_waiters() { sql 1 'SELECT count(*) FROM pg_locks WHERE NOT granted'; }
postgres_revoke() { sql 1 "SELECT pg_terminate_backend(pid) FROM pg_locks WHERE locktype = 'advisory'"; }

# ------------------------------------------------------------------------------------------------------------ helpers

say() { echo "$tool $experiment: $*" >&5; }
within() {
	local end=$((SECONDS + $1))
	until "${@:2}"; do
		[ "$SECONDS" -le "$end" ] || return 1
		sleep 0.1
	done
}
must() { within 180 "$@" || { say "FAILED: $*" && exit 1; }; }
script() { printf '#!/bin/sh\n%s\n' "$2" >"$1" && chmod +x "$1"; }
lock() { "${tool}_lock" "$@" & }
tree() {
	local child
	echo "$1"
	for child in $(pgrep -P "$1"); do tree "$child"; done
}
signal_tree() { tree "$2" | xargs kill "-$1"; }

# Start so many servers.  Sets $leader and $follower to the numbers of two of them.
servers() {
	count=$1
	[ "$tool" != flock ] || return 0
	for n in $(seq "$count"); do
		"${tool}_server" "$n" &
		server[n]=$!
	done
	for n in $(seq "$count"); do must "${tool}_ready" "$n"; done
	for leader in $(seq "$count"); do "${tool}_leads" "$leader" && break; done
	follower=$((leader % count + 1))
}

# A holder at server N.  Its command is a shell script with one child.  ./alive prints which of the two still run.
hold() {
	script first 'sleep 1000 & echo $$ >command; echo $! >child; wait'
	script alive 's=; for p in command child; do grep -qs "^State:.[^ZX]" "/proc/$(cat $p)/status" && s="$s $p"; done; echo ${s:-nothing}'
	lock "$1" ./first
	holder=$!
	must test -s child
}
all_dead() { [ "$(./alive)" = nothing ]; }

# Ask server N for the lock, and say what still runs of the first holder when the next command starts.
next() {
	local began=$SECONDS
	script second './alive >seen'
	lock "$1" ./second
	if within "$watch" test -s seen; then
		say "the next command starts after $((SECONDS - began)) s; still running: $(cat seen)"
		within "$later" all_dead || say "$later s later, still running: $(./alive)"
	else
		say "the next command waits; still running: $(./alive)"
		kill "$(cat child)" ${relay:+"$relay"}
		[ -z "${relay:-}" ] || kill -CONT "$relay"
		must test -s seen # so it did wait, and has not failed
	fi
}

clean_up() {
	for pid in $(jobs -rp) $(jobs -sp); do
		# PostgreSQL must remove its shared memory.
		if grep -qsx "$pid" data*/postmaster.pid; then signal_tree CONT "$pid" && kill -QUIT "$pid"; else signal_tree KILL "$pid"; fi
	done
	[ ! -s child ] || all_dead || kill "$(cat child)"
	wait
}

# -------------------------------------------------------------------------------------------------------- experiments

try_status() {
	servers 1
	script fails 'touch ran; exit 7'
	lock 1 ./fails
	wait $!
	say "exit 7 comes back as $?"
	must test -e ran
}

try_fence() {
	servers 1
	script show 'env | grep -E "^[A-Z_]*(FENCE|_LOCK_)[A-Z]*=" >>shown; true'
	for n in 1 2; do lock 1 ./show && wait $!; done
	must test -e shown
	say "two holders get: $(xargs <shown | grep . || echo nothing)"
}

waiters_are() { [ "$("${tool}_waiters")" = "$1" ]; }
try_order() {
	local waiters=()
	servers 1 && hold 1
	for n in 1 2 3 4 5 6; do
		script "waiter$n" "echo $n >>order"
		lock 1 "./waiter$n"
		waiters+=($!)
		must waiters_are "$n"
	done
	kill "$(cat child)"
	wait "${waiters[@]}"
	say "$(xargs <order)"
}

try_kill() { servers 1 && hold 1 && kill -KILL "$holder" && next 1; }
try_revoke() { servers 1 && hold 1 && "${tool}_revoke" && next 1; }

try_cut() {
	servers 1
	python3 -c 'import select, socket, sys
net, port = sys.argv[1], int(sys.argv[2])
listener, peer = socket.create_server((net + ".9", port)), {}
while True:
    s = select.select([listener, *peer], [], [])[0][0]
    if s is listener:
        a, b = s.accept()[0], socket.create_connection((net + ".1", port))
        peer[a], peer[b] = b, a
    elif data := s.recv(65536):
        peer[s].sendall(data)
    else:
        del peer[peer.pop(s)]' "$net" $port &
	relay=$!
	must bash -c ": </dev/tcp/$net.9/$port"
	hold 9 && kill -STOP "$relay" && next 1
}

try_failover() {
	servers 3
	case $tool in
	netflock) others=,$net.2:$port hold 1 && must redis_has_lock 2 && kill -KILL "${server[1]}" ;;
	postgres) hold 1 && kill -QUIT "${server[1]}" ;; # ends at once, as in a crash
	*) hold "$follower" && kill -KILL "${server[leader]}" ;;
	esac
	"${tool}_promote" && must "${tool}_ready" "$follower" && next "$follower"
}

try_minority() {
	servers 3
	for n in 1 2 3; do [ "$n" = "$leader" ] || signal_tree STOP "${server[n]}"; done
	script mark 'touch ran'
	lock "$leader" ./mark
	if within "$watch" test -e ran; then say "the command runs"; else say "the command does not run"; fi
}

kube() { kubectl -s "https://$net.1:31003" --insecure-skip-tls-verify --token "$token" --cache-dir cache "$@" 2>&1; }
try_lease() {
	tool=etcd servers 1
	token=$(openssl rand -hex 16)
	openssl genrsa -out key && echo "$token,admin,1,system:masters" >tokens
	kube-apiserver --etcd-servers "http://$net.1:$port" --bind-address "$net.1" --secure-port 31003 --cert-dir certs \
		--advertise-address 192.0.2.1 --token-auth-file tokens --service-account-issuer test \
		--service-account-key-file key --service-account-signing-key-file key &
	must kube get namespace default
	jq -n '{apiVersion: "coordination.k8s.io/v1", kind: "Lease", metadata: {name: "job"}, spec: {holderIdentity: "a",
		leaseDurationSeconds: 5, leaseTransitions: 0, renewTime: (now | strftime("%FT%T.000000Z"))}}' |
		kube create -f - -o json >old
	say "b overwrites the valid lease of a: $(kube patch lease job -p '{"spec": {"holderIdentity": "b"}}')"
	say "a writes with its old resourceVersion: $(kube replace -f old)"
	sleep 15
	say "after three times its duration: $(kube get lease job -o 'jsonpath={.spec}')"
}

all='status fence order kill revoke cut failover minority'
case $tool in
netflock) needs=("$program" redis-cli python3) ;;
flock) needs=(flock) all='status fence order kill revoke' ;;
consul) needs=(consul curl jq python3) ;;
etcd) needs=(etcd etcdctl jq python3) ;;
postgres) needs=(postgres initdb pg_basebackup psql python3) ;;
kubernetes) needs=(kube-apiserver kubectl etcd etcdctl jq openssl) all=lease ;;
*) sed -n '4s/^# //p' "$0" >&2 && exit 64 ;;
esac
type "${needs[@]}" pgrep >/dev/null || exit 69
"${needs[0]}" --version | sed -n 1p
shift
chosen=${*:-$all}
top=$(mktemp -d) && chmod 711 "$top" || exit
trap 'rm -rf "$top"' EXIT
for experiment in $chosen; do
	(
		cd "$(mktemp -d -p "$top")" || exit
		trap clean_up EXIT
		"try_$experiment"
	) 5>&1 >"$top/log" 2>&1 </dev/null || { tail "$top/log" >&2 && exit 1; }
done
