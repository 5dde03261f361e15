/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Parsing of RTPS messages. One function a submessage kind takes its fields with a bounded cursor and
 * ends in the validity rules of RTPS 2.5 §8.3.8; the iterator around them knows only headers and
 * lengths. Bytes behind the fields we know are passed over: later minor versions append there.
 */
#include "wire/rtps/next.h"

#define FLAG_FRAG_Q     0x02u
#define FLAG_FRAG_K     0x04u
#define FLAG_FRAG_N     0x08u
#define FLAG_GAP_G      0x02u
#define FLAG_GAP_F      0x04u
#define FLAG_FINAL      0x02u
#define FLAG_LIVELINESS 0x04u
#define FLAG_MULTICAST  0x02u

/* Parameter ids: 0x8000 marks a vendor's, 0x4000 is "must understand" (RTPS 2.5 §9.6.4.1). */
#define PID_VENDOR          0x8000u
#define PID_MUST_UNDERSTAND 0x4000u
#define PID_PAD             0x0000u
#define PID_SENTINEL        0x0001u
#define PID_FASTDDS_RELATED 0x800fu

static struct apus_eid take_eid(struct apus_wire_cursor *r)
{
	const uint8_t *p = apus_wire_take(r, 4);

	return (struct apus_eid){p ? apus_wire_load_u32(p, false) : 0};
}

/* High word signed, then low word (RTPS 2.5 §9.3.2.3). */
static apus_seq take_seq(struct apus_wire_cursor *r)
{
	uint64_t high = apus_wire_take_u32(r);

	return (apus_seq)(high << 32 | apus_wire_take_u32(r));
}

/* num_bits and the words behind it; whatever stands beyond num_bits in the last word is cleared. */
static void take_bitmap(struct apus_wire_cursor *r, uint32_t *num_bits, uint32_t *bitmap)
{
	uint32_t bits = apus_wire_take_u32(r);
	uint32_t words = (bits + 31) / 32;

	if (bits > APUS_WIRE_SET_BITS) {
		r->failed = true;
		return;
	}
	memset(bitmap, 0, APUS_WIRE_SET_BITS / 8);
	for (uint32_t i = 0; i < words; i++)
		bitmap[i] = apus_wire_take_u32(r);
	if (bits % 32)
		bitmap[words - 1] &= ~(UINT32_MAX >> bits % 32);
	*num_bits = bits;
}

static void take_seqset(struct apus_wire_cursor *r, struct apus_wire_seqset *set)
{
	set->base = take_seq(r);
	take_bitmap(r, &set->num_bits, set->bitmap);
}

static void take_fragset(struct apus_wire_cursor *r, struct apus_wire_fragset *set)
{
	set->base = apus_wire_take_u32(r);
	take_bitmap(r, &set->num_bits, set->bitmap);
}

static void take_locator(struct apus_wire_cursor *r, struct apus_locator *locator)
{
	locator->kind = (int32_t)apus_wire_take_u32(r);
	locator->port = apus_wire_take_u32(r);
	apus_wire_take_bytes(r, locator->address, 16);
}

/* --- Inline QoS ----------------------------------------------------------------------------------- */

/*
 * The parameters of the specification that may stand in inline QoS (RTPS 2.5 table 9.18), by which
 * "must understand" is judged: those decoded below, and the policies of the writer, which a reader
 * knows from discovery already.
 */
static bool pid_known(uint16_t pid)
{
	switch (pid & ~PID_MUST_UNDERSTAND) {
	case PID_PAD:
	case 0x0005: /* topic name */
	case 0x0006: /* ownership strength */
	case 0x001a: /* reliability */
	case 0x001b: /* liveliness */
	case 0x001d: /* durability */
	case 0x001f: /* ownership */
	case 0x0021: /* presentation */
	case 0x0023: /* deadline */
	case 0x0025: /* destination order */
	case 0x0027: /* latency budget */
	case 0x0029: /* partition */
	case 0x002b: /* lifespan */
	case 0x0049: /* transport priority */
	case 0x0055: /* content filter info */
	case 0x0056: /* coherent set */
	case 0x0057: /* directed write */
	case 0x0061: /* original writer info */
	case 0x0063: /* group coherent set */
	case 0x0064: /* group sequence number */
	case 0x0070: /* key hash */
	case 0x0071: /* status info */
	case 0x0083: /* related sample identity */ return true;
	default: return false;
	}
}

