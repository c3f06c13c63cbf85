/* SPDX-License-Identifier: MIT */
#include "run/supervise/page.h"

#include "base/os/task.h"

struct page *
page_new(const struct plan_policy *policy, int64_t lease_end)
{
	struct page *page = task_share(sizeof(*page));

	if (page == NULL)
		return NULL;
	expiry_init(&page->lease, &policy->terms, lease_end);
	page->lease.advisory = policy->advisory;
	page->plans[0] = plan_new(policy, false);
	return page;
}

void
page_publish(struct page *page, const struct plan *plan)
{
	page->plans[(atomic_load(&page->version) + 1) % 2] = *plan;
	atomic_fetch_add(&page->version, 1);
}

struct plan
page_plan(const struct page *page)
{
	for (;;) {
		unsigned version = atomic_load(&page->version);
		struct plan plan = page->plans[version % 2];

		atomic_thread_fence(memory_order_acquire);
		if (atomic_load(&page->version) == version)
			return plan;
	}
}

struct plan_lease
page_lease(const struct page *page)
{
	const struct expiry *lease = &page->lease;

	return (struct plan_lease){ expiry_term_at(lease),
		expiry_kill_at(lease), expiry_dead_at(lease) };
}

void
page_expect_keeper(struct page *page, int64_t at)
{
	atomic_store(&page->keeper_due, at);
}

void
page_note_signal(struct page *page, int number)
{
	if (signal_is_stop(number))
		moment_store_now(&page->signalled);
	page->received |= SIGNAL_BIT(number);
}

void
page_note_delivery(struct page *page, int number)
{
	if (!signal_is_stop(number))
		return;
	moment_store_now(&page->signalled);
	atomic_store(&page->delivered, true);
}
