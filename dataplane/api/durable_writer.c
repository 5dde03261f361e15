/* SPDX-License-Identifier: Apache-2.0 */
/* What the durability module asks of a writer; see durable.h. */
#include "dataplane/api/durable.h"

#include "base/error.h"
#include "dataplane/writer/internal.h"

uint32_t apus_dp_durable_quorum(const struct apus_writer *w)
{
	return w->dp->config.is_stored && w->dp->config.reliable ? w->dp->config.stores : 0;
}

struct apus_dp_unconfirmed apus_dp_durable_flush(struct apus_writer *w)
{
	struct apus_dp_unconfirmed samples;

	apus_dp_writer_turn(w);
	w->dp->stores.confirms = true;
	apus_dp_writer_release(w->dp, apus_mono_now());
	apus_dp_writer_ask_now(w->dp, apus_mono_now());
	samples = (struct apus_dp_unconfirmed){w->dp->seq.last, w->dp->stores.unchecked_bytes};
	apus_dp_worker_end_turn(w->worker);
	return samples;
}

bool apus_dp_durable_confirm(struct apus_writer *w, struct apus_dp_unconfirmed samples)
{
	bool is_whole;

	apus_dp_writer_turn(w);
	is_whole = !w->dp->stores.has_loss;
	if (samples.last == w->dp->seq.last) {
		w->dp->stores.unchecked_bytes = 0;
		w->dp->stores.has_loss = false;
	}
	apus_dp_worker_end_turn(w->worker);
	return is_whole;
}

/* A reader has acknowledged only what is in its history, on every route. */
static bool is_acked(struct apus_dp_writer *w, const struct apus_guid *reader, apus_seq seq)
{
	const struct apus_dp_writer_state *s;

	if (w->readers.shm_count)
		apus_dp_writer_look_at_shm(w, apus_mono_now());
	s = apus_dp_writer_find_state(w, reader);
	return s && apus_dp_writer_acked_by(w, s) >= seq;
}

bool apus_dp_durable_is_acked(struct apus_writer *w, const struct apus_guid *reader, apus_seq seq)
{
	bool is_done;

	apus_dp_writer_turn(w);
	is_done = is_acked(w->dp, reader, seq);
	apus_dp_worker_end_turn(w->worker);
	return is_done;
}

bool apus_dp_durable_has_delivered(struct apus_writer *w, const struct apus_guid *reader,
				   apus_seq *seq)
{
	bool is_done;

	apus_dp_writer_turn(w);
	if (*seq < 0)
		*seq = w->dp->seq.sent;
	is_done = is_acked(w->dp, reader, *seq) || *seq == 0;
	if (!is_done && apus_dp_writer_find_state(w->dp, reader))
		apus_dp_writer_greet(w->dp, reader);
	apus_dp_worker_end_turn(w->worker);
	return is_done;
}

apus_seq apus_dp_durable_shed(struct apus_writer *w, const struct apus_guid *reader)
{
	const struct apus_dp_writer_state *s;
	apus_seq shed;

	apus_dp_writer_turn(w);
	s = apus_dp_writer_find_state(w->dp, reader);
	shed = s && s->match_id <= w->dp->stores.last_whole_match ? 0 : w->dp->stores.shed;
	apus_dp_worker_end_turn(w->worker);
	return shed;
}

int64_t apus_dp_durable_skip_to(struct apus_writer *w, int64_t number)
{
	int64_t next;

	apus_dp_writer_turn(w);
	next = w->dp->number + 1;
	if (number > next && w->dp->stores.before_skip.seq < w->dp->seq.last)
		w->dp->stores.before_skip = (struct apus_dp_numbered){w->dp->seq.last, next - 1};
	w->dp->number = apus_seq_max(next, number) - 1;
	apus_dp_worker_end_turn(w->worker);
	return next;
}

void apus_dp_durable_note_conflict(struct apus_writer *w, uint32_t store_id)
{
	struct apus_dp_writer *dp = w->dp;

	apus_dp_writer_turn(w);
	for (uint32_t i = 0; i < dp->stores.count; i++) {
		struct apus_dp_writer_state *s = &dp->readers.states[dp->stores.states[i]];

		s->has_conflict |= s->match->store_id == store_id;
	}
	if (dp->stores.source)
		apus_dp_source_wake(dp->stores.source);
	apus_dp_worker_end_turn(w->worker);
}

bool apus_dp_durable_is_refused(struct apus_writer *w)
{
	bool is_refused;

	apus_dp_writer_turn(w);
	is_refused = apus_dp_writer_commit_point(w->dp) == APUS_EEXIST;
	apus_dp_worker_end_turn(w->worker);
	return is_refused;
}

int64_t apus_writer_commit_point(struct apus_writer *writer)
{
	int64_t point;

	if (!writer)
		return apus_fail_argument();
	if (!apus_dp_alive(writer->fork_count))
		return APUS_ECLOSED;
	if (!apus_dp_durable_quorum(writer))
		return apus_fail(
			APUS_ENOENT,
			"writer \"%s\": no store confirms its samples; make it reliable, and TRANSIENT or PERSISTENT",
			writer->topic);
	apus_dp_writer_turn(writer);
	if (writer->dp->readers.shm_count)
		apus_dp_writer_look_at_shm(writer->dp, apus_mono_now());
	point = apus_dp_writer_commit_point(writer->dp);
	apus_dp_worker_end_turn(writer->worker);
	if (point >= 0)
		return point;
	if (point == APUS_EEXIST)
		return apus_fail(
			APUS_EEXIST,
			"writer \"%s\": a store has other samples under the stream's numbers, and takes no more from this writer; give a new run a new stream name",
			writer->topic);
	return apus_fail(
		(int)point, "writer \"%s\": %s; apus_writer_wait_stored() clears this error",
		writer->topic,
		point == APUS_ELIMIT
			? "a sample is too large for the stores; raise their --max-sample"
			: "its full history has dropped unregistered instances before a store had them");
}
