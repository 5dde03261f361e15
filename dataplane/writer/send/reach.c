/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the readers that multicast does not reach. The plan serves those by unicast.
 *
 * While it sends, a writer probes each group in rounds. A reader that has not echoed the last round is
 * probed by unicast too. If it echoes only those probes, it is unreached until it echoes the group's
 * again. A reliable reader that knows no probes is unreached for good once it lives on repairs.
 */
#include "base/log.h"
#include "dataplane/writer/send/sender.h"

#define SUSPECT_NS (10 * APUS_NS_PER_MS)
#define MISSES_MAX 8

static void probe(struct apus_dp_writer *w, const struct apus_dp_writer_state *s, bool to_group)
{
	const struct apus_wire_probe probe = {
		.reader.value = to_group ? 0 : s->eid.value, .writer = w->eid, .token = to_group};

	(void)apus_wire_probe(apus_dp_out_at(&w->worker->out, to_group ? &s->multicast : &s->addr,
					     to_group ? NULL : &s->prefix, APUS_WIRE_PROBE_BYTES),
			      &probe);
}

static void miss(struct apus_dp_writer *w, struct apus_dp_writer_state *s, uint8_t weight)
{
	s->reach.misses += weight;
	if (s->reach.misses < MISSES_MAX)
		return;
	s->reach.is_unreached = true;
	apus_counter_add(&w->counters.multicast_fallbacks, 1);
	apus_warn_once(
		&s->reach.has_warned,
		"multicast of writer " APUS_GUID_FORMAT " does not reach reader " APUS_GUID_FORMAT
		", which gets unicast instead; check send.interfaces, multicast.ttl, firewalls and IGMP",
		APUS_GUID_ARGS(w->config.guid), APUS_GUID_ARGS(s->guid));
	apus_dp_writer_derive(w);
}

static void judge_by_repairs(struct apus_dp_writer *w, struct apus_dp_writer_state *s)
{
	const apus_seq progress = s->confirmed - apus_seq_max(s->reach.confirmed, s->announced);

	if (progress <= 0)
		return;
	if (s->reach.repairs >= progress - progress / 8)
		miss(w, s, 2);
	else
		s->reach.misses = 0;
	s->reach.confirmed = s->confirmed;
	s->reach.repairs = 0;
}

void apus_dp_writer_reach_fn(struct apus_dp_timer *timer, struct apus_mono now)
{
	struct apus_dp_writer *w = APUS_CONTAINER_OF(timer, struct apus_dp_writer, reach_timer);
	const struct apus_dp_addr *probed = NULL;

	for (uint32_t i = 0; i < w->match_count; i++) {
		struct apus_dp_writer_state *s = &w->states[w->order[i]];
		const bool is_open = s->reach.misses < MISSES_MAX;

		if (s->group_pays && s->peer.features & APUS_WIRE_FEATURE_PROBES) {
			if (!probed || !apus_dp_addr_equal(probed, &s->multicast))
				probe(w, s, true);
			probed = &s->multicast;
			s->reach.is_asked = s->reach.is_silent && is_open;
			if (s->reach.is_asked)
				probe(w, s, false);
			s->reach.is_silent = true;
		} else if (s->group_pays && is_open) {
			judge_by_repairs(w, s);
		}
	}
	/* A stream that waits for a lost group writes no more, so it needs a further round. */
	if (w->reach_seq != w->sent)
		apus_dp_writer_check_reach(w, now);
	w->reach_seq = w->sent;
}

void apus_dp_writer_echo(struct apus_dp_writer *w, const struct apus_guid *reader, bool of_group,
			 struct apus_mono now)
{
	struct apus_dp_writer_state *s = apus_dp_writer_find_state(w, reader);

	if (s && of_group) {
		const bool was_unreached = s->reach.is_unreached;

		s->reach =
			(struct apus_dp_reach){.has_warned = s->reach.has_warned, .is_known = true};
		if (was_unreached)
			apus_dp_writer_derive(w);
	} else if (s && s->reach.is_asked) {
		s->reach.is_asked = false;
		miss(w, s, 1);
		apus_dp_wheel_arm_by(&w->worker->wheel, &w->reach_timer,
				     apus_mono_add(now, SUSPECT_NS));
	}
}
