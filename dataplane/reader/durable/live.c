/* SPDX-License-Identifier: Apache-2.0 */
/* Runs of a live writer; see live.h. */
#include "dataplane/reader/durable/live.h"

#include "dataplane/reader/durable/resume.h"

static bool has_feed(const struct apus_dp_reader *r)
{
	APUS_DP_EACH_WRITER (s, r)
		if (s->durable.is_feed)
			return true;
	return false;
}

bool apus_dp_live_applies(const struct apus_dp_reader_state *s,
			  const struct apus_dp_sample_run *run)
{
	const struct apus_dp_reader *r = s->reader;
	const struct apus_dp_resume *p = r->durable.resume;

	if (s->durable.is_feed || s->durable.has_values || r->durable.resumes)
		return false;
	if (!s->durable.is_stream)
		return !run->marks && !(r->inbox.options.last_value && has_feed(r));
	return p && !p->has_aged_out && p->since_ns == INT64_MIN &&
	       apus_dp_tag_of(&(struct apus_dp_arrival){.marks = run->marks});
}

static struct apus_dp_latest *latest_of(struct apus_dp_reader *r, const struct apus_dp_instance *i)
{
	return apus_dp_latest_find(r, apus_dp_instances_key(&r->inbox.history.instances, i),
				   i->key_bytes);
}

enum apus_dp_novelty apus_dp_live_judge(struct apus_dp_reader_state *s,
					const struct apus_dp_sample_run *run, size_t idx,
					const struct apus_dp_instance *i, size_t pending)
{
	const struct apus_dp_marks marks = apus_dp_run_marks(run, idx);
	const apus_seq number = apus_wire_original_seq(marks.related_seq);
	const struct apus_dp_resume_writer *w;

	if (s->replaces) {
		const struct apus_dp_latest *l = latest_of(s->reader, i);

		return !l || apus_dp_latest_wants(l, s, &(struct apus_dp_arrival){.marks = &marks},
						  i)
			       ? APUS_DP_NOVELTY_NEW
			       : APUS_DP_NOVELTY_COPY;
	}
	w = apus_dp_resume_find(s->reader->durable.resume, &marks.related_writer);
	if (!w || !w->last || w->ahead.count)
		return APUS_DP_NOVELTY_UNKNOWN;
	if (number <= w->last)
		return APUS_DP_NOVELTY_COPY;
	return number == w->last + 1 + (apus_seq)pending ? APUS_DP_NOVELTY_NEW
							 : APUS_DP_NOVELTY_UNKNOWN;
}

/* The merge needs to see only the last of consecutive samples. */
static void note_merged(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a,
			bool is_new, bool is_last, struct apus_mono now)
{
	struct apus_dp_resume_writer *w;

	if (is_last) {
		if (apus_dp_resume_screen(s, a, now) == APUS_DP_STORED)
			apus_dp_resume_admitted(s, a, now,
						&(struct apus_dp_admission){APUS_DP_STORED});
	} else if (is_new) {
		w = apus_dp_resume_find_or_add(s->reader->durable.resume,
					       &a->marks->related_writer);
		w->last++;
		w->time_ns = apus_seq_max(w->time_ns, a->source_time.ns);
	} else {
		apus_dp_durable_drop(s->reader);
	}
}

void apus_dp_live_note(struct apus_dp_reader_state *s, const struct apus_dp_sample_run *run,
		       size_t idx, struct apus_dp_instance *i, enum apus_dp_novelty novelty,
		       bool is_last, struct apus_mono now)
{
	const bool is_new = novelty == APUS_DP_NOVELTY_NEW;
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_marks marks;
	struct apus_dp_arrival a = apus_dp_run_arrival(run, idx, &marks);
	struct apus_dp_latest *l;

	a.match_slot = s->slot;
	if (is_new && r->inbox.options.last_value && r->inbox.options.exclusive)
		apus_dp_durable_forget_replaced(s, &a, i);
	apus_dp_resume_compare(s, &a);
	if (!s->replaces)
		note_merged(s, &a, is_new, is_last, now);
	else if (!is_new)
		apus_counter_add(&r->counters.results[apus_dp_durable_drop(r)], 1);
	else if ((l = latest_of(r, i)))
		apus_dp_latest_note(l, s, &a, true);
	if (!is_new && is_last)
		apus_dp_reader_assert_writer(s, now);
}
