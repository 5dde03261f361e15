/* SPDX-License-Identifier: Apache-2.0 */
/* A participant's life: configuration to sockets, workers and discovery, and the control thread. */
#include "control/participant/builtin/builtin.h"
#include "control/participant/durability/durability.h"
#include "control/participant/builtin/refilter.h"
#include "control/participant/builtin/recheck.h"
#include "control/participant/builtin/security.h"
#include "control/config/profiles.h"
#include "control/participant/entity/entities.h"
#include "control/participant/net/feeds.h"
#include "control/participant/net/net.h"
#include "control/participant/net/times.h"
#include "control/participant/shm/channel.h"
#include "control/participant/shm/shm.h"
#include "control/participant/status/stats_socket.h"
#include "control/participant/status/status.h"

#include "base/shared/cancel.h"
#include "base/shared/refusal.h"
#include "base/denial.h"
#include "base/error.h"
#include "base/fresh.h"
#include "base/log.h"
#include "base/machine.h"
#include "base/thread.h"
#include "control/policy/locators.h"
#include "dataplane/worker/write_ring.h"
#include "shm/kernel.h"

#include <apus/udp.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

/* With something put off, control looks again after this time. */
#define RETRY_NS APUS_NS_PER_MS
/* Matched writers of one worker's readers: buckets, not a limit. */
#define CONTROL_ENDPOINTS 16
/* A taken participant.index is tried for 1 s, and for twice as long by a forked child. */
#define INDEX_ATTEMPTS 100
#define INDEX_PAUSE_US 10000

/* The filters of remote readers can take this part of the memory budget. */
#define REMOTE_FILTER_DIVISOR 16

/* A participant's one allocation: the shared state, that of each folder, and this file's own. */
struct whole {
	struct apus_participant shared;
	struct apus_ctl_shm_status shm_status;
	struct apus_ctl_builtins builtin;
	struct apus_ctl_net net;
	struct apus_ctl_monitor status;
	struct apus_ctl_durability durability;
	struct apus_ctl_entities entities;

	pthread_t thread;
	bool thread_started;
	_Atomic bool stop;
	struct apus_mono sockets_due; /* the next check of the Unix sockets */
	uint32_t sockets_peer_count;  /* participants at the last check */
};

static struct whole *whole_of(struct apus_participant *p)
{
	return (struct whole *)p;
}

static struct apus_participant *allocate(void)
{
	struct whole *w = calloc(1, sizeof(*w));

	if (!w)
		return NULL;
	w->shared.shm_status = &w->shm_status;
	w->shared.builtin = &w->builtin;
	w->shared.net = &w->net;
	w->shared.status = &w->status;
	w->shared.durability = &w->durability;
	w->shared.entities = &w->entities;
	return &w->shared;
}

/* --- names and addresses ------------------------------------------------------------------------- */

/* Our GUID prefix: vendor, then host, process and time bits that no restart repeats (RTPS 2.5 §9.3.1.5
 * asks only for uniqueness and the vendor in front). */
static void make_prefix(struct apus_prefix *prefix)
{
	uint8_t random[6] = {0};
	uint32_t pid = (uint32_t)getpid();

	(void)!getrandom(random, sizeof(random), GRND_NONBLOCK);
	prefix->bytes[0] = APUS_WIRE_VENDOR >> 8;
	prefix->bytes[1] = APUS_WIRE_VENDOR & 0xff;
	memcpy(prefix->bytes + 2, &pid, 4);
	memcpy(prefix->bytes + 6, random, 6);
}

/* --- queues and workers -------------------------------------------------------------------------- */

/* A thread that sleeps when idle is woken for each burst, which takes longer than touching a page for the first
 * time: its memory need not be touched before. */
static bool is_lazy(const struct apus_participant *p, bool is_control)
{
	return is_control || (p->config.worker_mode != APUS_CTL_DRIVEN &&
			      p->config.worker_idle == APUS_CTL_IDLE_BLOCK);
}

