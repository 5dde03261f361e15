/* SPDX-License-Identifier: Apache-2.0 */
/* Messages and tokens; see token.h. */
#include "control/security/token.h"

void encoder_free(struct encoder *e)
{
	if (e->at)
		explicit_bzero(e->at, e->bytes);
	free(e->at);
	*e = (struct encoder){0};
}

void put_raw(struct encoder *e, const void *bytes, size_t count)
{
	if (e->failed || count == 0)
		return;
	if (!e->at || count > e->room - e->bytes) { /* realloc() would leave keys behind */
		struct encoder larger = *e;

		larger.room = 2 * e->bytes + count + 256;
		larger.at = malloc(larger.room);
		e->failed = !larger.at;
		if (!larger.at)
			return;
		if (e->at)
			memcpy(larger.at, e->at, e->bytes);
		encoder_free(e);
		*e = larger;
	}
	memcpy(e->at + e->bytes, bytes, count);
	e->bytes += count;
}

static void align(struct encoder *e)
{
	put_raw(e, "\0\0\0", -e->bytes % 4);
}

void put_u32(struct encoder *e, uint32_t value)
{
	value = e->little ? htole32(value) : htobe32(value);
	align(e);
	put_raw(e, &value, sizeof(value));
}

void put_octets(struct encoder *e, struct span value)
{
	put_u32(e, (uint32_t)value.bytes);
	put_raw(e, value.at, value.bytes);
}

static void put_string(struct encoder *e, const char *text)
{
	put_octets(e, (struct span){(const uint8_t *)text, strlen(text) + 1});
}

void put_properties(struct encoder *e, const struct property *properties, uint32_t count)
{
	put_u32(e, count);
	for (uint32_t i = 0; i < count; i++) {
		put_string(e, properties[i].name);
		put_octets(e, properties[i].value);
	}
}

static void put_id(struct encoder *e, const struct message_id *id)
{
	put_raw(e, &id->source, sizeof(id->source));
	put_raw(e, &(uint64_t){htole64(id->seq)}, sizeof(id->seq));
}

void put_message(struct encoder *e, const struct message *m)
{
	e->little = true;
	put_raw(e, "\0\1\0", 4);
	put_id(e, &m->id);
	put_id(e, &m->related);
	put_raw(e, &m->participant, sizeof(m->participant));
	put_raw(e, &m->to_endpoint, sizeof(m->to_endpoint));
	put_raw(e, &m->from_endpoint, sizeof(m->from_endpoint));
	put_string(e, m->class_id);
	put_u32(e, m->count);
	for (uint32_t i = 0; i < m->count; i++) {
		put_string(e, m->tokens[i].class_id);
		put_u32(e, 0);
		put_properties(e, m->tokens[i].properties, m->tokens[i].count);
	}
	align(e);
}

struct span encoded(const struct encoder *e)
{
	return (struct span){e->at, e->failed ? 0 : e->bytes};
}

struct span take_octets(struct apus_wire_value *v)
{
	const uint32_t bytes = apus_wire_value_u32(v);
	const uint8_t *at = apus_wire_value_bytes(v, bytes);

	return (struct span){at, at ? bytes : 0};
}

static const char *take_string(struct apus_wire_value *v)
{
	size_t bytes;

	return apus_wire_value_string(v, &bytes);
}

static void take_guid(struct apus_wire_value *v, struct apus_guid *out)
{
	apus_wire_take_bytes(&v->cursor, out->bytes, sizeof(out->bytes));
}

static void take_id(struct apus_wire_value *v, struct message_id *out)
{
	uint8_t seq[8];

	take_guid(v, &out->source);
	apus_wire_take_bytes(&v->cursor, seq, sizeof(seq));
	out->seq = apus_wire_load_u64(seq, v->cursor.little);
}

static uint32_t take_count(struct apus_wire_value *v, uint32_t max)
{
	const uint32_t count = apus_wire_value_u32(v);

	v->cursor.failed |= count > max;
	return count > max ? 0 : count;
}

static void take_token(struct apus_wire_value *v, struct token *out)
{
	out->class_id = take_string(v);
	for (uint32_t strings = 2 * take_count(v, PROPERTIES_MAX); strings > 0; strings--)
		(void)take_octets(v);
	out->count = take_count(v, PROPERTIES_MAX);
	for (uint32_t i = 0; i < out->count; i++) {
		out->properties[i].name = take_string(v);
		out->properties[i].value = take_octets(v);
	}
}

bool message_parse(struct span payload, struct message *out)
{
	struct apus_wire_value v;

	if (payload.bytes < 4)
		return false;
	v = apus_wire_value_make(payload.at + 4, payload.bytes - 4, payload.at[1] & 1);
	take_id(&v, &out->id);
	take_id(&v, &out->related);
	take_guid(&v, &out->participant);
	take_guid(&v, &out->to_endpoint);
	take_guid(&v, &out->from_endpoint);
	out->class_id = take_string(&v);
	out->count = take_count(&v, TOKENS_MAX);
	for (uint32_t i = 0; i < out->count; i++)
		take_token(&v, &out->tokens[i]);
	return !apus_wire_value_bad(&v);
}

struct span token_get(const struct token *t, const char *name)
{
	for (uint32_t i = 0; i < t->count; i++)
		if (strcmp(t->properties[i].name, name) == 0)
			return t->properties[i].value;
	return (struct span){0};
}

struct apus_wire_value parameter_find(struct span payload, uint16_t pid)
{
	struct apus_wire_value none = apus_wire_value_make((const uint8_t *)"", 0, true);
	struct apus_wire_plist list;
	struct apus_wire_param param;

	if (apus_wire_plist_open(&list, payload.at, payload.bytes) == APUS_WIRE_ACCEPT)
		while (apus_wire_plist_next(&list, &param) == APUS_WIRE_PLIST_PARAM)
			if (apus_wire_param_id(&param) == pid)
				return apus_wire_value_of(&param);
	none.cursor.failed = true;
	return none;
}
