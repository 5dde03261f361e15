/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Matches through shared memory, from control's side: which matches take that route, and when what they share can be let go. Who is on this host,
 * and how one talks to it: shm/link.c.
 *
 * Every participant listens on a socket named after its GUID prefix. Each sends its messages on the connection it has
 * made itself and reads those that others made, so the two need no agreement on who connects. A match is born on
 * one route and stays on it:
 *
 *     writer   OFFER ------ pool, log, page -------->   reader maps them
 *              <------------ ACCEPT, eventfd --------   publishes the match
 *              publishes the match                      (REFUSE: both take the network)
 *
 * Until it is settled the match is in no snapshot, unless it has been idle (idle.c). A reader waits for an offer while the link lasts; a writer that will not make one
 * says so (NONE). When a match ends, the reader unmaps once no worker can look at it any more and sends DETACH; only
 * then, or when the reader's process is dead, the writer uses the slots again that were out. An application that has not
 * returned what it was lent in place delays that: the memory stays mapped, and the match counts against shm.matches.
 * DETACH and REFUSE say if the reader is no more: then nothing is begun anew or counted, discovery tells soon.
 *
 * A match may end and begin again on one side without the other noticing. So the writer's latest
 * OFFER or NONE for a pair replaces whatever the reader has of it, and a reader that has neither
 * asks (WAITS).
 *
 * All under the participant's lock. Messages are of this user's processes, and still nothing in them is believed
 * unchecked: they can make us map memfds that cannot shrink, bounded in number, and refuse their own matches.
 */
#include "control/participant/shm/internal.h"
#include "wire/discovery/form.h"

#include "base/page.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define WAIT_NS    APUS_NS_PER_SEC       /* between checks of the link to a silent peer */
#define LOOK_NS    (20 * APUS_NS_PER_MS) /* whether an application has returned what it keeps */
#define LENT_BYTES ((size_t)8 << 20)     /* of a writer's slots for readers; but at least … */
#define LENT_MIN   16u

/* From so many routes on, control pauses between two visits of all, this long for each. */
#define PACED_ROUTES  256
#define SCAN_PAUSE_NS INT64_C(50000)
/* The pause is this much longer while no route has ended and no reader has come into use. */
#define QUIET_PAUSE_NS (250 * APUS_NS_PER_MS)

/* --- routes -------------------------------------------------------------------------------------- */

static bool serves(const struct apus_ctl_shm_route *r, const struct apus_ctl_match *match,
		   bool is_writer)
{
	return r->match_id == match->id && r->is_writer == is_writer && !r->ended;
}

static struct apus_ctl_shm_route *route_of(const struct apus_participant *p,
					   const struct apus_ctl_match *match, bool is_writer)
{
	const struct apus_guid *writer = &apus_ctl_graph_endpoint_at(p->graph, match->writer)->guid;
	const struct apus_guid *reader = &apus_ctl_graph_endpoint_at(p->graph, match->reader)->guid;
	struct apus_ctl_shm_route *r = p->shm->matches[match->idx].route;

	if (r && serves(r, match, is_writer))
		return r;
	r = apus_ctl_shm_next_of_pair(p->shm, writer, reader, NULL);
	while (r && !serves(r, match, is_writer))
		r = apus_ctl_shm_next_of_pair(p->shm, writer, reader, r);
	if (r) {
		r->match_idx = match->idx;
		p->shm->matches[match->idx].route = r;
	}
	return r;
}

/* The writer's route that a reader's message answers. */
static struct apus_ctl_shm_route *offered_route(const struct apus_ctl_shm *s,
						const struct apus_ctl_shm_peer *peer,
						const struct apus_ctl_shm_message *m)
{
	struct apus_ctl_shm_route *r = NULL;

	while ((r = apus_ctl_shm_next_of_pair(s, &m->writer, &m->reader, r)))
		if (r->is_writer && r->offer == m->offer && r->peer == peer && !r->queued)
			break;
	return r;
}

static void end_route(struct apus_ctl_shm *s, struct apus_ctl_shm_route *r)
{
	apus_ctl_shm_mark_ended(s, r);
	r->let_go |= r->queued != NULL;
	apus_ctl_shm_dequeue(s, r);
}

/* Marks our end of a route for publication. */
static void mark_dirty(struct apus_participant *p, const struct apus_ctl_shm_route *r)
{
	struct apus_ctl_endpoint *e =
		apus_ctl_graph_endpoint(p->graph, r->is_writer ? &r->writer : &r->reader);

	if (e && e->is_local)
		apus_ctl_graph_mark_match(p->graph, e, r->is_writer ? &r->reader : &r->writer,
					  APUS_CTL_DIRTY_MATCHES);
}

/* What the other side gives as its reason. */
static int told(const struct apus_ctl_shm_message *m)
{
	if (m->reason == APUS_SHM_NOT_OFFERED)
		return APUS_SHM_NOT_OFFERED;
	return m->reason >= APUS_SHM_VERSION && m->reason < APUS_SHM_REASONS ? (int)m->reason
									     : APUS_SHM_REFUSED;
}