/* opened: its queue, which is closed on failure; NULL: one is opened as `q` says. */
static int open_worker(struct apus_participant *p, struct apus_dp_queue_config *q, bool is_control,
		       struct apus_dp_queue *opened, struct apus_dp_worker **worker_out, char *why,
		       size_t why_bytes)
{
	static const unsigned huge_flags[] = {
		[APUS_CTL_HUGE_AUTO] = APUS_SHM_HUGE,
		[APUS_CTL_HUGE_ON] = APUS_SHM_HUGE | APUS_SHM_ONLY_HUGE,
	};
	const bool grows = apus_ctl_config_follows_use(&p->config, &p->config.local_endpoints);
	struct apus_dp_worker_config c = {
		.prefix = p->prefix,
		.epoch = p->epoch,
		/* Discovery must go on at the budget. The graph's tables bound and pay for it. */
		.budget = is_control ? NULL : &p->budget,
		.endpoint_max = is_control || grows ? CONTROL_ENDPOINTS * (p->security ? 2 : 1)
						    : p->config.local_endpoints,
		.endpoints_grow = grows,
		.match_max = is_control ? 6 * p->config.participants : p->config.matches,
		.heartbeat_ns = p->config.heartbeat_period_ns,
		/* Discovery waits for nobody, and gives nobody up. */
		.demote_ns = is_control ? 0 : p->config.demote_ns,
		.fragment_bytes = apus_ctl_mtu_fragment_bytes(p, is_control),
		.linger_ns = p->config.linger_ns,
		.lease_ns = p->config.lease_ns,
		.linger_is_limit = apus_ctl_config_is_set(&p->config, &p->config.linger_ns),
		.keeps_for_demoted = !apus_ctl_config_is_set(&p->config, &p->config.demote_ns),
		.pace_bytes =
			p->config.pace_bytes == APUS_CTL_AUTO ? 0 : (uint32_t)p->config.pace_bytes,
		.ack_delay_ns = p->config.ack_delay_ns,
		.coalesces = !is_control && p->config.coalesce,
		.batches = !is_control && p->config.batch_submessage,
		.wakes_readers = p->config.worker_wakes,
		.spin_ns = p->config.wait_spin_ns,
		.backstop = p->control,
		.nack_group_delay_ns = is_control ? 0 : p->config.nack_group_delay_ns,
		.nack_group_readers = p->config.nack_group_readers,
		.fixed_window_bytes = is_control || p->config.send_window_bytes == APUS_CTL_AUTO
					      ? 0
					      : (uint32_t)p->config.send_window_bytes,
		.has_fixed_groups = p->config.multicast_is_fixed,
		.nack_suppression_ns = p->config.nack_suppression_ns,
		.segment_flags =
			(is_control ? 0 : huge_flags[p->config.memory_hugepages] | APUS_SHM_TOUCH) |
			(is_lazy(p, is_control) ? APUS_SHM_LAZY : 0),
		.lazy_memory = is_lazy(p, is_control),
		.short_bursts = is_control,
		.is_driven = !is_control && p->config.worker_mode == APUS_CTL_DRIVEN,
		.has_real_time = !is_control,
		.hear_own = !is_control && p->config.worker_count > 1,
		.evidence = is_control ? apus_ctl_domain_evidence : NULL,
		.may_send = is_control ? apus_ctl_domain_may_send : NULL,
		.tally = is_control ? apus_ctl_departure_note_last : NULL,
		.regressed =
			is_control && p->config.server_count ? apus_ctl_domain_regressed : NULL,
		.may_hear = is_control ? apus_ctl_domain_may_hear : NULL,
		.reader_used = p->shm ? apus_ctl_domain_shm_reader_used : NULL,
		.keepalive = is_control ? NULL : apus_ctl_nat_on_keepalive,
		.control_user = p,
		.has_bells = !is_control && p->shm,
		.watch_fd = !is_control ? -1
			    : p->shm    ? apus_ctl_domain_shm_fd(p)
					: p->netwatch_fd,
		.listen = is_control ? NULL : apus_ctl_domain_listen,
		.listen_user = p,
		.queue = opened,
	};
	int rc = 0;

	q->lazy_memory = c.lazy_memory;
	if (!opened)
		rc = apus_ctl_domain_open_queue(p, q, why, why_bytes, &c.queue);
	if (rc != 0)
		return rc;
	q->unicast_fd = -1; /* the queue has taken it over */
	rc = apus_ctl_times_attach(c.queue);
	if (rc == 0)
		rc = apus_dp_worker_create(&c, worker_out);
	if (rc != 0)
		apus_dp_queue_close(c.queue);
	return rc;
}

static bool claim_further_index(const struct apus_participant *p, struct apus_dp_port_claim *claim)
{
	struct apus_dp_port_claim tried = *claim;

	for (; tried.participant_idx < APUS_CTL_INDEXES; tried.participant_idx++) {
		tried.ports.meta_unicast =
			apus_ctl_index_port(p->config.domain, tried.participant_idx);
		tried.ports.user_unicast = tried.ports.meta_unicast + 1;
		if (apus_dp_port_bind_pair(apus_ctl_domain_family(p), p->net->bind_home, &tried) ==
		    0) {
			*claim = tried;
			return true;
		}
	}
	return false;
}

/* When every standard index of the domain is taken, the participant takes a further one. After the
 * last of those the kernel chooses the unicast ports. */
static int claim_ports(struct apus_participant *p, char *why, size_t why_bytes,
		       struct apus_dp_port_claim *claim)
{
	int rc = p->net->port
			 ? apus_ctl_domain_claim_on_port(p, why, why_bytes, claim)
			 : apus_dp_port_claim_family(apus_ctl_domain_family(p), p->config.domain,
						     p->config.participant_index, p->net->bind_home,
						     why, why_bytes, claim);

	if (rc != APUS_EADDRINUSE || p->net->port || p->config.participant_index != APUS_CTL_AUTO)
		return rc;
	apus_log(APUS_LOG_INFO, "%s; this participant uses ephemeral ports", why);
	why[0] = '\0';
	*claim = (struct apus_dp_port_claim){
		.participant_idx = APUS_DP_PARTICIPANT_IDX_MAX + 1, .meta_fd = -1, .user_fd = -1};
	rc = apus_dp_ports_get(p->config.domain, 0, &claim->ports);
	if (!claim_further_index(p, claim))
		claim->ports.meta_unicast = claim->ports.user_unicast = 0;
	return rc;
}

/* The kernel closes the sockets of an io_uring only some time after their process has ended. The parent
 * of a daemon may even still be exiting. */
static bool awaits_index(const struct apus_participant *p, int rc, int attempt, char *why)
{
	if (rc != APUS_EADDRINUSE || attempt == INDEX_ATTEMPTS * (p->fork_count ? 2 : 1))
		return false;
	why[0] = '\0';
	usleep(INDEX_PAUSE_US);
	return true;
}

/* With the automatic index, such sockets show as an index of which only the user port is taken. That may
 * also be another program's for good, so the wait is long only if a participant is known to have died. */
static bool awaits_lower_index(const struct apus_participant *p, int attempt,
			       struct apus_dp_port_claim *claim)
{
	const int attempts = p->predecessors.dead.count                        ? INDEX_ATTEMPTS
			     : p->config.transport == APUS_CTL_TRANSPORT_URING ? INDEX_ATTEMPTS / 20
									       : 0;

	if (p->net->port || !claim->has_skipped_half || attempt >= attempts)
		return false;
	apus_dp_port_claim_release(claim);
	usleep(INDEX_PAUSE_US);
	return true;
}

