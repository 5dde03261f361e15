/* SPDX-License-Identifier: Apache-2.0 */
/* Flow control: how the writers that wait for a full history share the room that a take makes. */
#include "dataplane/reader/durable/resume.h"
#include "dataplane/reader/group.h"
#include "dataplane/reader/internal.h"

/* A stalled ring is drained again when the history has this much room, or a quarter of its size. */
#define ROOM_ENOUGH 32
/* Promises of room expire after this time, because their writers may have nothing to send. */
#define PROMISE_NS (100 * APUS_NS_PER_MS)
/* With more writers, not every take is worth a pass over them. */
#define FEW_WRITERS 4
/* Room that waits for further takes is dealt out after this time at the latest. */
#define GATHER_NS (10 * APUS_NS_PER_MS)

/* Once in each such period of the clock, all waiting writers get an equal share. */
#define ROUND_NS APUS_NS_PER_SEC

/* Room for one sample at a time would cost a refusal for each take. An application that waits to
 * be told of samples does not come back by itself, so its rings are never spared. */
static bool spares_rings(const struct apus_dp_reader *r)
{
	const struct apus_dp_history *h = &r->inbox.history;
	const uint32_t enough = (uint32_t)apus_seq_min(h->options.max_samples / 4, ROOM_ENOUGH);

	return h->sample_count + h->withheld_count + enough > h->options.max_samples &&
	       h->first != APUS_DP_NONE && !r->worker->is_armed &&
	       !(r->watched.mask & APUS_STATUS_DATA_AVAILABLE);
}

static void promise(struct apus_dp_reader_state *s, int64_t places, struct apus_mono now)
{
	struct apus_dp_reader_room *room = &s->reader->room;

	places = apus_dp_reader_shares(s->reader, now) ? apus_seq_max(places, 0) : 0;
	room->promised += places - s->promised;
	s->promised = places;
	s->promised_end = s->net.window.next + places;
	if (!places && room->firm == s)
		room->firm = NULL;
}

/* Gives a waiting writer its room. What it cannot fill at once is promised to it, or a nearer writer would take
 * that (scene reader/near-and-far). gathers: it is not told of little room. Returns true if it still waits. */
static bool serve(struct apus_dp_reader_state *s, bool spare, bool gathers, struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_writer *local = s->local ? apus_dp_worker_writer(r->worker, s->eid) : NULL;
	const bool lacks = apus_dp_window_has_missing(&s->net.window);

	r->room.any_refused = false;
	if (local) {
		r->worker->upcalls->retry_local(local, now);
	} else if (s->shm && s->shm->is_stalled) {
		promise(s, spare ? apus_dp_reader_room_for(s, now) : 0, now);
		if (spare) {
			/* A writer that ends must see that a slow application makes progress. */
			apus_dp_wheel_arm_by(&r->worker->wheel, &r->sweep_timer,
					     apus_mono_add(now, PROMISE_NS));
			return r->room.shm_spared = true;
		}
		s->shm->is_stalled = false;
		apus_dp_shm_drain(s, now);
		if (!s->shm->is_stalled)
			apus_dp_shm_in_resume(r->worker, s->shm);
	} else if (s->reliable && (lacks || s->net.reports.is_full)) {
		if (apus_dp_room_limits(s)) {
			const uint32_t room = apus_dp_reader_room_for(s, now);

			promise(s, room, now);
			if (s->is_overtaken && s->promised && !r->room.firm) {
				r->room.firm = s;
				s->is_overtaken = false;
			}
			if (gathers && apus_dp_reader_is_little(r, room) &&
			    (!lacks || apus_dp_reader_shares(r, now)))
				return true;
		}
		apus_dp_reader_send_ack(s, now);
	}
	return r->room.any_refused;
}

