/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The discovery graph: participants, endpoints and matches, within limits (room.c).
 *
 * Iteration follows the order of admission, the same on every machine. Tables beside it find an endpoint
 * by GUID, a participant by prefix, the candidates of an endpoint by topic and partition, a match by its pair. A pair
 * is matched at most once. A match's id is never used again, so whoever keys state by it never confuses
 * a match with its successor.
 *
 * Admission: a known key is refreshed in the slot it holds; a new one needs room in its table, in the
 * byte budget of records and in the match table for all the matches it would make, and all of that is
 * checked before anything is written. A refusal changes nothing but the counter of its reason.
 *
 * What changed is pulled, not pushed: an endpoint of ours whose matches (or their addresses, filters, or
 * its statuses) changed stands in the dirty list until apus_ctl_graph_take_dirty() hands it out.
 *
 * Thread rule: calls are serialised by control's lock. No clock, no I/O. Tables with declared
 * limits are allocated at creation, and the others grow. A pointer to a match is valid until the
 * next call that can make matches. Records are allocated as they come: endpoints of one participant that say the same of themselves share one copy of it,
 * those of one topic the name, and locators are kept of those that announce any.
 */
#ifndef APUS_CONTROL_GRAPH_H
#define APUS_CONTROL_GRAPH_H

#include "base/budget.h"
#include "base/clock.h"
#include "control/policy/locators.h"
#include "dataplane/snapshot/snapshot.h"
#include "wire/discovery/record.h"

struct apus_type;
struct apus_ctl_graph;
struct apus_ctl_endpoint;

/** Index that stands for "none". */
#define APUS_CTL_NONE UINT32_MAX

/** Entity ids of the built-in endpoints (RTPS 2.5 table 9.4). */
#define APUS_CTL_EID_PARTICIPANT          0x000001c1u
#define APUS_CTL_EID_SPDP_WRITER          0x000100c2u
#define APUS_CTL_EID_SPDP_READER          0x000100c7u
#define APUS_CTL_EID_PUBLICATIONS_WRITER  0x000003c2u
#define APUS_CTL_EID_PUBLICATIONS_READER  0x000003c7u
#define APUS_CTL_EID_SUBSCRIPTIONS_WRITER 0x000004c2u
#define APUS_CTL_EID_SUBSCRIPTIONS_READER 0x000004c7u
#define APUS_CTL_EID_MESSAGE_WRITER       0x000200c2u
#define APUS_CTL_EID_MESSAGE_READER       0x000200c7u
/* The TypeLookup service (XTypes 1.3 §7.6.3.3.4). */
#define APUS_CTL_EID_TYPE_REQUEST_WRITER 0x000300c3u
#define APUS_CTL_EID_TYPE_REQUEST_READER 0x000300c4u
#define APUS_CTL_EID_TYPE_REPLY_WRITER   0x000301c3u
#define APUS_CTL_EID_TYPE_REPLY_READER   0x000301c4u
/* DDS Security 1.1 §7.3.7.1. */
#define APUS_CTL_EID_SECURE(plain)      (0xff000000u | (plain))
#define APUS_CTL_EID_SECURE_SPDP_WRITER 0xff0101c2u
#define APUS_CTL_EID_SECURE_SPDP_READER 0xff0101c7u

#define APUS_CTL_EXPLAIN_BYTES 256

/** How types are compared beyond their names. */
struct apus_ctl_type_rule {
	bool strict; /**< an absent type hash never matches */
	/** Both have told their type, and it is not the same: APUS_POLICY_NONE if the reader's is assignable
	 *  from the writer's, else what it fails at. NULL: never. The answer may change later; then
	 *  apus_ctl_graph_types_changed() looks again. */
	int (*assignable)(void *user, const struct apus_wire_endpoint_record *writer,
			  const struct apus_wire_endpoint_record *reader);
	void *user;
	/** Why `assignable` refused a pair, in APUS_CTL_EXPLAIN_BYTES. False while it cannot tell. */
	bool (*explain)(void *user, const struct apus_wire_endpoint_record *writer,
			const struct apus_wire_endpoint_record *reader, char *why_out);
	uint8_t fast_dds_wchar; /**< enum apus_wire_wchar */
	bool is_lenient;        /**< see apus_ctl_graph_type_conflict() */
};

