/* SPDX-License-Identifier: Apache-2.0 */
/* Choosing and applying forms; see form.h. */
#include "wire/discovery/form.h"

#include "wire/cdr/cdr.h"
#include "wire/cdr/transcode.h"
#include "wire/plist/plist.h"

#define RECORD_SHIFT       8
#define PARAM_HEADER_BYTES 4

#define TRAITS_TO_HIDE (APUS_TRAIT_OLD_OBJECTS | APUS_TRAIT_NEW_OBJECTS)

static uint8_t traits_that_matter(uint32_t quirks)
{
	return (quirks & APUS_QUIRK_XCDR2_IF_EXTENSIBLE ? APUS_TRAIT_EXTENSIBLE : 0) |
	       (quirks & APUS_QUIRK_XCDR2_IF_NESTED ? APUS_TRAIT_NESTED_APPENDABLE : 0) |
	       (quirks & APUS_QUIRK_TAKES_OLD_OBJECTS ? 0 : APUS_TRAIT_OLD_OBJECTS) |
	       (quirks & APUS_QUIRK_REFUSES_NEW_OBJECTS ? APUS_TRAIT_NEW_OBJECTS : 0);
}

enum apus_wire_dialect apus_wire_dialect_of(uint32_t quirks)
{
	if (quirks & APUS_QUIRK_FAST_3_DIALECT)
		return APUS_WIRE_FAST_DDS_3;
	return quirks & APUS_QUIRK_FAST_2_DIALECT ? APUS_WIRE_FAST_DDS_2 : APUS_WIRE_STANDARD;
}

enum apus_wire_dialect apus_wire_hash_dialect(uint16_t form)
{
	if (form & APUS_FORM_FAST_3_HASHES)
		return APUS_WIRE_FAST_DDS_3;
	return form & APUS_FORM_FAST_2_HASHES ? APUS_WIRE_FAST_DDS_2 : APUS_WIRE_STANDARD;
}

uint16_t apus_wire_translation_form(enum apus_wire_dialect dialect)
{
	return (dialect != APUS_WIRE_STANDARD ? APUS_FORM_FAST_SAMPLES : 0) |
	       (dialect == APUS_WIRE_FAST_DDS_2 ? APUS_FORM_FAST_2_SAMPLES : 0);
}

uint16_t apus_wire_sample_form(uint32_t quirks, uint16_t traits)
{
	return (traits & traits_that_matter(quirks) & APUS_TRAITS_FOR_XCDR2 ? APUS_FORM_XCDR2 : 0) |
	       (quirks & (APUS_QUIRK_KEYS_BY_ID | APUS_QUIRK_HASH_ONLY) ? 0
									: APUS_FORM_XTYPES_KEYS) |
	       (quirks & APUS_QUIRK_HASH_ONLY ? APUS_FORM_HASH_ONLY : 0) |
	       (quirks & APUS_QUIRK_FAST_2_DIALECT ? APUS_FORM_FAST_2_HASHES : 0) |
	       (quirks & APUS_QUIRK_FAST_3_DIALECT ? APUS_FORM_FAST_3_HASHES : 0);
}

uint16_t apus_wire_record_form(uint32_t quirks)
{
	return (uint16_t)(traits_that_matter(quirks) << RECORD_SHIFT);
}

uint16_t apus_wire_form_for_type(uint16_t form, const struct apus_wire_keyplan *key_plan,
				 int representation)
{
	if (key_plan->leaf_count == 0 ||
	    !apus_wire_key_forms_differ(key_plan->type,
					form & APUS_FORM_XCDR2 ? APUS_XCDR2 : representation))
		form &= (uint16_t)~APUS_FORM_XTYPES_KEYS;
	if (key_plan->hashes[apus_wire_hash_dialect(form)].same_as == APUS_WIRE_STANDARD)
		form &= (uint16_t)~APUS_FORM_KEY_HASHES;
	return form;
}

static uint32_t record_traits(const uint8_t *payload, size_t payload_bytes)
{
	struct apus_wire_plist list;
	struct apus_wire_param param;

	if (apus_wire_plist_open(&list, payload, payload_bytes) != APUS_WIRE_ACCEPT)
		return 0;
	while (apus_wire_plist_next(&list, &param) == APUS_WIRE_PLIST_PARAM)
		if (param.pid == APUS_PID_TRAITS && param.value_bytes > 0)
			return param.value[0];
	return 0;
}

