/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which process has which port of a worker process, in a file that outlives it. Its successor keeps
 * those ports for their applications, which have announced them and may take a while to come back.
 *
 * An entry is one write at the place of its port, so a kill leaves it whole. What the file says is
 * only ever a reason to refuse a port, and only for the successor's first 30 s: longer than a lease.
 * Any thread, but for open and close; the calls for one port follow each other.
 */
#ifndef APUS_DATAPLANE_IO_RELAY_LEDGER_H
#define APUS_DATAPLANE_IO_RELAY_LEDGER_H

#include "base/clock.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct apus_dp_relay_ledger {
	int fd;                 /* -1: closed */
	uint32_t boot;          /* never 0; entries of another are void: process ids begin anew */
	struct apus_mono until; /* ports are kept so long */
	char path[192];
};

/** Opens that of a name in a directory of apus_shm_directory(), or makes it. The caller listens at
 *  that name. Returns 0, or APUS_EIO and why. */
int apus_dp_relay_ledger_open(struct apus_dp_relay_ledger *ledger, const char *directory,
			      const char *name, char *why, size_t why_bytes);
/** Removes the file, too, unless it names a process that may live. A closed one is allowed. */
void apus_dp_relay_ledger_close(struct apus_dp_relay_ledger *ledger);
/** This process has the port now; 0: one of another namespace, whose id is not known. */
void apus_dp_relay_ledger_note(const struct apus_dp_relay_ledger *ledger, uint16_t port,
			       uint32_t pid);
/** Nobody has. */
void apus_dp_relay_ledger_clear(const struct apus_dp_relay_ledger *ledger, uint16_t port);
/** The same by an application that closes a queue and has no process to tell. */
void apus_dp_relay_ledger_give_up(const char *directory, const char *name, uint16_t port);
/** True if the port is kept from a queue of this process. is_back: that queue has had it before. */
bool apus_dp_relay_ledger_withholds(const struct apus_dp_relay_ledger *ledger, uint16_t port,
				    uint32_t pid, bool is_back);

#endif
