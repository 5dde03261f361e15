/* SPDX-License-Identifier: Apache-2.0 */
/*
 * RTPS messages (RTPS 2.5 §8.3, §9.4): an iterator over the submessages of a received datagram, and a
 * builder that writes one.
 *
 * Both are values in the caller's memory and pure: no I/O, allocation, clock or global, any thread.
 *
 * Parsing. apus_wire_open() checks the header, each apus_wire_next() one submessage. Pointers in a
 * submessage lead into the datagram and live as long as it does. Every length was proved against what
 * remains; sequence and fragment numbers obey §8.3.8, sequence numbers also APUS_WIRE_SEQ_MAX. After MALFORMED the rest of the datagram is not
 * trusted and the iterator is at its end. Cost: linear in the datagram.
 *
 * Building. Always little-endian, protocol version 2.3. A payload may stay outside the builder's
 * buffer: the submessage header accounts for it and the caller gathers it (see apus_wire_data()).
 *
 * Left out on purpose: HEADER_EXTENSION (0x00) and secure submessages (0x30 … 0x34) are skipped.
 */
#ifndef APUS_WIRE_MESSAGE_H
#define APUS_WIRE_MESSAGE_H

#include "base/atomics.h"
#include "base/clock.h"
#include "base/guid.h"
#include "wire/rtps/deadline.h"
#include "wire/rtps/original.h"
#include "wire/rtps/vendor.h"
#include "wire/time.h"
#include "wire/verdict.h"

/* --- Submessages (RTPS 2.5 §9.4.5.1.1) ------------------------------------------------------------ */

enum apus_wire_id {
	APUS_WIRE_PAD = 0x01,
	APUS_WIRE_ACKNACK = 0x06,
	APUS_WIRE_HEARTBEAT = 0x07,
	APUS_WIRE_GAP = 0x08,
	APUS_WIRE_INFO_TS = 0x09,
	APUS_WIRE_INFO_SRC = 0x0c,
	APUS_WIRE_INFO_REPLY_IP4 = 0x0d,
	APUS_WIRE_INFO_DST = 0x0e,
	APUS_WIRE_INFO_REPLY = 0x0f,
	APUS_WIRE_NACK_FRAG = 0x12,
	APUS_WIRE_HEARTBEAT_FRAG = 0x13,
	APUS_WIRE_DATA = 0x15,
	APUS_WIRE_DATA_FRAG = 0x16,
	APUS_WIRE_TALLY = 0x90,  /**< Apus only; Wireshark takes 0x81 for RTI's, from any vendor */
	APUS_WIRE_PING = 0x91,   /**< Apus only */
	APUS_WIRE_REPORT = 0x92, /**< Apus only: parsed with the ACKNACK in front of it */
	APUS_WIRE_PROBE = 0x93,  /**< Apus only */
	APUS_WIRE_COPY = 0x94,   /**< Apus only: the first submessage, if any */
	APUS_WIRE_PROGRESS = 0x95, /**< Apus only */
	APUS_WIRE_BURST = 0xa1,    /**< Apus only; see burst.h */
};

#define APUS_WIRE_HEADER_BYTES    20
#define APUS_WIRE_SUBHEADER_BYTES 4
#define APUS_WIRE_HEARTBEAT_BYTES 32 /* with that header */
#define APUS_WIRE_DATA_BYTES      24 /* up to the inline QoS */
#define APUS_WIRE_FRAG_BYTES      36
#define APUS_WIRE_TALLY_BYTES     68
#define APUS_WIRE_PING_BYTES      44
#define APUS_WIRE_PROBE_BYTES     20
#define APUS_WIRE_PROGRESS_BYTES  28
#define APUS_WIRE_COPY_BYTES      12
#define APUS_WIRE_REPORT_BYTES    36 /* without its ranges and arrival time */
#define APUS_WIRE_RANGE_BYTES     16
#define APUS_WIRE_RANGES_MAX      64
/** Where a DATA_FRAG has the number of its first fragment. */
#define APUS_WIRE_FRAG_FIRST_AT   24
#define APUS_WIRE_PID_FILTER_INFO 0x0055u
/** What a DATA or DATA_FRAG counts beside its payload, in the byte counts of PING and REPORT. */
#define APUS_WIRE_OVERHEAD_BYTES 40
/** Highest sequence number accepted: sums with a set's 256 bits never overflow (our limit). */
#define APUS_WIRE_SEQ_MAX (INT64_MAX - APUS_WIRE_SET_BITS)
/** SEQUENCENUMBER_UNKNOWN (RTPS 2.5 §9.4.2.5 {-1, 0}): as PID_COHERENT_SET it marks the end of a set. */
#define APUS_WIRE_SEQ_UNKNOWN (-(INT64_C(1) << 32))
/** Bits of a sequence-number or fragment-number set (RTPS 2.5 §9.4.2.6). */
#define APUS_WIRE_SET_BITS 256

