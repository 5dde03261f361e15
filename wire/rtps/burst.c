/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes the BURST submessage; see burst.h. */
#include "wire/rtps/next.h"

#define LENGTH_MASK 0x3ffu
#define SKIP_MASK   0xfc00u

static_assert(APUS_WIRE_SEQ_MAX <= INT64_MAX - APUS_WIRE_RUN_MAX, "no number of a part overflows");

/* Stands behind the latest sample. */
struct cursor {
	const uint8_t *at, *end;
	apus_seq seq;
	struct apus_wall timestamp;
};

static inline bool is_at_record(const struct cursor *c)
{
	return c->end - c->at >= 8 && apus_wire_load_u32(c->at, true) & LENGTH_MASK;
}

/* Reads what follows the word of a record that skips numbers, or has a long step. */
static APUS_ALWAYS_INLINE bool read_extras(struct cursor *c, uint32_t word, int32_t *step_ns,
					   struct apus_wire_run *run)
{
	const uint32_t skip = word >> 10 & 3;
	uint32_t skipped = word >> 12 & 15;

	if (skipped == APUS_WIRE_RECORD_LONG_SKIP) {
		skipped = apus_wire_load_u32(c->at, true);
		c->at += 4;
	}
	if ((skip && !skipped) || skipped >= APUS_WIRE_SEQ_MAX - c->seq || c->end - c->at < 4)
		return false;
	c->seq += skipped;
	run->skips |= (uint32_t)(skipped != 0) << skip;
	if (*step_ns == APUS_WIRE_RECORD_LONG_STEP) {
		*step_ns = (int32_t)apus_wire_load_u32(c->at, true);
		c->at += 4;
	}
	return true;
}

/* Decodes the records of a run into the samples from `s` to before `full`. Returns the next sample, or NULL. */
static APUS_ALWAYS_INLINE struct apus_wire_sample *read_records(struct cursor *c,
								struct apus_wire_sample *s,
								const struct apus_wire_sample *full,
								struct apus_wire_run *run)
{
	uint32_t payload_bytes = 0, count = 0;

	run->samples = s;
	run->next = c->seq + 1;
	run->skips = 0;
	for (; s < full && c->end - c->at >= 8; s++, count++) {
		const uint32_t word = apus_wire_load_u32(c->at, true),
			       bytes = (word & LENGTH_MASK) * 4;
		int32_t step_ns = (int16_t)(word >> 16);

		if (!bytes)
			break;
		c->at += 4;
		if (APUS_UNLIKELY(word & SKIP_MASK || step_ns == APUS_WIRE_RECORD_LONG_STEP) &&
		    !read_extras(c, word, &step_ns, run))
			return NULL;
		c->timestamp.ns += step_ns;
		if (APUS_UNLIKELY(bytes > c->end - c->at || !apus_wire_time_holds(c->timestamp)))
			return NULL;
		*s = (struct apus_wire_sample){++c->seq, c->timestamp, c->at, bytes,
					       (enum apus_wire_skip)(word >> 10 & 3)};
		c->at += bytes;
		payload_bytes += bytes;
	}
	run->count = count;
	run->payload_bytes = payload_bytes;
	return APUS_LIKELY(count && c->seq <= APUS_WIRE_SEQ_MAX) ? s : NULL;
}

/* Returns the end of the list, or NULL. */
static APUS_NOINLINE const uint8_t *read_qos(const uint8_t *at, const uint8_t *end,
					     struct apus_wire_inline_qos *qos)
{
	struct apus_wire_cursor r = apus_wire_cursor_make(at, (size_t)(end - at), true);

	*qos = (struct apus_wire_inline_qos){0};
	return apus_wire_take_inline_qos(&r, APUS_WIRE_VENDOR, qos) == APUS_WIRE_ACCEPT
		       ? at + qos->list_bytes
		       : NULL;
}

