/* SPDX-License-Identifier: Apache-2.0 */
/* What a participant tells about itself and its domain: reports, visits, counters. */
#include "base/shared/cancel.h"
#include "base/error.h"
#include "control/participant/builtin/builtin.h"
#include "control/participant/net/net.h"
#include "control/participant/status/status.h"

#include "control/participant/shm/shm.h"
#include "control/graph/visit.h"
#include "dataplane/io/relay/relay.h"

#include <apus/raw.h>
#include <apus/store.h>

#include <arpa/inet.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

/* --- report -------------------------------------------------------------------------------------- */

/* A text that grows in the caller's buffer; `overflow` if it did not fit. */
struct text {
	char *at;
	size_t left;
	bool overflow;
};

__attribute__((format(printf, 2, 3))) static void line(struct text *t, const char *format, ...)
{
	va_list args;
	int n;

	va_start(args, format);
	n = vsnprintf(t->at, t->left, format, args);
	va_end(args);
	if (n < 0 || (size_t)n >= t->left) {
		t->overflow = true;
		return;
	}
	t->at += n;
	t->left -= (size_t)n;
}

static void report_worker(struct text *t, const struct apus_participant *p, uint32_t i)
{
	const struct apus_dp_worker *w = p->workers[i];
	const struct apus_dp_queue *q = w->config.queue;

	line(t, "worker.%u: %s, port %u, %s%s%s\n", i, w->spawned ? "spawned" : "driven",
	     q->unicast_port, apus_dp_queue_kind_name(q->kind),
	     q->fallback_reason[0] ? " because " : "", q->fallback_reason);
}

static void report_refusal(struct text *t, const char *name, struct apus_dp_queue *q)
{
	int outage = apus_dp_relay_queue_outage(q);

	if (outage != 0 && outage != APUS_ENOENT && outage != APUS_ETIMEDOUT)
		line(t, "warning: the I/O daemon '%s' refuses port %u: %s\n", name, q->unicast_port,
		     apus_strerror(outage));
}

/* Whether there is a process the control thread knows best: it sleeps on its queue, while a driven
 * worker may not be polled for long. */
static void report_outages(struct text *t, const struct apus_participant *p)
{
	struct apus_dp_queue *meta = p->control->config.queue;
	const char *name = p->config.relay_name;
	bool hangs;

	if (meta->kind != APUS_DP_QUEUE_WORKER)
		return;
	if (apus_dp_relay_queue_outage(meta) == APUS_ENOENT)
		line(t, "warning: the I/O daemon '%s' is gone, and the network with it\n", name);
	report_refusal(t, name, meta);
	hangs = apus_dp_relay_queue_outage(meta) == APUS_ETIMEDOUT;
	for (uint32_t i = 0; i < p->worker_count; i++) {
		report_refusal(t, name, p->workers[i]->config.queue);
		hangs |= apus_dp_relay_queue_outage(p->workers[i]->config.queue) == APUS_ETIMEDOUT;
	}
	if (hangs)
		line(t, "warning: the I/O daemon '%s' does not respond; resume or restart it\n",
		     name);
	if (apus_dp_relay_queue_outage(meta) == 0 && apus_dp_relay_queue_port_state(meta).is_deaf)
		line(t,
		     "warning: the port of the I/O daemon '%s' has no link; the daemon's log says why\n",
		     name);
}

static void report_pages(struct text *t, const struct apus_participant *p)
{
	uint32_t huge = 0, ordinary = 0;

	for (const struct apus_writer *w = p->writers; w; w = w->next)
		*(w->dp->cache.pool.segment.huge ? &huge : &ordinary) += 1;
	for (const struct apus_reader *r = p->readers; r; r = r->next)
		*(r->dp->pool.segment.huge ? &huge : &ordinary) += 1;
	line(t, "pages: %u pools on 2 MiB pages, %u on ordinary ones\n", huge, ordinary);
}

static void report_shm(struct text *t, const struct apus_participant *p)
{
	struct apus_ctl_shm_summary shm;

	apus_ctl_domain_shm_state(p, &shm);
	if (!shm.directory) {
		line(t, "shm: off%s%s\n", p->shm_status->refusal[0] ? " because " : "",
		     p->shm_status->refusal);
		return;
	}
	line(t, "shm: in %s with %u participants: %u matches written, %u read\n", shm.directory,
	     shm.participants, shm.written, shm.read);
	line(t,
	     "shm: %llu KiB for others to map; %u of %u pools and %u of %u logs on 2 MiB pages\n",
	     (unsigned long long)(shm.bytes / 1024), shm.huge, shm.pools, shm.huge_logs, shm.logs);
	for (int why = APUS_SHM_VERSION; why < APUS_SHM_REASONS; why++)
		if (shm.fallbacks[why])
			line(t, "shm: %u matches take the network: %s\n", shm.fallbacks[why],
			     apus_shm_reason_text(why));
	for (int why = APUS_SHM_VERSION; why < APUS_SHM_REASONS; why++)
		if (shm.fallbacks[why])
			line(t, "warning: not through shared memory: %s\n",
			     apus_shm_reason_text(why));
}

