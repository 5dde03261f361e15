/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which hosts a worker may send datagrams that are larger than an ordinary packet.
 *
 * An interface with jumbo frames says nothing about the switch or the receiver, and IPv6 routers do
 * not fragment. RTPS lets a writer have only one fragment size (RTPS 2.5 §8.4.14.1.1). So on such an
 * interface, each fragment of the writer consists of `piece_count` pieces that fit any path. On the
 * wire the pieces are the fragments. A host that has answered a probe of full size is wide, and gets
 * all pieces in one DATA_FRAG. Any other host gets a datagram for each piece.
 *
 * Under the worker lock.
 */
#ifndef APUS_DATAPLANE_CORE_PATH_MTU_H
#define APUS_DATAPLANE_CORE_PATH_MTU_H

#include "dataplane/io/transport.h"
#include "wire/rtps/message.h"

/** Most wide hosts. Further ones are sent small datagrams. */
#define APUS_DP_WIDE_HOSTS_MAX 256

struct apus_dp_path_mtu {
	uint32_t piece_bytes; /* UINT32_MAX: fragments are not divided */
	uint32_t piece_count; /* in a fragment; 1 if they are not divided */
	uint32_t wide_count;
	struct apus_dp_addr *wide; /* the owner's, with room for APUS_DP_WIDE_HOSTS_MAX */
};

static inline bool apus_dp_path_is_wide(const struct apus_dp_path_mtu *mtu,
					const struct apus_dp_addr *to)
{
	for (uint32_t i = 0; i < mtu->wide_count; i++)
		if (apus_dp_addr_same_host(&mtu->wide[i], to) ||
		    (apus_dp_addr_is_multicast(to) && apus_dp_addr_is_multicast(&mtu->wide[i])))
			return true;
	return false;
}

#endif
