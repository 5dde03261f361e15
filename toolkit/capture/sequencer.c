/* SPDX-License-Identifier: Apache-2.0 */
/* Merges the readers of one writer; see sequencer.h. */
#include "toolkit/capture/sequencer.h"

#include <stdlib.h>

#include "toolkit/capture/publication.h"

/* A handover takes a few round trips. Beyond these limits, changes do not wait for its end. */
#define HELD_MAX       65536
#define HELD_BYTES_MAX ((size_t)16 << 20)
#define GAPS_MAX       4096

struct held_change {
	struct held_change *previous, *next;
	struct apus_raw_sample sample;
};

struct sequence_gap {
	int64_t first, last;
};

static void add_gap(struct sequencer *q, int64_t first, int64_t last)
{
	struct sequence_gap *gaps;

	if (first > last || q->gap_count == GAPS_MAX)
		return;
	gaps = reallocarray(q->gaps, q->gap_count + 1, sizeof(*gaps));
	if (!gaps)
		return;
	q->gaps = gaps;
	gaps[q->gap_count++] = (struct sequence_gap){first, last};
}

static bool fill_gap(struct sequencer *q, int64_t seq)
{
	for (size_t i = 0; i < q->gap_count; i++) {
		const struct sequence_gap gap = q->gaps[i];

		if (seq < gap.first || seq > gap.last)
			continue;
		q->gaps[i].first = seq + 1;
		add_gap(q, gap.first, seq - 1);
		return true;
	}
	return false;
}

static void pass_on(struct sequencer *q, const struct apus_raw_sample *s)
{
	if (s->seq > q->last_seq) {
		if (!q->handed_over)
			add_gap(q, q->last_seq + 1, s->seq - 1);
		q->last_seq = s->seq;
	} else if (!fill_gap(q, s->seq)) {
		return;
	}
	q->deliver(q->user, s);
}

/* Passes on the held changes up to `seq`, and those that follow without a gap. */
static void release(struct sequencer *q, int64_t seq)
{
	while (q->held && (q->held->sample.seq <= seq || q->held->sample.seq - 1 <= q->last_seq)) {
		struct held_change *c = q->held;

		pass_on(q, &c->sample);
		q->held = c->next;
		*(c->next ? &c->next->previous : &q->last_held) = NULL;
		q->held_count--;
		q->held_bytes -= c->sample.payload_bytes;
		free(c);
	}
}

static bool hold(struct sequencer *q, const struct apus_raw_sample *s)
{
	struct held_change *before = q->last_held, *c;

	if (q->held_count == HELD_MAX || q->held_bytes > HELD_BYTES_MAX)
		return false;
	c = malloc(sizeof(*c) + sample_data_bytes(s));
	if (!c)
		return false;
	while (before && before->sample.seq > s->seq)
		before = before->previous;
	*c = (struct held_change){before, before ? before->next : q->held, sample_copy(s, c + 1)};
	*(c->previous ? &c->previous->next : &q->held) = c;
	*(c->next ? &c->next->previous : &q->last_held) = c;
	q->held_count++;
	q->held_bytes += s->payload_bytes;
	return true;
}

/* No awaited reader will bring a change up to this sequence number. */
static int64_t settled_seq(const struct sequencer *q)
{
	int64_t seq = INT64_MAX;

	for (unsigned kind = 0; kind < READER_KINDS; kind++)
		if ((q->awaited >> kind & 1) && q->reached[kind] < seq)
			seq = q->reached[kind];
	return seq;
}

void sequencer_add(struct sequencer *q, const struct apus_raw_sample *s, unsigned kind, bool is_own)
{
	const bool follows_gap = s->seq - 1 > q->last_seq;

	if (q->handed_over) {
		/* The writer also waits for its own reader, which may still fill the gap. */
		if (is_own || !follows_gap)
			pass_on(q, s);
		return;
	}
	if (s->seq > q->reached[kind])
		q->reached[kind] = s->seq;
	if (!follows_gap || s->seq <= settled_seq(q) || !hold(q, s)) {
		release(q, s->seq - 1);
		pass_on(q, s);
	}
	release(q, settled_seq(q));
	q->own_started |= is_own;
	q->handed_over = q->own_started && !q->held && settled_seq(q) >= q->last_seq;
}

void sequencer_flush(struct sequencer *q)
{
	q->awaited = 0;
	release(q, INT64_MAX);
}

void sequencer_fini(struct sequencer *q)
{
	free(q->gaps);
}
