/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets a node stand in for another product.
 *
 * The node runs this library, but it and its peers take each other for foreign. Both sides then
 * keep to standard RTPS, and the peers apply their workarounds for the product. The product's own
 * timers and limits are not modelled.
 */
#ifndef APUS_TESTS_SIM_VENDOR_H
#define APUS_TESTS_SIM_VENDOR_H

#include "tests/sim/kernel/network.h"

/** Changes the vendor id of an arriving message, so that the receiver skips vendor submessages. */
void vendor_disguise(struct packet *packet, const struct process *receiver);

#endif
