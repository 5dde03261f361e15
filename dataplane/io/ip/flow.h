/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A stream of samples is a stream of frames whose headers differ in the packet's id alone. Whoever
 * has had one of them judged by apus_ip_input() can tell the next by comparing 40 bytes, and reuse
 * all that it has looked up for the first.
 *
 * Invariant: a frame that repeats a flow is one that apus_ip_input() would give out as a datagram
 * of the same length between the same endpoints. Untagged unicast of IPv4 only. Pure.
 */
#ifndef APUS_IP_FLOW_H
#define APUS_IP_FLOW_H

#include "dataplane/io/ip/bytes.h"
#include "dataplane/io/ip/ip.h"

/** Ethernet, IPv4 without options, UDP. */
#define APUS_IP_FLOW_HEAD_BYTES 42

/* Where the fields lie that change. */
#define APUS_IP_FLOW_ID      18
#define APUS_IP_FLOW_IP_SUM  24
#define APUS_IP_FLOW_UDP_SUM 40
/* And what the UDP checksum covers. */
#define APUS_IP_FLOW_PROTOCOL  23
#define APUS_IP_FLOW_ADDRESSES 26
#define APUS_IP_FLOW_UDP       34
#define APUS_IP_FLOW_UDP_BYTES (APUS_IP_FLOW_HEAD_BYTES - APUS_IP_FLOW_UDP)

struct apus_ip_flow {
	uint8_t head[APUS_IP_FLOW_UDP_SUM];
	uint32_t frame_bytes, payload_bytes;
	uint32_t id_and_sum;
	uint16_t pseudo_sum; /* of the pseudo-header */
	bool is_summed;      /* the device vouches for the UDP checksum */
};

/* What the id gains the checksum loses (RFC 1624). Where that carries, the flow is learnt anew. */
static inline uint32_t apus_ip_flow_id_and_sum(const uint8_t *frame)
{
	return (uint32_t)apus_ip_get16(frame + APUS_IP_FLOW_ID) +
	       apus_ip_get16(frame + APUS_IP_FLOW_IP_SUM);
}

/** Remembers a frame that apus_ip_input() made the datagram `d` of, given these flags. False, and
 *  nothing is written, if it is of a kind that has no flow. */
static inline bool apus_ip_flow_learn(struct apus_ip_flow *flow, const uint8_t *frame,
				      uint32_t frame_bytes, uint32_t flags,
				      const struct apus_ip_datagram *d)
{
	bool is_summed = flags & APUS_IP_RX_UDP_CHECKSUM_GOOD;
	uint16_t pseudo_sum;

	if (d->multicast || d->buffer_idx >= 0 || (flags & APUS_IP_RX_VLAN_STRIPPED) ||
	    d->payload != frame + APUS_IP_FLOW_HEAD_BYTES)
		return false;
	pseudo_sum = apus_ip_fold(apus_ip_pseudo(frame + APUS_IP_FLOW_ADDRESSES, 4,
						 frame[APUS_IP_FLOW_PROTOCOL],
						 APUS_IP_FLOW_UDP_BYTES + d->payload_bytes));
	/* Partial checksums are for the engine to judge, which need not sum them. */
	if (!is_summed && apus_ip_load16(frame + APUS_IP_FLOW_UDP_SUM) == pseudo_sum)
		return false;
	flow->pseudo_sum = pseudo_sum;
	memcpy(flow->head, frame, sizeof(flow->head));
	flow->frame_bytes = frame_bytes;
	flow->payload_bytes = d->payload_bytes;
	flow->id_and_sum = apus_ip_flow_id_and_sum(frame);
	flow->is_summed = is_summed;
	return true;
}

static inline bool apus_ip_flow_agrees(const struct apus_ip_flow *flow, const uint8_t *frame,
				       size_t from, size_t end)
{
	return memcmp(frame + from, flow->head + from, end - from) == 0;
}

static inline bool apus_ip_flow_is_sum_right(const struct apus_ip_flow *flow, const uint8_t *frame)
{
	return apus_ip_load16(frame + APUS_IP_FLOW_UDP_SUM) == 0 || flow->is_summed ||
	       apus_ip_fold(apus_ip_sum(flow->pseudo_sum, frame + APUS_IP_FLOW_UDP,
					APUS_IP_FLOW_UDP_BYTES + flow->payload_bytes)) ==
		       UINT16_MAX;
}

/** True if a frame, which is hostile and has the flags of the learnt one, repeats the flow. The
 *  caller then tells apus_ip_repeated(). */
static inline bool apus_ip_flow_repeats(const struct apus_ip_flow *flow, const uint8_t *frame,
					uint32_t frame_bytes)
{
	return frame_bytes == flow->frame_bytes &&
	       apus_ip_flow_agrees(flow, frame, 0, APUS_IP_FLOW_ID) &&
	       apus_ip_flow_agrees(flow, frame, APUS_IP_FLOW_ID + 2, APUS_IP_FLOW_IP_SUM) &&
	       apus_ip_flow_agrees(flow, frame, APUS_IP_FLOW_IP_SUM + 2, APUS_IP_FLOW_UDP_SUM) &&
	       apus_ip_flow_id_and_sum(frame) == flow->id_and_sum &&
	       apus_ip_flow_is_sum_right(flow, frame);
}

/** Counts a datagram that went past the engine that way. */
void apus_ip_repeated(struct apus_ip *ip);

#endif
