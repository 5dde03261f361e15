/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Parsed settings of a participant.
 *
 * control/config/limits.c holds the one table (name, unit, default, range, help, place in this struct); the
 * parser, `apus config` and the documentation all read that table. Every setting here has an effect:
 * one that has none yet does not exist. Values are inside their range at all times.
 */
#ifndef APUS_CONTROL_CONFIG_H
#define APUS_CONTROL_CONFIG_H

#include <apus/config.h>

#include "control/discovery/discovery.h"
#include "control/policy/locators.h"

/** Most initial peers, Discovery Servers, worker cores, and the longest text of a list setting. */
#define APUS_CTL_PEERS_MAX  64
#define APUS_CTL_CORES_MAX  64
#define APUS_CTL_HOST_BYTES 255
#define APUS_CTL_TEXT_BYTES 1023

/** Most rows of the table of settings. */
#define APUS_CTL_SETTINGS_MAX 256

/** `participant.index` and cores: let the library choose, or leave unpinned. */
#define APUS_CTL_AUTO (-1)

enum apus_ctl_multicast {
	APUS_CTL_MULTICAST_OFF = 0,       /**< neither join nor send: unicast peers only */
	APUS_CTL_MULTICAST_DISCOVERY = 1, /**< announcements only; samples go by unicast */
	APUS_CTL_MULTICAST_ON = 2,        /**< readers also announce the user multicast group */
};

enum apus_ctl_transport {
	APUS_CTL_TRANSPORT_AUTO = 0,
	APUS_CTL_TRANSPORT_URING = 1,
	APUS_CTL_TRANSPORT_SOCKET = 2,
	APUS_CTL_TRANSPORT_DPDK = 3,
	APUS_CTL_TRANSPORT_WORKER = 4, /**< the queues of a worker process, `apus worker` */
};

enum apus_ctl_checksums { APUS_CTL_CHECKSUMS_ACCEPT = 0, APUS_CTL_CHECKSUMS_REFUSE = 1 };

enum apus_ctl_udp_checksum { APUS_CTL_UDP_CHECKSUM_AUTO = 0, APUS_CTL_UDP_CHECKSUM_ALWAYS = 1 };

enum apus_ctl_worker_mode { APUS_CTL_SPAWNED = 0, APUS_CTL_DRIVEN = 1 };
enum apus_ctl_idle { APUS_CTL_IDLE_POLL = 0, APUS_CTL_IDLE_PAUSE = 1, APUS_CTL_IDLE_BLOCK = 2 };
/** The thread that transmits a written sample. */
enum apus_ctl_send_thread { APUS_CTL_SEND_CALLER = 0, APUS_CTL_SEND_WORKER = 1 };
enum apus_ctl_shm_mode { APUS_CTL_SHM_OFF = 0, APUS_CTL_SHM_ON = 1, APUS_CTL_SHM_AUTO = 2 };
enum apus_ctl_shm_lend { APUS_CTL_LEND_OFF = 0, APUS_CTL_LEND_FIXED = 1, APUS_CTL_LEND_ALL = 2 };
enum apus_ctl_announce_types {
	APUS_CTL_ANNOUNCE_AUTO = 0,
	APUS_CTL_ANNOUNCE_ALWAYS,
	APUS_CTL_ANNOUNCE_NEVER
};
enum apus_ctl_hugepages { APUS_CTL_HUGE_OFF = 0, APUS_CTL_HUGE_ON, APUS_CTL_HUGE_AUTO };
enum apus_ctl_type_matching { APUS_CTL_TYPES_NAMES, APUS_CTL_TYPES_STRICT, APUS_CTL_TYPES_LENIENT };

/** One initial peer: a host, and the metatraffic port, or 0 for those of participant 0 … peers_max_index. */
struct apus_ctl_peer {
	char host[APUS_CTL_HOST_BYTES + 1];
	uint16_t port;
};