/* The network has this match, for good. */
static enum apus_ctl_route keep_network(struct apus_participant *p,
					const struct apus_ctl_match *match, int why)
{
	p->shm->matches[match->idx].network_id = match->id;
	p->shm->matches[match->idx].why = (uint8_t)why;
	return APUS_CTL_ROUTE_NETWORK;
}

static enum apus_ctl_route to_network(struct apus_participant *p,
				      const struct apus_ctl_match *match, int why)
{
	why = apus_ctl_shm_true_reason(p, why);
	apus_ctl_shm_count_fallback(p, match, why);
	return keep_network(p, match, why);
}

struct apus_ctl_match *apus_ctl_shm_match_of(const struct apus_participant *p,
					     const struct apus_guid *writer,
					     const struct apus_guid *reader)
{
	const struct apus_ctl_endpoint *w = apus_ctl_graph_endpoint(p->graph, writer);
	const struct apus_ctl_endpoint *r = apus_ctl_graph_endpoint(p->graph, reader);

	return w && r ? apus_ctl_graph_match(p->graph, w, r) : NULL;
}

/* Begins the match anew: the other side has done so, or its ring is broken. */
static void renew(struct apus_participant *p, struct apus_ctl_shm_route *r)
{
	struct apus_ctl_match *match = apus_ctl_shm_match_of(p, &r->writer, &r->reader);

	if (match && match->id == r->match_id) {
		apus_ctl_graph_renew_match(p->graph, match);
		p->shm->matches[match->idx].counted_id = match->id;
	}
	end_route(p->shm, r);
}

/* A route that comes to nothing: its match goes by the network, unless its other end is leaving. */
static void give_up(struct apus_participant *p, struct apus_ctl_shm_route *r, int why)
{
	struct apus_ctl_match *match = apus_ctl_shm_match_of(p, &r->writer, &r->reader);

	if (!apus_ctl_shm_is_there(r->peer))
		why = apus_ctl_shm_is_mute(p->shm, r->peer) ? APUS_SHM_UNREACHABLE : APUS_SHM_GONE;
	why = apus_ctl_shm_true_reason(p, why);
	if (r->match_id) /* else it is counted when the match is known, and NONE comes */
		apus_ctl_shm_count_fallback(p, match, why);
	if (match && match->id == r->match_id) {
		keep_network(p, match, why);
		mark_dirty(p, r);
	}
	r->let_go = true;
	if (r->is_early)
		end_route(p->shm, r);
	else
		apus_ctl_shm_free_route(p->shm, r);
}

/* --- the writer's side --------------------------------------------------------------------------- */

uint32_t apus_ctl_domain_shm_lent(const struct apus_participant *p, uint32_t payload_bytes)
{
	uint32_t slots = p->config.shm_slots;

	if (!p->shm)
		return 0;
	if (slots > LENT_BYTES / payload_bytes)
		slots = (uint32_t)(LENT_BYTES / payload_bytes);
	return slots > LENT_MIN ? slots : LENT_MIN;
}

/* Tickets for one more reader; 0: there are none. */
static uint32_t quota_of(const struct apus_participant *p, const struct apus_writer *w)
{
	const struct apus_dp_cache *c = &w->dp->cache;
	const bool is_declared = !p->config.memory_growth ||
				 apus_ctl_config_is_set(&p->config, &p->config.shm_readers);
	uint32_t lent = c->limits.lent_slots, readers = 0;
	uint32_t quota = lent / p->config.shm_readers;

	quota = quota ? quota : 1;
	/* The readers of one log share a ticket. Under DDS Security each needs one of a fixed pool. */
	if (!is_declared &&
	    (!p->security || c->limits.grows & (APUS_GROWS_SAMPLES | APUS_GROWS_SAMPLE_BYTES) ||
	     c->limits.payload_bytes_max <= APUS_SHM_INLINE_MAX))
		return quota;
	/* An ended match may still have slots, unless it never began. */
	for (const struct apus_ctl_shm_route *r = NULL;
	     (r = apus_ctl_shm_next_route(p->shm, &w->dp->config.guid, r));)
		readers += r->owner == w && (!r->ended || apus_ctl_shm_is_usable(r));
	if (!is_declared)
		return readers < lent / 2 ? quota : 0;
	return readers < lent / quota && readers < p->config.shm_readers ? quota : 0;
}

/* Makes what a match shares, and the offer of it; the descriptors stay the route's. False: no
 * memory. */
static bool make_offer(struct apus_participant *p, struct apus_ctl_shm_route *r, uint32_t quota,
		       struct apus_ctl_shm_message *offer_out, struct apus_shm_message *raw_out)
{
	r->is_writer = true;
	r->state = APUS_CTL_SHM_OFFERED;
	r->deadline = apus_mono_add(apus_mono_now(), WAIT_NS);
	r->offer = ++p->shm->offers;
	*offer_out = (struct apus_ctl_shm_message){.kind = APUS_CTL_SHM_OFFER,
						   .writer = r->writer,
						   .reader = r->reader,
						   .offer = r->offer};
	return apus_ctl_shm_share(p, r, quota, offer_out, raw_out);
}

