/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The samples that a reader loses on their way. loss.c decides what counts. A ring, a writer of the same
 * worker and a store each report an exact count. On the network, the count comes from the window and
 * from the tallies of an Apus writer (writer/send/tally.c).
 *
 * The window counts every number that it gives up, also if a filter would have rejected the sample.
 * Once a match has a filter, that count is held back. When all numbers below a tally's end are
 * settled, the tally is *reached*, and the reader has lost what has passed since the tally before it,
 * less what has arrived. The window's count stands in where one of the two tallies is missing.
 *
 * Without a filter the window counts, and tallies tell it where the samples begin and end.
 *
 * All calls need the worker lock.
 */
#ifndef APUS_DATAPLANE_READER_LOSS_H
#define APUS_DATAPLANE_READER_LOSS_H

#include "base/clock.h"
#include "base/guid.h"

struct apus_dp_ended_match;
struct apus_dp_reader;
struct apus_dp_reader_state;
struct apus_dp_worker;
struct apus_wire_tally;

struct apus_dp_tally {
	apus_seq end;         /* 0: there is no tally */
	int64_t passed;       /* negative: not known */
	apus_seq agreed_from; /* from here to `end` both sides have applied the same filter */
};

struct apus_dp_tallies {
	bool is_used;    /* the window's count is held back */
	bool is_regular; /* the writer has applied a filter, so tallies come until the match ends */
	bool is_shared;  /* samples come that are addressed to several readers */
	struct apus_dp_tally reached;
	struct apus_dp_tally next;   /* the lowest that is not reached */
	struct apus_dp_tally latest; /* follows `next`; those in between are not needed */
	int64_t arrived; /* since `reached`, of the changes that the writer has counted */
	apus_seq
		filter_from; /* the reader's present filter was applied to the sequence numbers from here on */
	apus_seq announced_end;   /* the reader wants every number below this one; 0: not known */
	struct apus_mono matched; /* when the match began; 0 once a tally has come */
};

/** Counts samples of a writer that the application will never get. */
void apus_dp_reader_lose(struct apus_dp_reader_state *s, uint64_t count);

/** A snapshot says whether the reader has a filter that the writer sends tallies for. This also decides
 *  whether the writer's GAPs mean losses. */
void apus_dp_tally_expect(struct apus_dp_reader_state *s, bool is_expected, bool has_history);
/** The reader's filter has changed. */
void apus_dp_tally_refilter(struct apus_dp_reader_state *s);
/** Handles a TALLY. */
void apus_dp_reader_tally(struct apus_dp_reader_state *s, const struct apus_wire_tally *tally,
			  struct apus_mono now);
/** Counts the losses below `end`, where all numbers are settled. */
void apus_dp_tally_reach(struct apus_dp_reader_state *s, apus_seq end);
/** True if the window has given up numbers that no reached tally covers, so that the reader asks. */
bool apus_dp_tally_is_missing(const struct apus_dp_reader_state *s);

/** Gives a reader of a worker the last tally of a writer that has been deleted. A tally that names no
 *  reader has only its end, and is for all readers without a filter. */
void apus_dp_worker_note_last(struct apus_dp_worker *worker, const struct apus_guid *writer,
			      const struct apus_wire_tally *last, struct apus_mono now);
/** Counts the samples that are known to have been written, and that the ending match still lacks. Says where
 *  the match and its count end. */
void apus_dp_reader_count_outstanding(struct apus_dp_reader_state *s,
				      struct apus_dp_ended_match *out);

#endif
