# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2154,SC2034
# What "./record" and ../stored.bats share:   load common, crontab and this file
#
# VERSION.txt has the keys that a release wrote, one JSON array each (keys.py), and then one JSON object with its report.

STORED=$TESTS/cli/interop/stored
RARE='0 0 29 2 *'

# Whether $VERSION is this one or a later one.
since() { printf '%s\n' "$1" "$VERSION" | sort -CV; }
keys() { /usr/bin/python3 -B "$STORED/keys.py" "$1" "$SERVER_DIR/s"; }

# 1.3.0 ignores the first and the last comment, and generates names for these jobs.  They differ only in their mail.
write_crontab() {
	crontab '# netflock: distant' '' "$NIGHTLY ./note distant; false" "$NIGHTLY ./note unnamed; false" \
		"$(entry good "$NIGHTLY")" "$(entry paused "$NIGHTLY")" \
		'MAILTO=""' '# netflock: twin' '' "$NIGHTLY ./note distant; false"
}

# What the program shows of the recorded locks, as far as $VERSION could.
report() {
	local name
	{
		for name in daily stopped kept; do netflock history --json $name; done
		netflock status --json daily stopped kept slots other
		if since 1.1.0; then
			netflock history --json | jq 'group_by(.name)'
			netflock status --all --json | jq 'sort_by(.name)'
		fi
	} | jq -cs '{report: .}'
}