int apus_participant_report(const struct apus_participant *participant, char *text_out,
			    size_t text_bytes)
{
	APUS_DEFER_CANCEL;
	struct apus_participant *p = (struct apus_participant *)participant;
	struct text t = {text_out, text_bytes, false};
	char warning[256];

	if (!participant || !text_out || text_bytes == 0)
		return apus_fail_argument();
	if (!apus_dp_alive(p->fork_count))
		return APUS_ECLOSED;
	text_out[0] = '\0';
	pthread_mutex_lock(&p->lock);
	line(&t, "domain: %u\nparticipant.index: %u\n", p->config.domain, p->net->participant_idx);
	for (size_t i = 0; i < p->interface_count; i++) {
		const struct apus_dp_netif *n = &p->interfaces[i];
		char address[INET6_ADDRSTRLEN];

		line(&t, "interface: %s %s%s\n", n->name,
		     inet_ntop(n->family == AF_INET6 ? AF_INET6 : AF_INET,
			       n->family == AF_INET6 ? n->ipv6 : n->ipv4, address, sizeof(address)),
		     n->loopback ? " (loopback)" : "");
	}
	if (p->net->port && p->net->plugin->port_warning(p->net->port, warning, sizeof(warning)))
		line(&t, "warning: %s\n", warning);
	if (p->net->port && p->net->plugin->port_lacks_zero_copy(p->net->port))
		line(&t, "af_xdp: copies each frame, because the driver offers no zero copy\n");
	report_outages(&t, p);
	line(&t, "metatraffic: port %u\n", p->control->config.queue->unicast_port);
	for (uint32_t i = 0; i < p->worker_count; i++)
		report_worker(&t, p, i);
	report_pages(&t, p);
	report_shm(&t, p);
	pthread_mutex_unlock(&p->lock);
	return t.overflow ? APUS_ELIMIT : 0;
}

/* --- visits -------------------------------------------------------------------------------------- */

int apus_visit_participants(struct apus_participant *participant,
			    bool (*visit)(const struct apus_participant_info *, void *), void *user)
{
	APUS_DEFER_CANCEL;
	int n;

	if (!participant || !visit)
		return apus_fail_argument();
	if (!apus_dp_alive(participant->fork_count))
		return APUS_ECLOSED;
	pthread_mutex_lock(&participant->lock);
	n = apus_ctl_visit_participants(participant->graph, visit, user);
	pthread_mutex_unlock(&participant->lock);
	return n;
}

int apus_visit_endpoints(struct apus_participant *participant,
			 bool (*visit)(const struct apus_endpoint_info *, void *), void *user)
{
	APUS_DEFER_CANCEL;
	int n;

	if (!participant || !visit)
		return apus_fail_argument();
	if (!apus_dp_alive(participant->fork_count))
		return APUS_ECLOSED;
	pthread_mutex_lock(&participant->lock);
	n = apus_ctl_visit_endpoints(participant->graph, visit, user);
	pthread_mutex_unlock(&participant->lock);
	return n;
}

/* --- counters ------------------------------------------------------------------------------------ */

/* A counter of a struct: its name and where it stands. */
struct named {
	const char *name;
	size_t offset;
};

#define COUNTER(type, field, text)                 \
	{                                          \
		text, offsetof(struct type, field) \
	}

static const struct named worker_counters[] = {
	COUNTER(apus_dp_worker_counters, rx_submessages, "rx.submessages"),
	COUNTER(apus_dp_worker_counters, rx_malformed, "rx.malformed"),
	COUNTER(apus_dp_worker_counters, rx_not_rtps, "rx.not_rtps"),
	COUNTER(apus_dp_worker_counters, rx_own, "rx.own"),
	COUNTER(apus_dp_worker_counters, rx_other_dest, "rx.other_destination"),
	COUNTER(apus_dp_worker_counters, rx_unmatched, "rx.unmatched"),
	COUNTER(apus_dp_worker_counters, rx_skipped, "rx.skipped"),
	COUNTER(apus_dp_worker_counters, adoptions, "worker.adoptions"),
	COUNTER(apus_dp_worker_counters, pulses, "worker.pulses"),
	COUNTER(apus_dp_worker_counters, pulses_lost, "worker.pulses_lost"),
	COUNTER(apus_dp_worker_counters, lock_revocations, "worker.lock_revocations"),
};

static const struct named worker_peaks[] = {
	COUNTER(apus_dp_worker_counters, jitter.gap.shown_ns, "worker.longest_gap_ns"),
	COUNTER(apus_dp_worker_counters, jitter.poll.shown_ns, "worker.longest_poll_ns"),
};