/** True if an endpoint announces type information. A store has only the complete hash of a type of Fast DDS 3. */
static inline bool apus_ctl_has_type_hash(const struct apus_wire_endpoint_record *record)
{
	return record->types.minimal.kind || record->types.complete.kind;
}

/** The limits of the graph's tables. */
enum apus_ctl_limit {
	APUS_CTL_PARTICIPANTS,
	APUS_CTL_LOCAL_ENDPOINTS,
	APUS_CTL_REMOTE_WRITERS,
	APUS_CTL_REMOTE_READERS,
	APUS_CTL_MATCHES,
	APUS_CTL_LIMITS
};

/** The number of slots of each kind, built-in ones included. Every `idx` is below its number. */
struct apus_ctl_graph_slots {
	uint32_t participants, endpoints, owns, matches;
};

/** What the graph needs to know when it is made. */
struct apus_ctl_graph_config {
	struct apus_prefix prefix; /**< our own */
	uint32_t participants;     /**< remote ones */
	uint32_t local_endpoints;  /**< without built-in ones */
	uint32_t remote_writers;
	uint32_t remote_readers;
	uint32_t record_bytes;         /**< of all that is kept of endpoint records */
	uint32_t matches;              /**< without those of built-in endpoints */
	uint32_t matches_per_endpoint; /**< where qos.max_matches is 0 */
	bool grows[APUS_CTL_LIMITS];   /**< the table follows use, and the limit is its ceiling */
	struct apus_budget *budget;    /**< pays for growth; NULL: no limit */
	/** Called before the graph uses more slots, so that tables indexed by slot can grow too.
	 *  Returns false without memory. May be NULL. */
	bool (*reserve)(void *user, const struct apus_ctl_graph_slots *slots);
	void *reserve_user;
	/** Of a secured participant, with reserve_user: false while a compatible pair lacks its keys. */
	bool (*may_match)(void *user, const struct apus_ctl_endpoint *a,
			  const struct apus_ctl_endpoint *b);
	struct apus_ctl_type_rule types;
	/** Match the endpoints of a participant, and route to an address, only after
	 *  apus_ctl_graph_prove(); false: everything counts as proved. */
	bool await_proof;
	uint64_t
		hash_seed; /**< random: keeps strangers from choosing colliding keys; no other effect */
	struct apus_ctl_locator_policy locators;
};

/** What a participant is to us. */
enum apus_ctl_role {
	APUS_CTL_PEER = 0, /**< speaks for itself */
	/** A Discovery Server of ours: tells of others, speaks SPDP with us reliably, and is reached where the
	 *  configuration says. */
	APUS_CTL_SERVER = 1,
	/** Known by the word of such a server only: no SPDP and no SEDP with it. */
	APUS_CTL_RELAYED = 2,
};

/** Where an announcement comes from, and what that makes of the participant. */
struct apus_ctl_source {
	enum apus_ctl_role role;
	struct apus_dp_addr from;   /**< family 0: unknown */
	struct apus_dp_addr server; /**< APUS_CTL_SERVER: where it is reached */
};

/** Where traffic to an endpoint goes. */
struct apus_ctl_path {
	struct apus_dp_addr unicast;         /**< resolved; family 0 = nowhere */
	struct apus_dp_addr multicast;       /**< family 0 = none */
	enum apus_ctl_locator_reason reason; /**< why `unicast` is what it is */
};

/** Kinds of endpoints that are reached alike. */
enum apus_ctl_path_of {
	APUS_CTL_PATH_BUILTIN = 0,
	APUS_CTL_PATH_WRITER,
	APUS_CTL_PATH_READER,
	APUS_CTL_PATHS
};