/** All settings. Lists are given both as the text the user wrote and parsed. */
struct apus_ctl_config {
	uint32_t domain;
	int32_t participant_index; /**< 0…119, or APUS_CTL_AUTO */
	char participant_name[APUS_CTL_TEXT_BYTES + 1];
	char domain_tag[APUS_CTL_TEXT_BYTES + 1];
	/* USER_DATA is the text of the setting if that has one, else the bytes from a call. */
	char user_data_text[APUS_CTL_TEXT_BYTES + 1];
	uint8_t user_data[APUS_PARTICIPANT_DATA_BYTES_MAX];
	uint32_t user_data_bytes;
	uint32_t dpdk_queues;
	uint32_t dpdk_rx_descriptors;
	char stats_file[APUS_CTL_TEXT_BYTES + 1];
	bool stats_socket;
	char stats_directory[APUS_CTL_TEXT_BYTES + 1];
	char interfaces[APUS_CTL_TEXT_BYTES + 1]; /**< as apus_dp_netif_lookup_family() takes it */
	char addresses_allow[APUS_CTL_TEXT_BYTES + 1];
	char addresses_deny[APUS_CTL_TEXT_BYTES + 1];
	struct apus_ctl_address_list allow, deny; /**< the two above, parsed */
	bool addresses_loopback; /**< loopback addresses may be used and announced */
	bool ipv6;               /**< sockets, interfaces and groups are of IPv6, else of IPv4 */
	bool addresses_wildcard; /**< 0.0.0.0 stands for where an announcement came from */
	uint32_t multicast;      /**< enum apus_ctl_multicast */
	uint32_t multicast_ttl;
	char multicast_groups[APUS_CTL_TEXT_BYTES + 1];
	char send_interfaces[APUS_CTL_TEXT_BYTES + 1];
	char send_dscp[APUS_CTL_TEXT_BYTES + 1];
	uint32_t send_paths;
	int64_t path_skew_ns;
	char servers[APUS_CTL_TEXT_BYTES +
		     1]; /**< Discovery Servers of Fast DDS to be a client of */
	struct apus_ctl_peer server[APUS_CTL_SERVERS_MAX]; /**< each with a port */
	uint32_t server_count;
	bool super_client; /**< servers tell everything, not only what matches our endpoints */
	char peers[APUS_CTL_TEXT_BYTES + 1];
	struct apus_ctl_peer peer[APUS_CTL_PEERS_MAX];
	uint32_t peer_count;
	int32_t peers_max_index; /**< or APUS_CTL_AUTO */

	int64_t announce_period_ns;
	int64_t announce_burst_period_ns;
	uint32_t announce_burst_count;
	int64_t lease_ns;

	uint32_t transport; /**< enum apus_ctl_transport */
	uint32_t rx_buffer_count;
	uint32_t backlog_bytes;
	uint32_t socket_send_bytes;    /**< 0 = the kernel's default */
	uint32_t socket_receive_bytes; /**< likewise */
	bool segment;                  /**< UDP_SEGMENT for bursts */
	uint32_t rx_timestamps;        /**< enum apus_dp_timestamps */
	bool gro;                      /**< UDP_GRO for them */
	bool busy_poll;                /**< SO_BUSY_POLL for them */
	int32_t uring_sqpoll;          /**< core of the kernel's thread, or APUS_CTL_AUTO: none */

	/* Of a port that the library drives itself (dataplane/io/plugin.h); texts are parsed there. */
	char dpdk_port[APUS_CTL_TEXT_BYTES + 1];
	char dpdk_address[APUS_CTL_TEXT_BYTES + 1];
	char dpdk_gateway[APUS_CTL_TEXT_BYTES + 1];
	char dpdk_ipv6[APUS_CTL_TEXT_BYTES + 1];
	char dpdk_mac[APUS_CTL_TEXT_BYTES + 1];
	char dpdk_neighbours[APUS_CTL_TEXT_BYTES + 1];
	char dpdk_eal[APUS_CTL_TEXT_BYTES + 1];
	int64_t security_clock_wait_ns;
	char security_passphrase_file[APUS_CTL_TEXT_BYTES + 1];
	char security_enclave[APUS_CTL_TEXT_BYTES + 1];
	char dpdk_library[APUS_CTL_TEXT_BYTES + 1];
	char dpdk_capture[APUS_CTL_TEXT_BYTES + 1];
	uint32_t dpdk_capture_bytes;
	uint32_t dpdk_vlan;         /**< 0 = untagged */
	uint32_t dpdk_mtu_bytes;    /**< 0 = the interface's */
	uint32_t dpdk_checksums;    /**< enum apus_ctl_checksums */
	uint32_t dpdk_udp_checksum; /**< enum apus_ctl_udp_checksum */
	uint32_t dpdk_hugepages;    /**< 0: where there are some */
	int64_t dpdk_poll_period_ns;
	struct {
		char port[APUS_CTL_TEXT_BYTES + 1], address[APUS_CTL_TEXT_BYTES + 1];
		char gateway[APUS_CTL_TEXT_BYTES + 1], ipv6[APUS_CTL_TEXT_BYTES + 1];
		char mac[APUS_CTL_TEXT_BYTES + 1], neighbours[APUS_CTL_TEXT_BYTES + 1];
		uint32_t vlan;
	} dpdk_second;
	char dpdk_interfaces[APUS_CTL_TEXT_BYTES + 1]; /**< see dpdk_interfaces.h */
	uint32_t dpdk_igmp_version;
	int32_t dpdk_attached_slots; /**< -1 = as many as the device keeps */

