/* SPDX-License-Identifier: Apache-2.0 */
/* The BURST submessages of new samples and of backlogs: the loops that every small sample takes for each address. */
#include "dataplane/writer/bookkeeping.h"

#include <sys/param.h>

/* What is the same for all samples to one target. */
struct terms {
	const struct apus_dp_entry *entries;
	uint32_t most_bytes;
	apus_seq
		results_from; /* a run may say that the samples from here on have passed; 0: never */
};

static APUS_ALWAYS_INLINE struct terms terms_for(const struct apus_dp_writer *w,
						 const struct apus_dp_writer_target *target)
{
	const struct apus_dp_worker *worker = w->worker;
	const struct apus_dp_writer_state *s = &w->readers.states[target->states[0]];
	/* A path with a small MTU may divide a sample above one fragment on the wire, and a device may send one in place. */
	const uint32_t copied =
		w->attached.region ? APUS_DP_OUT_COPY_BYTES : APUS_WIRE_RECORD_BYTES_MAX;
	const uint32_t whole = MIN(worker->out.mtu.piece_bytes, worker->config.fragment_bytes);
	/* The results of several filters differ from sample to sample, so those readers evaluate their own. */
	const bool has_results = target->state_count == 1 && apus_dp_is_filtered(s);

	return (struct terms){w->cache.entries, MIN(copied, whole),
			      has_results ? apus_seq_max(s->filtered_from, s->signed_from) : 0};
}

static APUS_ALWAYS_INLINE bool fits_record(const struct apus_dp_entry *e, uint32_t most_bytes)
{
	return e->payload_bytes - 4 <= most_bytes - 4 && !e->kind && !e->key_only;
}

/* Returns the entry of the next wanted change if a record can describe it, and else NULL. */
static APUS_ALWAYS_INLINE const struct apus_dp_entry *
next_record(struct terms t, const uint32_t *slots, uint64_t wanted)
{
	const uint32_t slot = slots[__builtin_ctzll(wanted)];
	const struct apus_dp_entry *e;

	if (APUS_UNLIKELY(slot == APUS_SHM_NO_SLOT))
		return NULL;
	e = &t.entries[slot];
	return APUS_LIKELY(fits_record(e, t.most_bytes)) ? e : NULL;
}

static APUS_ALWAYS_INLINE apus_seq results_of(struct terms t, const struct apus_dp_entry *e)
{
	return t.results_from && e->evaluated && !e->unsure && e->seq >= t.results_from
		       ? t.results_from
		       : 0;
}

/* Returns false if the sample's inline QoS is its alone. */
static APUS_ALWAYS_INLINE bool describe(struct terms t, const struct apus_dp_entry *e,
					struct apus_dp_run_qos *out)
{
	const struct apus_dp_marks *m = apus_dp_cache_marks(e);

	*out = (struct apus_dp_run_qos){results_of(t, e), m->coherent_seq,
					m->related_seq ? (uint64_t)m->related_seq - (uint64_t)e->seq
						       : 0,
					m->related_writer};
	return !m->group_seq && (!m->related_seq || apus_wire_is_original(m->related_seq));
}

static APUS_ALWAYS_INLINE bool shares(struct terms t, const struct apus_dp_entry *e,
				      const struct apus_dp_run_qos *qos, bool is_marked)
{
	struct apus_dp_run_qos own;

	if (!is_marked)
		return !e->marked && results_of(t, e) == qos->results_from;
	return describe(t, e, &own) && own.results_from == qos->results_from &&
	       own.coherent_seq == qos->coherent_seq && own.original == qos->original &&
	       apus_guid_equal(&own.origin, &qos->origin);
}