static void take_related(struct apus_wire_cursor *r, struct apus_wire_inline_qos *qos)
{
	apus_wire_take_bytes(r, qos->related_guid.bytes, 16);
	qos->related_seq = take_seq(r);
	qos->has_related = true;
	if (apus_wire_is_original(qos->related_seq))
		qos->related_seq = 0;
}

static void take_original(uint16_t pid, struct apus_wire_cursor *r,
			  struct apus_wire_inline_qos *qos)
{
	if (pid == APUS_WIRE_PID_ORIGINAL_WRITER) {
		take_related(r, qos);
		qos->related_seq = apus_wire_original_pack(qos->related_seq, 0);
	} else if (qos->has_related && apus_wire_is_original(qos->related_seq)) {
		qos->related_seq = apus_wire_original_pack(qos->related_seq, apus_wire_take_u32(r));
	}
}

/* Decodes one parameter; a value too short for its kind fails the cursor. */
static void take_parameter(uint16_t pid, struct apus_wire_cursor *r, uint16_t vendor,
			   struct apus_wire_inline_qos *qos)
{
	if (pid & PID_VENDOR) {
		/* Interop: Fast DDS (2.9.1) has this number for what became 0x0083. */
		if (pid == PID_FASTDDS_RELATED && vendor == APUS_WIRE_VENDOR_FASTDDS)
			take_related(r, qos);
		else if (pid == APUS_WIRE_PID_ORIGINAL_TAG && vendor == APUS_WIRE_VENDOR)
			take_original(pid, r, qos);
		else if (pid == APUS_WIRE_PID_DEADLINE && vendor == APUS_WIRE_VENDOR &&
			 apus_wire_cursor_left(r) >= APUS_WIRE_DEADLINE_VALUE_BYTES)
			qos->deadline = r->at;
		return;
	}
	switch (pid & ~PID_MUST_UNDERSTAND) {
	case 0x0055:
		qos->filter_info = r->at;
		qos->filter_info_bytes = (uint32_t)apus_wire_cursor_left(r);
		break;
	case 0x0056: qos->coherent_seq = take_seq(r); break;
	case 0x0057:
		qos->directed = r->at;
		qos->directed_bytes = (uint32_t)apus_wire_cursor_left(r);
		break;
	case APUS_WIRE_PID_ORIGINAL_WRITER:
		/* The routers of other vendors send it beside a related identity. */
		if (vendor == APUS_WIRE_VENDOR)
			take_original(APUS_WIRE_PID_ORIGINAL_WRITER, r, qos);
		break;
	case 0x0063: qos->group_coherent_seq = take_seq(r); break;
	case 0x0064: qos->group_seq = take_seq(r); break;
	case 0x0070:
		apus_wire_take_bytes(r, qos->key_hash, 16);
		qos->has_key_hash = true;
		break;
	case 0x0071:
		/* Four octets, flags in the last, whatever the byte order (RTPS 2.5 §9.6.4.9). */
		r->little = false;
		qos->status_info = apus_wire_take_u32(r);
		qos->has_status_info = true;
		break;
	case 0x0083: take_related(r, qos); break;
	}
}

/* Walks the list to its sentinel, which must be there; r ends behind it (RTPS 2.5 §9.4.2.11). */
enum apus_wire_verdict apus_wire_take_inline_qos(struct apus_wire_cursor *r, uint16_t vendor,
						 struct apus_wire_inline_qos *qos)
{
	enum apus_wire_verdict verdict = APUS_WIRE_ACCEPT;
	const uint8_t *at = r->at;

