/* SPDX-License-Identifier: Apache-2.0 */
/* Changes what nodes learn of each other's products; see vendor.h. */
#include "tests/sim/vendor.h"

#include "tests/sim/scene.h"
#include "wire/discovery/record.h"
#include "wire/rtps/message.h"
#include "wire/rtps/quirks.h"

#include <string.h>
#include <unistd.h>

static const struct product {
	uint16_t vendor;
	uint32_t version;
} products[] = {
	[UNKNOWN_VENDOR] = {0x01ed},
	[CYCLONE_DDS] = {APUS_WIRE_VENDOR_CYCLONE, APUS_WIRE_PRODUCT(11, 0, 1)},
	[FAST_DDS] = {APUS_WIRE_VENDOR_FASTDDS, APUS_WIRE_PRODUCT(3, 6, 2)},
};

/* Returns NULL if the receiver sees the sender as it is. */
static const struct product *seen_as(int sender, int receiver)
{
	const int64_t theirs = scene.nodes[sender]->vendor, own = scene.nodes[receiver]->vendor;

	if (sender == receiver || (!theirs && !own))
		return NULL;
	return &products[own ? UNKNOWN_VENDOR : theirs];
}

/* Another product skips the PINGs that its group gets for readers of Apus. Apus writes little-endian. */
static void hide_pings(struct packet *packet)
{
	uint8_t *bytes = packet->bytes;

	for (size_t at = APUS_WIRE_HEADER_BYTES; at + APUS_WIRE_SUBHEADER_BYTES <= packet->length;
	     at += APUS_WIRE_SUBHEADER_BYTES + bytes[at + 2] + 256u * bytes[at + 3])
		if (bytes[at] == APUS_WIRE_PING)
			bytes[at] = APUS_WIRE_PAD;
}

void vendor_disguise(struct packet *packet, const struct process *receiver)
{
	const struct product *product = seen_as(packet->sender->file.process->id, receiver->id);

	if (product) {
		packet->bytes[6] = (uint8_t)(product->vendor >> 8);
		packet->bytes[7] = (uint8_t)product->vendor;
		hide_pings(packet);
	}
}

enum apus_wire_verdict __real_apus_wire_participant_decode(const uint8_t *, size_t,
							   struct apus_wire_participant_record *);

enum apus_wire_verdict
__wrap_apus_wire_participant_decode(const uint8_t *payload, size_t payload_bytes,
				    struct apus_wire_participant_record *record_out)
{
	const enum apus_wire_verdict verdict =
		__real_apus_wire_participant_decode(payload, payload_bytes, record_out);
	const int self = sim_self->process->id;
	const struct product *product;
	pid_t pid;

	if (verdict != APUS_WIRE_ACCEPT || scene.all.secure)
		return verdict;
	/* A GUID prefix holds the process id, and process ids rise with the number of the node. */
	memcpy(&pid, record_out->prefix.bytes + 2, sizeof(pid));
	product = seen_as(self + pid - getpid(), self);
	if (product) {
		record_out->vendor = product->vendor;
		record_out->product = product->version;
		record_out->features = 0;
	}
	return verdict;
}

typeof(apus_wire_participant_encode) __real_apus_wire_participant_encode,
	__wrap_apus_wire_participant_encode;

/* A node announces no process, or the name of the simulator's file would change the timing of every run. */
int __wrap_apus_wire_participant_encode(const struct apus_wire_participant_record *record,
					uint8_t *out, size_t out_bytes)
{
	struct apus_wire_participant_record anonymous = *record;

	anonymous.process_id = 0;
	return __real_apus_wire_participant_encode(&anonymous, out, out_bytes);
}