/* Adds records to a datagram's open run. Returns the bits of `wanted` that are left. */
static APUS_ALWAYS_INLINE uint64_t add_records(struct apus_dp_writer *w, struct terms t,
					       struct apus_dp_datagram *d, const uint32_t *slots,
					       uint64_t wanted, struct apus_dp_portion *p)
{
	struct apus_wire_burst_out burst = d->burst;
	const bool is_marked = d->run_qos.coherent_seq || d->run_qos.original;
	int64_t left_bytes = (int64_t)p->budget_bytes - p->bytes;
	/* Numbers up to `covered` are merely not in this run. */
	int skip = burst.last == p->covered ? p->skip : APUS_WIRE_SKIP_NO_GAP;
	uint32_t count = 0, gaps = 0;

	for (; wanted && left_bytes > 0; wanted &= wanted - 1, count++, skip = p->skip) {
		const struct apus_dp_entry *e = next_record(t, slots, wanted);
		const apus_seq before = burst.last;
		uint32_t bytes;

		if (!e || !shares(t, e, &d->run_qos, is_marked))
			break;
		bytes = e->payload_bytes;
		if ((e->seq != before + 1 && skip == APUS_DP_NO_SKIP) ||
		    !apus_wire_burst_add(&burst, e->seq, (enum apus_wire_skip)skip, e->source,
					 e->payload, bytes))
			break;
		if (burst.last != before + 1)
			gaps += skip != APUS_WIRE_SKIP_NO_GAP;
		left_bytes -= apus_wire_padded(bytes) + APUS_WIRE_OVERHEAD_BYTES;
	}
	if (!count)
		return wanted;
	apus_wire_burst_commit(&burst, &d->builder);
	d->burst = burst;
	p->covered = burst.last;
	p->bytes = (uint32_t)(p->budget_bytes - left_bytes);
	p->samples += count;
	apus_counter_add(&w->counters.gaps, gaps);
	apus_counter_add(&w->counters.filter_info, d->run_qos.results_from ? count : 0);
	return wanted;
}

static inline bool ends_in_burst(const struct apus_dp_datagram *d)
{
	return d && d->burst.end == d->builder.bytes + d->builder.length;
}

/* Begins a run for a sample, in the BURST of `d` if that is possible. Returns its datagram, or NULL if the sample
 * needs a DATA. */
static APUS_ALWAYS_INLINE struct apus_dp_datagram *begin(struct apus_dp_writer *w, struct terms t,
							 struct apus_dp_datagram *d,
							 const struct apus_dp_writer_target *target,
							 const struct apus_dp_entry *e)
{
	struct apus_wire_data_out first = {target->reader, w->eid, e->seq, NULL, e->payload_bytes};
	uint8_t info[APUS_DP_FILTER_INFO_BYTES];
	struct apus_wire_inline_out qos;
	const bool is_shared = target->runs == APUS_DP_ANY_RUNS;
	struct apus_dp_run_qos shared;

	if (!describe(t, e, &shared))
		return NULL;
	if (e->marked || shared.results_from) {
		qos = apus_dp_marks_qos(apus_dp_cache_marks(e));
		qos.filter_info = info;
		qos.filter_info_bytes =
			apus_dp_writer_filter_info(w, (uint32_t)(e - t.entries), target->states,
						   shared.results_from != 0, info);
		first.qos = &qos;
	}
	if (is_shared && ends_in_burst(d) && d->is_shared &&
	    apus_wire_burst_begin_run(&d->burst, &first, e->source)) {
		d->reader = first.reader;
		d->writer = first.writer;
	} else if (!(d = apus_dp_out_burst(&w->worker->out, target->to, target->dest, e->source,
					   &first))) {
		return NULL;
	}
	d->is_shared = is_shared;
	d->run_qos = shared;
	return d;
}

/* The lowest `count` bits that are set in a mask. */
static uint64_t lowest_bits(uint64_t mask, uint32_t count)
{
	uint64_t rest = count < APUS_DP_SHARE_MAX ? mask : 0;

	for (; rest && count; count--)
		rest &= rest - 1;
	return mask ^ rest;
}