/* The control worker has the metatraffic port, worker 0 the user port, the others any. */
static int open_workers(struct apus_participant *p, char *why, size_t why_bytes)
{
	struct apus_dp_port_claim claim;
	struct apus_dp_queue_config q;
	int rc = claim_ports(p, why, why_bytes, &claim);

	for (int i = 0; rc ? awaits_index(p, rc, i, why) : awaits_lower_index(p, i, &claim); i++)
		rc = claim_ports(p, why, why_bytes, &claim);
	if (rc != 0)
		return rc;
	p->net->ports = claim.ports;
	p->net->participant_idx = claim.participant_idx;
	apus_ctl_domain_queue_config(p, &q);
	q.kind = APUS_DP_QUEUE_SOCKET; /* control sleeps: batches and rings buy it nothing */
	q.sqpoll_core = -1;
	q.gro = false;
	q.busy_poll = false;
	q.timestamps = APUS_DP_TIMESTAMPS_OFF;
	q.is_patient = true;
	q.adopt_fd = !p->net->port && claim.meta_fd >= 0;
	q.unicast_fd = claim.meta_fd;
	q.unicast_port = claim.ports.meta_unicast;
	if (p->config.multicast != APUS_CTL_MULTICAST_OFF)
		apus_ctl_domain_add_groups(p, &q, p->net->ports.meta_multicast);
	rc = open_worker(p, &q, true, NULL, &p->control, why, why_bytes);
	claim.meta_fd = q.unicast_fd;
	if (rc != 0)
		goto release;
	for (uint32_t i = 0; i < p->config.worker_count; i++) {
		apus_ctl_domain_queue_config(p, &q);
		q.worker_idx = i;
		q.adopt_fd = i == 0 && !p->net->port && claim.user_fd >= 0;
		q.unicast_fd = claim.user_fd;
		q.unicast_port = i == 0 ? claim.ports.user_unicast : 0;
		rc = open_worker(p, &q, false, NULL, &p->workers[i], why, why_bytes);
		claim.user_fd = q.unicast_fd;
		if (rc != 0)
			break;
		p->worker_count++;
	}
release:
	if (p->net->port)
		p->net->plugin->port_unreserve(p->net->port, &claim.ports.meta_unicast, 1);
	if (p->net->port)
		p->net->plugin->port_unreserve(p->net->port, &claim.ports.user_unicast, 1);
	apus_dp_port_claim_release(&claim);
	return rc;
}

/* The same at a worker process: whoever has the two queues has the index. */
static int open_relayed(struct apus_participant *p, char *why, size_t why_bytes)
{
	struct apus_dp_queue *queues[2] = {NULL, NULL};
	struct apus_dp_queue_config meta, user;
	int rc;

	apus_ctl_domain_queue_config(p, &meta);
	user = meta;
	meta.timestamps = APUS_DP_TIMESTAMPS_OFF;
	rc = apus_ctl_domain_claim_relayed(p, &meta, &user, queues, why, why_bytes);
	for (int i = 0; p->fork_count && awaits_index(p, rc, i, why); i++)
		rc = apus_ctl_domain_claim_relayed(p, &meta, &user, queues, why, why_bytes);
	if (rc != 0)
		return rc;
	rc = open_worker(p, &meta, true, queues[0], &p->control, why, why_bytes);
	for (uint32_t i = 0; rc == 0 && i < p->config.worker_count; i++) {
		rc = open_worker(p, &user, false, queues[1], &p->workers[i], why, why_bytes);
		queues[1] = NULL;
		user.unicast_port = 0;
		p->worker_count += rc == 0;
	}
	apus_dp_queue_close(queues[1]);
	return rc;
}

static int spawn_workers(struct apus_participant *p, char *why, size_t why_bytes)
{
	static const enum apus_dp_idle idle[] = {
		[APUS_CTL_IDLE_POLL] = APUS_DP_IDLE_POLL,
		[APUS_CTL_IDLE_PAUSE] = APUS_DP_IDLE_PAUSE,
		[APUS_CTL_IDLE_BLOCK] = APUS_DP_IDLE_BLOCK,
	};

	if (p->config.worker_mode == APUS_CTL_DRIVEN)
		return 0;
	for (uint32_t i = 0; i < p->worker_count; i++) {
		int core = i < p->config.worker_core_count ? p->config.worker_core[i] : -1;
		int rc = apus_dp_worker_spawn(p->workers[i], idle[p->config.worker_idle], core,
					      p->config.worker_priority);

		if (rc == 0)
			continue;
		if (rc == APUS_EPERM && p->config.worker_priority > 0)
			snprintf(why, why_bytes,
				 "worker.priority: SCHED_FIFO needs CAP_SYS_NICE or ulimit -r");
		else if (rc == APUS_EINVAL && core >= 0)
			snprintf(why, why_bytes,
				 "worker.cores: there is no core %d that this process may use",
				 core);
		else
			snprintf(why, why_bytes, "cannot start worker %u: %s", i,
				 apus_thread_refusal(errno));
		return rc;
	}
	return 0;
}

/* --- control's parts ----------------------------------------------------------------------------- */

/* The graph is about to use more slots. */
static bool reserve_slots(void *user, const struct apus_ctl_graph_slots *slots)
{
	struct apus_participant *p = user;

	return (!p->discovery || apus_ctl_discovery_reserve(p->discovery, slots->participants)) &&
	       (!p->publisher || apus_ctl_publisher_reserve(p->publisher, slots)) &&
	       apus_ctl_domain_reserve_types(p, slots->participants) &&
	       apus_ctl_domain_shm_reserve(p, slots->matches);
}

static struct apus_ctl_graph_config graph_config(struct apus_participant *p)
{
	const struct apus_ctl_config *c = &p->config;

