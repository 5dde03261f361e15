/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: Apus keeps working with Cyclone DDS 11, which no package provides.
 * Method: recordings of what Cyclone DDS 11.0.1 sent in runs of echo_cyclone. Its keys must name the
 * right instances, and Apus's keys must have the same bytes. Its readers must accept the
 * representation that Apus offers, and its TypeObjects must be assignable to ours and back.
 * The argument is the directory of the recordings.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "control/types/assign.h"
#include "control/types/traits.h"
#include "tests/wire/pcapng.h"
#include "wire/cdr/cdr.h"
#include "wire/discovery/form.h"
#include "wire/discovery/record.h"
#include "wire/rtps/message.h"
#include "wire/rtps/quirks.h"

#define SHAPE(name) extern const struct apus_type name##_type;
#include "tests/idlc/shapes_table.h"
#undef SHAPE

#define EID_SPDP          0x000100c2u
#define EID_PUBLICATIONS  0x000003c2u
#define EID_SUBSCRIPTIONS 0x000004c2u
#define EID_TYPE_REPLIES  0x000301c3u

/* What the recordings hold. A shape that was added later is not in them. */
#define RECORDED_SHAPES 211
#define RECORDED_KEYED  72
/* A writer sent three samples, a dispose of the second and an unregister of the third. */
#define CHANGES 5
#define ROOM    16384

static const struct apus_type *const types[] = {
#define SHAPE(name) &name##_type,
#include "tests/idlc/shapes_table.h"
};
#define SHAPE_COUNT (sizeof(types) / sizeof(types[0]))

/* What Cyclone said about one shape. */
struct heard {
	struct apus_eid eid; /* 0: nothing */
	struct apus_qos qos;
	struct apus_wire_type_information information;
	struct apus_wire_data changes[CHANGES];
};

struct recording {
	struct pcapng file;
	struct apus_wire_participant_record participant;
	struct heard shapes[SHAPE_COUNT];
	struct apus_ctl_types *objects;
	uint32_t quirks;
};

static const char *directory;
static struct apus_wire_endpoint_record record;

static void hear_endpoint(struct recording *r, const struct apus_wire_data *d)
{
	assert_int_equal(apus_wire_endpoint_decode(d->payload, d->payload_bytes,
						   d->writer.value == EID_PUBLICATIONS, &record),
			 APUS_WIRE_ACCEPT);
	for (size_t i = 0; i < SHAPE_COUNT; i++) {
		if (strcmp(types[i]->name, apus_wire_record_text(&record, record.type)) != 0)
			continue;
		r->shapes[i].eid = apus_guid_eid(&record.guid);
		r->shapes[i].qos = record.qos;
		r->shapes[i].information = record.types;
	}
}

static void hear_objects(struct recording *r, const struct apus_wire_data *d)
{
	const struct apus_mono now = {1};
	struct apus_wire_type_pairs pairs;
	struct apus_wire_type_hash hash;
	const uint8_t *object;
	size_t bytes;

	assert_int_equal(apus_wire_type_reply_decode(d->payload, d->payload_bytes, &pairs),
			 APUS_WIRE_ACCEPT);
	while (apus_wire_type_pairs_next(&pairs, &hash, &object, &bytes)) {
		apus_ctl_types_closure(r->objects, &hash, &r->participant.prefix, now);
		apus_ctl_types_learn(r->objects, &hash, object, bytes, &r->participant.prefix, now);
	}
}

static void hear(struct recording *r, const struct apus_wire_data *d, uint32_t endpoints)
{
	if (d->writer.value == EID_SPDP)
		apus_wire_participant_decode(d->payload, d->payload_bytes, &r->participant);
	else if (d->writer.value == endpoints)
		hear_endpoint(r, d);
	else if (d->writer.value == EID_TYPE_REPLIES)
		hear_objects(r, d);
	for (struct heard *h = r->shapes; h < r->shapes + SHAPE_COUNT; h++)
		if (h->eid.value == d->writer.value && d->seq <= CHANGES)
			h->changes[d->seq - 1] = *d;
}

/* endpoints: the SEDP writer whose records count. */
static struct recording *open_recording(const char *name, uint32_t endpoints)
{
	const struct apus_ctl_types_config config = {.entries = 4096, .bytes = 1 << 24};
	struct recording *r = test_calloc(1, sizeof(*r));
	const uint8_t *datagram;
	char path[4096];
	size_t bytes;

