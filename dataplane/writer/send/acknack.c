/* SPDX-License-Identifier: Apache-2.0 */
/* A writer receives ACKNACKs and NACK_FRAGs (RTPS 2.5 §8.4.9.2), and validates their readers. */
#include "dataplane/writer/replies.h"
#include "dataplane/writer/send/sender.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

/* An acknowledgement count that ran backwards is believed again after this silence: its sender restarted
 * its counter, or the high count was forged. */
#define COUNT_FORGET_NS (APUS_NS_PER_SEC / 2)
/* New routes cost about 70 ns for each match. With so many matches, the readers that answer within this time for
 * each match share that cost. */
#define SHARED_ROUTING_MATCHES 256
#define SHARED_ROUTING_NS      1000

/* It does not depend on the match, because a reader that outlives its match remembers the number. */
apus_seq apus_dp_writer_challenge(const struct apus_dp_writer *w,
				  const struct apus_dp_writer_state *s)
{
	const struct {
		struct apus_guid reader;
		struct apus_dp_addr addr;
	} key = {s->guid, s->net.addr};
	const uint64_t hash = XXH3_64bits_withSeed(&key, sizeof(key), w->config.proof_secret);

	return (apus_seq)(2 + hash % ((UINT64_C(1) << w->config.proof_bits) - 4));
}

bool apus_dp_writer_has_proof(struct apus_dp_writer *writer, const struct apus_guid *reader)
{
	const struct apus_dp_writer_state *s = apus_dp_writer_find_state(writer, reader);

	return writer->config.proof_secret && s && apus_dp_is_reliable(s) && !s->net.awaited;
}

/* Validates a request that names `seq`. The last one had `last_count`, and was served at `heard` (0: never). */
static bool is_fresh(struct apus_dp_writer *w, apus_seq seq, uint32_t count, uint32_t last_count,
		     struct apus_mono heard, struct apus_mono now)
{
	const bool is_stale = heard.ns && !apus_wire_count_newer(count, last_count) &&
			      now.ns - heard.ns < COUNT_FORGET_NS;

	if (!is_stale && seq <= w->seq.last)
		return true;
	apus_counter_add(is_stale ? &w->counters.acknacks_stale : &w->counters.acknacks_forged, 1);
	return false;
}

/* True if `base` is neither a challenge nor a written sequence number, so the peer is guessing.
 * The valid numbers are a wide target, so the peer gets no second attempt. */
static bool is_guessed(const struct apus_dp_writer *w, apus_seq base)
{
	return base >= (apus_seq)1 << w->config.proof_bits &&
	       (base < w->seq.first || base > w->seq.last + 1);
}

/* The kernel vouches for the peer of a Unix socket. One direction may use that, and the other the network. */
static bool is_from_reader(const struct apus_dp_writer_state *s, const struct apus_dp_addr *from)
{
	return from->family == AF_UNIX || s->net.addr.family == AF_UNIX ||
	       apus_dp_addr_same_host(from, &s->net.addr) ||
	       apus_dp_addr_same_host(from, &s->match->metatraffic);
}

/* Has an awaited reader answered? */
static bool has_answered(const struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			 const struct apus_wire_acknack *a, const struct apus_dp_addr *from)
{
	/* A reader that has received no HEARTBEAT sends no bits, base 0 or 1, and no final flag
	 * (RTPS 2.5 §8.4.15.5). One that never sets that flag is believed at its third ACKNACK. */
	if (!w->config.proof_secret)
		return a->final || a->set.num_bits || a->set.base > 1 ||
		       ++s->net.proof.preemptive_count >= 3;
	if (s->net.proof.wrong_answers >= APUS_DP_WRONG_ANSWERS || a->set.base <= 1)
		return false;
	if (a->set.base != s->net.proof.challenge + 1 && a->set.base < w->seq.first) {
		/* Repeating an answer is not another guess. */
		s->net.proof.wrong_answers += s->net.confirmed != a->set.base - 1;
		s->net.confirmed = a->set.base - 1;
		return false;
	}
	/* Only a challenge made for this address shows by itself that the reader is there. */
	if ((a->set.base >= w->seq.first ||
	     s->net.proof.challenge != apus_dp_writer_challenge(w, s)) &&
	    (!from || !is_from_reader(s, from)))
		return false;
	s->net.proof.validated = s->net.addr;
	return true;
}

