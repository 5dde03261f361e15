/* SPDX-License-Identifier: Apache-2.0 */
/* Plays the packets of IEX's DEEP feed in a capture as their sender would, on the network that the APUS_ variables choose. */
#include "capture.h"

#include <apus/apus.h>
#include <err.h>
#include <getopt.h>
#include <netdb.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* After a longer delay the schedule moves, so that no burst follows which the capture does not have. */
#define LATE_MAX_NS APUS_MILLISECOND_NS
#define PATIENCE_NS (10 * APUS_SECOND_NS)
#define GROUPS_MAX  64

static const char usage[] =
	"usage: exchange [OPTION...] FILE\n"
	"  FILE             pcap or pcapng; - is the standard input\n"
	"  --groups         plays nothing, and prints the feed's groups as options for the handler\n"
	"  --rate N         datagrams a second (default 20000)\n"
	"  --speed FACTOR   keeps the capture's pauses instead, divided by FACTOR\n"
	"  --filter TEXT    plays only the frames that this expression of tcpdump selects\n"
	"  --to ADDRESS --port N   sends all datagrams there. Otherwise multicast goes to its own\n"
	"                   groups, and unicast is left out";

static double rate = 20000, speed;
static const char *filter, *host, *port;
static bool lists_groups;

static int64_t now_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec * APUS_SECOND_NS + now.tv_nsec;
}

static void await_turn(const struct datagram *d)
{
	static int64_t due_ns, previous_ns;
	const int64_t now = now_ns();
	const double pause_ns = speed ? (double)(d->time_ns - previous_ns) / speed : 1e9 / rate;

	if (due_ns && pause_ns > 0)
		due_ns += (int64_t)(pause_ns < 1e15 ? pause_ns : 1e15);
	if (due_ns < now - LATE_MAX_NS)
		due_ns = now;
	previous_ns = d->time_ns;
	if (due_ns > now)
		clock_nanosleep(
			CLOCK_MONOTONIC, TIMER_ABSTIME,
			&(struct timespec){due_ns / APUS_SECOND_NS, due_ns % APUS_SECOND_NS}, NULL);
}

static void send_datagram(struct apus_udp *udp, const struct sockaddr *to, const struct datagram *d)
{
	const int64_t end_ns = now_ns() + PATIENCE_NS;
	int rc;

	while ((rc = apus_udp_send(udp, to, d->bytes, d->length)) == APUS_EAGAIN) {
		if (now_ns() > end_ns)
			errx(1, "the network has taken nothing for 10 s; check the link");
		sched_yield();
	}
	if (rc != 0)
		errx(1, "%s", apus_last_error(rc));
}

static bool is_group(const union address *a)
{
	return a->any.sa_family == AF_INET ? IN_MULTICAST(ntohl(a->v4.sin_addr.s_addr))
					   : IN6_IS_ADDR_MULTICAST(&a->v6.sin6_addr);
}

/* A packet begins with the version of IEX-TP, a reserved byte, and the protocol 0x8004. */
static bool is_deep(const uint8_t *bytes, size_t length)
{
	return length >= 4 && bytes[0] == 1 && bytes[2] == 0x04 && bytes[3] == 0x80;
}

static void complain_of_nothing(const struct capture *capture, bool has_unicast)
{
	warnx("%s has no %s", capture->path,
	      has_unicast ? "multicast of IEX's DEEP feed; --to plays unicast too"
			  : "packet of IEX's DEEP 1.0 feed");
}

static int list_groups(struct capture *capture)
{
	char lines[GROUPS_MAX][128], address[INET6_ADDRSTRLEN];
	bool has_unicast = false;
	size_t count = 0;

	capture->is_quiet = true;
	for (struct datagram d; count < GROUPS_MAX && capture_next(capture, &d);) {
		size_t idx = 0;

		has_unicast |= !is_group(&d.to);
		if (!is_group(&d.to))
			continue;
		getnameinfo(&d.to.any, sizeof(d.to), address, sizeof(address), NULL, 0,
			    NI_NUMERICHOST);
		snprintf(lines[count], sizeof(lines[count]), "--group %s --port %u", address,
			 ntohs(d.to.v4.sin_port));
		while (strcmp(lines[idx], lines[count]) != 0)
			idx++;
		if (idx == count)
			puts(lines[count++]);
	}
	if (count == 0)
		complain_of_nothing(capture, has_unicast);
	capture_close(capture);
	return count == 0;
}

static double positive(void)
{
	char *end;
	const double value = strtod(optarg, &end);

	if (*end || !(value > 0))
		errx(2, "\"%s\" is no number above 0\n%s", optarg, usage);
	return value;
}

static void parse(int argc, char **argv)
{
	static const struct option known[] = {
		{"rate", 1, 0, 'r'}, {"speed", 1, 0, 's'}, {"filter", 1, 0, 'f'}, {"to", 1, 0, 't'},
		{"port", 1, 0, 'p'}, {"help", 0, 0, 'h'},  {"groups", 0, 0, 'g'}, {0, 0, 0, 0}};

	for (int letter; (letter = getopt_long(argc, argv, "", known, NULL)) != -1;) {
		switch (letter) {
		case 'g': lists_groups = true; break;
		case 'r': rate = positive(); break;
		case 's': speed = positive(); break;
		case 'f': filter = optarg; break;
		case 't': host = optarg; break;
		case 'p': port = optarg; break;
		case 'h': puts(usage); exit(0);
		default: errx(2, "%s", usage);
		}
	}
	if (optind != argc - 1 || !host != !port)
		errx(2, "%s", usage);
}

int main(int argc, char **argv)
{
	const struct apus_udp_options options = {.size = sizeof(options)};
	const struct addrinfo numeric = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV};
	struct apus_participant *participant;
	struct addrinfo *to = NULL;
	struct capture capture;
	struct apus_udp *udp;
	struct datagram d;
	size_t sent = 0;
	bool has_unicast = false;
	int rc;

	parse(argc, argv);
	capture = capture_open(argv[optind], filter);
	capture.is_own = is_deep;
	if (lists_groups)
		return list_groups(&capture);
	if (host && (strtoul(port, NULL, 10) - 1 >= UINT16_MAX ||
		     getaddrinfo(host, port, &numeric, &to) != 0))
		errx(2, "--to %s --port %s: write both in numbers, and a port from 1 to 65535",
		     host, port);
	if ((rc = apus_participant_create(NULL, &participant, NULL, 0)) != 0 ||
	    (rc = apus_udp_open(participant, &options, &udp)) != 0)
		errx(1, "%s", apus_last_error(rc));
	while (capture_next(&capture, &d)) {
		has_unicast |= !is_group(&d.to);
		if (!to && !is_group(&d.to))
			continue;
		await_turn(&d);
		send_datagram(udp, to ? to->ai_addr : &d.to.any, &d);
		sent++;
	}
	printf("played %zu of %zu frames\n", sent, capture.frame_count);
	if (capture.fragment_count)
		warnx("%s: %zu packets of the feed are in IP fragments, and were left out",
		      capture.path, capture.fragment_count);
	if (sent == 0)
		complain_of_nothing(&capture, has_unicast);
	apus_participant_destroy(participant);
	capture_close(&capture);
	if (to)
		freeaddrinfo(to);
	return sent == 0 || capture.fragment_count;
}