/** A participant. Read-only outside graph.c and discovery.c. */
struct apus_ctl_participant {
	enum apus_ctl_role role;
	struct apus_dp_addr server; /**< a server's address as configured; else family 0 */
	struct apus_wire_participant_record record; /**< with its prefix */
	uint32_t idx;                               /**< its slot, below the capacity + 1 */
	bool local;                                 /**< this participant */
	/** A server behind NAT that is met again. It may be past any challenge, and answers from `from`. */
	bool is_known_server;
	bool expired;              /**< it is being removed because its lease has ended */
	bool died;                 /**< it is being removed because its process has died */
	bool same_host;            /**< its announcements come from this host */
	bool proved;               /**< it has answered: its endpoints may match */
	struct apus_dp_addr proof; /**< the address it answered at; family 0 = none */
	struct apus_dp_addr from;  /**< where it last announced itself; family 0 = unknown */
	uint32_t endpoint_count;   /**< built-in ones not counted */
	struct apus_dp_addr
		metatraffic;        /**< where its discovery traffic goes; family 0 = nowhere */
	struct apus_dp_addr chosen; /**< by discovery, for `metatraffic`; family 0 = the nearest */
	struct apus_ctl_path paths[APUS_CTL_PATHS]; /**< of its endpoints without locators */
	uint32_t next, prev;                        /**< order of admission; free list */
	uint32_t first_endpoint; /**< its endpoints, newest first, linked by of_participant */
	/** As struct apus_unseen_time; discovery sets them. */
	int64_t unseen_first_ns, unseen_last_ns, clock_offset_ns;
};

/** How a local endpoint hangs in the data plane. Copied; everything it points to outlives the endpoint. */
struct apus_ctl_local {
	void *owner; /**< the domain's own object */
	union {
		struct apus_dp_writer_port *writer_port; /**< writers */
		struct apus_dp_reader_port *reader_port; /**< readers */
	};
	const struct apus_type *type; /**< NULL for built-in endpoints */
	struct apus_dp_board *board;  /**< its statuses are shown here; may be NULL */
	struct apus_guid sole_peer;   /**< the only endpoint that it may match; zero: any */
	uint32_t context;             /**< which worker evaluates custom filters for it */
	uint32_t match_limit;         /**< 0: as its QoS says */
	bool ignores_own;             /**< it matches no endpoint of this participant */
};

/** Why a local endpoint stands in the dirty list (bits). */
#define APUS_CTL_DIRTY_MATCHES 1u /**< matches, their addresses or filters: publish */
#define APUS_CTL_DIRTY_STATUS  2u /**< incompatible QoS, inconsistent topic */
/** Writers: nothing is new but the filters of readers that stay, which readers of this process are still there, or
 *  which readers have accepted their shared memory. The data plane can do without this for a while: see apus_ctl_publisher_turn_at(). */
#define APUS_CTL_DIRTY_FILTERS 4u
/** Readers: only the matches with the writers of apus_ctl_graph_take_changed() have changed. */
#define APUS_CTL_DIRTY_WRITERS 8u
/** A reader with fewer matches keeps no such list. */
#define APUS_CTL_PARTIAL_MIN 64u

/** What only endpoints of ours have. Read-only outside graph.c. */
struct apus_ctl_own {
	struct apus_ctl_local local;
	uint32_t idx; /**< its slot, see apus_ctl_graph_slots() */
	uint32_t match_limit;

	/* Statuses: cumulative, never fall. */
	uint64_t matched_total;       /**< arrivals (DDS total_count) */
	uint64_t transitions;         /**< arrivals and departures */
	uint32_t dead_peers;          /**< departures of participants that expired or died */
	uint32_t parted;              /**< ends of matches whose endpoints no longer fit */
	uint64_t incompatible_total;  /**< once for each version of the other endpoint */
	uint64_t inconsistent_topics; /**< same topic, other type */

	uint32_t dirty_next, dirty_prev; /**< the first also of free slots */
	uint8_t dirty;                   /**< APUS_CTL_DIRTY_… */
	bool is_held;   /**< apus_ctl_graph_hold_dirty() has found it in the dirty list */
	bool met_store; /**< it has ever matched an endpoint of `apus store` */
	bool starved;   /**< a match was refused for want of room; looked at again when one ends */
	int16_t incompatible_policy; /**< the last one, enum apus_policy */
	uint32_t warned; /**< causes of refused matches that were logged; see report.c */
	uint32_t counted_bytes;
	uint8_t *counted;          /**< see inconsistent.c */
	struct apus_guid *changed; /**< see APUS_CTL_DIRTY_WRITERS */
	uint32_t changed_count;
	uint32_t unrouted_count; /**< matches that no status counts yet; written by shm/idle.c */
};

/** An endpoint's own locators, and where they lead. */
struct apus_ctl_own_path {
	struct apus_ctl_path path;
	struct apus_wire_endpoint_locators locators;
};

