/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of the network sender share. send.c describes the whole. */
#ifndef APUS_DATAPLANE_WRITER_SENDER_H
#define APUS_DATAPLANE_WRITER_SENDER_H

#include "base/invariant.h"
#include "dataplane/writer/internal.h"

/** The subflow that serves a reader. If none does, its `path` is NULL. */
static inline const struct apus_dp_subflow *
apus_dp_writer_subflow_of(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	return &(apus_dp_writer_is_on_network(w, s) ? &w->routes.destinations[s->destination]
						    : &w->waiting)
			->subflow;
}

/** True if a reader has yet to answer, or to acknowledge something. */
static inline bool apus_dp_writer_lags(const struct apus_dp_writer *w,
				       const struct apus_dp_writer_state *s)
{
	return apus_dp_is_reliable(s) &&
	       (s->net.awaited || apus_dp_writer_acked_by(w, s) < w->seq.sent);
}

/** True while samples wait for a local reader, for the end of their lifespan, or for their client. */
static inline bool apus_dp_writer_needs_upkeep(const struct apus_dp_writer *w)
{
	return (w->seq.min_acked < w->seq.sent &&
		(w->expires || (w->readers.local_count && w->readers.behind_count))) ||
	       (apus_dp_writes_replies(w) && w->cache.count);
}

/** The time for a reminder within `ns`. The subflows of a writer share one wake-up where they can. */
static inline struct apus_mono apus_dp_writer_remind_at(struct apus_dp_writer *w, int64_t ns,
							struct apus_mono now)
{
	if (w->readers.match_count == 1 || w->flow.remind_at.ns - now.ns < ns / 2 ||
	    w->flow.remind_at.ns - now.ns > ns)
		w->flow.remind_at = apus_mono_add(now, ns);
	return w->flow.remind_at;
}

/** Starts a subflow's reminders, or ends their back-off. */
static inline void apus_dp_subflow_remind_soon(struct apus_dp_subflow *st, struct apus_mono now)
{
	if (APUS_LIKELY(st->remind_ns == APUS_DP_HB_FIRST_NS))
		return;
	if (!st->remind_ns || st->remind_at.ns - now.ns > APUS_DP_HB_FIRST_NS)
		st->remind_at = apus_dp_writer_remind_at(st->writer, APUS_DP_HB_FIRST_NS, now);
	st->remind_ns = APUS_DP_HB_FIRST_NS;
	apus_dp_wheel_arm_by(&st->writer->worker->wheel, &st->timer, st->remind_at);
}

/** The last number that a subflow has passed. */
static inline apus_seq apus_dp_subflow_last(const struct apus_dp_subflow *st)
{
	return st->is_behind ? st->next.seq - 1 : st->writer->seq.sent;
}

/** The last number that a reader may request. */
static inline apus_seq apus_dp_writer_told(const struct apus_dp_writer *w,
					   const struct apus_dp_writer_state *s)
{
	const struct apus_dp_subflow *st = apus_dp_writer_subflow_of(w, s);

	return st->is_behind ? apus_seq_max(st->next.seq - 1, s->cursor) : w->seq.sent;
}

/** The present time, and later than all stamps before it. */
static inline int64_t apus_dp_writer_stamp(struct apus_dp_writer *w, struct apus_mono now)
{
	return w->flow.stamp = apus_seq_max(w->flow.stamp + 1, now.ns);
}

/** The number of the first change from `seq` on; above `sent` if there is none. Its slot is
 *  APUS_SHM_NO_SLOT for the end of a set. */
static inline apus_seq apus_dp_writer_find_change(const struct apus_dp_writer *w, apus_seq seq,
						  uint32_t *slot_out)
{
	const uint32_t slot = apus_dp_cache_find_from(&w->cache, seq);
	const apus_seq found = slot == APUS_SHM_NO_SLOT
				       ? w->seq.sent + 1
				       : apus_seq_min(w->cache.entries[slot].seq, w->seq.sent + 1);
	const struct apus_dp_marker *marker =
		w->sets.marker_count ? apus_dp_writer_marker(w, seq, found - 1) : NULL;

	*slot_out = marker ? APUS_SHM_NO_SLOT : slot;
	return marker ? marker->seq : found;
}

