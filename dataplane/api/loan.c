/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Samples that the application fills where they will be read (include/apus/writer.h).
 *
 * A loan is a slot of the writer's cache that is in no list, and is found by the address of the sample.
 * That sample is either in the slot, or the application's own with sequences that point into the slot.
 * The cache has slots for all loans beside its own, so that loans never stand in the way of apus_write().
 */
#include "base/error.h"
#include "dataplane/api/entity.h"
#include "wire/cdr/cdr.h"
#include "wire/cdr/explain.h"
#include "wire/cdr/in_place.h"

static int fail_no_loan(const struct apus_writer *w)
{
	return apus_fail(APUS_EINVAL, "writer \"%s\": the sample is not on loan from this writer",
			 w->topic);
}

static uint32_t plain_bytes(const struct apus_writer *w)
{
	return APUS_WIRE_ENCAP_BYTES + apus_wire_padded(w->type->size_bytes);
}

static bool is_plain(const struct apus_writer *w)
{
	return apus_wire_says_plain(w->type, w->representation == APUS_XCDR2);
}

static uint32_t room_of(const struct apus_dp_cache *c, uint32_t slot)
{
	const uint32_t room = c->entries[slot].room_bytes;

	return room < c->limits.payload_bytes_max ? room : c->limits.payload_bytes_max;
}

static uint32_t lent_idx_of(const struct apus_dp_cache *c, uint32_t slot)
{
	uint32_t idx;

	memcpy(&idx, apus_dp_buffer_of(c->entries[slot].payload)->user, sizeof(idx));
	return idx;
}

/* A record is free once its slot is no longer on loan with it. There is one for each loan. */
static void keep_holes(struct apus_writer *w, uint32_t slot, const struct apus_wire_holes *holes)
{
	const struct apus_dp_cache *c = &w->dp->cache;
	uint32_t used;

	while ((used = w->lent[w->lent_idx].slot) && c->entries[used - 1].seq < 0 &&
	       lent_idx_of(c, used - 1) == w->lent_idx)
		w->lent_idx = (w->lent_idx + 1) % w->loan_max;
	w->lent[w->lent_idx] = (struct apus_dp_lent_sequences){slot + 1, *holes};
	memcpy(apus_dp_buffer_of(c->entries[slot].payload)->user, &w->lent_idx,
	       sizeof(w->lent_idx));
}

static int finish_sequences(struct apus_writer *w, const void *sample, uint32_t slot,
			    uint32_t *payload_bytes_out)
{
	struct apus_dp_cache *c = &w->dp->cache;
	uint8_t *payload = c->entries[slot].payload;
	const struct apus_wire_holes *holes = &w->lent[lent_idx_of(c, slot)].holes;
	int rc;

	if (apus_wire_outgrows_holes(w->type, sample, payload, room_of(c, slot), holes)) {
		apus_dp_cache_begin_loan(c, slot, sample);
		return apus_fail(
			APUS_EINVAL,
			"writer \"%s\": a loaned sequence has grown beyond its loan; restore its length and write again, or discard the loan and loan a longer one",
			w->topic);
	}
	rc = apus_wire_encode_around(w->type, sample, w->representation, payload, room_of(c, slot),
				     *holes);
	if (rc < 0) {
		apus_dp_cache_begin_loan(c, slot, sample);
		return APUS_ENOTSUP;
	}
	*payload_bytes_out = (uint32_t)rc;
	return (int)slot;
}

int apus_dp_loan_finish(struct apus_writer *w, const void *sample, uint32_t *payload_bytes_out)
{
	const uint32_t slot = apus_dp_cache_end_loan(&w->dp->cache, sample);
	const uint32_t size = w->type->size_bytes, pad = -size & 3;
	const uint8_t header[APUS_WIRE_ENCAP_BYTES] = {
		0, (uint8_t)apus_wire_encap_of(w->type, w->representation == APUS_XCDR2), 0,
		(uint8_t)pad};
	uint8_t *payload;

	if (slot == APUS_SHM_NO_SLOT)
		return fail_no_loan(w);
	if (!is_plain(w))
		return finish_sequences(w, sample, slot, payload_bytes_out);
	payload = w->dp->cache.entries[slot].payload;
	memcpy(payload, header, sizeof(header));
	if (pad)
		memset(payload + sizeof(header) + size, 0, pad);
	*payload_bytes_out = plain_bytes(w);
	return (int)slot;
}

/* Returns a slot for one more loan, or an error. */
static int acquire(struct apus_writer *w, uint32_t payload_bytes)
{
	int slot;

	if (w->loan_count == w->loan_max)
		return apus_fail(
			APUS_ELIMIT,
			"writer \"%s\": it may have %u loans at a time; raise `loans` in the endpoint options, or end a loan first",
			w->topic, w->loan_max);
	slot = apus_dp_acquire_slot(w, payload_bytes);
	if (slot == APUS_EAGAIN)
		return apus_fail(
			APUS_ELIMIT,
			"writer \"%s\": unacknowledged samples hold all memory; wait for acknowledgements, or raise max_samples or memory.budget_mib",
			w->topic);
	return slot;
}

static int lend(struct apus_writer *w, void **sample_out)
{
	struct apus_dp_cache *c = &w->dp->cache;
	const int slot = acquire(w, plain_bytes(w));

	if (slot < 0)
		return slot;
	w->loan_count++;
	*sample_out = c->entries[slot].payload + APUS_WIRE_ENCAP_BYTES;
	apus_dp_cache_begin_loan(c, (uint32_t)slot, *sample_out);
	return 0;
}

