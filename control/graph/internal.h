/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the parts of the graph share: graph.c (tables, participants, removal), graph/admit.c (admission
 * and refresh of endpoints), graph/candidates.c (which pairs to compare) and graph/match.c (who fits whom,
 * and the matches themselves).
 */
#ifndef APUS_CONTROL_GRAPH_INTERNAL_H
#define APUS_CONTROL_GRAPH_INTERNAL_H

#include "control/graph/graph.h"
#include "control/graph/hashtable.h"
#include "control/graph/slots.h"

/** Built-in endpoints of one participant. */
#define BUILTIN_COUNT       20
#define PLAIN_BUILTIN_COUNT 12 /* without DDS Security */

/** All endpoints of one topic and type; members in four lists, [is_writer][is_local]. See candidates.c. */
struct apus_ctl_group {
	char *topic;
	uint32_t topic_bits; /* of the hash of the topic */
	union {
		uint32_t count; /* members */
		uint32_t next_free;
	};
	uint32_t first[2][2], last[2][2];
};

/** What endpoints of one participant say alike: a compact record without topic. */
struct apus_ctl_shared {
	uint32_t refs;
	uint32_t idx;  /* its slot */
	uint32_t bits; /* of the hash of the record */
	struct apus_wire_endpoint_record record;
};

/** A slot of the table of those. */
union apus_ctl_shared_slot {
	struct apus_ctl_shared *at;
	uint32_t next_free;
};

/** What is kept of a record. */
struct apus_ctl_kept {
	const struct apus_wire_endpoint_record *record; /* in a struct apus_ctl_shared */
	struct apus_ctl_own_path *own_path;
};

/** What is to be kept of a record, found out before anything is written. */
struct apus_ctl_keeping {
	struct apus_ctl_shared *known; /* of g->compact; NULL: nobody says the same yet */
	uint32_t bits;
	size_t bytes; /* that it adds to the budget, but for the topic */
};

/** Free slots of an array: those given back, last first, then those never used, which are not touched
 *  before that. */
struct apus_ctl_free {
	uint32_t first;  /* given back; linked through the slots */
	uint32_t unused; /* lowest slot never used */
};

/** Where the group of a topic and type is, or belongs. */
struct apus_ctl_group_place {
	uint32_t idx; /* APUS_CTL_NONE: there is none yet */
	uint32_t topic_bits;
};

/** An endpoint's place in the ring of one partition. See candidates.c. */
struct apus_ctl_ring_entry {
	uint32_t endpoint;
	uint32_t hash; /* of the name */
	uint32_t next, prev;
	uint32_t sibling; /* the endpoint's next entry, or the next free one */
};

/** What a candidate came to, between counting and committing. */
struct apus_ctl_verdict {
	uint32_t idx;
	int policy; /* APUS_POLICY_NONE: match it */
};

struct apus_ctl_graph {
	struct apus_ctl_graph_config config;
	struct apus_ctl_graph_counters counters;

	uint32_t room[APUS_CTL_LIMITS]; /* room.c */
	uint64_t charged_bytes;
	uint32_t shared_capacity, group_capacity, verdict_capacity, entry_capacity;

	struct apus_ctl_slots participants; /* [0] is ourselves */
	uint32_t participant_count;         /* remote ones */
	struct apus_ctl_free participant_free;
	uint32_t participant_first, participant_last;
	struct apus_ctl_table participant_table;
	uint64_t store_news;
	bool has_refused_store;

	struct apus_ctl_slots endpoints;
	struct apus_ctl_free endpoint_free;
	struct apus_ctl_slots owns;
	struct apus_ctl_free own_free;
	uint32_t first[2], last[2];      /* [is_local] in order of admission */
	uint32_t user_count[2][2];       /* [is_local][is_writer], without built-in ones */
	uint32_t builtin[BUILTIN_COUNT]; /* our own, APUS_CTL_NONE where not added */
	struct apus_ctl_table endpoint_table;
	union apus_ctl_shared_slot *shared;
	struct apus_ctl_free shared_free;
	struct apus_ctl_table shared_table;
	struct apus_wire_endpoint_record *compact; /* scratch */
	uint64_t record_bytes;

