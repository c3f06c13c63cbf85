#!/bin/sh
# SPDX-License-Identifier: MIT
# suite: tier=full area=protocol early limit=420
# suite: short='lose-lock limits-late lease-prompt NOHOLD LIMITS_OWN LEASE_FRONT'
#
# Checks the models of the queue protocol, queue.pml, of limits and several
# names in it, limits.pml, of one lease in time, lease.pml, and of a grant on its
# way, grant.pml: the correct ones must hold in every configuration, and must have
# been everywhere; every variant that lacks a rule must be refuted. Prints TAP.
# What is called lease-... or LEASE_... is lease.pml's, and so for the others.
#
# usage: check.sh [NAME]...   these proofs and variants only

set -u
LC_ALL=C
export LC_ALL

here=$(cd "$(dirname "$0")" && pwd) || exit 1
# shellcheck source=tests/lib/tools/tap.sh
. "$here/../../lib/tools/tap.sh"
compiler=$(command -v tcc) || compiler=${CC:-gcc}

# Lines of the tables below: those that $NAMES names, or all.
chosen() {
	if [ -z "$NAMES" ]; then cat; else grep -E "^($NAMES) \|"; fi
}

# name | switches | places that must have been reached | what it says
proofs() {
	chosen <<'END'
hand-over | -DAGAIN -DLEAVE | direct by_message in_reply confirmed left_grant head_told | three clients, one attempt after the other, waiters leave: exclusion, FIFO, no free lock is waited for at all
deaths | -DAGAIN -DLEAVE -DDIE=1 -DIDLE=1 | dead_head grant_lapsed lease_ended in_reply | one vanishes at any moment: the same, but for 5 s
silent | -DN=4 -DSTOP=2 -DDIE=1 -DIDLE=3 | silent_head grant_lapsed lease_ended | the holder vanishes, two who wait are silent one after the other: no more than 5 s for each, and 5 s
go-on | -DSTOP=2 -DCONT -DLEAVE -DIDLE=1 | silent_head grant_lapsed | who was silent goes on: he has his place again
min-hold | -DSTOP=1 -DDIE=1 -DCOOL -DIDLE=2 | cooling grant_lapsed lease_ended | --min-hold counts whoever vanishes, and not for who never ran
lossy | -DLOSSY -DDIE=1 -DSUBLOSS=1 -DIDLE=3 | dead_head grant_lapsed confirmed | messages are lost and late, replies lost, connections broken: no lost wake-up
slow | -DAGAIN -DSLOW -DLEAVE | too_late in_reply | late replies: exclusion, no lost wake-up
elsewhere | -DELSEWHERE=3 -DSUBLOSS=2 -DDIE=1 -DIDLE=3 | dead_head in_reply | a subscriber whom no script can see: no lost wake-up
late | -DLATE -DLEAVE -DDIE=1 -DIDLE=1 | late_kept late_refused | renewals delayed for any time: no ghost after a release
reset | -DRESET -DLATE -DCOOL | revoked late_refused cooling lost | a reset, with late renewals and min-hold: exclusion, no ghost
reset-now | -DRESETNOW -DLATE -DDIE=1 -DIDLE=1 | late_refused lost | a reset --now: no ghost, only its holder has lost it
lose-queue | -DLOSEQUEUE -DLEAVE | free_said | the queue is lost: no free lock is waited for at all
lose-records | -DLOSERECORDS -DLEAVE | no_record | so if the records of who waits are lost
lose-records-silent | -DN=4 -DLOSERECORDS -DSTOP=2 -DIDLE=4 | no_record silent_head | ... though two of them are silent
lose-lock | -DLOSELOCK -DLATE -DDIE=1 -DIDLE=5 | restored held_back displaced release_forgot late_refused | the lock is lost: nobody gets it whom a waiter could tell of, nobody loses it for nothing
lose-all | -DLOSEALL -DLATE -DIDLE=4 | restored held_back lost displaced release_forgot | all is lost: the same, overlap only where nobody could know, and bounded
roll-back | -DROLLBACK -DLATE -DIDLE=4 | restored renewals_lost held_back held_longer lost displaced release_forgot | the server goes back to an older state: the same
roll-back-go-on | -DROLLBACK -DSTOP=1 -DCONT -DIDLE=3 | restored renewals_lost held_longer silent_head lost | ... and who was silent goes on
roll-back-deaths | -DROLLBACK -DDIE=1 -DIDLE=5 | restored renewals_lost held_back dead_head | ... and one vanishes
clock | -DAGAIN -DBACK -DLEAVE | back_grant | the server's clock goes back: fences and places rise
clock-lose | -DBACK -DLOSEALL -DIDLE=4 | back_grant restored | both: fences rise from what was restored
promise | -DLOSELOCK -DTTL=4 -DHOLDFOR=3 -DDIE=1 -DIDLE=7 | held_back dead_head | a long hold-back: nobody who keeps his promises is taken for dead
limits-names | -DLEAVE | direct granted together both idle left | two locks, three requests for one or both, exclusive, for slots or shared: no more than any allows, all or none, FIFO, no deadlock, nobody who could enter is left
limits-deaths | -DDIE=2 -DLEAVE | dead_head expired together both | two of them vanish at any moment: the same
limits-reset | -DRESET -DDIE=1 -DRW | revoked expired both | one of the locks is reset: its holder loses both, or none
limits-lose-queue | -DLOSEQUEUE | asked_again together both | the queue of one lock is lost: the same, and no deadlock
limits-lose-lock | -DLOSELOCK -DONE -DDIE=1 | restored beside lost held_back dead_head expired | a lock is lost, and one who uses it vanishes: who shares it gets it back, whoever else has come; more than may run only where nobody could know
limits-lose-part | -DLOSEPART | part_lost restored beside | only the leases of who shares one are lost: the same, and never too many
limits-lose-all | -DLOSEALL -DRW | restored beside held_back both | one lock or both are lost with all that belongs to them: the same
limits-roll-back | -DROLLBACK -DRW | restored beside gave_way lost held_back expired | the server goes back to an older state: the same
limits-late | -DROLLBACK -DLATE -DONE -DRW | gave_way beside restored | ... and a renewal comes late: no reader, no writer loses a lock for nothing
lease-prompt | -DDEATH -DRESET | ran renewed refused heard front_cleans keeper_cleans ended released revoked | one lease, a quick network, a death, a reset: the command is dead before the lock passes on, nothing revives it
lease-loss | -DLOSS -DDEATH -DRESET | too_late renewed late_reply stray term kill kill_child front_cleans keeper_cleans ended expired released revoked drift | requests and replies late and lost, a death, a reset: the same
lease-keeper-stops | -DLOSS -DSTOPK -DRESET | late_reply kill overdue front_cleans expired revoked | the keeper is stopped, again and again: the same
lease-front-stops | -DLOSS -DSTOPF -DRESET | late_reply kill kill_child expired revoked | the front is stopped, again and again: the same
lease-now | -DRESETNOW -DDEATH | overlap heard refused front_cleans keeper_cleans | a reset --now, or the server forgets: overlap, but bounded
grant-age | | ran refused expired | who judges a grant by the age of its message never runs beside another one, if nobody sets the clock
END
}