	qos->list = at;
	if (r->failed)
		return APUS_WIRE_MALFORMED;
	for (;;) {
		struct apus_wire_cursor v;
		uint16_t pid, bytes;

		if (r->end - at < 4)
			return APUS_WIRE_MALFORMED;
		pid = apus_wire_load_u16(at, r->little);
		at += 4;
		if (pid == PID_SENTINEL)
			break;
		bytes = apus_wire_load_u16(at - 2, r->little);
		if (bytes > r->end - at || bytes % 4)
			return APUS_WIRE_MALFORMED;
		v = apus_wire_cursor_make(at, bytes, r->little);
		at += bytes;
		take_parameter(pid, &v, vendor, qos);
		if (v.failed)
			return APUS_WIRE_MALFORMED;
		if ((pid & PID_MUST_UNDERSTAND) && !(pid & PID_VENDOR) && !pid_known(pid))
			verdict = APUS_WIRE_SKIP;
	}
	r->at = at;
	qos->list_bytes = (uint32_t)(at - qos->list);
	return verdict;
}

/* --- Data ----------------------------------------------------------------------------------------- */

/* Fragment numbers against sample size, and the payload cut to exactly what the fragments cover. */
static bool fragments_valid(struct apus_wire_data_frag *f, size_t available_bytes)
{
	if (f->first == 0 || f->count == 0 || f->fragment_bytes == 0 ||
	    f->fragment_bytes > f->sample_bytes)
		return false;
	uint64_t start = (uint64_t)(f->first - 1) * f->fragment_bytes;
	uint64_t whole = (uint64_t)f->count * f->fragment_bytes;

	/* The last one named must begin inside the sample. */
	if (start + whole - f->fragment_bytes >= f->sample_bytes)
		return false;
	uint64_t covered = start + whole > f->sample_bytes ? f->sample_bytes - start : whole;

	/* Up to 3 bytes more are padding of the submessage (§8.3.8.3.3: not more than covered). */
	if (available_bytes < covered || available_bytes > covered + 3)
		return false;
	f->payload_bytes = (uint32_t)covered;
	return true;
}

static enum apus_wire_verdict parse_data_frag(const struct apus_wire_message *m, uint8_t flags,
					      struct apus_wire_cursor *r,
					      struct apus_wire_data_frag *f)
{
	enum apus_wire_verdict verdict = APUS_WIRE_ACCEPT;
	uint16_t to_inline_qos;
	struct apus_wire_cursor fields;

	memset(&f->qos, 0, sizeof(f->qos));
	(void)apus_wire_take_u16(r); /* extra flags: none defined */
	to_inline_qos = apus_wire_take_u16(r);
	fields = *r;
	f->reader = take_eid(&fields);
	f->writer = take_eid(&fields);
	f->seq = take_seq(&fields);
	f->first = apus_wire_take_u32(&fields);
	f->count = apus_wire_take_u16(&fields);
	f->fragment_bytes = apus_wire_take_u16(&fields);
	f->sample_bytes = apus_wire_take_u32(&fields);
	if (fields.failed || !apus_wire_seq_is_valid(f->seq) || to_inline_qos < 28 ||
	    !apus_wire_take(r, to_inline_qos))
		return APUS_WIRE_MALFORMED;
	if (flags & FLAG_FRAG_Q)
		verdict = apus_wire_take_inline_qos(r, m->receiver.vendor, &f->qos);
	if (verdict == APUS_WIRE_MALFORMED || !fragments_valid(f, apus_wire_cursor_left(r)))
		return APUS_WIRE_MALFORMED;
	f->key_only = (flags & FLAG_FRAG_K) != 0;
	f->payload = r->at;
	return flags & FLAG_FRAG_N ? APUS_WIRE_SKIP : verdict;
}

/* --- Protocol of the reliable endpoints ----------------------------------------------------------- */

static bool parse_heartbeat(uint8_t flags, struct apus_wire_cursor *r,
			    struct apus_wire_heartbeat *h)
{
	h->reader = take_eid(r);
	h->writer = take_eid(r);
	h->first = take_seq(r);
	h->last = take_seq(r);
	h->count = apus_wire_take_u32(r);
	h->final = (flags & FLAG_FINAL) != 0;
	h->liveliness = (flags & FLAG_LIVELINESS) != 0;
	return !r->failed && apus_wire_seq_is_valid(h->first) && h->last >= h->first - 1 &&
	       h->last <= APUS_WIRE_SEQ_MAX;
}

