/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A pcapng file of Ethernet frames, with a bound on its size. Ports of one process that name the same
 * file share it, and each is an interface in it. The file always ends with a whole block.
 *
 * DPDK's rte_pcapng does not serve: it describes an interface only by its ethdev port, which our
 * AF_XDP sockets do not have, and in 22.11 it leaves out ports that have an owner, as ours do.
 *
 * The caller serialises all calls.
 */
#ifndef APUS_DPDK_PCAPNG_H
#define APUS_DPDK_PCAPNG_H

#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

struct apus_dpdk_pcapng_frame {
	uint32_t interface_id;
	uint64_t time_ns; /* since 1970 */
	bool is_outbound;
	uint32_t dropped_count; /* frames that are missing just before this one */
	struct iovec parts[2];
};

/** How many frames of an interface the file lacks up to a time. */
struct apus_dpdk_pcapng_drops {
	uint32_t interface_id;
	uint64_t time_ns, count;
};

struct apus_dpdk_pcapng;

/** Replaces the file, unless this process has it open, and adds an interface. Returns 0, APUS_EEXIST
 *  (another process writes it), APUS_EIO or APUS_ENOMEM, with a sentence in `why`. */
int apus_dpdk_pcapng_open(const char *path, uint64_t max_bytes, const char *interface, char *why,
			  size_t why_bytes, struct apus_dpdk_pcapng **file_out,
			  uint32_t *interface_id_out);
void apus_dpdk_pcapng_close(struct apus_dpdk_pcapng *file);
/** In the child of a fork: closes all files, whose locks would outlast the parent. */
void apus_dpdk_pcapng_disown(void);

/** Appends a frame to the file's buffer. Returns false if the file has ended, or has no room for it. */
bool apus_dpdk_pcapng_put_frame(struct apus_dpdk_pcapng *file,
				const struct apus_dpdk_pcapng_frame *frame);
/** Likewise appends an Interface Statistics Block. */
bool apus_dpdk_pcapng_put_drops(struct apus_dpdk_pcapng *file,
				const struct apus_dpdk_pcapng_drops *drops);
/** Ends a file that has no more room, with a last such block that says so, and with a warning. */
void apus_dpdk_pcapng_end(struct apus_dpdk_pcapng *file,
			  const struct apus_dpdk_pcapng_drops *drops);
/** Writes the buffer. Returns false if any write has failed, which has ended the file with a warning. */
bool apus_dpdk_pcapng_write(struct apus_dpdk_pcapng *file);

#endif
