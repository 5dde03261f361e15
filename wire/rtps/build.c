/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writing of RTPS messages, little-endian, version 2.3.
 *
 * Each function checks its numbers, works out the size, and only then reserves the room: what is
 * written afterwards cannot fail, so a refused call leaves the datagram as it was.
 */
#include "wire/rtps/message.h"

#include "base/atomics.h"
#include "wire/bytes.h"
#include "wire/time.h"

#define FLAG_LITTLE     0x01u
#define FLAG_DATA_Q     0x02u
#define FLAG_DATA_D     0x04u
#define FLAG_DATA_K     0x08u
#define FLAG_FRAG_Q     0x02u
#define FLAG_FRAG_K     0x04u
#define FLAG_GAP_F      0x04u
#define FLAG_FINAL      0x02u
#define FLAG_LIVELINESS 0x04u
#define FLAG_INVALIDATE 0x02u

#define PID_SENTINEL           0x0001u
#define PID_COHERENT_SET       0x0056u
#define PID_GROUP_COHERENT_SET 0x0063u
#define PID_GROUP_SEQ_NUM      0x0064u
#define PID_KEY_HASH           0x0070u
#define PID_STATUS_INFO        0x0071u
#define PID_RELATED_SAMPLE     0x0083u
#define PID_FASTDDS_RELATED    0x800fu

/* Bytes of the fields in front of inline QoS, counted from behind octetsToInlineQos. */
#define DATA_FIELD_BYTES 16
#define FRAG_FIELD_BYTES 28

/* A sink of `bytes` for one submessage whose header says bytes + external_bytes, or failed. */
static APUS_ALWAYS_INLINE struct apus_wire_sink
reserve(struct apus_wire_builder *b, uint8_t id, uint8_t flags, size_t bytes, size_t external_bytes)
{
	struct apus_wire_sink w = {NULL, NULL, true};
	size_t total = APUS_WIRE_SUBHEADER_BYTES + bytes;

	if (total > b->capacity - b->length || bytes + external_bytes > UINT16_MAX)
		return w;
	w = apus_wire_sink_make(b->bytes + b->length, total);
	b->length += (uint32_t)total;
	b->external_bytes += (uint32_t)external_bytes;
	*apus_wire_sink_room(&w, 1) = id;
	*apus_wire_sink_room(&w, 1) = flags | FLAG_LITTLE;
	apus_wire_sink_u16(&w, (uint16_t)(bytes + external_bytes));
	return w;
}

static bool seq_valid(apus_seq seq)
{
	return seq > 0 && seq <= APUS_WIRE_SEQ_MAX;
}

static APUS_ALWAYS_INLINE void sink_eid(struct apus_wire_sink *w, struct apus_eid eid)
{
	uint8_t *p = apus_wire_sink_room(w, 4);

	apus_wire_store_u32le(p, __builtin_bswap32(eid.value));
}

static APUS_ALWAYS_INLINE void sink_seq(struct apus_wire_sink *w, apus_seq seq)
{
	apus_wire_sink_u32(w, (uint32_t)((uint64_t)seq >> 32));
	apus_wire_sink_u32(w, (uint32_t)seq);
}

static size_t bitmap_bytes(uint32_t num_bits)
{
	return 4 + (size_t)(num_bits + 31) / 32 * 4;
}

/* Bits beyond num_bits in the last word are written as 0. */
static void sink_bitmap(struct apus_wire_sink *w, uint32_t num_bits, const uint32_t *bitmap)
{
	apus_wire_sink_u32(w, num_bits);
	for (uint32_t bit = 0; bit < num_bits; bit += 32) {
		uint32_t beyond = num_bits - bit < 32 ? UINT32_MAX >> (num_bits - bit) : 0;

		apus_wire_sink_u32(w, bitmap[bit / 32] & ~beyond);
	}
}

/* --- Header and interpreter submessages ----------------------------------------------------------- */

