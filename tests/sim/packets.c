/* SPDX-License-Identifier: Apache-2.0 */
/* Reads RTPS messages (RTPS 2.5 §9.4) without the library's parser; see packets.h. */
#include "tests/sim/packets.h"

#include "tests/sim/checks/checks.h"
#include "tests/sim/security/unseal.h"
#include "tests/sim/vendor.h"

#include <netinet/in.h>
#include <stdio.h>
#include <string.h>

#define HEADER_BYTES 20
#define PREFIX_BYTES 12
/* A TCP header with timestamps is this much longer than a UDP header. */
#define TCP_EXTRA_BYTES 24

enum {
	ACKNACK = 6,
	HEARTBEAT,
	GAP,
	INFO_TS,
	INFO_DST = 14,
	NACK_FRAG = 18,
	HEARTBEAT_FRAG,
	DATA = 21,
	DATA_FRAG,
	SEC_PREFIX = 0x31,
	BURST = 0xa1
};

struct submessage {
	uint8_t id, flags;
	const uint8_t *body;
	size_t length;
	/* Each run of a BURST counts as a submessage: its head, its records, and the end of those. */
	size_t head, records, run_end;
};

/* Returns a little-endian field, or 0 beyond the end. */
static int64_t field(const struct submessage *s, size_t at, size_t bytes)
{
	uint32_t value = 0;

	if (at + bytes <= s->length)
		memcpy(&value, s->body + at, bytes);
	return value;
}

static int64_t seq_at(const struct submessage *s, size_t at)
{
	return (int64_t)((uint64_t)field(s, at, 4) << 32) + field(s, at + 4, 4);
}

/* Returns what follows the inline QoS at `at`, which ends with PID_SENTINEL. */
static size_t skip_qos(const struct submessage *s, size_t at, bool has_more)
{
	for (; has_more && at < s->length; at += 4 + (size_t)field(s, at + 2, 2))
		has_more = field(s, at, 2) != 1;
	return at;
}

static size_t payload_offset(const struct submessage *s)
{
	return skip_qos(s, 4 + (size_t)field(s, 2, 2), s->flags & 2);
}

/* Returns the bytes of the samples in a run. Prints the DATAs and GAPs that it stands for, if asked. */
static int64_t read_run(const struct submessage *s, bool prints, size_t *end_out)
{
	int64_t seq = s->head ? field(s, s->head + 2, 2) << 32 | field(s, s->head + 12, 4)
			      : seq_at(s, 12);
	size_t at = s->records;
	int64_t sum = 0;

	for (; field(s, at, 2) % 1024; seq++) {
		const int64_t word = field(s, at, 2), bytes = word % 1024 * 4;
		const bool is_long_skip = word >> 12 == 15,
			   is_long_step = field(s, at + 2, 2) == 0x8000;
		const int64_t skipped = is_long_skip ? field(s, at + 4, 4) : word >> 12;

		if (prints && (word >> 10 & 3))
			printf("+GAP%jd-%jd", seq, seq + skipped - 1);
		seq += skipped;
		if (prints)
			printf("%cD%jd", sum ? '+' : ' ', seq);
		sum += bytes;
		at += (size_t)bytes + 4 * ((size_t)1 + is_long_skip + is_long_step);
	}
	check(CONTENT, sum && at <= s->length, NULL, "a run is empty, or exceeds its BURST");
	*end_out = at;
	return sum;
}

static bool next_submessage(const struct packet *packet, struct submessage *s)
{
	const uint8_t *at = s->body ? s->body + s->length : packet->bytes + HEADER_BYTES;
	const ptrdiff_t left = packet->bytes + packet->length - at - 4;

	if (s->id == BURST && s->run_end < s->length) {
		s->head = s->run_end;
		s->records = skip_qos(s, s->head + 16, field(s, s->head, 2));
		return read_run(s, false, &s->run_end);
	}
	if (left < 0)
		return false;
	*s = (struct submessage){at[0], at[1], at + 4, (size_t)(at[2] | at[3] << 8)};
	if (s->length == 0 && s->id != INFO_TS)
		s->length = (size_t)left;
	if (!check(CONTENT, s->length <= (size_t)left, NULL, "a submessage exceeds its datagram"))
		return false;
	s->records = s->id == BURST ? payload_offset(s) + 4 : 0;
	return s->id != BURST || read_run(s, false, &s->run_end);
}