static const struct named queue_counters[] = {
	COUNTER(apus_dp_queue_counters, rx, "queue.rx"),
	COUNTER(apus_dp_queue_counters, rx_bytes, "queue.rx_bytes"),
	COUNTER(apus_dp_queue_counters, rx_truncated, "queue.rx_truncated"),
	COUNTER(apus_dp_queue_counters, rx_starved, "queue.rx_starved"),
	COUNTER(apus_dp_queue_counters, rx_ring_full, "queue.rx_ring_full"),
	COUNTER(apus_dp_queue_counters, rx_errors, "queue.rx_errors"),
	COUNTER(apus_dp_queue_counters, rx_time[APUS_DP_TIMESTAMPS_NIC], "queue.rx_time_nic"),
	COUNTER(apus_dp_queue_counters, rx_time[APUS_DP_TIMESTAMPS_OFF], "queue.rx_time_poll"),
	COUNTER(apus_dp_queue_counters, rx_time[APUS_DP_TIMESTAMPS_KERNEL], "queue.rx_time_kernel"),
	COUNTER(apus_dp_queue_counters, tx, "queue.tx"),
	COUNTER(apus_dp_queue_counters, tx_bytes, "queue.tx_bytes"),
	COUNTER(apus_dp_queue_counters, tx_dropped, "queue.tx_dropped"),
	COUNTER(apus_dp_queue_counters, tx_delayed, "queue.tx_delayed"),
	COUNTER(apus_dp_queue_counters, lanes, "queue.host_sockets"),
	COUNTER(apus_dp_queue_counters, tx_segmented, "queue.tx_segmented"),
	COUNTER(apus_dp_queue_counters, segment_refusals, "queue.segment_refusals"),
	COUNTER(apus_dp_queue_counters, ring_switches, "queue.ring_switches"),
	COUNTER(apus_dp_queue_counters, foreign_calls, "queue.foreign_calls"),
	COUNTER(apus_dp_queue_counters, syscalls, "queue.syscalls"),
	COUNTER(apus_dp_queue_counters, detached, "queue.detached"),
	COUNTER(apus_dp_queue_counters, reattached, "queue.reattached"),
};

struct kernel_counters {
	struct apus_counter overflows;
};

static const struct named kernel_counters[] = {
	COUNTER(kernel_counters, overflows, "queue.rx_overflow"),
};

static const struct named security_counters[] = {
	COUNTER(apus_sec_counters, handshakes, "security.handshakes"),
	COUNTER(apus_sec_counters, refused_peers, "security.refused_peers"),
	COUNTER(apus_sec_counters, refused_endpoints, "security.refused_endpoints"),
	COUNTER(apus_sec_counters, rx_rejected, "security.rx_rejected"),
	COUNTER(apus_sec_counters, rx_no_key, "security.rx_no_key"),
	COUNTER(apus_sec_counters, tx_dropped, "security.tx_dropped"),
};

static const struct named security_gauges[] = {
	COUNTER(apus_sec_time_left, certificate, "security.seconds_left.certificate"),
	COUNTER(apus_sec_time_left, grant, "security.seconds_left.grant"),
	COUNTER(apus_sec_time_left, ca, "security.seconds_left.ca"),
	COUNTER(apus_sec_time_left, crl, "security.seconds_left.crl"),
};

static const struct named store_counters[] = {
	COUNTER(apus_participant, store_counters[APUS_STORE_CAUGHT_UP], "store.caught_up"),
	COUNTER(apus_participant, store_counters[APUS_STORE_PEERS], "store.peers"),
	COUNTER(apus_participant, store_counters[APUS_STORE_DAMAGED], "store.damaged"),
	COUNTER(apus_participant, store_counters[APUS_STORE_DIFFERENCES], "store.differences"),
	COUNTER(apus_participant, store_counters[APUS_STORE_WAL_BYTES], "store.wal_bytes"),
};

static const struct named recorder_counters[] = {
	COUNTER(apus_participant, recorder_counters[APUS_RECORDER_SAMPLES], "record.samples"),
	COUNTER(apus_participant, recorder_counters[APUS_RECORDER_BYTES], "record.bytes"),
	COUNTER(apus_participant, recorder_counters[APUS_RECORDER_MISSED], "record.missed"),
	COUNTER(apus_participant, recorder_counters[APUS_RECORDER_WAITING_BYTES],
		"record.waiting_bytes"),
	COUNTER(apus_participant, recorder_counters[APUS_RECORDER_PARTS], "record.parts"),
	COUNTER(apus_participant, recorder_counters[APUS_RECORDER_DELETED_PARTS],
		"record.deleted_parts"),
	COUNTER(apus_participant, recorder_counters[APUS_RECORDER_DISK_BYTES], "record.disk_bytes"),
	COUNTER(apus_participant, recorder_counters[APUS_RECORDER_INCIDENTS], "record.incidents"),
};