# flag | switches | what is refuted without it
variants() {
	chosen <<'END'
OVERTAKE | -DDIE=1 -DIDLE=1 | a newcomer does not overtake the queue
LIMIT | -DIDLE=0 | who holds it keeps others out
DEAD_HEAD | -DN=4 -DDIE=2 -DIDLE=3 | the dead are removed
SILENT | -DN=4 -DSTOP=2 -DIDLE=3 | who does not ask again is dead
HEAD_ONLY | -DN=4 -DSTOP=2 -DIDLE=3 | not only the first one asks again soon
ASKER | -DELSEWHERE=3 -DSUBLOSS=2 -DDIE=1 -DIDLE=3 | who asks is alive
NORECORD | -DLOSERECORDS -DSTOP=1 -DIDLE=2 | a head without a record is dead if he is silent
TOKEN | -DIDLE=0 | an attempt is known by its id, not by its token
RENEW_STATE | -DLATE | what was given back or reset is not renewed
PROOF | -DLOSSY -DDIE=1 -DIDLE=3 | a grant message is a hint, never proof
QUEUE_FIRST | -DIDLE=0 | listen first, then ask
HEAD_UNTOLD | -DDIE=1 -DIDLE=1 | who is first now is told when to ask
NO_REASK | -DLOSSY -DIDLE=3 | everybody asks again
NEW_PLACE | -DSUBLOSS=1 | one asks again with one's first number
FENCE_COUNTER | -DLOSEALL -DIDLE=2 | the fence is not only a counter kept with the key
FENCE_CLOCK | -DBACK | the fence is not only the clock
PLACE_CLOCK | -DBACK | a place is not only the clock
RESTORE_ENDED | -DLATE | a renewal does not revive what was released
RESTORE_NEVER | -DLOSEALL -DIDLE=2 | what the server forgot is restored
RESTORE_ABSENT | -DROLLBACK -DIDLE=4 | ... also if it remembers an older holder
RESTORE_ANY | -DLOSEALL -DLATE -DIDLE=4 | ... but not if somebody had it since
RENEWALS | -DROLLBACK -DIDLE=4 | a lease whose renewals were forgotten goes on
REGRANT | -DROLLBACK -DSTOP=1 -DCONT -DIDLE=5 | who is granted the lock once more has lost it
RELEASE_SILENT | -DLOSEALL -DLATE -DIDLE=4 | a release that finds itself forgotten leaves its fence
RELEASE_PLACE | -DROLLBACK -DIDLE=4 | ... and takes an older place of its own away
NOHOLD | -DLOSELOCK -DIDLE=2 | grants are held back for a holder that was forgotten
LONGER | -DROLLBACK -DIDLE=4 | ... and for one whose renewals were
LEARN | -DROLLBACK -DIDLE=4 | a waiter remembers the latest holder, whoever has it now
RESET_FREE | -DRESET -DLATE -DCOOL | a reset does not free a held lock
RELEASE | -DRESETNOW -DLATE -DDIE=1 -DIDLE=1 | a release takes the lock from nobody else
HAND_OVER | | a release hands over
LEAVE | -DLEAVE | who goes lets the next one in
FROM_REPLY | -DSLOW -DLEAVE | the lease counts from before the request
MIN_HOLD | -DSTOP=1 -DDIE=1 -DCOOL -DIDLE=2 | --min-hold is stored with the grant
PENDING_HOLD | -DSTOP=1 -DDIE=1 -DCOOL -DIDLE=2 | ... but not with one that nobody has confirmed
FREE | -DLOSEQUEUE -DLEAVE | that the lock is free is said aloud
PROMISE | -DLOSELOCK -DTTL=4 -DHOLDFOR=3 -DDIE=1 -DIDLE=7 | nobody is told to ask later than he is waited for
LIMITS_OWN | | the limits of all holders count
LIMITS_FIRST | | the limits count in every name
LIMITS_OVERTAKE | | not even who would fit beside the holders overtakes the queue
LIMITS_ONE | | all who may enter do so at once
LIMITS_REACH | -DLEAVE | a hand-over reaches the other names of those who go
LIMITS_HEADANY | | first in all its names
LIMITS_TWOSTEP | | in all queues by one script, with one number
LIMITS_RESETONE | -DRESET -DRW | a reset revokes all names of its holder
LIMITS_NOHOLD | -DLOSELOCK -DRW | grants are held back for those who share, too
LIMITS_LIFT | -DLOSELOCK -DRW | who comes back to share a lock does not end that
LIMITS_RESTORE | -DLOSELOCK -DONE | who comes back obeys the limits
LIMITS_NEWCOMER | -DLOSEALL -DRW | one more who shares a lock does not bar those from before
LIMITS_ALONE | -DLOSEALL -DRW -DONE | who had it alone does
LIMITS_PART | -DLOSEPART | a lock that knows of more holders than it has leases has lost some
LIMITS_REST | -DLOSELOCK -DRW | who has lost one of his names gives the others back when he asks again
LEASE_FROMREPLY | -DLOSS | the lease counts from before the request, after a renewal, too
LEASE_DRIFT | -DLOSS -DSTOPK | clocks differ by a hundredth
LEASE_START | -DLOSS | no command is started under a lease that is as good as over
LEASE_LATE | -DLOSS -DSTOPK | a renewal that is heard once TERM was due is too late
LEASE_REVIVE | -DLOSS | nothing revives a lease once TERM was sent
LEASE_K0 | -DLOSS | KILL comes a slack before the end
LEASE_ONE | -DLOSS | KILL goes to the whole tree
LEASE_EARLY | -DLOSS | the release waits for the whole tree
LEASE_FRONT | -DDEATH | the front cleans up after the keeper
LEASE_KEEPER | -DDEATH | the keeper cleans up after the front
LEASE_OVERDUE | -DLOSS -DSTOPK | the front kills a keeper that is stopped at the deadline
LEASE_RESET_FREE | -DRESET | a reset does not free a held lock
LEASE_UNHEARD | -DRESETNOW | a refused renewal stops the command
GRANT_JUMP | | nobody sets the clock forward while a grant is judged by the age of its message
END
}