	snprintf(path, sizeof(path), "%s/%s", directory, name);
	assert_true(pcapng_open(&r->file, path));
	assert_int_equal(apus_ctl_types_create(&config, &r->objects), 0);
	while ((datagram = pcapng_next(&r->file, &bytes))) {
		struct apus_wire_message message;
		struct apus_wire_submessage sub;

		assert_int_equal(apus_wire_open(&message, datagram, bytes), APUS_WIRE_ACCEPT);
		while (apus_wire_next(&message, &sub) == APUS_WIRE_ACCEPT)
			if (sub.id == APUS_WIRE_DATA && sub.data.payload)
				hear(r, &sub.data, endpoints);
	}
	assert_int_equal(r->participant.product, APUS_WIRE_PRODUCT(11, 0, 1));
	r->quirks = apus_wire_quirks(r->participant.vendor, r->participant.product);
	return r;
}

static void close_recording(struct recording *r)
{
	apus_ctl_types_destroy(r->objects);
	pcapng_close(&r->file);
	test_free(r);
}

/* ---- keys ---- */

static void check_key(const struct recording *r, const struct apus_type *type,
		      const struct apus_wire_data *sample, const struct apus_wire_data *end)
{
	static _Alignas(16) uint8_t value[ROOM], arena[ROOM], stored[ROOM], sent[ROOM];
	static struct apus_wire_keyplan plan;
	uint8_t key[APUS_WIRE_KEY_LIMIT_DEFAULT], found[APUS_WIRE_KEY_LIMIT_DEFAULT], form;
	int key_bytes, bytes, representation;

	assert_true(end->key_only);
	representation = end->payload[1] >= APUS_WIRE_CDR2_LE ? APUS_XCDR2 : APUS_XCDR1;
	assert_int_equal(apus_wire_keyplan_init(&plan, type, 0), 0);
	assert_true(apus_type_decode(type, sample->payload, sample->payload_bytes, false, value,
				     arena, ROOM) >= 0);
	key_bytes = apus_wire_key_from_sample(&plan, value, key, sizeof(key));
	assert_int_equal(apus_wire_key_extract_xtypes(&plan, end->payload, end->payload_bytes,
						      found, sizeof(found)),
			 key_bytes);
	assert_memory_equal(found, key, (size_t)key_bytes);

	bytes = apus_type_encode(type, value, representation, true, stored, ROOM);
	form = apus_wire_form_for_type(apus_wire_sample_form(r->quirks, 0), &plan, representation);
	bytes = apus_wire_form_payload(form, &plan, true, stored, (size_t)bytes, sent, ROOM);
	/* In XCDR1 Cyclone writes the long form of every member header, and reads both. */
	if (representation == APUS_XCDR1 &&
	    (apus_ctl_type_traits(r->objects, type) & APUS_TRAIT_EXTENSIBLE) &&
	    bytes < (int)end->payload_bytes)
		return;
	if (bytes != (int)end->payload_bytes || memcmp(sent, end->payload, end->payload_bytes) != 0)
		fail_msg("%s: the key-only payloads differ", type->name);
}

static void keys_agree(void **state)
{
	struct recording *r = open_recording(*state, EID_PUBLICATIONS);
	unsigned int count = 0;

	assert_false(r->quirks & APUS_QUIRK_KEYS_BY_ID);
	for (size_t i = 0; i < SHAPE_COUNT; i++) {
		const struct heard *h = &r->shapes[i];

		if (!h->eid.value)
			continue;
		check_key(r, types[i], &h->changes[1], &h->changes[3]);
		check_key(r, types[i], &h->changes[2], &h->changes[4]);
		count++;
	}
	assert_int_equal(count, RECORDED_KEYED);
	close_recording(r);
}

/* ---- types ---- */