static bool has_data(const struct submessage *s)
{
	return s->id == DATA || s->id == DATA_FRAG || s->id == BURST;
}

static bool is_request(const struct submessage *s)
{
	return s->id == ACKNACK || s->id == NACK_FRAG;
}

static const uint8_t *writer_id(const struct submessage *s)
{
	if (has_data(s))
		return s->body + s->head + 8;
	return is_request(s) || s->id == HEARTBEAT || s->id == GAP || s->id == HEARTBEAT_FRAG
		       ? s->body + 4
		       : NULL;
}

static int64_t payload_bytes(const struct submessage *s)
{
	if (s->id == DATA && !(s->flags & 4)) /* only a key */
		return 0;
	return s->id == BURST ? read_run(s, false, &(size_t){0})
			      : (int64_t)s->length - (int64_t)payload_offset(s);
}

static const struct item *find_topic(const uint8_t *prefix, const uint8_t *id)
{
	static const enum kind kinds[] = {WRITER, SERVICE};

	for (int i = 0; i < 2 && id && id[3] < 0x40; i++) {
		EACH (kinds[i], w) {
			const uint8_t *guid = (const uint8_t *)&record_of(w)->guid;

			if (memcmp(guid + PREFIX_BYTES, id, 4) == 0 &&
			    memcmp(guid, prefix, PREFIX_BYTES) == 0)
				return w->kind == WRITER ? w->parent : w;
		}
	}
	return NULL;
}

static bool takes_part(const struct item *topic, int node)
{
	EACH_ITEM (item)
		if (item->node == node && item->parent == topic)
			return true;
	return topic->kind == SERVICE;
}

/* A datagram counts for the topic of its first sample, or else for the first topic that it names. */
static void book(const struct packet *sealed, enum fate fate, const struct process *process)
{
	const struct packet *packet = unseal(sealed);
	const uint8_t *source = packet->bytes + 8, *destination = source;
	struct traffic *owner = NULL;
	int64_t *count = NULL;

	for (struct submessage s = {0}; next_submessage(packet, &s);) {
		const struct item *topic =
			find_topic(is_request(&s) ? destination : source, writer_id(&s));
		struct traffic *t = topic ? &record_of(topic)->traffic : NULL;

		if (s.id == INFO_DST)
			destination = s.body;
		if (t && (!owner || (has_data(&s) && count != &owner->datagrams))) {
			owner = t;
			count = has_data(&s)     ? &t->datagrams
				: is_request(&s) ? &t->requests
						 : &t->control;
		}
		if (!t || !has_data(&s))
			continue;
		if (fate == FATE_SENT)
			t->sent_bytes += payload_bytes(&s);
		else if (fate == FATE_LOST)
			t->lost_bytes += payload_bytes(&s);
		else if (fate >= FATE_OVERFLOW)
			t->dropped_bytes += payload_bytes(&s);
		else if (fate == FATE_RECEIVED && !takes_part(topic, process->id))
			record_of(scene.nodes[process->id])->foreign_bytes += payload_bytes(&s);
	}
	if (owner && fate == FATE_UNHEARD)
		owner->unheard += count == &owner->datagrams;
	if (owner && fate == FATE_SENT) {
		++*count;
		owner->wire_bytes += sim_wire_bytes(sealed);
	}
}

/* Prints the members of the set whose bit count stands at `at`, as ranges. */
static void print_set(const struct submessage *s, size_t at, int64_t base)
{
	const int64_t count = MIN(field(s, at, 4), 256);

	for (int64_t i = 0, run = 0; i <= count; i++) {
		if (i < count && field(s, at + 4 + (size_t)i / 32 * 4, 4) >> (31 - i % 32) & 1) {
			if (run++ == 0)
				printf(",%jd", base + i);
			continue;
		}
		if (run > 1)
			printf("-%jd", base + i - 1);
		run = 0;
	}
}