/** An endpoint, ours or another's. Read-only outside graph.c. Kept small: what few have stands elsewhere. */
struct apus_ctl_endpoint {
	struct apus_guid guid;
	uint32_t idx; /**< its slot; see apus_ctl_graph_slots() */
	bool is_writer;
	bool is_local;
	bool is_builtin;     /**< has no record; reliable and transient-local */
	bool is_counted : 1; /**< some local endpoint has its bit; see inconsistent.c */
	/** See apus_ctl_graph_settle_type(), whose type the other two describe. */
	bool is_settled : 1, has_narrow_enum : 1, has_wide_text : 1;
	struct apus_ctl_own *own;                 /**< if is_local, else NULL */
	struct apus_ctl_participant *participant; /**< never NULL */
	/** Compact, and shared: without topic and locators, and the entity id of its GUID is 0. NULL: built-in.
	 *  apus_ctl_graph_record() makes it whole. */
	const struct apus_wire_endpoint_record *record;
	struct apus_ctl_own_path *own_path; /**< NULL: it announces no locators */
	apus_seq
		generation; /**< SEDP sequence number of the record; the generation of its filter */

	/* Matches: first … last of a list walked with apus_ctl_graph_next_match(). */
	uint32_t first_match, last_match;
	uint32_t match_count;

	/* Links. */
	uint32_t next, prev; /**< order of admission, local and remote apart; free list */
	uint32_t of_participant_next, of_participant_prev;
	uint32_t group;                  /**< topic and type */
	uint32_t group_next, group_prev; /**< same topic, type, kind and side */

	/* The index of its group; see candidates.c. */
	uint32_t first_entry; /**< of its entries in the rings of partitions */
	uint32_t terms_hash;  /**< of all else that decides whether it matches */
	uint64_t last_search; /**< the latest one that compared it */
	uint64_t rank;        /**< local endpoints first, then by order of admission */
};

/** SPDP is matched with Discovery Servers only, and reliable with them. */
static inline bool apus_ctl_endpoint_is_reliable(const struct apus_ctl_endpoint *endpoint)
{
	return endpoint->is_builtin || endpoint->record->qos.reliability == APUS_RELIABLE;
}

/** True for ordered access at group scope. */
static inline bool apus_ctl_endpoint_is_ordered(const struct apus_ctl_endpoint *endpoint)
{
	return !endpoint->is_builtin && endpoint->record->qos.ordered_access &&
	       endpoint->record->qos.access_scope == APUS_SCOPE_GROUP;
}

/** Where traffic to an endpoint goes. */
static inline const struct apus_ctl_path *
apus_ctl_endpoint_path(const struct apus_ctl_endpoint *endpoint)
{
	if (endpoint->own_path)
		return &endpoint->own_path->path;
	return &endpoint->participant->paths[endpoint->is_builtin  ? APUS_CTL_PATH_BUILTIN
					     : endpoint->is_writer ? APUS_CTL_PATH_WRITER
								   : APUS_CTL_PATH_READER];
}

/** A matched pair; at least one side is local. Read-only outside graph.c. */
struct apus_ctl_match {
	uint64_t id;                       /**< never 0, never used again */
	uint32_t idx;                      /**< also of free slots */
	uint32_t writer, reader;           /**< endpoint slots */
	uint32_t writer_next, writer_prev; /**< matches of the writer */
	uint32_t reader_next,
		reader_prev; /**< matches of the reader; the first also of free slots */
	bool is_noted;       /**< by apus_ctl_refilter_note_matches() */
};

/** Counters: what was refused, and why. One write each, under control's lock. */
struct apus_ctl_graph_counters {
	struct apus_counter refused_participants; /**< table full */
	struct apus_counter refused_local;        /**< table of local endpoints full */
	struct apus_counter refused_writers;      /**< table of remote writers full */
	struct apus_counter refused_readers;
	struct apus_counter refused_bytes;   /**< byte budget of records spent, or no memory */
	struct apus_counter refused_matches; /**< endpoint refused: no room for its matches */
	struct apus_counter refused_qos;     /**< contradicts itself */
	struct apus_counter refused_orphans; /**< its participant is not known */
	struct apus_counter
		unmatched_full;    /**< one match left out: an endpoint's own limit, or a refresh */
	struct apus_counter stale; /**< older than what is known; ignored */
};

/** Results of admission beside negative APUS_E…. */
enum apus_ctl_admission {
	APUS_CTL_ADMITTED = 1,  /**< new */
	APUS_CTL_CHANGED = 2,   /**< known, and something in it changed */
	APUS_CTL_UNCHANGED = 3, /**< known; nothing happened */
};

