/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The state of a secured participant: peers, endpoints and their keys.
 *
 * A worker holds its lane's mutex while it seals or opens. The control plane changes what workers
 * read only between lanes_lock() and lanes_unlock(), and never calls the host in between.
 *
 * The participant counts as one more endpoint, EID_PARTICIPANT, whose key protects whole messages.
 */
#ifndef APUS_CONTROL_SECURITY_STATE_H
#define APUS_CONTROL_SECURITY_STATE_H

#include "control/security/cipher.h"
#include "control/security/enclave.h"
#include "control/security/token.h"
#include "wire/rtps/message.h"

#include <pthread.h>

#define EID_PARTICIPANT        0x000001c1u
#define EID_SECURE_SPDP_WRITER 0xff0101c2u
#define EID_SPDP_WRITER        0x000100c2u
#define EID_STATELESS_WRITER   0x000201c3u
#define EID_STATELESS_READER   0x000201c4u
#define EID_VOLATILE_WRITER    0xff0202c3u
#define EID_VOLATILE_READER    0xff0202c4u
#define EID_BUILTIN            0xc0u
/** This writer carries filters, so it has another key for each peer. */
#define EID_SECURE_SUBSCRIPTIONS 0xff0004c2u
/** Turns the id of a keyed built-in writer into that of its reader, and back. */
#define EID_COUNTERPART 0x05u

#define PID_IDENTITY_TOKEN    0x1001
#define PID_PERMISSIONS_TOKEN 0x1002
#define PID_ENDPOINT_INFO     0x1004
#define PID_PARTICIPANT_INFO  0x1005
#define INFO_IS_VALID         0x80000000u
/** A vendor parameter of SPDP: struct ca_hint. Its sender also has this plug-in's extensions. */
#define PID_CA_HINT 0x8e7eu

#define RENEWAL_CLASS "apus.renewal"
#define AUTH_CLASS    "DDS:Auth:PKI-DH:1.0"

#define LANE_BUFFER_BYTES ((size_t)128 * 1024)

/** An array of pointers, sorted by a GUID or a number. */
struct table {
	struct row {
		uint64_t high, low;
		void *item;
	} * rows;
	uint32_t count, room;
};

/** The starts of the SHA-256 of the keys of the first identity CAs. */
struct ca_hint {
	uint8_t cas[8][4];
	uint32_t count;
};

/** How likely a handshake is to succeed. A rank gives priority, and never a right. */
enum rank { RANK_FOREIGN, RANK_UNKNOWN, RANK_OURS };

struct local {
	char *topic; /* NULL: built-in */
	uint32_t eid;
	struct topic_rule rule;
	bool is_writer;
	uint8_t absences; /* sweeps in a row that did not find it in the graph */
	struct key *key, *payload_key;
	struct table pairs; /* by the remote GUID */
};

struct remote {
	struct peer *peer;
	uint32_t eid;
	struct topic_rule rule;
	bool has_rule;   /* it fits a local endpoint; until then its traffic is dropped */
	bool is_awaited; /* discovery has not had it since its latest keys came */
	uint8_t absences;
	struct key *keys[TOKENS_MAX];
	apus_seq keys_seq;  /* of the message that brought them */
	struct table pairs; /* by the local entity id */
};

struct pair {
	struct local *local;
	struct remote *remote;
	struct key *our_key; /* replaces the key of `local`; see EID_SECURE_SUBSCRIPTIONS */
	struct key *our_specific, *their_specific;
	apus_seq sent_seq; /* of our tokens; 0: they are still to be sent */
	bool has_tokens;
};

/** The reliable channel of key messages with one peer. */
struct channel {
	struct key *seal_key, *open_key;
	struct table unacked; /* struct encoder, by sequence number */
	apus_seq last, sent, acked, received;
	bool has_arrived[APUS_WIRE_SET_BITS]; /* beyond `received`, modulo the size */
	uint32_t tries;
	struct apus_mono due;
};

/** The latest handshake message for a peer, and the one that is arriving in fragments. */
struct mailbox {
	struct encoder out;
	struct message_id related;
	struct apus_mono sent, due;
	uint32_t tries, sent_count;
	apus_seq out_seq; /* 0: the next transmission chooses one */
	bool is_seq_secret;
	int64_t credit_bytes, borrowed_bytes;
	uint8_t *in; /* the sample, and then a flag for each fragment */
	apus_seq in_seq;
	uint32_t in_bytes, fragment_bytes, missing_count;
	uint32_t repeated_count; /* fragments since the sample was last delivered */
	uint32_t nack_count;     /* since the last fragment */
	struct apus_mono in_due; /* when to ask for fragments, or to drop the sample */
};