APUS_ALWAYS_INLINE int apus_wire_begin(struct apus_wire_builder *b, uint8_t *buffer,
				       size_t capacity, const struct apus_prefix *own)
{
	if (capacity < APUS_WIRE_HEADER_BYTES)
		return APUS_ELIMIT;
	if (capacity > INT32_MAX)
		capacity = INT32_MAX;
	*b = (struct apus_wire_builder){buffer, (uint32_t)capacity, APUS_WIRE_HEADER_BYTES, 0};
	memcpy(buffer,
	       (const uint8_t[]){'R', 'T', 'P', 'S', APUS_WIRE_VERSION_MAJOR,
				 APUS_WIRE_VERSION_MINOR, APUS_WIRE_VENDOR >> 8,
				 APUS_WIRE_VENDOR & 0xff},
	       8);
	memcpy(buffer + 8, own->bytes, 12);
	return 0;
}

APUS_ALWAYS_INLINE int apus_wire_info_ts(struct apus_wire_builder *b, struct apus_wall timestamp)
{
	const struct apus_wire_time t = apus_wire_time_from_wall(timestamp);
	struct apus_wire_sink w;

	if (APUS_UNLIKELY(!apus_wire_time_holds(timestamp)))
		return reserve(b, APUS_WIRE_INFO_TS, FLAG_INVALIDATE, 0, 0).failed ? APUS_ELIMIT
										   : 0;
	w = reserve(b, APUS_WIRE_INFO_TS, 0, 8, 0);
	if (w.failed)
		return APUS_ELIMIT;
	apus_wire_sink_u32(&w, t.seconds);
	apus_wire_sink_u32(&w, t.fraction);
	return 0;
}

APUS_ALWAYS_INLINE int apus_wire_info_dst(struct apus_wire_builder *b,
					  const struct apus_prefix *dest)
{
	struct apus_wire_sink w = reserve(b, APUS_WIRE_INFO_DST, 0, 12, 0);

	if (w.failed)
		return APUS_ELIMIT;
	if (dest)
		apus_wire_sink_bytes(&w, dest->bytes, 12);
	else
		apus_wire_sink_zeros(&w, 12);
	return 0;
}

int apus_wire_info_src(struct apus_wire_builder *b, const struct apus_prefix *source,
		       uint16_t vendor)
{
	struct apus_wire_sink w = reserve(b, APUS_WIRE_INFO_SRC, 0, 20, 0);
	uint8_t version_and_vendor[4] = {APUS_WIRE_VERSION_MAJOR, APUS_WIRE_VERSION_MINOR,
					 (uint8_t)(vendor >> 8), (uint8_t)vendor};

	if (w.failed)
		return APUS_ELIMIT;
	apus_wire_sink_zeros(&w, 4);
	apus_wire_sink_bytes(&w, version_and_vendor, 4);
	apus_wire_sink_bytes(&w, source->bytes, 12);
	return 0;
}

int apus_wire_pad(struct apus_wire_builder *b, uint32_t bytes)
{
	if (bytes % 4)
		return APUS_EINVAL;
	struct apus_wire_sink w = reserve(b, APUS_WIRE_PAD, 0, bytes, 0);

	if (w.failed)
		return APUS_ELIMIT;
	apus_wire_sink_zeros(&w, bytes);
	return 0;
}

/* --- Data ----------------------------------------------------------------------------------------- */

#define QOS_LIST_BYTES_MAX 1024

static bool marks_valid(const struct apus_wire_inline_out *q)
{
	return q->related_seq <= APUS_WIRE_SEQ_MAX &&
	       (q->coherent_seq >= 0 || q->coherent_seq == APUS_WIRE_SEQ_UNKNOWN) &&
	       q->coherent_seq <= APUS_WIRE_SEQ_MAX && q->group_coherent_seq >= 0 &&
	       q->group_coherent_seq <= APUS_WIRE_SEQ_MAX && q->group_seq >= 0 &&
	       q->group_seq <= APUS_WIRE_SEQ_MAX;
}

