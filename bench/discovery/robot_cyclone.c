/* SPDX-License-Identifier: Apache-2.0 */
/* A robot's start with Cyclone DDS, which is configured for loopback; see robot.h. */
#include "robot.h"

#include <dds/dds.h>

#include "bench_peer.h"

static const char xml[] =
	"<Domain Id=\"any\"><General><Interfaces><NetworkInterface address=\"127.0.0.1\" "
	"multicast=\"true\"/></Interfaces></General></Domain>";

static dds_entity_t participant, writer_of[BULK_MAX], reader_of[BULK_MAX];

static int must(int rc)
{
	if (rc >= 0)
		return rc;
	fprintf(stderr, "discovery_robot_cyclone: %s\n", dds_strretcode(rc));
	exit(3);
}

static void robot_join(const char *domain)
{
	setenv("CYCLONEDDS_URI", xml, 1);
	participant = must(dds_create_participant((uint32_t)strtoul(domain, NULL, 10), NULL, NULL));
}

static void robot_create(uint32_t topic, const char *name, bool is_writer)
{
	const dds_entity_t entity =
		must(dds_create_topic(participant, &Bench16_desc, name, NULL, NULL));
	dds_qos_t *qos = dds_create_qos();

	dds_qset_reliability(qos, DDS_RELIABILITY_RELIABLE, DDS_SECS(1));
	dds_qset_history(qos, DDS_HISTORY_KEEP_LAST, 100);
	if (is_writer)
		writer_of[topic] = must(dds_create_writer(participant, entity, qos, NULL));
	else
		reader_of[topic] = must(dds_create_reader(participant, entity, qos, NULL));
	dds_delete_qos(qos);
}

static bool robot_write(uint32_t topic, uint32_t matches)
{
	dds_publication_matched_status_t status;

	must(dds_get_publication_matched_status(writer_of[topic], &status));
	return status.current_count >= matches &&
	       must(dds_write(writer_of[topic], &(Bench16){0})) == 0;
}

static bool robot_take(uint32_t topic)
{
	dds_sample_info_t info;
	void *sample = &(Bench16){0};

	return must(dds_take(reader_of[topic], &sample, &info, 1, 1)) == 1 && info.valid_data;
}

int main(int argc, char **argv)
{
	return robot_main(argc, argv);
}