/* Returns APUS_SHM_POSSIBLE, or why not. */
static int offer(struct apus_participant *p, struct apus_ctl_shm_route *r, uint32_t quota)
{
	struct apus_ctl_shm_message m;
	struct apus_shm_message raw;

	if (!make_offer(p, r, quota, &m, &raw))
		return APUS_SHM_MEMORY;
	r->out.ready = &p->shm->no_bitmap;
	r->out.is_unaccepted = true;
	r->out.offers_moved_ns = &r->peer->offers_moved_ns;
	return apus_ctl_shm_enqueue(p, r, &m);
}

static void say_none(struct apus_participant *p, struct apus_ctl_shm_peer *peer,
		     const struct apus_guid *writer, const struct apus_guid *reader, int why)
{
	struct apus_ctl_shm_message m = {.kind = APUS_CTL_SHM_NONE,
					 .writer = *writer,
					 .reader = *reader,
					 .reason = (uint32_t)why};

	(void)apus_ctl_shm_say(p, peer, &m, NULL, 0);
}

void apus_ctl_shm_fail_offer(struct apus_participant *p, struct apus_ctl_shm_route *r, int why)
{
	say_none(p, r->peer, &r->writer, &r->reader, why);
	give_up(p, r, why);
}

/* A store must get and serve the disposes that have only a key hash, which no ring carries. */
static bool needs_key_hashes(const struct apus_writer *w, const struct apus_ctl_endpoint *reader)
{
	return w->has_opaque_keys &&
	       (w->is_feed || apus_ctl_participant_is_store(reader->participant));
}

static enum apus_ctl_route first_out(struct apus_participant *p, const struct apus_ctl_match *match,
				     const struct apus_ctl_endpoint *writer,
				     const struct apus_ctl_endpoint *reader)
{
	struct apus_writer *w = writer->own->local.owner;
	struct apus_prefix prefix = apus_guid_prefix(&reader->guid);
	int why = APUS_SHM_NOT_OFFERED;
	struct apus_ctl_shm_peer *peer = apus_ctl_graph_is_apus(p->graph, &prefix)
						 ? apus_ctl_shm_peer_of(p, &prefix, &why)
						 : NULL;
	uint32_t quota;
	struct apus_ctl_shm_route *r;

	if (!peer) {
		p->shm->fell_back |= why == APUS_SHM_UNREACHABLE || why == APUS_SHM_MEMORY;
		return to_network(p, match, why);
	}
	if (apus_ctl_shm_stays_idle(p, match, writer, reader, peer))
		return APUS_CTL_ROUTE_PENDING;
	quota = w->dp->config.cache.lent_slots && !needs_key_hashes(w, reader) ? quota_of(p, w) : 0;
	why = needs_key_hashes(w, reader) ? APUS_SHM_NOT_OFFERED : APUS_SHM_READERS;
	r = quota ? apus_ctl_shm_add_route(p->shm, peer, &writer->guid, &reader->guid, &why) : NULL;
	if (r) {
		r->match_id = match->id;
		r->owner = w;
		r->is_early = p->shm->matches[match->idx].is_idle;
		why = offer(p, r, quota);
		if (why == APUS_SHM_POSSIBLE)
			return APUS_CTL_ROUTE_PENDING;
		apus_ctl_shm_free_route(p->shm, r);
	}
	say_none(p, peer, &writer->guid, &reader->guid, why);
	if (!apus_ctl_shm_is_there(peer) && !apus_ctl_shm_is_mute(p->shm, peer))
		why = APUS_SHM_GONE;
	return to_network(p, match, why);
}

/* Returns false if there was no room for the descriptors of the reader's worker. */
static bool connect_signals(struct apus_participant *p, struct apus_ctl_shm_route *r,
			    const struct apus_ctl_shm_message *m)
{
	const int bell_fd = apus_ctl_shm_doorbell_of(r->peer, m->worker);
	struct apus_ctl_shm_bitmap *bitmap = r->peer->its_bitmaps[m->worker % APUS_CTL_CORES_MAX];

	if (bell_fd < 0 || !bitmap)
		return false;
	if (r->is_early)
		apus_dp_worker_take_turn(r->owner->worker);
	r->out.bell_fd = bell_fd;
	r->out.is_unaccepted = false;
	apus_ctl_shm_stamp(&r->peer->offers_moved_ns);
	(void)apus_ctl_shm_use_bit(r, bitmap, m->ready_bit);
	/* For early routes a new snapshot counts the match, and ends the copies in the history. One
	 * is enough while the application does not ask for the count. */
	if (!r->is_early || apus_ctl_shm_is_shown(r->owner) ||
	    !apus_dp_writer_may_be_refused(r->owner->dp))
		apus_ctl_graph_mark_dirty(p->graph, r->owner->endpoint, APUS_CTL_DIRTY_FILTERS);
	if (r->is_early) {
		apus_dp_shm_out_wake(&r->out); /* earlier signals have gone nowhere */
		apus_dp_worker_notify(r->owner->worker);
		apus_dp_worker_end_turn(r->owner->worker);
	}
	return true;
}

