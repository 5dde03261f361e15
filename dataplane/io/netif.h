/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Network interfaces: from what a person writes (a name, an address, "auto") to what sockets need.
 *
 * Each call takes a snapshot. netwatch.h says when to take another.
 */
#ifndef APUS_DATAPLANE_IO_NETIF_H
#define APUS_DATAPLANE_IO_NETIF_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Most interfaces one participant uses at once. */
#define APUS_DP_NETIF_MAX 64

/** One interface that is up, with one of its addresses. All of one participant are of one family. */
struct apus_dp_netif {
	char name[16];      /* NUL-terminated */
	uint32_t ifindex;   /* the kernel's index, never 0 */
	uint16_t family;    /* AF_INET6; else IPv4 */
	uint8_t ipv4[4];    /* network order */
	uint8_t ipv6[16];   /* with AF_INET6 */
	uint32_t mtu_bytes; /* of the link, with IP header; 0 if unknown */
	bool loopback;
	bool lacks_carrier;
};

/**
 * Resolves an interface specification.
 *
 * spec: "auto", NULL or "" for every interface that is up, has an IPv4 address and is not loopback
 * (at most `max` of them, bridges and links without carrier last; the loopback interface if there
 * is none); else a list separated by commas, each item an interface name ("eth0") or the IPv4
 * address of one ("192.168.1.7"). Duplicates count once.
 * out: room for `max` entries, 1…APUS_DP_NETIF_MAX. why: gets a sentence on failure; may be NULL.
 *
 * Returns 0, APUS_EINVAL (empty item, item too long), APUS_ENODEV (no such interface, or it is down
 * or has no IPv4 address), APUS_ELIMIT (more than `max` named), APUS_EIO (the kernel would not list
 * them). Outputs are untouched on failure. Any thread; allocates (getifaddrs); for creation time
 * only.
 *
 * family: AF_INET or AF_INET6. IPv6 link-local addresses are left out, because an announcement cannot name their link.
 */
int apus_dp_netif_lookup_family(uint16_t family, const char *spec, char *why, size_t why_bytes,
				size_t max, struct apus_dp_netif *out, size_t *count_out);

/** What apus_dp_netif_choose() could not use. */
struct apus_dp_netif_unused {
	uint32_t left_out_count; /* "auto" found this many more interfaces than `max` */
	uint32_t absent_count;   /* named interfaces that are missing, down or without an address */
	char absent[256];        /* why, for each of those, separated by "; "; may be cut short */
};

/** Like apus_dp_netif_lookup_family(), but a named interface that is absent is no error, so the
 *  count may be 0. `*unused_out` is always set. */
int apus_dp_netif_choose(uint16_t family, const char *spec, char *why, size_t why_bytes, size_t max,
			 struct apus_dp_netif *out, size_t *count_out,
			 struct apus_dp_netif_unused *unused_out);

/** The state of a link of this host, whether Apus uses it or not. */
struct apus_dp_link {
	char name[16];
	uint32_t mtu_bytes;
	bool is_up, has_carrier, is_loopback, can_multicast, is_bridge;
	bool has_address; /* of the family that was asked for */
};

/** Calls `visit` for each link. Returns 0, or APUS_EIO if the kernel does not list them.
 *  Any thread; allocates. */
int apus_dp_netif_visit_links(uint16_t family, void (*visit)(const struct apus_dp_link *, void *),
			      void *user);

/** True if every one of `count` interfaces is loopback: nothing may be reachable from outside
 *  then. */
bool apus_dp_netif_all_loopback(const struct apus_dp_netif *interfaces, size_t count);

#endif
