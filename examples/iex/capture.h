/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the UDP datagrams of a pcap or pcapng file. A damaged file ends the program with a message. */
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
	size_t frame_count, fragment_count; /* so far; IP fragments are not put together */
};

/** "-" is the standard input. `filter` is an expression of tcpdump, or NULL. */
struct capture capture_open(const char *path, const char *filter);
/** Returns false at the end of the file. */
bool capture_next(struct capture *capture, struct datagram *datagram_out);
void capture_close(struct capture *capture);

#endif