static const struct named graph_counters[] = {
	COUNTER(apus_ctl_graph_counters, refused_participants, "discovery.refused.participants"),
	COUNTER(apus_ctl_graph_counters, refused_local, "discovery.refused.local"),
	COUNTER(apus_ctl_graph_counters, refused_writers, "discovery.refused.writers"),
	COUNTER(apus_ctl_graph_counters, refused_readers, "discovery.refused.readers"),
	COUNTER(apus_ctl_graph_counters, refused_bytes, "discovery.refused.bytes"),
	COUNTER(apus_ctl_graph_counters, refused_matches, "discovery.refused.matches"),
	COUNTER(apus_ctl_graph_counters, refused_qos, "discovery.refused.qos"),
	COUNTER(apus_ctl_graph_counters, refused_orphans, "discovery.refused.orphans"),
	COUNTER(apus_ctl_graph_counters, unmatched_full, "discovery.unmatched_full"),
	COUNTER(apus_ctl_graph_counters, stale, "discovery.stale"),
};

static const struct named discovery_counters[] = {
	COUNTER(apus_ctl_discovery_counters, announcements_sent, "discovery.announcements"),
	COUNTER(apus_ctl_discovery_counters, answers_withheld, "discovery.answers_withheld"),
	COUNTER(apus_ctl_discovery_counters, asked_again, "discovery.asked_again"),
	COUNTER(apus_ctl_discovery_counters, datagrams_withheld, "discovery.datagrams_withheld"),
	COUNTER(apus_ctl_discovery_counters, restarted, "discovery.restarted"),
	COUNTER(apus_ctl_discovery_counters, outdated, "discovery.outdated"),
	COUNTER(apus_ctl_discovery_counters, participants_heard, "discovery.heard"),
	COUNTER(apus_ctl_discovery_counters, own, "discovery.own"),
	COUNTER(apus_ctl_discovery_counters, foreign, "discovery.foreign"),
	COUNTER(apus_ctl_discovery_counters, orphans, "discovery.orphans"),
	COUNTER(apus_ctl_discovery_counters, lapsed, "discovery.lapsed"),
	COUNTER(apus_ctl_discovery_counters, departed, "discovery.departed"),
	COUNTER(apus_ctl_discovery_counters, server_announcements,
		"discovery.server_announcements"),
	COUNTER(apus_ctl_discovery_counters, relayed, "discovery.relayed"),
	COUNTER(apus_ctl_discovery_counters, path_changes, "discovery.path_changes"),
	COUNTER(apus_ctl_discovery_counters, impostors, "discovery.impostors"),
};

static const struct named publisher_counters[] = {
	COUNTER(apus_ctl_publisher_counters, published, "snapshots.published"),
	COUNTER(apus_ctl_publisher_counters, reclaimed, "snapshots.reclaimed"),
	COUNTER(apus_ctl_publisher_counters, deferred, "snapshots.deferred"),
	COUNTER(apus_ctl_publisher_counters, filters_refused, "snapshots.filters_refused"),
};

static const struct named type_counters[] = {
	COUNTER(apus_ctl_types_counters, learnt, "types.learnt"),
	COUNTER(apus_ctl_types_counters, unwanted, "types.unwanted"),
	COUNTER(apus_ctl_types_counters, forged, "types.forged"),
	COUNTER(apus_ctl_types_counters, unusable, "types.unusable"),
	COUNTER(apus_ctl_types_counters, refused, "types.refused"),
	COUNTER(apus_ctl_types_counters, given_up, "types.given_up"),
};

static const struct named builtin_counters[] = {
	COUNTER(apus_ctl_builtins, type_counters.asked, "types.asked"),
	COUNTER(apus_ctl_builtins, type_counters.answered, "types.answered"),
	COUNTER(apus_ctl_builtins, type_counters.withheld, "types.withheld"),
	COUNTER(apus_ctl_builtins, malformed_records, "discovery.malformed"),
};

static const struct named net_counters[] = {
	COUNTER(apus_ctl_net, address_changes, "discovery.address_changes"),
	COUNTER(apus_ctl_net, path_counters.hosts_up[0], "path.1.hosts_up"),
	COUNTER(apus_ctl_net, path_counters.hosts_down[0], "path.1.hosts_down"),
	COUNTER(apus_ctl_net, path_counters.received[0], "path.1.received"),
	COUNTER(apus_ctl_net, path_counters.first[0], "path.1.first"),
	COUNTER(apus_ctl_net, path_counters.missed[0], "path.1.missed"),
	COUNTER(apus_ctl_net, path_counters.hosts_up[1], "path.2.hosts_up"),
	COUNTER(apus_ctl_net, path_counters.hosts_down[1], "path.2.hosts_down"),
	COUNTER(apus_ctl_net, path_counters.received[1], "path.2.received"),
	COUNTER(apus_ctl_net, path_counters.first[1], "path.2.first"),
	COUNTER(apus_ctl_net, path_counters.missed[1], "path.2.missed"),
	COUNTER(apus_ctl_net, path_counters.lost, "path.lost"),
};