/** True if some subflow has sent a part of this sample, and not the rest. */
static inline bool apus_dp_writer_is_sending(const struct apus_dp_writer *w, apus_seq seq)
{
	APUS_DP_EACH_SUBFLOW(d, w)
	{
		const struct apus_dp_position next = d->subflow.next;

		if (next.fragment && next.seq == seq)
			return true;
	}
	return false;
}

/** True if answers clock a subflow, which then obeys the window and the pace of its path. Readers that
 *  may answer late or never do that only on a congested path. */
static inline bool apus_dp_is_clocked(const struct apus_dp_destination *d)
{
	return d->rules == APUS_DP_RULES_REPORTS ||
	       (d->subflow.path->congestion.is_congested && d->rules != APUS_DP_RULES_NONE);
}

/** True if the way back is too narrow for a report of each hole and each repair. */
static inline bool apus_dp_spares_reports(const struct apus_dp_subflow *st)
{
	return st->path->congestion.ask_pause_ns > 3 * APUS_NS_PER_MS;
}

static inline void apus_dp_writer_count_sent(struct apus_dp_destination *d, uint32_t bytes,
					     struct apus_mono now)
{
	struct apus_dp_subflow *st = &d->subflow;

	if (st->answered_bytes == st->sent_bytes && !st->is_lacked)
		st->progress_at = now;
	st->sent_bytes += bytes;
	*(apus_dp_is_clocked(d) ? &st->path->flight_bytes : &st->released_bytes) += bytes;
	if (APUS_UNLIKELY(st->path->congestion.pace) && apus_dp_is_clocked(d))
		apus_dp_congestion_charge(&st->path->congestion, bytes, now);
}

/** Changes as one receiver sees them: those with the numbers from `first` to before `end`, at most 64. */
struct apus_dp_span {
	const uint32_t *slots; /* by number - first; APUS_SHM_NO_SLOT: the end of a set */
	apus_seq first, end;
	uint64_t wanted; /* as bits, the changes that the receiver wants and has yet to get */
};

/** The number of the next wanted change, or `end`. */
static inline apus_seq apus_dp_span_next(const struct apus_dp_span *span)
{
	return span->wanted ? span->first + __builtin_ctzll(span->wanted) : span->end;
}

/* acknack.c */

apus_dp_timer_fn apus_dp_writer_answers_fn;

/* burst.c */

/** In place of an enum apus_wire_skip: no record can stand for the GAPs, which differ between the readers. */
#define APUS_DP_NO_SKIP (-1)

/** What apus_dp_writer_put_burst() may put, and what it has put. */
struct apus_dp_portion {
	apus_seq covered; /* the receiver needs no GAP up to here; moves to the last sample */
	int skip; /* what a record says of the numbers behind `covered` that are not wanted */
	uint32_t budget_bytes, budget_samples; /* both above 0 */
	uint32_t bytes, samples;               /* out: what they take of a window */
};

/** Puts the next wanted samples of a span into BURST submessages, and clears their bits. It stops at a change
 *  that needs a submessage of its own, or a GAP in front. Returns true if it has put any. */
bool apus_dp_writer_put_burst(struct apus_dp_writer *w, const struct apus_dp_writer_target *target,
			      struct apus_dp_span *span, struct apus_dp_portion *portion);

/** A part of a journal, by index. */
struct apus_dp_notes {
	uint32_t at, end;
};

/** Puts the first `notes` of the present path's senders into BURST submessages for `target`, as far as they are plain
 *  samples of plain subflows (transmit.c). Returns the index at which it has stopped. */