static void acknowledge(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			const struct apus_wire_acknack *a, struct apus_mono now)
{
	s->net.confirmed = apus_seq_max(s->net.confirmed, a->set.base - 1);
	if (a->set.base - 1 <= s->acked)
		return;
	apus_dp_writer_owing_acked(w, s, a->set.base - 1);
	s->acked_at = now;
	if (s->net.repairs.halvings)
		w->routes.destinations[s->destination].subflow.progress_at = now;
	if (apus_dp_writes_replies(w))
		apus_dp_replies_acked(w, s, now);
	apus_dp_writer_settle(w);
	/* A reader that makes no progress may be full, and is asked ever more rarely
	 * (test_heartbeats_follow_progress in test_answer.c). */
	if (a->set.num_bits)
		apus_dp_subflow_remind_soon(&w->routes.destinations[s->destination].subflow, now);
}

/* An ACKNACK without the final flag is answered, because the reader may lack its first HEARTBEAT. An answer to
 * a prompt repeat would start an endless exchange (test_prompt_repeat in test_answer.c). */
static bool wants_answer(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			 const struct apus_wire_acknack *a, struct apus_mono now)
{
	const struct apus_dp_path *path = apus_dp_writer_subflow_of(w, s)->path;

	return !a->final && (!path || a->set.base <= 1 || a->set.base - 1 != s->net.confirmed ||
			     now.ns - s->net.heard.ns >
				     2 * path->congestion.latest_ns + APUS_DP_HB_FIRST_NS / 2);
}

/* Answers an ACKNACK that requests nothing. */
static APUS_ALWAYS_INLINE void reply(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
				     bool has_report, bool is_news, struct apus_mono now)
{
	const bool asks = is_news || (!has_report && (s->rules == APUS_DP_RULES_REPORTS ||
						      apus_dp_writer_acked_by(w, s) < w->seq.sent));

	if (!asks && (s->signed_from || has_report))
		apus_dp_writer_tally(w, s, now);
	apus_dp_writer_heartbeat(w, s, asks ? APUS_DP_HB_ASK : 0, now);
}

/* Leaves a reader that has answered awaited for a moment, as if its answer were still under way. Returns false if
 * the reader has to be served now. */
static bool try_postpone(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			 const struct apus_wire_acknack *a, bool answers, struct apus_mono now)
{
	if (w->readers.match_count < SHARED_ROUTING_MATCHES || w->readers.awaited_count == 1 ||
	    w->config.proof_secret || a->set.num_bits || (a->has_report && a->report.range_count))
		return false;
	s->net.answer.wants_heartbeat =
		answers || (s->net.answer.is_pending && s->net.answer.wants_heartbeat);
	s->net.answer.has_report = a->has_report;
	s->net.answer.is_pending = true;
	apus_dp_wheel_arm_by(
		&w->worker->wheel, &w->timers.answers,
		apus_mono_add(now, (int64_t)w->readers.match_count * SHARED_ROUTING_NS));
	return true;
}

void apus_dp_writer_answers_fn(struct apus_dp_timer *timer, struct apus_mono now)
{
	struct apus_dp_writer *w = APUS_CONTAINER_OF(timer, struct apus_dp_writer, timers.answers);

	APUS_DP_EACH_MATCH (s, w)
		s->net.awaited &= !s->net.answer.is_pending;
	apus_dp_writer_derive(w, NULL);
	APUS_DP_EACH_MATCH (s, w) {
		if (s->net.answer.is_pending && apus_dp_writer_is_on_network(w, s) &&
		    (s->net.answer.wants_heartbeat || apus_dp_writer_lags(w, s)))
			reply(w, s, s->net.answer.has_report, apus_dp_writer_lags(w, s), now);
		s->net.answer.is_pending = false;
	}
}

