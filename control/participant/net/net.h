/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The parts of a participant that deal with its network. Unless a function says otherwise, the
 * caller holds the participant's lock, or no other thread knows the participant.
 */
#ifndef APUS_CONTROL_PARTICIPANT_NET_NET_H
#define APUS_CONTROL_PARTICIPANT_NET_NET_H

#include "control/participant/core/participant.h"
#include "dataplane/io/backlog.h"

/** The health of the two networks of send.paths = 2. */
struct apus_ctl_path_counters {
	struct apus_counter hosts_up[2], hosts_down[2], received[2], first[2], missed[2], lost;
};

/** The state of this folder. */
struct apus_ctl_net {
	struct apus_dp_netif_unused unused; /* as of the last lookup */
	bool loopback_only;                 /* all interfaces are loopback at present */
	bool bind_home;                     /* and will always be: sockets are bound to 127.0.0.1 */
	struct apus_mono announced;         /* the last announcement for a change of interfaces */
	struct apus_counter address_changes;
	const struct apus_dp_plugin *plugin; /* NULL: the kernel's interfaces are used */
	struct apus_dp_port *port;
	struct apus_ctl_devices *devices; /* plain.h; NULL without DPDK */
	/* The kernel's interfaces that `interfaces` chooses. DDS has those that `addresses` allows. */
	struct apus_dp_netif chosen[APUS_DP_NETIF_MAX];
	uint32_t chosen_count;
	struct apus_mono carrier_due; /* the next check of two DPDK ports; 0: there are none */
	struct apus_dp_ports ports;
	uint32_t participant_idx;

	uint64_t token_secret;
	uint32_t probe_heartbeats[3]; /* sent by each built-in writer that probe.c uses */
	struct apus_ctl_resolver *resolver;
	struct apus_ctl_bundler *bundler;              /* NULL until the first crowd */
	struct apus_ctl_backlog_timer *backlog_timers; /* one for each worker, and for control */
	struct apus_ctl_host_group *host_groups;
	struct apus_ctl_membership *memberships;
	uint64_t membership_epoch;    /* of the matches that they were last checked against */
	struct apus_ctl_mtu *mtu;     /* NULL: every host gets datagrams of one size */
	struct apus_ctl_nat *nat;     /* constant while the workers run */
	struct apus_ctl_paths *paths; /* NULL: samples go by unicast on one path */
	struct apus_ctl_path_counters path_counters;
};

/* ---- net.c ---- */

/** Looks interfaces up and begins to watch them. Errors of apus_dp_netif_lookup_family(), and
 *  APUS_EINVAL if all their addresses are denied. */
int apus_ctl_domain_open_net(struct apus_participant *p, char *why, size_t why_bytes);
/** What can be reached at present, and may be. */
void apus_ctl_domain_policy(const struct apus_participant *p,
			    struct apus_ctl_locator_policy *policy_out);
/** True if the `addresses` settings allow DDS this address. */
bool apus_ctl_domain_allows(const struct apus_participant *p, const struct apus_dp_addr *addr);
/** True if the settings may keep DDS off an interface through which its sockets could send. */
bool apus_ctl_domain_excludes_networks(const struct apus_participant *p);
/** Fills p->self from what is configured and where we are reachable now. */
void apus_ctl_domain_make_self(struct apus_participant *p);
/** Follows what has become of the interfaces, if anything. Under lock, with no worker lock held. */
void apus_ctl_domain_follow_net(struct apus_participant *p);
/** Where an endpoint of this worker is reachable, if the participant's default does not say so already.
 *  `reader` is NULL for a writer. */
void apus_ctl_domain_add_locators(const struct apus_participant *p, const struct apus_dp_worker *w,
				  const struct apus_reader *reader,
				  struct apus_wire_endpoint_record *record);

/* ---- relay.c ---- */

/** Refuses settings of a worker process that have no effect on this participant. Returns 0 or
 *  APUS_EINVAL. */
int apus_ctl_domain_check_relay(const struct apus_participant *p, char *why, size_t why_bytes);
/** Claims a participant index at the worker process, by opening both queues whose ports stand for it: `meta` and `user`
 *  get ports and groups. As apus_dp_port_claim(); on failure nothing is open. */
int apus_ctl_domain_claim_relayed(struct apus_participant *p, struct apus_dp_queue_config *meta,
				  struct apus_dp_queue_config *user,
				  struct apus_dp_queue *queues_out[2], char *why, size_t why_bytes);