/* Leaves in `record` what a peer with these quirks is told of a default writer. */
static void announce(const struct apus_type *type, uint8_t traits, uint32_t quirks)
{
	static uint8_t stored[APUS_WIRE_RECORD_PAYLOAD_MAX], sent[APUS_WIRE_RECORD_PAYLOAD_MAX];
	struct apus_qos qos;
	const struct apus_wire_endpoint_source source = {
		.guid = {{1, [15] = APUS_EID_WRITER_KEYLESS}},
		.is_writer = true,
		.topic = "T",
		.type = type->name,
		.qos = &qos,
		.type_information = type->type_information,
		.type_information_bytes = type->type_information_bytes,
		.traits = traits};
	int bytes;

	apus_qos_writer_default(&qos);
	assert_int_equal(apus_wire_endpoint_record_make(&source, &record), 0);
	bytes = apus_wire_endpoint_encode(&record, stored, sizeof(stored));
	assert_int_equal(apus_wire_record_varies(stored, (size_t)bytes), traits != 0);
	bytes = apus_wire_form_payload(apus_wire_record_form(quirks), NULL, false, stored,
				       (size_t)bytes, sent, sizeof(sent));
	assert_int_equal(apus_wire_endpoint_decode(sent, (size_t)bytes, true, &record),
			 APUS_WIRE_ACCEPT);
	assert_int_equal(record.qos.representations[0] == APUS_XCDR2,
			 (apus_wire_sample_form(quirks, traits) & APUS_FORM_XCDR2) != 0);
}

static void check_assignable(const struct recording *r, const char *name,
			     const struct apus_wire_type_hash *reader,
			     const struct apus_wire_type_hash *writer)
{
	const struct apus_type_consistency strictest = {.prevent_type_widening = true};
	char why[APUS_CTL_ASSIGN_WHY_BYTES];

	if (apus_ctl_types_assignable(r->objects, reader, writer, &strictest, 0, why) !=
	    APUS_CTL_ASSIGNABLE)
		fail_msg("%s: %s", name, why);
}

/* A build against idlc 11 has Cyclone's TypeObjects. Version 0.10 must not get those that differ. */
static void check_built_with_11(const struct recording *r, const struct apus_type *ours,
				const struct heard *h, bool differs)
{
	const struct apus_wire_type_information minimal = {.minimal = h->information.minimal};
	struct apus_type type = *ours;
	uint8_t information[128];

	type.type_information = information;
	type.type_information_bytes = (uint32_t)apus_wire_type_information_write(
		&minimal, information, sizeof(information));
	announce(&type, apus_ctl_type_traits(r->objects, &type),
		 apus_wire_quirks(APUS_WIRE_VENDOR_CYCLONE, APUS_WIRE_PRODUCT(0, 10, 2)));
	if (!record.types.minimal.kind != differs)
		fail_msg("%s: told to version 0.10: %d", type.name, record.types.minimal.kind != 0);
}

static void types_match(void **)
{
	struct recording *r = open_recording("types.pcapng", EID_SUBSCRIPTIONS);
	unsigned int count = 0, withheld = 0;

	for (size_t i = 0; i < SHAPE_COUNT; i++) {
		const struct heard *h = &r->shapes[i];
		struct apus_wire_type_hash ours;
		uint8_t traits;

		if (!h->eid.value)
			continue;
		count++;
		assert_int_equal(apus_ctl_types_add_local(r->objects, types[i]), 0);
		traits = apus_ctl_type_traits(r->objects, types[i]);
		announce(types[i], traits, apus_wire_quirks(APUS_WIRE_VENDOR_FASTDDS, 0));
		assert_int_equal(record.qos.representations[0], APUS_XCDR1);
		ours = record.types.minimal;
		check_assignable(r, types[i]->name, &ours, &h->information.minimal);
		check_assignable(r, types[i]->name, &h->information.minimal, &ours);
		announce(types[i], traits, r->quirks);
		assert_int_equal(apus_qos_mismatch(&record.qos, &h->qos), APUS_POLICY_NONE);
		withheld += !record.types.minimal.kind;
		check_built_with_11(r, types[i], h,
				    !apus_wire_type_hash_equal(&ours, &h->information.minimal));
	}
	assert_int_equal(count, RECORDED_SHAPES);
	assert_int_equal(withheld, 54); /* with these, all shapes matched in the recorded run */
	close_recording(r);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_prestate(keys_agree, "keys-xcdr1.pcapng"),
		cmocka_unit_test_prestate(keys_agree, "keys-xcdr2.pcapng"),
		cmocka_unit_test(types_match),
	};

	directory = argc > 1 ? argv[1] : ".";
	return cmocka_run_group_tests(tests, NULL, NULL);
}
