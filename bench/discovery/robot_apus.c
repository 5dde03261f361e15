/* SPDX-License-Identifier: Apache-2.0 */
/* A robot's start with Apus; see robot.h. */
#include "robot.h"

#include <apus/apus.h>

static struct apus_participant *participant;
static struct apus_writer *writer_of[BULK_MAX];
static struct apus_reader *reader_of[BULK_MAX];

static int must(int rc)
{
	if (rc >= 0)
		return rc;
	fprintf(stderr, "discovery_robot_apus: %s\n", apus_last_error(rc));
	exit(3);
}

static void robot_join(const char *domain)
{
	setenv("APUS_DOMAIN", domain, 1);
	must(apus_participant_create(NULL, &participant, NULL, 0));
}

static void robot_create(uint32_t topic, const char *name, bool is_writer)
{
	struct apus_qos qos;
	const struct apus_writer_options wo = {
		.size = sizeof(wo), .topic = name, .type = &apus_shape_type, .qos = &qos};
	const struct apus_reader_options ro = {
		.size = sizeof(ro), .topic = name, .type = &apus_shape_type, .qos = &qos};

	(is_writer ? apus_qos_writer_default : apus_qos_reader_default)(&qos);
	qos.reliability = APUS_RELIABLE;
	qos.depth = 100;
	must(is_writer ? apus_writer_new(participant, &wo, &writer_of[topic])
		       : apus_reader_new(participant, &ro, &reader_of[topic]));
}

static bool robot_write(uint32_t topic, uint32_t matches)
{
	return apus_writer_matched(writer_of[topic]) >= matches &&
	       must(apus_write(writer_of[topic], &(struct apus_shape){.color = "RED"})) == 0;
}

static bool robot_take(uint32_t topic)
{
	struct apus_sample_info info;
	struct apus_shape sample;

	return must(apus_take_next(reader_of[topic], &sample, &info, NULL)) == 1 && info.valid_data;
}

int main(int argc, char **argv)
{
	return robot_main(argc, argv);
}
