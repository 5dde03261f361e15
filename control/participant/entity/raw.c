/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Raw readers and writes (<apus/raw.h>). A raw reader is a reader with a sink in place of a history,
 * like the readers of discovery.
 */
#include "control/participant/entity/check.h"
#include "control/participant/entity/reader_kind.h"

#include "base/shared/cancel.h"
#include "base/error.h"
#include "base/fresh.h"
#include "base/log.h"
#include "control/filter/filter.h"
#include "dataplane/api/durable.h"
#include "wire/cdr/cdr.h"
#include "wire/cdr/key_hash.h"
#include "wire/cdr/transcode.h"

#include <apus/raw.h>
#include <apus/status.h>
#include <apus/store.h>

#include <stdlib.h>
#include <string.h>

/* ---- opaque types ---- */

/* The only key is the key hash, so an opaque writer's canonical key is that hash. */
struct opaque {
	uint8_t key_hash[APUS_KEY_HASH_BYTES];
	struct apus_sequence bytes;
};

static const struct apus_type key_hash_type = {.kind = APUS_KIND_ARRAY,
					       .size_bytes = APUS_KEY_HASH_BYTES,
					       .align_bytes = 1,
					       .bound = APUS_KEY_HASH_BYTES,
					       .element = &apus_type_octet};
static const struct apus_type bytes_type = {.kind = APUS_KIND_SEQUENCE,
					    .size_bytes = sizeof(struct apus_sequence),
					    .align_bytes = alignof(struct apus_sequence),
					    .element = &apus_type_octet};
static const struct apus_member opaque_members[] = {
	{"apus_opaque_key", &key_hash_type, offsetof(struct opaque, key_hash), 0, .key = true},
	{"apus_opaque_bytes", &bytes_type, offsetof(struct opaque, bytes), 1},
};
static const struct apus_type opaque_types[2] = {
	{"apus::Opaque", APUS_KIND_STRUCT, .size_bytes = sizeof(struct opaque),
	 .align_bytes = alignof(struct opaque), .members = &opaque_members[1], .member_count = 1},
	{"apus::Opaque", APUS_KIND_STRUCT, .size_bytes = sizeof(struct opaque),
	 .align_bytes = alignof(struct opaque), .members = opaque_members, .member_count = 2},
};

const struct apus_type *apus_type_opaque(bool keyed)
{
	return &opaque_types[keyed];
}

/* ---- reading ---- */

/* A callback gets the first member. */
struct shown_sample {
	struct apus_raw_sample sample;
	const struct apus_dp_sink_sample *whole;
	struct apus_raw_reader *reader;
};

struct apus_raw_reader {
	struct apus_reader *reader;
	struct apus_raw_handler handler;
	struct apus_filter *filter; /* NULL: none */
	/* Copies, because a sample can arrive before `reader` is set. */
	const struct apus_type *type;
	enum apus_wire_wchar wchar;
	bool awaits_types;
	char topic[APUS_WIRE_NAME_BYTES + 1];
	/* Under the worker lock. The clocks are compared once for all samples of one instant. */
	struct apus_mono received;
	int64_t received_wall_ns;
	struct shown_sample converted; /* its payload is in the buffer */
	uint8_t *buffer;
	uint32_t buffer_bytes;
	bool warned_of_type, warned_of_sample;
};

/* Translates a payload into the reader's buffer. Returns its new length, or an error. */
static int translate(struct apus_raw_reader *r, const struct apus_raw_sample *s,
		     const struct apus_type *type, enum apus_wire_dialect dialect)
{
	int bytes = APUS_ELIMIT;

	/* A header for each array of one small enum is the most that a translation adds. */
	for (uint64_t factor = 2; factor <= 16 && bytes == APUS_ELIMIT; factor *= 2) {
		const uint64_t room = factor * s->payload_bytes;

		if (room > INT32_MAX ||
		    !APUS_FRESH_RESERVE(r->buffer, r->buffer_bytes, (uint32_t)room))
			return APUS_ENOMEM;
		bytes = apus_wire_translate(type, s->payload, s->payload_bytes, dialect,
					    APUS_WIRE_STANDARD, r->buffer, r->buffer_bytes);
	}
	return bytes;
}

