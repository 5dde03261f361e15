/* SPDX-License-Identifier: Apache-2.0 */
/* See udp.h. */
#include "control/participant/status/udp.h"

#include "dataplane/worker/plain.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <sys/param.h>

#define NAME_BYTES 192

typedef void visit_fn(struct apus_participant *, const struct apus_stats_row *);

static uint32_t count_groups(const struct apus_udp *udp)
{
	uint32_t count = 0;

	for (const struct apus_udp_stream *s = udp->unicast.next; s; s = s->next)
		count++;
	return count;
}

uint32_t apus_ctl_udp_count(const struct apus_participant *p, uint64_t *group_count)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < p->worker_count; i++)
		for (const struct apus_udp *udp = p->workers[i]->plain_ports; udp;
		     udp = udp->next) {
			count++;
			*group_count += count_groups(udp);
		}
	return count;
}

static const char *ip_text(const struct apus_dp_addr *a, char text_out[INET6_ADDRSTRLEN])
{
	return inet_ntop(a->family, a->family == AF_INET6 ? a->ip : a->ip + 12, text_out,
			 INET6_ADDRSTRLEN);
}

/* "233.215.21.4:10378 from 10.0.0.1 on eth1", or for unicast "2368 on eth1". */
static const char *name_of(const struct apus_udp_stream *s, char name_out[NAME_BYTES])
{
	const bool is_v6 = s->stream.to.family == AF_INET6, has_source = s->stream.source.family;
	char group[INET6_ADDRSTRLEN + 3] = "", text[INET6_ADDRSTRLEN];

	if (s->stream.group_idx >= 0)
		snprintf(group, sizeof(group),
			 is_v6 ? "[%s]:" : "%s:", ip_text(&s->stream.to, text));
	snprintf(name_out, NAME_BYTES, "%s%u%s%s%s%s", group, s->stream.to.port,
		 has_source ? " from " : "", has_source ? ip_text(&s->stream.source, text) : "",
		 *s->interface ? " on " : "", s->interface);
	return name_out;
}

/* These are no DDS entities. The last byte has the kind of entity that RTPS leaves unknown. */
static struct apus_guid guid_of(const struct apus_participant *p, uint32_t number)
{
	struct apus_guid guid = apus_participant_guid(p);
	const uint32_t entity = htonl(number << 8);

	memcpy(guid.bytes + 12, &entity, sizeof(entity));
	return guid;
}

/* Rounded up, so that 0 means never. */
static uint64_t age_ms(uint64_t received_ns)
{
	return received_ns ? (uint64_t)MAX(apus_mono_now().ns - (int64_t)received_ns, 0) /
					     APUS_NS_PER_MS +
				     1
			   : 0;
}

static void visit_group(struct apus_participant *p, const struct apus_udp_stream *s,
			visit_fn *visit)
{
	const struct apus_stat stats[] = {
		{"group.datagrams", apus_counter_get(&s->stream.datagrams)},
		/* Relaxed: see the member. */
		{"group.dropped", atomic_load_explicit(&s->stream.dropped, memory_order_relaxed)},
		{"group.last_arrival_ms", age_ms(apus_counter_get(&s->stream.received_ns))},
	};
	char name[NAME_BYTES];

	visit(p, &(struct apus_stats_row){
			 APUS_STATS_UDP_GROUP, guid_of(p, (uint32_t)s->stream.group_idx),
			 name_of(s, name), stats[0].value + stats[1].value ? "" : "silent", 0,
			 stats, APUS_ARRAY_LENGTH(stats)});
}

/* A port that has opened no socket for unicast is named after its first group. */
static void visit_port(struct apus_participant *p, struct apus_udp *udp, visit_fn *visit)
{
	const struct apus_dp_plain_losses losses = apus_dp_plain_measure(udp);
	const struct apus_udp_stream *named = udp->unicast.stream.to.port || !udp->unicast.next
						      ? &udp->unicast
						      : udp->unicast.next;
	const struct apus_stat stats[] = {
		{"udp.datagrams", apus_counter_get(&udp->datagrams)},
		{"udp.bytes", apus_counter_get(&udp->bytes)},
		{"udp.dropped", losses.dropped},
		{"udp.missed", losses.usage.missed},
		{"udp.waiting_bytes", losses.usage.waiting_bytes},
		{"udp.last_arrival_ms", age_ms(apus_counter_get(&udp->received_ns))},
		{"udp.sent", apus_counter_get(&udp->sent)},
	};
	char name[NAME_BYTES];

	visit(p, &(struct apus_stats_row){APUS_STATS_UDP_PORT, guid_of(p, udp->serial),
					  name_of(named, name), "", count_groups(udp), stats,
					  APUS_ARRAY_LENGTH(stats)});
	for (const struct apus_udp_stream *s = udp->unicast.next; s; s = s->next)
		visit_group(p, s, visit);
}

void apus_ctl_udp_visit(struct apus_participant *p, visit_fn *visit)
{
	for (uint32_t i = 0; i < p->worker_count; i++) {
		for (struct apus_udp *udp = p->workers[i]->plain_ports; udp; udp = udp->next) {
			pthread_mutex_lock(&udp->lock);
			visit_port(p, udp, visit);
			pthread_mutex_unlock(&udp->lock);
		}
	}
}