/* A pass costs a step for each writer, so it waits until as many samples have been taken, or a fifth of the history. */
static bool gathers_room(struct apus_dp_reader *r, uint32_t taken, struct apus_mono now)
{
	if (r->match_count <= FEW_WRITERS || taken == 0)
		return false;
	r->room.taken += taken;
	if (r->room.taken >= r->match_count || r->room.taken >= r->inbox.history.sample_count / 4)
		return false;
	if (r->room.taken == taken)
		apus_dp_wheel_arm_by(&r->worker->wheel, &r->sweep_timer,
				     apus_mono_add(now, GATHER_NS));
	return true;
}

static bool is_waiting(const struct apus_dp_reader_state *s)
{
	if (s->shm)
		return s->shm->is_stalled;
	return s->reliable &&
	       (apus_dp_window_has_missing(&s->net.window) || s->net.reports.is_full);
}

/* A writer that ends gives up on a reader that acknowledges nothing for a lease. With many writers, an application
 * that takes large batches would leave them longer without a turn. Returns each writer's share of the promises that
 * begin now, or 0 if no round is due. */
static uint32_t share_of_round(const struct apus_dp_reader *r, struct apus_mono now)
{
	const int64_t previous_ns = r->room.promised_until.ns - PROMISE_NS;
	const uint32_t room = apus_dp_reader_room(r);
	uint32_t count = 0;

	if (previous_ns < 0 || previous_ns / ROUND_NS == now.ns / ROUND_NS)
		return 0;
	APUS_DP_EACH_WRITER (s, r)
		count += is_waiting(s);
	return count < 2 ? 0 : room > count ? room / count : 1;
}

/* The writers get room in turns, whatever their route. A turn ends when the writer has got more than a little,
 * or when the promises expire (scene reader/room-in-turns). A second promise of the same room is no turn. */
void apus_dp_reader_ask_again(struct apus_dp_reader *reader, uint32_t taken, struct apus_mono now)
{
	const bool lapses = reader->match_count > 1 &&
			    (reader->inbox.history.options.keep_all || reader->member) &&
			    !apus_dp_reader_shares(reader, now);
	const bool spare = taken && !lapses && spares_rings(reader);
	bool waits = false, is_dealt_out = false;
	uint32_t share;

	if (!reader->room.any_refused ||
	    (spare && reader->room.shm_spared && reader->match_count == 1) ||
	    (!apus_dp_subscriber_is_ordered(reader->config.subscriber) &&
	     gathers_room(reader, taken, now)))
		return;
	reader->room.shm_spared = false;
	reader->room.taken = 0;
	for (uint32_t i = 0; i < reader->match_count && reader->room.promised; i++) {
		struct apus_dp_reader_state *s = reader->matches[i];

		promise(s, apus_seq_min(s->promised_end - s->net.window.next, s->promised), now);
	}
	share = lapses ? share_of_round(reader, now) : 0;
	if (lapses)
		reader->room.promised_until = apus_mono_add(now, PROMISE_NS);
	for (uint32_t i = reader->room.turn, end = i + reader->match_count; i < end; i++) {
		int64_t got = apus_dp_reader_room(reader) - reader->room.promised, left;

		if (taken && reader->match_count > FEW_WRITERS &&
		    apus_dp_reader_room(reader) == 0) {
			waits = true;
			break;
		}
		reader->matches[i % reader->match_count]->share = share;
		waits |= serve(reader->matches[i % reader->match_count], spare, !lapses, now);
		left = apus_dp_reader_room(reader) - reader->room.promised;
		got -= left;
		if (got <= 0 || is_dealt_out)
			continue;
		is_dealt_out = left <= 0;
		reader->room.dealt += (uint32_t)got;
		if (lapses || !apus_dp_reader_is_little(reader, reader->room.dealt))
			reader->room.dealt = 0;
		reader->room.turn = i % reader->match_count + !reader->room.dealt;
	}
	reader->room.any_refused = waits;
	if (reader->config.subscriber)
		apus_dp_order_release(reader->config.subscriber, now);
}
