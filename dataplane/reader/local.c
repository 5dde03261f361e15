/* SPDX-License-Identifier: Apache-2.0 */
/* Reception from writers of the same worker. Each write is a run of one. */
#include "dataplane/reader/run.h"
#include "dataplane/whc/cache.h"

bool apus_dp_reader_local(struct apus_dp_reader_state *s, const struct apus_dp_entry *e,
			  const struct apus_dp_marks *marks, bool has_passed, struct apus_mono now)
{
	struct apus_dp_reader *reader = s->reader;
	struct apus_dp_reception reception = {.now = now};
	const struct apus_wire_sample sample = {
		e->seq, e->source, e->payload_bytes ? e->payload : NULL, e->payload_bytes};
	const struct apus_dp_sample_run run = {
		.samples = &sample,
		.count = 1,
		.refused = s->refused,
		.marks_seq = e->seq,
		.marks = marks,
		.change = e->kind,
		.filter_word = has_passed ? APUS_DP_FILTER_PASSED : APUS_DP_FILTER_UNKNOWN,
		.has_data = e->payload_bytes && !e->key_only,
	};
	bool is_refused;

	apus_counter_add(&reader->counters.received, 1);
	apus_dp_reception_begin(reader, now);
	is_refused = apus_dp_reader_receive(s, &run, &reception).has_refused;
	if (is_refused)
		reader->room.any_refused = true;
	else
		s->refused = 0;
	apus_dp_reception_end(reader, &reception);
	return !is_refused;
}

/* A sample that is too large is lost whatever the filter says. Sets count every sequence number. */
bool apus_dp_reader_may_be_skipped(const struct apus_dp_reader *reader,
				   const struct apus_guid *writer, uint64_t match_id,
				   uint64_t filter_generation, uint32_t payload_bytes_max)
{
	const struct apus_dp_inbox *inbox = &reader->inbox;

	return inbox->filter && inbox->filter_generation == filter_generation && !inbox->sets &&
	       !inbox->options.last_value && !reader->durable.resumes &&
	       reader->config.payload_bytes_max >= payload_bytes_max &&
	       apus_dp_reader_find_match(reader, writer, match_id);
}

bool apus_dp_reader_rejects(const struct apus_dp_reader *reader, const uint8_t *payload,
			    uint32_t payload_bytes)
{
	const struct apus_dp_inbox *inbox = &reader->inbox;

	return inbox->filter && !inbox->options.last_value &&
	       inbox->filter(inbox->filter_context, payload, payload_bytes) == APUS_DP_REJECT;
}

void apus_dp_reader_skipped(struct apus_dp_reader *reader, uint64_t count)
{
	apus_counter_add(&reader->counters.received, count);
	apus_counter_add(&reader->counters.results[APUS_DP_REJECTED_FILTER], count);
}

void apus_dp_reader_count_skipped(struct apus_dp_reader *reader)
{
	APUS_DP_EACH_WRITER (s, reader) {
		struct apus_dp_writer *w =
			s->local ? apus_dp_worker_writer(reader->worker, s->eid) : NULL;

		if (w)
			reader->worker->upcalls->refilter(w, reader);
	}
}