static APUS_ALWAYS_INLINE bool inline_valid(const struct apus_wire_inline_out *q)
{
	return (q->filter_info_bytes | q->qos_list_bytes) % 4 == 0 &&
	       q->filter_info_bytes <= UINT16_MAX && q->qos_list_bytes <= QOS_LIST_BYTES_MAX &&
	       (APUS_LIKELY(!apus_wire_has_marks(q)) || marks_valid(q));
}

/* The put functions write into room that has been reserved, and return the place behind. */
static inline uint8_t *put_u32(uint8_t *p, uint32_t value)
{
	apus_wire_store_u32le(p, value);
	return p + 4;
}

static inline uint8_t *put_bytes(uint8_t *p, const void *bytes, size_t count)
{
	apus_wire_copy_short(p, bytes, count);
	return p + count;
}

static inline uint8_t *put_parameter(uint8_t *p, uint32_t pid, uint32_t bytes)
{
	return put_u32(p, pid | bytes << 16);
}

static inline uint8_t *put_seq(uint8_t *p, apus_seq seq)
{
	return put_u32(put_u32(p, (uint32_t)((uint64_t)seq >> 32)), (uint32_t)seq);
}

static uint8_t *put_seq_parameter(uint8_t *p, uint32_t pid, apus_seq seq)
{
	return seq ? put_seq(put_parameter(p, pid, 8), seq) : p;
}

static uint8_t *put_related(uint8_t *p, uint32_t pid, const struct apus_wire_inline_out *q)
{
	return put_seq(put_bytes(put_parameter(p, pid, 24), q->related_guid->bytes, 16),
		       q->related_seq);
}

static uint8_t *put_original(uint8_t *p, const struct apus_wire_inline_out *q)
{
	p = put_bytes(put_parameter(p, APUS_WIRE_PID_ORIGINAL_WRITER, 28), q->related_guid, 16);
	p = put_parameter(put_seq(p, apus_wire_original_seq(q->related_seq)), PID_SENTINEL, 0);
	return put_u32(put_parameter(p, APUS_WIRE_PID_ORIGINAL_TAG, 4),
		       apus_wire_original_tag(q->related_seq));
}

void apus_wire_deadline_list(uint8_t out[APUS_WIRE_DEADLINE_LIST_BYTES],
			     const struct apus_guid *related, int64_t related_seq,
			     struct apus_wire_deadline deadline)
{
	const uint64_t numbers[] = {deadline.clock, (uint64_t)deadline.at_ns,
				    (uint64_t)deadline.left_ns};

	out = put_related(out, PID_RELATED_SAMPLE,
			  &(struct apus_wire_inline_out){.related_guid = related,
							 .related_seq = related_seq});
	out = put_parameter(out, APUS_WIRE_PID_DEADLINE, APUS_WIRE_DEADLINE_VALUE_BYTES);
	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
		out = put_u32(put_u32(out, (uint32_t)numbers[i]), (uint32_t)(numbers[i] >> 32));
}

static APUS_NOINLINE uint8_t *put_marks(uint8_t *p, const struct apus_wire_inline_out *q)
{
	p = put_seq_parameter(p, PID_COHERENT_SET, q->coherent_seq);
	p = put_seq_parameter(p, PID_GROUP_COHERENT_SET, q->group_coherent_seq);
	p = put_seq_parameter(p, PID_GROUP_SEQ_NUM, q->group_seq);
	if (!q->related_guid)
		return p;
	if (apus_wire_is_original(q->related_seq))
		return put_original(p, q);
	/* Interop: Fast DDS 2.9 knows only its own id, and 2.14 reads only the standard one from other
	 * vendors. */
	return put_related(put_related(p, PID_RELATED_SAMPLE, q), PID_FASTDDS_RELATED, q);
}

