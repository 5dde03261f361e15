/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads a feed's UDP datagrams from a pcap or pcapng file, and skips all other frames. A damaged file ends the program
 * with a message. A file that ends inside a frame, as that of a killed capture does, only gives a warning.
 */
#ifndef APUS_EXAMPLES_IEX_CAPTURE_H
#define APUS_EXAMPLES_IEX_CAPTURE_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

union address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

struct datagram {
	const uint8_t *bytes; /* valid until the next one is read */
	size_t length;
	union address to;
	int64_t time_ns;
};

struct capture {
	struct pcap *pcap;
	const char *path;
	/* Set by the caller: true if a datagram that begins with these bytes is of the feed. */
	bool (*is_own)(const uint8_t *bytes, size_t length);
	bool is_quiet; /* likewise: no warnings */
	size_t frame_count,
		fragment_count; /* so far; the feed's datagrams in IP fragments are left out */
};

/** "-" is the standard input. `filter` is an expression of tcpdump, or NULL. */
struct capture capture_open(const char *path, const char *filter);
/** Returns false at the end of the file. */
bool capture_next(struct capture *capture, struct datagram *datagram_out);
void capture_close(struct capture *capture);

#endif