uint32_t apus_dp_journal_put_plain(struct apus_dp_worker *worker,
				   const struct apus_dp_writer_target *target,
				   struct apus_dp_notes notes);

/* data.c */

/** Puts the sample or fragment at a position, and moves the position on. Further fragments may follow
 *  until `budget_bytes` are reached. Returns the bytes that they take of a window. The output may refer
 *  to the slot until it is flushed. */
uint32_t apus_dp_writer_put(struct apus_dp_writer *w, uint32_t slot, struct apus_dp_position *at,
			    const struct apus_dp_writer_target *target, uint32_t budget_bytes);

/* gap.c */

enum apus_dp_gap_kind { APUS_DP_GAP_UNSAID, APUS_DP_GAP_FILTERED, APUS_DP_GAP_GONE };
/** The numbers start … end - 1, and why they do not come. */
struct apus_dp_gap_run {
	apus_seq start, end;
	enum apus_dp_gap_kind kind;
};
/** The kind of a requested number that is rejected or not kept. */
enum apus_dp_gap_kind apus_dp_writer_gap_kind(const struct apus_dp_writer *w,
					      const struct apus_dp_writer_state *s, apus_seq seq);
/** Puts a GAP for one reader, unless the run is empty. */
void apus_dp_writer_gap(struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			const struct apus_dp_addr *to, struct apus_dp_gap_run run);
/** What the record of a BURST says in place of that GAP. */
enum apus_wire_skip apus_dp_writer_skip_for(const struct apus_dp_writer *w,
					    const struct apus_dp_writer_state *s,
					    struct apus_dp_gap_run run);
/** The same in place of apus_dp_writer_cover() in front of the subflow's next sample; or APUS_DP_NO_SKIP. */
int apus_dp_subflow_skip(const struct apus_dp_writer *w, const struct apus_dp_destination *d);
/** Puts GAPs for what a subflow has passed over, up to `last`. Best-effort readers get theirs only in
 *  front of a sample. */
void apus_dp_writer_cover(struct apus_dp_writer *w, struct apus_dp_destination *d, apus_seq last,
			  bool has_sample);

/** Moves a cursor over the repeats for one reader that begin in `slot` (../repeat.c). Others get a GAP. */
void apus_dp_writer_pass_repeats(struct apus_dp_writer *w, struct apus_dp_destination *d,
				 uint32_t slot);

/* heartbeat.c */

enum { APUS_DP_HB_ASK = 1, APUS_DP_HB_ALIVE = 2 };
/** Sends a HEARTBEAT to one reader, or to the reliable readers of a destination. With
 *  APUS_DP_HB_ASK, readers that report get a PING. */
void apus_dp_writer_heartbeat(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			      unsigned flags, struct apus_mono now);
void apus_dp_writer_heartbeat_all(struct apus_dp_writer *w, struct apus_dp_destination *d,
				  unsigned flags, struct apus_mono now);

/* due.c */

enum apus_dp_action : int64_t {
	APUS_DP_DO_SEND,     /* credit comes with time */
	APUS_DP_DO_ANNOUNCE, /* a final HEARTBEAT, which only a reader that lacks something answers */
	APUS_DP_DO_ASK,
	APUS_DP_DO_TIME_OUT, /* the answer is overdue */
	APUS_DP_DO_REMIND,   /* the readers that lag */
	APUS_DP_DO_TALLY,    /* best-effort readers learn where the subflow has paused */
};
struct apus_dp_due {
	struct apus_mono at;        /* INT64_MAX ns: nothing is due */
	enum apus_dp_action action; /* a narrower store would stall the return */
};
/** The next action of a subflow. It changes nothing. */
struct apus_dp_due apus_dp_subflow_due(const struct apus_dp_writer *w,
				       const struct apus_dp_destination *d, struct apus_mono now);