	return (struct apus_ctl_graph_config){
		.prefix = p->prefix,
		.participants = apus_ctl_config_limit(c, &c->participants),
		.local_endpoints = apus_ctl_config_limit(c, &c->local_endpoints),
		.remote_writers = apus_ctl_config_limit(c, &c->remote_writers),
		.remote_readers = apus_ctl_config_limit(c, &c->remote_readers),
		.record_bytes = c->discovery_bytes,
		.matches = apus_ctl_config_limit(c, &c->matches),
		.matches_per_endpoint = c->matches_per_endpoint,
		.grows = {[APUS_CTL_PARTICIPANTS] =
				  apus_ctl_config_follows_use(c, &c->participants),
			  [APUS_CTL_LOCAL_ENDPOINTS] =
				  apus_ctl_config_follows_use(c, &c->local_endpoints),
			  [APUS_CTL_REMOTE_WRITERS] =
				  apus_ctl_config_follows_use(c, &c->remote_writers),
			  [APUS_CTL_REMOTE_READERS] =
				  apus_ctl_config_follows_use(c, &c->remote_readers),
			  [APUS_CTL_MATCHES] = apus_ctl_config_follows_use(c, &c->matches)},
		.budget = &p->budget,
		.reserve = reserve_slots,
		.reserve_user = p,
		.may_match = p->security ? apus_ctl_security_may_match : NULL,
		.await_proof = true,
		.types = {.strict = p->config.type_matching == APUS_CTL_TYPES_STRICT,
			  .is_lenient = p->config.type_matching == APUS_CTL_TYPES_LENIENT,
			  .assignable = apus_ctl_domain_assignable,
			  .user = p,
			  .explain = apus_ctl_domain_explain_types,
			  .fast_dds_wchar = (uint8_t)c->fast_dds_wchar},
	};
}

static int create_graph(struct apus_participant *p, char *why, size_t why_bytes)
{
	struct apus_ctl_graph_config g = graph_config(p);
	char shortage[APUS_MACHINE_TEXT_BYTES];
	struct apus_ctl_graph_slots slots;
	int rc;

	if (!apus_machine_fits(apus_ctl_graph_first_bytes(&g), shortage)) {
		snprintf(why, why_bytes,
			 "the declared limits.* settings need %s; lower them, or leave them unset",
			 shortage);
		return APUS_ENOMEM;
	}
	apus_ctl_domain_policy(p, &g.locators);
	rc = apus_ctl_graph_create(&g, &p->self, &p->graph);
	if (rc != 0)
		return rc;
	slots = apus_ctl_graph_slots(p->graph);
	return reserve_slots(p, &slots) ? 0 : APUS_ENOMEM;
}

static int create_discovery(struct apus_participant *p, char *why, size_t why_bytes)
{
	struct apus_ctl_discovery_ops ops = apus_ctl_domain_ops(p);
	struct apus_ctl_discovery_config d = {
		.domain = p->config.domain,
		.announce_period_ns = p->config.announce_period_ns,
		.burst_period_ns = p->config.announce_burst_period_ns,
		.burst_count = p->config.announce_burst_count,
		.sweeps = p->config.peers_max_index == APUS_CTL_AUTO,
		.super_client = p->config.super_client || p->security,
	};
	struct apus_dp_addr *peers = NULL, groups[APUS_CTL_GROUPS_MAX];
	struct apus_dp_addr servers[APUS_CTL_SERVERS_MAX];
	int rc = apus_ctl_peers_resolve(p, &peers, &d.peer_count, servers, &d.server_count, why,
					why_bytes);

	if (rc != 0) {
		free(peers);
		return rc;
	}
	d.servers = servers;
	d.peers = peers;
	if (p->config.multicast != APUS_CTL_MULTICAST_OFF) {
		apus_ctl_domain_groups(p, p->net->ports.meta_multicast, groups);
		d.multicast = groups[0];
	}
	memcpy(&d.seed, p->prefix.bytes + 4, sizeof(d.seed));
	rc = apus_ctl_discovery_create(&d, &ops, p->graph, &p->self, apus_mono_now(),
				       &p->discovery);
	free(peers);
	if (rc != 0)
		return rc;
	apus_ctl_discovery_set_prober(p->discovery, APUS_CTL_PROBE_NETWORK, apus_ctl_paths_probe,
				      p);
	apus_ctl_discovery_set_prober(p->discovery, APUS_CTL_PROBE_SIZE, apus_ctl_mtu_probe, p);
	apus_ctl_discovery_set_prober(p->discovery, APUS_CTL_PROBE_NAT, apus_ctl_nat_probe, p);
	apus_ctl_discovery_set_prober(p->discovery, APUS_CTL_PROBE_RACE, apus_ctl_race_probe, p);
	return 0;
}

/* A snapshot is about to name the address of a remote endpoint. */
static void on_route(void *user, const struct apus_ctl_endpoint *local,
		     const struct apus_ctl_endpoint *remote, struct apus_dp_addr *addr)
{
	struct apus_participant *p = user;

	apus_ctl_nat_translate(p, local, remote, addr);
	/* The reports of several readers fill a datagram too. */
	if (local->is_writer || (apus_ctl_endpoint_is_reliable(local) &&
				 apus_ctl_participant_is_current(remote->participant)))
		apus_ctl_mtu_watch(
			p, apus_ctl_discovery_validated(p->discovery, remote->participant),
			local->is_writer && apus_ctl_endpoint_path(remote)->multicast.family);
}

static void on_match_ended(void *user, const struct apus_ctl_match *match)
{
	struct apus_participant *p = user;

	if (p->security)
		apus_ctl_security_unmatched(p, match);
	apus_ctl_departure_note_match(p, match);
	if (p->shm)
		apus_ctl_domain_shm_ended(p, match);
}

static void on_published(void *user, struct apus_ctl_endpoint *endpoint, uint32_t dirty)
{
	if (endpoint->is_writer && !endpoint->is_builtin && dirty != APUS_CTL_DIRTY_STATUS) {
		apus_ctl_host_groups_join(user, endpoint);
		if (dirty & APUS_CTL_DIRTY_MATCHES)
			apus_ctl_refilter_note_matches(user, endpoint);
	}
	apus_ctl_domain_published(endpoint);
}

