/* SPDX-License-Identifier: Apache-2.0 */
/* How a feed uses its path; see checks.h. */
#include "tests/sim/checks.h"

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
