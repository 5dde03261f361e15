/* SPDX-License-Identifier: Apache-2.0 */
/* Timer wheel; see wheel.h. */
#include "dataplane/core/wheel.h"

#include "base/atomics.h"

#include <string.h>

static void unlink_timer(struct apus_dp_timer *timer)
{
	*timer->link = timer->next;
	if (timer->next)
		timer->next->link = timer->link;
	timer->link = NULL;
	timer->next = NULL;
}

static void link_timer(struct apus_dp_timer **head, struct apus_dp_timer *timer)
{
	timer->next = *head;
	timer->link = head;
	if (*head)
		(*head)->link = &timer->next;
	*head = timer;
}

void apus_dp_wheel_init(struct apus_dp_wheel *wheel, struct apus_mono now)
{
	memset(wheel, 0, sizeof(*wheel));
	wheel->tick = now.ns / APUS_DP_WHEEL_TICK_NS;
	wheel->next.ns = INT64_MAX;
}

void apus_dp_wheel_arm(struct apus_dp_wheel *wheel, struct apus_dp_timer *timer,
		       struct apus_mono due)
{
	int64_t tick = due.ns / APUS_DP_WHEEL_TICK_NS;

	if (apus_dp_timer_armed(timer))
		unlink_timer(timer);
	else
		wheel->armed_count++;
	if (tick < wheel->tick)
		tick = wheel->tick;
	if (apus_mono_before(due, wheel->next))
		wheel->next = due;
	timer->due = due;
	link_timer(&wheel->slots[tick % APUS_DP_WHEEL_SLOTS], timer);
}

void apus_dp_wheel_cancel(struct apus_dp_wheel *wheel, struct apus_dp_timer *timer)
{
	if (!apus_dp_timer_armed(timer))
		return;
	unlink_timer(timer);
	if (--wheel->armed_count == 0)
		wheel->next.ns = INT64_MAX;
}

/* Fires the due timers of one slot. The slot's list is moved aside first: a callback may arm timers
 * into this very slot, and cancel any timer, also one still in the list moved aside. */
static int run_slot(struct apus_dp_wheel *wheel, struct apus_dp_timer **slot, struct apus_mono now)
{
	struct apus_dp_timer *list = *slot;
	int fired = 0;

	if (!list)
		return 0;
	*slot = NULL;
	list->link = &list;
	while (list) {
		struct apus_dp_timer *timer = list;

		unlink_timer(timer);
		if (apus_mono_before(now, timer->due)) {
			link_timer(slot, timer);
			continue;
		}
		wheel->armed_count--;
		timer->fn(timer, now);
		fired++;
	}
	return fired;
}

/* Only the timers of the present round count within a slot. If it has none, a later round decides. */
static struct apus_mono find_next(const struct apus_dp_wheel *wheel)
{
	struct apus_mono next = {INT64_MAX};

	for (int64_t tick = wheel->tick;
	     wheel->armed_count && tick < wheel->tick + APUS_DP_WHEEL_SLOTS; tick++) {
		for (const struct apus_dp_timer *t =
			     wheel->slots[(uint64_t)tick % APUS_DP_WHEEL_SLOTS];
		     t; t = t->next)
			if (apus_mono_before(t->due, next))
				next = t->due;
		if (next.ns < (tick + 1) * APUS_DP_WHEEL_TICK_NS)
			break;
	}
	return next;
}

int apus_dp_wheel_run(struct apus_dp_wheel *wheel, struct apus_mono now)
{
	int64_t tick = wheel->tick;
	int fired = 0;

	if (now.ns / APUS_DP_WHEEL_TICK_NS > tick)
		wheel->tick = now.ns / APUS_DP_WHEEL_TICK_NS;
	if (APUS_LIKELY(apus_mono_before(now, wheel->next)))
		return 0;
	/* After a long sleep one round covers every slot. */
	if (wheel->tick - tick >= APUS_DP_WHEEL_SLOTS)
		tick = wheel->tick - APUS_DP_WHEEL_SLOTS + 1;
	for (; tick <= wheel->tick; tick++)
		fired += run_slot(wheel, &wheel->slots[tick % APUS_DP_WHEEL_SLOTS], now);
	wheel->next = find_next(wheel);
	return fired;
}