/* The reader has what it needs, and has told where its worker sleeps. */
void apus_ctl_shm_on_accept(struct apus_participant *p, struct apus_ctl_shm_peer *peer,
			    const struct apus_ctl_shm_message *m, struct apus_shm_message *raw)
{
	struct apus_ctl_shm_route *r = offered_route(p->shm, peer, m);

	apus_ctl_shm_on_doorbell(peer, m, raw);
	if (!r || r->state != APUS_CTL_SHM_OFFERED || r->ended)
		return;
	if (!connect_signals(p, r, m)) {
		apus_ctl_shm_fail_offer(p, r, APUS_SHM_MEMORY);
		return;
	}
	r->state = APUS_CTL_SHM_READY;
	apus_counter_add(&p->shm_status->counters.matches, 1);
}

void apus_ctl_shm_on_refuse(struct apus_participant *p, struct apus_ctl_shm_peer *peer,
			    const struct apus_ctl_shm_message *m)
{
	struct apus_ctl_shm_route *r = offered_route(p->shm, peer, m);

	if (r && r->state == APUS_CTL_SHM_OFFERED)
		give_up(p, r, m->no_reader ? APUS_SHM_GONE : told(m));
}

/* NONE may have been said before the reader knew of the match. */
void apus_ctl_shm_on_waits(struct apus_participant *p, struct apus_ctl_shm_peer *peer,
			   const struct apus_ctl_shm_message *m)
{
	const struct apus_ctl_match *match = apus_ctl_shm_match_of(p, &m->writer, &m->reader);

	apus_ctl_shm_start_endpoint(p, apus_ctl_graph_endpoint(p->graph, &m->writer));
	if (match && p->shm->matches[match->idx].network_id == match->id)
		say_none(p, peer, &m->writer, &m->reader, p->shm->matches[match->idx].why);
}

void apus_ctl_shm_on_detach(struct apus_participant *p, struct apus_ctl_shm_peer *peer,
			    const struct apus_ctl_shm_message *m)
{
	struct apus_ctl_shm_route *r = offered_route(p->shm, peer, m);

	if (!r)
		return;
	r->let_go = true;
	/* Of a reader that is no more discovery will tell; one that is has begun anew. */
	if (!r->ended && !m->no_reader)
		renew(p, r);
}

void apus_ctl_domain_shm_forget(struct apus_participant *p, const struct apus_writer *writer)
{
	const struct apus_guid guid = apus_writer_guid(writer);
	struct apus_ctl_shm_route *r = p->shm ? apus_ctl_shm_next_route(p->shm, &guid, NULL) : NULL;

	for (struct apus_ctl_shm_route *next; r; r = next) {
		next = apus_ctl_shm_next_route(p->shm, &guid, r);
		if (!r->is_writer)
			continue;
		/* The reader keeps its own mapping of what it is looking at. */
		if (!r->queued)
			apus_ctl_shm_say_of(p, r, APUS_CTL_SHM_WITHDRAW);
		apus_dp_shm_out_drop(&r->out);
		apus_ctl_shm_free_route(p->shm, r);
	}
}

/* --- the reader's side --------------------------------------------------------------------------- */

/* Returns APUS_SHM_POSSIBLE, or why not. */
static int accept_offer(struct apus_participant *p, struct apus_ctl_shm_route *r)
{
	const struct apus_ctl_endpoint *e = apus_ctl_graph_endpoint(p->graph, &r->reader);
	const struct apus_reader *reader = e && e->own ? e->own->local.owner : NULL;
	struct apus_ctl_shm_message m = {.kind = APUS_CTL_SHM_ACCEPT,
					 .writer = r->writer,
					 .reader = r->reader,
					 .offer = r->offer};
	int why;

	if (!reader)
		return APUS_SHM_GONE;
	why = apus_ctl_shm_give_bit(p, r, reader->worker);
	m.ready_bit = r->in.ready_bit;
	if (why == APUS_SHM_POSSIBLE)
		why = apus_ctl_shm_say_with_doorbell(p, r->peer, reader->worker, &m);
	if (why != APUS_SHM_POSSIBLE)
		return why;
	r->state = APUS_CTL_SHM_READY;
	apus_ctl_departure_note_arrival(p);
	apus_counter_add(&p->shm_status->counters.matches, 1);
	return APUS_SHM_POSSIBLE;
}

static struct apus_ctl_shm_route *reader_route(const struct apus_ctl_shm *s,
					       const struct apus_guid *writer,
					       const struct apus_guid *reader)
{
	struct apus_ctl_shm_route *r = NULL;

	while ((r = apus_ctl_shm_next_of_pair(s, writer, reader, r)))
		if (!r->is_writer && !r->ended)
			break;
	return r;
}