static const struct named memory_counters[] = {
	COUNTER(apus_participant, budget.used_bytes, "memory.used_bytes"),
	COUNTER(apus_participant, budget.growths, "memory.growths"),
	COUNTER(apus_participant, budget.refusals, "memory.refusals"),
};

static const struct named shm_counters[] = {
	COUNTER(apus_ctl_shm_counters, links, "shm.links"),
	COUNTER(apus_ctl_shm_counters, matches, "shm.matches"),
	COUNTER(apus_ctl_shm_counters, fallbacks, "shm.fallbacks"),
	COUNTER(apus_ctl_shm_counters, by_version, "shm.fallbacks.version"),
	COUNTER(apus_ctl_shm_counters, by_user, "shm.fallbacks.user"),
	COUNTER(apus_ctl_shm_counters, by_directory, "shm.fallbacks.directory"),
	COUNTER(apus_ctl_shm_counters, by_unreachable, "shm.fallbacks.unreachable"),
	COUNTER(apus_ctl_shm_counters, by_readers, "shm.fallbacks.readers"),
	COUNTER(apus_ctl_shm_counters, by_matches, "shm.fallbacks.matches"),
	COUNTER(apus_ctl_shm_counters, by_size, "shm.fallbacks.size"),
	COUNTER(apus_ctl_shm_counters, by_memory, "shm.fallbacks.memory"),
	COUNTER(apus_ctl_shm_counters, by_refused, "shm.fallbacks.refused"),
	COUNTER(apus_ctl_shm_counters, deaths, "shm.deaths"),
	COUNTER(apus_ctl_shm_counters, malformed, "shm.malformed"),
};

static const struct named reader_counters[] = {
	COUNTER(apus_dp_reader_counters, received, "reader.received"),
	COUNTER(apus_dp_reader_counters, delivered, "reader.delivered"),
	COUNTER(apus_dp_reader_counters, duplicates, "reader.duplicates"),
	COUNTER(apus_dp_reader_counters, stored_late, "reader.stored_late"),
	COUNTER(apus_dp_reader_counters, stored_doubts, "reader.stored_doubts"),
	COUNTER(apus_dp_reader_counters, beyond, "reader.beyond_window"),
	COUNTER(apus_dp_reader_counters, held, "reader.held"),
	COUNTER(apus_dp_reader_counters, held_full, "reader.held_full"),
	COUNTER(apus_dp_reader_counters, too_large, "reader.too_large"),
	COUNTER(apus_dp_reader_counters, bad_key, "reader.bad_key"),
	COUNTER(apus_dp_reader_counters, no_slot, "reader.no_slot"),
	COUNTER(apus_dp_reader_counters, fragments, "reader.fragments"),
	COUNTER(apus_dp_reader_counters, bad_fragment, "reader.bad_fragment"),
	COUNTER(apus_dp_reader_counters, late_fragments, "reader.late_fragments"),
	COUNTER(apus_dp_reader_counters, assembly_full, "reader.assembly_full"),
	COUNTER(apus_dp_reader_counters, incomplete, "reader.incomplete"),
	COUNTER(apus_dp_reader_counters, nack_frags_sent, "reader.nack_frags"),
	COUNTER(apus_dp_reader_counters, heartbeats, "reader.heartbeats"),
	COUNTER(apus_dp_reader_counters, gaps, "reader.gaps"),
	COUNTER(apus_dp_reader_counters, acknacks_sent, "reader.acknacks"),
	COUNTER(apus_dp_reader_counters, other_route, "reader.other_route"),
	COUNTER(apus_dp_reader_counters, shm_broken, "reader.shm_broken"),
	COUNTER(apus_dp_reader_counters, lent, "reader.lent"),
	COUNTER(apus_dp_reader_counters, express, "reader.express"),
	COUNTER(apus_dp_reader_counters, matches_refused, "reader.matches_refused"),
	COUNTER(apus_dp_reader_counters, filter_info, "reader.filter_info"),
	COUNTER(apus_dp_reader_counters, results[APUS_DP_STORED], "reader.stored"),
	COUNTER(apus_dp_reader_counters, results[APUS_DP_DISPLACED], "reader.displaced"),
	COUNTER(apus_dp_reader_counters, results[APUS_DP_NOTICE], "reader.notices"),
	COUNTER(apus_dp_reader_counters, results[APUS_DP_IGNORED], "reader.ignored"),
	COUNTER(apus_dp_reader_counters, results[APUS_DP_REJECTED_FILTER],
		"reader.rejected.filter"),
	COUNTER(apus_dp_reader_counters, results[APUS_DP_REJECTED_OWNERSHIP],
		"reader.rejected.ownership"),
	COUNTER(apus_dp_reader_counters, results[APUS_DP_REJECTED_RATE], "reader.rejected.rate"),
	COUNTER(apus_dp_reader_counters, results[APUS_DP_REJECTED_ORDER], "reader.rejected.order"),
	COUNTER(apus_dp_reader_counters, results[APUS_DP_REJECTED_SET], "reader.rejected.set"),
	COUNTER(apus_dp_reader_counters, results[APUS_DP_WITHHELD], "reader.withheld"),
	COUNTER(apus_dp_reader_counters, results[APUS_DP_EXPIRED], "reader.expired"),
	COUNTER(apus_dp_reader_counters, results[APUS_DP_REFUSED], "reader.refused"),
	COUNTER(apus_dp_reader_counters, results[APUS_DP_MALFORMED], "reader.malformed"),
	COUNTER(apus_dp_reader_counters, values_refused, "reader.values_refused"),
};

