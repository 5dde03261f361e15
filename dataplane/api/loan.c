/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Samples that the application fills where they will be read (include/apus/participant.h).
 *
 * A loan is a slot of the writer's cache that is in no list, and is found by the address of the sample. The cache has slots for all loans
 * beside its own, so that loans never stand in the way of apus_write().
 */
#include "base/error.h"
#include "dataplane/api/entity.h"
#include "wire/cdr/cdr.h"

static int fail_no_loan(const struct apus_writer *w)
{
	return apus_fail(APUS_EINVAL, "writer \"%s\": the sample is not on loan from this writer",
			 w->topic);
}

static uint32_t plain_bytes(const struct apus_writer *w)
{
	return APUS_WIRE_ENCAP_BYTES + apus_wire_padded(w->type->size_bytes);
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
	payload = w->dp->cache.entries[slot].payload;
	memcpy(payload, header, sizeof(header));
	if (pad)
		memset(payload + sizeof(header) + size, 0, pad);
	*payload_bytes_out = plain_bytes(w);
	return (int)slot;
}

static int lend(struct apus_writer *w, void **sample_out)
{
	struct apus_dp_cache *c = &w->dp->cache;
	int slot;

	if (w->loan_count == w->loan_max)
		return apus_fail(
			APUS_ELIMIT,
			"writer \"%s\": all %u loans are out; write or discard one, or raise `loans` in the endpoint options",
			w->topic, w->loan_max);
	slot = apus_dp_acquire_slot(w, plain_bytes(w));
	if (slot < 0)
		return slot == APUS_EAGAIN
			       ? apus_fail(APUS_ELIMIT,
					   "writer \"%s\": unacknowledged samples hold all memory",
					   w->topic)
			       : slot;
	w->loan_count++;
	*sample_out = c->entries[slot].payload + APUS_WIRE_ENCAP_BYTES;
	apus_dp_cache_begin_loan(c, (uint32_t)slot, *sample_out);
	return 0;
}

int apus_loan(struct apus_writer *writer, void **sample_out)
{
	int rc;

	if (!sample_out)
		return APUS_EINVAL;
	if (!apus_dp_alive(writer->fork_count))
		return APUS_ECLOSED;
	if (!apus_wire_says_plain(writer->type, writer->representation == APUS_XCDR2))
		return APUS_ENOTSUP;
	apus_dp_writer_turn(writer);
	rc = lend(writer, sample_out);
	apus_dp_worker_end_turn(writer->worker);
	return rc;
}

int apus_discard_loan(struct apus_writer *writer, void *sample)
{
	struct apus_dp_cache *c = &writer->dp->cache;
	uint32_t slot;

	if (!sample)
		return APUS_EINVAL;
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
