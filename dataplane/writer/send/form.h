/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sending a stored sample in the form that a peer needs (wire/discovery/form.h).
 *
 * The history holds each sample once. A sample is converted when it is sent, into a buffer that keeps
 * the latest result: the next reader of that form, and the other fragments, find it there.
 */
#ifndef APUS_DATAPLANE_WRITER_FORM_H
#define APUS_DATAPLANE_WRITER_FORM_H

#include "dataplane/core/context.h"
#include "dataplane/writer/writer.h"
#include "wire/discovery/form.h"

/** Forms that change whole samples, and all that change any payload. */
#define APUS_DP_FORMS_OF_SAMPLES  (APUS_FORM_LAYOUTS | APUS_FORM_RECORDS | APUS_FORM_NO_FILTER)
#define APUS_DP_FORMS_OF_PAYLOADS (APUS_DP_FORMS_OF_SAMPLES | APUS_FORM_XTYPES_KEYS)

/** A payload as it goes to one peer. */
struct apus_dp_formed {
	const uint8_t *payload; /* NULL: there is no memory to convert it now */
	uint32_t bytes;
	bool converted; /* it lies in the writer's buffer until the next conversion, not in the slot */
};

/** Reserves the buffer, if the writer may need one. Returns 0 or APUS_ENOMEM. */
int apus_dp_writer_reserve_forms(struct apus_dp_writer *w, struct apus_shm_arena *arena);

/** The form of a match without the bits that change nothing for this writer. */
uint16_t apus_dp_writer_own_form(const struct apus_dp_writer *w, uint16_t form);

/** The slow part of apus_dp_writer_formed(). It may flush the worker's output. */
struct apus_dp_formed apus_dp_writer_convert(struct apus_dp_writer *w, uint32_t slot, uint16_t form,
					     const struct apus_prefix *dest);

/** The payload of a sample in a form, for the participant `dest` or, with NULL, for several. */
static inline struct apus_dp_formed apus_dp_writer_formed(struct apus_dp_writer *w, uint32_t slot,
							  uint16_t form,
							  const struct apus_prefix *dest)
{
	if (APUS_UNLIKELY(form & APUS_DP_FORMS_OF_PAYLOADS))
		return apus_dp_writer_convert(w, slot, form, dest);
	return (struct apus_dp_formed){apus_dp_cache_payload(&w->cache, slot),
				       w->cache.entries[slot].payload_bytes, false};
}

/** The key hash of a sample for a form with APUS_FORM_HASH_ONLY, valid until the next call; `otherwise`
 *  if the standard hash serves, or the payload has no key. */
const uint8_t *apus_dp_writer_fast_key_hash(struct apus_dp_writer *w, const struct apus_dp_entry *e,
					    uint16_t form, const uint8_t *otherwise);

/** True if one message cannot serve all readers at a destination. */
bool apus_dp_writer_needs_each(const struct apus_dp_writer *w, const struct apus_dp_destination *d,
			       uint32_t slot);

#endif
