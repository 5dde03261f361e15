/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The CPU time of a reliable 64-byte sample over UDP, with many readers and with many topics. The reference sends
 * the same bytes and a time through a bare socket with UDP_SEGMENT and UDP_GRO. One thread plays all sides in turn,
 * so the ratios hold on a busy host too. Run it in a network namespace whose loopback has an MTU of 1,500.
 *
 * Usage: wire_runs ROUNDS
 */
#include "bench/common/common.h"

#include <arpa/inet.h>
#include <netinet/udp.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#define READERS_MAX 8
#define TOPICS_MAX  100
#define BURST       600
#define BURSTS      16
/* The reference puts so many samples into a datagram, and into a system call. */
#define PER_DATAGRAM 20
#define PER_CALL     300
#define PATIENCE_NS  (30 * NS_PER_SEC)

struct workload {
	const char *name;
	uint32_t readers, topics;
	bool writes_many;
};

static struct sample {
	uint64_t words[8];
} samples[BURST];
static struct sized_type type;
static struct apus_participant *publisher, *subscribers[READERS_MAX];
static struct apus_writer *writers[TOPICS_MAX];
static struct apus_reader *readers[READERS_MAX][TOPICS_MAX];
static int bare_socket;

static int64_t cpu_ns(void)
{
	struct timespec t;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
	return t.tv_sec * NS_PER_SEC + t.tv_nsec;
}

static int must(int rc)
{
	if (rc < 0)
		die(apus_last_error(rc));
	return rc;
}

static void poll_pair(uint32_t reader_idx, int64_t end_ns)
{
	if (apus_worker_poll(subscribers[reader_idx], 0) > 0)
		return;
	apus_worker_poll(publisher, 0);
	if (now_ns() > end_ns)
		die("a reader has not answered");
}

static void open_topic(const struct workload *w, uint32_t idx)
{
	static unsigned opened;
	const int64_t end_ns = now_ns() + PATIENCE_NS;
	char topic[32];
	struct apus_qos qos;
	const struct apus_writer_options writing = {
		.size = sizeof(writing), .topic = topic, .type = &type.type, .qos = &qos};
	const struct apus_reader_options reading = {
		.size = sizeof(reading), .topic = topic, .type = &type.type, .qos = &qos};

	snprintf(topic, sizeof(topic), "Runs%u", opened++);
	apus_qos_writer_default(&qos);
	qos.history = APUS_KEEP_ALL;
	must(apus_writer_new(publisher, &writing, &writers[idx]));
	for (uint32_t r = 0; r < w->readers; r++) {
		must(apus_reader_new(subscribers[r], &reading, &readers[r][idx]));
		while (apus_writer_matched(writers[idx]) <= r)
			poll_pair(r, end_ns);
	}
}

static void apus_burst(const struct workload *w)
{
	const int64_t end_ns = now_ns() + PATIENCE_NS;
	struct apus_sample taken[64];

	for (uint32_t i = 0; i < BURST;)
		i += (uint32_t)(w->writes_many
					? must(apus_write_many(writers[0], samples + i, BURST - i))
					: 1 + must(apus_write(writers[i % w->topics],
							      &samples[i])));
	must(apus_writer_flush(writers[0]));
	for (uint32_t i = 0; i < w->readers * w->topics; i++) {
		struct apus_reader *reader = readers[i / w->topics][i % w->topics];

		for (uint32_t left = BURST / w->topics, count; left; left -= count) {
			count = (uint32_t)must(apus_take(reader, taken, 64, NULL));
			if (count)
				must(apus_return(reader, taken, count));
			else
				poll_pair(i / w->topics, end_ns);
		}
	}
	while (apus_worker_poll(publisher, 0) > 0)
		continue;
}

static struct stamped {
	int64_t ns;
	struct sample sample;
} outgoing[PER_CALL], incoming[PER_CALL];

/* The socket sends to itself, which costs the kernel what another socket would. */
static void open_bare_socket(void)
{
	struct sockaddr_in own = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
	const int segment_bytes = PER_DATAGRAM * sizeof(struct stamped), on = 1;

	bare_socket = socket(AF_INET, SOCK_DGRAM, 0);
	if (bind(bare_socket, (void *)&own, sizeof(own)) ||
	    getsockname(bare_socket, (void *)&own, &(socklen_t){sizeof(own)}) ||
	    connect(bare_socket, (void *)&own, sizeof(own)) ||
	    setsockopt(bare_socket, SOL_UDP, UDP_SEGMENT, &segment_bytes, sizeof(int)) ||
	    setsockopt(bare_socket, SOL_UDP, UDP_GRO, &on, sizeof(on)))
		die("the socket of the reference cannot be set up");
}

static void bare_burst(const struct workload *w)
{
	for (uint32_t first = 0; first < BURST; first += PER_CALL) {
		for (uint32_t i = 0; i < PER_CALL; i++)
			outgoing[i] = (struct stamped){now_ns(), samples[first + i]};
		for (uint32_t r = 0; r < w->readers; r++)
			for (ssize_t left = send(bare_socket, outgoing, sizeof(outgoing), 0), got;
			     left; left -= got)
				if (left < 0 ||
				    (got = recv(bare_socket, incoming, sizeof(incoming), 0)) <= 0)
					die("the reference cannot send or receive");
	}
}

static int64_t time_bursts(void (*burst)(const struct workload *), const struct workload *w)
{
	int64_t began_ns;

	burst(w); /* warms the caches */
	began_ns = cpu_ns();
	for (int i = 0; i < BURSTS; i++)
		burst(w);
	return cpu_ns() - began_ns;
}

int main(int argc, char **argv)
{
	static const struct workload workloads[] = {{"`apus_write()`", 1, 1},
						    {"`apus_write_many()`", 1, 1, true},
						    {"8 readers", READERS_MAX, 1},
						    {"100 topics", 1, TOPICS_MAX}};
	static const char *const settings[] = {"shm=off", NULL};
	const long rounds = argc == 2 ? strtol(argv[1], NULL, 10) : 0;
	const double count = (double)rounds * BURSTS * BURST;

	program_name = "wire_runs";
	if (rounds < 1 || rounds > ROUNDS_MAX) {
		fprintf(stderr, "usage: wire_runs ROUNDS (1 to %d)\n", ROUNDS_MAX);
		return EXIT_USAGE;
	}
	sized_type_init(&type, sizeof(struct sample));
	open_bare_socket();
	publisher = open_participant(0, "socket", settings);
	for (uint32_t r = 0; r < READERS_MAX; r++)
		subscribers[r] = open_participant(0, "socket", settings);
	puts("| CPU time of all sides | Apus | Bare UDP | Ratio |\n| --- | --- | --- | --- |");
	for (const struct workload *w = workloads; w < workloads + sizeof(workloads) / sizeof(*w);
	     w++) {
		double apus_ns = 0, bare_ns = 0;

		for (uint32_t i = 0; i < w->topics; i++)
			open_topic(w, i);
		for (long round = 0; round < rounds; round++) {
			apus_ns += (double)time_bursts(apus_burst, w) / count;
			bare_ns += (double)time_bursts(bare_burst, w) / count;
		}
		printf("| %s | %.0f ns | %.0f ns | %.1f |\n", w->name, apus_ns, bare_ns,
		       apus_ns / bare_ns);
	}
	return EXIT_DONE;
}