static enum apus_ctl_route first_in(struct apus_participant *p, const struct apus_ctl_match *match,
				    const struct apus_ctl_endpoint *writer,
				    const struct apus_ctl_endpoint *reader)
{
	struct apus_prefix prefix = apus_guid_prefix(&writer->guid);
	struct apus_ctl_shm_route *r = reader_route(p->shm, &writer->guid, &reader->guid);
	struct apus_ctl_shm_peer *peer;
	int why = APUS_SHM_NOT_OFFERED;

	/* It has been offered before we knew of the match. */
	if (r && r->match_id == 0) {
		r->match_id = match->id;
		why = accept_offer(p, r);
		if (why == APUS_SHM_POSSIBLE)
			return APUS_CTL_ROUTE_SHM;
		apus_ctl_shm_say_of(p, r, APUS_CTL_SHM_REFUSE); /* or the writer waits for ever */
		apus_ctl_shm_free_route(p->shm, r);
		return to_network(p, match, why);
	}
	peer = apus_ctl_graph_is_apus(p->graph, &prefix) ? apus_ctl_shm_peer_of(p, &prefix, &why)
							 : NULL;
	if (peer && apus_ctl_shm_stays_idle(p, match, reader, writer, peer))
		return APUS_CTL_ROUTE_PENDING;
	r = peer ? apus_ctl_shm_add_route(p->shm, peer, &writer->guid, &reader->guid, &why) : NULL;
	if (!r)
		return to_network(p, match, why);
	r->match_id = match->id;
	r->state = APUS_CTL_SHM_WAITING;
	r->deadline = apus_mono_add(apus_mono_now(), WAIT_NS);
	apus_ctl_shm_say_of(p, r, APUS_CTL_SHM_WAITS);
	return APUS_CTL_ROUTE_PENDING;
}

/* True if this match has been given to the network, or there can be none: the reader is not ours. */
static bool is_unwanted(struct apus_participant *p, const struct apus_ctl_shm_message *m)
{
	const struct apus_ctl_endpoint *e = apus_ctl_graph_endpoint(p->graph, &m->reader);
	const struct apus_ctl_match *match = apus_ctl_shm_match_of(p, &m->writer, &m->reader);

	return !e || !e->is_local || e->is_writer ||
	       (match && p->shm->matches[match->idx].network_id == match->id);
}

/* Why that is so: as this side has it of the match. */
static int why_unwanted(struct apus_participant *p, const struct apus_ctl_shm_message *m)
{
	const struct apus_ctl_match *match = apus_ctl_shm_match_of(p, &m->writer, &m->reader);

	return match && p->shm->matches[match->idx].network_id == match->id
		       ? p->shm->matches[match->idx].why
		       : APUS_SHM_GONE;
}

static void refuse(struct apus_participant *p, const struct apus_ctl_shm_route *r, int why)
{
	struct apus_ctl_shm_message m = {.kind = APUS_CTL_SHM_REFUSE,
					 .writer = r->writer,
					 .reader = r->reader,
					 .offer = r->offer,
					 .no_reader =
						 !apus_ctl_graph_endpoint(p->graph, &r->reader),
					 .reason = (uint32_t)why};

	(void)apus_ctl_shm_say(p, r->peer, &m, NULL, 0);
}

void apus_ctl_shm_on_offer(struct apus_participant *p, struct apus_ctl_shm_peer *peer,
			   const struct apus_ctl_shm_message *m, const struct apus_shm_message *raw)
{
	struct apus_ctl_shm_route *r = reader_route(p->shm, &m->writer, &m->reader);
	struct apus_ctl_shm_route refused = {
		.peer = peer, .writer = m->writer, .reader = m->reader, .offer = m->offer};
	int why = APUS_SHM_REFUSED;
	bool waiting;

	if (r && r->peer == peer && r->match_id == 0) {
		apus_ctl_shm_free_route(p->shm, r);
		r = NULL;
	}
	if (r && r->state == APUS_CTL_SHM_READY && r->peer == peer && m->offer != r->offer) {
		struct apus_ctl_match *match;

		renew(p, r);
		r = apus_ctl_shm_add_route(p->shm, peer, &m->writer, &m->reader, &why);
		match = apus_ctl_shm_match_of(p, &m->writer, &m->reader);
		if (r && match)
			r->match_id = match->id;
	} else if (!is_unwanted(p, m) && !r) {
		r = apus_ctl_shm_add_route(p->shm, peer, &m->writer, &m->reader, &why);
	} else if (r && (r->state != APUS_CTL_SHM_WAITING || r->match_id == 0)) {
		r = NULL;
	}
	if (!r || is_unwanted(p, m)) {
		refuse(p, &refused, is_unwanted(p, m) ? why_unwanted(p, m) : why);
		apus_ctl_shm_start_peer(p, peer);
		return;
	}
	waiting = r->match_id != 0;
	why = apus_ctl_shm_attach(p, r, m, raw);
	r->in.bell_fd = apus_ctl_shm_doorbell_of(peer, m->worker);
	if (why == APUS_SHM_POSSIBLE && waiting)
		why = accept_offer(p, r);
	if (why == APUS_SHM_POSSIBLE) {
		if (apus_ctl_shm_match_of(p, &m->writer, &m->reader))
			mark_dirty(p, r);
		return;
	}
	refuse(p, &refused, why);
	apus_ctl_shm_start_peer(p, peer);
	give_up(p, r, why);
}