/** Status info bits (RTPS 2.5 §9.6.4.9). */
#define APUS_WIRE_STATUS_DISPOSED     0x1u
#define APUS_WIRE_STATUS_UNREGISTERED 0x2u
#define APUS_WIRE_STATUS_FILTERED     0x8u

/** Sequence numbers base + i for each set bit i < num_bits; bit 0 is the most significant of word 0. */
struct apus_wire_seqset {
	apus_seq base;
	uint32_t num_bits; /**< 0 … 256; words beyond it are 0 */
	uint32_t bitmap[APUS_WIRE_SET_BITS / 32];
};

/** Fragment numbers, likewise. */
struct apus_wire_fragset {
	uint32_t base;
	uint32_t num_bits;
	uint32_t bitmap[APUS_WIRE_SET_BITS / 32];
};

static inline bool apus_wire_bit_test(const uint32_t *bitmap, uint32_t bit_idx)
{
	return bitmap[bit_idx / 32] >> (31 - bit_idx % 32) & 1;
}

static inline void apus_wire_bit_clear(uint32_t *bitmap, uint32_t bit_idx)
{
	bitmap[bit_idx / 32] &= ~(UINT32_C(1) << (31 - bit_idx % 32));
}

static inline void apus_wire_bit_set(uint32_t *bitmap, uint32_t bit_idx)
{
	bitmap[bit_idx / 32] |= UINT32_C(1) << (31 - bit_idx % 32);
}

/** Whether seq is in the set. */
static inline bool apus_wire_seqset_test(const struct apus_wire_seqset *set, apus_seq seq)
{
	return seq >= set->base && seq - set->base < (apus_seq)set->num_bits &&
	       apus_wire_bit_test(set->bitmap, (uint32_t)(seq - set->base));
}

/** Adds seq, growing num_bits. False if it lies outside base … base + 255: the set is unchanged. */
static inline bool apus_wire_seqset_add(struct apus_wire_seqset *set, apus_seq seq)
{
	if (seq < set->base || seq - set->base >= APUS_WIRE_SET_BITS)
		return false;
	uint32_t bit_idx = (uint32_t)(seq - set->base);

	apus_wire_bit_set(set->bitmap, bit_idx);
	if (bit_idx >= set->num_bits)
		set->num_bits = bit_idx + 1;
	return true;
}

/** Adds frag like apus_wire_seqset_add(). */
static inline bool apus_wire_fragset_add(struct apus_wire_fragset *set, uint32_t frag)
{
	if (frag < set->base || frag - set->base >= APUS_WIRE_SET_BITS)
		return false;
	uint32_t bit_idx = frag - set->base;

	apus_wire_bit_set(set->bitmap, bit_idx);
	if (bit_idx >= set->num_bits)
		set->num_bits = bit_idx + 1;
	return true;
}

/* --- Receiving ------------------------------------------------------------------------------------ */

/** State of the Receiver that submessages are interpreted under (RTPS 2.5 §8.3.4). */
struct apus_wire_receiver {
	uint8_t version_major;
	uint8_t version_minor;
	uint16_t vendor;            /**< of the source, e.g. 0x0110 */
	struct apus_prefix source;  /**< participant the following submessages come from */
	struct apus_prefix dest;    /**< valid if has_dest */
	bool has_dest;              /**< false: for every participant that gets the datagram */
	struct apus_wall timestamp; /**< APUS_WALL_NONE: the sender gave none */
	struct apus_locator unicast_reply;   /**< kind 0: none given, reply to the known locators */
	struct apus_locator multicast_reply; /**< kind 0: none given */
};

