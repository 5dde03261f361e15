/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The client of a memif pair. DPDK's driver connects once, when the device starts; here it is
 * started again whenever it has no link and a server answers.
 *
 * That is done by an alarm of DPDK, on the thread on which the driver handles its connection: so
 * the two never meet, and no thread that moves datagrams has anything to do with it.
 */
#ifndef APUS_DPDK_MEMIF_H
#define APUS_DPDK_MEMIF_H

#include "dataplane/io/dpdk/kernel/descriptors.h"
#include "dataplane/io/dpdk/settings.h"

struct apus_dp_port;

/** Lists the descriptors of a memif anew, and keeps them from children. Each connection has others. */
void apus_dpdk_memif_list_fds(const struct apus_dpdk_settings *s, struct apus_dpdk_fds *fds);

bool apus_dpdk_memif_is_client(const struct apus_dpdk_settings *s);

/** After a client has failed to start, of which the driver only says -1. APUS_ENODEV (no server),
 *  APUS_EPERM or APUS_EIO, and a sentence. */
int apus_dpdk_memif_explain(const struct apus_dpdk_settings *s, char *why, size_t why_bytes);

/** After a device could not be added: true, and a sentence, if it is a server whose socket exists
 *  already. */
bool apus_dpdk_memif_is_taken(const struct apus_dpdk_settings *s, char *why, size_t why_bytes);

/** Keeps a complete port connected until apus_dpdk_memif_unwatch(). Neither does anything to a port
 *  that is no client. */
void apus_dpdk_memif_watch(struct apus_dp_port *port);
void apus_dpdk_memif_unwatch(struct apus_dp_port *port);

/** True, and a sentence, if the port is a client without a link. Any thread. */
bool apus_dpdk_memif_warning(const struct apus_dp_port *port, char *text_out, size_t text_bytes);

#endif
