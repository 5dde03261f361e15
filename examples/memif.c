/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Two processes exchange 1,000 samples over DPDK. Their ports are the two ends of a memif, a cable
 * made of shared memory, which needs no NIC and no privilege. For a NIC, only dpdk.port changes.
 */
#include <apus/apus.h>
#include <signal.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#define COUNT      1000
#define BATCH      64
#define TIMEOUT_NS INT64_C(30000000000)

static struct apus_participant *join(const char *role, pid_t cable, const char *address)
{
	struct apus_config *config = apus_config_create();
	struct apus_participant *participant = NULL;
	char why[512] = "no memory", port[128];

	(void)snprintf(port, sizeof(port), "net_memif0,role=%s,socket=apus-example-%d", role,
		       cable);
	if (!config || apus_config_set(config, "transport", "dpdk", why, sizeof(why)) != 0 ||
	    apus_config_set(config, "dpdk.port", port, why, sizeof(why)) != 0 ||
	    apus_config_set(config, "dpdk.address", address, why, sizeof(why)) != 0 ||
	    /* Two processes of one host would otherwise take Apus's own shared memory. */
	    apus_config_set(config, "shm", "off", why, sizeof(why)) != 0 ||
	    apus_participant_create(config, &participant, why, sizeof(why)) != 0)
		(void)fprintf(stderr, "memif %s: %s\n", role, why);
	apus_config_destroy(config);
	return participant;
}

static int publish(struct apus_participant *participant)
{
	struct apus_writer *writer;
	struct apus_qos qos;
	const struct apus_writer_options options = {
		.size = sizeof(options), .topic = "Square", .type = &apus_shape_type, .qos = &qos};
	struct apus_shape shape = {.color = "RED"};
	int rc;

	apus_qos_writer_default(&qos);
	qos.history = APUS_KEEP_ALL;
	qos.max_blocking_ns = TIMEOUT_NS;
	rc = apus_writer_new(participant, &options, &writer);
	if (rc == 0)
		rc = apus_writer_wait_matched(writer, 1, TIMEOUT_NS);
	for (shape.x = 1; rc == 0 && shape.x <= COUNT; shape.x++)
		rc = apus_write(writer, &shape);
	return rc == 0 ? apus_writer_wait_acked(writer, TIMEOUT_NS) : rc;
}

static int subscribe(struct apus_participant *participant)
{
	struct apus_reader *reader;
	struct apus_qos qos;
	const struct apus_reader_options options = {
		.size = sizeof(options), .topic = "Square", .type = &apus_shape_type, .qos = &qos};
	struct apus_shape shapes[BATCH];
	struct apus_sample_info infos[BATCH];
	int rc, count = 0;

	apus_qos_reader_default(&qos);
	qos.reliability = APUS_RELIABLE;
	qos.history = APUS_KEEP_ALL;
	rc = apus_reader_new(participant, &options, &reader);
	while (rc >= 0 && count < COUNT) {
		rc = apus_reader_wait(reader, TIMEOUT_NS);
		if (rc == 0)
			rc = apus_take_many(reader, shapes, infos, BATCH);
		for (int i = 0; i < rc; i++)
			count += infos[i].valid_data;
	}
	(void)printf("%d samples over memif\n", count);
	return rc < 0 ? rc : 0;
}

/* When one end of a memif closes, DPDK's driver unmaps the rings at the other end, even under a thread that is polling
 * them. So the client stops itself when it is done, and does not run again. A NIC needs none of this. */
static int end_both(struct apus_participant *server, pid_t client)
{
	int status;
	const bool is_done = waitpid(client, &status, WUNTRACED) == client && WIFSTOPPED(status);

	apus_participant_destroy(server);
	if (is_done && kill(client, SIGKILL) == 0)
		waitpid(client, NULL, 0);
	return !is_done;
}

int main(void)
{
	const pid_t cable = getpid();
	struct apus_participant *participant = NULL;
	int ready[2], rc;
	pid_t client;

	if (pipe(ready) != 0)
		return 1;
	client = fork();
	if (client == 0) {
		close(ready[1]);
		if (read(ready[0], &(char){0}, 1) == 1) /* the server listens now */
			participant = join("client", cable, "10.77.0.2/24");
	} else if (client > 0) {
		participant = join("server", cable, "10.77.0.1/24");
	}
	if (!participant || (client > 0 && write(ready[1], "", 1) != 1))
		return 1;
	rc = client > 0 ? subscribe(participant) : publish(participant);
	if (rc != 0)
		(void)fprintf(stderr, "memif: %s\n", apus_strerror(rc));
	if (client > 0)
		return end_both(participant, client) != 0 || rc != 0;
	return rc != 0 || raise(SIGSTOP) != 0;
}
