/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A pcapng file of Ethernet frames, with a bound on its size. Ports of one process that name the same
 * file share it, and each is an interface in it. The file always ends with a whole block.
 *
 * DPDK's rte_pcapng does not serve: it describes an interface only by its ethdev port, which our
 * AF_XDP sockets do not have, and in 22.11 it leaves out ports that have an owner, as ours do.
 */
#ifndef APUS_DPDK_PCAPNG_H
#define APUS_DPDK_PCAPNG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

/** An Enhanced Packet Block is this head, the frame padded to 4 bytes, and the tail. */
struct apus_dpdk_pcapng_head {
	uint32_t type, block_bytes, interface_id, time_high, time_low, saved_bytes, frame_bytes;
};

struct apus_dpdk_pcapng_tail {
	uint16_t flags_code, flags_bytes;
	uint32_t flags, end_of_options, block_bytes;
};

/** `time_ns` counts from 1970. */
static inline struct apus_dpdk_pcapng_head
apus_dpdk_pcapng_head(uint32_t interface_id, uint64_t time_ns, uint32_t frame_bytes)
{
	return (struct apus_dpdk_pcapng_head){
		.type = 6,
		.block_bytes = sizeof(struct apus_dpdk_pcapng_head) + ((frame_bytes + 3) & ~3u) +
			       sizeof(struct apus_dpdk_pcapng_tail),
		.interface_id = interface_id,
		.time_high = (uint32_t)(time_ns >> 32),
		.time_low = (uint32_t)time_ns,
		.saved_bytes = frame_bytes,
		.frame_bytes = frame_bytes,
	};
}

static inline struct apus_dpdk_pcapng_tail apus_dpdk_pcapng_tail(uint32_t block_bytes,
								 bool is_outbound)
{
	return (struct apus_dpdk_pcapng_tail){.flags_code = 2,
					      .flags_bytes = 4,
					      .flags = is_outbound ? 2 : 1,
					      .block_bytes = block_bytes};
}

struct apus_dpdk_pcapng;

/** Replaces the file, unless this process has it open, and adds an interface. Returns 0, APUS_EEXIST
 *  (another process writes it), APUS_EIO or APUS_ENOMEM, with a sentence in `why`. The caller
 *  serialises opening and closing. */
int apus_dpdk_pcapng_open(const char *path, uint64_t max_bytes, const char *interface, char *why,
			  size_t why_bytes, struct apus_dpdk_pcapng **file_out,
			  uint32_t *interface_id_out);
void apus_dpdk_pcapng_close(struct apus_dpdk_pcapng *file);
/** In the child of a fork: closes all files, whose locks would outlast the parent. */
void apus_dpdk_pcapng_disown(void);

/** Locks the file for the next two calls. Returns the bytes that still fit, which are 0 after an end. */
uint64_t apus_dpdk_pcapng_lock(struct apus_dpdk_pcapng *file);
/** Appends whole blocks that fit. On failure it ends the capture with a warning, and returns false. */
bool apus_dpdk_pcapng_append(struct apus_dpdk_pcapng *file, const struct iovec *parts, int count);
/** Ends the capture with a warning, because the next block does not fit. */
void apus_dpdk_pcapng_end(struct apus_dpdk_pcapng *file);
void apus_dpdk_pcapng_unlock(struct apus_dpdk_pcapng *file);

#endif