static void warn_of_layout(struct apus_raw_reader *r, bool *has_warned,
			   const struct apus_raw_sample *s, const char *cause)
{
	if (cause)
		apus_warn_once(has_warned,
			       "reader \"%s\": the samples of the Fast DDS writer " APUS_GUID_FORMAT
			       " may be unreadable later: %s",
			       r->topic, APUS_GUID_ARGS(s->writer), cause);
}

/* Why a conversion is not certain; else NULL. Matching has settled that for a reader that knows the type. */
static const char *doubt_of(const struct apus_raw_reader *r, const struct apus_type *type,
			    enum apus_wire_dialect dialect)
{
	if (!type)
		return "without their type they keep its layout, which differs for a wstring, optional "
		       "and mutable members and collections of enums; pass --idl FILE";
	if (r->awaits_types ||
	    (r->type != apus_type_opaque(false) && r->type != apus_type_opaque(true)))
		return NULL;
	if (apus_wire_has_narrow_enum(type))
		return "Fast DDS-Gen ignores @bit_bound on an enum; use int8 or int16 on both sides";
	if (dialect == APUS_WIRE_FAST_DDS_2 && r->wchar == APUS_WIRE_WCHAR_UNKNOWN &&
	    apus_wire_has_wide_text(type))
		return "a wide character is taken to have 4 bytes; set fast_dds.wchar_bytes to 4 for "
		       "Fast CDR 1, or to 2 for Fast CDR 2";
	return NULL;
}

const struct apus_raw_sample *apus_raw_sample_standard(const struct apus_raw_sample *sample,
						       const struct apus_type *type)
{
	const struct shown_sample *shown = (const struct shown_sample *)sample;
	struct apus_raw_reader *r = shown ? shown->reader : NULL;
	enum apus_wire_dialect dialect = r ? shown->whole->dialect : APUS_WIRE_STANDARD;
	struct apus_wire_cdr cdr;
	int bytes;

	if (dialect == APUS_WIRE_STANDARD || shown == &r->converted || !sample->payload ||
	    sample->key_only || apus_wire_cdr_open(&cdr, sample->payload, sample->payload_bytes))
		return sample;
	warn_of_layout(r, &r->warned_of_type, sample, doubt_of(r, type, dialect));
	dialect = apus_wire_sample_dialect(type, dialect, cdr.xcdr2 ? APUS_XCDR2 : APUS_XCDR1,
					   r->wchar);
	if (dialect == APUS_WIRE_STANDARD)
		return sample;
	bytes = translate(r, sample, type, dialect);
	if (bytes < 0) {
		warn_of_layout(
			r, &r->warned_of_sample, sample,
			bytes == APUS_EENCODING
				? "one does not fit the type, and keeps its layout; give both sides the same IDL"
				: "there is no memory to convert one");
		return sample;
	}
	r->converted = *shown;
	r->converted.sample.payload = r->buffer;
	r->converted.sample.payload_bytes = (uint32_t)bytes;
	return &r->converted.sample;
}

/* A sample that the filter cannot read passes, so that a recording keeps it. */
static bool passes_filter(const struct apus_raw_reader *r, const struct apus_raw_sample *sample)
{
	const struct apus_raw_sample *s = apus_raw_sample_standard(sample, r->type);

	return apus_filter_match(r->filter, s->payload, s->payload_bytes) != 0;
}

static void deliver(void *user, const struct apus_dp_sink_sample *s, struct apus_mono received)
{
	struct apus_raw_reader *r = user;
	bool has_data = s->payload && !s->key_only;
	struct shown_sample shown = {{.writer = s->writer,
				      .seq = s->seq,
				      .source_time_ns = s->source.ns,
				      .payload = s->payload,
				      .payload_bytes = s->payload_bytes,
				      .kind = s->change,
				      .key_only = s->key_only,
				      .key_hash = s->key_hash},
				     s,
				     r};

	if (!has_data && s->change == APUS_ALIVE)
		return; /* the end marker of a coherent set */
	if (has_data && r->filter && !passes_filter(r, &shown.sample))
		return;
	if (received.ns != r->received.ns) {
		struct apus_mono now;
		const struct apus_wall wall = apus_both_now(&now);

		r->received = received;
		r->received_wall_ns = wall.ns - (now.ns - received.ns);
	}
	shown.sample.reception_time_ns = r->received_wall_ns;
	APUS_UNCANCELLED(r->handler.on_sample(r->handler.user, &shown.sample));
}

