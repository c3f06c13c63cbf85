#!/bin/bash
# SPDX-License-Identifier: MIT
# A private Redis (or Valkey) on DIR/s, and whoever restarts it: a test cannot, since the server must outlive the test.
# usage: server.sh DIR [SERVER OPTION]...
# Lines on the fifo DIR/control: "start [OPTION]..." (once the last one is dead), "quit".  DIR/pid is the server's.
# If there is a DIR/conf, it is the server's configuration file, which a Sentinel needs.
set -u
dir=$1
shift
conf=

server=$(dirname "$0")/redis-server.sh
# Before 7.0 everybody may use DEBUG and change "dir", and the server does not know these options.
case $("$server" --version) in *v=6.*) debug= ;; *v=*) debug='--enable-debug-command yes --enable-protected-configs yes' ;; *) exit 1 ;; esac

[ ! -e "$dir/conf" ] || conf=$dir/conf

# In the background.  The pid is there before the server answers: whoever has its answer may ask for the pid.
start() {
	echo $BASHPID >"$dir/pid.new"
	mv "$dir/pid.new" "$dir/pid"
	# shellcheck disable=SC2086,SC2094  # a list of words; the server does not read its log
	exec setpriv --pdeathsig KILL -- "$server" ${conf:+"$conf"} --port 0 --unixsocket "$dir/s" --unixsocketperm 700 --save '' \
		--appendonly no --dir "$dir" --logfile "$dir/log" $debug "$@" >>"$dir/log" 2>&1
}

mkfifo "$dir/control"
exec 9<>"$dir/control" 2>>"$dir/log"
start "$@" &
while read -r word more <&9; do
	case $word in
	start)
		wait
		# shellcheck disable=SC2086  # a list of words
		start $more &
		;;
	quit)
		kill -KILL $! 2>/dev/null
		wait
		exit 0
		;;
	esac
done