	struct apus_ctl_group *groups;
	struct apus_ctl_free group_free;
	struct apus_ctl_table group_table;
	uint64_t admissions;

	struct apus_ctl_table index_table; /* candidates.c */
	struct apus_ctl_ring_entry *entries;
	struct apus_ctl_free entry_free;
	uint32_t extra_entry_count, extra_entry_room; /* beyond one for each endpoint */
	uint64_t searches;

	struct apus_ctl_match *matches;
	uint32_t match_capacity; /* built-in ones included */
	struct apus_ctl_free match_free;
	uint32_t match_count; /* without built-in ones */
	uint64_t match_last_id;
	uint64_t best_effort_last_id; /* of the latest match of a best-effort reader of ours */
	struct apus_ctl_table match_table;
	uint64_t freed;   /* grows with every end of a match or an endpoint */
	bool match_ended; /* since the last refill */
	bool awaits_types;
	uint32_t starved_count;

	uint32_t dirty_first, dirty_last;
	uint32_t
		held_last; /* the dirty list is held up to this endpoint; APUS_CTL_NONE: not at all */
	struct apus_ctl_verdict *verdicts; /* scratch, one per endpoint */

	void (*match_end)(void *user, const struct apus_ctl_match *match);
	void *match_end_user;
	struct apus_ctl_graph_observer *observers;
};

/** What a shared record takes of the budget. */
static inline size_t apus_ctl_graph_shared_bytes(const struct apus_wire_endpoint_record *compact)
{
	return offsetof(struct apus_ctl_shared, record) + apus_wire_endpoint_record_bytes(compact);
}

static inline struct apus_ctl_endpoint *endpoint_at(const struct apus_ctl_graph *g, uint32_t idx)
{
	return apus_ctl_slots_at(&g->endpoints, idx, sizeof(struct apus_ctl_endpoint));
}

static inline struct apus_ctl_participant *participant_at(const struct apus_ctl_graph *g,
							  uint32_t idx)
{
	return apus_ctl_slots_at(&g->participants, idx, sizeof(struct apus_ctl_participant));
}

static inline struct apus_ctl_own *own_at(const struct apus_ctl_graph *g, uint32_t idx)
{
	return apus_ctl_slots_at(&g->owns, idx, sizeof(struct apus_ctl_own));
}

/* ---- graph/room.c ---- */

/** Whether there is room, or why not. */
enum apus_ctl_room {
	APUS_CTL_HAS_ROOM,
	APUS_CTL_AT_LIMIT,
	APUS_CTL_AT_BUDGET,
	APUS_CTL_NO_MEMORY,
	APUS_CTL_UNVALIDATED, /**< too many participants have not validated their address */
};

/** Allocates the tables of a zeroed graph that has its config. Returns false without memory. */
bool apus_ctl_graph_open_tables(struct apus_ctl_graph *g);
/** Frees the tables, also after a failure to open them. */
void apus_ctl_graph_close_tables(struct apus_ctl_graph *g);
/** Makes the tables hold `count` of a kind. Matches, groups and verdicts may move. */
enum apus_ctl_room apus_ctl_graph_make_room(struct apus_ctl_graph *g, enum apus_ctl_limit which,
					    uint32_t count, bool is_for_peer);
/** Makes room for `count` ring entries beyond one for each endpoint. The entries may move. */
enum apus_ctl_room apus_ctl_graph_make_entry_room(struct apus_ctl_graph *g, uint32_t count,
						  bool is_for_peer);
uint32_t apus_ctl_graph_limit(const struct apus_ctl_graph *g, enum apus_ctl_limit which);

/* ---- graph/candidates.c ---- */

/** Enters an endpoint with its record and group into the group's list and index. Room is certain. */
void apus_ctl_graph_index(struct apus_ctl_graph *g, struct apus_ctl_endpoint *endpoint);
/** Undoes that. The endpoint may have another record by now. */
void apus_ctl_graph_unindex(struct apus_ctl_graph *g, struct apus_ctl_endpoint *endpoint);
/** Compares a record with its candidates, into g->verdicts in order of rank; returns their number. With `self`, pairs already
 *  matched are left out. is_local: the record is of a local endpoint. */
