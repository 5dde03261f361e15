/* SPDX-License-Identifier: Apache-2.0 */
/* Tells this host's overflow from loss in the network; see findings.h. */
#include <inttypes.h>

#include "toolkit/common/display.h"
#include "tools/observe/findings.h"

static const struct {
	const char *counter, *buffer, *fix;
} places[] = {
	{"queue.rx_overflow", "a socket's receive buffer",
	 "raise socket.receive_bytes and net.core.rmem_max"},
	{"queue.rx_ring_full", "the ring from the I/O daemon",
	 "raise rx.buffers, and the daemon's worker.ring_bytes"},
	{"port.rx_missed", "the port's receive ring",
	 "raise dpdk.rx_descriptors, or set worker.idle = poll"},
	{"port.rx_overflow", "a worker's queue on the port", "raise rx.buffers"},
};

/* Returns true if a plain UDP port has dropped datagrams. */
static bool find_udp_drops(const struct subject *subject, const char *name, finding_fn *visit,
			   void *user)
{
	bool has_drops = false;
	char text[400];

	for (const struct survey_row *r = subject->rows; r; r = r->next) {
		const uint64_t dropped = row_value(&r->row, "udp.dropped"),
			       missed = row_value(&r->row, "udp.missed");

		if (dropped + missed == 0)
			continue;
		snprintf(text, sizeof(text),
			 "overflow on this host: %" PRIu64 " packets found %s UDP port %s full",
			 dropped ? dropped : missed,
			 dropped ? "the queue of" : "the NIC's ring for", shown(r->row.topic));
		visit(
			&(struct apus_finding){
				"drops", name, text,
				dropped ? "raise the port's queue_length, or receive more often"
					: "raise dpdk.rx_descriptors, or receive more often"},
			user);
		has_drops = true;
	}
	return has_drops;
}

static bool has_reader_with(const struct subject *subject, const char *counter)
{
	for (const struct survey_row *r = subject->rows; r; r = r->next)
		if (r->row.kind == APUS_STATS_READER && row_value(&r->row, counter))
			return true;
	return false;
}

void find_drops(const struct subject *subject, finding_fn *visit, void *user)
{
	char name[64], text[160];
	struct apus_finding finding = {"drops", name, text, NULL};

	if (!subject->rows || subject->stale)
		return;
	snprintf(name, sizeof(name), "%s[%u]", subject->process, subject->pid);
	for (size_t i = 0; i < sizeof(places) / sizeof(places[0]); i++) {
		const uint64_t drops = row_value(&subject->rows->row, places[i].counter);

		if (drops == 0)
			continue;
		snprintf(text, sizeof(text),
			 "overflow on this host: %" PRIu64 " packets found %s full", drops,
			 places[i].buffer);
		finding.fix = places[i].fix;
		visit(&finding, user);
	}
	if (find_udp_drops(subject, name, visit, user) || finding.fix)
		return;
	if (has_reader_with(subject, "reader.lost.on_the_way"))
		finding.text =
			"its receive buffers dropped nothing: samples went missing in the network or at their writer";
	else if (has_reader_with(subject, "reader.held"))
		finding.text =
			"its receive buffers dropped nothing: some samples came out of order, or as repairs";
	else
		return;
	visit(&finding, user);
}