	char relay_name[APUS_CTL_TEXT_BYTES + 1];      /**< of a worker process */
	char relay_directory[APUS_CTL_TEXT_BYTES + 1]; /**< empty: the user's own */
	/* Limits of a worker process. */
	uint32_t relay_applications;
	uint32_t relay_queues; /**< of one application */
	uint32_t relay_ring_bytes;
	uint32_t relay_burst;

	uint32_t worker_count;
	uint32_t worker_mode; /**< enum apus_ctl_worker_mode */
	uint32_t send_thread; /**< enum apus_ctl_send_thread */
	uint32_t send_ring_bytes;
	uint32_t worker_idle; /**< enum apus_ctl_idle */
	char worker_cores[APUS_CTL_TEXT_BYTES + 1];
	uint16_t worker_core[APUS_CTL_CORES_MAX]; /**< worker i runs on worker_core[i] */
	uint32_t worker_core_count;               /**< 0 = unpinned */
	int32_t worker_priority;                  /**< SCHED_FIFO; 0: ordinary; or APUS_CTL_AUTO */
	int32_t control_core;                     /**< or APUS_CTL_AUTO: unpinned */

	uint32_t shm;                                /**< enum apus_ctl_shm_mode */
	char shm_group[APUS_CTL_TEXT_BYTES + 1];     /**< empty: this user alone */
	char shm_directory[APUS_CTL_TEXT_BYTES + 1]; /**< empty: the user's own */
	uint32_t shm_lend;                           /**< enum apus_ctl_shm_lend */
	uint32_t shm_slots;   /**< of a writer, for readers of other processes */
	uint32_t shm_readers; /**< of a writer, that share them */
	uint32_t shm_matches; /**< of the participant */

	int64_t heartbeat_period_ns;
	int32_t pace_bytes;     /**< of a large best-effort sample in each 2 ms, or APUS_CTL_AUTO */
	int32_t fragment_bytes; /**< -1 = what the interfaces' packets hold */
	bool shm_keeps_stopped;
	bool reader_never_blocks;
	bool reader_has_ros_rules;
	bool dispose_on_delete;
	bool qos_overrides;
	int64_t demote_ns;    /**< writer: a reader silent for so long is waited for no more */
	int64_t linger_ns;    /**< writer: longest wait for acknowledgements at its deletion */
	int64_t ack_delay_ns; /**< reader: from a HEARTBEAT to the ACKNACK that answers it */
	bool coalesce;        /**< writer: samples share datagrams under load */
	int64_t wait_spin_ns;
	bool worker_wakes;           /**< the worker thread wakes readers for a write */
	bool batch_submessage;       /**< BURST is sent and announced */
	int64_t nack_group_delay_ns; /**< the same, if longer, for readers sent to in a group */
	uint32_t
		nack_group_readers; /**< that ask for a sample before it goes to the group; 0: never */
	int64_t nack_suppression_ns; /**< writer: what was asked for and sent is not sent again within it */

	int32_t send_window_bytes; /**< APUS_CTL_AUTO: congestion control adapts the window */
	bool multicast_is_fixed;   /**< healthy readers never leave their group */

	uint32_t type_matching;        /**< enum apus_ctl_type_matching */
	uint32_t fast_dds_wchar;       /**< enum apus_wire_wchar */
	uint32_t announce_types;       /**< enum apus_ctl_announce_types */
	bool filtering;                /**< false: creating a filtered reader fails */
	bool disable_writer_filtering; /**< do not evaluate remote readers' filters at our writers */
	bool filter_info;              /**< samples say what became of readers' filters */
	bool disable_builtin_sql;      /**< no class DDSSQL; its name may be registered */