uint32_t apus_ctl_graph_judge(struct apus_ctl_graph *g, uint32_t group,
			      const struct apus_wire_endpoint_record *record, bool is_local,
			      const struct apus_ctl_endpoint *self);

/* ---- graph/match.c ---- */

/** Number of matches the verdicts would make for an endpoint with room for `room` of them. */
uint32_t apus_ctl_graph_wanted(const struct apus_ctl_graph *g, uint32_t verdict_count,
			       uint32_t room);
/** Tells an endpoint, if it is local, of the policy at which it failed with another, if that is one of QoS. */
void apus_ctl_graph_tell_incompatible(struct apus_ctl_graph *g, struct apus_ctl_endpoint *endpoint,
				      const struct apus_ctl_endpoint *other, int policy);
/** Tells the local counterparts with which an endpoint failed at a QoS policy (DDS 1.4 §2.2.4.1), and the endpoint
 *  of them if it is new. A later version of its record is news to the counterparts only. */
void apus_ctl_graph_count_incompatible(struct apus_ctl_graph *g, struct apus_ctl_endpoint *endpoint,
				       uint32_t verdict_count, bool is_new);
/** Makes the matches the verdicts ask for, as far as there is room, and counts the others. */
void apus_ctl_graph_apply(struct apus_ctl_graph *g, struct apus_ctl_endpoint *endpoint,
			  uint32_t verdict_count);
/** Ends the matches of an endpoint for which `end` says so; NULL: all. leaves: it is about to leave the graph. */
void apus_ctl_graph_unmatch(struct apus_ctl_graph *g, struct apus_ctl_endpoint *endpoint,
			    bool (*end)(const struct apus_ctl_graph *g,
					const struct apus_ctl_match *match),
			    bool leaves);
/** Puts all local counterparts of an endpoint into the dirty list, and itself if it is local. */
void apus_ctl_graph_touch(struct apus_ctl_graph *g, struct apus_ctl_endpoint *endpoint);
/** The same, but what those it is matched with are marked for is `dirty`. */
void apus_ctl_graph_touch_as(struct apus_ctl_graph *g, struct apus_ctl_endpoint *endpoint,
			     uint32_t dirty);
/** Gives room that has become free to local endpoints that went without. At the end of public calls. */
void apus_ctl_graph_refill(struct apus_ctl_graph *g);
/** Matches two built-in endpoints unless they are. Room is certain. */
void apus_ctl_graph_match_builtin(struct apus_ctl_graph *g, struct apus_ctl_endpoint *ours,
				  struct apus_ctl_endpoint *theirs);

/* ---- graph/report.c ---- */

#define APUS_CTL_CAUSE_BYTES 160

/** Writes why apus_ctl_graph_make_room() has failed, with the remedy. Returns `out`. */
const char *apus_ctl_graph_cause(const struct apus_ctl_graph *g, enum apus_ctl_limit which,
				 enum apus_ctl_room room, char out[APUS_CTL_CAUSE_BYTES]);
/** Counts and reports an endpoint that a limit refuses. Returns APUS_ELIMIT. */
int apus_ctl_graph_refuse(struct apus_counter *counter,
			  const struct apus_wire_endpoint_record *record, bool is_local,
			  const char *cause);
/** These warn once that `e` does not match another endpoint: for a limit of `e` or of the graph, for
 *  a policy, for the name of its type. They do nothing if `e` is remote. */
void apus_ctl_graph_warn_full(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e,
			      const struct apus_ctl_endpoint *other, enum apus_ctl_room room);
void apus_ctl_graph_warn_mismatch(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e,
				  const struct apus_ctl_endpoint *other, int policy);
void apus_ctl_graph_warn_type_name(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e,
				   const struct apus_wire_endpoint_record *other);

/* ---- graph/inconsistent.c ---- */

/** True while a pair waits for apus_ctl_graph_settle_type(). */
bool apus_ctl_graph_is_unsettled(const struct apus_ctl_graph *graph,
				 const struct apus_ctl_endpoint *a,
				 const struct apus_ctl_endpoint *b);

