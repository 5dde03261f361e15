/* SPDX-License-Identifier: Apache-2.0 */
/* See split.h. */
#include "tools/perf/split.h"

#include <endian.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "toolkit/common/terminal.h"
#include "toolkit/json/emit.h"
#include "tools/perf/perf.h"

#define MAGIC   0x74696c70u
#define DATA_AT (4 + PERF_HEADER_BYTES)

/* Little-endian. */
struct follow_up {
	uint32_t magic, host;
	uint64_t seq, time_ns;
};

static_assert(sizeof(struct follow_up) == SPLIT_BYTES, "it has no padding");

static uint32_t boot_id(void)
{
	FILE *file = fopen("/proc/sys/kernel/random/boot_id", "re");
	char text[9] = "";

	if (file) {
		(void)!fgets(text, sizeof(text), file);
		fclose(file);
	}
	return (uint32_t)strtoul(text, NULL, 16);
}

/* Only a sample's first transmission counts, so the wait for a repair is time on the wire. */
static void on_transmit(const struct apus_transmission *sent, void *user)
{
	struct split *s = user;
	/* Seq_cst, all: `tail` and `head` pair with their accesses in split_describe(). */
	const uint32_t tail = atomic_load(&s->tail);

	if (memcmp(&sent->writer, &s->writer, sizeof(s->writer)) != 0 || sent->seq <= s->last_seq)
		return;
	s->last_seq = sent->seq;
	if (tail - atomic_load(&s->head) == SPLIT_WINDOW)
		return;
	s->departures[tail % SPLIT_WINDOW].seq = sent->seq;
	s->departures[tail % SPLIT_WINDOW].time_ns = sent->time_ns;
	atomic_store(&s->tail, tail + 1);
}

struct split *split_create(struct apus_participant *participant, struct apus_writer *writer)
{
	struct split *s = malloc(sizeof(*s));

	if (!s)
		return NULL;
	explicit_bzero(s, sizeof(*s)); /* so that no page fault falls into the measurement */
	s->host = boot_id();
	if (writer) {
		s->writer = apus_writer_guid(writer);
		apus_participant_on_transmit(participant, on_transmit, s);
	}
	return s;
}

/* Without news, the data keeps the last follow-up, which a reader with a filter may have missed. */
void split_describe(struct split *split, uint8_t *data_out)
{
	/* Seq_cst, all: see on_transmit(). */
	const uint32_t head = atomic_load(&split->head);
	struct follow_up f = {htole32(MAGIC), htole32(split->host)};

	if (head == atomic_load(&split->tail))
		return;
	f.seq = htole64((uint64_t)split->departures[head % SPLIT_WINDOW].seq);
	f.time_ns = htole64((uint64_t)split->departures[head % SPLIT_WINDOW].time_ns);
	atomic_store(&split->head, head + 1);
	memcpy(data_out, &f, sizeof(f));
}

static void add_span(struct histogram *h, int64_t from_ns, int64_t to_ns)
{
	histogram_add(h, to_ns > from_ns ? (uint64_t)to_ns - (uint64_t)from_ns : 0);
}

static void complete(struct split *s, const struct apus_guid *writer, const struct follow_up *f)
{
	struct split_arrival *a = &s->arrivals[le64toh(f->seq) % SPLIT_WINDOW];
	const int64_t left_ns = (int64_t)(le64toh(f->time_ns) & INT64_MAX);

	if (le32toh(f->magic) != MAGIC || (uint64_t)a->seq != le64toh(f->seq) ||
	    memcmp(&a->writer, writer, sizeof(*writer)) != 0)
		return;
	s->has_two_clocks |= s->host == 0 || le32toh(f->host) != s->host;
	s->is_skewed |= s->has_two_clocks && a->received_ns < left_ns;
	add_span(&s->sender, a->written_ns, left_ns);
	add_span(&s->wire, left_ns, a->received_ns);
	*a = (struct split_arrival){0};
}

void split_measure(struct split *split, const struct apus_sample *sample, int64_t taken_ns)
{
	const struct apus_sample_info *info = &sample->info;
	struct follow_up f;

	add_span(&split->receiver, info->reception_time_ns, taken_ns);
	if (sample->payload_bytes < DATA_AT + sizeof(f))
		return;
	memcpy(&f, (const uint8_t *)sample->payload + DATA_AT, sizeof(f));
	complete(split, &info->writer, &f);
	split->arrivals[(uint64_t)info->seq % SPLIT_WINDOW] = (struct split_arrival){
		info->writer, info->seq, info->source_time_ns, apus_reception_wall_time(info)};
}

struct stamps {
	uint64_t nic, kernel, poll;
};

static void count_stamps(const struct apus_stat *stat, void *user)
{
	struct stamps *stamps = user;

	if (strcmp(stat->name, "queue.rx_time_nic") == 0)
		stamps->nic = stat->value;
	else if (strcmp(stat->name, "queue.rx_time_kernel") == 0)
		stamps->kernel = stat->value;
	else if (strcmp(stat->name, "queue.rx_time_poll") == 0)
		stamps->poll = stat->value;
}

void split_print_clocks(const struct split *split, struct apus_participant *participant, bool json)
{
	struct stamps n = {0};

	apus_visit_stats(participant, count_stamps, &n);
	if (split->sender.count == 0)
		complain(
			"warning: the publisher sent no times of transmission; it needs --split, and a "
			"route over the network (--set shm=off) without encryption");
	if (split->is_skewed)
		complain(
			"warning: the wire is left out, because samples seem to arrive before they leave; "
			"synchronise the hosts with ptp4l and phc2sys");
	if (json) {
		emit_object("clocks");
		emit_text("transmission", split->sender.count ? "system" : "none");
		if (split->sender.count)
			emit_bool("one_host", !split->has_two_clocks);
		else
			emit_json("one_host", "null");
		emit_object("reception");
		emit_uint("nic", n.nic);
		emit_uint("kernel", n.kernel);
		emit_uint("poll", n.poll);
		emit_close();
		emit_close();
		return;
	}
	if (split->sender.count)
		printf("sender:   by its system clock, until Apus hands over to the kernel, the port or the I/O daemon\n"
		       "wire:     from there to the reception time; %s\n",
		       split->has_two_clocks
			       ? "includes the offset between two hosts' system clocks"
			       : "both ends have the same system clock");
	printf("receiver: from the reception time; the NIC's clock stamped %" PRIu64
	       " datagrams, the kernel %" PRIu64 ", the polling thread %" PRIu64 "\n",
	       n.nic, n.kernel, n.poll);
}
