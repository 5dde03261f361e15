/* SPDX-License-Identifier: Apache-2.0 */
/* Converting samples for peers; see form.h. */
#include "dataplane/writer/internal.h"

#include "base/log.h"
#include "wire/cdr/key_hash.h"
#include "wire/cdr/transcode.h"
#include "wire/discovery/record.h"

/* The longest key with the headers of all its members and structs. */
#define KEY_PAYLOAD_BYTES 4096

static int resize(struct apus_dp_writer *w, size_t bytes, struct apus_shm_arena *arena,
		  struct apus_budget *budget)
{
	struct apus_dp_writer_forms *f = &w->forms;
	const struct apus_dp_array array = APUS_DP_ARRAY(f->buffer, bytes, 0);

	if (bytes > INT32_MAX || apus_dp_block_resize(&f->block, &array, 1, arena, budget) != 0)
		return APUS_ENOMEM;
	f->room = (uint32_t)bytes;
	return 0;
}

/* With a declared sample size the buffer is there from the start. XCDR2 more than doubles only a
 * sample that is mostly tiny appendable structs: where the type has no bound, the buffer grows then. */
static size_t first_room(const struct apus_dp_writer_config *c)
{
	size_t bound;

	if (c->writes_records)
		return APUS_WIRE_RECORD_PAYLOAD_MAX;
	if (!c->key_plan)
		return 0;
	if (!c->may_transcode)
		return apus_wire_form_for_type(APUS_FORM_XTYPES_KEYS, c->key_plan,
					       c->representation)
			       ? KEY_PAYLOAD_BYTES
			       : 0;
	if (c->cache.grows & APUS_GROWS_SAMPLE_BYTES)
		return KEY_PAYLOAD_BYTES;
	bound = apus_wire_longest_payload(c->key_plan->type);
	if (bound == 0 || bound / 8 > c->cache.payload_bytes_max)
		bound = 2 * (size_t)c->cache.payload_bytes_max;
	return bound < KEY_PAYLOAD_BYTES ? KEY_PAYLOAD_BYTES : bound + APUS_WIRE_ENCAP_BYTES;
}

int apus_dp_writer_reserve_forms(struct apus_dp_writer *w, struct apus_shm_arena *arena)
{
	const size_t bytes = first_room(&w->config);

	return bytes ? resize(w, bytes, arena, NULL) : 0;
}

uint16_t apus_dp_writer_own_form(const struct apus_dp_writer *w, uint16_t form)
{
	if (w->config.writes_records)
		return (form & APUS_FORM_RECORDS) |
		       (w->config.shows_filter ? APUS_FORM_NO_FILTER : 0);
	if (!w->config.key_plan)
		return form & APUS_FORM_HASH_ONLY;
	return apus_wire_form_for_type(form, w->config.key_plan, w->config.representation);
}

static bool changes_payload(const struct apus_dp_writer *w, uint32_t slot, uint16_t form)
{
	const struct apus_dp_entry *e = &w->cache.entries[slot];

	if (form & APUS_FORM_RECORDS)
		return !e->key_only && apus_wire_record_varies(e->payload, e->payload_bytes);
	return e->payload_bytes &&
	       (form &
		(APUS_FORM_XCDR2 | (e->key_only ? APUS_FORM_XTYPES_KEYS : APUS_FORM_FAST_SAMPLES)));
}

/* Returns as apus_wire_form_payload(); APUS_ELIMIT if the buffer cannot grow enough. */
static int fill_buffer(struct apus_dp_writer *w, uint32_t slot, uint16_t form)
{
	const struct apus_dp_entry *e = &w->cache.entries[slot];
	struct apus_dp_writer_forms *f = &w->forms;
	size_t room = f->room;
	int bytes;

	/* A datagram that waits may point into the buffer. */
	if (f->bytes > APUS_DP_OUT_COPY_BYTES)
		apus_dp_out_flush(&w->worker->out);
	for (;;) {
		bytes = apus_wire_form_payload(form, w->config.key_plan, e->key_only, e->payload,
					       e->payload_bytes, f->buffer, f->room);
		room = room < e->payload_bytes ? e->payload_bytes + e->payload_bytes / 4 : 2 * room;
		if (bytes != APUS_ELIMIT || resize(w, room, NULL, w->cache.budget) != 0)
			return bytes;
	}
}

struct apus_dp_formed apus_dp_writer_convert(struct apus_dp_writer *w, uint32_t slot, uint16_t form,
					     const struct apus_prefix *dest)
{
	const struct apus_dp_entry *e = &w->cache.entries[slot];
	const struct apus_dp_formed stored = {e->payload, e->payload_bytes, false};
	struct apus_dp_writer_forms *f = &w->forms;

	if ((form & APUS_FORM_NO_FILTER) &&
	    (!apus_wire_record_has_filter(e->payload, e->payload_bytes) ||
	     (dest && w->config.shows_filter(w->config.shows_filter_user, dest, e->seq, e->payload,
					     e->payload_bytes))))
		form &= (uint16_t)~APUS_FORM_NO_FILTER;
	if (f->seq != e->seq || f->form != form) {
		if (!(form & APUS_FORM_NO_FILTER) && !changes_payload(w, slot, form))
			return stored;
		f->bytes = fill_buffer(w, slot, form);
		f->seq = f->bytes == APUS_ELIMIT ? 0 : e->seq;
		f->form = form;
	}
	if (f->bytes > 0)
		return (struct apus_dp_formed){f->buffer, (uint32_t)f->bytes, true};
	/* A raw write need not be a sample of the type. The peer decides what to make of it. */
	if (f->bytes != APUS_ELIMIT)
		return stored;
	apus_warn_once(&f->has_warned,
		       "writer " APUS_GUID_FORMAT
		       ": no memory to convert a sample of %u bytes for a peer; raise "
		       "memory.budget_mib, or set the writer's representation",
		       APUS_GUID_ARGS(w->config.guid), e->payload_bytes);
	return (struct apus_dp_formed){NULL, e->payload_bytes, true};
}

const uint8_t *apus_dp_writer_fast_key_hash(struct apus_dp_writer *w, const struct apus_dp_entry *e,
					    uint16_t form, const uint8_t *otherwise)
{
	const struct apus_wire_keyplan *key_plan = w->config.key_plan;
	uint8_t key[APUS_WIRE_KEY_BYTES_MAX];
	int bytes;

	if (!(form & APUS_FORM_KEY_HASHES))
		return otherwise;
	bytes = apus_wire_key_extract(key_plan, e->payload, e->payload_bytes, e->key_only, key,
				      sizeof(key));
	if (bytes <= 0 || !apus_wire_key_hash_in(key_plan, apus_wire_hash_dialect(form), key,
						 (size_t)bytes, w->forms.key_hash))
		return otherwise;
	return w->forms.key_hash;
}

bool apus_dp_writer_needs_each(const struct apus_dp_writer *w, const struct apus_dp_destination *d,
			       uint32_t slot)
{
	if (changes_payload(w, slot, d->mixed_forms))
		return true;
	if (w->cache.entries[slot].kind == APUS_ALIVE)
		return d->target.inline_qos && (d->mixed_forms & APUS_FORM_KEY_HASHES);
	return d->mixed_forms & (APUS_FORM_HASH_ONLY | APUS_FORM_KEY_HASHES);
}
