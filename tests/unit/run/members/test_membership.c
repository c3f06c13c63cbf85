/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=supervisor sanitized limit=60 */
#include "run/members/membership.h"

#include "cmocka/test.h"

#define IS(membership, ...)                                               \
	assert_int_equal(                                                 \
	    membership_decide(&(struct membership_facts){ __VA_ARGS__ }), \
	    MEMBERSHIP_##membership)
#define WAS(membership) .previous = MEMBERSHIP_##membership
#define BELOW(membership) .guardian = MEMBERSHIP_##membership
#define TIMED_OUT .ending = ENDING_INNER_TIMEOUT
#define LINGERING .ending = ENDING_LINGERING
#define EARLY_ORPHAN .orphan = true, .undisturbed = true

TEST(a_process_detaches_by_a_session_or_by_nohup_and_for_good)
{
	IS(ATTACHED, .undisturbed = true);
	IS(ATTACHED, EARLY_ORPHAN);
	IS(DETACHED, .own_session = true);
	IS(DETACHED, .nohup = true);
	IS(DETACHED, WAS(DETACHED));
}

TEST(it_leaves_only_if_its_parent_exits_before_any_interruption)
{
	IS(LEFT, .own_session = true, EARLY_ORPHAN);
	IS(LEFT, .nohup = true, EARLY_ORPHAN);
	IS(LEFT, WAS(DETACHED), EARLY_ORPHAN);
	IS(DETACHED, .own_session = true, .undisturbed = true);
	IS(DETACHED, .own_session = true, .orphan = true);
	IS(LEFT, WAS(LEFT), .orphan = true);
}

TEST(a_process_that_is_older_than_the_lock_has_left)
{
	IS(LEFT, .older = true);
	IS(LEFT, .older = true, .dismissed = true);
	IS(DISMISSED, .older = true, .other_job = true);
	IS(ATTACHED, .other_job = true);
}

TEST(so_has_one_that_a_script_starts_after_its_release)
{
	IS(DISMISSED, .later = true);
}

TEST(the_lingering_keeper_of_a_nested_call_never_leaves)
{
	IS(DETACHED, .nested = true, .own_session = true, EARLY_ORPHAN);
	IS(DETACHED, .nested = true, .own_session = true, TIMED_OUT);
}

TEST(only_a_detached_process_is_dismissed)
{
	IS(DISMISSED, .dismissed = true, .own_session = true);
	IS(DISMISSED, .dismissed = true, .nohup = true, WAS(LEFT));
	IS(DISMISSED, WAS(DISMISSED), .older = true);
	IS(ATTACHED, .dismissed = true);
}

TEST(descendants_follow_their_parent)
{
	IS(DETACHED, BELOW(DETACHED), .undisturbed = true);
	IS(LEFT, BELOW(LEFT), WAS(DETACHED));
	IS(DISMISSED, BELOW(DISMISSED));
}

TEST(the_main_process_and_what_is_being_stopped_never_detach)
{
	IS(ATTACHED, .essential = true, .own_session = true, EARLY_ORPHAN);
	IS(ATTACHED, .essential = true, .older = true, BELOW(DISMISSED));
	IS(ATTACHED, .essential = true, TIMED_OUT);
}

TEST(after_a_timeout_only_a_detached_process_outside_its_group_leaves)
{
	IS(DETACHED, TIMED_OUT, .regrouped = true);
	IS(DETACHED, TIMED_OUT, .regrouped = true, .own_session = true);
	IS(ATTACHED, TIMED_OUT);
	IS(LEFT, TIMED_OUT, .descriptor = true);
	IS(DETACHED, TIMED_OUT, .descriptor = true, .regrouped = true);
	IS(LEFT, TIMED_OUT, .own_session = true, WAS(DETACHED));
	IS(LEFT, TIMED_OUT, .regrouped = true, WAS(LEFT));
}

TEST(a_new_orphan_of_a_lingering_job_keeps_the_lock)
{
	IS(DETACHED, LINGERING, .is_new = true, EARLY_ORPHAN);
	IS(DETACHED, LINGERING, .own_session = true);
	IS(ATTACHED, LINGERING, EARLY_ORPHAN);
	IS(ATTACHED, LINGERING, .is_new = true);
	IS(ATTACHED, .ending = ENDING_FAILED, .is_new = true, EARLY_ORPHAN);
	IS(LEFT, LINGERING, BELOW(LEFT));
}

RUN_TESTS()
