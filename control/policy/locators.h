/* SPDX-License-Identifier: Apache-2.0 */
/*
 * From announced locators to the one address a match uses.
 *
 * One procedure selects, for every purpose: it filters, sorts by (learned before configured, priority,
 * address, port) and drops duplicates, so that two machines of one configuration decide alike. Priority
 * is nearness: an address this host has, then those that share the longest prefix with an interface. What
 * is configured to be denied is never used, neither learned nor configured nor announced; deny wins over
 * allow, and an empty allow list allows everything.
 *
 * Pure; any thread.
 */
#ifndef APUS_CONTROL_LOCATORS_H
#define APUS_CONTROL_LOCATORS_H

#include "dataplane/snapshot/snapshot.h"
#include "wire/discovery/record.h"

#include <apus/participant.h>

/** Own addresses a policy considers: one for each interface, and loopback. */
#define APUS_CTL_OWN_MAX (APUS_DP_NETIF_MAX + 1)
/** Most addresses at which one participant is tried: the announced ones and its source address. */
#define APUS_CTL_ADDRESSES_MAX (APUS_WIRE_LOCATORS_MAX + 1)
/** Most candidates of one selection. */
#define APUS_CTL_CANDIDATES_MAX 64

/** Most prefixes of one list. */
#define APUS_CTL_PREFIXES_MAX 32

/** Addresses that share their first bits. */
struct apus_ctl_address_prefix {
	struct apus_dp_addr addr; /**< port 0 */
	uint8_t bits;             /**< of the address of its family: 0…32 or 0…128 */
};

/** A list of prefixes. */
struct apus_ctl_address_list {
	uint32_t count;
	struct apus_ctl_address_prefix at[APUS_CTL_PREFIXES_MAX];
};

/** What this participant can and may reach. */
struct apus_ctl_locator_policy {
	/** Addresses of the interfaces in use (port 0), loopback too if used. */
	struct apus_dp_addr own[APUS_CTL_OWN_MAX];
	uint32_t own_count;
	bool loopback_only; /**< every interface in use is loopback: nothing else is reachable */
	bool is_bound_home; /**< the sockets are bound to loopback, so every sender is on this host */
	bool multicast;     /**< samples may go to multicast addresses */
	bool no_loopback;   /**< loopback addresses are not used */
	bool wildcard;      /**< 0.0.0.0 and :: stand for where the announcement came from */
	struct apus_ctl_address_list allow, deny;
};

/** What is known of the participant whose addresses are weighed. */
struct apus_ctl_locator_side {
	bool same_host; /**< loopback addresses are meaningful */
	/** NULL, or the address at which the participant has proved itself: others than those of that host
	 *  are passed over. */
	const struct apus_dp_addr *proof;
	const struct apus_dp_addr *from; /**< where it announced itself; NULL: unknown */
	bool is_translated;              /**< `proof` stands for all its addresses */
};

/** The address of a participant on the host channel (participant/shm/channel.h). It is never announced. */
static inline struct apus_dp_addr apus_ctl_channel_addr(const struct apus_prefix *participant)
{
	struct apus_dp_addr addr = {.family = AF_UNIX, .port = 1};

	memcpy(addr.ip + 4, participant, sizeof(*participant));
	return addr;
}

static inline bool apus_ctl_is_channel(const struct apus_dp_addr *addr)
{
	return addr->family == AF_UNIX;
}

static inline struct apus_prefix apus_ctl_channel_prefix(const struct apus_dp_addr *addr)
{
	struct apus_prefix participant;

	memcpy(&participant, addr->ip + 4, sizeof(participant));
	return participant;
}

/** One address that might be used. */
struct apus_ctl_candidate {
	struct apus_dp_addr addr;
	bool fallback; /**< from configuration, not learned from the peer */
};

/**
 * Selects and orders candidates in place; returns how many remain, best first.
 * same_host: loopback addresses are meaningful. count ≤ APUS_CTL_CANDIDATES_MAX, those beyond are dropped.
 */
uint32_t apus_ctl_locators_select(const struct apus_ctl_locator_policy *policy, bool same_host,
				  struct apus_ctl_candidate *candidates, uint32_t count);

/**
 * Parses "10.1.0.0/16", "fd00::/8" or an address, which is a prefix of all its bits. Bits behind the prefix
 * must be zero. Returns 0 or APUS_EINVAL.
 */
int apus_ctl_address_prefix_parse(const char *text, struct apus_ctl_address_prefix *prefix_out);