void apus_ctl_shm_on_none(struct apus_participant *p, struct apus_ctl_shm_peer *peer,
			  const struct apus_ctl_shm_message *m)
{
	struct apus_ctl_shm_route *r = reader_route(p->shm, &m->writer, &m->reader);
	const struct apus_ctl_match *match = apus_ctl_shm_match_of(p, &m->writer, &m->reader);

	apus_ctl_shm_start_peer(p, peer);
	if (told(m) == APUS_SHM_MEMORY) { /* it may have had no room for a doorbell */
		peer->bells_sent = 0;
		apus_ctl_shm_release_bitmaps(peer->our_bitmaps, APUS_CTL_CORES_MAX);
	}
	if (!r || r->peer != peer)
		return;
	if (r->state == APUS_CTL_SHM_WAITING) {
		give_up(p, r, told(m));
		return;
	}
	/* What we have accepted was for a match that has ended there. */
	renew(p, r);
	if (match)
		to_network(p, match, told(m));
}

/* An offer that has not been accepted is void. A match in use goes on until discovery ends it. */
void apus_ctl_shm_on_withdraw(struct apus_participant *p, struct apus_ctl_shm_peer *peer,
			      const struct apus_ctl_shm_message *m)
{
	struct apus_ctl_shm_route *r = reader_route(p->shm, &m->writer, &m->reader);

	if (r && r->peer == peer && r->match_id == 0 && r->offer == m->offer)
		apus_ctl_shm_free_route(p->shm, r);
}

/* --- between two of our workers --------------------------------------------------------------- */

bool apus_ctl_shm_crosses_workers(const struct apus_ctl_endpoint *writer,
				  const struct apus_ctl_endpoint *reader)
{
	const struct apus_writer *w = writer->own->local.owner;
	const struct apus_reader *r = reader->own->local.owner;

	return w->worker != r->worker;
}

/* Offer and acceptance in one step. The reader maps as a stranger would, so either end may go
 * first. */
static int join(struct apus_participant *p, struct apus_ctl_shm_route *out,
		struct apus_ctl_shm_route *in, uint32_t quota, const struct apus_reader *reader)
{
	struct apus_ctl_shm_message m;
	struct apus_shm_message raw;
	int why, bit_why;

	if (!make_offer(p, out, quota, &m, &raw))
		return APUS_SHM_MEMORY;
	why = apus_ctl_shm_attach(p, in, &m, &raw);
	apus_ctl_shm_end_offer(out);
	out->out.bell_fd = apus_ctl_shm_own_doorbell(p, reader->worker);
	bit_why = out->out.bell_fd < 0 ? APUS_SHM_MEMORY
				       : apus_ctl_shm_give_bit(p, in, reader->worker);
	if (bit_why != APUS_SHM_POSSIBLE)
		return bit_why;
	(void)apus_ctl_shm_use_bit(out, in->bitmap, in->in.ready_bit);
	in->in.bell_fd = apus_ctl_shm_own_doorbell(p, out->owner->worker);
	out->state = in->state = APUS_CTL_SHM_READY;
	return why;
}

/* Gives such a match both its routes, or the network. It is never pending: what is written once
 * both endpoints exist arrives, as within one worker. */
static void first_across(struct apus_participant *p, const struct apus_ctl_match *match,
			 const struct apus_ctl_endpoint *writer,
			 const struct apus_ctl_endpoint *reader)
{
	struct apus_ctl_shm_route *out = NULL, *in = NULL;
	uint32_t quota = quota_of(p, writer->own->local.owner);
	int why = APUS_SHM_READERS;

	if (quota)
		out = apus_ctl_shm_add_route(p->shm, &p->shm->own, &writer->guid, &reader->guid,
					     &why);
	if (out)
		in = apus_ctl_shm_add_route(p->shm, &p->shm->own, &writer->guid, &reader->guid,
					    &why);
	if (in) {
		out->match_id = in->match_id = match->id;
		out->owner = writer->own->local.owner;
		why = join(p, out, in, quota, reader->own->local.owner);
		if (why == APUS_SHM_POSSIBLE) {
			apus_counter_add(&p->shm_status->counters.matches, 1);
			return;
		}
		apus_ctl_shm_free_route(p->shm, in);
	}
	if (out)
		apus_ctl_shm_free_route(p->shm, out);
	to_network(p, match, why);
}

/* --- the publisher's questions ---------------------------------------------------------------- */