/** Inline QoS of DATA and DATA_FRAG (RTPS 2.5 §8.7, §9.6.4), decoded as far as it concerns us. */
struct apus_wire_inline_qos {
	const uint8_t *list; /**< the raw parameter list with its sentinel; NULL: no inline QoS */
	uint32_t list_bytes;
	bool has_key_hash;
	bool has_status_info;
	bool has_related;
	uint8_t key_hash[16];
	uint32_t status_info;          /**< APUS_WIRE_STATUS_… bits; 0 unless has_status_info */
	struct apus_guid related_guid; /**< PID_RELATED_SAMPLE_IDENTITY: the writer … */
	apus_seq related_seq; /**< … and its sample, valid if has_related; untrusted value */
	const uint8_t *filter_info; /**< raw ContentFilterInfo_t (byte order of the submessage) … */
	uint32_t filter_info_bytes; /**< … 0: none */
	const uint8_t *deadline;    /**< for apus_wire_deadline_get(); NULL: none */
	const uint8_t *directed;    /**< PID_DIRECTED_WRITE: raw list of reader GUIDs, NULL: none */
	uint32_t directed_bytes;
	/** PID_COHERENT_SET: first sample of the set; APUS_WIRE_SEQ_UNKNOWN: the set ends; 0: none. Untrusted,
	 *  as the next two. */
	apus_seq coherent_seq;
	apus_seq group_coherent_seq; /**< PID_GROUP_COHERENT_SET; 0: none */
	apus_seq group_seq;          /**< PID_GROUP_SEQ_NUM; 0: none */
};

/** DATA (RTPS 2.5 §8.3.8.2). */
struct apus_wire_data {
	struct apus_eid reader; /**< 0: every matched reader */
	struct apus_eid writer;
	apus_seq seq; /**< > 0 */
	const uint8_t *
		payload; /**< with its encapsulation header, ≥ 4 bytes; NULL: none (no flag D, K) */
	uint32_t payload_bytes;
	bool key_only; /**< flag K: the payload is the serialised key */
	struct apus_wire_inline_qos qos;
};

/** BURST: the payload of `head` holds `count` samples, at least one. burst.h decodes them. */
struct apus_wire_burst {
	struct apus_wire_data head;
	uint32_t count;
};

/** DATA_FRAG (RTPS 2.5 §8.3.8.3): fragments first … first + count - 1 of one sample. */
struct apus_wire_data_frag {
	struct apus_eid reader;
	struct apus_eid writer;
	apus_seq seq;            /**< > 0 */
	uint32_t first;          /**< fragment number, ≥ 1 */
	uint16_t count;          /**< ≥ 1; first + count - 1 ≤ fragments of the sample */
	uint16_t fragment_bytes; /**< size of every fragment but the last, 1 … sample_bytes */
	uint32_t sample_bytes;   /**< whole serialised sample, encapsulation header included */
	const uint8_t *payload; /**< goes to offset (first - 1) * fragment_bytes of the sample … */
	uint32_t payload_bytes; /**< … and fits it exactly: never beyond sample_bytes */
	bool key_only;
	struct apus_wire_inline_qos qos;
};

/** HEARTBEAT (RTPS 2.5 §8.3.8.6). Group information behind it is passed over. */
struct apus_wire_heartbeat {
	struct apus_eid reader;
	struct apus_eid writer;
	apus_seq first; /**< > 0 */
	apus_seq last;  /**< ≥ first - 1; first - 1: nothing available */
	uint32_t count; /**< compare modulo 2^32: apus_wire_count_newer() */
	bool final;
	bool liveliness;
};

/** HEARTBEAT_FRAG (RTPS 2.5 §8.3.8.7): fragments 1 … last of seq are available. */
struct apus_wire_heartbeat_frag {
	struct apus_eid reader;
	struct apus_eid writer;
	apus_seq seq;  /**< > 0 */
	uint32_t last; /**< ≥ 1 */
	uint32_t count;
};

