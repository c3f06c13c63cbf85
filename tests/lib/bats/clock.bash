# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2154
# A file's server under a clock that is $CLOCKSHIM milliseconds (the file's text) off: clock_setup_file, step MS.

clock_setup_file() {
	export CLOCKSHIM=$BATS_FILE_TMPDIR/clock
	echo 0 >"$CLOCKSHIM"
	export SERVER_PRELOAD=$TOOLS/clockshim.so
	common_setup_file
}

# Set the server's clock so many ms off the real time.
step() {
	echo "$1" >"$CLOCKSHIM.new"
	mv "$CLOCKSHIM.new" "$CLOCKSHIM"
}

# write_clock_wrapper FILE PROGRAM CLOCK [ASSIGNMENT]: write a script that runs PROGRAM with the offset in the file CLOCK.
# shellcheck disable=SC2016
write_clock_wrapper() {
	printf '#!/bin/sh\n%s CLOCKSHIM=%q LD_PRELOAD=%q${LD_PRELOAD:+:$LD_PRELOAD} ASAN_OPTIONS=${ASAN_OPTIONS:-%q}:verify_asan_link_order=0 exec %q "$@"\n' \
		"${4:-}" "$3" "$TOOLS/clockshim.so" "$ASAN_OPTIONS" "$2" >"$1"
	chmod +x "$1"
}
