/* SPDX-License-Identifier: Apache-2.0 */
/* Watches the virtual network: books each packet to its topics, and prints the trace. */
#ifndef APUS_TESTS_SIM_PACKETS_H
#define APUS_TESTS_SIM_PACKETS_H

#include "tests/sim/kernel/network.h"

void observe_packet(struct packet *packet, enum fate fate, const struct process *process);

#endif