static bool parse_heartbeat_frag(struct apus_wire_cursor *r, struct apus_wire_heartbeat_frag *h)
{
	h->reader = take_eid(r);
	h->writer = take_eid(r);
	h->seq = take_seq(r);
	h->last = apus_wire_take_u32(r);
	h->count = apus_wire_take_u32(r);
	return !r->failed && apus_wire_seq_is_valid(h->seq) && h->last > 0;
}

/* Before RTPS 2.5 the flag meant nothing: without the bytes it is passed over. */
static void take_filtered_count(uint8_t flags, struct apus_wire_cursor rest,
				struct apus_wire_gap *g)
{
	if (flags & FLAG_GAP_G) {
		(void)take_seq(&rest);
		(void)take_seq(&rest);
	}
	g->filtered_count = flags & FLAG_GAP_F ? take_seq(&rest) : 0;
	g->has_filtered_count = flags & FLAG_GAP_F && !rest.failed;
}

static bool parse_gap(uint8_t flags, struct apus_wire_cursor *r, struct apus_wire_gap *g)
{
	g->reader = take_eid(r);
	g->writer = take_eid(r);
	g->start = take_seq(r);
	take_seqset(r, &g->set);
	take_filtered_count(flags, *r, g);
	return !r->failed && apus_wire_seq_is_valid(g->start) &&
	       apus_wire_seq_is_valid(g->set.base);
}

static bool parse_acknack(uint8_t flags, struct apus_wire_cursor *r, struct apus_wire_acknack *a)
{
	a->reader = take_eid(r);
	a->writer = take_eid(r);
	take_seqset(r, &a->set);
	a->count = apus_wire_take_u32(r);
	a->final = (flags & FLAG_FINAL) != 0;
	if (r->failed)
		return false;
	/* Interop: base 0 without bits is how Fast DDS (2.9.1) opens, against §8.3.8.1.3. */
	return apus_wire_seq_is_valid(a->set.base) || (a->set.base == 0 && a->set.num_bits == 0);
}

static void take_checkpoint(struct apus_wire_cursor *r, struct apus_wire_checkpoint *c)
{
	c->stamp = take_seq(r);
	c->bytes = (uint64_t)take_seq(r);
	c->samples = apus_wire_take_u32(r);
}

static bool parse_ping(struct apus_wire_cursor *r, struct apus_wire_ping *p)
{
	p->reader = take_eid(r);
	p->writer = take_eid(r);
	take_checkpoint(r, &p->checkpoint);
	p->seq = take_seq(r);
	p->fragments = apus_wire_take_u32(r);
	return !r->failed && (p->fragments == 0 || apus_wire_seq_is_valid(p->seq));
}

static bool parse_progress(uint8_t flags, struct apus_wire_cursor *r, struct apus_wire_progress *p)
{
	p->reader = take_eid(r);
	p->writer = take_eid(r);
	p->seq = take_seq(r);
	p->group_seq = take_seq(r);
	p->is_request = flags >> 1 & 1;
	return !r->failed && p->seq >= 0 && p->group_seq >= 0;
}

static bool parse_probe_or_copy(struct apus_wire_cursor *r, struct apus_wire_submessage *s)
{
	if (s->id == APUS_WIRE_COPY) {
		s->copy.flow = apus_wire_take_u32(r);
		s->copy.number = apus_wire_take_u32(r);
		s->copy.path = s->flags >> 1 & 1;
		s->copy.is_sparse = s->flags >> 2 & 1;
		return s->bytes == APUS_WIRE_COPY_BYTES - APUS_WIRE_SUBHEADER_BYTES;
	}
	s->probe.reader = take_eid(r);
	s->probe.writer = take_eid(r);
	s->probe.token = (uint64_t)take_seq(r);
	s->probe.is_echo = s->flags >> 1 & 1;
	return !r->failed;
}

