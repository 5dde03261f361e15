/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a sample costs on the network: UDP payload bytes in both directions, and the CPU time of all
 * threads on both sides. Two participants with default settings talk over loopback, which must carry
 * nothing else. `bare` and `offloads` move the bytes of `images` over plain sockets. The writer and
 * the reader each have a core: on a common one the kernel's buffers stay in the cache, which no link allows.
 *
 * Usage: wire_cost plain|quotes|images|bare|offloads COUNT CORE CORE
 */
#include "bench/common/common.h"
#include "cost.h"

#include <netinet/in.h>
#include <netinet/udp.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum kind { PLAIN, QUOTES, IMAGES, BARE, OFFLOADS, KINDS };
enum { IMAGE_BYTES = 6000000, DATAGRAM_BYTES = 1472, RUN_BYTES = 44 * DATAGRAM_BYTES };
enum { SYMBOLS = 5000, REJECTED_EVERY = 50, IP_UDP_BYTES = 28 };
#define PATIENCE_NS (10 * NS_PER_SEC)

static enum kind kind;
static struct apus_writer *writer;
static struct apus_reader *reader;
static int sockets[2], window_bytes;
static uint8_t pixels[IMAGE_BYTES], received[IMAGE_BYTES];
static struct cost_Quote quotes[SYMBOLS];
/* The writer waits for the reader after so many samples. */
static uint64_t spell_count;
static sem_t arrived;

static void require(bool holds, const char *what)
{
	if (!holds)
		die(what);
}

/* --- Plain sockets: the reader acknowledges each window, and two may be under way -------------- */