unsigned apus_raw_sample_origin(const struct apus_raw_sample *sample,
				struct apus_sample_identity *identity_out)
{
	const struct apus_dp_sink_sample *s;

	if (!sample || !identity_out)
		return 0;
	s = ((const struct shown_sample *)sample)->whole;
	*identity_out = (struct apus_sample_identity){s->writer, s->seq};
	if (!apus_wire_is_original(s->related_seq))
		return 0;
	*identity_out = (struct apus_sample_identity){s->related_writer,
						      apus_wire_original_seq(s->related_seq)};
	return apus_wire_original_tag(s->related_seq);
}

int64_t apus_raw_sample_previous(const struct apus_raw_sample *sample)
{
	return sample ? ((const struct shown_sample *)sample)->whole->previous : 0;
}

enum apus_arrival apus_raw_sample_arrival(const struct apus_raw_sample *sample)
{
	return sample ? ((const struct shown_sample *)sample)->whole->arrival
		      : APUS_ARRIVAL_AWAITED;
}

static bool accept_change(void *user, uint32_t payload_bytes)
{
	struct apus_raw_reader *r = user;

	return !r->handler.has_room ||
	       APUS_UNCANCELLED(r->handler.has_room(r->handler.user, payload_bytes));
}

int apus_ctl_raw_reader_create(struct apus_participant *participant,
			       const struct apus_reader_options *o,
			       const struct apus_raw_handler *handler,
			       struct apus_raw_reader **reader_out)
{
	APUS_DEFER_CANCEL;
	struct apus_filter_error unreported,
		*error = o->filter_error ? o->filter_error : &unreported;
	struct apus_ctl_reader_kind kind = {0};
	struct apus_raw_reader *r;
	int rc = apus_ctl_check_reader(participant, o, reader_out);

	if (rc != 0)
		return rc;
	if (!handler || !handler->on_sample)
		return apus_fail(APUS_EINVAL, "a raw reader needs an on_sample callback");
	if (o->filter_class || (o->subscriber && o->subscriber->dp.coherent_access))
		return apus_fail(APUS_EINVAL, "a raw reader takes no %s; call apus_reader_new()",
				 o->filter_class ? "filter class" : "coherent subscriber");
	r = calloc(1, sizeof(*r));
	if (!r)
		return APUS_ENOMEM;
	r->handler = *handler;
	r->type = o->type;
	r->wchar = participant->config.fast_dds_wchar;
	pthread_mutex_lock(&participant->lock);
	r->awaits_types = apus_ctl_graph_awaits_types(participant->graph);
	pthread_mutex_unlock(&participant->lock);
	memcpy(r->topic, o->topic, strlen(o->topic));
	if (o->filter_expression)
		rc = apus_filter_open(o->type, o->filter_expression, o->filter_parameters,
				      o->filter_parameter_count, &r->filter, error);
	if (rc != 0)
		(void)apus_ctl_filter_report(rc, o->filter_expression, error);
	kind.sink = &(struct apus_ctl_sink){deliver, accept_change, r};
	if (rc == 0)
		rc = apus_ctl_reader_create(participant, o, kind, &r->reader);
	if (rc != 0)
		apus_raw_reader_destroy(r);
	else
		*reader_out = r;
	return rc;
}

void apus_raw_reader_destroy(struct apus_raw_reader *reader)
{
	APUS_DEFER_CANCEL;

	if (!reader)
		return;
	apus_reader_destroy(reader->reader);
	apus_filter_close(reader->filter);
	apus_fresh_free(reader->buffer, reader->buffer_bytes, 1);
	free(reader);
}

void apus_raw_await_types(struct apus_participant *p)
{
	APUS_DEFER_CANCEL;

	if (!p || !apus_dp_alive(p->fork_count))
		return;
	pthread_mutex_lock(&p->lock);
	apus_ctl_graph_await_types(p->graph);
	pthread_mutex_unlock(&p->lock);
}

void apus_raw_settle_type(struct apus_participant *p, const struct apus_guid *writer,
			  const struct apus_type *type)
{
	APUS_DEFER_CANCEL;
	struct apus_ctl_endpoint *e;

	if (!p || !writer || !apus_dp_alive(p->fork_count))
		return;
	pthread_mutex_lock(&p->lock);
	e = apus_ctl_graph_endpoint(p->graph, writer);
	if (e && e->is_writer && !e->is_local && !e->is_builtin)
		apus_ctl_graph_settle_type(p->graph, e, type);
	pthread_mutex_unlock(&p->lock);
	apus_dp_worker_wake(p->control);
}