/** The earliest time for a subflow's next request, which is at least `pause_ns` after the last. */
struct apus_mono apus_dp_subflow_ask_at(const struct apus_dp_writer *w,
					const struct apus_dp_destination *d, int64_t pause_ns);
/** True if the subflow needs reminders. */
bool apus_dp_subflow_lags(const struct apus_dp_writer *w, const struct apus_dp_destination *d);
/** What APUS_DP_DO_REMIND means for one such reader. */
struct apus_dp_reminder {
	bool is_due;
	bool is_under_way;  /* another request stands in for the HEARTBEAT */
	bool has_tally;     /* of the samples that wait, in case the writer is killed */
	int64_t longest_ns; /* until the next reminder */
};
struct apus_dp_reminder apus_dp_subflow_reminder(const struct apus_dp_writer *w,
						 const struct apus_dp_destination *d,
						 const struct apus_dp_writer_state *s,
						 struct apus_mono now);

/* timer.c */

apus_dp_timer_fn apus_dp_writer_subflow_fn;
/** A write does not touch the subflows that reject its sample. This marks their tails later, in slices. */
apus_dp_timer_fn apus_dp_writer_gap_fn;

/* send.c */

/** True if a subflow has credit for `count` new changes and `bytes` of a window, and needs nothing in front of them. */
bool apus_dp_subflow_is_plain(const struct apus_dp_writer *w, const struct apus_dp_destination *d,
			      uint32_t count, uint32_t bytes, struct apus_mono now);
/** Offers any other subflow the changes of a span that ends at `sent`, and decides its way. They take at most
 *  `bytes` of a window. */
void apus_dp_subflow_offer(struct apus_dp_writer *w, struct apus_dp_destination *d,
			   struct apus_dp_span *span, uint32_t bytes, struct apus_mono now);
/** Sends the next part of that span, of which the subflow wants something. The last such part ends at `sent`. */
void apus_dp_subflow_send_run(struct apus_dp_writer *w, struct apus_dp_destination *d,
			      struct apus_dp_span *run, struct apus_mono now);
/** Follows the last run of a span: updates the subflow's state, and adds a HEARTBEAT if one is due. */
void apus_dp_subflow_end_runs(struct apus_dp_writer *w, struct apus_dp_destination *d,
			      const struct apus_dp_span *span, struct apus_mono now);
/** All three, for a span that is one run. */
void apus_dp_writer_send(struct apus_dp_writer *w, struct apus_dp_destination *d,
			 struct apus_dp_span *span, uint32_t bytes, struct apus_mono now);
/** Sets the subflow's timer for its next action. */
void apus_dp_subflow_arm(struct apus_dp_writer *w, struct apus_dp_destination *d,
			 struct apus_mono now);
/** Serves the path of a destination whose credit may have grown, and sets the subflow's timer. */
void apus_dp_writer_send_more(struct apus_dp_writer *w, struct apus_dp_destination *d,
			      struct apus_mono now);
/** Sends up to `quantum` bytes of a backlog, whatever the subflow's credit. Returns the number of steps. */
uint32_t apus_dp_writer_send_backlog(struct apus_dp_writer *w, struct apus_dp_destination *d,
				     uint32_t quantum, struct apus_mono now);
/** True while datagrams for a destination wait for a full socket. */
bool apus_dp_writer_is_backlogged(const struct apus_dp_writer *w,
				  const struct apus_dp_destination *d);
/** True if congestion, a rate limit or a full socket sets the pace of a subflow. */
bool apus_dp_subflow_is_throttled(const struct apus_dp_writer *w,
				  const struct apus_dp_destination *d, struct apus_mono now);
/** True if an answer or a timer will move a subflow's backlog. That is not so for a full reader of a KEEP_LAST
 *  writer, nor after two round trips and `patience_ns` without progress. */
bool apus_dp_subflow_will_move(const struct apus_dp_writer *w, const struct apus_dp_destination *d,
			       int64_t patience_ns);
