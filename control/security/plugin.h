/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The interface of libapus-security.so, which implements the built-in plug-ins of DDS Security 1.1.
 *
 * The plug-in stands between the workers and their queues. It seals each outgoing datagram, and
 * reduces each incoming one to the submessages that are authentic and protected as the governance
 * requires. It runs the handshake and the key exchange itself, so the rest of Apus sees only clear
 * RTPS from authenticated participants.
 *
 * Each worker has a lane: its buffers, nonces and session keys. Lane 0 is the control worker's.
 * seal() and open() need that worker's lock. All other calls, and open() on lane 0, need the
 * participant's lock.
 */
#ifndef APUS_CONTROL_SECURITY_PLUGIN_H
#define APUS_CONTROL_SECURITY_PLUGIN_H

#include "dataplane/io/transport.h"

#define APUS_SEC_LIBRARY   "libapus-security.so"
#define APUS_SEC_SYMBOL    "apus_sec_plugin_1"
#define APUS_SEC_WHY_BYTES 512

/** The entity id of a secure built-in endpoint is that of the plain one with these bits. */
#define APUS_SEC_EID_SECURE 0xff000000u
/** The secure endpoints in PID_BUILTIN_ENDPOINT_SET. */
#define APUS_SEC_BUILTINS  0x0fff0000u
#define APUS_SEC_HANDSHAKE 0x00c00000u

struct apus_sec;
struct apus_wire_submessage;

/** What the plug-in asks of its participant, from open() on lane 0 and from poll(). */
struct apus_sec_host {
	void *user;
	void (*warn)(const char *text);
	/** Finds where an announced participant is reached. False if it is of another domain. */
	bool (*locate)(void *user, const uint8_t *payload, size_t bytes,
		       const struct apus_dp_addr *from, struct apus_dp_addr *to_out);
	/** Sends our SPDP announcement at once. */
	void (*announce)(void *user, const struct apus_dp_addr *to);
	/** Sends a datagram as it is. */
	void (*send)(void *user, const struct apus_dp_addr *to, const uint8_t *bytes, size_t count);
	/** Hands an authenticated participant to discovery, with its signed announcement. */
	bool (*admit)(void *user, const struct apus_prefix *prefix, const uint8_t *payload,
		      size_t bytes, const struct apus_dp_addr *from);
	void (*evict)(void *user, const struct apus_prefix *prefix);
	/** Keys of a participant's built-in endpoints have arrived. */
	void (*greet)(void *user, const struct apus_prefix *prefix);
	/** may_match() may now give another answer. */
	void (*rematch)(void *user);
	/** False if discovery has forgotten a participant. Otherwise it updates the address. */
	bool (*has_participant)(void *user, const struct apus_prefix *prefix,
				struct apus_dp_addr *addr);
	bool (*has_endpoint)(void *user, const struct apus_guid *guid);
	void (*inform)(const char *text);
	/** The grant of a peer, or our own, has changed: allows() may now give other answers. With
	 *  `has_refused`, the peer has announced endpoints that discovery has not kept. */
	void (*review)(void *user, const struct apus_prefix *prefix, bool has_refused);
	/** Publishes the record of a local reader, or of the participant, again. */
	void (*repeat_record)(void *user, struct apus_eid eid);
	/** Sees each submessage of plain SPDP, none of which is authentic. True: the plug-in is to
	 *  ignore it. May be NULL. */
	bool (*on_spdp)(void *user, const struct apus_prefix *source,
			const struct apus_wire_submessage *m, const struct apus_dp_addr *from);
	/** Our announcement with the present time, for a handshake to sign. It is valid until the next call. May be NULL. */
	const uint8_t *(*timed_announcement)(void *user, size_t *bytes_out);
};

struct apus_sec_config {
	const char *enclave, *passphrase_file;
	int64_t clock_wait_ns;
	uint32_t domain, lane_count;
	struct apus_sec_host host;
};

/** What follows from an enclave for the whole participant. */
struct apus_sec_facts {
	struct apus_prefix prefix;
	uint32_t message_bytes, sample_bytes; /* what protection adds to each */
	bool has_receiver_macs; /* origin authentication adds more for each receiver */
	bool has_plain_liveliness, has_secure_liveliness;
};