/** The configured interfaces, of this process or of the I/O daemon. As apus_dp_netif_choose(); warns of absent ones. */
int apus_ctl_domain_lookup(struct apus_participant *p, char *why, size_t why_bytes,
			   struct apus_dp_netif found_out[APUS_DP_NETIF_MAX], size_t *count_out);
/** True if they may have changed since the last call. */
bool apus_ctl_domain_net_changed(struct apus_participant *p);
/** Warns of interfaces that cannot be used, if `found` differs from `*known`, and updates that. */
void apus_ctl_domain_warn_of_interfaces(struct apus_dp_netif_unused *known,
					const struct apus_dp_netif_unused *found, uint32_t max);

/* ---- port.c ---- */

/** What a port is opened with. Its texts are those of `config`. */
struct apus_dp_port_config apus_ctl_domain_port_config(const struct apus_ctl_config *config);
/** Closes the participant's DPDK ports, if it has any. */
void apus_ctl_domain_close_port(struct apus_participant *p);
/** Makes `first` the configuration of dpdk.second.port. */
struct apus_dp_port_config apus_ctl_domain_second_config(const struct apus_ctl_config *config,
							 struct apus_dp_port_config first);
/** Chooses a participant index whose UDP ports are free on the port, and keeps them; no socket is bound. */
int apus_ctl_domain_claim_on_port(struct apus_participant *p, char *why, size_t why_bytes,
				  struct apus_dp_port_claim *claim_out);
/** How the settings want a worker's queue, without its port and groups. */
void apus_ctl_domain_queue_config(const struct apus_participant *p, struct apus_dp_queue_config *q);
/** Opens a queue: of the port, of the worker process, or of the kernel's sockets. */
int apus_ctl_domain_open_queue(struct apus_participant *p, const struct apus_dp_queue_config *q,
			       char *why, size_t why_bytes, struct apus_dp_queue **queue_out);
/** Loads the plug-in and opens `first`, in a bond with the second port if there is one. */
int apus_ctl_port_open(const struct apus_ctl_config *config,
		       const struct apus_dp_port_config *first, char *why, size_t why_bytes,
		       const struct apus_dp_plugin **plugin_out, struct apus_dp_port **port_out);
/** The same with both configurations given. The second may name no device. */
int apus_ctl_port_open_both(const struct apus_ctl_config *config,
			    const struct apus_dp_port_config both[2], char *why, size_t why_bytes,
			    const struct apus_dp_plugin **plugin_out,
			    struct apus_dp_port **port_out);

/* ---- peers.c ---- */

/**
 * Resolves the `peers` and `discovery.servers` settings. A name that does not resolve gives a
 * warning and is retried in the background; such a server gets an address of family 0.
 * The caller frees `*peers_out`. Returns 0, APUS_EINVAL (with `why`), APUS_ENOMEM or APUS_EIO.
 */
int apus_ctl_peers_resolve(struct apus_participant *p, struct apus_dp_addr **peers_out,
			   uint32_t *peer_count_out,
			   struct apus_dp_addr servers_out[APUS_CTL_SERVERS_MAX],
			   uint32_t *server_count_out, char *why, size_t why_bytes);
/** Gives discovery the addresses that have changed since the last call. */
void apus_ctl_peers_follow(struct apus_participant *p);
/** True if `peers` names this host. */
bool apus_ctl_peers_include(const struct apus_participant *p, const struct apus_dp_addr *host);
/** The token of the probe for an address's present size, or of the small probe behind it. */
uint64_t apus_ctl_size_token(const struct apus_ctl_address *a, bool is_small);
/** Returns the `idx`-th host name that has not resolved yet, or NULL. */
const char *apus_ctl_peers_unresolved(const struct apus_participant *p, uint32_t idx);
/** Stops the retries. Does not wait for a name server. */
void apus_ctl_peers_close(struct apus_participant *p);

/* ---- nat.c ---- */

/** Returns 0 or APUS_ENOMEM. */
int apus_ctl_nat_open(struct apus_participant *p);
/** The publisher's `translate` callback; `user` is the participant. */
void apus_ctl_nat_translate(void *user, const struct apus_ctl_endpoint *local,
			    const struct apus_ctl_endpoint *remote, struct apus_dp_addr *addr);
/** A worker's `keepalive` callback. It needs only that worker's lock, and does not wait. */
void apus_ctl_nat_on_keepalive(struct apus_dp_worker *worker, const struct apus_prefix *source,
			       uint16_t port, const struct apus_dp_addr *from);