struct apus_wire_range apus_wire_range_load(const uint8_t *ranges, uint32_t idx)
{
	struct apus_wire_cursor r = apus_wire_cursor_make(
		ranges + (size_t)idx * APUS_WIRE_RANGE_BYTES, APUS_WIRE_RANGE_BYTES, true);
	struct apus_wire_range range = {.seq = take_seq(&r)};

	range.fragment = apus_wire_take_u32(&r);
	range.count = apus_wire_take_u32(&r);
	return range;
}

/* The part behind the room. `bytes` is the length of the whole submessage. */
static bool parse_report(struct apus_wire_cursor *r, uint32_t bytes,
			 struct apus_wire_report *report)
{
	take_checkpoint(r, &report->checkpoint);
	report->kept_bytes = apus_wire_take_u32(r);
	report->buffer_bytes = apus_wire_take_u32(r);
	report->range_count = (bytes - APUS_WIRE_REPORT_BYTES) / APUS_WIRE_RANGE_BYTES;
	if (r->failed || report->range_count > APUS_WIRE_RANGES_MAX)
		return false;
	report->ranges = apus_wire_take(r, (size_t)report->range_count * APUS_WIRE_RANGE_BYTES);
	report->arrival_us = (bytes - APUS_WIRE_REPORT_BYTES) % APUS_WIRE_RANGE_BYTES
				     ? apus_wire_take_u32(r)
				     : 0;
	for (uint32_t i = 0; i < report->range_count; i++) {
		const struct apus_wire_range range = apus_wire_range_load(report->ranges, i);

		if (range.seq < 1 || range.seq > APUS_WIRE_SEQ_MAX - range.count ||
		    range.count == 0 || range.fragment > UINT32_MAX - range.count)
			return false;
	}
	return true;
}

/* Adds a REPORT at `next` to the ACKNACK in front of it. Returns false if the REPORT is malformed. */
static bool join_report(const struct apus_wire_message *m, const uint8_t *next,
			struct apus_wire_submessage *s)
{
	const size_t left = (size_t)(m->bytes + m->length - next);
	struct apus_wire_acknack *a = &s->acknack;
	struct apus_wire_cursor r;
	uint32_t bytes;

	a->has_report = false;
	a->room = 0;
	if (m->receiver.vendor != APUS_WIRE_VENDOR || left < 8 ||
	    !(next[1] & APUS_WIRE_FLAG_LITTLE))
		return true;
	bytes = APUS_WIRE_SUBHEADER_BYTES + apus_wire_load_u16(next + 2, true);
	a->has_report = next[0] == APUS_WIRE_REPORT && bytes <= left && bytes % 4 == 0;
	if (!a->has_report)
		return true;
	r = apus_wire_cursor_make(next + APUS_WIRE_SUBHEADER_BYTES,
				  bytes - APUS_WIRE_SUBHEADER_BYTES, true);
	s->bytes += bytes;
	a->room = apus_wire_take_u32(&r);
	a->report.is_answer = next[1] & FLAG_FINAL;
	return parse_report(&r, bytes, &a->report);
}

static bool parse_nack_frag(struct apus_wire_cursor *r, struct apus_wire_nack_frag *n)
{
	n->reader = take_eid(r);
	n->writer = take_eid(r);
	n->seq = take_seq(r);
	take_fragset(r, &n->set);
	n->count = apus_wire_take_u32(r);
	return !r->failed && apus_wire_seq_is_valid(n->seq) && n->set.base > 0 &&
	       n->set.base <= UINT32_MAX - APUS_WIRE_SET_BITS;
}

static bool parse_tally(uint8_t flags, struct apus_wire_cursor *r, struct apus_wire_tally *t)
{
	const uint8_t *signature;

	t->reader = take_eid(r);
	t->writer = take_eid(r);
	t->end = take_seq(r);
	t->passed = take_seq(r);
	t->applied_from = take_seq(r);
	t->is_final = (flags & FLAG_FINAL) != 0;
	signature = apus_wire_take(r, sizeof(t->signature));
	t->first = take_seq(r);
	t->age_ns = take_seq(r);
	if (r->failed)
		return false;
	memcpy(t->signature, signature, sizeof(t->signature));
	return apus_wire_seq_is_valid(t->end) && t->first >= 0 && t->first <= t->end;
}