static bool is_open(const struct apus_raw_reader *reader)
{
	return reader && apus_dp_alive(reader->reader->fork_count);
}

void apus_raw_reader_resume(struct apus_raw_reader *reader)
{
	if (!is_open(reader))
		return;
	apus_dp_reader_turn(reader->reader);
	apus_dp_reader_ask_again(reader->reader->dp, false, apus_mono_now());
	apus_dp_worker_end_turn(reader->reader->worker);
}

void apus_raw_reader_mark(struct apus_raw_reader *reader)
{
	if (is_open(reader))
		apus_dp_durable_mark(reader->reader);
}

void apus_raw_reader_unmark(struct apus_raw_reader *reader, const struct apus_guid *writer)
{
	if (writer && is_open(reader))
		apus_dp_durable_unmark(reader->reader, writer);
}

void apus_raw_reader_acknowledge(struct apus_raw_reader *reader)
{
	if (is_open(reader))
		apus_dp_durable_acknowledge(reader->reader);
}

void apus_raw_reader_reject(struct apus_raw_reader *reader, const struct apus_guid *writer)
{
	if (writer && is_open(reader))
		apus_dp_durable_reject(reader->reader, writer);
}

int apus_raw_reader_lease_left(struct apus_raw_reader *reader, const struct apus_guid *writer,
			       int64_t *left_ns_out)
{
	if (!reader || !writer || !left_ns_out)
		return apus_fail_argument();
	if (!is_open(reader))
		return APUS_ECLOSED;
	*left_ns_out = apus_dp_durable_lease_left(reader->reader, writer);
	return 0;
}

static void note_too_large(const struct apus_stat *stat, void *user)
{
	if (strcmp(stat->name, "reader.too_large") == 0)
		*(uint64_t *)user = stat->value;
}

int apus_raw_reader_losses(struct apus_raw_reader *reader, struct apus_raw_losses *losses_out)
{
	struct apus_lost_status status;
	int rc;

	if (!reader)
		return apus_fail_argument();
	rc = apus_reader_lost_status(reader->reader, NULL, &status);
	if (rc < 0)
		return rc;
	*losses_out = (struct apus_raw_losses){.lost = status.total};
	apus_visit_reader_stats(reader->reader, note_too_large, &losses_out->too_large);
	return 0;
}

/* ---- writing ---- */

static int write_raw(struct apus_writer *writer, const struct apus_raw_sample *s,
		     const struct apus_dp_marks *marks)
{
	/* Shorter than a key hash, so no real instance has this key. */
	static const uint8_t no_instance[4];
	bool keyed = writer->key_plan->max_bytes != 0, has_payload = s->payload && s->payload_bytes;
	struct apus_dp_payload_write change = {.payload = has_payload ? s->payload : no_instance,
					       .payload_bytes = has_payload ? s->payload_bytes : 0,
					       .kind = s->kind,
					       .key_only = has_payload && s->key_only,
					       .source_time_ns = s->source_time_ns,
					       .marks = marks};

	if (s->kind > APUS_DISPOSE_UNREGISTER ||
	    (s->kind == APUS_ALIVE && (!has_payload || s->key_only)))
		return apus_fail(APUS_EINVAL, "writer \"%s\": an alive change needs a whole sample",
				 writer->topic);
	if (keyed && !has_payload && (!s->key_hash || writer->type != apus_type_opaque(true)))
		return apus_fail(APUS_EINVAL,
				 "writer \"%s\": a dispose or unregister needs a payload here",
				 writer->topic);
	if (writer->type == apus_type_opaque(true)) {
		change.key = s->key_hash ? s->key_hash : no_instance;
		change.key_bytes = s->key_hash ? APUS_KEY_HASH_BYTES : sizeof(no_instance);
		change.key_hash = s->key_hash;
	} else if (marks) {
		/* A feed needs no instances, and a note has no key. */
		change.key = no_instance;
		change.key_bytes = 1;
	}
	return apus_dp_write_payload(writer, &change);
}

int apus_write_raw(struct apus_writer *writer, const struct apus_raw_sample *sample)
{
	return writer && sample ? write_raw(writer, sample, NULL) : apus_fail_argument();
}