struct apus_sec_endpoint {
	struct apus_guid guid;
	bool is_writer;
	const char *topic;
	const char *const *partitions;
	uint32_t partition_count;
	bool in_any_partition; /* instead of `partitions` */
};

/** Seconds until the first of each kind expires. */
struct apus_sec_time_left {
	struct apus_counter certificate, grant, ca, crl;
};

struct apus_sec_counters {
	const struct apus_sec_time_left *left;
	struct apus_counter handshakes, refused_peers, refused_endpoints, rx_rejected, rx_no_key,
		tx_dropped;
};

/** Where protected datagrams go. */
struct apus_sec_output {
	void (*send)(void *user, const struct apus_dp_tx *tx, int n);
	void *user;
	uint32_t limit_bytes; /* a datagram that outgrows it is split */
	/** seal() protects only payloads and submessages. It leaves room for a COPY and for wrap(), so
	 *  that the COPY stands inside the protected message. */
	bool wraps_later;
};

typedef void apus_sec_seal_fn(struct apus_sec *s, uint32_t lane, const struct apus_dp_tx *tx, int n,
			      const struct apus_sec_output *output);
typedef void apus_sec_finding_fn(void *user, const char *subject, const char *text,
				 bool is_problem);

/** Each `why` has APUS_SEC_WHY_BYTES. */
struct apus_sec_plugin {
	uint32_t queue_bytes, config_bytes; /* these sizes detect another version of Apus */
	struct apus_sec *(*create)(const struct apus_sec_config *config,
				   struct apus_sec_facts *facts_out, char *why);
	void (*destroy)(struct apus_sec *s);
	/** Does what is due, and returns when to call again. Also needs the control worker's lock. */
	struct apus_mono (*poll)(struct apus_sec *s, struct apus_mono now);
	apus_sec_seal_fn *seal;
	/** Protects the messages that a seal() with `wraps_later` has sent. Only that call's `send` may
	 *  call it. */
	apus_sec_seal_fn *wrap;
	/** Returns the clear datagram, valid until the next call, or NULL if nothing is left. */
	const struct apus_dp_rx *(*open)(struct apus_sec *s, uint32_t lane,
					 const struct apus_dp_rx *rx);
	/** Authorises a local endpoint, or with NULL the participant, and adds the security parameters
	 *  to its discovery record. Returns the new length, APUS_EPERM, APUS_ELIMIT or APUS_ENOMEM. */
	int (*describe)(struct apus_sec *s, const struct apus_sec_endpoint *e, uint8_t *payload,
			size_t bytes, size_t room, char *why);
	/** Checks a remote endpoint and its record against permissions and governance. */
	bool (*permits)(struct apus_sec *s, const struct apus_sec_endpoint *e,
			const uint8_t *payload, size_t bytes);
	/** True if the secure built-in endpoints announce this topic, or this local endpoint. */
	bool (*hides_topic)(struct apus_sec *s, const char *topic);
	bool (*hides_local)(struct apus_sec *s, struct apus_eid eid);
	/** True if all key hashes of a topic are MD5s, because its payloads are encrypted. */
	bool (*hides_keys)(struct apus_sec *s, const char *topic);
	/** Starts the key exchange of a compatible pair. True once it is complete. */
	bool (*may_match)(struct apus_sec *s, struct apus_eid local,
			  const struct apus_guid *remote);
	void (*unmatched)(struct apus_sec *s, struct apus_eid local,
			  const struct apus_guid *remote);
	/** Checks a known endpoint, local or remote, against the present permissions. */
	bool (*allows)(struct apus_sec *s, const struct apus_sec_endpoint *e, char *why);
	/** True if a peer may write the topic of an SEDP record. Needs only the control worker's lock. */
	bool (*may_write)(struct apus_sec *s, const struct apus_prefix *prefix,
			  const uint8_t *payload, size_t bytes);
	/** Visits a sentence for each date of expiry, each file that waits and each refused peer. */
	void (*visit_findings)(struct apus_sec *s, apus_sec_finding_fn *visit, void *user);
	/** Adds to `sum`. Needs no lock. */
	void (*count)(struct apus_sec *s, struct apus_sec_counters *sum);
};

#endif