static bool may_share(struct apus_participant *p, const struct apus_ctl_match *match,
		      const struct apus_ctl_endpoint *writer,
		      const struct apus_ctl_endpoint *reader)
{
	if (writer->is_local && reader->is_local &&
	    p->shm->matches[match->idx].network_id != match->id) {
		if (!apus_ctl_shm_crosses_workers(writer, reader))
			return false;
		if (!apus_ctl_domain_shm_has(p, match))
			first_across(p, match, writer, reader);
	}
	return p->shm->matches[match->idx].network_id != match->id;
}

/* Notes what a publication makes of a match. */
static enum apus_ctl_route publish_as(struct apus_participant *p,
				      const struct apus_ctl_match *match, enum apus_ctl_route route)
{
	struct apus_ctl_shm_match *m = &p->shm->matches[match->idx];

	if (route == APUS_CTL_ROUTE_PENDING) {
		m->pending_id = match->id;
	} else if (m->pending_id == match->id) {
		m->counted_id = match->id;
		apus_ctl_shm_end_idle(p, match);
	}
	apus_ctl_shm_recount(p, match);
	return route;
}

enum apus_ctl_route apus_ctl_domain_shm_out(void *user, const struct apus_ctl_match *match,
					    const struct apus_ctl_endpoint *writer,
					    const struct apus_ctl_endpoint *reader,
					    struct apus_dp_shm_out **out)
{
	struct apus_participant *p = user;
	struct apus_ctl_shm_route *r;

	if (!may_share(p, match, writer, reader) ||
	    (!route_of(p, match, true) &&
	     first_out(p, match, writer, reader) == APUS_CTL_ROUTE_NETWORK))
		return publish_as(p, match, APUS_CTL_ROUTE_NETWORK);
	r = route_of(p, match, true);
	if (!r || !apus_ctl_shm_is_usable(r))
		return publish_as(p, match, APUS_CTL_ROUTE_PENDING);
	*out = &r->out;
	return publish_as(p, match, APUS_CTL_ROUTE_SHM);
}

enum apus_ctl_route apus_ctl_domain_shm_in(void *user, const struct apus_ctl_match *match,
					   const struct apus_ctl_endpoint *writer,
					   const struct apus_ctl_endpoint *reader,
					   struct apus_dp_shm_in **in_out)
{
	struct apus_participant *p = user;
	struct apus_ctl_shm_route *r;

	if (!may_share(p, match, writer, reader) ||
	    (!route_of(p, match, false) &&
	     first_in(p, match, writer, reader) == APUS_CTL_ROUTE_NETWORK))
		return publish_as(p, match, APUS_CTL_ROUTE_NETWORK);
	r = route_of(p, match, false);
	if (!r || r->state != APUS_CTL_SHM_READY)
		return publish_as(p, match, APUS_CTL_ROUTE_PENDING);
	*in_out = &r->in;
	return publish_as(p, match, APUS_CTL_ROUTE_SHM);
}

/* --- ends ---------------------------------------------------------------------------------------- */

void apus_ctl_domain_shm_ended(void *user, const struct apus_ctl_match *match)
{
	struct apus_participant *p = user;

	apus_ctl_shm_end_promise(p, match);
	p->shm->matches[match->idx].pending_id = 0;
	apus_ctl_shm_recount(p, match);
	for (int is_writer = 0; is_writer < 2; is_writer++) {
		struct apus_ctl_shm_route *r = route_of(p, match, is_writer);

		if (!r)
			continue;
		end_route(p->shm, r);
		apus_dp_worker_wake(p->control);
	}
}

/* The application keeps samples of an ended match, where their writer wrote them. */
static bool is_looked_at(const struct apus_ctl_shm_route *r)
{
	/* Acquire: pairs with the release in reader/slot.c: at 0 nobody looks at the memory any more. */
	return atomic_load_explicit(&r->in.lent, memory_order_acquire) != 0;
}

/* A worker that was between two turns has passed the epoch and still knows the match: in its next turn it looks for
 * a last time into the ring. So it has that turn now. A reader that is no more has been taken from it under one. */
static void drain(struct apus_participant *p, const struct apus_ctl_shm_route *r)
{
	const struct apus_ctl_endpoint *e = apus_ctl_graph_endpoint(p->graph, &r->reader);
	const struct apus_reader *reader = e && e->own ? e->own->local.owner : NULL;

	if (!reader)
		return;
	apus_dp_worker_take_turn(reader->worker);
	apus_dp_worker_end_turn(reader->worker);
}

static void detach(struct apus_participant *p, const struct apus_ctl_shm_route *r)
{
	if (r->peer == &p->shm->own)
		apus_ctl_shm_on_detach(p, r->peer,
				       &(struct apus_ctl_shm_message){.writer = r->writer,
								      .reader = r->reader,
								      .offer = r->offer});
	else
		apus_ctl_shm_say_of(p, r, APUS_CTL_SHM_DETACH);
}