# build DIR SWITCHES...: the verifier DIR/pan. Most of the time goes into
# compiling it, which tcc does many times faster than gcc -O0.
build() {
	dir=$1
	shift
	case ${dir##*/} in
	*.lease-* | *.LEASE_*) model=$here/lease.pml ;;
	*.limits-* | *.LIMITS_*) model=$here/limits.pml ;;
	*.grant-* | *.GRANT_*) model=$here/grant.pml ;;
	*) model=$here/queue.pml ;;
	esac
	mkdir -p "$dir" && cd "$dir" &&
	spin "$@" -a "$model" >spin.out 2>&1 &&
	"$compiler" -O0 -w -DSAFETY -DNOFAIR -o pan pan.c >cc.out 2>&1
}

# prove DIR SWITCHES...: all states, no approximation
prove() {
	dir=$1
	shift
	build "$dir" "$@" && ./pan -m1000000 -w20 >pan.out 2>&1
}

# refute DIR SWITCHES...: stops at the first error
refute() {
	dir=$1
	shift
	build "$dir" "$@" && ./pan -m100000 -w18 >pan.out 2>&1
}

trim() {
	printf '%s\n' "$1" | sed 's/^ *//; s/ *$//'
}

# Complete, without error, and has been where it should have been?
proved() {
	out=$1/pan.out
	grep -q 'errors: 0$' "$out" 2>/dev/null || return 1
	! grep -q -e 'max search depth too small' -e 'out of memory' \
	    -e 'Search not completed' "$out" || return 1
	for place in $2; do
		grep -q "^seen $place [1-9]" "$out" || {
			echo "# never reached: $place"
			return 1
		}
	done
	[ "$(states "$1")" -gt 1000 ]
}

