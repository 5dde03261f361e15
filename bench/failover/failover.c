/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a reader notices when the primary of two writers is killed or frozen.
 *
 * Both writers publish the same numbers on one schedule, the standby a little later. A sample's *delay* runs
 * from the standby's write to the reader's take, so it leaves out the standby's own lag.
 * Usage: failover shm|udp kill|stop stream|ownership. It prints one JSON object.
 */
#include "bench/common/common.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define PERIOD_NS INT64_C(200000)
#define LAG_NS    INT64_C(100000)
#define LEASE_NS  (100 * NS_PER_MS)
/* The first samples warm up. The fault follows as many samples as it precedes, which outlast the lease. */
#define WARM          250
#define FAULT         1000
#define COUNT         1750
#define LIMIT_SECONDS 60

/* Sequentially consistent: each process has a few accesses for each sample. */
static struct shared {
	_Atomic int ready;
	_Atomic int64_t start_ns, standby_ns[COUNT + 1];
} * shared;

static const char *settings[2];
static const char *stream;

static void complete_qos(struct apus_qos *qos)
{
	qos->reliability = APUS_RELIABLE;
	qos->history = APUS_KEEP_ALL;
	qos->ownership = APUS_EXCLUSIVE;
	qos->lease_ns = LEASE_NS;
}

static void must(int rc)
{
	if (rc < 0)
		die(apus_last_error(rc));
}

static void publish(bool is_standby)
{
	struct apus_participant *p = open_participant(0, "socket", settings);
	struct apus_qos qos;
	const struct apus_writer_options options = {sizeof(options), "Orders", &apus_shape_type,
						    .qos = &qos, .stream = stream};
	struct apus_writer *w;

	apus_qos_writer_default(&qos);
	complete_qos(&qos);
	qos.strength = is_standby ? 1 : 2;
	qos.max_blocking_ns = APUS_INFINITE_NS;
	must(apus_writer_new(p, &options, &w));
	must(apus_writer_wait_matched(w, 1, APUS_INFINITE_NS));
	for (shared->ready++; !shared->start_ns; usleep(1000))
		apus_worker_poll(p, 0);
	for (int number = 1; number <= COUNT; number++) {
		const int64_t due_ns = shared->start_ns + number * PERIOD_NS + is_standby * LAG_NS;

		clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME,
				&(struct timespec){due_ns / NS_PER_SEC, due_ns % NS_PER_SEC}, NULL);
		if (is_standby)
			shared->standby_ns[number] = now_ns();
		must(apus_write(w, &(struct apus_shape){"ACME", number}));
		apus_worker_poll(p, 0);
	}
	must(apus_writer_wait_acked(w, APUS_INFINITE_NS));
	pause();
}

static pid_t start_writer(bool is_standby)
{
	const pid_t pid = fork_follower(LIMIT_SECONDS);

	if (pid == 0) {
		publish(is_standby);
		_exit(EXIT_FAILED);
	}
	return pid;
}

static struct apus_reader *subscribe(struct apus_participant *p)
{
	struct apus_qos qos;
	const struct apus_reader_options options = {sizeof(options), "Orders", &apus_shape_type,
						    .qos = &qos};
	struct apus_reader *r;

	apus_qos_reader_default(&qos);
	complete_qos(&qos);
	must(apus_reader_new(p, &options, &r));
	while (shared->ready < 2)
		apus_reader_wait(r, NS_PER_MS);
	shared->start_ns = now_ns() + 10 * NS_PER_MS;
	return r;
}

/* Index 0 is before the fault, and 1 after it. */
static void measure(struct apus_reader *r, pid_t primary, int signal_number)
{
	int64_t pause_ns[2] = {0}, delay_ns = 0, last_ns = 0;
	int last = 0, count = 0, repeated = 0;

	while (last < COUNT && apus_reader_wait(r, 2 * NS_PER_SEC) == 0) {
		struct apus_sample_info info;
		struct apus_shape sample;
		const bool has_data =
			apus_take_next(r, &sample, &info, NULL) == 1 && info.valid_data;
		const int64_t taken_ns = now_ns();
		const int phase = last >= FAULT;

		repeated += has_data && sample.x <= last;
		if (!has_data || sample.x <= last || sample.x > COUNT)
			continue;
		if (last >= WARM)
			pause_ns[phase] = MAX(pause_ns[phase], taken_ns - last_ns);
		if (phase && shared->standby_ns[last + 1])
			delay_ns = MAX(delay_ns, taken_ns - shared->standby_ns[last + 1]);
		if (!phase && sample.x >= FAULT)
			kill(primary, signal_number);
		last = sample.x;
		last_ns = taken_ns;
		count++;
	}
	printf("{\"pause_ns\":%jd,\"delay_ns\":%jd,\"pause_before_ns\":%jd,\"lost\":%d,\"repeated\":%d}\n",
	       pause_ns[1], delay_ns, pause_ns[0], COUNT - count, repeated);
}

static bool is_first(const char *word, const char *first, const char *second)
{
	if (word && (strcmp(word, first) == 0 || strcmp(word, second) == 0))
		return strcmp(word, first) == 0;
	fputs("usage: failover shm|udp kill|stop stream|ownership\n", stderr);
	_exit(EXIT_USAGE);
}

int main(int argc, char **argv)
{
	const int signal_number =
		is_first(argc == 4 ? argv[2] : NULL, "kill", "stop") ? SIGKILL : SIGSTOP;
	struct apus_participant *p;
	pid_t writers[2];

	program_name = "failover";
	settings[0] = is_first(argv[1], "shm", "udp") ? "shm=on" : "shm=off";
	stream = is_first(argv[3], "stream", "ownership") ? "day" : NULL;
	shared = mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1,
		      0);
	if (shared == MAP_FAILED)
		die("no memory");
	for (int i = 0; i < 2; i++)
		writers[i] = start_writer(i);
	p = open_participant(0, "socket", settings);
	measure(subscribe(p), writers[0], signal_number);
	for (int i = 0; i < 2; i++) {
		kill(writers[i], SIGKILL);
		waitpid(writers[i], NULL, 0);
	}
	apus_participant_destroy(p);
	return EXIT_DONE;
}
