/* SPDX-License-Identifier: Apache-2.0 */
/* What the protocols ask of the engine's state; see engine.h. */
#include "dataplane/io/ip/engine.h"

uint64_t apus_ip_random(struct apus_ip *ip)
{
	uint64_t x = ip->random;

	x ^= x << 13;
	x ^= x >> 7;
	x ^= x << 17;
	return ip->random = x;
}

bool apus_ip_bucket_take(struct apus_ip *ip, struct apus_ip_bucket *bucket, struct apus_mono now)
{
	int64_t from = bucket->spent_ns > now.ns ? bucket->spent_ns : now.ns;

	if (from - now.ns > bucket->burst_ns) {
		apus_ip_count(ip, APUS_IP_RATE_LIMITED);
		return false;
	}
	bucket->spent_ns = from + bucket->interval_ns;
	return true;
}

bool apus_ip_is_own(const struct apus_ip *ip, const struct apus_ip_endpoint *address)
{
	if (address->family == AF_INET)
		return ip->ipv4 && apus_ip_load32(address->ip + 12) == ip->ipv4;
	return address->family == AF_INET6 && apus_ip_own6_find(ip, address->ip) != APUS_IP_NONE;
}

uint32_t apus_ip_payload_bytes(const struct apus_ip *ip, uint16_t family)
{
	uint32_t network = family == AF_INET ? APUS_IP_IPV4_BYTES : APUS_IP_IPV6_BYTES;

	return ip->config.mtu_bytes - network - APUS_IP_UDP_BYTES;
}