struct renewal {
	struct encoder offer;     /* the peer's new credentials */
	bool is_complete, is_due; /* all parts have arrived; the next sweep checks them */
	bool is_owed;             /* the peer lacks our present credentials */
	apus_seq last_seq;        /* of our latest offer */
};

struct peer {
	struct apus_prefix prefix;
	uint16_t vendor;
	enum rank rank;
	bool has_failed;     /* we have refused its handshake */
	bool has_extensions; /* it asks for fragments of handshakes, and takes renewals */
	struct apus_dp_addr addr, from;
	struct apus_mono heard;
	struct mailbox mailbox;
	struct handshake *handshake; /* under way, perhaps beside an older session */
	char problem[APUS_SEC_WHY_BYTES];

	/* The session, which only a completed handshake sets or replaces. */
	struct identity *identity;
	struct span announcement;        /* owned */
	uint8_t challenge[SECRET_BYTES]; /* the peer's */
	uint8_t own_challenge[SECRET_BYTES];
	struct renewal renewal;
	bool is_admitted, needs_greeting, has_refused_endpoints;
	uint8_t absences;
	struct channel channel;
	struct table remotes, by_key;
};

struct lane {
	pthread_mutex_t lock;
	struct apus_counter rx_rejected, rx_no_key, tx_dropped;
	struct apus_dp_rx rx;
	struct apus_dp_tx tx[APUS_DP_BURST_MAX];
	uint8_t received[UINT16_MAX + 1], opened[UINT16_MAX + 1], gathered[LANE_BUFFER_BYTES];
	uint8_t sealed[2 * LANE_BUFFER_BYTES], wrapped[LANE_BUFFER_BYTES];
};

struct apus_sec {
	struct apus_sec_host host;
	struct enclave *enclave;
	struct ca_hint hint;
	uint8_t rtps; /* the protection of messages */
	struct apus_prefix prefix;
	struct span announcement; /* owned */
	struct table peers, locals;
	struct local *participant;
	struct peer *self;      /* for traffic between our own workers; NULL with one worker */
	uint32_t key_id, count; /* the last key id; the last count of a HEARTBEAT or ACKNACK */
	apus_seq stateless_seq;
	int64_t spare_bytes, spare_checks; /* what unauthenticated peers may still cost */
	bool needs_rematch;
	time_t keys_end;     /* when a former peer with our keys loses its rights; 0: never */
	uint32_t fork_count; /* as it was at creation */
	struct apus_mono now, next_sweep;
	time_t next_reminder, ends[FILES];
	struct apus_sec_time_left left;
	char former_problem[APUS_SEC_WHY_BYTES]; /* of the last refused peer that has left */
	struct apus_counter handshakes, refused_peers, refused_endpoints;
	uint32_t lane_count;
	struct lane *lanes;
};

/* ---- state.c ---- */

static inline struct row number_row(uint64_t number)
{
	return (struct row){.low = number};
}

static inline struct row guid_row(const struct apus_prefix *prefix, uint32_t eid)
{
	return (struct row){apus_wire_load_u64(prefix->bytes, true),
			    (uint64_t)apus_wire_load_u32(prefix->bytes + 8, true) << 32 | eid};
}

/** The index of the first row that is not below `key`. */
static inline uint32_t table_position(const struct table *t, struct row key)
{
	uint32_t from = 0, to = t->count;

	while (from < to) {
		const uint32_t middle = (from + to) / 2;
		const struct row *r = &t->rows[middle];

		if (r->high < key.high || (r->high == key.high && r->low < key.low))
			from = middle + 1;
		else
			to = middle;
	}
	return from;
}

static inline void *table_find(const struct table *t, struct row key)
{
	const uint32_t i = table_position(t, key);

	return i < t->count && t->rows[i].high == key.high && t->rows[i].low == key.low
		       ? t->rows[i].item
		       : NULL;
}

/** False without memory, or if the key is taken. */
bool table_add(struct table *t, struct row key, void *item);
/** Removes the key if it leads to this item. An empty table holds no memory. */
void table_remove(struct table *t, struct row key, const void *item);

void lanes_lock(struct apus_sec *s);
void lanes_unlock(struct apus_sec *s);

/* These take the lanes themselves. Those that create return NULL without memory. */
struct local *local_create(struct apus_sec *s, uint32_t eid, bool is_writer,
			   const struct topic_rule *rule);