/** The bytes of one quantum. */
uint32_t apus_dp_writer_quantum(const struct apus_dp_writer *w,
				const struct apus_dp_destination *d);
/** Counts sent bytes against the writer's rate limit, which is set. */
void apus_dp_writer_charge_rate(struct apus_dp_writer *w, struct apus_dp_subflow *st,
				uint32_t bytes, struct apus_mono now);
/** Keeps what waits for best-effort readers in the history, as if it were unacknowledged. */
void apus_dp_writer_keep_unsent(struct apus_dp_writer *w, const struct apus_dp_destination *d);
apus_dp_timer_fn apus_dp_writer_path_fn;

/* subflow.c */

/** Takes the subflows out of their paths and timers, so that states and destinations can move. The writer
 *  has no destination on the network afterwards. */
void apus_dp_writer_pause_subflows(struct apus_dp_writer *w);
/** Gives each new destination its subflow. */
void apus_dp_writer_resume_subflows(struct apus_dp_writer *w);
/** Brings a subflow in line with what its readers have said. Only `speaker` has said more; NULL: any may have. */
void apus_dp_writer_follow_readers(const struct apus_dp_writer *w, struct apus_dp_destination *d,
				   const struct apus_dp_writer_state *speaker);
/** The same after an answer, which also goes to the path. This call completes the feedback. */
void apus_dp_writer_feed_back(const struct apus_dp_writer *w, struct apus_dp_destination *d,
			      const struct apus_dp_writer_state *speaker,
			      struct apus_dp_feedback *f, struct apus_mono now);

/* reach.c */

#define APUS_DP_REACH_ROUND_NS (200 * APUS_NS_PER_MS)
apus_dp_timer_fn apus_dp_writer_reach_fn;
/** Follows each write while the test for a flood exposes its suspect. */
void apus_dp_writer_follow_group(struct apus_dp_writer *w, struct apus_mono now);

/** Has the writer's groups probed within one round from `now`. */
static inline void apus_dp_writer_check_reach(struct apus_dp_writer *w, struct apus_mono now)
{
	apus_dp_wheel_arm_by(&w->worker->wheel, &w->timers.reach,
			     apus_mono_add(now, APUS_DP_REACH_ROUND_NS));
}

#define APUS_DP_GROUP_WAIT_NS (10 * APUS_NS_PER_MS)

/** A group's subflow has a backlog. If that lasts, the writer looks for a member that causes it. */
static inline void apus_dp_writer_group_waits(struct apus_dp_writer *w, struct apus_mono now)
{
	if (w->reach.waited_at.ns || w->cache.limits.depth)
		return;
	w->reach.waited_at = now;
	apus_dp_wheel_arm_by(&w->worker->wheel, &w->timers.reach,
			     apus_mono_add(now, APUS_DP_GROUP_WAIT_NS));
}

/** Notes a report on `bytes`. */
static inline void apus_dp_meter_add(struct apus_dp_meter *m, int64_t bytes,
				     const struct apus_dp_feedback *f, struct apus_mono now)
{
	const int64_t ns = now.ns - f->asked_at.ns;

	m->bytes += bytes;
	m->lost_bytes += f->lost_bytes;
	if (!f->is_prompt)
		return;
	m->base_ns = m->base_ns ? apus_seq_min(m->base_ns, ns) : ns;
	m->rtt_ns = apus_seq_min(ns, apus_seq_max(m->rtt_ns + (ns - m->rtt_ns) / 4, m->base_ns));
}

/* reports.c and standard.c */

/** These take the ACKNACK of a served reader. They return false if it requests nothing. */
bool apus_dp_reports_acknack(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			     const struct apus_wire_acknack *acknack, struct apus_mono now);
bool apus_dp_standard_acknack(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			      const struct apus_wire_acknack *acknack, struct apus_mono now);
void apus_dp_standard_nack_frag(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
				const struct apus_wire_nack_frag *nack, struct apus_mono now);

#endif