/* A group on trial gets a copy of the samples, without the GAPs. */
static APUS_NOINLINE void put_copy(struct apus_dp_writer *w, struct apus_dp_writer_target target,
				   struct apus_dp_span span)
{
	target.to = target.trial;
	target.trial = NULL;
	while (span.wanted) {
		struct apus_dp_position at = {apus_dp_span_next(&span), 0};
		struct apus_dp_portion all = {at.seq - 1, APUS_WIRE_SKIP_NO_GAP, UINT32_MAX,
					      UINT32_MAX};

		if (apus_dp_writer_put_burst(w, &target, &span, &all))
			continue;
		(void)apus_dp_writer_put(w, span.slots[at.seq - span.first], &at, &target, 0);
		span.wanted &= span.wanted - 1;
	}
}

bool apus_dp_writer_put_burst(struct apus_dp_writer *w, const struct apus_dp_writer_target *target,
			      struct apus_dp_span *span, struct apus_dp_portion *p)
{
	struct apus_dp_datagram *open = apus_dp_out_find(&w->worker->out, target->to),
				*d = open && apus_dp_datagram_is_for(open, target->dest) ? open
											 : NULL;
	const bool follows =
		d && d->writer.value == w->eid.value && d->reader.value == target->reader.value;
	/* A sample stays a DATA unless it has a neighbour, which makes a further one likely. */
	const bool has_neighbour = follows || span->wanted & (span->wanted - 1) ||
				   (target->runs == APUS_DP_ANY_RUNS &&
				    (w->worker->journal.is_mixed || (d && d->writer.value)));
	const uint64_t allowed = lowest_bits(span->wanted, p->budget_samples);
	const struct terms t = terms_for(w, target);
	bool is_open = follows && ends_in_burst(d) &&
		       (d->burst.last == p->covered || apus_dp_span_next(span) == p->covered + 1);
	uint64_t left = allowed;

	for (; left && p->bytes < p->budget_bytes && has_neighbour; is_open = false) {
		const struct apus_dp_entry *e = next_record(t, span->slots, left);

		if (!e ||
		    (!is_open && (e->seq != p->covered + 1 || !(d = begin(w, t, d, target, e)))))
			break;
		left = add_records(w, t, d, span->slots, left, p);
		apus_invariant(is_open || p->covered >= e->seq);
	}
	span->wanted ^= allowed ^ left;
	apus_counter_add(&w->counters.data_sent, p->samples);
	if (APUS_UNLIKELY(target->trial))
		put_copy(
			w, *target,
			(struct apus_dp_span){span->slots, span->first, span->end, allowed ^ left});
	return p->samples != 0;
}

/* --- the plain samples of several writers ---------------------------------------------------- */

/* What a record says of the numbers in front of a subflow's next sample, which it has not sent; or APUS_DP_NO_SKIP. */
static APUS_NOINLINE int skip_to(const struct apus_dp_writer *w, struct apus_dp_destination *d,
				 apus_seq seq)
{
	d->subflow.next.seq = seq;
	return seq - d->subflow.covered <= UINT32_MAX ? apus_dp_subflow_skip(w, d)
						      : APUS_DP_NO_SKIP;
}

/* Adds a sample to the open run of `latest`, or begins a run for it. Returns false, with nothing changed, if the BURST
 * has no room. A run begins with the numbers that it skips, so it needs no GAP. */
static APUS_ALWAYS_INLINE bool add_plain(struct apus_wire_burst_out *burst,
					 const struct apus_dp_destination *latest,
					 const struct apus_dp_destination *d,
					 const struct apus_dp_entry *e, int skip)
{
	const struct apus_wire_data_out first = {d->target.reader, d->subflow.writer->eid,
						 d->subflow.covered + 1, nullptr, e->payload_bytes};
	struct apus_wire_burst_out grown = *burst;

	if ((d != latest && !apus_wire_burst_begin_run(&grown, &first, e->source)) ||
	    !apus_wire_burst_add(&grown, e->seq, (enum apus_wire_skip)skip, e->source, e->payload,
				 e->payload_bytes))
		return false;
	*burst = grown;
	return true;
}