static const struct named inbox_counters[] = {
	COUNTER(apus_dp_inbox_counters, refusals[APUS_DP_REFUSED_INSTANCES],
		"reader.refused.instances"),
	COUNTER(apus_dp_inbox_counters, refusals[APUS_DP_REFUSED_SAMPLES],
		"reader.refused.samples"),
	COUNTER(apus_dp_inbox_counters, refusals[APUS_DP_REFUSED_PER_INSTANCE],
		"reader.refused.per_instance"),
	COUNTER(apus_dp_inbox_counters, refusals[APUS_DP_REFUSED_SLOTS], "reader.refused.slots"),
	COUNTER(apus_dp_inbox_counters, sets_released, "reader.sets_released"),
	COUNTER(apus_dp_inbox_counters, sets_dropped, "reader.sets_dropped"),
	COUNTER(apus_dp_inbox_counters, late, "reader.late"),
	COUNTER(apus_dp_inbox_counters, lost[APUS_DP_LOST_REPLACED], "reader.replaced"),
	COUNTER(apus_dp_inbox_counters, lost[APUS_DP_LOST_ON_THE_WAY], "reader.lost.on_the_way"),
	COUNTER(apus_dp_inbox_counters, lost[APUS_DP_LOST_TOO_LARGE], "reader.lost.too_large"),
	COUNTER(apus_dp_inbox_counters, lost[APUS_DP_LOST_NO_ROOM], "reader.lost.no_room"),
	COUNTER(apus_dp_inbox_counters, lost[APUS_DP_LOST_WITH_SET], "reader.lost.with_set"),
	COUNTER(apus_dp_inbox_counters, lost[APUS_DP_LOST_MALFORMED], "reader.lost.malformed"),
	COUNTER(apus_dp_inbox_counters, pruned, "reader.pruned"),
	COUNTER(apus_dp_inbox_counters, restored, "reader.restored"),
};

static const struct named writer_counters[] = {
	COUNTER(apus_dp_writer_counters, written, "writer.written"),
	COUNTER(apus_dp_writer_counters, batches, "writer.batches"),
	COUNTER(apus_dp_writer_counters, displaced, "writer.displaced"),
	COUNTER(apus_dp_writer_counters, expired, "writer.expired"),
	COUNTER(apus_dp_writer_counters, data_sent, "writer.data"),
	COUNTER(apus_dp_writer_counters, repairs, "writer.repairs"),
	COUNTER(apus_dp_writer_counters, group_repairs, "writer.group_repairs"),
	COUNTER(apus_dp_writer_counters, current_values, "writer.current_values"),
	COUNTER(apus_dp_writer_counters, multicast_fallbacks, "writer.multicast_fallbacks"),
	COUNTER(apus_dp_writer_counters, suppressed, "writer.suppressed"),
	COUNTER(apus_dp_writer_counters, fragments, "writer.fragments"),
	COUNTER(apus_dp_writer_counters, nack_frags, "writer.nack_frags"),
	COUNTER(apus_dp_writer_counters, gaps, "writer.gaps"),
	COUNTER(apus_dp_writer_counters, filtered, "writer.filtered"),
	COUNTER(apus_dp_writer_counters, filter_info, "writer.filter_info"),
	COUNTER(apus_dp_writer_counters, heartbeats, "writer.heartbeats"),
	COUNTER(apus_dp_writer_counters, acknacks, "writer.acknacks"),
	COUNTER(apus_dp_writer_counters, acknacks_stale, "writer.acknacks_stale"),
	COUNTER(apus_dp_writer_counters, acknacks_forged, "writer.acknacks_forged"),
	COUNTER(apus_dp_writer_counters, refused_full, "writer.refused_full"),
	COUNTER(apus_dp_writer_counters, refused_instances, "writer.refused_instances"),
	COUNTER(apus_dp_writer_counters, refused_queued, "writer.refused_queued"),
	COUNTER(apus_dp_writer_counters, matches_refused, "writer.matches_refused"),
	COUNTER(apus_dp_writer_counters, shm_displaced, "writer.shm_displaced"),
	COUNTER(apus_dp_writer_counters, express, "writer.express"),
	COUNTER(apus_dp_writer_counters, not_attached, "writer.not_attached"),
	COUNTER(apus_dp_writer_counters, shm_broken, "writer.shm_broken"),
	COUNTER(apus_dp_writer_counters, demotions, "writer.demotions"),
	COUNTER(apus_dp_writer_counters, returns, "writer.returns"),
	COUNTER(apus_dp_writer_counters, demoted_lost, "writer.demoted_lost"),
	COUNTER(apus_dp_writer_counters, left_behind, "writer.left_behind"),
	COUNTER(apus_dp_writer_counters, first_missed, "writer.first_missed"),
};