/* Lets go of what an ended match shared, if nobody can look at it any more. */
static bool release(struct apus_participant *p, struct apus_ctl_shm_route *r)
{
	if (!r->epoch)
		/* Relaxed: written only under the lock we hold; the match is in no snapshot since. */
		r->epoch = atomic_load_explicit(&p->epoch->current, memory_order_relaxed);
	if (!apus_ctl_publisher_passed(p->publisher, r->epoch))
		return false;
	if (!r->is_writer) {
		if (is_looked_at(r))
			return false;
		drain(p, r);
		if (is_looked_at(r)) /* also what that turn has found */
			return false;
		detach(p, r);
		apus_ctl_shm_free_route(p->shm, r);
		return true;
	}
	if (!r->let_go && apus_ctl_shm_is_usable(r))
		return false;
	if (!r->let_go)
		apus_ctl_shm_say_of(p, r, APUS_CTL_SHM_WITHDRAW);
	apus_dp_worker_take_turn(r->owner->worker);
	apus_dp_shm_out_drop(&r->out);
	apus_dp_worker_end_turn(r->owner->worker);
	apus_ctl_shm_free_route(p->shm, r);
	return true;
}

/* Acts on broken rings and on deadlines. Returns when to do so again. */
static struct apus_mono scan_routes(struct apus_participant *p, struct apus_mono now)
{
	struct apus_mono next_look = (struct apus_mono){INT64_MAX};
	struct apus_ctl_shm_route *next;

	for (struct apus_ctl_shm_route *r = p->shm->routes; r; r = next) {
		next = r->next;
		/* Relaxed: a flag; nothing is read because of it. */
		if (!r->ended && atomic_load_explicit(r->is_writer ? &r->out.failed : &r->in.failed,
						      memory_order_relaxed))
			renew(p, r);
		if (r->ended && !r->is_writer && is_looked_at(r) && now.ns + LOOK_NS < next_look.ns)
			next_look = apus_mono_add(now, LOOK_NS);
		if (r->state == APUS_CTL_SHM_READY || !r->match_id || r->ended)
			continue;
		if (!apus_mono_before(now, r->deadline)) {
			/* A slow peer is waited for. One that has hung up will not answer. */
			if (!apus_ctl_shm_is_there(r->peer)) {
				give_up(p, r, APUS_SHM_UNREACHABLE);
				continue;
			}
			r->deadline = apus_mono_add(now, WAIT_NS);
		}
		if (apus_mono_before(r->deadline, next_look))
			next_look = r->deadline;
	}
	return next_look;
}

static void serve_peers(struct apus_participant *p, struct apus_mono now)
{
	struct apus_mono due = {INT64_MAX};

	for (struct apus_ctl_shm_peer *peer = p->shm->peers; peer; peer = peer->next)
		due = apus_mono_min(due, apus_ctl_shm_serve_peer(p, peer, now));
	p->shm->peers_due = due;
}

struct apus_mono apus_ctl_domain_shm_turn(struct apus_participant *p, struct apus_mono now)
{
	struct apus_ctl_shm *s = p->shm;
	struct apus_mono next = (struct apus_mono){INT64_MAX};

	if (!s)
		return next;
	apus_ctl_shm_serve_all(p);
	if (s->is_deaf) /* nothing tells when a descriptor is free again */
		next = apus_mono_add(now, LOOK_NS);
	if (!apus_mono_before(now, s->peers_due))
		serve_peers(p, now);
	next = apus_mono_min(apus_mono_min(next, s->peers_due), apus_ctl_shm_warn_if_due(p, now));
	if (s->route_count >= PACED_ROUTES && !s->ended_routes &&
	    !apus_dp_target_is_pending(&s->used_readers) &&
	    now.ns < s->scan_due.ns + QUIET_PAUSE_NS)
		return apus_mono_min(next, apus_mono_add(s->scan_due, QUIET_PAUSE_NS));
	if (s->route_count >= PACED_ROUTES && apus_mono_before(now, s->scan_due))
		return apus_mono_min(next, s->scan_due);
	s->scan_due = apus_mono_add(now, s->route_count * SCAN_PAUSE_NS);
	apus_ctl_shm_start_used_readers(p);
	return apus_mono_min(next, scan_routes(p, now));
}

bool apus_ctl_domain_shm_reclaim(struct apus_participant *p)
{
	struct apus_ctl_shm *s = p->shm;
	bool left = false;

	if (!s)
		return false;
	for (struct apus_ctl_shm_route *r = s->ended_routes, *next; r; r = next) {
		next = r->ended_next;
		if (!release(p, r))
			left |= r->is_writer ? r->let_go : !is_looked_at(r);
	}
	apus_ctl_shm_forget_peers(p);
	return left;
}

bool apus_ctl_domain_shm_has(const struct apus_participant *p, const struct apus_ctl_match *match)
{
	const struct apus_ctl_shm_route *r = NULL;

	if (p->shm)
		r = route_of(p, match,
			     apus_ctl_graph_endpoint_at(p->graph, match->writer)->is_local);
	return r && apus_ctl_shm_is_usable(r);
}