	/* Capacities; see apus_ctl_config_limit(). */
	uint32_t participants; /**< remote ones */
	uint32_t local_endpoints;
	uint32_t remote_writers;
	uint32_t remote_readers;
	uint32_t discovery_bytes; /**< of all endpoint records together */
	uint32_t matches;
	uint32_t matches_per_endpoint; /**< where qos.max_matches is 0 */
	uint32_t generations;          /**< snapshots of one endpoint that wait for reclaim */
	uint32_t history_samples;      /**< where qos.max_samples is 0 */
	uint32_t history_instances;
	uint32_t history_samples_per_instance;
	uint32_t types;        /**< TypeObjects known or asked for at once */
	uint32_t type_bytes;   /**< memory for those of others */
	uint32_t sample_bytes; /**< where neither QoS nor type bound the payload */

	uint32_t memory_budget_mib;
	bool memory_growth;
	uint32_t memory_hugepages; /**< enum apus_ctl_hugepages */

	uint32_t filter_classes;     /**< the built-in one included */
	uint32_t filter_class_bytes; /**< of a name */
	uint32_t filter_expression_bytes;
	uint32_t filter_parameters;
	uint32_t filter_parameter_bytes;
	uint32_t filter_predicates;
	uint32_t filter_depth;
	uint32_t filter_unique;         /**< local readers' filters held at once; see limits.c */
	uint32_t filter_remote_readers; /**< remote readers one writer filters for */

	/** By row of the table: a call, a file or the environment gave the value. */
	bool is_set[APUS_CTL_SETTINGS_MAX];
};

/** The parsed settings of a configuration; NULL gives those of the defaults. Never NULL; lives as long
 *  as `config` and changes with it. Reading it follows the thread rule of apus_config. */
const struct apus_ctl_config *apus_ctl_config_of(const struct apus_config *config);

/** The participant's USER_DATA; the bytes are in `*config`. */
struct apus_bytes apus_ctl_config_user_data(const struct apus_ctl_config *config);
/** Replaces it. Returns 0, or an error with its cause recorded and nothing changed. */
int apus_ctl_config_store_user_data(struct apus_ctl_config *config, const void *data, size_t bytes);

/** "FILE:LINE: " of the line that set a setting, "" unless a file did so last. */
void apus_ctl_config_where(const struct apus_config *config, const char *name, char *out,
			   size_t out_bytes);

struct apus_ctl_filter_limits;

/** The limits that a configuration puts on filter expressions. */
struct apus_ctl_filter_limits apus_ctl_config_filter_limits(const struct apus_ctl_config *config);

/** Fills `*config` with the defaults. */
void apus_ctl_config_default(struct apus_ctl_config *config);

/** True if the user set a setting, even to its default value. `field` points to the setting's
 *  member of `*config`: apus_ctl_config_is_set(c, &c->sample_bytes). */
bool apus_ctl_config_is_set(const struct apus_ctl_config *config, const void *field);

/** True if a limit is undeclared and memory.growth is on. `limit` is a member of `*config`. */
bool apus_ctl_config_follows_use(const struct apus_ctl_config *config, const uint32_t *limit);
/** The value of a limit, or the top of its range if the limit follows use. */
uint32_t apus_ctl_config_limit(const struct apus_ctl_config *config, const uint32_t *limit);

/** True if a setting, which must exist, has its default value. */
bool apus_ctl_config_is_default(const struct apus_ctl_config *config, const char *name);

/**
 * Checks what single settings cannot tell: the lease outlasts the announcements, ports exist for the
 * index in the domain, every worker has a core if any has. why (may be NULL) receives a sentence.
 * Returns 0 or APUS_EINVAL.
 */
int apus_ctl_config_check(const struct apus_ctl_config *config, char *why, size_t why_bytes);
/** Logs a warning for each accepted setting that has no effect with the others. */
void apus_ctl_config_warn_idle(const struct apus_config *config);

/**
 * Parses a duration: a decimal number, at most nine digits behind the point, and a unit of ns, us, ms,
 * s, min or h; or "inf". Nothing else: no sign, no space. Returns 0 or APUS_EINVAL (also for what
 * exceeds the range of int64_t nanoseconds); *ns_out is untouched then.
 */
int apus_ctl_duration_parse(const char *text, int64_t *ns_out);

/** Writes a duration so that apus_ctl_duration_parse() reads the same value back. Returns 0 or APUS_ELIMIT. */
int apus_ctl_duration_format(int64_t ns, char *text_out, size_t text_bytes);

#endif