/** GAP (RTPS 2.5 §8.3.8.4): start … set.base - 1 and the members of set are irrelevant. set.base may
 *  be ≤ start, then only the members are. start - set.base may be huge: never loop over it. */
struct apus_wire_gap {
	struct apus_eid reader;
	struct apus_eid writer;
	apus_seq start;              /**< > 0 */
	struct apus_wire_seqset set; /**< base > 0 */
	bool has_filtered_count;
	int64_t filtered_count; /**< so many of them were filtered out, the rest is gone; unchecked */
};

/** A point in what a writer has sent. The reader returns it unchanged. */
struct apus_wire_checkpoint {
	int64_t stamp; /**< the writer's clock; rises with each PING */
	uint64_t
		bytes; /**< of the stream so far; 0: this PING has taken another way than the stream */
	uint32_t samples; /**< likewise; wraps */
};

/** PROBE: tests a path. The receiver returns it as an echo. Between participants both ids are 0. */
struct apus_wire_probe {
	struct apus_eid reader; /**< 0: all */
	struct apus_eid writer;
	uint64_t token;
	bool is_echo;
};

/** PROGRESS: the writer's changes behind `seq` have group sequence numbers above `group_seq`. */
struct apus_wire_progress {
	struct apus_eid reader, writer;
	apus_seq seq, group_seq;
	bool is_request; /**< the reader asks for one, and both numbers are 0 */
};

/** COPY: this datagram is sent on two networks. */
struct apus_wire_copy {
	uint32_t flow, number;
	uint8_t path;   /**< 0 or 1 */
	bool is_sparse; /**< that network gets only some copies, and is not the shorter one */
};

/** PING: asks for a REPORT at once. */
struct apus_wire_ping {
	struct apus_eid reader; /**< 0: all */
	struct apus_eid writer;
	struct apus_wire_checkpoint checkpoint;
	apus_seq seq;       /**< a sample of which the writer has sent… */
	uint32_t fragments; /**< …only so many fragments; 0: there is no such sample */
	bool is_sole;       /**< until the next PING, the reader is to report no hole unasked */
};

/** `count` samples from `seq` on or, unless `fragment` is 0, so many fragments of that sample. */
struct apus_wire_range {
	apus_seq seq;
	uint32_t fragment, count;
};

/** REPORT: all that a reader lacks, and how far it has read the writer's stream. */
struct apus_wire_report {
	struct apus_wire_checkpoint checkpoint; /**< of the latest PING */
	uint32_t kept_bytes;   /**< what had arrived and found room by that PING; wraps */
	uint32_t buffer_bytes; /**< the reader's receive buffer */
	uint32_t arrival_us;   /**< of that PING, on the reader's clock; wraps; 0: not sent */
	bool is_answer;        /**< that PING has just arrived */
	uint32_t range_count;
	const uint8_t *ranges; /**< rising, in wire format; see apus_wire_range_load() */
};

/** Of the ranges of a REPORT. A range that was parsed has a valid `seq` and a count above 0. */
struct apus_wire_range apus_wire_range_load(const uint8_t *ranges, uint32_t idx);
void apus_wire_range_store(uint8_t *ranges, uint32_t idx, struct apus_wire_range range);

/** ACKNACK (RTPS 2.5 §8.3.8.1): all below set.base is acknowledged, the members are wanted again.
 *  Interop: Fast DDS opens with base 0 and no bits; passed on as it is and acknowledges nothing. */
struct apus_wire_acknack {
	struct apus_eid reader;
	struct apus_eid writer;
	struct apus_wire_seqset set;
	uint32_t count;
	bool final;
	bool has_report; /**< a REPORT follows, with the next two fields */
	uint32_t room;   /**< samples that the reader can store, from set.base on */
	struct apus_wire_report report;
};

/** NACK_FRAG (RTPS 2.5 §8.3.8.10): the members of set are wanted again. */
struct apus_wire_nack_frag {
	struct apus_eid reader;
	struct apus_eid writer;
	apus_seq seq;                 /**< > 0 */
	struct apus_wire_fragset set; /**< base > 0 */
	uint32_t count;
};

