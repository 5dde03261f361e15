/* SPDX-License-Identifier: Apache-2.0 */
/* Which datagrams are ECN-capable; see ecn.h. */
#include "dataplane/flow/ecn.h"

#include "dataplane/flow/path.h"

#include <netinet/in.h>

/* From IANA's registries of special-purpose addresses. Loopback has no queue. */
static bool is_private(const struct apus_dp_addr *addr)
{
	static const struct {
		uint32_t first, prefix_bits;
	} v4[] = {{0xc0a8'0000, 16}, {0x0a00'0000, 8},  {0xac10'0000, 12},
		  {0x6440'0000, 10}, {0xa9fe'0000, 16}, {0xc612'0000, 15},
		  {0xc000'0200, 24}, {0xc633'6400, 24}, {0xcb00'7100, 24}};
	uint32_t word;

	if (apus_dp_addr_is_multicast(addr))
		return true;
	memcpy(&word, addr->ip + (addr->family == AF_INET6 ? 0 : 12), sizeof(word));
	word = ntohl(word);
	if (addr->family == AF_INET6)
		return (word & 0xfe00'0000) == 0xfc00'0000 || word == 0x2001'0db8;
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(v4); i++)
		if (!((word ^ v4[i].first) >> (32 - v4[i].prefix_bits)))
			return true;
	return false;
}

bool apus_dp_is_ecn_capable(struct apus_dp_out *out, const struct apus_dp_addr *to)
{
	const struct apus_dp_worker *w = APUS_CONTAINER_OF(out, struct apus_dp_worker, out);
	const struct apus_dp_path *path = w->config.ecn == APUS_DP_ECN_ON || is_private(to)
						  ? apus_dp_path_find(w->paths, to)
						  : nullptr;

	return path && path->best_effort_count && path->congestion.mode != APUS_DP_PATH_COMPETING;
}