static APUS_ALWAYS_INLINE bool read_head(struct cursor *c, struct apus_wire_data *head)
{
	uint32_t word;

	if (APUS_UNLIKELY(c->end - c->at < APUS_WIRE_HEAD_BYTES))
		return false;
	word = apus_wire_load_u32(c->at, true);
	head->reader.value = apus_wire_load_u32(c->at + 4, false);
	head->writer.value = apus_wire_load_u32(c->at + 8, false);
	head->seq = (apus_seq)(word >> 16) << 32 | apus_wire_load_u32(c->at + 12, true);
	head->payload = c->at;
	head->key_only = false;
	head->qos.list = NULL;
	c->seq = head->seq - 1;
	c->at += APUS_WIRE_HEAD_BYTES;
	if ((uint16_t)word)
		c->at = (uint16_t)word == APUS_WIRE_HEAD_HAS_QOS
				? read_qos(c->at, c->end, &head->qos)
				: NULL;
	return c->at && head->seq;
}

/* Fills a part whose first run has its head. */
static APUS_ALWAYS_INLINE bool decode(struct cursor c, struct apus_wire_part *part)
{
	const struct apus_wire_sample *const full = part->samples + APUS_WIRE_RUN_MAX;
	struct apus_wire_sample *s = part->samples;
	struct apus_wire_run *run = part->runs;

	for (;;) {
		run->offset = (uint32_t)(c.at - part->begin);
		if (APUS_UNLIKELY(!(s = read_records(&c, s, full, run))))
			return false;
		if (++run == part->runs + APUS_WIRE_PART_RUNS || c.at == c.end || s == full)
			break;
		if (APUS_UNLIKELY(!read_head(&c, &run->head)))
			return false;
	}
	part->run_count = (uint32_t)(run - part->runs);
	part->sample_count = (uint32_t)(s - part->samples);
	part->rest = c.at;
	return true;
}

APUS_ALWAYS_INLINE bool apus_wire_part_first(const struct apus_wire_burst *burst,
					     struct apus_wall timestamp,
					     struct apus_wire_part *part_out)
{
	const struct apus_wire_data *head = &burst->head;

	part_out->runs[0].head = *head;
	part_out->begin = head->payload;
	part_out->end = head->payload + head->payload_bytes;
	return decode((struct cursor){head->payload + 4, part_out->end, head->seq - 1, timestamp},
		      part_out);
}

bool apus_wire_part_next(struct apus_wire_part *part)
{
	const struct apus_wire_sample *last = &part->samples[part->sample_count - 1];
	struct cursor c = {part->rest, part->end, last->seq, last->timestamp};

	if (!is_at_record(&c))
		return read_head(&c, &part->runs[0].head) && decode(c, part);
	part->runs[0].head = part->runs[part->run_count - 1].head;
	return decode(c, part);
}

/* Counts the parts behind the first one. */
static APUS_NOINLINE bool check_rest(struct apus_wire_burst *burst,
				     const struct apus_wire_part *first)
{
	struct apus_wire_part part;

	part.run_count = part.sample_count = 1;
	part.begin = first->begin;
	part.rest = first->rest;
	part.end = first->end;
	part.samples[0] = first->samples[first->sample_count - 1];
	part.runs[0].head = first->runs[first->run_count - 1].head;
	while (part.rest < part.end) {
		if (!apus_wire_part_next(&part))
			return false;
		burst->count += part.sample_count;
	}
	return true;
}

APUS_NOINLINE bool apus_wire_burst_check(struct apus_wire_burst *burst, struct apus_wall timestamp,
					 struct apus_wire_part *first_out)
{
	if (!burst->head.payload || burst->head.key_only || !apus_wire_time_holds(timestamp) ||
	    apus_wire_load_u32(burst->head.payload, true) != APUS_WIRE_BURST_MARKER ||
	    !apus_wire_part_first(burst, timestamp, first_out))
		return false;
	burst->count = first_out->sample_count;
	return first_out->rest == first_out->end || check_rest(burst, first_out);
}