/* Writes apus_wire_inline_bytes() bytes, which are not 0. */
static APUS_ALWAYS_INLINE void put_inline(uint8_t *p, const struct apus_wire_inline_out *q)
{
	if (APUS_UNLIKELY(q->qos_list_bytes))
		p = put_bytes(p, q->qos_list, q->qos_list_bytes);
	if (q->filter_info_bytes)
		p = put_bytes(put_parameter(p, APUS_WIRE_PID_FILTER_INFO, q->filter_info_bytes),
			      q->filter_info, q->filter_info_bytes);
	if (APUS_UNLIKELY(apus_wire_has_marks(q)))
		p = put_marks(p, q);
	if (q->key_hash)
		p = put_bytes(put_parameter(p, PID_KEY_HASH, 16), q->key_hash, 16);
	/* The status is four octets in either byte order, with the flags in the last one. */
	if (q->status_info)
		p = put_u32(put_parameter(p, PID_STATUS_INFO, 4),
			    __builtin_bswap32(q->status_info));
	put_parameter(p, PID_SENTINEL, 0);
}

bool apus_wire_inline_list(uint8_t *out, const struct apus_wire_inline_out *q)
{
	if (!inline_valid(q))
		return false;
	put_inline(out, q);
	return true;
}

/* What of a payload goes into the buffer, and what the caller gathers. */
struct payload_room {
	size_t internal_bytes;
	size_t external_bytes;
};

static struct payload_room payload_room(const uint8_t *payload, uint32_t payload_bytes)
{
	/* In size_t, because payload_bytes may be anything. */
	size_t padded = ((size_t)payload_bytes + 3) & ~(size_t)3;

	return payload ? (struct payload_room){padded, 0} : (struct payload_room){0, padded};
}

static void sink_payload(struct apus_wire_sink *w, const uint8_t *payload, uint32_t payload_bytes)
{
	if (!payload)
		return;
	apus_wire_sink_bytes(w, payload, payload_bytes);
	apus_wire_sink_zeros(w, -payload_bytes & 3);
}

/* Every sample passes here, so the fixed fields are stored without the checks of a sink. */
APUS_ALWAYS_INLINE int apus_wire_data(struct apus_wire_builder *b,
				      const struct apus_wire_data_out *data)
{
	const uint32_t head_bytes = APUS_WIRE_SUBHEADER_BYTES + 4 + DATA_FIELD_BYTES,
		       bytes = data->payload_bytes;
	const struct payload_room room = payload_room(data->payload, bytes);
	const size_t list_bytes = apus_wire_inline_bytes(data->qos);
	const size_t total = head_bytes + list_bytes + room.internal_bytes;
	const size_t length = total - APUS_WIRE_SUBHEADER_BYTES + room.external_bytes;
	uint32_t flags = list_bytes ? FLAG_LITTLE | FLAG_DATA_Q : FLAG_LITTLE;
	uint8_t *p = b->bytes + b->length;

	if (!seq_valid(data->seq) || (list_bytes && !inline_valid(data->qos)) ||
	    (bytes < 4 && (bytes || data->key_only)))
		return APUS_EINVAL;
	if (total > b->capacity - b->length || length > UINT16_MAX)
		return APUS_ELIMIT;
	if (bytes)
		flags |= data->key_only ? FLAG_DATA_K : FLAG_DATA_D;
	b->length += (uint32_t)total;
	b->external_bytes += (uint32_t)room.external_bytes;
	apus_wire_store_u32le(p, APUS_WIRE_DATA | flags << 8 | (uint32_t)length << 16);
	apus_wire_store_u32le(p + 4, (uint32_t)DATA_FIELD_BYTES << 16);
	apus_wire_store_u32le(p + 8, __builtin_bswap32(data->reader.value));
	apus_wire_store_u32le(p + 12, __builtin_bswap32(data->writer.value));
	apus_wire_store_u32le(p + 16, (uint32_t)((uint64_t)data->seq >> 32));
	apus_wire_store_u32le(p + 20, (uint32_t)data->seq);
	if (list_bytes)
		put_inline(p + head_bytes, data->qos);
	if (room.internal_bytes) {
		apus_wire_store_u32le(p + total - 4, 0); /* the padding */
		apus_wire_copy_short(p + head_bytes + list_bytes, data->payload, bytes);
	}
	return 0;
}

