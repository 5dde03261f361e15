/* SPDX-License-Identifier: Apache-2.0 */
/* Adds and removes remote participants, and estimates how many are arriving at once. */
#include "control/discovery/internal.h"

#include <endian.h>
#include <stdckdint.h>

/* Arrivals count as one crowd until no participant has arrived or been validated for so long. */
#define CROWD_QUIET_NS (2 * APUS_NS_PER_SEC)
/* Up to so many arrivals are no crowd. */
#define CROWD_MIN 8
/* The back-off grows by this for each further arrival. Every participant of a crowd has as many
 * handshakes to answer, so the time to an answer grows with the crowd's size. */
#define BACKOFF_PER_ARRIVAL_NS (10 * APUS_NS_PER_MS)
#define BACKOFF_MAX_NS         (2 * APUS_NS_PER_SEC)

int64_t apus_ctl_discovery_backoff_ns(const struct apus_ctl_discovery *d, struct apus_mono now)
{
	int64_t ns = ((int64_t)d->arrival_count - CROWD_MIN) * BACKOFF_PER_ARRIVAL_NS;

	if (ns > BACKOFF_MAX_NS)
		ns = BACKOFF_MAX_NS;
	return ns > 0 && now.ns - d->last_handshake.ns < CROWD_QUIET_NS + ns ? ns : 0;
}

static void count_arrival(struct apus_ctl_discovery *d, struct apus_mono now)
{
	if (now.ns - d->last_handshake.ns >= CROWD_QUIET_NS + apus_ctl_discovery_backoff_ns(d, now))
		d->arrival_count = 0;
	d->arrival_count++;
	d->last_handshake = now;
}

struct server *apus_ctl_discovery_server_of(struct apus_ctl_discovery *d,
					    const struct apus_ctl_participant *p)
{
	for (uint32_t i = 0; is_server(p) && i < d->config.server_count; i++)
		if (apus_dp_addr_equal(&d->server[i].addr, &p->server))
			return &d->server[i];
	return NULL;
}

void apus_ctl_discovery_void_word(struct apus_ctl_discovery *d, uint32_t servers)
{
	struct apus_ctl_participant *p = NULL;

	while ((p = apus_ctl_graph_next_participant(d->graph, p)))
		peer_of(d, p)->told_by &= ~servers;
}

void apus_ctl_discovery_forget(struct apus_ctl_discovery *d, const struct apus_ctl_participant *p)
{
	struct server *server = apus_ctl_discovery_server_of(d, p);
	struct apus_prefix prefix = p->record.prefix;

	if (server && peer_of(d, p)->proved) {
		apus_ctl_discovery_void_word(d, bit_of(d, server));
		server->answered = false;
		d->next_server_retry.ns = 0; /* at once */
	}
	d->arrival_count -= d->arrival_count > 0; /* a steady turnover is no crowd */
	apus_ctl_graph_remove_participant(d->graph, &prefix);
}

/* Unicast and multicast arrive at different sockets, so an announcement can be read so much later
 * than the good-bye that followed it. */
#define DEPARTURE_NS (2 * APUS_NS_PER_SEC)

void apus_ctl_discovery_note_departure(struct apus_ctl_discovery *d,
				       const struct apus_prefix *prefix, struct apus_mono now)
{
	const struct apus_ctl_participant *p = apus_ctl_graph_participant(d->graph, prefix);

	/* A good-bye comes by multicast and by unicast. */
	for (uint32_t i = 0; !p && i < DEPARTURES_MAX; i++)
		if (apus_prefix_equal(&d->departures[i].prefix, prefix) &&
		    now.ns - d->departures[i].at.ns < DEPARTURE_NS)
			return;
	d->departures[d->departure_count++ % DEPARTURES_MAX] =
		(struct departure){*prefix, p ? peer_of(d, p)->stamp : APUS_WALL_NONE, now};
}

