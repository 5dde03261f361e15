/* SPDX-License-Identifier: Apache-2.0 */
/* Sends announcements, and keeps what goes to an unvalidated address below three times the bytes
 * that came from its participant. */
#include "control/discovery/internal.h"

#include <string.h>

/* RTPS header, INFO_TS and DATA header around an announcement. */
#define ANNOUNCEMENT_HEAD_BYTES 56
/* IP and UDP headers: they reach the address as well, though they do not count as received. */
#define IPV4_HEAD_BYTES 28
#define IPV6_HEAD_BYTES 48
/* What may be sent to an unvalidated address for each byte received from it. */
#define AMPLIFICATION 3
/* Most that a participant may be sent at unvalidated addresses for what it sent earlier. It covers
 * a few tries of each address, and is no burst that could hurt a third party. */
#define SAVED_CREDIT_BYTES 32768

void apus_ctl_discovery_tell_servers(struct apus_ctl_discovery *d, bool all)
{
	for (uint32_t i = 0; i < d->config.server_count; i++) {
		if (!all && (d->server[i].answered || !d->server[i].addr.family))
			continue;
		d->client_news = false;
		d->ops.announce_client(d->ops.user, &d->server[i].addr, &d->guid, d->client.at,
				       d->client.bytes, false);
		apus_counter_add(&d->counters.server_announcements, 1);
	}
}

void apus_ctl_discovery_send_to(struct apus_ctl_discovery *d, const struct apus_dp_addr *to)
{
	if (d->client_news)
		apus_ctl_discovery_tell_servers(d, true);
	d->ops.announce(d->ops.user, to, &d->guid, d->self.at, d->self.bytes, false);
	apus_counter_add(&d->counters.announcements_sent, 1);
}

static size_t timed_bytes(const struct apus_ctl_discovery *d)
{
	return d->self.bytes + (d->has_stored_writer ? APUS_WIRE_CLOCK_BYTES : 0);
}

const uint8_t *apus_ctl_discovery_timed_self(struct apus_ctl_discovery *d, struct apus_wall wall,
					     struct apus_mono now, size_t *bytes_out)
{
	*bytes_out = timed_bytes(d);
	if (!d->has_stored_writer)
		return d->self.at;
	memcpy(d->timed_self, d->self.at, d->self.bytes);
	apus_wire_clock_append(d->timed_self, d->self.bytes,
			       (struct apus_wire_clock){wall.ns, now.ns - d->begun.ns});
	return d->timed_self;
}

static uint64_t answer_bytes(const struct apus_ctl_discovery *d)
{
	return timed_bytes(d) + ANNOUNCEMENT_HEAD_BYTES;
}

/* Books what is about to be sent to a participant; false if it could amplify. reserved: what must still fit
 * behind it. */
static bool book(struct apus_ctl_discovery *d, const struct apus_ctl_participant *p, uint64_t bytes,
		 uint64_t reserved)
{
	uint64_t head = p->metatraffic.family == AF_INET ? IPV4_HEAD_BYTES : IPV6_HEAD_BYTES;
	struct peer *peer = peer_of(d, p);

	if (peer->proved)
		return true;
	bytes += head;
	if (reserved)
		reserved += head;
	if (peer->sent_bytes + bytes + reserved >= AMPLIFICATION * peer->received_bytes)
		return false;
	peer->sent_bytes += bytes;
	return true;
}

bool apus_ctl_discovery_may_send(struct apus_ctl_discovery *d, const struct apus_prefix *dest,
				 uint32_t bytes)
{
	struct apus_ctl_participant *p = apus_ctl_graph_participant(d->graph, dest);
	struct peer *peer = p ? peer_of(d, p) : NULL;

	/* It understands nothing else before our announcement: HEARTBEATs must not use up what that needs. */
	if (p && (p->local || book(d, p, bytes, peer->answer_due.ns ? answer_bytes(d) : 0)))
		return true;
	if (p)
		peer->withheld = peer->has_withheld_any = true;
	apus_counter_add(&d->counters.datagrams_withheld, 1);
	return false;
}

/* Sends to a participant's own address, unless that could amplify. */
void apus_ctl_discovery_send_directly(struct apus_ctl_discovery *d,
				      const struct apus_ctl_participant *p)
{
	if (!p->metatraffic.family)
		return;
	if (book(d, p, answer_bytes(d), 0))
		apus_ctl_discovery_send_to(d, &p->metatraffic);
	else
		apus_counter_add(&d->counters.answers_withheld, 1);
}

void apus_ctl_discovery_cap_credit(struct peer *peer)
{
	uint64_t earned = AMPLIFICATION * peer->received_bytes;

	if (earned > peer->sent_bytes + SAVED_CREDIT_BYTES)
		peer->sent_bytes = earned - SAVED_CREDIT_BYTES;
}