typedef void visit_fn(const struct apus_stat *, void *);

/* Reports each counter of a table, summed over `count` structs. */
static int report(const struct named *table, size_t n, const void *const *structs, uint32_t count,
		  visit_fn *visit, void *user)
{
	for (size_t i = 0; i < n; i++) {
		struct apus_stat stat = {table[i].name, 0};

		for (uint32_t k = 0; k < count; k++)
			stat.value += apus_counter_get(
				(const void *)((const char *)structs[k] + table[i].offset));
		visit(&stat, user);
	}
	return (int)n;
}

#define REPORT(table, structs, count) \
	report(table, APUS_ARRAY_LENGTH(table), structs, count, visit, user)

static const struct named relay_counters[] = {
	COUNTER(apus_dp_relay_counters, attached, "relay.attached"),
	COUNTER(apus_dp_relay_counters, closed, "relay.closed"),
	COUNTER(apus_dp_relay_counters, reclaimed, "relay.reclaimed"),
	COUNTER(apus_dp_relay_counters, refused, "relay.refused"),
	COUNTER(apus_dp_relay_counters, taken, "relay.taken"),
	COUNTER(apus_dp_relay_counters, broken, "relay.broken"),
};

static const struct named relay_thread_counters[] = {
	COUNTER(apus_dp_relay_thread_counters, in, "relay.in"),
	COUNTER(apus_dp_relay_thread_counters, out, "relay.out"),
	COUNTER(apus_dp_relay_thread_counters, bad, "relay.bad"),
	COUNTER(apus_dp_relay_thread_counters, stalls, "relay.stalls"),
	COUNTER(apus_dp_relay_thread_counters, bells_in, "relay.bells"),
};

void apus_ctl_visit_relay(struct apus_dp_relay *relay, visit_fn *visit, void *user)
{
	const void *one = apus_dp_relay_counters(relay), *threads[APUS_DP_RELAY_THREADS_MAX];
	uint32_t count = 0;

	while (count < APUS_ARRAY_LENGTH(threads) &&
	       (threads[count] = apus_dp_relay_thread_counters(relay, count)))
		count++;
	REPORT(relay_counters, &one, 1);
	REPORT(relay_thread_counters, threads, count);
}

struct port_visit {
	visit_fn *visit;
	void *user;
	uint32_t count;
};

static void visit_port_stat(const struct apus_dp_port_stat *stat, void *user)
{
	struct port_visit *v = user;

	v->visit(&(struct apus_stat){stat->name, stat->value}, v->user);
	v->count++;
}

int apus_ctl_domain_visit_port(const struct apus_dp_plugin *plugin, struct apus_dp_port *port,
			       visit_fn *visit, void *user)
{
	struct port_visit v = {visit, user, 0};
	struct apus_dp_port_stat stat;

	if (!port)
		return 0;
	while (plugin->port_stat(port, v.count, &stat))
		visit_port_stat(&stat, &v);
	plugin->port_visit_nic(port, APUS_DP_NIC_PREFIX, visit_port_stat, &v);
	return (int)v.count;
}

int apus_store_set_counter(struct apus_participant *participant, enum apus_store_counter counter,
			   uint64_t value)
{
	struct apus_counter *c;

	if (!participant || (size_t)counter >= sizeof(participant->store_counters) / sizeof(*c))
		return apus_fail_argument();
	c = &participant->store_counters[counter];
	apus_counter_set(c, value);
	apus_counter_add(&participant->store_updates, 1);
	return 0;
}

int apus_recorder_set_counter(struct apus_participant *participant,
			      enum apus_recorder_counter counter, uint64_t value)
{
	if (!participant ||
	    (size_t)counter >= sizeof(participant->recorder_counters) / sizeof(struct apus_counter))
		return apus_fail_argument();
	apus_counter_set(&participant->recorder_counters[counter], value);
	apus_counter_add(&participant->recorder_updates, 1);
	return 0;
}