/** TALLY: the writer's count of the changes that a reader's filter has passed. Only the difference
 *  between two tallies has a meaning; see dataplane/writer/send/tally.c. */
struct apus_wire_tally {
	struct apus_eid reader;
	struct apus_eid writer;
	apus_seq end;          /**< > 0: the count is of the sequence numbers below this one */
	int64_t passed;        /**< unchecked */
	apus_seq applied_from; /**< the writer evaluates a filter from here on; 0: it does not */
	uint8_t signature[16]; /**< of that filter (RTPS 2.5 §9.6.4.1) */
	bool is_final;         /**< all that lies below `end` left the writer long ago */
	apus_seq first; /**< the match began here, with a count of first - 1; 0 or up to `end` */
	int64_t age_ns; /**< since the match's first sample was sent; unchecked */
};

/** One submessage. Valid after ACCEPT; after SKIP and MALFORMED only id, flags, offset and bytes. The
 *  INFO_… kinds have no member: what they said stands in the message's receiver. */
struct apus_wire_submessage {
	uint8_t id;      /**< enum apus_wire_id, or anything else with SKIP */
	uint8_t flags;   /**< as on the wire; bit 0: little-endian */
	uint32_t offset; /**< of the submessage header in the datagram */
	uint32_t bytes;  /**< behind the submessage header */
	union {
		struct apus_wire_data data;
		struct apus_wire_burst burst;
		struct apus_wire_data_frag data_frag;
		struct apus_wire_heartbeat heartbeat;
		struct apus_wire_heartbeat_frag heartbeat_frag;
		struct apus_wire_gap gap;
		struct apus_wire_acknack acknack;
		struct apus_wire_nack_frag nack_frag;
		struct apus_wire_tally tally;
		struct apus_wire_ping ping;
		struct apus_wire_probe probe;
		struct apus_wire_progress progress;
		struct apus_wire_copy copy;
	};
};

/** Iterator over one datagram. Only receiver is for the caller. */
struct apus_wire_message {
	struct apus_wire_receiver receiver;
	const uint8_t *bytes;
	uint32_t length;
	uint32_t offset; /* of the next submessage header; == length: at the end */
};

/**
 * Starts on a datagram of `bytes` bytes, which must stay unchanged until the last use of a submessage.
 * Cuts nothing, copies nothing. datagram is hostile and need not be aligned.
 *
 * ACCEPT: m is ready. SKIP: not RTPS (first four bytes; Cyclone DDS sends such datagrams of one byte)
 * or another major version (§8.3.6.3). MALFORMED: a header cut short, or 4 GiB and more. Except for
 * ACCEPT apus_wire_next(m) gives END.
 */
enum apus_wire_verdict apus_wire_open(struct apus_wire_message *m, const uint8_t *datagram,
				      size_t bytes);

/**
 * Takes the next submessage and, where it is an INFO_… kind, applies it to m->receiver.
 *
 * ACCEPT: *out is complete. SKIP: unknown or vendor submessage, one with a must-understand parameter
 * we do not know, or a payload format that is not ours (flag N); go on. MALFORMED: as said at the top,
 * the next call gives END. END: nothing left, *out is untouched.
 */
enum apus_wire_verdict apus_wire_next(struct apus_wire_message *m,
				      struct apus_wire_submessage *out);

/**
 * True if `next` is the `steps`-th datagram behind `m` in a run of fragments: it has the same length and
 * headers, but for the fragment number, and its fragments lie within the sample. `s` is the DATA_FRAG
 * that was parsed last. The payload of `next` then has the same offset and length.
 */
bool apus_wire_frag_is_continued(const struct apus_wire_message *m,
				 const struct apus_wire_submessage *s, uint32_t steps,
				 const uint8_t *next, uint32_t next_bytes);

/** Whether count a is newer than b (Count_t wraps: RTPS 2.5 §8.4.15.7). */
static inline bool apus_wire_count_newer(uint32_t a, uint32_t b)
{
	return (int32_t)(a - b) > 0;
}

