/* SPDX-License-Identifier: Apache-2.0 */
/* A participant's built-in endpoints, and the services that use them. */
#ifndef APUS_CONTROL_PARTICIPANT_BUILTIN_BUILTIN_H
#define APUS_CONTROL_PARTICIPANT_BUILTIN_BUILTIN_H

#include "control/participant/core/participant.h"

/** Built-in reliable topics besides SPDP. */
enum apus_ctl_builtin {
	APUS_CTL_PUBLICATIONS = 0,
	APUS_CTL_SUBSCRIPTIONS = 1,
	APUS_CTL_MESSAGE = 2,
	APUS_CTL_TYPE_REQUEST = 3,
	APUS_CTL_TYPE_REPLY = 4,
	/* The endpoints of the others are NULL without DDS Security. */
	APUS_CTL_SECURE_PUBLICATIONS = 5,
	APUS_CTL_SECURE_SUBSCRIPTIONS = 6,
	APUS_CTL_SECURE_MESSAGE = 7,
	APUS_CTL_SECURE_SPDP = 8,
	APUS_CTL_BUILTINS = 9
};

/** Longest reply about types. */
#define APUS_CTL_TYPE_REPLY_BYTES 49152

/** What the TypeLookup service did. */
struct apus_ctl_type_lookup_counters {
	struct apus_counter asked;    /**< requests sent */
	struct apus_counter answered; /**< requests answered */
	struct apus_counter
		withheld; /**< not answered: an unknown peer, or one that sends too many requests */
};

struct apus_ctl_builtin_pair {
	struct apus_dp_writer *writer;
	struct apus_dp_reader *reader;
	struct apus_ctl_endpoint *writer_endpoint, *reader_endpoint;
};

/** When to assert liveliness; see alive.c. */
struct apus_ctl_alive {
	int64_t automatic_ns, manual_ns; /* periods; 0 = no writer needs it */
	struct apus_mono automatic_due, manual_due;
	bool is_outdated; /* the periods may be those of deleted writers */
	uint64_t manual_seen[APUS_CTL_CORES_MAX];
};

/** The state of this folder. The participant's lock guards it. */
struct apus_ctl_builtins {
	/* builtin.c */
	struct apus_ctl_builtin_pair pairs[APUS_CTL_BUILTINS];
	struct apus_dp_writer *spdp_writer; /* scratch for announcements; never matched */
	struct apus_wall spdp_stamp;        /* the source timestamp of its sample */
	struct apus_dp_reader *spdp_reader;
	struct apus_dp_reader *spdp_server_reader; /* reliable; NULL without Discovery Servers */
	struct apus_shm_segment blocks[3 + 2 * APUS_CTL_BUILTINS]; /* each endpoint's memory */
	uint32_t block_count;
	struct apus_mono round_began; /* the time of the datagrams being handled */
	struct apus_mono recheck_due; /* see recheck.h; 0: none. Under the participant's lock. */
	struct apus_counter malformed_records; /* discovery samples that did not decode */
	char other_tag[APUS_WIRE_NAME_BYTES +
		       1]; /* the last domain tag received that is not ours */
	bool has_other_tag;

	/* security_rights.c */
	struct apus_ctl_withdrawn *withdrawn;

	/* security.c; constant while the workers run */
	const struct apus_sec_plugin *security_ops;
	struct apus_ctl_security_link *security_link;
	uint32_t seal_message_bytes, seal_sample_bytes; /* what protection adds to each */
	struct apus_dp_queue *control_exit; /* takes the control worker's finished datagrams */

	/* types.c and lookup.c */
	struct apus_ctl_types *types;
	struct apus_ctl_type_credit *type_credit; /* by participant slot */
	uint32_t type_credit_capacity;
	uint8_t *type_reply;                         /* scratch */
	struct apus_ctl_type_verdict *type_verdicts; /* cache */
	bool has_unproved_match; /* a pair has matched by name, because its TypeObjects did not come */
	struct apus_ctl_type_found *types_found; /* descriptors of the peers' types */
	uint32_t types_found_count;
	struct apus_ctl_type_lookup_counters type_counters;

	struct apus_ctl_rendezvous *rendezvous; /* only with DDS Security and Discovery Servers */

	/* question.c */
	struct apus_ctl_message *questions, *last_question; /* have come, and are not handled yet */
	size_t question_bytes;

	struct apus_ctl_alive alive;
	struct apus_ctl_refilter {
		struct apus_mono since; /* acknowledgements are held; 0: they are not */
		struct apus_ctl_repeat_job *jobs;
		uint32_t bytes;
	} refilter;
};

