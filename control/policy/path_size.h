/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The search for the longest datagram that a path carries (RFC 8899). It needs no ICMP and does no I/O.
 *
 * A round confirms the size in use, and then tries a slightly larger one. If either result is a surprise,
 * a binary search follows. Meanwhile the size in use is the largest that is known to pass.
 */
#ifndef APUS_CONTROL_POLICY_PATH_SIZE_H
#define APUS_CONTROL_POLICY_PATH_SIZE_H

#include <stdint.h>

/** All sizes are multiples of 4. */
struct apus_ctl_path_size {
	uint16_t base_bytes,
		max_bytes;      /* every path carries the first, and none more than the second */
	uint16_t bytes;         /* in use */
	uint16_t ceiling_bytes; /* larger sizes have failed in this round */
	uint16_t probe_bytes;   /* the size to try; 0: the round is over */
	uint8_t losses;         /* of probes of that size */
};

void apus_ctl_path_size_begin(struct apus_ctl_path_size *s);
/** Notes the fate of a probe. Report a loss only if a later, small probe has arrived. */
void apus_ctl_path_size_note(struct apus_ctl_path_size *s, bool has_arrived);

#endif
