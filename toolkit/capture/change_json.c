/* SPDX-License-Identifier: Apache-2.0 */
/* A change as a line of JSON; see change_json.h. */
#include "toolkit/capture/change_json.h"

#include "toolkit/json/emit.h"
#include "toolkit/json/json.h"

/* The most that one sample may take as a value or as JSON text. */
#define DECODED_BYTES_MAX ((size_t)1 << 30)

static bool resize(struct mcap_buffer *b, size_t bytes)
{
	b->bytes = 0;
	b->failed = false;
	return bytes <= DECODED_BYTES_MAX && mcap_extend(b, bytes);
}

/* Puts the sample's JSON form into p->text. */
static bool to_json(struct change_printer *p, const struct apus_type *type,
		    const struct apus_raw_sample *s)
{
	int rc;

	if (!resize(&p->value, type->size_bytes))
		return false;
	do
		rc = apus_type_decode(type, s->payload, s->payload_bytes, s->key_only,
				      p->value.data, p->arena.data, p->arena.bytes);
	while (rc == APUS_ELIMIT && resize(&p->arena, 2 * p->arena.bytes + s->payload_bytes));
	if (rc < 0)
		return false;
	for (size_t bytes = p->text.bytes ? p->text.bytes : 4096; resize(&p->text, bytes);
	     bytes *= 2)
		if (sample_to_json(type, p->value.data, s->key_only, (char *)p->text.data, bytes) >=
		    0)
			return true;
	return false;
}

void change_print(struct change_printer *p, const char *topic, const char *writer,
		  const struct apus_type *type, const struct apus_raw_sample *s)
{
	static const char *const states[] = {"alive", "disposed", "unregistered", "disposed"};

	emit_begin(stdout);
	emit_text("topic", topic);
	emit_text("writer", writer);
	emit_int("seq", s->seq);
	emit_int("source_time", s->source_time_ns);
	emit_int("reception_time", s->reception_time_ns);
	emit_text("state", states[s->kind]);
	if (s->kind & APUS_UNREGISTER)
		emit_bool("unregistered", true);
	if (s->payload && type && to_json(p, type, s))
		emit_json("data", (const char *)p->text.data);
	else if (s->payload)
		emit_base64("payload", s->payload, s->payload_bytes);
	if (s->key_hash && !(s->payload && type))
		emit_base64("key_hash", s->key_hash, APUS_KEY_HASH_BYTES);
	emit_end();
}

void change_printer_fini(struct change_printer *p)
{
	free(p->value.data);
	free(p->arena.data);
	free(p->text.data);
}
