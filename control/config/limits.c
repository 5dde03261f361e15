/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The table itself. A row's range text and its min and max say the same; tests/control/config/test_config.c
 * holds them together.
 */
#include "control/config/limits.h"

#include "base/atomics.h"
#include "base/clock.h"

#include <stddef.h>

#define AT(field) offsetof(struct apus_ctl_config, field)

#define MS  APUS_NS_PER_MS
#define SEC APUS_NS_PER_SEC

static const char *const multicast_words[] = {"off", "discovery", "on", NULL};
static const char *const transport_words[] = {"auto", "io_uring", "socket", "dpdk", "worker", NULL};
static const char *const checksum_words[] = {"accept", "refuse", NULL};
static const char *const udp_words[] = {"auto", "always", NULL};
static const char *const hugepage_words[] = {"auto", "no", NULL};
static const char *const mode_words[] = {"spawned", "driven", NULL};
static const char *const shm_words[] = {"off", "on", "auto", NULL};
static const char *const lend_words[] = {"off", "fixed", "all", NULL};
static const char *const timestamp_words[] = {"off", "kernel", "nic", NULL};
static const char *const send_thread_words[] = {"caller", "worker", NULL};
static const char *const idle_words[] = {"poll", "pause", "block", NULL};
static const char *const announce_words[] = {"auto", "always", "never", NULL};
static const char *const wchar_words[] = {"auto", "2", "4", NULL};
static const char *const type_words[] = {"names", "strict", "lenient", NULL};

#define NUMBER(name, unit, def, range, lo, hi, field, help)                                   \
	{                                                                                     \
		{name, unit, def, range, help}, APUS_CTL_KIND_NUMBER, AT(field), lo, hi, NULL \
	}
#define LIMIT(name, unit, def, range, lo, hi, field, help)                                        \
	{                                                                                         \
		{name, unit, def, "auto | " range, help}, APUS_CTL_KIND_LIMIT, AT(field), lo, hi, \
			NULL                                                                      \
	}
#define AUTO(name, unit, def, range, lo, hi, field, help)                                   \
	{                                                                                   \
		{name, unit, def, range, help}, APUS_CTL_KIND_AUTO, AT(field), lo, hi, NULL \
	}
#define OPTION(name, unit, def, range, lo, hi, field, help)                                   \
	{                                                                                     \
		{name, unit, def, range, help}, APUS_CTL_KIND_OPTION, AT(field), lo, hi, NULL \
	}
#define DURATION(name, def, range, lo, hi, field, help)                                          \
	{                                                                                        \
		{name, "duration", def, range, help}, APUS_CTL_KIND_DURATION, AT(field), lo, hi, \
			NULL                                                                     \
	}
#define SWITCH(name, def, field, help)                                                         \
	{                                                                                      \
		{name, "", def, "on | off", help}, APUS_CTL_KIND_SWITCH, AT(field), 0, 1, NULL \
	}
#define WORD(name, def, range, words, field, help)                                       \
	{                                                                                \
		{name, "", def, range, help}, APUS_CTL_KIND_WORD, AT(field), 0, 0, words \
	}
#define TEXT(name, def, range, kind, field, help)                         \
	{                                                                 \
		{name, "", def, range, help}, kind, AT(field), 0, 0, NULL \
	}
#define SHORT_TEXT(name, def, range, bytes, field, help)                                    \
	{                                                                                   \
		{name, "", def, range, help}, APUS_CTL_KIND_TEXT, AT(field), 0, bytes, NULL \
	}

