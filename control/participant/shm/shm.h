/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Matches through shared memory, as the rest of the participant sees them: which route a match takes, and when
 * control has something to do for them. See shm/shm.c. All under the participant's lock.
 */
#ifndef APUS_CONTROL_DOMAIN_SHM_H
#define APUS_CONTROL_DOMAIN_SHM_H

#include "control/snapshot/publish.h"

struct apus_participant;
struct apus_reader;
struct apus_writer;

/** What happened to matches through shared memory. */
struct apus_ctl_shm_counters {
	struct apus_counter links;   /**< participants of this host connected to */
	struct apus_counter matches; /**< matches that took this route */
	struct apus_counter
		fallbacks; /**< matches with such a participant that go by the network, and by reason: */
	struct apus_counter by_version, by_user, by_directory, by_unreachable, by_readers,
		by_matches, by_size, by_memory, by_refused;
	struct apus_counter deaths;    /**< processes found dead */
	struct apus_counter malformed; /**< connections closed for what they said */
};

/** The state of this folder that exists even while shared memory is off. */
struct apus_ctl_shm_status {
	struct apus_ctl_shm_counters counters;
	char refusal[256]; /* why shared memory is unavailable; "": it is available */
};

/** Begins to listen, if configured. Returns 0, APUS_ENOMEM, APUS_EPERM (the directory), APUS_EIO … with a reason.
 *  With shm = auto it warns instead, returns 0 and leaves the participant without shared memory. */
int apus_ctl_domain_shm_open(struct apus_participant *p, char *why, size_t why_bytes);
/** Listens again if the socket has been removed. */
void apus_ctl_domain_shm_restore(struct apus_participant *p);
/** Follows the graph's slots. Returns false without memory. */
bool apus_ctl_domain_shm_reserve(struct apus_participant *p, uint32_t match_slots);
/** Frees everything; no worker and no endpoint is left. */
void apus_ctl_domain_shm_close(struct apus_participant *p);
/** A descriptor that becomes readable when apus_ctl_domain_shm_turn() has something to do, which includes what
 *  netwatch_fd tells; -1 if not configured. */
int apus_ctl_domain_shm_fd(const struct apus_participant *p);
/** Reads messages, gives up waiting. Returns when to call again. No turn held. */
struct apus_mono apus_ctl_domain_shm_turn(struct apus_participant *p, struct apus_mono now);
/** After everything dirty has been published: lets go of ended matches. True: call again soon. No turn held. */
bool apus_ctl_domain_shm_reclaim(struct apus_participant *p);

/** Slots a writer of such payloads is to have for readers of other processes; 0 if not configured. */
uint32_t apus_ctl_domain_shm_lent(const struct apus_participant *p, uint32_t payload_bytes);
/** A writer is about to be destroyed; its worker knows it no more. */
void apus_ctl_domain_shm_forget(struct apus_participant *p, const struct apus_writer *writer);

/** The publisher's questions; `user` is the participant. */
enum apus_ctl_route apus_ctl_domain_shm_out(void *user, const struct apus_ctl_match *match,
					    const struct apus_ctl_endpoint *writer,
					    const struct apus_ctl_endpoint *reader,
					    struct apus_dp_shm_out **out);
enum apus_ctl_route apus_ctl_domain_shm_in(void *user, const struct apus_ctl_match *match,
					   const struct apus_ctl_endpoint *writer,
					   const struct apus_ctl_endpoint *reader,
					   struct apus_dp_shm_in **in_out);
void apus_ctl_domain_shm_ended(void *user, const struct apus_ctl_match *match);

/** True if a participant of this host is linked to us and the kernel says that its process lives, running or stopped.
 *  Under lock. */
bool apus_ctl_domain_shm_lives(const struct apus_participant *p, const struct apus_prefix *prefix);
/** Whether a match takes this route. */
bool apus_ctl_domain_shm_has(const struct apus_participant *p, const struct apus_ctl_match *match);
/** True while a match waits for its first route, and is not idle. */
bool apus_ctl_domain_shm_is_pending(const struct apus_participant *p,
				    const struct apus_ctl_match *match);
/** Lets the matches of a new writer or reader (the other is NULL) begin idle. */
void apus_ctl_domain_shm_allow_idle(const struct apus_participant *p, struct apus_writer *writer,
				    struct apus_reader *reader);
/** The application asks for a writer's matches: starts the set-up of the idle ones. No turn held. */
void apus_ctl_domain_shm_show(struct apus_participant *p, struct apus_writer *w);
/** A reader whose matches may be idle has come into use. `user` is the participant. Any thread, under any lock. */
void apus_ctl_domain_shm_reader_used(void *user);
/** Why two endpoints, matched (`match`) or not, of this participant or not, do not take this route: enum
 *  apus_shm_reason. */
int apus_ctl_domain_shm_why(const struct apus_participant *p, const struct apus_ctl_match *match,
			    const struct apus_ctl_endpoint *writer,
			    const struct apus_ctl_endpoint *reader);
/** What this participant announces of it; all 0 if it is not configured. */
void apus_ctl_domain_shm_announce(const struct apus_participant *p, struct apus_wire_shm *out);

/** The state of it, for people. */
struct apus_ctl_shm_summary {
	const char *directory;    /**< NULL: not configured */
	uint32_t participants;    /**< connected to */
	uint32_t written;         /**< matches of our writers */
	uint32_t read;            /**< of our readers */
	uint64_t bytes;           /**< of memory that others can map */
	uint32_t huge, pools;     /**< of which lie on 2 MiB pages; that can be mapped */
	uint32_t huge_logs, logs; /**< likewise */
	uint32_t fallbacks[APUS_SHM_REASONS]; /**< matches that take the network now, by reason */
};
void apus_ctl_domain_shm_state(const struct apus_participant *p, struct apus_ctl_shm_summary *out);

/** The shared memory of a writer's pool, or of one end of a match. `bytes` is 0 if it has none. */
struct apus_ctl_shm_use {
	uint64_t bytes;
	uint32_t slot_bytes; /**< of a pool */
	uint32_t slots,
		slots_used; /**< of a pool; or those that a writer's reader may hold, and holds */
	uint32_t waiting;   /**< samples in the log that a writer's reader has not taken */
	int fallback; /**< why a match on this host takes the network: enum apus_shm_reason, or 0 */
};
/** These two also need the lock of the local endpoint's worker. */
void apus_ctl_shm_use_of_pool(const struct apus_participant *p, const struct apus_writer *w,
			      struct apus_ctl_shm_use *out);
void apus_ctl_shm_use_of_match(const struct apus_participant *p, const struct apus_guid *writer,
			       const struct apus_guid *reader, bool is_writer,
			       struct apus_ctl_shm_use *out);
/** The ends of matches that count against shm.matches; -1 without shared memory. */
int64_t apus_ctl_shm_count_ends(const struct apus_participant *p);

/** The setting or command that removes an enum apus_shm_reason, with a comment behind a "#". */
const char *apus_ctl_shm_remedy(int reason);

#endif