static void print_submessage(const struct submessage *s)
{
	switch (s->id) {
	case INFO_TS:
	case INFO_DST: break;
	case SEC_PREFIX: printf(" KEYS"); break;
	case DATA: printf(" D%jd", seq_at(s, 12)); break;
	case BURST: read_run(s, true, &(size_t){0}); break;
	case DATA_FRAG: printf(" D%jd.%jd", seq_at(s, 12), field(s, 20, 4)); break;
	case HEARTBEAT:
		printf(" HB%jd-%jd%s", seq_at(s, 8), seq_at(s, 16), s->flags & 2 ? "" : "?");
		break;
	case HEARTBEAT_FRAG: printf(" HBFRAG%jd.%jd", seq_at(s, 8), field(s, 16, 4)); break;
	case GAP:
		printf(" GAP%jd-%jd", seq_at(s, 8), seq_at(s, 16) - 1);
		print_set(s, 24, seq_at(s, 16));
		break;
	case ACKNACK:
		printf(" ACK<%jd", seq_at(s, 8));
		print_set(s, 16, seq_at(s, 8));
		break;
	case NACK_FRAG:
		printf(" NACKFRAG%jd", seq_at(s, 8));
		print_set(s, 20, field(s, 16, 4));
		break;
	default:
		printf(" %#x[", s->id);
		for (size_t at = 8; at < MIN(s->length, 88); at += 4)
			printf("%s%jd", at > 8 ? " " : "", field(s, at, 4));
		printf("]");
	}
}

static void print_packet(const struct packet *packet, enum fate fate)
{
	static const char *const fates[] = {"send", "recv", "LOST", "VOID", "FULL", "RATE", "SIZE"};
	const uint8_t *last_id = NULL;

	printf("%12.3f us %s %d>", (double)(sim_now - ledger->zero_ns) / US, fates[fate],
	       packet->source);
	if (packet->host >= 0)
		printf("%d", packet->host);
	printf("%s%s:%u %u B", IN_MULTICAST(packet->to.ip) ? "*" : "", packet->network ? "b" : "",
	       packet->to.port, packet->length);
	packet = unseal(packet);
	for (struct submessage s = {0}; next_submessage(packet, &s);) {
		const uint8_t *id = writer_id(&s);

		if (id && (!last_id || memcmp(id, last_id, 4) != 0))
			printf(" %s%x:", id[3] < 0x40 ? "user" : "builtin",
			       id[0] << 16 | id[1] << 8 | id[2]);
		last_id = id ? id : last_id;
		print_submessage(&s);
	}
	putchar('\n');
}

static void book_path(const struct packet *packet, enum fate fate, struct path *path)
{
	if (packet->tcp) {
		path->tcp_bytes += fate == FATE_RECEIVED && !ledger->downloads_end_ns
					   ? packet->length - TCP_EXTRA_BYTES
					   : 0;
		return;
	}
	path->offered_bytes += sim_wire_bytes(packet);
	if (fate >= FATE_OVERFLOW)
		path->dropped_bytes += sim_wire_bytes(packet);
	else if (fate == FATE_RECEIVED)
		latency_add(path->waits, packet->waited_ns);
}

void observe_packet(struct packet *packet, enum fate fate, const struct process *process)
{
	if (fate != FATE_SENT && packet->network == 0 && ledger->phase == RUNNING)
		EACH (READER, r)
			if (node_of(r)->host == packet->host && is_measuring(r))
				book_path(packet, fate, &record_of(r)->path);
	if (packet->tcp)
		return;
	if (fate == FATE_RECEIVED)
		vendor_disguise(packet, process);
	ledger->digest = mix(ledger->digest + (uint64_t)sim_now) + packet->length;
	ledger->lost_packets += fate == FATE_LOST;
	ledger->overflows += fate >= FATE_OVERFLOW;
	if (fate == FATE_SENT) {
		ledger->packets++;
		ledger->wire_bytes += sim_wire_bytes(packet);
	}
	if (process)
		record_of(scene.nodes[process->id])->packets++;
	if (fate != FATE_RECEIVED || (IN_MULTICAST(packet->to.ip) && is_on(BYSTANDERS)))
		book(packet, fate, process);
	if (options.trace)
		print_packet(packet, fate);
}