/** Creates a graph that holds only the local participant `self`. Returns 0, APUS_EINVAL or APUS_ENOMEM. */
int apus_ctl_graph_create(const struct apus_ctl_graph_config *config,
			  const struct apus_wire_participant_record *self,
			  struct apus_ctl_graph **graph_out);
/** Destroys a graph and every record in it; NULL is allowed. Ports are not touched. */
void apus_ctl_graph_destroy(struct apus_ctl_graph *graph);

/**
 * Admits or refreshes a remote participant and matches the built-in endpoints it has with ours.
 * Returns enum apus_ctl_admission, APUS_ELIMIT (full), APUS_EINVAL (our own prefix). *participant_out (may be
 * NULL) is set unless it fails. The source says whether the announcement came from this host. The participant
 * may be something else than a peer, and may become a peer or a server after having been relayed:
 * what is known of its endpoints stays until it speaks of them itself.
 */
int apus_ctl_graph_add_participant_as(struct apus_ctl_graph *graph,
				      const struct apus_wire_participant_record *record,
				      const struct apus_ctl_source *source,
				      struct apus_ctl_participant **participant_out);
/** Replaces what can be reached (interfaces changed): every address is chosen anew. */
void apus_ctl_graph_set_policy(struct apus_ctl_graph *graph,
			       const struct apus_ctl_locator_policy *policy);
/** The participant has answered at its metatraffic address: its endpoints match from now on, and traffic may
 *  go to the host of that address. Again after the address has changed. Without await_proof no effect. */
void apus_ctl_graph_prove(struct apus_ctl_graph *graph, struct apus_ctl_participant *participant);
/** Sends a participant's discovery traffic to `addr`; family 0 means its nearest address. User
 *  traffic follows after apus_ctl_graph_prove(). */
void apus_ctl_graph_choose_address(struct apus_ctl_graph *graph,
				   struct apus_ctl_participant *participant,
				   const struct apus_dp_addr *addr);
/** Replaces what is known of ourselves (locators changed); the prefix stays. */
void apus_ctl_graph_set_self(struct apus_ctl_graph *graph,
			     const struct apus_wire_participant_record *record);
/** Removes a participant, its endpoints and their matches in one pass. Returns 0 or APUS_ENOENT. */
int apus_ctl_graph_remove_participant(struct apus_ctl_graph *graph,
				      const struct apus_prefix *prefix);

/**
 * Adds one of our built-in endpoints; is_writer follows from the entity id. It is matched with the
 * counterparts of every participant that announces them. Returns 0, APUS_EINVAL, APUS_EEXIST.
 */
int apus_ctl_graph_add_builtin(struct apus_ctl_graph *graph, struct apus_eid eid,
			       const struct apus_ctl_local *local,
			       struct apus_ctl_endpoint **endpoint_out);

/**
 * Admits or refreshes an endpoint.
 *
 * local: NULL for another participant's; for ours, how it hangs in the data plane (on a refresh only
 * the record is taken). generation: SEDP sequence number, at least 1; a remote record that is not newer
 * than the known one is ignored (UNCHANGED, counted stale). On a refresh, matches that no longer fit
 * end and new ones are made as far as there is room.
 * Returns enum apus_ctl_admission, APUS_ELIMIT, APUS_EQOS (contradicts itself), APUS_ENOENT (participant
 * unknown), APUS_EIMMUTABLE (kind, topic or type differ from the known endpoint's), APUS_EINVAL (local
 * does not agree with the prefix).
 */
int apus_ctl_graph_add_endpoint(struct apus_ctl_graph *graph,
				const struct apus_wire_endpoint_record *record,
				const struct apus_ctl_local *local, apus_seq generation,
				struct apus_ctl_endpoint **endpoint_out);
/** Makes the next record of each endpoint of a remote participant count as newer, whatever its number. */
void apus_ctl_graph_restart_generations(struct apus_ctl_graph *graph,
					const struct apus_ctl_participant *participant);
/** Removes an endpoint and its matches; it leaves the dirty list too. Returns 0 or APUS_ENOENT. */
int apus_ctl_graph_remove_endpoint(struct apus_ctl_graph *graph, const struct apus_guid *guid);

