/* SPDX-License-Identifier: Apache-2.0 */
/* Adds and removes remote participants, and estimates how many are arriving at once. */
#include "control/discovery/internal.h"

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
		count_arrival(d, now);
		p->is_known_server =
			apus_ctl_discovery_server_of(d, p) &&
			apus_prefix_equal(&apus_ctl_discovery_server_of(d, p)->translated,
					  &record->prefix);
	}
	if (result != APUS_CTL_UNCHANGED) {
		apus_ctl_discovery_list_addresses(d, p, &source->from, now);
		if (!apus_dp_addr_equal(&before, &p->metatraffic)) {
			begin(peer);
			peer->proved = is_at_validated_address(p);
		}
	}
	apus_ctl_discovery_follow_source(d, p, &source->from, now);
	peer->heard = now;
	peer->received_bytes += heard->bytes;
	d->next_expiry = apus_mono_min(d->next_expiry, expiry(p, peer));
	apus_ctl_discovery_await_silence(d, p);
	return result;
}
