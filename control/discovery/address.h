/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One record for each address of a remote participant, and the one schedule of all probes.
 *
 * Discovery keeps the records, and calls the prober of a kind when that kind is due at an address.
 * A record ends with its participant, and so do its probes. Records move when discovery handles a
 * message, so keep no pointer to one. All calls need control's lock.
 */
#ifndef APUS_CONTROL_DISCOVERY_ADDRESS_H
#define APUS_CONTROL_DISCOVERY_ADDRESS_H

#include "control/graph/graph.h"
#include "control/policy/path_size.h"

struct apus_ctl_discovery;

enum apus_ctl_probe_kind {
	APUS_CTL_PROBE_CHOICE,  /**< does the address in use work? path.c */
	APUS_CTL_PROBE_SILENCE, /**< is a silent peer alive? path.c */
	APUS_CTL_PROBE_NETWORK, /**< does each of two networks work? participant/net/paths.c */
	APUS_CTL_PROBE_SIZE,    /**< which size passes? participant/net/mtu.c */
	APUS_CTL_PROBE_NAT,     /**< keeps a NAT open; participant/net/nat.c */
	APUS_CTL_PROBE_RACE,    /**< is another address faster? participant/net/race.c */
	APUS_CTL_PROBE_KINDS
};

struct apus_ctl_probe {
	struct apus_mono due;  /**< 0: not scheduled */
	struct apus_mono sent; /**< the probe, or the first of a series; 0: none is under way */
	uint32_t count;        /**< probes since the last answer */
};

enum apus_ctl_address_state {
	APUS_CTL_ADDRESS_UNTRIED = 0, /**< not tried, or its first trial is under way */
	APUS_CTL_ADDRESS_ANSWERED,
	APUS_CTL_ADDRESS_FAILED,
};

struct apus_ctl_address {
	struct apus_dp_addr addr;
	enum apus_ctl_address_state state;
	struct apus_mono heard; /**< the participant's last datagram from there */
	struct apus_ctl_probe probes[APUS_CTL_PROBE_KINDS];
	uint64_t token;        /**< in a PROBE to this host; 0: not computed yet */
	int64_t round_trip_ns; /**< of the last probe of the size */
	float base_ms,
		queue_ms;    /**< one of two networks: its least round trip, and its recent queue */
	int64_t least_ns;    /**< the shortest round trip of a race; 0: none */
	uint16_t echo_count; /**< races in a row that it has answered */
	uint8_t win_count;   /**< times that traffic has moved here for its speed */
	float latest_ms;     /**< the round trip of its latest probe */
	struct apus_ctl_path_size size; /**< zero until a writer sends there */
	uint32_t large_count;           /**< long datagrams to this host, as of the last round */
	uint32_t heartbeat_count; /**< of the built-in writer that has sent a probe of the size, */
	uint8_t writer_idx;       /**< which is this one */
	uint8_t size_answers;     /**< ACKNACKs to probes of one size */
	bool is_probe_small;
	bool is_translated; /**< a source address that the participant has not announced */
	bool is_twin;       /**< it has answered as one of two networks */
	bool is_in_group;   /**< a reader there takes multicast */
};

/** Is called within apus_ctl_discovery_turn(), with the probe off the schedule. */
typedef void apus_ctl_prober_fn(void *user, struct apus_ctl_participant *participant,
				struct apus_ctl_address *address, struct apus_mono now);

void apus_ctl_discovery_set_prober(struct apus_ctl_discovery *d, enum apus_ctl_probe_kind kind,
				   apus_ctl_prober_fn *prober, void *user);
/** Sets when a probe is due. Outside discovery's own poll, the caller must cause another poll. */
void apus_ctl_discovery_schedule(struct apus_ctl_discovery *d, struct apus_ctl_probe *probe,
				 struct apus_mono due);

/** The next multiple of a period. Probes that are due then share one wake-up. */
static inline struct apus_mono apus_ctl_next_period(struct apus_mono now, int64_t period_ns)
{
	return apus_mono_add(now, period_ns - now.ns % period_ns);
}

/** The usable addresses of a participant. */
struct apus_ctl_address *apus_ctl_discovery_addresses(const struct apus_ctl_discovery *d,
						      const struct apus_ctl_participant *p,
						      uint32_t *count_out);
/** The address at which a participant gets user data, or NULL. */
struct apus_ctl_address *apus_ctl_discovery_validated(const struct apus_ctl_discovery *d,
						      const struct apus_ctl_participant *p);

/** Moves all traffic of a participant to one of its addresses, which has just echoed a secret. */
void apus_ctl_discovery_prefer(struct apus_ctl_discovery *d, struct apus_ctl_participant *p,
			       const struct apus_ctl_address *a, struct apus_mono now);

/** A place among the addresses of all participants. A zeroed cursor stands before the first. */
struct apus_ctl_address_cursor {
	struct apus_ctl_participant *participant;
	uint32_t idx;
};

/** Returns NULL after the last address. */
struct apus_ctl_address *apus_ctl_discovery_next_address(const struct apus_ctl_discovery *d,
							 struct apus_ctl_address_cursor *cursor);

#endif