int apus_loan(struct apus_writer *writer, void **sample_out)
{
	int rc;

	if (!sample_out)
		return apus_fail_argument();
	if (!apus_dp_alive(writer->fork_count))
		return APUS_ECLOSED;
	if (!is_plain(writer))
		return apus_fail(
			APUS_ENOTSUP,
			"writer \"%s\": the type has no fixed layout; see apus_loan_sequences()",
			writer->topic);
	apus_dp_writer_turn(writer);
	rc = lend(writer, sample_out);
	apus_dp_worker_end_turn(writer->worker);
	return rc;
}

static int fail_layout(const struct apus_writer *w, int rc)
{
	const char *cause =
		rc == APUS_EINVAL ? "a sequence to loan is listed twice or not in the sample"
		: rc == APUS_ENOTSUP
			? "the elements of a sequence cannot be filled in place in this representation"
		: rc == APUS_ELIMIT
			? "the sample is larger than max_sample_bytes"
			: "a string, sequence or bitmask of the sample exceeds its bound or is malformed; check its lengths and pointers against the type";

	return apus_fail(rc, "writer \"%s\": %s", w->topic, cause);
}

/* The element type of the sequence at `address` within a value, or NULL. */
static const struct apus_type *element_at(const struct apus_type *type, const uint8_t *value,
					  const uint8_t *address)
{
	const size_t offset = (uintptr_t)address - (uintptr_t)value;

	if (offset >= type->size_bytes)
		return NULL;
	if (type->kind == APUS_KIND_SEQUENCE)
		return type->element;
	if (type->kind == APUS_KIND_ARRAY)
		return element_at(type->element, address - offset % type->element->size_bytes,
				  address);
	for (uint32_t i = 0; type->kind == APUS_KIND_STRUCT && i < type->member_count; i++) {
		const struct apus_member *m = &type->members[i];
		const struct apus_type *element =
			m->external || m->optional
				? NULL
				: element_at(m->type, value + m->offset_bytes, address);

		if (element)
			return element;
	}
	return NULL;
}

/* Names what keeps the elements of a sequence from being filled in place. */
static int fail_elements(const struct apus_writer *w, const void *sample,
			 struct apus_sequence *const *sequences, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++) {
		const struct apus_type *element =
			element_at(w->type, sample, (const void *)sequences[i]);

		if (!element ||
		    apus_wire_plain_bytes(element, w->representation, NULL) == element->size_bytes)
			continue;
		return apus_wire_fail_layout(w->topic,
					     "the elements of a sequence cannot be filled in place",
					     element, w->representation);
	}
	return fail_layout(w, APUS_ENOTSUP);
}

static int lend_sequences(struct apus_writer *w, void *sample,
			  struct apus_sequence *const *sequences, uint32_t count)
{
	struct apus_dp_cache *c = &w->dp->cache;
	const uint64_t bound = apus_wire_payload_bound(w->type, sample);
	const uint32_t max = c->limits.payload_bytes_max;
	/* The bound is at most about ten times the size. */
	const int slot = bound / 16 > max ? fail_layout(w, APUS_ELIMIT)
					  : acquire(w, bound < max ? (uint32_t)bound : max);
	struct apus_wire_holes holes;
	int rc;

	if (slot < 0)
		return slot;
	rc = apus_wire_encode_holes(w->type, sample, w->representation, sequences, count,
				    c->entries[slot].payload, room_of(c, (uint32_t)slot), &holes);
	if (rc != 0) {
		apus_dp_cache_abandon(c, (uint32_t)slot);
		return rc == APUS_ENOTSUP ? fail_elements(w, sample, sequences, count)
					  : fail_layout(w, rc);
	}
	keep_holes(w, (uint32_t)slot, &holes);
	apus_dp_cache_begin_loan(c, (uint32_t)slot, sample);
	w->loan_count++;
	return 0;
}

static void detach(struct apus_sequence *const *sequences, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
		*sequences[i] = (struct apus_sequence){.length = sequences[i]->length};
}

int apus_loan_sequences(struct apus_writer *writer, void *sample,
			struct apus_sequence *const *sequences, uint32_t count)
{
	uint32_t earlier;
	int rc;

	if (!apus_dp_alive(writer->fork_count))
		return APUS_ECLOSED;
	if (!sample || !sequences || count == 0 || count > APUS_WIRE_HOLES_MAX)
		return apus_fail(
			APUS_EINVAL,
			"writer \"%s\": a loan needs a sample and 1 to %d of its sequences",
			writer->topic, APUS_WIRE_HOLES_MAX);
	apus_dp_writer_turn(writer);
	earlier = apus_dp_cache_end_loan(&writer->dp->cache, sample);
	if (earlier != APUS_SHM_NO_SLOT) {
		apus_dp_cache_begin_loan(&writer->dp->cache, earlier, sample);
		rc = apus_fail(APUS_EINVAL, "writer \"%s\": the sample has a loan already",
			       writer->topic);
	} else {
		detach(sequences, count);
		rc = lend_sequences(writer, sample, sequences, count);
		if (rc != 0)
			detach(sequences, count);
	}
	apus_dp_worker_end_turn(writer->worker);
	return rc;
}

int apus_discard_loan(struct apus_writer *writer, void *sample)
{
	struct apus_dp_cache *c = &writer->dp->cache;
	uint32_t slot;

	if (!sample)
		return apus_fail_argument();
	if (!apus_dp_alive(writer->fork_count))
		return APUS_ECLOSED;
	apus_dp_writer_turn(writer);
	slot = apus_dp_cache_end_loan(c, sample);
	if (slot != APUS_SHM_NO_SLOT) {
		apus_dp_cache_abandon(c, slot);
		writer->loan_count--;
	}
	apus_dp_worker_end_turn(writer->worker);
	return slot == APUS_SHM_NO_SLOT ? fail_no_loan(writer) : 0;
}
