/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Several engines that act as one host, one for each queue pair of a device.
 *
 * Each resolves neighbours, reassembles and answers requests by itself. But the device decides
 * which of them receives an ARP reply or a group query, so what such a frame says is kept as a
 * notice, which the caller carries to the others. They judge it as if they had seen the frame.
 */
#include "dataplane/io/ip/engine.h"

static void hear_query(struct apus_ip *ip, const struct apus_ip_notice *n, struct apus_mono now)
{
	if (n->family == AF_INET)
		apus_ip_querier_heard(ip, &ip->querier4, n->version, 3, now);
	else
		apus_ip_querier_heard(ip, &ip->querier6, n->version, 2, now);
	apus_ip_group_query(ip, n->family, apus_ip_all_zero(n->ip, 16) ? NULL : n->ip, n->max_ns,
			    now);
}

static void apply(struct apus_ip *ip, const struct apus_ip_notice *n, struct apus_mono now)
{
	if (n->kind == APUS_IP_NOTICE_QUERY)
		hear_query(ip, n, now);
	else if (n->kind == APUS_IP_NOTICE_REQUEST)
		apus_ip_neighbour_learn(ip, n->family, n->ip, n->mac, now);
	else
		apus_ip_neighbour_claim(ip, n->family, n->ip, n->mac,
					n->kind == APUS_IP_NOTICE_ANSWER, now);
}

void apus_ip_note_neighbour(struct apus_ip *ip, enum apus_ip_notice_kind kind, uint16_t family,
			    struct apus_ip_key address, const uint8_t mac[6], struct apus_mono now)
{
	ip->notice = (struct apus_ip_notice){.kind = (uint8_t)kind, .family = family};
	memcpy(ip->notice.ip, &address.word[0], 8);
	memcpy(ip->notice.ip + 8, &address.word[1], 8);
	memcpy(ip->notice.mac, mac, 6);
	apply(ip, &ip->notice, now);
}

void apus_ip_note_query(struct apus_ip *ip, uint16_t family, const uint8_t *ip16, uint8_t version,
			int64_t max_ns, struct apus_mono now)
{
	ip->notice = (struct apus_ip_notice){.kind = APUS_IP_NOTICE_QUERY,
					     .family = family,
					     .version = version,
					     .max_ns = max_ns};
	memcpy(ip->notice.ip, ip16, 16);
	apply(ip, &ip->notice, now);
}

bool apus_ip_take_notice(struct apus_ip *ip, struct apus_ip_notice *notice_out)
{
	if (ip->notice.kind == APUS_IP_NOTICE_NONE)
		return false;
	*notice_out = ip->notice;
	ip->notice.kind = APUS_IP_NOTICE_NONE;
	return true;
}

void apus_ip_hear_notice(struct apus_ip *ip, const struct apus_ip_notice *notice,
			 struct apus_mono now)
{
	/* The answer to a sibling's question must not count as unsolicited here. */
	if (notice->kind == APUS_IP_NOTICE_ANSWER &&
	    apus_ip_neighbour_find(ip, notice->family, apus_ip_key_of(notice->ip)) == APUS_IP_NONE)
		return;
	apply(ip, notice, now);
}