static void open_sockets(void)
{
	struct sockaddr_in at[2];
	int bytes = 4 << 20;

	for (int i = 0; i < 2; i++) {
		at[i] = (struct sockaddr_in){AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
		sockets[i] = socket(AF_INET, SOCK_DGRAM, 0);
		require(bind(sockets[i], (void *)&at[i], sizeof(*at)) == 0 &&
				getsockname(sockets[i], (void *)&at[i],
					    &(socklen_t){sizeof(*at)}) == 0,
			"cannot bind");
	}
	for (int i = 0; i < 2; i++)
		require(connect(sockets[i], (void *)&at[!i], sizeof(*at)) == 0, "cannot connect");
	if (setsockopt(sockets[1], SOL_SOCKET, SO_RCVBUFFORCE, &bytes, sizeof(bytes)) != 0)
		setsockopt(sockets[1], SOL_SOCKET, SO_RCVBUF, &bytes, sizeof(bytes));
	getsockopt(sockets[1], SOL_SOCKET, SO_RCVBUF, &bytes, &(socklen_t){sizeof(bytes)});
	window_bytes = bytes >= 4 << 20 ? 8 * RUN_BYTES : RUN_BYTES;
	if (kind == OFFLOADS)
		require(setsockopt(sockets[0], SOL_UDP, UDP_SEGMENT, &(int){DATAGRAM_BYTES},
				   sizeof(int)) == 0 &&
				setsockopt(sockets[1], SOL_UDP, UDP_GRO, &(int){1}, sizeof(int)) ==
					0,
			"the kernel has no UDP offloads");
}

static bool send_bare(void)
{
	const int step = kind == OFFLOADS ? RUN_BYTES : DATAGRAM_BYTES;

	for (int at = 0; at < IMAGE_BYTES; at += step) {
		if (at % window_bytes == 0 && at / window_bytes >= 2 &&
		    recv(sockets[0], &(char){0}, 1, 0) < 0)
			return false;
		if (send(sockets[0], pixels + at,
			 (size_t)(IMAGE_BYTES - at < step ? IMAGE_BYTES - at : step), 0) < 0)
			return false;
	}
	return true;
}

static uint64_t receive_bare(void)
{
	for (ssize_t at = 0; at < IMAGE_BYTES;) {
		const ssize_t bytes =
			recv(sockets[1], received + at, (size_t)(IMAGE_BYTES - at), 0);

		require(bytes > 0, "cannot receive");
		at += bytes;
		if (at % window_bytes == 0 && at + window_bytes < IMAGE_BYTES)
			require(send(sockets[1], "", 1, 0) == 1, "cannot acknowledge");
	}
	return 1;
}

/* --- Apus ------------------------------------------------------------------------------------ */

static void open_endpoint(bool writes)
{
	struct apus_config *config = apus_config_create();
	struct apus_participant *participant;
	struct apus_qos qos;
	const struct apus_type *type = kind == PLAIN    ? &cost_Plain_type
				       : kind == QUOTES ? &cost_Quote_type
							: &cost_Image_type;
	const struct apus_writer_options wo = {
		.size = sizeof(wo), .topic = "cost", .type = type, .qos = &qos};
	const struct apus_reader_options ro = {.size = sizeof(ro),
					       .topic = "cost",
					       .type = type,
					       .qos = &qos,
					       .filter_expression =
						       kind == QUOTES ? "size > 0" : NULL};

	require(apus_config_load_variables(config, NULL, 0) == 0 &&
			apus_config_set(config, "shm", "off", NULL, 0) == 0 &&
			apus_config_set(config, "interfaces", "127.0.0.1", NULL, 0) == 0 &&
			apus_participant_create(config, &participant, NULL, 0) == 0,
		"cannot create a participant");
	apus_config_destroy(config);
	(writes ? apus_qos_writer_default : apus_qos_reader_default)(&qos);
	qos.reliability = APUS_RELIABLE;
	qos.history = kind == IMAGES ? APUS_KEEP_LAST : APUS_KEEP_ALL;
	qos.max_blocking_ns = PATIENCE_NS;
	require((writes ? apus_writer_new(participant, &wo, &writer)
			: apus_reader_new(participant, &ro, &reader)) == 0,
		"cannot create an endpoint");
}

/* The samples that the filter rejects come in addition. */
static bool write_quote(uint64_t number)
{
	if (number % (REJECTED_EVERY - 1) == 0 && apus_write(writer, &(struct cost_Quote){0}) != 0)
		return false;
	return apus_write(writer, &quotes[number % SYMBOLS]) == 0;
}

static uint64_t take(void)
{
	struct apus_sample samples[64];
	int count;

	while ((count = apus_take(reader, samples, 64, NULL)) == 0)
		require(apus_reader_wait(reader, PATIENCE_NS) == 0, "no sample arrives");
	require(count > 0, "cannot take");
	apus_return(reader, samples, (uint32_t)count);
	return (uint64_t)count;
}

/* --- Measuring ------------------------------------------------------------------------------- */

static void *receive(void *core)
{
	pin((int)strtol(core, NULL, 10));
	for (uint64_t count = 0;;)
		if ((count += kind >= BARE ? receive_bare() : take()) % spell_count == 0)
			sem_post(&arrived);
	return NULL;
}

static bool send_one(uint64_t number)
{
	switch (kind) {
	case PLAIN: return apus_write(writer, &(struct cost_Plain){number}) == 0;
	case QUOTES: return write_quote(number);
	case IMAGES:
		return apus_write(writer,
				  &(struct cost_Image){
					  number, {.length = IMAGE_BYTES, .data = pixels}}) == 0;
	default: return send_bare();
	}
}

static void send_all(uint64_t count)
{
	for (uint64_t number = 1; number <= count; number++) {
		require(send_one(number), "cannot send");
		if (number % spell_count == 0)
			sem_wait(&arrived);
	}
}

/* Loopback counts IP packets. A UDP_SEGMENT run is one packet with one header. */
static double payload_bytes(void)
{
	FILE *file = fopen("/proc/self/net/dev", "re");
	char line[512], *at = NULL;
	double bytes;

	while (file && !at && fgets(line, sizeof(line), file))
		at = strstr(line, " lo:");
	require(at, "cannot read the counters of loopback");
	fclose(file);
	bytes = strtod(at + 4, &at);
	return bytes - IP_UDP_BYTES * strtod(at, NULL);
}

int main(int argc, char **argv)
{
	static const char *const names[KINDS] = {"plain", "quotes", "images", "bare", "offloads"};
	const uint64_t count = argc == 5 ? strtoull(argv[2], NULL, 10) : 0;
	pthread_t thread;
	clock_t began;
	double bytes;

	program_name = "wire_cost";
	while (count && kind < KINDS && strcmp(argv[1], names[kind]) != 0)
		kind++;
	require(count && kind < KINDS,
		"usage: wire_cost plain|quotes|images|bare|offloads COUNT CORE CORE");
	alarm(120); /* plain sockets repair no loss */
	memset(pixels, 1, sizeof(pixels));
	for (int i = 0; i < SYMBOLS; i++) {
		quotes[i].size = 100;
		snprintf(quotes[i].symbol, sizeof(quotes[i].symbol), "S%06d", i);
	}
	if (kind >= BARE) {
		open_sockets();
	} else {
		open_endpoint(true);
		open_endpoint(false);
		require(apus_writer_wait_matched(writer, 1, PATIENCE_NS) == 0, "no match");
	}
	spell_count = kind >= IMAGES ? 1 : count;
	sem_init(&arrived, 0, 0);
	require(pthread_create(&thread, NULL, receive, argv[4]) == 0, "cannot start a thread");
	pin((int)strtol(argv[3], NULL, 10));
	send_all(count); /* the pools and the window grow */
	bytes = payload_bytes();
	began = clock();
	send_all(count);
	printf("{\"cpu_ns\":%.1f,",
	       (double)(clock() - began) * 1e9 / CLOCKS_PER_SEC / (double)count);
	printf("\"bytes\":%.1f}\n", (payload_bytes() - bytes) / (double)count);
	return EXIT_DONE;
}
