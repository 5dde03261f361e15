/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A reception time in the ring from the I/O daemon to an application. It uses spare bits of the packet's
 * header: the mark's bits 9 and 10 hold the clock plus one,
 * and its higher bits and the last three bytes of the words hold the low 45 bits of the time.
 */
#ifndef APUS_DATAPLANE_IO_RELAY_STAMP_H
#define APUS_DATAPLANE_IO_RELAY_STAMP_H

#include "dataplane/io/relay/relay.h"

#define APUS_DP_RELAY_STAMP_AT   (sizeof(struct apus_dp_addr) + 1)
#define APUS_DP_RELAY_STAMP_MASK ((UINT64_C(1) << 45) - 1)
/** An older time means that the daemon is in another time namespace. */
#define APUS_DP_RELAY_STAMP_AGE_NS (60 * APUS_NS_PER_SEC)

static_assert(APUS_DP_RELAY_STAMP_AT + 3 <= APUS_SHM_PACKET_WORDS * sizeof(uint64_t),
	      "three bytes follow the address");

/** Call this after apus_dp_relay_put_addr(). */
static inline void apus_dp_relay_put_stamp(struct apus_shm_packet *packet,
					   const struct apus_dp_rx *rx)
{
	if (rx->received_ns == 0)
		return;
	for (int i = 0; i < 3; i++)
		((uint8_t *)packet->word)[APUS_DP_RELAY_STAMP_AT + i] =
			(uint8_t)(rx->received_ns >> 8 * i);
	packet->mark |= (rx->clock + 1u) << 9 | (uint32_t)(rx->received_ns >> 24) << 11;
}

static inline void apus_dp_relay_get_stamp(const struct apus_shm_packet *packet,
					   struct apus_mono now, struct apus_dp_rx *rx)
{
	const uint32_t clock = packet->mark >> 9 & 3;
	uint64_t low_ns = (uint64_t)(packet->mark >> 11) << 24;
	int64_t age_ns;

	for (int i = 0; i < 3; i++)
		low_ns |= (uint64_t)((const uint8_t *)packet->word)[APUS_DP_RELAY_STAMP_AT + i]
			  << 8 * i;
	age_ns = (int64_t)(((uint64_t)now.ns - low_ns) & APUS_DP_RELAY_STAMP_MASK);
	rx->received_ns = clock && age_ns < APUS_DP_RELAY_STAMP_AGE_NS ? now.ns - age_ns : 0;
	rx->clock = rx->received_ns ? (uint8_t)(clock - 1) : APUS_DP_TIMESTAMPS_OFF;
}

#endif
