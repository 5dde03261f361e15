/* SPDX-License-Identifier: Apache-2.0 */
/* How a feed uses its path; see checks.h. */
#include "tests/sim/checks/checks.h"

/* Payloads are this share of the bytes on the wire, with fragments, headers and requests for reports. */
#define PAYLOAD_SHARE 0.84
/* 20 ms at 20 Mbit/s. */
#define QUEUE_BYTES 50000

static const struct item *first_writer(const struct item *reader)
{
	EACH_OF (reader->parent, WRITER, writer)
		return writer;
	die("a topic has no writer");
}

static int64_t share_of(const struct item *reader, int64_t bytes, int64_t begin_ns, int64_t end_ns)
{
	const int64_t room = path_bytes(first_writer(reader), reader, MAX(begin_ns, reader->after),
					MIN(end_ns, reader->until));

	return room ? bytes * WHOLE / room : 0;
}

int64_t feed_share(const struct item *reader)
{
	int64_t end_ns = reader->until == NEVER ? 0 : reader->until;

	EACH_OF (reader->parent, WRITER, w)
		end_ns = MAX(end_ns, pair_of(w, reader)->last_ns);
	return share_of(reader, record_of(reader)->path.taken_bytes, reader->start, end_ns);
}

int64_t tcp_share(const struct item *reader)
{
	int64_t begin_ns = NEVER, end_ns = 0;

	EACH (TCP, tcp) {
		if (node_of(tcp)->host != node_of(reader)->host)
			continue;
		begin_ns = MIN(begin_ns, tcp->at);
		end_ns = MAX(end_ns, MIN(tcp->at + tcp->length, ledger->downloads_end_ns));
	}
	return share_of(reader, record_of(reader)->path.tcp_bytes, begin_ns, end_ns);
}

int64_t overrun(const struct item *reader)
{
	const struct path *path = &record_of(reader)->path;

	return path->offered_bytes * WHOLE / MAX(path->offered_bytes - path->dropped_bytes, 1);
}

static int64_t room_bytes(const struct item *writer, const struct item *reader)
{
	return path_bytes(writer, reader, reader->after, reader->until);
}

/* The payload that the reader is owed, if the feed offers so much. */
static int64_t fair_bytes(const struct item *writer, const struct item *reader)
{
	const struct link link = link_at(node_of(reader)->host, 0, reader->after);
	double share = PAYLOAD_SHARE * (downloads_of(reader) ? 0.25 : 0.8);

	share *= 1 - (double)link.loss / (double)WHOLE;
	/* A sample that is replaced cannot be repaired, so a lost fragment may cost all the others. */
	for (int64_t bytes = 0; writer->depth && bytes < writer->size; bytes += 1200)
		share *= 1 - (double)link_of(reader)->loss / (double)WHOLE;
	return (int64_t)(share * (double)room_bytes(writer, reader));
}

static void check_share(const struct item *w, const struct item *reader)
{
	const int64_t taken = record_of(reader)->path.taken_bytes;
	int64_t owed =
		w->rate ? w->rate * w->size * (w->until - w->after) / SECOND * 8 / 10 : NEVER;

	/* A KEEP_ALL writer waits for its slowest reader. The others may have been a history ahead. */
	EACH (READER, r)
		if (r == reader || !w->depth)
			owed = MIN(owed,
				   fair_bytes(w, r) - (r != reader) * w->max_samples * w->size);
	aim(SHARES, owed, taken + w->size, reader,
	    "the feed has brought %jd kB; its share is %jd kB", taken / 1000, owed / 1000);
	if (downloads_of(reader))
		aim(SHARES, WHOLE / 4, tcp_share(reader), reader,
		    "the download has got %jd %% of the path", tcp_share(reader) * 100 / WHOLE);
}

/* A sender sees a queue one round trip late, so a longer path may queue more. */
static void check_queue(const struct item *w, const struct item *r)
{
	const int64_t wait_ns = latency_at(record_of(r)->path.waits, WHOLE / 2);
	const int64_t allowed_ns =
		MAX(QUEUE_BYTES * (r->until - r->after) / room_bytes(w, r), 20 * MS) +
		link_of(r)->delay_ns;

	if (!downloads_of(r))
		aim(QUEUES, wait_ns, allowed_ns, r, "datagrams wait for %jd ms; %jd ms are allowed",
		    wait_ns / MS, allowed_ns / MS);
}

void check_shares(void)
{
	const struct item *w = scene.first[WRITER];
	const struct traffic *t;
	bool is_local = true;
	int64_t needed;

	if (scene.count[WRITER] != 1 || w->until == NEVER || w->until <= w->after)
		die("saturates=1 needs one writer, and `until` beyond `after`");
	t = &record_of(w->parent)->traffic;
	needed = needed_bytes(w->parent) + t->lost_bytes + t->dropped_bytes;
	EACH (READER, r) {
		/* A fragment crosses a tunnel in two packets, and a repair may repeat both. */
		if (link_of(r)->mtu_bytes < scene.all.mtu)
			needed += t->lost_bytes + t->dropped_bytes;
		check_share(w, r);
		check_queue(w, r);
		aim(OVERRUNS, overrun(r), WHOLE * 5 / 4, r,
		    "%jd bytes were sent for 100 that passed", overrun(r) * 100 / WHOLE);
		is_local &= node_of(r)->host == node_of(w)->host;
	}
	check(STRAY_MULTICAST, !is_local || t->unheard == 0, w, "%jd datagrams have left the host",
	      t->unheard);
	/* A standard ACKNACK does not say whether a repair could have arrived yet. */
	if (scene.count[READER] == 1 && network_count() == 1)
		aim(REPEATS, t->sent_bytes,
		    needed * (has_other_vendor() ? 125 : 102) / 100 + QUEUE_BYTES, w,
		    "%jd bytes were sent, and %jd needed", t->sent_bytes, needed);
}