/* --- Interpreter submessages ---------------------------------------------------------------------- */

/* A new source: neither its time stamp nor where to reply is known (RTPS 2.5 §8.3.8.9.4). */
static bool parse_info_src(struct apus_wire_cursor *r, struct apus_wire_receiver *state)
{
	(void)apus_wire_take_u32(r); /* unused */
	const uint8_t *p = apus_wire_take(r, 16);

	if (!p)
		return false;
	state->version_major = p[0];
	state->version_minor = p[1];
	state->vendor = apus_wire_load_u16(p + 2, false);
	memcpy(state->source.bytes, p + 4, 12);
	state->timestamp = APUS_WALL_NONE;
	memset(&state->unicast_reply, 0, sizeof(state->unicast_reply));
	memset(&state->multicast_reply, 0, sizeof(state->multicast_reply));
	return true;
}

/* The first locator of a list, kind 0 for an empty list. */
static struct apus_locator take_locator_list(struct apus_wire_cursor *r)
{
	struct apus_locator first = {0};
	uint32_t count = apus_wire_take_u32(r);

	if (r->failed || count > apus_wire_cursor_left(r) / 24) {
		r->failed = true;
		return first;
	}
	if (count > 0) {
		take_locator(r, &first);
		(void)apus_wire_take(r, (size_t)(count - 1) * 24);
	}
	return first;
}

static bool parse_info_reply(uint8_t flags, struct apus_wire_cursor *r,
			     struct apus_wire_receiver *state)
{
	struct apus_locator multicast = {0};
	struct apus_locator unicast = take_locator_list(r);

	if (flags & FLAG_MULTICAST)
		multicast = take_locator_list(r);
	if (r->failed)
		return false;
	state->unicast_reply = unicast;
	state->multicast_reply = multicast;
	return true;
}

/* The address is a number in the byte order of the submessage (LocatorUDPv4_t, RTPS 2.5 §9.3.2.5). */
static struct apus_locator take_locator_ip4(struct apus_wire_cursor *r)
{
	struct apus_locator locator = {.kind = APUS_LOCATOR_UDPV4};
	uint32_t address = apus_wire_take_u32(r);

	locator.address[12] = (uint8_t)(address >> 24);
	locator.address[13] = (uint8_t)(address >> 16);
	locator.address[14] = (uint8_t)(address >> 8);
	locator.address[15] = (uint8_t)address;
	locator.port = apus_wire_take_u32(r);
	return locator;
}

static bool parse_info_reply_ip4(uint8_t flags, struct apus_wire_cursor *r,
				 struct apus_wire_receiver *state)
{
	struct apus_locator multicast = {0};
	struct apus_locator unicast = take_locator_ip4(r);

	if (flags & FLAG_MULTICAST)
		multicast = take_locator_ip4(r);
	if (r->failed)
		return false;
	state->unicast_reply = unicast;
	state->multicast_reply = multicast;
	return true;
}

/* --- The iterator --------------------------------------------------------------------------------- */

enum apus_wire_verdict apus_wire_open(struct apus_wire_message *m, const uint8_t *datagram,
				      size_t bytes)
{
	memset(m, 0, sizeof(*m));
	m->bytes = datagram;
	m->receiver.timestamp = APUS_WALL_NONE;
	if (bytes < 4 || memcmp(datagram, "RTPS", 4) != 0)
		return APUS_WIRE_SKIP;
	if (bytes < APUS_WIRE_HEADER_BYTES || bytes > UINT32_MAX)
		return APUS_WIRE_MALFORMED;
	if (datagram[4] != 2)
		return APUS_WIRE_SKIP;
	m->receiver.version_major = datagram[4];
	m->receiver.version_minor = datagram[5];
	m->receiver.vendor = apus_wire_load_u16(datagram + 6, false);
	memcpy(m->receiver.source.bytes, datagram + 8, 12);
	m->length = (uint32_t)bytes;
	m->offset = APUS_WIRE_HEADER_BYTES;
	return APUS_WIRE_ACCEPT;
}