const struct apus_ctl_setting apus_ctl_settings[] = {
	/* Who and where. */
	NUMBER("domain", "", "0", "0…232", 0, 232, domain,
	       "DDS domain id. Only participants of the same domain communicate."),
	SHORT_TEXT("domain.tag", "", "up to 255 bytes", APUS_WIRE_NAME_BYTES, domain_tag,
		   "Domain tag. Only participants with the same domain id and tag communicate."),
	AUTO("participant.index", "", "auto", "auto | 0…119", 0, 119, participant_index,
	     "Index that selects the unicast ports. With auto, Apus takes the lowest free "
	     "index."),
	TEXT("stats.file", "", "path, up to 1000 bytes", APUS_CTL_KIND_TEXT, stats_file,
	     "File in which the participant publishes its counters for `apus stats` and "
	     "`apus top`. The file is removed on exit."),
	SWITCH("stats.socket", "on", stats_socket,
	       "Whether `apus stats` and `apus top` can find the participant and ask for its counters."),
	TEXT("stats.directory", "", "path, up to 64 bytes", APUS_CTL_KIND_TEXT, stats_directory,
	     "Directory of the sockets for stats.socket, with mode 0700. Empty means /tmp/apus-stats-UID."),
	SHORT_TEXT("participant.name", "apus", "up to 255 bytes", APUS_WIRE_NAME_BYTES,
		   participant_name,
		   "Name that tools such as `apus ls` show for this participant."),
	SHORT_TEXT("participant.user_data", "", "up to 512 bytes", APUS_PARTICIPANT_DATA_BYTES_MAX,
		   user_data_text, "Text that the participant announces as its USER_DATA."),
	TEXT("interfaces", "auto", "auto | names or addresses", APUS_CTL_KIND_TEXT, interfaces,
	     "Network interfaces to use. With auto, Apus uses all that are up, or loopback "
	     "if there is no other."),
	TEXT("addresses.allow", "", "address[/bits],…, up to 32", APUS_CTL_KIND_ALLOW,
	     addresses_allow,
	     "Address prefixes that may be used and announced. Empty allows every address "
	     "that is not denied."),
	TEXT("addresses.deny", "", "address[/bits],…, up to 32", APUS_CTL_KIND_DENY, addresses_deny,
	     "Address prefixes that are never used or announced. This overrides "
	     "addresses.allow."),
	SWITCH("addresses.loopback", "on", addresses_loopback,
	       "Use loopback addresses to reach participants on this host."),
	SWITCH("addresses.wildcard", "off", addresses_wildcard,
	       "Treat 0.0.0.0 in a peer's announcement as the sender's address. With off, such "
	       "a locator is ignored."),
	WORD("multicast", "discovery", "off | discovery | on", multicast_words, multicast,
	     "Traffic that may use multicast: none, discovery only, or also samples for "
	     "readers at several addresses."),
	TEXT("multicast.groups", "", "[pattern=]address[/bits] | pattern=off,…", APUS_CTL_KIND_TEXT,
	     multicast_groups,
	     "The group that a reader joins. The first rule that matches its topic applies, and "
	     "the topic is hashed into a range. Other topics use 239.255.64.0/18 or "
	     "ff15::efff:4000/114."),
	TEXT("send.dscp", "34=34,46=46", "off | priority=dscp,…", APUS_CTL_KIND_TEXT, send_dscp,
	     "The DSCP of a writer's packets, from the highest rule that its "
	     "TRANSPORT_PRIORITY reaches. Readers mark their acknowledgements by their own setting."),
	TEXT("send.interfaces", "auto", "auto | one or two names", APUS_CTL_KIND_TEXT,
	     send_interfaces,
	     "The interface for multicast samples and its standby, or the interfaces of the two "
	     "paths. auto takes the one that reaches most peers, or the first two."),
	NUMBER("send.paths", "", "1", "1…2", 1, 2, send_paths,
	       "With 2, send each datagram on two networks, and merge the copies that arrive."),
	DURATION("receive.path_skew", "50ms", "0ns…1s", 0, SEC, path_skew_ns,
		 "Longest wait for the slower of two networks to bring what the faster has lost."),
	SWITCH("multicast.fixed", "off", multicast_is_fixed,
	       "Writers keep healthy readers on multicast, and never test whether unicast would be better. "
	       "Only a reader that falls behind or is not reached gets unicast."),
	NUMBER("multicast.ttl", "hops", "1", "0…255", 0, 255, multicast_ttl,
	       "Time to live of multicast datagrams. 1 keeps them on the local network."),
	TEXT("discovery.servers", "", "host[:port],…, up to 16", APUS_CTL_KIND_SERVERS, servers,
	     "Fast DDS Discovery Servers to connect to (default port 11811). Apus gives "
	     "these servers the Fast DDS vendor id."),
	SWITCH("discovery.super_client", "off", super_client,
	       "Ask Discovery Servers for all endpoints, not only those on this participant's "
	       "topics."),
	TEXT("peers", "", "host[:port],…, up to 64", APUS_CTL_KIND_PEERS, peers,
	     "Hosts that get announcements by unicast. Without a port, Apus tries "
	     "participant indexes up to peers.max_index."),
	AUTO("peers.max_index", "", "9", "auto | 0…119", 0, 119, peers_max_index,
	     "Highest participant index tried for a peer without a port. auto finds any number of participants."),

	/* Announcements. */
	DURATION("announce.period", "3s", "100ms…1h", 100 * MS, 3600 * SEC, announce_period_ns,
		 "Time between participant announcements."),
	DURATION("announce.burst_period", "100ms", "10ms…10s", 10 * MS, 10 * SEC,
		 announce_burst_period_ns, "Time between the initial announcements."),
	NUMBER("announce.burst_count", "", "5", "1…100", 1, 100, announce_burst_count,
	       "Number of initial announcements. Repeating them covers loss and peers that are "
	       "still starting."),
	DURATION("lease", "20s", "1s…inf", SEC, APUS_INFINITE_NS, lease_ns,
		 "Peers drop this participant after this much silence. It must be at least twice "
		 "announce.period."),

	/* Transport. */
	SWITCH("transport.ipv6", "off", ipv6, "Use IPv6 instead of IPv4."),
	WORD("transport", "auto", "auto | io_uring | socket | dpdk | worker", transport_words,
	     transport,
	     "How datagrams move. auto means socket. io_uring makes an empty poll free of system calls, "
	     "dpdk bypasses the kernel, and worker uses the I/O daemon "
	     "(docs/operate/transports.md)."),
	NUMBER("rx.buffers", "", "128", "16…16384", 16, 16384, rx_buffer_count,
	       "Receive buffers per queue, rounded up to a power of two."),
	NUMBER("send.backlog_bytes", "bytes", "67108864", "0…1073741824", 0, 1073741824,
	       backlog_bytes,
	       "Memory of each worker for datagrams that a full socket or ring has refused. One host "
	       "gets half at most. Allocated on demand unless it is set. 0 drops such datagrams."),
	NUMBER("socket.send_bytes", "bytes", "524288", "0…1073741824", 0, 1073741824,
	       socket_send_bytes, "Send buffer size of each socket. 0 keeps the system default."),
	NUMBER("socket.receive_bytes", "bytes", "4194304", "0…1073741824", 0, 1073741824,
	       socket_receive_bytes,
	       "Receive buffer size of each socket. A larger buffer absorbs longer bursts."),
	WORD("rx.timestamps", "off", "off | kernel | nic", timestamp_words, rx_timestamps,
	     "Takes a sample's reception time from the kernel or the NIC. off uses the time at which the worker polled."),
	SWITCH("socket.segment", "on", segment,
	       "Send bursts with UDP_SEGMENT. Turn this off if a capture or packet filter must "
	       "see each datagram."),
	SWITCH("socket.gro", "on", gro,
	       "Let a socket receive a run of datagrams in one piece (UDP_GRO). This saves CPU time for "
	       "large samples and at high rates. DPDK does not use it."),
	SWITCH("socket.busy_poll", "off", busy_poll,
	       "Let a polling worker poll the NIC through its sockets or io_uring, and not wait for the "
	       "interrupt (docs/operate/transports.md)."),
	OPTION("uring.sqpoll", "", "no", "no | 0…1023", 0, 1023, uring_sqpoll,
	       "Core for a kernel thread that sends and receives for all workers; needs "
	       "transport = io_uring. No other thread may poll on that core "
	       "(docs/operate/transports.md)."),

	/* An interface of our own; with transport = dpdk only. */
	TEXT("dpdk.port", "", "device", APUS_CTL_KIND_TEXT, dpdk_port,
	     "DPDK device: a PCI address, or a virtual device such as "
	     "net_af_packet0,iface=eth1 or net_af_xdp0,iface=eth1,busy_budget=0 "
	     "(docs/operate/dpdk.md)."),
	TEXT("dpdk.address", "", "IPv4/bits", APUS_CTL_KIND_TEXT, dpdk_address,
	     "IPv4 address of the port. The kernel must not have this address."),
	TEXT("dpdk.gateway", "", "IPv4", APUS_CTL_KIND_TEXT, dpdk_gateway,
	     "Router for destinations outside the port's subnet."),
	TEXT("dpdk.ipv6", "", "IPv6/bits", APUS_CTL_KIND_TEXT, dpdk_ipv6,
	     "IPv6 address of the port. It replaces dpdk.address with transport.ipv6 = on."),
	NUMBER("dpdk.vlan", "", "0", "0…4094", 0, 4094, dpdk_vlan,
	       "VLAN id of all frames sent and accepted. 0 means untagged."),
	NUMBER("dpdk.queues", "", "1", "1…16", 1, 16, dpdk_queues,
	       "Queue pairs of the port. Worker i uses pair i modulo this number."),
	NUMBER("dpdk.rx_descriptors", "", "0", "0…32768", 0, 32768, dpdk_rx_descriptors,
	       "Frames in each receive ring, rounded up to a power of two. 0 uses 1024, or up to 4096 "
	       "for AF_PACKET, and more for a large rx.buffers. Many AF_XDP queues get fewer."),
	NUMBER("dpdk.mtu", "bytes", "0", "0…9000", 0, 9000, dpdk_mtu_bytes,
	       "Largest IP packet. 0 uses the device's MTU, which is 1500 for most NICs under DPDK."),
	TEXT("dpdk.mac", "", "MAC", APUS_CTL_KIND_TEXT, dpdk_mac,
	     "MAC address of the port. Empty uses the interface's. With AF_PACKET, a "
	     "separate address keeps the kernel from processing and forwarding the port's "
	     "frames."),
	TEXT("dpdk.neighbours", "", "IPv4=MAC,…", APUS_CTL_KIND_TEXT, dpdk_neighbours,
	     "Static ARP entries."),
	WORD("dpdk.partial_checksums", "refuse", "accept | refuse", checksum_words, dpdk_checksums,
	     "How to treat unfinished UDP checksums, which a kernel sends over a veth. With "
	     "accept, Apus verifies no UDP checksums."),
	WORD("dpdk.udp_checksum", "auto", "auto | always", udp_words, dpdk_udp_checksum,
	     "When to compute IPv4 UDP checksums. With auto, memif has none. Use always if "
	     "the memif peer forwards to a network."),
	AUTO("dpdk.attached_slots", "samples", "auto", "auto | 0…4096", 0, 4096,
	     dpdk_attached_slots,
	     "Spare slots per writer for sending samples above 2 KiB without a copy. 0 "
	     "always copies and pins no memory. auto covers the largest sample size, and is "
	     "0 for blocking workers."),
	WORD("dpdk.hugepages", "auto", "auto | no", hugepage_words, dpdk_hugepages,
	     "With auto, DPDK uses huge pages if the host has reserved enough."),
	TEXT("dpdk.eal", "", "arguments", APUS_CTL_KIND_TEXT, dpdk_eal,
	     "Extra DPDK EAL arguments, separated by spaces. Only the first participant of a "
	     "process sets them."),
	TEXT("dpdk.capture", "", "path", APUS_CTL_KIND_TEXT, dpdk_capture,
	     "pcapng file that gets every frame that the port receives or sends. Apus replaces an "
	     "existing file."),
	NUMBER("dpdk.capture_bytes", "bytes", "104857600", "4096…2147483647", 4096, 2147483647,
	       dpdk_capture_bytes, "Size of that file at which the capture ends."),
	DURATION("dpdk.poll_period", "1ms", "50us…100ms", 50 * APUS_NS_PER_US, 100 * MS,
		 dpdk_poll_period_ns,
		 "How often a sleeping thread polls the port while no other thread does."),
	TEXT("dpdk.library", "", "path", APUS_CTL_KIND_TEXT, dpdk_library,
	     "Path of the DPDK plug-in. Empty finds libapus-dpdk.so beside libapus or on the "
	     "library path."),
	TEXT("dpdk.second.port", "", "device", APUS_CTL_KIND_TEXT, dpdk_second.port,
	     "DPDK device on a second network. It shares the dpdk settings that have no "
	     "dpdk.second form."),
	TEXT("dpdk.second.address", "", "IPv4/bits", APUS_CTL_KIND_TEXT, dpdk_second.address,
	     "dpdk.address of the second port."),
	TEXT("dpdk.second.gateway", "", "IPv4", APUS_CTL_KIND_TEXT, dpdk_second.gateway,
	     "dpdk.gateway of the second port."),
	TEXT("dpdk.second.ipv6", "", "IPv6/bits", APUS_CTL_KIND_TEXT, dpdk_second.ipv6,
	     "dpdk.ipv6 of the second port."),
	NUMBER("dpdk.second.vlan", "", "0", "0…4094", 0, 4094, dpdk_second.vlan,
	       "dpdk.vlan of the second port."),
	TEXT("dpdk.second.mac", "", "MAC", APUS_CTL_KIND_TEXT, dpdk_second.mac,
	     "dpdk.mac of the second port."),
	TEXT("dpdk.second.neighbours", "", "IPv4=MAC,…", APUS_CTL_KIND_TEXT, dpdk_second.neighbours,
	     "dpdk.neighbours of the second port."),
	TEXT("dpdk.interfaces", "", "NAME KEY=VALUE …; up to 6", APUS_CTL_KIND_TEXT,
	     dpdk_interfaces,
	     "Further VLANs and ports for plain UDP, which DDS does not use. The keys are address, "
	     "vlan, port, gateway and mac (docs/guides/feeds.md)."),
	NUMBER("dpdk.igmp_version", "", "0", "0…3", 0, 3, dpdk_igmp_version,
	       "Newest IGMP version that a port speaks; 1 and 2 also mean MLDv1. 0 follows the "
	       "force_igmp_version and force_mld_version of the kernel's interface, if there is one."),

	/* Security. */
	TEXT("security.enclave", "", "path, or none", APUS_CTL_KIND_TEXT, security_enclave,
	     "Folder with the certificate, key, governance and permissions that turn DDS Security "
	     "on. Empty follows the ROS_SECURITY variables."),
	TEXT("security.passphrase_file", "", "path", APUS_CTL_KIND_TEXT, security_passphrase_file,
	     "File whose first line is the passphrase or PIN of the enclave's private key."),
	DURATION(
		"security.clock_wait", "0ns", "0ns…24h", 0, 86400 * SEC, security_clock_wait_ns,
		"How long a new participant waits for the clock to show a time at which its enclave "
		"is valid."),

	/* The worker process. */
	TEXT("worker.name", "default", "up to 40 bytes, no slash", APUS_CTL_KIND_TEXT, relay_name,
	     "Name of the I/O daemon. The daemon and its applications must use the same "
	     "name."),
	TEXT("worker.directory", "", "path, up to 64 bytes", APUS_CTL_KIND_TEXT, relay_directory,
	     "Directory of the I/O daemon's socket, private to its user. Empty means "
	     "$XDG_RUNTIME_DIR/apus/worker, else /tmp/apus-UID/worker."),
	NUMBER("worker.applications", "processes", "16", "1…1024", 1, 1024, relay_applications,
	       "Most applications that the I/O daemon serves at once."),
	NUMBER("worker.queues", "queues", "16", "1…64", 1, 64, relay_queues,
	       "Most I/O daemon queues per application. A participant needs one, plus one per "
	       "worker."),
	NUMBER("worker.ring_bytes", "bytes", "4194304", "262144…67108864", 262144, 67108864,
	       relay_ring_bytes,
	       "Largest ring that the I/O daemon grants per queue and direction; a power of "
	       "two. An application asks for 8 KiB times rx.buffers."),
	NUMBER("worker.burst", "datagrams", "32", "1…64", 1, 64, relay_burst,
	       "Datagrams that the I/O daemon moves per queue and direction before it serves "
	       "the next queue."),

	/* Threads. */
	NUMBER("worker.count", "", "1", "1…64", 1, 64, worker_count,
	       "Number of workers. Each has its own UDP port and endpoints."),
	WORD("worker.mode", "spawned", "spawned | driven", mode_words, worker_mode,
	     "With spawned, each worker has a library thread. With driven, the application "
	     "calls apus_worker_poll()."),
	WORD("worker.idle", "block", "poll | pause | block", idle_words, worker_idle,
	     "What an idle worker thread does. poll has the lowest latency and uses a whole "
	     "core; block sleeps."),
	WORD("send.thread", "caller", "caller | worker", send_thread_words, send_thread,
	     "The thread that transmits a sample. With worker, a write only serialises the sample "
	     "into its writer's ring (docs/operate/tuning.md)."),
	NUMBER("send.ring_bytes", "bytes", "262144", "4096…1073741824", 4096, 1073741824,
	       send_ring_bytes,
	       "Size of that ring, rounded up to a power of two. A writer with declared limits "
	       "gets at least twice its max_sample_bytes."),
	TEXT("worker.cores", "", "core | first-last,… (0…1023; up to 64 cores)",
	     APUS_CTL_KIND_CORES, worker_cores,
	     "Cores to pin the workers to, one per worker. Empty leaves them unpinned."),
	AUTO("worker.priority", "", "auto", "auto | 0…99", 0, 99, worker_priority,
	     "SCHED_FIFO priority of worker threads; 0 is normal scheduling. auto is 0, "
	     "except 40 for I/O daemon threads on isolated, unthrottled cores."),
	AUTO("control.core", "", "auto", "auto | 0…1023", 0, 1023, control_core,
	     "Core to pin the control thread to. With auto, it is not pinned."),

	/* Shared memory. */
	WORD("shm", "auto", "off | on | auto", shm_words, shm,
	     "Use shared memory with participants of the same host and user. If it is not "
	     "available, auto warns and uses the network, and on refuses to start."),
	TEXT("shm.directory", "", "path, up to 64 bytes", APUS_CTL_KIND_TEXT, shm_directory,
	     "Directory of the sockets through which local participants connect, private to "
	     "its user or to shm.group. Empty means $XDG_RUNTIME_DIR/apus, else /tmp/apus-UID; "
	     "with shm.group, /tmp/apus-group-GID."),
	TEXT("shm.group", "", "name or number", APUS_CTL_KIND_TEXT, shm_group,
	     "Group whose users share memory with each other. Every participant must name it. "
	     "Empty shares memory with this user only."),
	WORD("shm.lend", "fixed", "off | fixed | all", lend_words, shm_lend,
	     "Which samples of 512 bytes or more a reader uses in the writer's memory, "
	     "without a copy. fixed covers fixed-layout types. all covers every type, and "
	     "trusts every process of this user."),
	SWITCH("shm.keep_stopped", "off", shm_keeps_stopped,
	       "For debugging: a peer that is connected by shared memory does not expire while its "
	       "process exists. A stopped peer then keeps its instances, and can hold writers up."),
	NUMBER("shm.slots", "samples", "1024", "16…65536", 16, 65536, shm_slots,
	       "Samples that shared-memory readers may hold beyond a writer's declared history. "
	       "Large samples get as many as fit 8 MiB, at least 16. Setting it limits "
	       "other writers too, and keeps every log short."),
	LIMIT("shm.readers", "readers", "8", "1…1024", 1, 1024, shm_readers,
	      "Shared-memory readers per writer. If it is set, they divide shm.slots, and "
	      "further readers use the network."),
	LIMIT("shm.matches", "matches", "256", "1…65536", 1, 65536, shm_matches,
	      "Shared-memory matches per participant. Further matches use the network."),

	/* The reliable protocol. */
	DURATION("heartbeat.period", "100ms", "1ms…1h", MS, 3600 * SEC, heartbeat_period_ns,
		 "Time between heartbeats while a writer has unacknowledged samples."),
	DURATION("demote.after", "3s", "10ms…inf", 10 * MS, APUS_INFINITE_NS, demote_ns,
		 "A reliable reader that has not answered for this long is unresponsive. Only "
		 "if this is set do KEEP_ALL writers drop its samples to make room."),
	SWITCH("reader.never_block", "off", reader_never_blocks,
	       "Apus writers never wait for this participant's reliable readers. A reader that falls "
	       "a whole history behind counts the samples as lost."),
	SWITCH("reader.ros_rules", "off", reader_has_ros_rules,
	       "As in ROS, KEEP_ALL readers grow within the budget, and deadlines outlive writers."),
	DURATION(
		"writer.linger", "500ms", "0ns…inf", 0, APUS_INFINITE_NS, linger_ns,
		"How long a deletion or `exit()` waits for readers that make no progress. Only if this "
		"is set does it also limit the wait for those that do. It limits a flush too."),
	SWITCH("dispose_on_delete", "off", dispose_on_delete,
	       "Deleting a writer with autodispose disposes its instances, also in stores. Readers "
	       "assume the same of Cyclone DDS's writers. See docs/reference/qos.md."),
	DURATION("ack.delay", "0ns", "0ns…1s", 0, SEC, ack_delay_ns,
		 "Time that a reader waits before it answers a heartbeat, so that answers "
		 "merge. Loss reports to Apus writers do not wait."),
	DURATION(
		"nack.group_delay", "2ms", "0ns…1s", 0, SEC, nack_group_delay_ns,
		"Time in which one multicast repair answers the requests of readers of other vendors."),
	NUMBER("nack.group_readers", "readers", "2", "0…65536", 0, 65536, nack_group_readers,
	       "Readers that must request a sample before it is repaired by multicast. 0 turns "
	       "off multicast repairs."),
	DURATION(
		"nack.suppression", "500us", "0ns…1s", 0, SEC, nack_suppression_ns,
		"Least time before a writer repeats a repair that may still be in flight to a reader of "
		"another vendor. 0 answers every request in full."),

	DURATION(
		"wait.spin", "30us", "0ns…1ms", 0, SEC / 1000, wait_spin_ns,
		"How long a wait for samples polls shared memory before it sleeps, if its recent waits were "
		"short. 0ns always sleeps."),
	SWITCH("send.coalesce", "on", coalesce,
	       "Let samples share datagrams while they are written faster than they can be sent one by one. "
	       "off sends each write at once."),
	SWITCH("send.wake_by_worker", "on", worker_wakes,
	       "Let the worker thread wake the readers in shared memory if a write finds more than three asleep. "
	       "off wakes them all inside the write."),
	SWITCH("send.batch_submessage", "on", batch_submessage,
	       "Send a run of small samples to Apus peers under one shared header. With off, this "
	       "participant sends standard RTPS, and its peers send it the same."),
	AUTO("send.window_bytes", "bytes", "auto", "auto | 12288…16777216", 12288, 16777216,
	     send_window_bytes,
	     "Bytes in flight to one address or group. auto adapts to the network. A number turns "
	     "congestion control off, for a network with reserved capacity."),
	AUTO("pace.bytes", "bytes", "auto", "auto | 1024…1073741824", 1024, 1073741824, pace_bytes,
	     "Bytes of a large sample sent to best-effort readers every 2 ms; the next write flushes "
	     "the rest. auto spreads a sample at 1 Gbit/s, or at the rate that the topic needs or an "
	     "Apus reader reports."),
	AUTO("fragment.bytes", "bytes", "auto", "auto | 256…64000", 256, 64000, fragment_bytes,
	     "Largest fragment of a sample. A number turns path MTU probing off."),

	/* Matching and filters. */
	WORD("type_matching", "names", "names | strict | lenient", type_words, type_matching,
	     "How to match a peer that announces no type hash. names accepts an equal type "
	     "name; strict refuses. lenient is as names, and also accepts a key on one side only, "
	     "another ROS type hash, other members than a built-in type's, and any type or layout of Fast DDS."),
	WORD("fast_dds.wchar_bytes", "auto", "auto | 2 | 4", wchar_words, fast_dds_wchar,
	     "Size of a character in a wstring of Fast DDS 2: 4 with Fast CDR 1, and 2 with Fast CDR 2. "
	     "auto takes 4 up to Fast DDS 2.11, and refuses such a type with 2.12 to 2.14."),
	WORD("announce_types", "auto", "auto | always | never", announce_words, announce_types,
	     "Which peers get the type information of local endpoints. auto leaves out peers "
	     "that would misread it. A peer without it matches by type name."),
	SWITCH("qos.overrides", "on", qos_overrides,
	       "The rules under [qos overrides] change the QoS of this participant's endpoints."),
	SWITCH("filtering", "on", filtering,
	       "Allow content filters. With off, creating a filtered reader fails."),
	SWITCH("filter.disable_writer_filtering", "off", disable_writer_filtering,
	       "Send remote readers every sample, and leave filtering to them."),
	SWITCH("filter.info", "on", filter_info,
	       "Send filter results with samples, and use the results that Apus writers send."),
	SWITCH("filter.disable_builtin_sql", "off", disable_builtin_sql,
	       "Remove the built-in filter class DDSSQL, so that an application can register "
	       "that name."),
	LIMIT("filter.class_max_count", "", "8", "1…256", 1, 256, filter_classes,
	      "Most registered filter classes, including the built-in class."),
	LIMIT("filter.class_max_length", "bytes", "64", "1…255", 1, 255, filter_class_bytes,
	      "Longest name of a filter class."),
	LIMIT("filter.expression_max_length", "bytes", "4096", "1…1048576", 1, 1048576,
	      filter_expression_bytes, "Longest filter expression."),
	NUMBER("filter.parameter_max_count_per_expression", "", "100", "0…100", 0, 100,
	       filter_parameters, "Most parameters per filter. DDS allows %0 to %99."),
	LIMIT("filter.parameter_max_length", "bytes", "1024", "1…1048576", 1, 1048576,
	      filter_parameter_bytes, "Longest parameter of a filter."),
	LIMIT("filter.predicate_max_count_per_expression", "", "64", "1…1024", 1, 1024,
	      filter_predicates, "Most comparisons per filter. This bounds the evaluation time."),
	NUMBER("filter.depth", "", "64", "1…64", 1, 64, filter_depth,
	       "Deepest nesting of parentheses and NOT in one filter."),
	LIMIT("filter.expression_max_count", "", "1024", "0…65536", 0, 65536, filter_unique,
	      "Most distinct filters of local readers. Remote filters are compiled only while "
	      "the total is below this number."),
	NUMBER("filter.max_remote_reader_filters", "", "65536", "0…65536", 0, 65536,
	       filter_remote_readers,
	       "Most remote readers that one writer filters for. Further readers get every "
	       "sample."),

	/* Capacities. */
	NUMBER("memory.budget_mib", "MiB", "2048", "1…16777216", 1, 16777216, memory_budget_mib,
	       "Memory that the participant may allocate for limits that neither a QoS nor a setting declares. "
	       "Unless it is set, the participants of a process also share half of the control group's limit."),
	SWITCH("memory.growth", "on", memory_growth,
	       "Whether undeclared limits follow use. With off, every limit has its default and is allocated at creation."),
	WORD("memory.hugepages", "auto", "off | on | auto", shm_words, memory_hugepages,
	     "Put large declared pools and long shared-memory logs on the host's reserved huge pages. "
	     "auto takes them where there are any, and on requires them."),
	LIMIT("limits.participants", "", "256", "1…65536", 1, 65536, participants,
	      "Most remote participants."),
	LIMIT("limits.local_endpoints", "", "256", "1…65536", 1, 65536, local_endpoints,
	      "Most writers and readers in this participant."),
	LIMIT("limits.remote_writers", "", "4096", "1…1048576", 1, 1048576, remote_writers,
	      "Most remote writers."),
	LIMIT("limits.remote_readers", "", "4096", "1…1048576", 1, 1048576, remote_readers,
	      "Most remote readers."),
	NUMBER("limits.discovery_bytes", "bytes", "33554432", "65536…4294967295", 65536, 4294967295,
	       discovery_bytes, "Memory for the discovery records of all endpoints."),
	LIMIT("limits.matches", "", "16384", "1…4194304", 1, 4194304, matches,
	      "Most matched pairs of a writer and a reader."),
	LIMIT("limits.matches_per_endpoint", "", "128", "1…65536", 1, 65536, matches_per_endpoint,
	      "Default for the max_matches QoS."),
	NUMBER("limits.generations", "", "4", "1…64", 1, 64, generations,
	       "Outdated match lists per endpoint that may wait to be freed."),
	LIMIT("limits.types", "", "4096", "16…1048576", 16, 1048576, types,
	      "Most TypeObjects known or requested. Each struct, enum or other named type "
	      "counts as one."),
	NUMBER("limits.type_bytes", "bytes", "8388608", "0…4294967295", 0, 4294967295, type_bytes,
	       "Memory for the TypeObjects of remote types."),
	LIMIT("history.samples", "samples", "1024", "1…16777216", 1, 16777216, history_samples,
	      "Default for the max_samples QoS."),
	LIMIT("history.instances", "", "256", "1…16777216", 1, 16777216, history_instances,
	      "Default for the max_instances QoS."),
	LIMIT("history.samples_per_instance", "samples", "1024", "1…16777216", 1, 16777216,
	      history_samples_per_instance,
	      "Default for the max_samples_per_instance QoS. It must not exceed "
	      "history.samples."),
	LIMIT("sample.bytes", "bytes", "16384", "64…67108864", 64, 67108864, sample_bytes,
	      "Default for the max_sample_bytes QoS, unless the type has a smaller bound."),
};

const size_t apus_ctl_setting_count = APUS_ARRAY_LENGTH(apus_ctl_settings);
_Static_assert(APUS_ARRAY_LENGTH(apus_ctl_settings) <= APUS_CTL_SETTINGS_MAX, "too many settings");