/* --- Sending -------------------------------------------------------------------------------------- */

/** Builder of one datagram in the caller's buffer. Read-only for the caller. */
struct apus_wire_builder {
	uint8_t *bytes;
	uint32_t capacity;
	uint32_t length;         /**< bytes in use in the buffer */
	uint32_t external_bytes; /**< payload bytes accounted for that the caller gathers */
};

/** Bytes of the datagram so far, external payloads included. */
static inline size_t apus_wire_datagram_bytes(const struct apus_wire_builder *b)
{
	return (size_t)b->length + b->external_bytes;
}

/** A payload's bytes on the wire: submessages are multiples of 4. */
static inline uint32_t apus_wire_padded(uint32_t payload_bytes)
{
	return (payload_bytes + 3) & ~UINT32_C(3);
}

/** Inline QoS to write; a NULL or 0 member is left out. An all-zero struct writes none. */
struct apus_wire_inline_out {
	const uint8_t *key_hash; /**< 16 bytes */
	uint32_t status_info;    /**< APUS_WIRE_STATUS_… bits */
	const struct apus_guid
		*related_guid;       /**< PID_RELATED_SAMPLE_IDENTITY, as 0x0083 and 0x800f */
	apus_seq related_seq;        /**< with related_guid; see also original.h */
	const uint8_t *filter_info;  /**< little-endian ContentFilterInfo_t */
	uint32_t filter_info_bytes;  /**< multiple of 4, ≤ 65532 */
	apus_seq coherent_seq;       /**< PID_COHERENT_SET, > 0 or …_UNKNOWN */
	apus_seq group_coherent_seq; /**< PID_GROUP_COHERENT_SET, > 0 */
	apus_seq group_seq;          /**< PID_GROUP_SEQ_NUM, > 0 */
	const uint8_t *qos_list;     /**< little-endian parameters to be put first, as they are */
	uint32_t qos_list_bytes;     /**< multiple of 4, ≤ 1024 */
};

/** DATA to write. */
struct apus_wire_data_out {
	struct apus_eid reader;
	struct apus_eid writer;
	apus_seq seq;           /**< > 0 */
	const uint8_t *payload; /**< copied into the buffer; NULL: the caller gathers it */
	uint32_t payload_bytes; /**< 0: no payload at all; else ≥ 4 with its encapsulation header */
	bool key_only;          /**< flag K instead of D */
	const struct apus_wire_inline_out *qos; /**< NULL: none, as with most samples */
};

/** DATA_FRAG to write: fragments first … first + count - 1. payload is where they start in the sample
 *  (copied), or NULL: the caller gathers. payload_bytes is what those fragments cover. */
struct apus_wire_data_frag_out {
	struct apus_eid reader;
	struct apus_eid writer;
	apus_seq seq;            /**< > 0 */
	uint32_t first;          /**< ≥ 1 */
	uint16_t count;          /**< ≥ 1 */
	uint16_t fragment_bytes; /**< multiple of 4 */
	uint32_t sample_bytes;
	const uint8_t *payload;
	uint32_t payload_bytes;
	bool key_only;
	struct apus_wire_inline_out qos;
};

/*
 * All of the following return 0, APUS_ELIMIT (does not fit the capacity, or 64 KiB a submessage) or
 * APUS_EINVAL (a number outside the range its struct states: our own mistake). On failure nothing is
 * written and the builder is as before.
 */

/** Starts a datagram in buffer (capacity bytes, any alignment) with the header of participant `own`. */
int apus_wire_begin(struct apus_wire_builder *b, uint8_t *buffer, size_t capacity,
		    const struct apus_prefix *own);

/** INFO_TS; APUS_WALL_NONE (or a time before 1970 or after 2106) writes the invalidating form. */
int apus_wire_info_ts(struct apus_wire_builder *b, struct apus_wall timestamp);

/** INFO_DST; NULL writes GUIDPREFIX_UNKNOWN, that is for everybody. */
int apus_wire_info_dst(struct apus_wire_builder *b, const struct apus_prefix *dest);

