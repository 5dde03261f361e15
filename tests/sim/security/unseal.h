/* SPDX-License-Identifier: Apache-2.0 */
/* Removes the protection of DDS Security from a packet, and checks it against the scene's governance. */
#ifndef APUS_TESTS_SIM_UNSEAL_H
#define APUS_TESTS_SIM_UNSEAL_H

#include "tests/sim/kernel/network.h"

/** Returns the packet's length and bytes as they would be without security, until the next call. */
const struct packet *unseal(const struct packet *packet);

#endif