/* A participant that starts again under its old prefix announces itself with a later timestamp. */
bool apus_ctl_discovery_has_departed(const struct apus_ctl_discovery *d,
				     const struct apus_ctl_heard *heard, struct apus_mono now)
{
	for (uint32_t i = 0; i < DEPARTURES_MAX; i++) {
		const struct departure *gone = &d->departures[i];

		if (gone->at.ns && now.ns - gone->at.ns < DEPARTURE_NS &&
		    apus_prefix_equal(&gone->prefix, &heard->source) &&
		    heard->stamp.ns != APUS_WALL_NONE.ns &&
		    (gone->stamp.ns == APUS_WALL_NONE.ns || heard->stamp.ns <= gone->stamp.ns))
			return true;
	}
	return false;
}

static bool is_announced(const struct apus_ctl_participant *p, const struct apus_dp_addr *addr)
{
	const struct apus_wire_locators *list = &p->record.metatraffic_unicast;
	const struct apus_locator locator = apus_dp_addr_to_locator(addr);

	for (uint32_t i = 0; i < list->count; i++)
		if (memcmp(&list->at[i], &locator, sizeof(locator)) == 0)
			return true;
	return false;
}

/* An equal address proves nothing about another host, because addresses move between hosts. */
static bool has_same_socket(struct apus_ctl_discovery *d, const struct apus_ctl_participant *old,
			    const struct apus_ctl_participant *p)
{
	const struct apus_wire_locators *was = &old->record.metatraffic_unicast;
	const struct apus_wire_locators *is = &p->record.metatraffic_unicast;

	return peer_of(d, old)->is_on_this_host && peer_of(d, p)->is_on_this_host &&
	       was->count == is->count &&
	       memcmp(was->at, is->at, is->count * sizeof(is->at[0])) == 0 &&
	       (apus_dp_addr_equal(&old->proof, &p->metatraffic) ||
		(is_announced(old, &old->proof) && is_announced(p, &p->metatraffic)));
}

static bool announces_host(const struct apus_ctl_participant *p, struct apus_dp_addr addr)
{
	addr.port = (uint16_t)p->record.metatraffic_unicast.at[0].port;
	return is_announced(p, &addr);
}

/* Only a participant of the same host can know that. */
static bool is_named_dead(const struct apus_ctl_participant *old,
			  const struct apus_ctl_participant *p)
{
	uint32_t tag;

	memcpy(&tag, old->record.prefix.bytes + sizeof(struct apus_prefix) - sizeof(tag),
	       sizeof(tag));
	return apus_wire_dead_has(&p->record.dead, be32toh(tag)) &&
	       (apus_dp_addr_same_host(&old->proof, &p->metatraffic) ||
		(announces_host(p, old->proof) && announces_host(old, p->metatraffic)));
}

/* RTPS lets participants share a socket. Interop: in Cyclone DDS 0.10.2 those of one process do, and
 * their prefixes start with the same four bytes, unless DDS Security has rewritten them and set the
 * first bit. Fast DDS 2.9.1 gives each participant a port, as Apus does. */
static bool may_share_socket(const struct apus_ctl_participant *a,
			     const struct apus_ctl_participant *b)
{
	if (a->record.vendor == APUS_WIRE_VENDOR_CYCLONE)
		return memcmp(&a->record.prefix, &b->record.prefix, 4) == 0 ||
		       (a->record.prefix.bytes[0] | b->record.prefix.bytes[0]) & 0x80;
	return a->record.vendor != APUS_WIRE_VENDOR && a->record.vendor != APUS_WIRE_VENDOR_FASTDDS;
}

/* Under DDS Security every peer is authenticated, and the first six bytes of its prefix stand for the
 * subject of its certificate (DDS Security 1.1 §9.3.3). */
static bool may_succeed(const struct apus_ctl_discovery *d, const struct apus_ctl_participant *old,
			const struct apus_ctl_participant *p)
{
	return !is_server(old) && !is_server(p) &&
	       (!d->ops.authorise || memcmp(&old->record.prefix, &p->record.prefix, 6) == 0);
}