/** Finds an endpoint or a participant; NULL if unknown. O(1) on average. */
struct apus_ctl_endpoint *apus_ctl_graph_endpoint(const struct apus_ctl_graph *graph,
						  const struct apus_guid *guid);
struct apus_ctl_participant *apus_ctl_graph_participant(const struct apus_ctl_graph *graph,
							const struct apus_prefix *prefix);

/** True for Apus 0.8 or later, which has the protocol extensions. */
static inline bool apus_ctl_participant_is_current(const struct apus_ctl_participant *p)
{
	return apus_wire_is_current(p->record.vendor, p->record.features);
}

/** True if the participant is known and runs Apus 0.8 or later. */
static inline bool apus_ctl_graph_is_apus(const struct apus_ctl_graph *graph,
					  const struct apus_prefix *prefix)
{
	const struct apus_ctl_participant *p = apus_ctl_graph_participant(graph, prefix);

	return p && apus_ctl_participant_is_current(p);
}
/** The endpoint in a slot that is in use. */
struct apus_ctl_endpoint *apus_ctl_graph_endpoint_at(const struct apus_ctl_graph *graph,
						     uint32_t idx);

/** Iterate in order of admission, local endpoints first: pass NULL for the first; NULL after the last.
 *  Built-in endpoints are included. Nothing may be added or removed meanwhile. */
struct apus_ctl_endpoint *apus_ctl_graph_next_endpoint(const struct apus_ctl_graph *graph,
						       const struct apus_ctl_endpoint *endpoint);
struct apus_ctl_participant *
apus_ctl_graph_next_participant(const struct apus_ctl_graph *graph,
				const struct apus_ctl_participant *participant);

/** Iterates the matches of an endpoint, oldest first. */
struct apus_ctl_match *apus_ctl_graph_next_match(const struct apus_ctl_graph *graph,
						 const struct apus_ctl_endpoint *endpoint,
						 const struct apus_ctl_match *match);
/** The match of a pair, NULL if they are not matched. */
struct apus_ctl_match *apus_ctl_graph_match(const struct apus_ctl_graph *graph,
					    const struct apus_ctl_endpoint *writer,
					    const struct apus_ctl_endpoint *reader);

/** A match begins afresh, as if it had ended and come about again, because its route has failed. Statuses do not count
 *  it. */
void apus_ctl_graph_renew_match(struct apus_ctl_graph *graph, struct apus_ctl_match *match);

/** Ends all matches of an endpoint. They stay ended for as long as `may_match` refuses them. */
void apus_ctl_graph_isolate(struct apus_ctl_graph *graph, struct apus_ctl_endpoint *endpoint);

/** Takes the next dirty local endpoint, oldest first, with what was dirty; NULL if there is none. */
struct apus_ctl_endpoint *apus_ctl_graph_take_dirty(struct apus_ctl_graph *graph,
						    uint32_t *dirty_out);
/** Makes apus_ctl_graph_take_dirty() pass over the endpoints that are dirty now. The hold ends for all of them
 *  when one is marked again or removed, so both sides of a new match are taken together. Amortised O(1). */
void apus_ctl_graph_hold_dirty(struct apus_ctl_graph *graph);
void apus_ctl_graph_release_dirty(struct apus_ctl_graph *graph);
bool apus_ctl_graph_holds_dirty(const struct apus_ctl_graph *graph);
/** Puts a local endpoint into the dirty list. */
void apus_ctl_graph_mark_dirty(struct apus_ctl_graph *graph, struct apus_ctl_endpoint *endpoint,
			       uint32_t dirty);
/** The same for a change of its match with one `other` endpoint. A reader with many matches gets
 *  APUS_CTL_DIRTY_WRITERS instead of `dirty`. */
void apus_ctl_graph_mark_match(struct apus_ctl_graph *graph, struct apus_ctl_endpoint *endpoint,
			       const struct apus_guid *other, uint32_t dirty);
/** Empties a local reader's list of changed writers, which may repeat one. The result is valid until the
 *  reader is marked again. */
const struct apus_guid *apus_ctl_graph_take_changed(struct apus_ctl_endpoint *reader);

/** Sets the one hook: called when a match ends, before it leaves the graph. For publish.c. */
void apus_ctl_graph_on_match_end(struct apus_ctl_graph *graph,
				 void (*hook)(void *user, const struct apus_ctl_match *match),
				 void *user);

