/* SPDX-License-Identifier: Apache-2.0 */
/*
 * All that the control plane's durability module (control/participant/durability) knows of the engine.
 * Each call takes the lock of the endpoint's worker, and passes only plain values. Any thread.
 */
#ifndef APUS_DATAPLANE_API_DURABLE_H
#define APUS_DATAPLANE_API_DURABLE_H

#include <apus/resume.h>
#include <apus/store.h>

#include "dataplane/api/entity.h"
#include "dataplane/writer/stored.h"

/* ---- writers ---- */

/** The samples that one call of apus_writer_wait_stored() waits for. */
struct apus_dp_unconfirmed {
	apus_seq last;
	uint32_t largest_bytes;
};

/** How many stores must confirm a sample; 0 if the writer is best effort or below TRANSIENT. */
uint32_t apus_dp_durable_quorum(const struct apus_writer *w);
/** Sends what waits in a batch, and requests acknowledgements. */
struct apus_dp_unconfirmed apus_dp_durable_flush(struct apus_writer *w);
/** The stores have answered for those samples. Returns false, once, if the writer has dropped one before. */
bool apus_dp_durable_confirm(struct apus_writer *w, struct apus_dp_unconfirmed samples);
/** That store has another sample under a number of the writer's stream. */
void apus_dp_durable_note_conflict(struct apus_writer *w, uint32_t store_id);
/** True if such conflicts leave the writer too few stores. */
bool apus_dp_durable_is_refused(struct apus_writer *w);
/** True if a reader is matched, and has acknowledged all up to `seq`. */
bool apus_dp_durable_is_acked(struct apus_writer *w, const struct apus_guid *reader, apus_seq seq);
/** The same, with a HEARTBEAT if it has not. A negative `*seq` becomes the last sample sent. */
bool apus_dp_durable_has_delivered(struct apus_writer *w, const struct apus_guid *reader,
				   apus_seq *seq);
/** The highest number that only the stores have, or 0 if the history was whole when the reader matched. */
apus_seq apus_dp_durable_shed(struct apus_writer *w, const struct apus_guid *reader);
/** Raises the next number of a stream to `number`. Returns what it was. */
int64_t apus_dp_durable_skip_to(struct apus_writer *w, int64_t number);

/* ---- positions ---- */

/** The start of a reader that resumes, which needs no lock. NULL without memory. */
struct apus_dp_resume *apus_dp_start_create(int64_t since_ns);
void apus_dp_start_destroy(struct apus_dp_resume *start);
/** Adds changes that the reader has had. Returns false if they are invalid, or do not fit. */
bool apus_dp_start_add(struct apus_dp_resume *start, const struct apus_feed_range *range);
/** The reader is to get only what so many stores have; 0: live samples too. Returns false without memory. */
bool apus_dp_start_confirm(struct apus_dp_resume *start, uint32_t stores);
/** The reader is to get only these numbers of one stream; see struct apus_stream_range. */
void apus_dp_start_limit(struct apus_dp_resume *start, const struct apus_guid *stream,
			 apus_seq first, apus_seq last);
/** Gives the first request. */
void apus_dp_start_request(const struct apus_dp_resume *start, struct apus_feed_request *out);

/** Gets a position under the worker lock: its time, the ranges that begin at 1, and then the others. */
struct apus_dp_position_visitor {
	void (*begin)(void *user, int64_t since_ns);
	void (*add)(void *user, const struct apus_feed_range *taken);
	void *user;
};
/** The time stands for the origins with the oldest samples, if there are more than `origins_max`. */
void apus_dp_durable_position(struct apus_reader *r, size_t origins_max,
			      const struct apus_dp_position_visitor *v);
/** An enum apus_resume_state, or APUS_ELOST with the oldest change that is left of the origin concerned. */
int apus_dp_durable_resume_state(struct apus_reader *r,
				 struct apus_sample_identity *first_left_out);

/* ---- readers ---- */

struct apus_dp_durable_options {
	void (*on_news)(void *user); /* runs under the worker lock */
	void *user;
	struct apus_dp_resume *start; /* the reader takes it over; NULL: it does not resume */
	bool is_recorder, has_group_data;
	bool watches; /* it has a watch list, and is no last-value reader */
};
/** For a new reader, which its worker does not know yet. */
void apus_dp_durable_set_up(struct apus_reader *r, const struct apus_dp_durable_options *options);
/** True if the reader holds a new key back until the stronger writers have sent their values. */
bool apus_dp_durable_awaits_owner(const struct apus_reader *r);

/** What a reader wants the control plane to do. */
struct apus_dp_durable_news {
	bool has_request;
	bool needs_answers; /* from its writers and stores, about their histories */
	struct apus_sample_identity conflict; /* a writer and a number to tell it of; seq 0: none */
	struct apus_feed_request request;
};
void apus_dp_durable_take_news(struct apus_reader *r, struct apus_dp_durable_news *out);
/** The request could not be announced, so the next news has it again. */
void apus_dp_durable_keep_request(struct apus_reader *r);

#define APUS_DP_RECEIVED_PAGE  256
#define APUS_DP_RECEIVED_PAGES 16384
/** Gives one page of what the reader has, and returns the number of its ranges. */
uint32_t apus_dp_durable_received(struct apus_reader *r, uint32_t page,
				  struct apus_feed_range out[APUS_DP_RECEIVED_PAGE],
				  bool *is_last_out);

/** How far a reader has got with the history of one writer or store. */
struct apus_dp_history_source {
	struct apus_guid guid;
	int64_t end;   /* from its latest answer or its first HEARTBEAT; -1: not known */
	apus_seq shed; /* a writer's apus_dp_durable_shed(), from its latest answer */
	bool is_done;
};
/** Updates that for a writer, by its HEARTBEAT unless it `answers`. Returns false until it is matched. */
bool apus_dp_durable_survey(struct apus_reader *r, struct apus_dp_history_source *writer,
			    bool answers);

/** What the control plane has found out about all sources of a reader. */
struct apus_dp_history_survey {
	bool is_pending, awaits_store; /* any source, or a store, has yet to answer */
	bool knows_store, has_store;   /* a store runs, and one has served the topic */
	bool was_complete, has_news;
};
/** Releases the changes that have waited for those answers. Returns true if the reader has the history. */
bool apus_dp_durable_conclude(struct apus_reader *r, const struct apus_dp_history_survey *survey,
			      struct apus_mono now);
/** Raises the HISTORICAL_DATA status, and returns its total. */
uint32_t apus_dp_durable_complete(struct apus_reader *r);
/** The watch list has grown, so each live writer owes values again. */
void apus_dp_durable_expect_values(struct apus_reader *r);

/* ---- the readers of a store; see <apus/store.h> ---- */

void apus_dp_durable_mark(struct apus_reader *r);
void apus_dp_durable_unmark(struct apus_reader *r, const struct apus_guid *writer);
void apus_dp_durable_acknowledge(struct apus_reader *r);
void apus_dp_durable_reject(struct apus_reader *r, const struct apus_guid *writer);
int64_t apus_dp_durable_lease_left(struct apus_reader *r, const struct apus_guid *writer);

#endif