/* Whether payload_bytes is exactly what fragments first … first + count - 1 cover. */
static bool frag_valid(const struct apus_wire_data_frag_out *f)
{
	if (!seq_valid(f->seq) || f->first == 0 || f->count == 0 || f->fragment_bytes == 0 ||
	    f->fragment_bytes % 4 || f->fragment_bytes > f->sample_bytes)
		return false;
	uint64_t start = (uint64_t)(f->first - 1) * f->fragment_bytes;
	uint64_t whole = (uint64_t)f->count * f->fragment_bytes;

	if (start + whole - f->fragment_bytes >= f->sample_bytes)
		return false;
	return f->payload_bytes ==
	       (start + whole > f->sample_bytes ? f->sample_bytes - start : whole);
}

int apus_wire_data_frag(struct apus_wire_builder *b, const struct apus_wire_data_frag_out *frag)
{
	size_t list_bytes = apus_wire_inline_bytes(&frag->qos);
	struct payload_room room = payload_room(frag->payload, frag->payload_bytes);
	uint8_t flags = (list_bytes ? FLAG_FRAG_Q : 0) | (frag->key_only ? FLAG_FRAG_K : 0);

	if (!frag_valid(frag) || !inline_valid(&frag->qos))
		return APUS_EINVAL;
	struct apus_wire_sink w = reserve(b, APUS_WIRE_DATA_FRAG, flags,
					  4 + FRAG_FIELD_BYTES + list_bytes + room.internal_bytes,
					  room.external_bytes);

	if (w.failed)
		return APUS_ELIMIT;
	apus_wire_sink_u16(&w, 0);
	apus_wire_sink_u16(&w, FRAG_FIELD_BYTES);
	sink_eid(&w, frag->reader);
	sink_eid(&w, frag->writer);
	sink_seq(&w, frag->seq);
	apus_wire_sink_u32(&w, frag->first);
	apus_wire_sink_u16(&w, frag->count);
	apus_wire_sink_u16(&w, frag->fragment_bytes);
	apus_wire_sink_u32(&w, frag->sample_bytes);
	if (list_bytes)
		put_inline(apus_wire_sink_room(&w, list_bytes), &frag->qos);
	sink_payload(&w, frag->payload, frag->payload_bytes);
	return 0;
}

/* --- Protocol of the reliable endpoints ----------------------------------------------------------- */

APUS_ALWAYS_INLINE int apus_wire_heartbeat(struct apus_wire_builder *b,
					   const struct apus_wire_heartbeat *heartbeat)
{
	uint8_t flags =
		(heartbeat->final ? FLAG_FINAL : 0) | (heartbeat->liveliness ? FLAG_LIVELINESS : 0);

	if (!seq_valid(heartbeat->first) || heartbeat->last < heartbeat->first - 1 ||
	    heartbeat->last > APUS_WIRE_SEQ_MAX)
		return APUS_EINVAL;
	struct apus_wire_sink w = reserve(b, APUS_WIRE_HEARTBEAT, flags, 28, 0);

	if (w.failed)
		return APUS_ELIMIT;
	sink_eid(&w, heartbeat->reader);
	sink_eid(&w, heartbeat->writer);
	sink_seq(&w, heartbeat->first);
	sink_seq(&w, heartbeat->last);
	apus_wire_sink_u32(&w, heartbeat->count);
	return 0;
}

int apus_wire_heartbeat_frag(struct apus_wire_builder *b,
			     const struct apus_wire_heartbeat_frag *heartbeat)
{
	if (!seq_valid(heartbeat->seq) || heartbeat->last == 0)
		return APUS_EINVAL;
	struct apus_wire_sink w = reserve(b, APUS_WIRE_HEARTBEAT_FRAG, 0, 24, 0);

	if (w.failed)
		return APUS_ELIMIT;
	sink_eid(&w, heartbeat->reader);
	sink_eid(&w, heartbeat->writer);
	sink_seq(&w, heartbeat->seq);
	apus_wire_sink_u32(&w, heartbeat->last);
	apus_wire_sink_u32(&w, heartbeat->count);
	return 0;
}

