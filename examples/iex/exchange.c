/* SPDX-License-Identifier: Apache-2.0 */
/* Plays the UDP datagrams of a capture as their sender would, on the network that the APUS_ variables choose. */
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

static const char usage[] =
	"usage: exchange [OPTION...] FILE\n"
	"  FILE             pcap or pcapng; - is the standard input\n"
	"  --rate N         datagrams a second (default 20000)\n"
	"  --speed FACTOR   keeps the capture's pauses instead, divided by FACTOR\n"
	"  --filter TEXT    plays only the frames that this expression of tcpdump selects\n"
	"  --to ADDRESS --port N   sends all datagrams there. Otherwise multicast goes to its own\n"
	"                   groups, and unicast is left out";

static double rate = 20000, speed;
static const char *filter, *host, *port;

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
		{"port", 1, 0, 'p'}, {"help", 0, 0, 'h'},  {0, 0, 0, 0}};

	for (int letter; (letter = getopt_long(argc, argv, "", known, NULL)) != -1;) {
		switch (letter) {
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
	int rc;

	parse(argc, argv);
	if (host && getaddrinfo(host, port, &numeric, &to) != 0)
		errx(2, "--to %s --port %s: write both in numbers", host, port);
	capture = capture_open(argv[optind], filter);
	if ((rc = apus_participant_create(NULL, &participant, NULL, 0)) != 0 ||
	    (rc = apus_udp_open(participant, &options, &udp)) != 0)
		errx(1, "%s", apus_last_error(rc));
	while (capture_next(&capture, &d)) {
		if (!to && !is_group(&d.to))
			continue;
		await_turn(&d);
		send_datagram(udp, to ? to->ai_addr : &d.to.any, &d);
		sent++;
	}
	printf("played %zu of %zu frames\n", sent, capture.frame_count);
	if (capture.fragment_count)
		warnx("%s: %zu IP fragments were left out", capture.path, capture.fragment_count);
	if (sent == 0)
		warnx("%s has no UDP %s", capture.path,
		      to || !capture.frame_count ? "datagram"
						 : "multicast; --to plays unicast too");
	apus_participant_destroy(participant);
	capture_close(&capture);
	if (to)
		freeaddrinfo(to);
	return sent == 0 || capture.fragment_count;
}