static int create_publisher(struct apus_participant *p)
{
	const struct apus_dp_turn *turns[APUS_CTL_CORES_MAX + 1] = {&p->control->turn};
	struct apus_ctl_publisher_config c = {
		.epoch = p->epoch,
		.turns = turns,
		.turn_count = p->worker_count + 1,
		.generations = p->config.generations,
		.writer_filtering = p->config.filtering && !p->config.disable_writer_filtering,
		.filter_info = p->config.filtering && p->config.filter_info,
		.filter_unique = p->config.filter_unique,
		.filter_extra = apus_ctl_config_limit(&p->config, &p->config.filter_unique) -
				p->config.filter_unique,
		.filter_remote_bytes = p->budget.limit_bytes / REMOTE_FILTER_DIVISOR,
		.filter_remote_readers = p->config.filter_remote_readers,
		.filter_limits = apus_ctl_domain_filter_limits(p),
		.custom_filter = apus_ctl_domain_compile_custom,
		.no_builtin_filter = p->config.disable_builtin_sql,
		.infers_disposes = p->config.dispose_on_delete,
		.fast_dds_wchar = (uint8_t)p->config.fast_dds_wchar,
		.published = on_published,
		.route_out = p->shm ? apus_ctl_domain_shm_out : NULL,
		.route_in = p->shm ? apus_ctl_domain_shm_in : NULL,
		.dscp_rules = p->config.send_dscp,
		.translate = on_route,
		.match_ended = on_match_ended,
		.user = p,
	};

	for (uint32_t i = 0; i < p->worker_count; i++)
		turns[i + 1] = &p->workers[i]->turn;
	return apus_ctl_publisher_create(&c, p->graph, &p->publisher);
}

/* --- the control thread -------------------------------------------------------------------------- */

/* A cleaner may have removed the Unix sockets. A new peer is about to need them. */
static void restore_sockets(struct apus_participant *p, struct apus_mono now)
{
	const uint32_t count = apus_ctl_graph_participant_count(p->graph);

	if (count == whole_of(p)->sockets_peer_count &&
	    apus_mono_before(now, whole_of(p)->sockets_due))
		return;
	whole_of(p)->sockets_peer_count = count;
	whole_of(p)->sockets_due = apus_mono_add(now, APUS_NS_PER_SEC);
	apus_ctl_domain_shm_restore(p);
	apus_ctl_stats_socket_restore(p);
}

/* One round: receive and act, announce, publish; then sleep until there is more. */
static void control_round(struct apus_participant *p)
{
	struct apus_mono now, next;
	uint64_t match;
	int work;

	pthread_mutex_lock(&p->lock);
	if (p->is_exiting) {
		pthread_mutex_unlock(&p->lock);
		/* It stays, because exit() does not join it. */
		apus_lock_nap(10 * APUS_NS_PER_MS);
		return;
	}
	apus_dp_worker_take_turn(p->control);
	now = p->builtin->round_began = apus_mono_now();
	/* A new match of a best-effort reader is published at once. Its writer has been acknowledged,
	 * and may write or even end before the next poll; see net/introduction.h. */
	match = apus_ctl_graph_best_effort_match(p->graph);
	do {
		work = apus_ctl_channel_receive(p, now);
		work += apus_dp_worker_poll(p->control, now);
	} while (work > 0 && apus_mono_now().ns - now.ns < APUS_NS_PER_MS &&
		 match == apus_ctl_graph_best_effort_match(p->graph));
	if (match != apus_ctl_graph_best_effort_match(p->graph))
		apus_ctl_departure_note_arrival(p);
	apus_ctl_departure_obey(p, work == 0, now);
	apus_ctl_peers_follow(p);
	restore_sockets(p, now);
	apus_ctl_bundle_set_backoff(p, apus_ctl_discovery_backoff_ns(p->discovery, now));
	next = p->security ? apus_ctl_security_poll(p, now) : (struct apus_mono){INT64_MAX};
	next = apus_mono_min(next, apus_ctl_predecessors_turn(p, now));
	next = apus_mono_min(next, apus_ctl_discovery_turn(p->discovery, now));
	next = apus_mono_min(next, apus_ctl_channel_poll(p, now));
	next = apus_mono_min(next, apus_ctl_domain_types_turn(p, now));
	next = apus_mono_min(next, apus_ctl_domain_alive_turn(p, now));
	apus_dp_worker_end_turn(p->control);
	apus_ctl_domain_follow_net(p);
	if (p->net->carrier_due.ns && p->net->carrier_due.ns < next.ns)
		next = p->net->carrier_due;
	apus_ctl_nat_poll(p, now);
	next = apus_mono_min(next, apus_ctl_paths_turn(p, now));
	apus_ctl_mtu_publish(p);
	next = apus_mono_min(next, apus_ctl_domain_shm_turn(p, now));
	next = apus_mono_min(next, apus_ctl_reclaim_idle(p, now));
	next = apus_mono_min(next, apus_ctl_reclaim_retry(p, now));
	next = apus_mono_min(next, apus_ctl_request_poll(p, apus_ctl_reader_set_group_data, now));
	next = apus_mono_min(next, apus_ctl_durability_poll(p, now));
	next = apus_mono_min(next, apus_ctl_domain_listen_turn(p, now));
	next = apus_mono_min(next, apus_ctl_domain_stats_turn(p, now));
	if (apus_mono_before(apus_mono_now(), p->settle_due))
		next = apus_mono_min(next, p->settle_due);
	else if (apus_ctl_domain_settle(p) || apus_ctl_domain_shm_reclaim(p))
		next = apus_mono_min(next, apus_mono_add(apus_mono_now(), RETRY_NS));
	apus_ctl_membership_poll(p);
	next = apus_mono_min(next, apus_ctl_refilter_turn(p, now));
	next = apus_mono_min(next, apus_ctl_answer_poll(p, now));
	if (!p->settle_due.ns && p->filters_due.ns && p->filters_due.ns < next.ns)
		next = p->filters_due;
	for (uint32_t i = 0; i < p->worker_count; i++)
		next = apus_mono_min(next, apus_dp_worker_backstop(p->workers[i], now));
	next = p->goodbyes.count ? now : apus_ctl_recheck_turn(p, now, next);
	next = apus_mono_min(next, apus_dp_worker_announce(p->control, now));
	for (uint32_t i = 0; i < p->worker_count; i++)
		next = apus_mono_min(next, apus_dp_worker_announce(p->workers[i], now));
	apus_dp_worker_take_turn(p->control);
	pthread_mutex_unlock(&p->lock);
	apus_dp_worker_sleep(p->control, next.ns);
}