/** More is known of types: matches pairs of ours that could not be judged before. */
void apus_ctl_graph_types_changed(struct apus_ctl_graph *graph);
/** Ends the matches of an endpoint whose types have turned out to differ. */
void apus_ctl_graph_end_misfits(struct apus_ctl_graph *graph, struct apus_ctl_endpoint *endpoint);

/** From now on a recorder's or store's reader matches a writer of Fast DDS only once its type is settled. */
void apus_ctl_graph_await_types(struct apus_ctl_graph *graph);
bool apus_ctl_graph_awaits_types(const struct apus_ctl_graph *graph);
/** Settles the type with which those readers convert a remote writer's samples, or that there is none. */
void apus_ctl_graph_settle_type(struct apus_ctl_graph *graph, struct apus_ctl_endpoint *writer,
				const struct apus_type *type);

/** The same for two endpoints of the graph, which are not built-in. */
int apus_ctl_graph_pair_mismatch(const struct apus_ctl_graph *graph,
				 const struct apus_ctl_endpoint *writer,
				 const struct apus_ctl_endpoint *reader,
				 const struct apus_ctl_type_rule *types);
/** Topic of an endpoint, which lives as long as the endpoint; "" of a built-in one. */
const char *apus_ctl_graph_topic(const struct apus_ctl_graph *graph,
				 const struct apus_ctl_endpoint *endpoint);
/** The record of an endpoint that is not built-in, whole but for its locators: it has none. */
void apus_ctl_graph_record(const struct apus_ctl_graph *graph,
			   const struct apus_ctl_endpoint *endpoint,
			   struct apus_wire_endpoint_record *record_out);
/** Whether that is what this record says, its locators aside. */
bool apus_ctl_graph_says(struct apus_ctl_graph *graph, const struct apus_ctl_endpoint *endpoint,
			 const struct apus_wire_endpoint_record *record);

/** What was configured to be reachable. Lives as long as the graph. */
const struct apus_ctl_locator_policy *apus_ctl_graph_policy(const struct apus_ctl_graph *graph);

/** The slots that the graph has now. */
struct apus_ctl_graph_slots apus_ctl_graph_slots(const struct apus_ctl_graph *graph);
/** About how much memory a new graph and the tables that follow its slots take. */
uint64_t apus_ctl_graph_first_bytes(const struct apus_ctl_graph_config *config);
/** The id of the latest match of a best-effort reader of this participant; 0 if there has been none. */
uint64_t apus_ctl_graph_best_effort_match(const struct apus_ctl_graph *graph);
/** The endpoints of this participant, without built-in ones. */
uint32_t apus_ctl_graph_local_count(const struct apus_ctl_graph *graph);
uint32_t apus_ctl_graph_participant_count(const struct apus_ctl_graph *graph); /**< remote ones */
/** Differs from what it was once something has gone, so that what had been refused may find room. */
uint64_t apus_ctl_graph_freed(const struct apus_ctl_graph *graph);
/** Grows whenever a store arrives or changes its announcement. */
uint64_t apus_ctl_graph_store_news(const struct apus_ctl_graph *graph);
const struct apus_ctl_graph_counters *apus_ctl_graph_counters(const struct apus_ctl_graph *graph);

/** True for a durability service. */
bool apus_ctl_participant_is_store(const struct apus_ctl_participant *participant);
/** The digits behind a store's APUS_STORE_FILE_KEY; NULL for any other participant. */
const char *apus_ctl_store_file(const struct apus_ctl_participant *participant);
/** A hash of those digits, or else of the participant. Never 0. */
uint32_t apus_ctl_store_id(const struct apus_ctl_participant *participant);
/** True for a user endpoint of Apus that has one of APUS_TRAITS_FOR_PEERS. */
bool apus_ctl_endpoint_has_trait(const struct apus_ctl_endpoint *endpoint, uint16_t trait);

/** Why a writer and a reader, in either order, do not match whatever their XTypes information says, with
 *  the remedy; else NULL. Only one has a key, their ROS type hashes differ, or Fast DDS may give an enum or a
 *  wide character another width. A lenient rule leaves only the character, and a key that the peer's vendor refuses. */
const char *apus_ctl_graph_type_conflict(const struct apus_ctl_graph *graph,
					 const struct apus_ctl_endpoint *a,
					 const struct apus_ctl_endpoint *b);

#endif