/* Reports the largest value of each gauge. */
static int report_peaks(const struct apus_participant *p, visit_fn *visit, void *user)
{
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(worker_peaks); i++) {
		struct apus_stat stat = {worker_peaks[i].name, 0};

		for (uint32_t k = 0; k < p->worker_count; k++) {
			const char *counters = (const char *)&p->workers[k]->counters;

			stat.value = MAX(stat.value,
					 apus_counter_get((const void *)(counters +
									 worker_peaks[i].offset)));
		}
		visit(&stat, user);
	}
	return (int)APUS_ARRAY_LENGTH(worker_peaks);
}

int apus_visit_stats(struct apus_participant *participant,
		     void (*visit)(const struct apus_stat *, void *), void *user)
{
	APUS_DEFER_CANCEL;
	struct apus_participant *p = participant;
	const void *workers[APUS_CTL_CORES_MAX + 1], *queues[APUS_CTL_CORES_MAX + 1];
	struct kernel_counters kernel = {0};
	struct apus_sec_counters security = {0};
	const void *one = &kernel;
	int n;

	if (!p || !visit)
		return apus_fail_argument();
	workers[0] = &p->control->counters;
	queues[0] = &p->control->config.queue->counters;
	if (!apus_dp_alive(p->fork_count))
		return APUS_ECLOSED;
	for (uint32_t i = 0; i < p->worker_count; i++) {
		workers[i + 1] = &p->workers[i]->counters;
		queues[i + 1] = &p->workers[i]->config.queue->counters;
		apus_counter_add(&kernel.overflows,
				 apus_dp_queue_overflows(p->workers[i]->config.queue));
	}
	apus_counter_add(&kernel.overflows, apus_dp_queue_overflows(p->control->config.queue));
	n = REPORT(worker_counters, workers, p->worker_count + 1);
	n += report_peaks(p, visit, user);
	n += REPORT(queue_counters, queues, p->worker_count + 1);
	n += REPORT(kernel_counters, &one, 1);
	one = apus_ctl_graph_counters(p->graph);
	n += REPORT(graph_counters, &one, 1);
	one = apus_ctl_discovery_counters(p->discovery);
	n += REPORT(discovery_counters, &one, 1);
	one = apus_ctl_publisher_counters(p->publisher);
	n += REPORT(publisher_counters, &one, 1);
	one = apus_ctl_types_counters(p->builtin->types);
	n += REPORT(type_counters, &one, 1);
	if (p->security)
		p->builtin->security_ops->count(p->security, &security);
	one = &security;
	n += REPORT(security_counters, &one, 1);
	one = security.left;
	n += one ? REPORT(security_gauges, &one, 1) : 0;
	one = p->builtin;
	n += REPORT(builtin_counters, &one, 1);
	one = p->net;
	n += REPORT(net_counters, &one, 1);
	one = p;
	n += REPORT(memory_counters, &one, 1);
	n += apus_counter_get(&p->store_updates) ? REPORT(store_counters, &one, 1) : 0;
	n += apus_counter_get(&p->recorder_updates) ? REPORT(recorder_counters, &one, 1) : 0;
	one = &p->shm_status->counters;
	n += REPORT(shm_counters, &one, 1);
	if (p->control->config.queue->kind == APUS_DP_QUEUE_WORKER) {
		visit(
			&(struct apus_stat){
				"port.rx_missed",
				apus_dp_relay_queue_port_state(p->control->config.queue).missed},
			user);
		n++;
	}
	return n + apus_ctl_domain_visit_port(p->net->plugin, p->net->port, visit, user);
}

int apus_ctl_domain_visit_reader(struct apus_reader *reader, visit_fn *visit, void *user)
{
	const void *one = &reader->dp->counters, *inbox = &reader->dp->inbox.counters;

	return REPORT(reader_counters, &one, 1) + REPORT(inbox_counters, &inbox, 1);
}

int apus_visit_reader_stats(struct apus_reader *reader,
			    void (*visit)(const struct apus_stat *, void *), void *user)
{
	APUS_DEFER_CANCEL;

	if (!reader || !visit)
		return apus_fail_argument();
	if (!apus_dp_alive(reader->fork_count))
		return APUS_ECLOSED;
	apus_dp_worker_take_turn(reader->worker);
	apus_dp_reader_fetch_left(reader->dp);
	apus_dp_reader_count_skipped(reader->dp);
	apus_dp_worker_end_turn(reader->worker);
	return apus_ctl_domain_visit_reader(reader, visit, user);
}

int apus_visit_writer_stats(struct apus_writer *writer,
			    void (*visit)(const struct apus_stat *, void *), void *user)
{
	APUS_DEFER_CANCEL;
	const void *one;

	if (!writer || !visit)
		return apus_fail_argument();
	one = &writer->dp->counters;
	if (!apus_dp_alive(writer->fork_count))
		return APUS_ECLOSED;
	return REPORT(writer_counters, &one, 1);
}
