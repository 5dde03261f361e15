/* SPDX-License-Identifier: Apache-2.0 */
/* The speed for best-effort readers; see throttle.h. */
#include "tools/replay/throttle.h"

#include "toolkit/common/display.h"
#include "toolkit/common/terminal.h"

#define GAP_NS      INT64_C(1000000)
#define NS_PER_BYTE 10

struct survey {
	const char *topic;
	bool is_found;
};

static bool find_best_effort(const struct apus_endpoint_info *e, void *user)
{
	struct survey *s = user;

	s->is_found = !e->is_writer && e->qos->reliability == APUS_BEST_EFFORT &&
		      strcmp(e->topic, s->topic) == 0;
	return !s->is_found;
}

static void follow_readers(struct throttle *t, const struct player *p)
{
	const uint32_t matched = apus_writer_matched(p->writer);
	struct survey s = {p->options.topic};

	if (matched == t->matched)
		return;
	t->matched = matched;
	apus_visit_endpoints(p->options.participant, find_best_effort, &s);
	if (s.is_found && !t->is_on)
		complain(
			"warning: topic %s has a best-effort reader, which slows --fast down and may still lose samples; make it reliable",
			shown(p->track->name));
	t->is_on = s.is_found;
}

void throttle_wait(struct throttle *t, struct session *session, const struct player *p,
		   const struct apus_raw_sample *s)
{
	const int64_t recorded_gap_ns = s->reception_time_ns - t->recorded_ns;
	int64_t gap_ns = (int64_t)s->payload_bytes * NS_PER_BYTE, now_ns;

	if (p->track->publication.qos.reliability != APUS_BEST_EFFORT ||
	    p->qos.reliability == APUS_BEST_EFFORT)
		return;
	follow_readers(t, p);
	t->recorded_ns = s->reception_time_ns;
	if (!t->is_on)
		return;
	gap_ns = gap_ns > GAP_NS ? gap_ns : GAP_NS;
	gap_ns = recorded_gap_ns >= 0 && recorded_gap_ns < gap_ns ? recorded_gap_ns : gap_ns;
	/* A sleep takes too long for short gaps, so the next ones make up for it. */
	now_ns = session_now_ns();
	t->due_ns = t->due_ns + gap_ns > now_ns - GAP_NS ? t->due_ns + gap_ns : now_ns - GAP_NS;
	if (t->due_ns > now_ns)
		session_wait(session, -1, t->due_ns);
}