static enum apus_wire_verdict malformed_unless(bool valid)
{
	return valid ? APUS_WIRE_ACCEPT : APUS_WIRE_MALFORMED;
}

enum apus_wire_verdict apus_wire_parse_other(struct apus_wire_message *m, const uint8_t *body,
					     struct apus_wire_submessage *s)
{
	struct apus_wire_cursor cursor =
		apus_wire_cursor_make(body, s->bytes, s->flags & APUS_WIRE_FLAG_LITTLE);
	struct apus_wire_cursor *r = &cursor;
	struct apus_wire_receiver *state = &m->receiver;

	switch (s->id) {
	case APUS_WIRE_PAD: return APUS_WIRE_ACCEPT;
	case APUS_WIRE_DATA_FRAG: return parse_data_frag(m, s->flags, r, &s->data_frag);
	case APUS_WIRE_HEARTBEAT:
		return malformed_unless(parse_heartbeat(s->flags, r, &s->heartbeat));
	case APUS_WIRE_HEARTBEAT_FRAG:
		return malformed_unless(parse_heartbeat_frag(r, &s->heartbeat_frag));
	case APUS_WIRE_GAP: return malformed_unless(parse_gap(s->flags, r, &s->gap));
	case APUS_WIRE_ACKNACK:
		return malformed_unless(join_report(m, body + s->bytes, s) &&
					parse_acknack(s->flags, r, &s->acknack));
	case APUS_WIRE_PROBE:
	case APUS_WIRE_COPY:
		return state->vendor == APUS_WIRE_VENDOR
			       ? malformed_unless(parse_probe_or_copy(r, s))
			       : APUS_WIRE_SKIP;
	case APUS_WIRE_PROGRESS:
		return state->vendor == APUS_WIRE_VENDOR
			       ? malformed_unless(parse_progress(s->flags, r, &s->progress))
			       : APUS_WIRE_SKIP;
	case APUS_WIRE_PING:
		s->ping.is_sole = s->flags & FLAG_FINAL;
		return state->vendor == APUS_WIRE_VENDOR ? malformed_unless(parse_ping(r, &s->ping))
							 : APUS_WIRE_SKIP;
	case APUS_WIRE_NACK_FRAG: return malformed_unless(parse_nack_frag(r, &s->nack_frag));
	case APUS_WIRE_TALLY:
		return state->vendor == APUS_WIRE_VENDOR
			       ? malformed_unless(parse_tally(s->flags, r, &s->tally))
			       : APUS_WIRE_SKIP;
	case APUS_WIRE_INFO_SRC: return malformed_unless(parse_info_src(r, state));
	case APUS_WIRE_INFO_REPLY: return malformed_unless(parse_info_reply(s->flags, r, state));
	case APUS_WIRE_INFO_REPLY_IP4:
		return malformed_unless(parse_info_reply_ip4(s->flags, r, state));
	default: return APUS_WIRE_SKIP;
	}
}

enum apus_wire_verdict apus_wire_next(struct apus_wire_message *m, struct apus_wire_submessage *out)
{
	struct apus_wire_part part;

	return apus_wire_next_inline(m, out, &part);
}

bool apus_wire_frag_is_continued(const struct apus_wire_message *m,
				 const struct apus_wire_submessage *s, uint32_t steps,
				 const uint8_t *next, uint32_t next_bytes)
{
	const struct apus_wire_data_frag *f = &s->data_frag;
	const uint64_t first = f->first + (uint64_t)steps * f->count;
	const size_t at = s->offset + APUS_WIRE_FRAG_FIRST_AT,
		     head_bytes = (size_t)(f->payload - m->bytes);

	return next_bytes == m->length && m->offset == m->length &&
	       apus_wire_load_u32(next + at, s->flags & APUS_WIRE_FLAG_LITTLE) == first &&
	       (first - 1 + f->count) * f->fragment_bytes <= f->sample_bytes &&
	       memcmp(next, m->bytes, at) == 0 &&
	       memcmp(next + at + 4, m->bytes + at + 4, head_bytes - at - 4) == 0;
}