static void *control_main(void *arg)
{
	struct apus_participant *p = arg;

	/* A thread that drives a worker yields it at its next call, which spares all cores an interrupt. */
	apus_lock_thread.patience_ns = 2 * APUS_NS_PER_MS;
	/* Acquire: pairs with the release in stop_control(). */
	while (!atomic_load_explicit(&whole_of(p)->stop, memory_order_acquire))
		control_round(p);
	return NULL;
}

static int start_control(struct apus_participant *p, char *why, size_t why_bytes)
{
	int rc = apus_thread_start("apus-control", p->config.control_core, 0, control_main, p,
				   &whole_of(p)->thread);

	whole_of(p)->thread_started = rc == 0;
	p->control->thread = whole_of(p)->thread;
	if (rc == 0)
		return 0;
	snprintf(why, why_bytes, "cannot start the control thread%s: %s",
		 p->config.control_core >= 0 ? " on the core that control.core names" : "",
		 apus_thread_refusal(rc));
	return APUS_EIO;
}

/* Announces us by the creating thread's own hand: others answer while the control thread starts and the application
 * makes its endpoints. */
static int announce_and_start(struct apus_participant *p, char *why, size_t why_bytes)
{
	int rc;

	pthread_mutex_lock(&p->lock);
	apus_dp_worker_take_turn(p->control);
	(void)apus_ctl_discovery_turn(p->discovery, apus_mono_now());
	if (p->net->bind_home)
		apus_ctl_domain_announce_on_loopback(p);
	apus_dp_worker_end_turn(p->control);
	pthread_mutex_unlock(&p->lock);
	rc = start_control(p, why, why_bytes);
	if (rc == 0)
		return 0;
	apus_dp_worker_take_turn(p->control);
	apus_ctl_discovery_depart(p->discovery);
	apus_dp_worker_end_turn(p->control);
	return rc;
}

static void stop_control(struct apus_participant *p)
{
	if (!whole_of(p)->thread_started)
		return;
	/* Release: pairs with the acquire in control_main(). */
	atomic_store_explicit(&whole_of(p)->stop, true, memory_order_release);
	apus_dp_worker_wake(p->control);
	p->control->thread = 0;
	pthread_join(whole_of(p)->thread, NULL);
	whole_of(p)->thread_started = false;
}

/* Says goodbye. Needs the participant's lock, and the control thread must announce nothing afterwards. */
static void depart(struct apus_participant *p)
{
	/* The disposals of the writers, which wait in a batch, name their last samples. */
	apus_ctl_domain_send_records(p, true);
	if (p->is_exiting) /* the readers that remain count as dead */
		apus_ctl_domain_send_records(p, false);
	apus_dp_worker_take_turn(p->control);
	apus_ctl_bundle_set_backoff(p, 0);
	if (p->security)
		apus_ctl_security_depart(p);
	apus_ctl_discovery_depart(p->discovery);
	apus_dp_worker_end_turn(p->control);
}

/* A signal handler may call exit() while its thread holds the lock. Peers then wait for the lease. */
static void depart_at_exit(struct apus_dp_worker *worker)
{
	struct apus_participant *p = worker->config.control_user;

	if (worker != p->workers[0] || apus_biased_lock_is_held(&p->control->turn.lock) ||
	    !apus_ctl_domain_lock_within(p, APUS_NS_PER_SEC))
		return;
	p->is_exiting = true;
	depart(p);
	pthread_mutex_unlock(&p->lock);
}

/* --- create and destroy -------------------------------------------------------------------------- */

/* Descriptors that a participant with many endpoints may come to have. */
#define DESCRIPTORS 256

/* Has the kernel make room for them now, while there may be one thread only: with more, whoever needs another one when
 * the table is full waits until it is safe to replace it, for tens of milliseconds. */
static void reserve_descriptors(void)
{
	const int fd = open("/", O_PATH | O_CLOEXEC);
	const int high = fd < 0 ? -1 : fcntl(fd, F_DUPFD_CLOEXEC, DESCRIPTORS - 1);

	if (high >= 0)
		close(high);
	if (fd >= 0)
		close(fd);
}

/* Without shared memory the network still reaches every peer, so an old kernel is no error. */
static void check_kernel(struct apus_participant *p)
{
	if (p->config.shm == APUS_CTL_SHM_OFF ||
	    apus_shm_kernel_suffices(p->shm_status->refusal, sizeof(p->shm_status->refusal)))
		return;
	apus_warn("shared memory is unavailable: %s", p->shm_status->refusal);
	p->config.shm = APUS_CTL_SHM_OFF;
}

static int check_huge_pages(const struct apus_participant *p, char *why, size_t why_bytes)
{
	struct apus_shm_segment page = {0};

	if (p->config.memory_hugepages != APUS_CTL_HUGE_ON ||
	    apus_shm_segment_create_huge(1, &page)) {
		apus_shm_segment_destroy(&page);
		return 0;
	}
	snprintf(why, why_bytes,
		 "memory.hugepages is on, and the host has no free huge page of 2 MiB; "
		 "raise vm.nr_hugepages, or set memory.hugepages = auto");
	return APUS_ENOMEM;
}

