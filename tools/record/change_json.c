/* SPDX-License-Identifier: Apache-2.0 */
/* A change as a line of JSON; see change_json.h. */
#include "tools/record/change_json.h"

#include <inttypes.h>

#include "tools/common/display.h"
#include "tools/json/base64.h"
#include "tools/json/json.h"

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

static void print_base64(const char *key, const uint8_t *data, size_t bytes)
{
	char text[4096];

	printf(",\"%s\":\"", key);
	for (size_t at = 0, step; at < bytes; at += step) {
		step = bytes - at < 3072 ? bytes - at : 3072;
		base64_encode(data + at, step, text);
		fwrite(text, 1, base64_length(step), stdout);
	}
	putchar('"');
}

void change_print(struct change_printer *p, const char *topic, const char *writer,
		  const struct apus_type *type, const struct apus_raw_sample *s)
{
	static const char *const states[] = {"alive", "disposed", "unregistered", "disposed"};

	fputs("{\"topic\":", stdout);
	print_json_text(stdout, topic);
	fputs(",\"writer\":", stdout);
	print_json_text(stdout, writer);
	printf(",\"seq\":%" PRId64 ",\"source_time\":%" PRId64 ",\"reception_time\":%" PRId64
	       ",\"state\":\"%s\"%s",
	       s->seq, s->source_time_ns, s->reception_time_ns, states[s->kind],
	       s->kind & APUS_UNREGISTER ? ",\"unregistered\":true" : "");
	if (s->payload && type && to_json(p, type, s))
		printf(",\"data\":%s", (const char *)p->text.data);
	else if (s->payload)
		print_base64("payload", s->payload, s->payload_bytes);
	if (s->key_hash && !(s->payload && type))
		print_base64("key_hash", s->key_hash, APUS_KEY_HASH_BYTES);
	puts("}");
}

void change_printer_fini(struct change_printer *p)
{
	free(p->value.data);
	free(p->arena.data);
	free(p->text.data);
}