/* Only an earlier arrival can have lost its socket to `p`, whichever answer is read first. */
void apus_ctl_discovery_end_predecessors(struct apus_ctl_discovery *d,
					 const struct apus_ctl_participant *p, struct apus_mono now)
{
	struct apus_ctl_participant *old = apus_ctl_graph_next_participant(d->graph, NULL), *next;
	bool is_earlier = true;

	for (; old; old = next) {
		next = apus_ctl_graph_next_participant(d->graph, old);
		is_earlier &= old != p;
		if (old == p || old->local || !may_succeed(d, old, p) ||
		    !(is_named_dead(old, p) ||
		      (is_earlier && has_same_socket(d, old, p) && !may_share_socket(old, p))))
			continue;
		old->died = true;
		apus_counter_add(&d->counters.restarted, 1);
		apus_ctl_discovery_note_departure(d, &old->record.prefix, now);
		apus_ctl_discovery_forget(d, old);
	}
}

/* A peer that has yet to announce its time sent its announcement after the stamp. One of Apus that never does has a
 * known clock if it runs on this host. */
static void begin_unseen_time(struct apus_ctl_participant *p, const struct apus_ctl_heard *heard)
{
	p->unseen_first_ns = p->unseen_last_ns = INT64_MAX;
	p->clock_offset_ns = 0;
	if (p->record.vendor != APUS_WIRE_VENDOR)
		return;
	if (!is_relayed(p) && p->record.product >= APUS_WIRE_PRODUCT(0, 8, 0)) {
		p->unseen_last_ns = INT64_MIN;
		if (ckd_sub(&p->clock_offset_ns, heard->received.ns, heard->stamp.ns))
			p->clock_offset_ns = INT64_MAX;
	} else if (p->same_host && heard->stamp.ns != APUS_WALL_NONE.ns) {
		p->unseen_first_ns = heard->stamp.ns;
		p->unseen_last_ns = heard->received.ns;
	}
}

static void note_clock(struct apus_ctl_participant *p, const struct apus_ctl_heard *heard,
		       int64_t known_for_ns)
{
	p->unseen_first_ns = heard->clock.wall_ns - heard->clock.age_ns;
	p->unseen_last_ns = heard->clock.wall_ns - known_for_ns;
	p->clock_offset_ns = heard->received.ns - heard->clock.wall_ns;
}

int apus_ctl_discovery_keep(struct apus_ctl_discovery *d,
			    const struct apus_wire_participant_record *record,
			    const struct apus_ctl_source *source,
			    const struct apus_ctl_heard *heard, struct apus_mono now,
			    struct apus_ctl_participant **p_inout)
{
	struct apus_dp_addr before = {0};
	struct apus_ctl_participant *p;
	struct peer *peer;
	int result;

	if (*p_inout)
		before = (*p_inout)->metatraffic;
	result = apus_ctl_graph_add_participant_as(d->graph, record, source, p_inout);
	if (result < 0)
		return result;
	p = *p_inout;
	peer = peer_of(d, p);
	if (result == APUS_CTL_ADMITTED) {
		memset(peer, 0, sizeof(*peer));
		peer->arrived = peer->group_heard = now;
		peer->is_on_this_host = p->same_host && !is_relayed(p);
		count_arrival(d, now);
		begin_unseen_time(p, heard);
		p->is_known_server =
			apus_ctl_discovery_server_of(d, p) &&
			apus_prefix_equal(&apus_ctl_discovery_server_of(d, p)->translated,
					  &record->prefix);
	}
	if (heard->has_clock && record->vendor == APUS_WIRE_VENDOR &&
	    p->unseen_first_ns == INT64_MAX)
		note_clock(p, heard, now.ns - peer->arrived.ns);
	if (result != APUS_CTL_UNCHANGED) {
		apus_ctl_discovery_list_addresses(d, p, &source->from, now);
		if (!apus_dp_addr_equal(&before, &p->metatraffic)) {
			begin(peer);
			peer->proved = is_at_validated_address(p);
		}
		if (peer->proved && record->dead.count)
			apus_ctl_discovery_end_predecessors(d, p, now);
	}
	apus_ctl_discovery_follow_source(d, p, &source->from, now);
	peer->heard = now;
	peer->received_bytes += heard->bytes;
	d->next_expiry = apus_mono_min(d->next_expiry, expiry(p, peer));
	apus_ctl_discovery_await_silence(d, p);
	return result;
}
