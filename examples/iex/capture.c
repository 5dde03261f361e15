/* SPDX-License-Identifier: Apache-2.0 */
/* See capture.h. libpcap reads the file, and this file finds the datagram in a frame. */
#include "capture.h"

#include <err.h>
#include <net/ethernet.h>
#include <pcap/pcap.h>
#include <string.h>

#define IPV4_BYTES 20
#define IPV6_BYTES 40
#define UDP_BYTES  8

enum finding { OTHER, FOUND, FRAGMENT, CUT };

struct frame {
	const uint8_t *bytes;
	size_t length;
};

/* The link layers, with the place of their EtherType. Those without one carry only IP. */
static const struct link {
	int type;
	size_t header_bytes;
	int ether_type_at;
} links[] = {{DLT_EN10MB, 14, 12}, {DLT_LINUX_SLL, 16, 14}, {DLT_LINUX_SLL2, 20, 0},
	     {DLT_NULL, 4, -1},    {DLT_LOOP, 4, -1},       {DLT_RAW, 0, -1},
	     {DLT_IPV4, 0, -1},    {DLT_IPV6, 0, -1}};

static const struct link *link_of(const struct capture *c)
{
	const int type = pcap_datalink(c->pcap);

	for (size_t i = 0; i < sizeof(links) / sizeof(links[0]); i++)
		if (links[i].type == type)
			return &links[i];
	errx(1, "%s: its link layer is %s; use a capture of Ethernet or IP", c->path,
	     pcap_datalink_val_to_description_or_dlt(type));
}

static size_t get16(const uint8_t *at)
{
	return (size_t)at[0] << 8 | at[1];
}

/* `d` gets as much of the datagram as the frame has. */
static enum finding read_udp(struct frame f, size_t at, bool has_more, struct datagram *d)
{
	size_t length;

	if (f.length < at + UDP_BYTES || get16(f.bytes + at + 4) < UDP_BYTES ||
	    get16(f.bytes + at + 2) == 0)
		return OTHER;
	memcpy(&d->to.v4.sin_port, f.bytes + at + 2, 2); /* both families have it there */
	length = get16(f.bytes + at + 4);
	d->bytes = f.bytes + at + UDP_BYTES;
	d->length = (length < f.length - at ? length : f.length - at) - UDP_BYTES;
	if (has_more)
		return FRAGMENT;
	return length <= f.length - at ? FOUND : CUT;
}

static enum finding read_ip(struct frame f, size_t at, struct datagram *d)
{
	const uint8_t *ip;

	if (f.length < at + IPV4_BYTES)
		return OTHER;
	ip = f.bytes + at;
	if (ip[0] >> 4 == 4 && ip[9] == IPPROTO_UDP) {
		d->to.v4 = (struct sockaddr_in){.sin_family = AF_INET};
		memcpy(&d->to.v4.sin_addr, ip + 16, 4);
		return get16(ip + 6) & 0x1fff ? OTHER
					      : read_udp(f, at + (size_t)(ip[0] & 15) * 4,
							 get16(ip + 6) & 0x2000, d);
	}
	if (ip[0] >> 4 != 6 || ip[6] != IPPROTO_UDP || f.length < at + IPV6_BYTES)
		return OTHER;
	d->to.v6 = (struct sockaddr_in6){.sin6_family = AF_INET6};
	memcpy(&d->to.v6.sin6_addr, ip + 24, 16);
	return read_udp(f, at + IPV6_BYTES, false, d);
}

static enum finding read_frame(const struct link *link, struct frame f, struct datagram *d)
{
	size_t at = link->header_bytes, type;

	if (f.length < at)
		return OTHER;
	type = link->ether_type_at < 0 ? ETHERTYPE_IP : get16(f.bytes + link->ether_type_at);
	for (; type == ETHERTYPE_VLAN || type == 0x88a8 || type == 0x9100; at += 4) {
		if (f.length < at + 4)
			return OTHER;
		type = get16(f.bytes + at + 2);
	}
	return type == ETHERTYPE_IP || type == ETHERTYPE_IPV6 ? read_ip(f, at, d) : OTHER;
}

struct capture capture_open(const char *path, const char *filter)
{
	char why[PCAP_ERRBUF_SIZE];
	FILE *file = strcmp(path, "-") == 0 ? stdin : fopen(path, "rb");
	struct capture c = {.path = file == stdin ? "the capture" : path};
	struct bpf_program program;

	if (!file)
		err(1, "%s", path);
	c.pcap = pcap_fopen_offline_with_tstamp_precision(file, PCAP_TSTAMP_PRECISION_NANO, why);
	if (!c.pcap)
		errx(1, "%s is no pcap or pcapng file (%s); unpack a compressed one first", c.path,
		     why);
	if (filter) {
		if (pcap_compile(c.pcap, &program, filter, 1, PCAP_NETMASK_UNKNOWN) != 0 ||
		    pcap_setfilter(c.pcap, &program) != 0)
			errx(2, "--filter: %s", pcap_geterr(c.pcap));
		pcap_freecode(&program);
	}
	return c;
}

bool capture_next(struct capture *c, struct datagram *datagram_out)
{
	const struct link *link = link_of(c);
	struct pcap_pkthdr *header;
	const uint8_t *bytes;
	int rc;

	while ((rc = pcap_next_ex(c->pcap, &header, &bytes)) == 1) {
		const enum finding finding =
			read_frame(link, (struct frame){bytes, header->caplen}, datagram_out);

		c->frame_count++;
		if (finding == OTHER || !c->is_own(datagram_out->bytes, datagram_out->length))
			continue;
		c->fragment_count += finding == FRAGMENT;
		if (finding == CUT)
			errx(1,
			     "%s: frame %zu is truncated: its headers announce more than its %u bytes%s",
			     c->path, c->frame_count, header->caplen,
			     header->caplen < header->len
				     ? "; capture with a larger snapshot length"
				     : "");
		datagram_out->time_ns =
			(uint32_t)header->ts.tv_sec * INT64_C(1000000000) + header->ts.tv_usec;
		if (finding == FOUND)
			return true;
	}
	if (rc != PCAP_ERROR_BREAK && !feof(pcap_file(c->pcap)))
		errx(1, "%s: after frame %zu: %s", c->path, c->frame_count, pcap_geterr(c->pcap));
	if (rc != PCAP_ERROR_BREAK && !c->is_quiet)
		warnx("%s ends inside frame %zu, which is left out", c->path, c->frame_count + 1);
	return false;
}

void capture_close(struct capture *capture)
{
	pcap_close(capture->pcap);
}