static int open_parts(struct apus_participant *p, char *why, size_t why_bytes)
{
	int rc = apus_ctl_domain_check_relay(p, why, why_bytes);

	if (rc == 0)
		rc = check_huge_pages(p, why, why_bytes);
	if (rc == 0)
		rc = apus_ctl_domain_open_net(p, why, why_bytes);
	if (rc != 0)
		return rc;
	p->epoch = aligned_alloc(APUS_CACHE_LINE, sizeof(*p->epoch));
	p->scratch = apus_fresh_alloc(1, sizeof(*p->scratch));
	if (!p->epoch || !p->scratch)
		return APUS_ENOMEM;
	/* Relaxed: no other thread exists yet. */
	atomic_store_explicit(&p->epoch->current, 1, memory_order_relaxed);
	if (!p->security)
		make_prefix(&p->prefix);
	check_kernel(p);
	rc = apus_ctl_domain_shm_open(p, why, why_bytes);
	if (rc == 0)
		rc = p->config.transport == APUS_CTL_TRANSPORT_WORKER
			     ? open_relayed(p, why, why_bytes)
			     : open_workers(p, why, why_bytes);
	if (rc == 0)
		rc = apus_ctl_channel_open(p);
	if (rc != 0)
		return rc;
	p->builtin->control_exit = p->control->out.queue;
	rc = apus_ctl_mtu_open(p);
	if (p->security)
		apus_ctl_security_attach(p);
	if (rc == 0)
		rc = apus_ctl_paths_open(p, why, why_bytes);
	if (p->security)
		apus_ctl_security_enclose_mirrors(p);
	if (rc == 0)
		rc = apus_ctl_membership_check(p, why, why_bytes);
	apus_ctl_domain_make_self(p);
	if (rc == 0)
		rc = apus_ctl_nat_open(p);
	if (rc == 0)
		rc = apus_ctl_backlog_open(p);
	if (rc == 0)
		rc = apus_ctl_domain_open_types(p);
	if (rc == 0)
		rc = create_graph(p, why, why_bytes);
	if (rc == 0)
		rc = create_discovery(p, why, why_bytes);
	if (rc == 0)
		rc = create_publisher(p);
	if (rc == 0)
		rc = apus_ctl_domain_open_builtin(p);
	if (rc == 0)
		rc = apus_ctl_domain_stats_open(p, why, why_bytes);
	if (rc == 0)
		rc = spawn_workers(p, why, why_bytes);
	if (rc == 0)
		rc = announce_and_start(p, why, why_bytes);
	for (uint32_t i = 0; rc == 0 && i < p->worker_count; i++)
		apus_dp_worker_flush_at_exit(p->workers[i], depart_at_exit);
	return rc;
}

static void close_parts(struct apus_participant *p)
{
	stop_control(p);
	apus_ctl_domain_stats_close(p);
	for (uint32_t i = 0; i < p->worker_count; i++) {
		apus_dp_worker_flush_at_exit(p->workers[i], NULL);
		apus_dp_worker_stop(p->workers[i]);
		apus_dp_worker_end_waits(p->workers[i]);
	}
	apus_ctl_backlog_close(p);
	apus_ctl_discovery_destroy(p->discovery);
	p->discovery = NULL; /* a built-in writer that ends may still try to send */
	apus_ctl_domain_close_builtin(p);
	apus_ctl_publisher_destroy(p->publisher); /* after the endpoints that use its snapshots */
	apus_ctl_departure_clear(&p->departures);
	apus_ctl_domain_drop_classes(p);
	apus_ctl_graph_destroy(p->graph);
	apus_ctl_domain_close_types(p);
	for (uint32_t i = 0; i < p->worker_count; i++)
		apus_dp_worker_destroy(p->workers[i]);
	apus_dp_worker_destroy(p->control);
	apus_ctl_security_close(p);
	apus_ctl_bundle_close(p);
	apus_ctl_mtu_close(p);
	apus_ctl_paths_close(p);
	apus_ctl_host_groups_prune(p);
	apus_ctl_nat_close(p);
	apus_ctl_peers_close(p);
	apus_ctl_channel_close(p);
	apus_ctl_domain_shm_close(p);
	apus_ctl_domain_close_port(p);
	apus_dp_netwatch_close(p->netwatch_fd);
	apus_ctl_refilter_close(p);
	apus_fresh_free(p->scratch, 1, sizeof(*p->scratch));
	apus_ctl_profiles_release(p->entities->profiles);
	apus_ctl_predecessors_free(&p->predecessors);
	free(p->epoch);
	apus_ctl_domain_listen_close(p);
	pthread_mutex_destroy(&p->lock);
	apus_budget_refund(&p->budget, apus_counter_get(&p->budget.used_bytes));
	free(p);
	apus_log_release();
}

/* Completes the reason of a failed start with the call that was denied, or the limit behind its last failed call. */
static void explain(int rc, int error, char *why, size_t why_bytes)
{
	const size_t length = strlen(why);
	const char *limit = apus_limit_behind(error), *denial = apus_take_denial();

	if (!limit)
		limit = apus_limit_behind(EAGAIN); /* mlockall() makes calls fail in many ways */
	if ((rc != APUS_ENOMEM && rc != APUS_EIO) || strstr(why, "raise "))
		limit = NULL;
	if (*denial && (rc == APUS_EIO || rc == APUS_EPERM || rc == APUS_ENODEV))
		snprintf(why + length, why_bytes - length, "%s",
			 denial + (length ? 0 : strlen("; ")));
	else if (limit)
		snprintf(why + length, why_bytes - length, "%s%s", length ? "; " : "", limit);
	else if (length == 0)
		snprintf(why, why_bytes, "%s",
			 rc == APUS_EIO && error ? strerror(error) : apus_strerror(rc));
}

