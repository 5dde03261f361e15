/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The last samples of a match.
 *
 * A worker applies only the latest snapshot, so it could miss a short match altogether. The control thread
 * therefore publishes a new match at once, and takes the worker's lock before it publishes the end.
 *
 * Discovery and user data come through different sockets, so a writer's samples may still wait in the
 * worker's queue then. The control thread delivers those, and leaves all other samples to the worker's
 * polls (dataplane/worker/reorder.h). Likewise a participant's goodbye, which is multicast, may overtake
 * the disposals that name the last samples of its writers. The goodbye of an Apus peer therefore waits
 * until the control queue is empty. All calls need the participant's lock.
 */
#ifndef APUS_CONTROL_PARTICIPANT_DEPARTURE_H
#define APUS_CONTROL_PARTICIPANT_DEPARTURE_H

#include "base/clock.h"
#include "base/guid.h"
#include "wire/rtps/message.h"

struct apus_ctl_match;
struct apus_participant;

/** A writer that the reader last.reader loses. */
struct apus_ctl_last_word {
	struct apus_guid writer;
	struct apus_wire_tally last;
	bool is_deleted; /* `last` says how far it has written; see apus_dp_worker_note_last() */
};

#define APUS_CTL_GOODBYES_MAX 16

/** Participants that have said goodbye, and that discovery has yet to remove. */
struct apus_ctl_goodbyes {
	struct apus_prefix from[APUS_CTL_GOODBYES_MAX];
	uint32_t count;
	struct apus_mono due; /* also if the queue is not empty by then */
};

struct apus_ctl_departures {
	struct apus_ctl_last_word *words; /* those that the workers have yet to learn */
	uint32_t count, capacity;
	bool is_due;       /* a reader has lost a writer */
	bool has_arrival;  /* a reader has a new match that its writer may end at any time */
	bool has_spools;   /* a worker's spool has memory to give back */
	apus_seq own_last; /* of the local writer that is being withdrawn; else 0 */
};

/** A writer may send samples in a new match, and end it without waiting for the reader. */
void apus_ctl_departure_note_arrival(struct apus_participant *p);
/** Follows a publication. If workers that use old snapshots have deferred a new match, waits for them and
 *  returns true. The caller then publishes again, and holds no worker lock. */
bool apus_ctl_departure_hurry(struct apus_participant *p, bool is_deferred);
/** A match ends. */
void apus_ctl_departure_note_match(struct apus_participant *p, const struct apus_ctl_match *match);
/** A writer that is about to leave the graph has announced how far it has written. */
void apus_ctl_departure_note_last(void *participant, const struct apus_guid *writer,
				  const struct apus_wire_tally *last);
/** Puts off a goodbye that a participant has sent itself. Returns false if it has to be obeyed now. */
bool apus_ctl_departure_put_off(struct apus_participant *p, const struct apus_prefix *prefix,
				struct apus_mono now);
/** Obeys those goodbyes if their time has come. Needs the control worker's lock. */
void apus_ctl_departure_obey(struct apus_participant *p, bool is_queue_empty, struct apus_mono now);
/** Precedes a publication. The caller holds no worker lock. */
void apus_ctl_departure_settle(struct apus_participant *p);
/** Frees what has been noted. */
void apus_ctl_departure_clear(struct apus_ctl_departures *d);

#endif
