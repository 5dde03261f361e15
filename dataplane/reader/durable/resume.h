/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A reader that resumes (<apus/resume.h>). It keeps the last sequence number that it has of each original
 * writer, and admits only what follows, from whichever feed or writer brings that first.
 *
 * While it is behind, the reader acknowledges and drops the live changes, so that no writer waits. Once a
 * feed has caught up, the live stream is still one commit ahead. The reader then refuses live changes
 * for a moment, until the feed has closed that gap.
 *
 * The control plane announces the reader's request to the stores. The reader does not announce its
 * filter, so a live writer skips no sequence number for it.
 */
#ifndef APUS_DATAPLANE_READER_RESUME_H
#define APUS_DATAPLANE_READER_RESUME_H

#include <apus/resume.h>

#include "dataplane/reader/durable/durable.h"

/** A further writer replaces the one with the oldest sample, and `since_ns` moves behind that sample. */
#define APUS_DP_RESUME_WRITERS 4096

struct apus_dp_resume_writer {
	struct apus_guid guid;
	apus_seq last;   /* the reader has had all that it will get up to here */
	int64_t time_ns; /* the latest source time among those; INT64_MIN: none */
	apus_seq wanted; /* the highest that is known to exist */
	apus_seq taken;  /* see apus_dp_resume_find_taken() */
};

/** Allocated zeroed by the control plane, which fills in the position. The reader frees it. */
struct apus_dp_resume {
	struct apus_dp_reader *reader;
	void (*announce)(void *user); /* the request has changed; runs under the worker lock */
	void *user;
	uint32_t request;
	bool is_open;      /* the request */
	bool is_announced; /* the control plane's */
	bool is_caught_up;
	bool starts_anywhere; /* what retention has removed so far is no loss */
	bool has_aged_out;
	struct apus_mono gap_since;  /* live changes are refused; 0: they are not */
	struct apus_mono hole_since; /* a feed waits for another feed; 0: none does */
	struct apus_mono needed_at;  /* when the reader last needed a store */
	struct apus_dp_timer timer;
	int64_t since_ns; /* each writer starts with its first change from this source time on */
	uint32_t count;
	struct apus_dp_resume_writer writers[APUS_DP_RESUME_WRITERS];
};

/** True if the room in the reader's history is to limit what this writer sends. */
static inline bool apus_dp_room_limits(const struct apus_dp_reader_state *s)
{
	return !s->reader->config.sink && (!s->reader->durable.resume || s->durable.is_feed);
}

/** Makes a reader resume that is not registered yet. */
void apus_dp_resume_attach(struct apus_dp_reader *r, struct apus_dp_resume *resume);
/** As apus_dp_durable_screen(). */
enum apus_dp_admit_result apus_dp_resume_screen(struct apus_dp_reader_state *s,
						const struct apus_dp_arrival *a,
						struct apus_mono now);
/** Follows the admission of such a change, and may turn its refusal into a drop. */
void apus_dp_resume_admitted(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a,
			     struct apus_mono now, struct apus_dp_admission *out);
/** Sets each writer's `taken`: the sequence number in front of its first change in the history. */
void apus_dp_resume_find_taken(struct apus_dp_resume *p);
enum apus_resume_state apus_dp_resume_state(const struct apus_dp_resume *p);

#endif