/** INFO_SRC: what follows comes from another participant (version 2.3, given vendor). */
int apus_wire_info_src(struct apus_wire_builder *b, const struct apus_prefix *source,
		       uint16_t vendor);

/** PAD of `bytes` zero bytes behind its header, a multiple of 4. */
int apus_wire_pad(struct apus_wire_builder *b, uint32_t bytes);

/**
 * DATA (RTPS 2.5 §9.4.5.4).
 *
 * Payload outside (payload NULL, payload_bytes > 0): the caller sends a gather of the buffer up to
 * b->length at this point, then apus_wire_padded(payload_bytes) bytes of payload, then whatever is
 * built later. So the memory behind an external payload must be readable up to the next multiple of
 * 4; whoever serialised it has zeroed those bytes and set the padding bits of the encapsulation options.
 * A copied payload is padded with zeros here.
 */
int apus_wire_data(struct apus_wire_builder *b, const struct apus_wire_data_out *data);

/** DATA_FRAG (RTPS 2.5 §9.4.5.5); payload as for apus_wire_data(). */
int apus_wire_data_frag(struct apus_wire_builder *b, const struct apus_wire_data_frag_out *frag);

int apus_wire_heartbeat(struct apus_wire_builder *b, const struct apus_wire_heartbeat *heartbeat);
int apus_wire_heartbeat_frag(struct apus_wire_builder *b,
			     const struct apus_wire_heartbeat_frag *heartbeat);
int apus_wire_gap(struct apus_wire_builder *b, const struct apus_wire_gap *gap);
int apus_wire_acknack(struct apus_wire_builder *b, const struct apus_wire_acknack *acknack);
int apus_wire_nack_frag(struct apus_wire_builder *b, const struct apus_wire_nack_frag *nack);
int apus_wire_tally(struct apus_wire_builder *b, const struct apus_wire_tally *tally);

int apus_wire_ping(struct apus_wire_builder *b, const struct apus_wire_ping *ping);
int apus_wire_probe(struct apus_wire_builder *b, const struct apus_wire_probe *probe);
/** Appends a PROGRESS. */
int apus_wire_progress(struct apus_wire_builder *b, const struct apus_wire_progress *progress);
/** Writes a whole COPY submessage. */
void apus_wire_copy_store(uint8_t out[APUS_WIRE_COPY_BYTES], const struct apus_wire_copy *copy);

/** True if inline QoS speaks of a coherent set or a related sample. */
static inline bool apus_wire_has_marks(const struct apus_wire_inline_out *q)
{
	return (uintptr_t)q->related_guid |
	       (uint64_t)(q->coherent_seq | q->group_coherent_seq | q->group_seq);
}

static inline size_t apus_wire_identity_bytes(const struct apus_wire_inline_out *q)
{
	if (!q->related_guid)
		return 0;
	return apus_wire_is_original(q->related_seq) ? APUS_WIRE_ORIGINAL_BYTES : 2 * (4 + 24);
}

/** Writes inline QoS whose size is not 0. Returns false, and writes nothing, if it is not valid. */
bool apus_wire_inline_list(uint8_t *out, const struct apus_wire_inline_out *q);

/** The size of inline QoS with its sentinel; 0 if there is no list. `q` may be NULL. */
static APUS_ALWAYS_INLINE size_t apus_wire_inline_bytes(const struct apus_wire_inline_out *q)
{
	size_t bytes;

	if (!q)
		return 0;
	bytes = q->filter_info_bytes ? 4 + (size_t)q->filter_info_bytes : 0;
	if (APUS_UNLIKELY((uintptr_t)q->key_hash | q->status_info | q->qos_list_bytes))
		bytes += q->qos_list_bytes + (q->key_hash ? 4 + 16 : 0) +
			 (q->status_info ? 4 + 4 : 0);
	if (APUS_UNLIKELY(apus_wire_has_marks(q)))
		bytes += apus_wire_identity_bytes(q) +
			 (4 + 8) * (size_t)(!!q->coherent_seq + !!q->group_coherent_seq +
					    !!q->group_seq);
	return bytes ? bytes + 4 : 0;
}

#endif