int apus_feed_write(struct apus_writer *feed, const struct apus_raw_sample *sample, unsigned tag)
{
	/* A note travels as a dispose with an empty key, because that passes every filter. */
	static const uint8_t empty[APUS_WIRE_ENCAP_BYTES] = {0, 1};
	struct apus_raw_sample note = {.payload = empty,
				       .payload_bytes = sizeof(empty),
				       .kind = APUS_DISPOSE,
				       .key_only = true};
	struct apus_dp_marks marks;

	if (!feed || !sample || !feed->is_feed || tag == 0 || tag > APUS_WIRE_ORIGINAL_TAG_MAX)
		return apus_fail_argument();
	marks = apus_dp_marks_original(&sample->writer, sample->seq, tag);
	note.source_time_ns = sample->source_time_ns;
	return write_raw(feed,
			 tag <= APUS_FEED_CAUGHT_UP ||
					 (tag >= APUS_FEED_REPEATS && tag < APUS_FEED_VALUE)
				 ? &note
				 : sample,
			 &marks);
}

struct apus_key_hasher {
	struct apus_wire_keyplan key_plan;
};

int apus_key_hasher_create(const struct apus_type *type, struct apus_key_hasher **hasher_out)
{
	struct apus_key_hasher hasher;
	int rc;

	if (!type || !hasher_out)
		return apus_fail_argument();
	rc = apus_wire_keyplan_init(&hasher.key_plan, type, APUS_WIRE_KEY_BYTES_MAX);
	if (rc != 0)
		return rc;
	if (hasher.key_plan.max_bytes == 0)
		return apus_fail_argument();
	*hasher_out = malloc(sizeof(hasher));
	if (!*hasher_out)
		return APUS_ENOMEM;
	**hasher_out = hasher;
	return 0;
}

void apus_key_hasher_destroy(struct apus_key_hasher *hasher)
{
	free(hasher);
}

int apus_key_hasher_hash(const struct apus_key_hasher *hasher, const struct apus_raw_sample *s,
			 uint8_t hash_out[APUS_KEY_HASH_BYTES])
{
	uint8_t key[APUS_WIRE_KEY_BYTES_MAX];
	int bytes;

	if (!hasher || !s || !s->payload || !hash_out)
		return apus_fail_argument();
	bytes = apus_wire_key_extract(&hasher->key_plan, s->payload, s->payload_bytes, s->key_only,
				      key, sizeof(key));
	if (bytes < 0)
		return bytes;
	apus_wire_key_hash(&hasher->key_plan, key, (size_t)bytes, hash_out);
	return 0;
}

int apus_raw_key(const struct apus_type *type, const struct apus_raw_sample *s,
		 struct apus_raw_key_forms *key_out)
{
	struct apus_wire_keyplan key_plan;
	struct apus_wire_cdr cdr;
	uint8_t key[APUS_WIRE_KEY_BYTES_MAX];
	int bytes, rc = apus_wire_keyplan_init(&key_plan, type, sizeof(key));

	if (rc != 0)
		return rc;
	if (!s->payload || key_plan.max_bytes == 0)
		return apus_fail_argument();
	if (apus_wire_cdr_open(&cdr, s->payload, s->payload_bytes) != 0)
		return APUS_EENCODING;
	bytes = apus_wire_key_extract(&key_plan, s->payload, s->payload_bytes, s->key_only, key,
				      sizeof(key));
	if (bytes < 0)
		return bytes;
	rc = apus_wire_key_payload(&key_plan, key, (size_t)bytes,
				   cdr.xcdr2 ? APUS_XCDR2 : APUS_XCDR1, key_out->payload,
				   sizeof(key_out->payload));
	if (rc < 0)
		return rc;
	key_out->payload_bytes = (uint32_t)rc;
	apus_wire_key_hash(&key_plan, key, (size_t)bytes, key_out->hash);
	/* The key is canonical, so neither call fails. */
	(void)apus_wire_key_hash_in(&key_plan, APUS_WIRE_FAST_DDS_2, key, (size_t)bytes,
				    key_out->fast_dds_hash);
	(void)apus_wire_key_hash_in(&key_plan, APUS_WIRE_FAST_DDS_3, key, (size_t)bytes,
				    key_out->fast_dds_3_hash);
	return 0;
}
