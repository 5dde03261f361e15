/* SPDX-License-Identifier: Apache-2.0 */
/* Log times that ignore steps of the wall clock; see steady.h. */
#include "tools/record/steady.h"

#include <stdlib.h>

#include "toolkit/common/session.h"

/* A smaller step goes unnoticed. */
#define TOLERANCE_NS INT64_C(1000000)

/* Reads the clocks again if the thread was preempted between them. */
static int64_t read_offset(int64_t *monotonic_ns_out)
{
	int64_t wall_ns;

	do {
		*monotonic_ns_out = session_now_ns();
		wall_ns = session_wall_ns();
	} while (session_now_ns() - *monotonic_ns_out > TOLERANCE_NS / 2);
	return wall_ns - *monotonic_ns_out;
}

void steady_init(struct steady_clock *c)
{
	int64_t now_ns;
	const int64_t offset_ns = read_offset(&now_ns);

	*c = (struct steady_clock){now_ns + offset_ns, offset_ns};
}

void steady_lead(struct steady_clock *c, int64_t lead_ns)
{
	c->start_ns += lead_ns;
	c->start_offset_ns += lead_ns;
	c->stepped_ns = -lead_ns;
	c->lead_ns = lead_ns;
}

int64_t steady_now(const struct steady_clock *c)
{
	return session_now_ns() + c->start_offset_ns;
}

int64_t steady_time(struct steady_clock *c, int64_t wall_ns)
{
	int64_t ns;

	if (llabs(wall_ns - c->checked_ns) > TOLERANCE_NS) {
		const int64_t stepped_ns = read_offset(&ns) - c->start_offset_ns;

		if (llabs(stepped_ns - c->stepped_ns) > TOLERANCE_NS)
			c->stepped_ns = stepped_ns;
		c->checked_ns = wall_ns;
		c->latest_ns = ns + c->start_offset_ns + 2 * TOLERANCE_NS;
	}
	/* The bounds catch a time that was read just before a step. */
	ns = wall_ns - c->stepped_ns;
	return ns > c->latest_ns ? c->latest_ns : ns < c->start_ns ? c->start_ns : ns;
}
