/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The readers that a subscriber has to visit when it lists them or ends an access. A reader is
 *
 * - *active* if it may have unread entries, or may get some by time alone;
 * - *quiet* if all its entries have been read;
 * - in neither list if it is empty.
 *
 * A reader becomes active when it tells of news, and when a sweep or a change of its matches or its
 * timing may bring some. The visit that finds no reason for that takes the reader out again.
 * All calls need the worker lock.
 */
#ifndef APUS_DATAPLANE_READER_ROSTER_H
#define APUS_DATAPLANE_READER_ROSTER_H

#include <stdint.h>

struct apus_dp_reader;
struct apus_dp_subscriber;

/** All zero is empty. Both lists are linked by group.roster_next. */
struct apus_dp_roster {
	struct apus_dp_reader *active, *quiet;
	struct apus_dp_reader *cursor; /* the active reader that is next; NULL: the first */
	uint32_t active_count;
};

/** A reader joins its subscriber, or leaves it for good. */
void apus_dp_roster_join(struct apus_dp_reader *r);
void apus_dp_roster_leave(struct apus_dp_reader *r);
/** Makes a reader active. Does nothing if it is active, or in no subscriber. */
void apus_dp_roster_activate(struct apus_dp_reader *r);
/** Makes all quiet readers active. */
void apus_dp_roster_activate_quiet(struct apus_dp_roster *roster);
/** The next active reader in round-robin order. There must be one. */
struct apus_dp_reader *apus_dp_roster_next(struct apus_dp_roster *roster);
/** Takes an active reader out if it need not be active. is_all_read: it has no unread entry. */
void apus_dp_roster_review(struct apus_dp_reader *r, bool is_all_read);
/** Asserts that no empty or quiet reader has gained an entry. */
void apus_dp_roster_check(const struct apus_dp_subscriber *subscriber);

#endif