APUS_ALWAYS_INLINE int apus_wire_gap(struct apus_wire_builder *b, const struct apus_wire_gap *gap)
{
	const struct apus_wire_seqset *set = &gap->set;
	bool counted = gap->has_filtered_count;

	if (!seq_valid(gap->start) || !seq_valid(set->base) || set->num_bits > APUS_WIRE_SET_BITS)
		return APUS_EINVAL;
	struct apus_wire_sink w =
		reserve(b, APUS_WIRE_GAP, counted ? FLAG_GAP_F : 0,
			8 + 8 + 8 + bitmap_bytes(set->num_bits) + (counted ? 8 : 0), 0);

	if (w.failed)
		return APUS_ELIMIT;
	sink_eid(&w, gap->reader);
	sink_eid(&w, gap->writer);
	sink_seq(&w, gap->start);
	sink_seq(&w, set->base);
	sink_bitmap(&w, set->num_bits, set->bitmap);
	if (counted)
		sink_seq(&w, gap->filtered_count);
	return 0;
}

static void sink_checkpoint(struct apus_wire_sink *w, const struct apus_wire_checkpoint *c)
{
	sink_seq(w, c->stamp);
	sink_seq(w, (apus_seq)c->bytes);
	apus_wire_sink_u32(w, c->samples);
}

int apus_wire_ping(struct apus_wire_builder *b, const struct apus_wire_ping *ping)
{
	struct apus_wire_sink w = reserve(b, APUS_WIRE_PING, ping->is_sole ? FLAG_FINAL : 0,
					  APUS_WIRE_PING_BYTES - APUS_WIRE_SUBHEADER_BYTES, 0);

	if (w.failed)
		return APUS_ELIMIT;
	sink_eid(&w, ping->reader);
	sink_eid(&w, ping->writer);
	sink_checkpoint(&w, &ping->checkpoint);
	sink_seq(&w, ping->seq);
	apus_wire_sink_u32(&w, ping->fragments);
	return 0;
}

int apus_wire_probe(struct apus_wire_builder *b, const struct apus_wire_probe *probe)
{
	struct apus_wire_sink w = reserve(b, APUS_WIRE_PROBE, (uint8_t)(probe->is_echo << 1),
					  APUS_WIRE_PROBE_BYTES - APUS_WIRE_SUBHEADER_BYTES, 0);

	if (w.failed)
		return APUS_ELIMIT;
	sink_eid(&w, probe->reader);
	sink_eid(&w, probe->writer);
	sink_seq(&w, (apus_seq)probe->token);
	return 0;
}

int apus_wire_progress(struct apus_wire_builder *b, const struct apus_wire_progress *progress)
{
	struct apus_wire_sink w =
		reserve(b, APUS_WIRE_PROGRESS, (uint8_t)(progress->is_request << 1),
			APUS_WIRE_PROGRESS_BYTES - APUS_WIRE_SUBHEADER_BYTES, 0);

	if (w.failed)
		return APUS_ELIMIT;
	sink_eid(&w, progress->reader);
	sink_eid(&w, progress->writer);
	sink_seq(&w, progress->seq);
	sink_seq(&w, progress->group_seq);
	return 0;
}

void apus_wire_copy_store(uint8_t out[APUS_WIRE_COPY_BYTES], const struct apus_wire_copy *copy)
{
	const uint8_t head[] = {APUS_WIRE_COPY,
				(uint8_t)(copy->is_sparse << 2 | copy->path << 1 | 1),
				APUS_WIRE_COPY_BYTES - APUS_WIRE_SUBHEADER_BYTES, 0};

	memcpy(out, head, sizeof(head));
	put_u32(put_u32(out + sizeof(head), copy->flow), copy->number);
}

void apus_wire_range_store(uint8_t *ranges, uint32_t idx, struct apus_wire_range range)
{
	put_u32(put_u32(put_seq(ranges + (size_t)idx * APUS_WIRE_RANGE_BYTES, range.seq),
			range.fragment),
		range.count);
}