/** In these two `e` is local, and `other` is a counterpart with the same type name. */
bool apus_ctl_graph_has_counted(const struct apus_ctl_endpoint *e,
				const struct apus_ctl_endpoint *other);
void apus_ctl_graph_count_inconsistent(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e,
				       const struct apus_ctl_endpoint *other);
/** `e` is about to leave its group. */
void apus_ctl_graph_forget_counted(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e);
void apus_ctl_graph_free_counted(struct apus_ctl_own *own);

/* ---- graph/keep.c ---- */

/** What keeping a record comes to. The compact form is in g->compact until the next call. */
struct apus_ctl_keeping apus_ctl_graph_look(struct apus_ctl_graph *g,
					    const struct apus_wire_endpoint_record *record);
/** Keeps it; false without memory, with nothing changed. keeping: of this record, just looked up. */
bool apus_ctl_graph_keep(struct apus_ctl_graph *g, const struct apus_wire_endpoint_record *record,
			 const struct apus_ctl_keeping *keeping, struct apus_ctl_kept *kept_out);
/** Gives back what is kept, if anything. */
void apus_ctl_graph_let_go(struct apus_ctl_graph *g, const struct apus_ctl_kept *kept);
/** Bytes that come back when something else is kept instead. */
size_t apus_ctl_graph_replaced_bytes(const struct apus_ctl_kept *kept,
				     const struct apus_ctl_keeping *by);
/** What an endpoint keeps. */
static inline struct apus_ctl_kept apus_ctl_graph_kept(const struct apus_ctl_endpoint *e)
{
	return (struct apus_ctl_kept){e->record, e->own_path};
}

/* ---- graph.c ---- */

/** The bits of a record's topic that the table of groups works with. */
uint32_t apus_ctl_graph_topic_bits(const struct apus_ctl_graph *g,
				   const struct apus_wire_endpoint_record *record);
/** Finds the group of a topic and type. */
struct apus_ctl_group_place apus_ctl_graph_group(const struct apus_ctl_graph *g,
						 const struct apus_wire_endpoint_record *record,
						 uint32_t topic_bits);
/** Counts how many endpoints, local and remote, use the topic with another type, and tells the local ones of
 *  them. `self`: the endpoint of the record if it is local, else NULL. Returns the number if it is ours. */
uint32_t apus_ctl_graph_inconsistent(struct apus_ctl_graph *g,
				     const struct apus_wire_endpoint_record *record,
				     struct apus_ctl_group_place own,
				     struct apus_ctl_endpoint *self);
/** Takes a slot and links it everywhere but into a group. The slot is certain to be there. */
struct apus_ctl_endpoint *apus_ctl_graph_link(struct apus_ctl_graph *g,
					      const struct apus_guid *guid,
					      struct apus_ctl_participant *participant,
					      bool is_writer, bool is_builtin);
/** Links an endpoint with its record into its group, which is made with `topic` if there is none. */
void apus_ctl_graph_link_group(struct apus_ctl_graph *g, struct apus_ctl_endpoint *endpoint,
			       struct apus_ctl_group_place place, char *topic);
/** Resolves the addresses of an endpoint with locators of its own anew; true if they changed. */
bool apus_ctl_graph_resolve(const struct apus_ctl_graph *g, struct apus_ctl_endpoint *endpoint);
/** True if a participant of this name is a store. */
bool apus_ctl_is_store_name(const char *name);

/** The policy at which a pair of endpoints of one topic fails, or APUS_POLICY_NONE. A local writer counts with
 *  the representation that it offers to this reader. */
int apus_ctl_graph_peer_mismatch(const struct apus_ctl_graph *g,
				 const struct apus_wire_endpoint_record *writer,
				 const struct apus_wire_endpoint_record *reader,
				 const struct apus_ctl_type_rule *types);

/** The part of apus_ctl_graph_type_conflict() that concerns keys. */
const char *apus_ctl_graph_key_mismatch(const struct apus_ctl_graph *graph,
					const struct apus_guid *a, const struct apus_guid *b);

#endif