/* A filter is one standard parameter, or parts in a row. Returns the bytes that a form omits. */
static size_t find_filter(uint16_t form, const uint8_t *payload, size_t payload_bytes,
			  size_t *end_out)
{
	struct apus_wire_plist list;
	struct apus_wire_param param;
	size_t bytes = 0;

	if (apus_wire_plist_open(&list, payload, payload_bytes) != APUS_WIRE_ACCEPT)
		return 0;
	while (apus_wire_plist_next(&list, &param) == APUS_WIRE_PLIST_PARAM) {
		if (!(param.pid == APUS_PID_FILTER_PART &&
		      (form & (APUS_FORM_NO_PARTS | APUS_FORM_NO_FILTER))) &&
		    !(param.pid == APUS_PID_CONTENT_FILTER && (form & APUS_FORM_NO_FILTER)))
			continue;
		bytes += PARAM_HEADER_BYTES + (size_t)param.value_bytes;
		*end_out = (size_t)(param.value - payload) + param.value_bytes;
	}
	return bytes;
}

bool apus_wire_record_has_filter(const uint8_t *payload, size_t payload_bytes)
{
	return find_filter(APUS_FORM_NO_FILTER, payload, payload_bytes, &(size_t){0}) > 0;
}

bool apus_wire_record_varies(const uint8_t *payload, size_t payload_bytes)
{
	return find_filter(APUS_FORM_NO_PARTS, payload, payload_bytes, &(size_t){0}) ||
	       record_traits(payload, payload_bytes) & ~(uint32_t)APUS_TRAITS_FOR_PEERS;
}

/* A writer that has traits for XCDR2 lists one representation, XCDR1, after the list's length. */
static int adapt_record(uint16_t form, const uint8_t *payload, size_t payload_bytes, uint8_t *out,
			size_t out_bytes)
{
	const uint32_t traits = record_traits(payload, payload_bytes) & (form >> RECORD_SHIFT);
	struct apus_wire_plist list;
	struct apus_wire_param param;
	size_t hidden_at = 0, hidden_bytes = 0, end = 0;
	const size_t cut = find_filter(form, payload, payload_bytes, &end);

	if (payload_bytes - cut > out_bytes)
		return APUS_ELIMIT;
	memcpy(out, payload, end - cut);
	memcpy(out + end - cut, payload + end, payload_bytes - end);
	payload_bytes -= cut;
	if (apus_wire_plist_open(&list, out, payload_bytes) != APUS_WIRE_ACCEPT)
		return APUS_EENCODING;
	while (apus_wire_plist_next(&list, &param) == APUS_WIRE_PLIST_PARAM) {
		const size_t at = (size_t)(param.value - out);

		if (param.pid == APUS_PID_DATA_REPRESENTATION && (traits & APUS_TRAITS_FOR_XCDR2))
			out[at + sizeof(uint32_t)] = APUS_XCDR2;
		if (param.pid == APUS_PID_TYPE_INFORMATION && (traits & TRAITS_TO_HIDE)) {
			hidden_at = at - PARAM_HEADER_BYTES;
			hidden_bytes = PARAM_HEADER_BYTES + (size_t)param.value_bytes;
		}
	}
	memmove(out + hidden_at, out + hidden_at + hidden_bytes,
		payload_bytes - hidden_at - hidden_bytes);
	return (int)(payload_bytes - hidden_bytes);
}

int apus_wire_form_payload(uint16_t form, const struct apus_wire_keyplan *key_plan, bool key_only,
			   const uint8_t *payload, size_t payload_bytes, uint8_t *out,
			   size_t out_bytes)
{
	enum apus_wire_transcode what = APUS_WIRE_SAMPLE;
	struct apus_wire_cdr stored;

	if (!key_plan)
		return adapt_record(form, payload, payload_bytes, out, out_bytes);
	if (!key_only && (form & APUS_FORM_FAST_SAMPLES))
		return apus_wire_translate(key_plan->type, payload, payload_bytes,
					   APUS_WIRE_STANDARD,
					   form & APUS_FORM_FAST_2_SAMPLES ? APUS_WIRE_FAST_DDS_2
									   : APUS_WIRE_FAST_DDS_3,
					   out, out_bytes);
	if (apus_wire_cdr_open(&stored, payload, payload_bytes) != 0)
		return APUS_EENCODING;
	if (key_only)
		what = form & APUS_FORM_XTYPES_KEYS ? APUS_WIRE_KEYS_XTYPES : APUS_WIRE_KEYS_BY_ID;
	return apus_wire_transcode(
		key_plan->type, payload, payload_bytes, what,
		stored.xcdr2 || (form & APUS_FORM_XCDR2) ? APUS_XCDR2 : APUS_XCDR1, out, out_bytes);
}