static void put_report(struct apus_wire_builder *b, const struct apus_wire_acknack *acknack)
{
	const struct apus_wire_report *r = &acknack->report;
	const size_t bytes = (size_t)r->range_count * APUS_WIRE_RANGE_BYTES;
	struct apus_wire_sink w =
		reserve(b, APUS_WIRE_REPORT, r->is_answer ? FLAG_FINAL : 0,
			APUS_WIRE_REPORT_BYTES - APUS_WIRE_SUBHEADER_BYTES + bytes +
				(r->arrival_us ? sizeof(r->arrival_us) : 0),
			0);

	if (w.failed)
		return;
	apus_wire_sink_u32(&w, acknack->room);
	sink_checkpoint(&w, &r->checkpoint);
	apus_wire_sink_u32(&w, r->kept_bytes);
	apus_wire_sink_u32(&w, r->buffer_bytes);
	if (bytes)
		apus_wire_sink_bytes(&w, r->ranges, bytes);
	if (r->arrival_us)
		apus_wire_sink_u32(&w, r->arrival_us);
}

int apus_wire_acknack(struct apus_wire_builder *b, const struct apus_wire_acknack *acknack)
{
	const struct apus_wire_seqset *set = &acknack->set;

	/* Base 0, not allowed by RTPS 2.5 §8.3.8.1, is Fast DDS' word for "from the beginning". */
	if (set->num_bits > APUS_WIRE_SET_BITS ||
	    (!seq_valid(set->base) && (set->base != 0 || set->num_bits > 0)))
		return APUS_EINVAL;
	struct apus_wire_sink w = reserve(b, APUS_WIRE_ACKNACK, acknack->final ? FLAG_FINAL : 0,
					  8 + 8 + bitmap_bytes(set->num_bits) + 4, 0);

	if (w.failed)
		return APUS_ELIMIT;
	sink_eid(&w, acknack->reader);
	sink_eid(&w, acknack->writer);
	sink_seq(&w, set->base);
	sink_bitmap(&w, set->num_bits, set->bitmap);
	apus_wire_sink_u32(&w, acknack->count);
	if (acknack->has_report)
		put_report(b, acknack);
	return 0;
}

int apus_wire_nack_frag(struct apus_wire_builder *b, const struct apus_wire_nack_frag *nack)
{
	const struct apus_wire_fragset *set = &nack->set;

	if (!seq_valid(nack->seq) || set->base == 0 ||
	    set->base > UINT32_MAX - APUS_WIRE_SET_BITS || set->num_bits > APUS_WIRE_SET_BITS)
		return APUS_EINVAL;
	struct apus_wire_sink w =
		reserve(b, APUS_WIRE_NACK_FRAG, 0, 8 + 8 + 4 + bitmap_bytes(set->num_bits) + 4, 0);

	if (w.failed)
		return APUS_ELIMIT;
	sink_eid(&w, nack->reader);
	sink_eid(&w, nack->writer);
	sink_seq(&w, nack->seq);
	apus_wire_sink_u32(&w, set->base);
	sink_bitmap(&w, set->num_bits, set->bitmap);
	apus_wire_sink_u32(&w, nack->count);
	return 0;
}

int apus_wire_tally(struct apus_wire_builder *b, const struct apus_wire_tally *tally)
{
	if (!seq_valid(tally->end) || tally->first < 0 || tally->first > tally->end)
		return APUS_EINVAL;
	struct apus_wire_sink w = reserve(b, APUS_WIRE_TALLY, tally->is_final ? FLAG_FINAL : 0,
					  APUS_WIRE_TALLY_BYTES - APUS_WIRE_SUBHEADER_BYTES, 0);

	if (w.failed)
		return APUS_ELIMIT;
	sink_eid(&w, tally->reader);
	sink_eid(&w, tally->writer);
	sink_seq(&w, tally->end);
	sink_seq(&w, tally->passed);
	sink_seq(&w, tally->applied_from);
	apus_wire_sink_bytes(&w, tally->signature, sizeof(tally->signature));
	sink_seq(&w, tally->first);
	sink_seq(&w, tally->age_ns);
	return 0;
}