/* A reader sends standard ACKNACKs until its first PING has come. */
static APUS_ALWAYS_INLINE void serve(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
				     const struct apus_wire_acknack *a, bool is_news, bool answers,
				     struct apus_mono now)
{
	struct apus_dp_destination *d = &w->routes.destinations[s->destination];
	const bool has_request = a->has_report && s->rules != APUS_DP_RULES_STANDARD
					 ? apus_dp_reports_acknack(w, s, a, now)
					 : apus_dp_standard_acknack(w, s, a, now);

	if (!has_request && (is_news || answers))
		reply(w, s, a->has_report, is_news, now);
	/* The feedback of a standard reader has done this already. */
	if (has_request || s->rules != APUS_DP_RULES_STANDARD)
		apus_dp_writer_follow_readers(w, d, s);
	apus_dp_writer_send_more(w, d, now);
}

unsigned apus_dp_writer_acknack(struct apus_dp_writer *w, const struct apus_guid *reader,
				const struct apus_wire_acknack *a, const struct apus_dp_addr *from,
				struct apus_mono now)
{
	struct apus_dp_writer_state *s = apus_dp_writer_find_state(w, reader);
	unsigned answer = APUS_DP_ANSWER_MATCHED;
	bool is_news = false; /* it has yet to learn what was written while it was not served */
	bool answers;

	if (s && s->rules == APUS_DP_RULES_BEST_EFFORT && a->has_report &&
	    apus_dp_writer_is_on_network(w, s)) {
		serve(w, s, a, false, false, now);
		return answer;
	}
	if (!s || !apus_dp_sends_acknacks(s))
		return APUS_DP_ANSWER_NONE;
	if (apus_dp_writer_unproved(w, s) && is_guessed(w, a->set.base))
		s->net.proof.wrong_answers = APUS_DP_WRONG_ANSWERS;
	/* Over two networks an answer comes twice, and the second copy may be the one from the challenged
	 * host (one-way-outage/faster-backup). */
	if (!is_fresh(w, a->set.base - 1, a->count, s->net.ack_count,
		      apus_dp_writer_unproved(w, s) && a->set.base > 1 ? (struct apus_mono){0}
								       : s->net.heard,
		      now))
		return answer;
	apus_counter_add(&w->counters.acknacks, 1);
	apus_dp_writer_heard(w, s);
	s->acked = apus_dp_writer_acked_by(w, s);
	answers = wants_answer(w, s, a, now);
	s->net.heard = now;
	s->net.ack_count = a->count;
	apus_dp_writer_purge(w, now);
	if (s->net.awaited && has_answered(w, s, a, from)) {
		if (try_postpone(w, s, a, answers, now))
			return answer;
		s->net.awaited = s->net.answer.is_pending = false;
		apus_dp_writer_derive(w, s);
		is_news = s->acked < w->seq.sent;
		if (w->config.proof_secret)
			answer |= APUS_DP_ANSWER_PROVED;
	}
	if (!apus_dp_writer_is_on_network(w, s)) {
		/* A reader that has had its challenge would only repeat a wrong answer, without end. */
		if (a->set.base <= 1)
			apus_dp_writer_heartbeat(w, s, APUS_DP_HB_ASK, now);
		return answer;
	}
	acknowledge(w, s, a, now);
	serve(w, s, a, is_news, answers, now);
	return answer;
}

bool apus_dp_writer_nack_frag(struct apus_dp_writer *writer, const struct apus_guid *reader,
			      const struct apus_wire_nack_frag *nack, struct apus_mono now)
{
	struct apus_dp_writer_state *s = apus_dp_writer_find_state(writer, reader);

	if (!s || !apus_dp_sends_acknacks(s))
		return false;
	if (apus_dp_writer_unproved(writer, s) ||
	    !is_fresh(writer, nack->seq, nack->count, s->net.frag_count,
		      s->net.frag_count ? s->net.repairs.repaired_at : (struct apus_mono){0}, now))
		return true;
	apus_dp_writer_heard(writer, s);
	s->net.frag_count = nack->count;
	apus_counter_add(&writer->counters.nack_frags, 1);
	if (apus_dp_writer_is_on_network(writer, s))
		apus_dp_standard_nack_frag(writer, s, nack, now);
	return true;
}