static int create(const struct apus_config *config, struct apus_participant **participant_out,
		  char *why, size_t why_bytes)
{
	struct apus_participant *p;
	int rc = apus_ctl_config_check(apus_ctl_config_of(config), why, why_bytes);

	if (rc != 0)
		return rc;
	(void)apus_take_denial();
	p = allocate();
	if (!p) {
		explain(APUS_ENOMEM, ENOMEM, why, why_bytes);
		return APUS_ENOMEM;
	}
	reserve_descriptors(); /* before the log thread starts, as is the next step */
	if (apus_ctl_config_of(config)->worker_mode == APUS_CTL_DRIVEN)
		apus_biased_locks_enable();
	rc = apus_log_acquire();
	if (rc != 0) {
		snprintf(why, why_bytes, "cannot start the log thread: %s%s",
			 apus_thread_refusal(rc), apus_take_denial());
		free(p);
		return APUS_EIO;
	}
	apus_ctl_config_warn_idle(config);
	p->config = *apus_ctl_config_of(config);
	p->entities->profiles = apus_ctl_profiles_acquire(config->profiles);
	p->fork_count = apus_dp_fork_count;
	p->netwatch_fd = -1;
	apus_ctl_reclaim_open(p);
	apus_mutex_init(&p->lock, PTHREAD_MUTEX_NORMAL);
	errno = 0;
	rc = apus_ctl_domain_listen_open(p);
	if (rc != 0)
		snprintf(why, why_bytes, "cannot create an eventfd: %s", apus_refusal(errno));
	if (rc == 0)
		rc = apus_ctl_security_open(p, why, why_bytes);
	if (rc == 0)
		rc = open_parts(p, why, why_bytes);
	if (rc != 0) {
		explain(rc, errno, why, why_bytes);
		close_parts(p);
		return rc;
	}
	/* Whoever has a participant has its counter file with something in it, however soon it dies. */
	pthread_mutex_lock(&p->lock);
	(void)apus_ctl_domain_stats_turn(p, apus_mono_now());
	pthread_mutex_unlock(&p->lock);
	*participant_out = p;
	return 0;
}

static int create_from_environment(struct apus_participant **participant_out, char *why,
				   size_t why_bytes)
{
	struct apus_config *config = apus_config_create();
	int rc = config ? apus_config_load_environment(config, why, why_bytes) : APUS_ENOMEM;

	if (rc == 0)
		rc = create(config, participant_out, why, why_bytes);
	else if (rc == APUS_ENOENT)
		rc = APUS_EINVAL;
	apus_config_destroy(config);
	return rc;
}

int apus_participant_create(const struct apus_config *config,
			    struct apus_participant **participant_out, char *why, size_t why_bytes)
{
	APUS_DEFER_CANCEL;
	char reason[640] = "";
	int rc;

	if (!participant_out)
		return apus_fail(APUS_EINVAL, "participant_out is NULL");
	rc = config ? create(config, participant_out, reason, sizeof(reason))
		    : create_from_environment(participant_out, reason, sizeof(reason));
	if (why)
		snprintf(why, why_bytes, "%s", reason);
	return rc == 0 ? 0 : apus_fail(rc, "%s", *reason ? reason : apus_strerror(rc));
}

int apus_participant_destroy(struct apus_participant *participant)
{
	APUS_DEFER_CANCEL;
	struct apus_ctl_loss loss;

	if (!participant)
		return 0;
	if (!apus_dp_alive(participant->fork_count))
		return APUS_ECLOSED; /* the parent's threads do not exist here: nothing can be taken down */
	if (apus_ctl_domain_is_calling(participant))
		return APUS_EDEADLK;
	apus_ctl_backlog_drain(participant); /* readers ignore a writer that has ended */
	apus_ctl_domain_delete_entities(participant);
	loss = participant->entities->loss;
	for (uint32_t i = 0; i < participant->worker_count; i++)
		while (participant->workers[i]->plain_ports)
			apus_udp_close(participant->workers[i]->plain_ports);
	stop_control(participant);
	pthread_mutex_lock(&participant->lock);
	depart(participant);
	pthread_mutex_unlock(&participant->lock);
	close_parts(participant);
	return apus_ctl_report_loss(&loss);
}

uint32_t apus_participant_worker_count(const struct apus_participant *participant)
{
	return participant ? participant->worker_count : 0;
}

int apus_worker_poll(struct apus_participant *participant, uint32_t idx)
{
	struct apus_dp_worker *w;
	struct apus_mono now;
	int work;

	if (!apus_dp_alive(participant->fork_count))
		return APUS_ECLOSED;
	if (idx >= participant->worker_count)
		return apus_fail(APUS_EINVAL, "there is no worker %u; worker.count is %u", idx,
				 participant->worker_count);
	w = participant->workers[idx];
	if (w->spawned)
		return APUS_ENOTSUP;
	if (!apus_dp_worker_try_turn(w))
		return APUS_EAGAIN;
	now = apus_quick_mono(&w->clock);
	work = apus_dp_worker_poll_in_loop(w, now);
	if (work == 0 && w->event_fd >= 0)
		apus_dp_worker_fd_lower(w, now);
	apus_dp_worker_end_turn(w);
	if (apus_dp_target_is_pending(&w->listeners))
		apus_ctl_domain_listen(participant, w);
	return work;
}

int apus_worker_fd(struct apus_participant *participant, uint32_t idx)
{
	struct apus_dp_worker *w;
	int fd;

	if (!participant)
		return apus_fail_argument();
	if (!apus_dp_alive(participant->fork_count))
		return APUS_ECLOSED;
	if (idx >= participant->worker_count)
		return apus_fail(APUS_EINVAL, "there is no worker %u; worker.count is %u", idx,
				 participant->worker_count);
	w = participant->workers[idx];
	if (w->spawned)
		return APUS_ENOTSUP;
	apus_dp_worker_take_turn(w);
	fd = apus_dp_worker_fd(w);
	apus_dp_worker_end_turn(w);
	return fd;
}