/* Begins a BURST with a sample. Returns its datagram, or NULL if the sample needs a DATA. */
static APUS_NOINLINE struct apus_dp_datagram *open_plain(const struct apus_dp_destination *d,
							 const struct apus_dp_entry *e, int skip)
{
	const struct apus_dp_writer *w = d->subflow.writer;
	/* The record may need a word for the numbers that it skips. */
	const struct apus_wire_data_out first = {d->target.reader, w->eid, d->subflow.covered + 1,
						 nullptr, e->payload_bytes + 4};
	struct apus_dp_datagram *g =
		apus_dp_out_burst(&w->worker->out, d->target.to, d->target.dest, e->source, &first);
	[[maybe_unused]] const bool is_added = g && add_plain(&g->burst, d, d, e, skip);

	apus_invariant(is_added || !g);
	return g;
}

static APUS_ALWAYS_INLINE void commit_plain(struct apus_dp_datagram *g,
					    struct apus_wire_burst_out burst,
					    const struct apus_dp_destination *latest)
{
	if (!latest)
		return;
	apus_wire_burst_commit(&burst, &g->builder);
	g->burst = burst;
	g->reader = latest->target.reader;
	g->writer = latest->subflow.writer->eid;
	g->is_shared = true;
	g->run_qos = (struct apus_dp_run_qos){};
}

/* These runs are short, so a filtered reader evaluates its filter sooner than it would read the results. */
uint32_t apus_dp_journal_put_plain(struct apus_dp_worker *worker,
				   const struct apus_dp_writer_target *target,
				   struct apus_dp_notes notes)
{
	const uint32_t most_bytes = MIN(APUS_DP_OUT_COPY_BYTES, MIN(worker->out.mtu.piece_bytes,
								    worker->config.fragment_bytes));
	struct apus_dp_datagram *g = apus_dp_out_find(&worker->out, target->to);
	const struct apus_dp_destination *latest = nullptr;
	struct apus_wire_burst_out burst = {}; /* has no room */

	if (ends_in_burst(g) && g->is_shared && apus_dp_datagram_is_for(g, target->dest))
		burst = g->burst;
	for (; notes.at < notes.end; notes.at++) {
		const struct apus_dp_note *n = &worker->journal.notes[notes.at];
		struct apus_dp_writer *w = n->writer;
		struct apus_dp_destination *d = w->share.sender;
		int skip = APUS_WIRE_SKIP_NO_GAP;

		if (!d)
			continue;

		const struct apus_dp_entry *e = &w->cache.entries[n->slot];

		if (APUS_UNLIKELY(d->way != APUS_DP_WAY_PLAIN))
			break;
		if (d->filtered && !(d->wanted >> (e->seq - apus_dp_share_first(w)) & 1))
			continue;
		if (APUS_UNLIKELY(!fits_record(e, most_bytes) || e->marked) ||
		    (APUS_UNLIKELY(e->seq != d->subflow.covered + 1) &&
		     (skip = skip_to(w, d, e->seq)) == APUS_DP_NO_SKIP))
			break;
		if (APUS_UNLIKELY(!burst.end || !add_plain(&burst, latest, d, e, skip))) {
			commit_plain(g, burst, latest);
			if (!(g = open_plain(d, e, skip)))
				return notes.at;
			burst = g->burst;
		}
		latest = d;
		d->subflow.covered = e->seq;
		d->plain_count++;
		d->credit_bytes += apus_wire_padded(e->payload_bytes) + APUS_WIRE_OVERHEAD_BYTES;
		if (APUS_UNLIKELY(skip != APUS_WIRE_SKIP_NO_GAP))
			apus_counter_add(&w->counters.gaps, 1);
	}
	commit_plain(g, burst, latest);
	return notes.at;
}
