/* SPDX-License-Identifier: Apache-2.0 */
/* Counts and logs why a reader's samples may be out of order or outdated; see durable.h. */
#include "base/log.h"
#include "dataplane/reader/durable/resume.h"

/* Each store reports a doubt for each origin, so the log names a cause only this often. */
#define DOUBTS_NS (3600 * APUS_NS_PER_SEC)

/* The reader's own cause follows those of the stores. */
enum { UNSENT = APUS_FEED_DOUBT_COUNT };

static const char *const doubt_texts[] = {
	[APUS_FEED_DOUBTS_ORDER] =
		"samples in the wrong order: a writer reached the stores late or has a wrong clock; synchronise the clocks, write the current values again, and see apus store --accept-losses",
	[APUS_FEED_DOUBTS_VALUE] =
		"outdated values: a store has missed changes that the others no longer have; write or dispose of the quiet instances again",
	[APUS_FEED_DOUBTS_WRITER] =
		"outdated values: the stores have removed changes that replaced the values of a running writer; restart the writers that have given up their instances",
	[APUS_FEED_DOUBTS_KEY] =
		"outdated values: a store has kept samples without knowing their key; give it the type with --idl, and see apus store --accept-losses",
	[APUS_FEED_DOUBTS_VERSION] =
		"too few or outdated values: a store has changes of a type or QoS that the reader does not match; read them with those of their writer, or write the keys again",
	[APUS_FEED_DOUBTS_DEPTH] =
		"an incomplete history: its store has copied samples from one with --depth; give all stores of a topic the same --depth, and see apus store --accept-losses",
	[APUS_FEED_DOUBTS_STREAM] =
		"too few samples: two of its partitions have different streams of one name, and it takes each number once; read those partitions apart, and give each stream a name of its own",
	[UNSENT] =
		"too few or outdated values: a store has removed changes while the reader was out of reach or behind; read the topic anew, and raise --max-age, --max-size or --keep-disposed",
};

static void report_doubts(struct apus_dp_reader *r, uint32_t causes, struct apus_mono now)
{
	struct apus_dp_durable *d = &r->durable;

	/* The recorder has a reader for each version. */
	causes &= d->is_recorder ? ~(1U << APUS_FEED_DOUBTS_VERSION) : ~0U;
	if (!causes)
		return;
	apus_counter_add(&r->counters.stored_doubts, 1);
	if (now.ns - d->doubted_at.ns > DOUBTS_NS)
		d->doubts = 0;
	for (uint32_t cause = 0; cause <= UNSENT; cause++) {
		if (!((causes & ~d->doubts) >> cause & 1) || !doubt_texts[cause])
			continue;
		d->doubted_at = now;
		apus_warn("reader \"%s\" may get %s", r->topic, doubt_texts[cause]);
	}
	d->doubts |= causes;
}

void apus_dp_doubts_report_unsent(struct apus_dp_reader *r, struct apus_mono now)
{
	report_doubts(r, 1U << UNSENT, now);
}

void apus_dp_doubts_take(struct apus_dp_reader *r, uint32_t causes, struct apus_mono now)
{
	/* A race has no text. */
	report_doubts(r, causes % (1U << UNSENT) & ~(1U << APUS_FEED_DOUBTS_RACE), now);
}