/** Whether the lists and switches of a policy let an address be used or announced at all. */
bool apus_ctl_locators_allowed(const struct apus_ctl_locator_policy *policy,
			       const struct apus_dp_addr *addr);

/** The length of the common prefix of two addresses of one family. */
uint32_t apus_ctl_shared_bits(const struct apus_dp_addr *a, const struct apus_dp_addr *b);
/** The index of the address in policy->own that shares the longest prefix with `addr`. */
uint32_t apus_ctl_locators_nearest_own(const struct apus_ctl_locator_policy *policy,
				       const struct apus_dp_addr *addr);

/** Why an address was chosen, or that none was; for people. */
enum apus_ctl_locator_reason {
	APUS_CTL_REASON_NONE = 0,    /**< it announces no address that could be used */
	APUS_CTL_REASON_UNPROVED,    /**< it has not answered at any of them yet */
	APUS_CTL_REASON_ENDPOINT,    /**< the nearest of the endpoint's own */
	APUS_CTL_REASON_PARTICIPANT, /**< the nearest of the participant's default ones */
};

/**
 * Chooses the unicast address of an endpoint: the best of its own locators, else the best of its
 * participant's. False (output cleared, family 0) if none can be used. Locators of other kinds than UDP
 * are passed over. reason_out may be NULL.
 */
bool apus_ctl_locators_unicast(const struct apus_ctl_locator_policy *policy,
			       const struct apus_ctl_locator_side *side,
			       const struct apus_wire_locators *own,
			       const struct apus_wire_locators *participant,
			       struct apus_dp_addr *addr_out,
			       enum apus_ctl_locator_reason *reason_out);

/**
 * Lists the addresses at which a participant may receive discovery traffic, nearest first, and
 * returns their number. Addresses that this host has too come last: on two hosts with the same
 * container network, they lead back here.
 */
uint32_t apus_ctl_locators_candidates(const struct apus_ctl_locator_policy *policy,
				      const struct apus_ctl_locator_side *side,
				      const struct apus_wire_participant_record *record,
				      struct apus_dp_addr addrs_out[APUS_CTL_ADDRESSES_MAX]);

/** True if `addr` is a NAT's address for a participant: of another host, and not announced. Only a
 *  participant of Apus can be reached at such an address. */
bool apus_ctl_locators_is_translated(const struct apus_ctl_locator_policy *policy,
				     const struct apus_wire_participant_record *record,
				     const struct apus_dp_addr *addr);

/** Likewise the multicast address; false if there is none or the policy is against multicast. */
bool apus_ctl_locators_multicast(const struct apus_ctl_locator_policy *policy,
				 const struct apus_wire_locators *own,
				 const struct apus_wire_locators *participant,
				 struct apus_dp_addr *addr_out);

/** True if a datagram from this address was sent by this host (the channel, loopback, or one of our addresses). */
bool apus_ctl_locators_same_host(const struct apus_ctl_locator_policy *policy,
				 const struct apus_dp_addr *from);

/**
 * Expands an initial peer into the metatraffic addresses to announce to: the given port, or with port 0
 * the ports of participants 0 … max_index of the domain (RTPS 2.5 §9.6.2.3). Returns the number written.
 */
uint32_t apus_ctl_peer_expand(const struct apus_dp_addr *host, uint16_t port, uint32_t domain,
			      uint32_t max_index, struct apus_dp_addr *addrs_out,
			      uint32_t capacity);

/** Writes "udp4://127.0.0.1:7411", or "kind 16" for kinds we do not use; cut to text_bytes. */
void apus_ctl_locator_text(const struct apus_locator *locator, char *text_out, size_t text_bytes);

/** The same for an address, with room for APUS_LOCATOR_TEXT_BYTES; returns `text_out`. */
const char *apus_ctl_addr_text(const struct apus_dp_addr *addr, char *text_out);

/** RTPS has ports for 120 participants of a domain and host. Further indexes get ephemeral ports. */
#define APUS_CTL_STANDARD_INDEXES 120u
#define APUS_CTL_INDEXES          4096u
/** The indexes that peers.max_index = auto tries with every announcement. */
#define APUS_CTL_FIRST_INDEXES 10u

/** The discovery port of a participant index, or 0. The port for user data is the next one. */
uint16_t apus_ctl_index_port(uint32_t domain, uint32_t idx);
/** The reverse. Returns APUS_CTL_INDEXES if no index has the port. */
uint32_t apus_ctl_port_index(uint32_t domain, uint32_t port);

#endif