states() {
	awk '/states, stored/ { print $1; exit }' "$1/pan.out"
}

# An assertion failed: neither a crash nor an exhausted search is a refutation.
refuted() {
	grep -q 'errors: [1-9]' "$1/pan.out" 2>/dev/null &&
	grep -q '^pan:1: assertion violated' "$1/pan.out"
}

# One line per row, so that two can run at a time: KIND NAME SWITCHES...
run_row() {
	kind=$1 row=$2
	shift 2
	case $kind in
	prove) prove "$MODEL_DIR/prove.$row" "$@" ;;
	refute) refute "$MODEL_DIR/refute.$row" "-DBUG_$row" "$@" ;;
	esac
}

rows() {
	proofs | while IFS='|' read -r name switches _; do
		trim "prove $(trim "$name") $switches"
	done
	variants | while IFS='|' read -r name switches _; do
		trim "refute $(trim "$name") $switches"
	done
}

report() {
	while IFS='|' read -r name switches places text; do
		[ -n "$name" ] || continue
		dir=$MODEL_DIR/prove.$(trim "$name")
		title="the correct model holds: $(trim "$text")"
		proved "$dir" "$places" &&
		    title="$title ($(states "$dir") states)"
		tap_result $? "$title" "$(explain "$dir" "$switches")"
	done <<END
$(proofs)
END
	while IFS='|' read -r name switches text; do
		[ -n "$name" ] || continue
		name=$(trim "$name")
		dir=$MODEL_DIR/refute.$name
		refuted "$dir"
		tap_result $? "refuted without it: $(trim "$text")" \
		    "$(explain "$dir" "-DBUG_$name $switches")"
	done <<END
$(variants)
END
	tap_finish
}

explain() {
	echo "switches: $2"
	cat "$1/spin.out" "$1/cc.out" "$1/pan.out" 2>/dev/null |
	    grep -e rror -e violated -e 'states, stored' | head -5
}

if [ "${1-}" = --row ]; then
	shift
	run_row "$@"
	exit 0
fi

NAMES=$(IFS='|' && echo "$*")
for name; do
	{ proofs; variants; } | grep -q "^$name |" || {
		echo "Bail out! there is no $name"
		exit 1
	}
done

for tool in spin "${CC:-gcc}"; do
	command -v "$tool" >/dev/null || {
		echo "1..0 # SKIP $tool is not installed"
		exit 0
	}
done

MODEL_DIR=$(mktemp -d) || exit 1
export MODEL_DIR
trap 'rm -rf "$MODEL_DIR"' EXIT
trap 'exit 1' HUP INT TERM

rows | xargs -P 2 -L 1 sh "$here/check.sh" --row
report