/** Gives an endpoint new master keys. False without memory. */
bool local_change_keys(struct apus_sec *s, struct local *l);
void local_destroy(struct apus_sec *s, struct local *l);
void remote_destroy(struct apus_sec *s, struct remote *r);
/** Finds or creates a pair, and its remote endpoint. */
struct pair *pair_get(struct apus_sec *s, struct local *l, struct peer *peer, uint32_t remote_eid);
struct peer *peer_create(struct apus_sec *s, const struct apus_prefix *prefix);
/** Takes a peer out of discovery, and wipes its keys. */
void peer_end_session(struct apus_sec *s, struct peer *peer);
void peer_destroy(struct apus_sec *s, struct peer *peer);
/** Keeps the reason for `apus doctor`, and logs it if it is new. */
void peer_refuse(struct apus_sec *s, struct peer *peer, const char *why);

/* ---- stateless.c: announcements, and the transport of handshake messages ---- */

void stateless_on_announcement(struct apus_sec *s, const struct apus_wire_receiver *source,
			       struct span payload, const struct apus_dp_addr *from);
void stateless_receive(struct apus_sec *s, struct peer *peer, const struct apus_wire_submessage *m);
/** Sends a message, and repeats it while a handshake is under way. */
void stateless_post(struct apus_sec *s, struct peer *peer, const char *class_id,
		    const struct token *token);
void stateless_repeat(struct apus_sec *s, struct peer *peer);
/** Sends what is due. Returns when to call again, or `next` if that is earlier. */
struct apus_mono stateless_poll(struct apus_sec *s, struct peer *peer, struct apus_mono next);
/** Takes one public-key operation from the allowance, if the peer's rank leaves one. */
bool stateless_may_compute(struct apus_sec *s, const struct peer *peer);
/** Derives our hint from the identity CAs. True if it has changed. */
bool stateless_update_hint(struct apus_sec *s);
/** Sets `rank` and `has_extensions` from an announcement. */
void stateless_read_hint(const struct apus_sec *s, struct peer *peer, struct span payload);
const char *stateless_silence_cause(const struct peer *peer);
/** Adds a second's allowance for unauthenticated peers, or fills it. */
void stateless_refill(struct apus_sec *s, bool is_first);
/** ParticipantSecurityInfo, and the comparison of an announcement with it. */
void participant_info(const struct governance *g, uint32_t info_out[2]);
bool check_participant_info(const struct apus_sec *s, struct span payload, char *why);

/* ---- handshake.c ---- */

void handshake_begin(struct apus_sec *s, struct peer *peer);
void handshake_receive(struct apus_sec *s, struct peer *peer, const struct message *m);
void handshake_drop(struct peer *peer);

/* ---- exchange.c ---- */

/** Offers the keys of the participant and the built-in endpoints. */
void exchange_begin(struct apus_sec *s, struct peer *peer);
/** Offers a local endpoint's keys, once. True when both sides have what they need. */
bool exchange_offer(struct apus_sec *s, struct local *l, struct peer *peer, uint32_t remote_eid);
/** Notes a time at which a holder of our keys loses its rights. */
void exchange_limit_keys(struct apus_sec *s, time_t end);
/** Once that time has come, replaces the keys and sends them to the peers that remain. */
void exchange_renew_keys(struct apus_sec *s);
void exchange_receive(struct apus_sec *s, struct peer *peer, const struct apus_wire_submessage *m);
/** Sends what is due, and admits a peer whose first keys are in place. */
void exchange_poll(struct apus_sec *s, struct peer *peer);
void channel_acknowledge(struct channel *c, apus_seq seq);
/** Returns the message's sequence number, or 0 without memory. */
apus_seq channel_enqueue(struct channel *c, const struct message *m);

/* ---- renewal.c and report.c ---- */

/** Takes the next part of a peer's new credentials. */
void renewal_receive(struct peer *peer, const struct message *m);
/** Follows changed files, offers of peers and the clock. Ends the sessions that lose their rights. */
void renewal_sweep(struct apus_sec *s);
void report_findings(struct apus_sec *s, apus_sec_finding_fn *visit, void *user);
/** Updates the gauges, and logs the enclave's state if it is new or a reminder is due. */
void report_sweep(struct apus_sec *s, bool has_news);

/* ---- seal.c and open.c ---- */

void seal_datagrams(struct apus_sec *s, uint32_t lane, const struct apus_dp_tx *tx, int n,
		    const struct apus_sec_output *output);
void wrap_datagrams(struct apus_sec *s, uint32_t lane, const struct apus_dp_tx *tx, int n,
		    const struct apus_sec_output *output);
/** Encrypts one submessage of the key exchange to `out`, and returns the end. */
uint8_t *seal_for_channel(struct key *key, struct span submessage, uint8_t *out);
const struct apus_dp_rx *open_datagram(struct apus_sec *s, uint32_t lane,
				       const struct apus_dp_rx *rx);

extern __attribute__((visibility("default"))) const struct apus_sec_plugin apus_sec_plugin_1;

#endif