apus_ctl_prober_fn apus_ctl_nat_probe;
/** Applies and sends keep-alives, after discovery's poll at `now`. No worker lock is held. */
void apus_ctl_nat_poll(struct apus_participant *p, struct apus_mono now);
/** Frees the state, once the workers are gone. */
void apus_ctl_nat_close(struct apus_participant *p);

/* ---- backlog.c ---- */

/** The size of a queue's backlog as the settings have it; max_bytes 0 means none. */
struct apus_dp_backlog_config apus_ctl_backlog_config(const struct apus_ctl_config *config);
/** Gives each worker's queue its backlog, and reports socket buffers that are smaller than
 *  configured. Returns 0 or APUS_ENOMEM. */
int apus_ctl_backlog_open(struct apus_participant *p);
/** Waits until the backlogs are empty, for APUS_DP_BACKLOG_DELAY_NS at most. No lock is held. */
void apus_ctl_backlog_drain(struct apus_participant *p);
/** Frees the backlogs, once no thread runs the workers. */
void apus_ctl_backlog_close(struct apus_participant *p);

/* ---- probe.c ---- */

/** These bits of a PROBE's token name the size that it tests. */
#define APUS_CTL_TOKEN_SIZE_MASK UINT64_C(0xffff)

/** The other bits. Only a receiver at that host can know them. */
uint64_t apus_ctl_token_of(const struct apus_participant *p, const struct apus_dp_addr *host);
/** Sends a PROBE or its echo at once, on the one network that leads to `to`. */
void apus_ctl_probe_send(const struct apus_participant *p, const struct apus_dp_addr *to,
			 const struct apus_wire_probe *probe);
/** Announces the participant once to the first ports of 127.0.0.1, if it uses multicast for discovery. Needs
 *  control's lock, and the worker lock of control. */
void apus_ctl_domain_announce_on_loopback(struct apus_participant *p);
/** race.c: the prober of APUS_CTL_PROBE_RACE, and what takes its echoes. */
apus_ctl_prober_fn apus_ctl_race_probe;
void apus_ctl_race_on_echo(struct apus_participant *p, const struct apus_dp_addr *from,
			   uint64_t token);
/** Sends a datagram of `bytes` that may not be fragmented; 0 means a small one. Returns false if the peer
 *  cannot be asked now. Needs the control worker's lock, like the next call. */
bool apus_ctl_size_probe_send(struct apus_participant *p, const struct apus_ctl_participant *peer,
			      struct apus_ctl_address *a, uint32_t bytes, struct apus_mono now);

enum apus_ctl_answer { APUS_CTL_NO_ANSWER, APUS_CTL_ANSWERED, APUS_CTL_MAYBE_ANSWERED };

/** What has become of that datagram, for a peer that echoes no PROBE. */
enum apus_ctl_answer apus_ctl_size_probe_answer(const struct apus_participant *p,
						const struct apus_ctl_participant *peer,
						const struct apus_ctl_address *a);

/* ---- mtu.c ---- */

/** The largest payload that a worker puts into one datagram. */
uint32_t apus_ctl_mtu_fragment_bytes(const struct apus_participant *p, bool is_control);
/** Sets the workers up for paths of different sizes. Returns 0 or APUS_ENOMEM. */
int apus_ctl_mtu_open(struct apus_participant *p);
/** Follows the size of the path to an address from now on, because long datagrams may go there. */
void apus_ctl_mtu_watch(const struct apus_participant *p, struct apus_ctl_address *a,
			bool is_in_group);
apus_ctl_prober_fn apus_ctl_mtu_probe;
void apus_ctl_mtu_on_echo(struct apus_participant *p, uint64_t token);
/** Tells the workers the sizes that have changed. No worker lock is held. */
void apus_ctl_mtu_publish(struct apus_participant *p);
/** Frees the state, once the workers are gone. */
void apus_ctl_mtu_close(struct apus_participant *p);

/* ---- bundle.c ---- */

/** Makes the built-in endpoints back off and bundle their messages while many participants
 *  arrive at once. backoff_ns 0 ends that and sends what waits. Needs the control worker's lock. */
void apus_ctl_bundle_set_backoff(struct apus_participant *p, int64_t backoff_ns);
/** Frees the bundler, once the control worker is gone. */
void apus_ctl_bundle_close(struct apus_participant *p);

#endif