/** alive.c: another participant asserted its writers. Under the participant's and the control worker's lock. */
void apus_ctl_domain_on_alive(struct apus_participant *p,
			      const struct apus_wire_liveliness *message, struct apus_mono now);
/** A writer with a finite lease has been created. Under lock. */
void apus_ctl_domain_alive_add(struct apus_participant *p, const struct apus_writer *w);
/** Such a writer has been deleted. Under lock. */
void apus_ctl_domain_alive_remove(struct apus_participant *p);
/** Sends what is due; returns when to call again. Under the participant's and the control worker's lock. */
struct apus_mono apus_ctl_domain_alive_turn(struct apus_participant *p, struct apus_mono now);

/** builtin.c: creates the built-in endpoints on the control worker, and removes them. */
int apus_ctl_domain_open_builtin(struct apus_participant *p);
void apus_ctl_domain_close_builtin(struct apus_participant *p);
/** The ops table discovery works through. */
struct apus_ctl_discovery_ops apus_ctl_domain_ops(struct apus_participant *p);
/**
 * Waits, for a second at most, until there is room to announce one more endpoint: the end of an endpoint stays
 * in the history until all participants have acknowledged it, so endpoints can come and go faster than others
 * hear of it. Not under lock; returns at once on a worker's thread.
 */
void apus_ctl_domain_await_room(struct apus_participant *p, bool is_writer);
/** Sends the records of writers, or readers, that wait for more to join them. Under lock. */
void apus_ctl_domain_send_records(struct apus_participant *p, bool is_writer);
/** Callbacks of the control worker. Under the participant's and the control worker's lock. */
void apus_ctl_domain_evidence(void *user, const struct apus_prefix *source, uint32_t bytes,
			      bool proved, struct apus_mono now);
bool apus_ctl_domain_may_send(void *user, const struct apus_prefix *dest, uint32_t bytes);
void apus_ctl_domain_regressed(void *user, const struct apus_prefix *source, struct apus_mono now);
bool apus_ctl_domain_may_hear(void *user, const struct apus_prefix *source,
			      const struct apus_dp_addr *from);

/** types.c: the store of types and the TypeLookup service. Under lock; but for the first two, with the
 *  control worker's lock. apus_ctl_domain_types_turn() returns when it has something to do again. */
int apus_ctl_domain_open_types(struct apus_participant *p);
bool apus_ctl_domain_reserve_types(struct apus_participant *p, uint32_t participant_slots);
void apus_ctl_domain_close_types(struct apus_participant *p);
void apus_ctl_domain_on_type_request(void *user, const struct apus_dp_sink_sample *sample,
				     struct apus_mono now);
void apus_ctl_domain_on_type_reply(void *user, const struct apus_dp_sink_sample *sample,
				   struct apus_mono now);
/** The graph's question about two types; `user` is the participant. Asks for what is missing. */
int apus_ctl_domain_assignable(void *user, const struct apus_wire_endpoint_record *writer,
			       const struct apus_wire_endpoint_record *reader);
/** The graph's question why two types do not match; see struct apus_ctl_type_rule. */
bool apus_ctl_domain_explain_types(void *user, const struct apus_wire_endpoint_record *writer,
				   const struct apus_wire_endpoint_record *reader, char *why_out);
/** Asks for the objects that an explanation needs, and returns true while some are on their way. */
bool apus_ctl_domain_is_fetching(struct apus_participant *p,
				 const struct apus_wire_endpoint_record *writer,
				 const struct apus_wire_endpoint_record *reader, bool wants_names);
/** Makes a local type available to TypeLookup requests. Returns as apus_ctl_types_add_local(). */
int apus_ctl_domain_add_type(struct apus_participant *p, const struct apus_type *type);
/** Notes in a new local record what depends on the peer, after its type was added. The record's
 *  traits are those that its QoS allows, before, and those that it has, after. Under lock. */
void apus_ctl_domain_set_traits(struct apus_participant *p, const struct apus_type *type,
				struct apus_wire_endpoint_record *record);
/** lookup.c: frees the descriptors made. */
void apus_ctl_domain_forget_found(struct apus_participant *p);
struct apus_mono apus_ctl_domain_types_turn(struct apus_participant *p, struct apus_mono now);

/** True if a participant has our domain and tag. Notes another tag for `apus doctor`. */
bool apus_ctl_domain_includes(struct apus_participant *p,
			      const struct apus_wire_participant_record *record);

/** The sequence number of an endpoint's record in the history of an SEDP writer; 0 if there is none. */
apus_seq apus_ctl_record_seq(const struct apus_dp_cache *records, const struct apus_guid *endpoint);

#endif
