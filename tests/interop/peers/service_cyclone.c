/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Cyclone DDS announces a writer with user, topic and group data, and prints the data that it
 * discovers, as service_apus.c does: service-cyclone TAG. It has no related sample identity.
 */
#include <stdio.h>

#include <dds/dds.h>

#include "shape.h"

typedef bool get_fn(const dds_qos_t *qos, void **value, size_t *bytes);

static void print_policy(get_fn *get, const dds_qos_t *qos)
{
	void *value = NULL;
	size_t bytes = 0;

	get(qos, &value, &bytes);
	printf(" %.*s", (int)bytes, value ? (char *)value : "");
	dds_free(value);
}

static void print_discovered(dds_entity_t reader, const char *kind, bool is_endpoint)
{
	void *sample = NULL;
	dds_sample_info_t info;

	while (dds_take(reader, &sample, &info, 1, 1) == 1) {
		if (info.valid_data) {
			const dds_qos_t *qos =
				is_endpoint ? ((dds_builtintopic_endpoint_t *)sample)->qos
					    : ((dds_builtintopic_participant_t *)sample)->qos;

			printf("%s", kind);
			print_policy(dds_qget_userdata, qos);
			if (is_endpoint) {
				print_policy(dds_qget_topicdata, qos);
				print_policy(dds_qget_groupdata, qos);
			}
			putchar('\n');
		}
		dds_return_loan(reader, &sample, 1);
		sample = NULL;
	}
}

int main(int argc, char **argv)
{
	dds_qos_t *qos = dds_create_qos();
	dds_entity_t p, topic, participants, writers, readers;
	char xml[512];

	if (argc != 2)
		return 2;
	setvbuf(stdout, NULL, _IOLBF, 0);
	snprintf(
		xml, sizeof(xml),
		"<Domain Id=\"any\"><General><Interfaces><NetworkInterface address=\"127.0.0.1\" "
		"multicast=\"true\"/></Interfaces></General><Discovery><Tag>%.64s</Tag></Discovery>"
		"</Domain>",
		argv[1]);
	dds_create_domain(0, xml);
	dds_qset_userdata(qos, "cyclone", 7);
	p = dds_create_participant(0, qos, NULL);
	dds_qset_userdata(qos, "u", 1);
	dds_qset_topicdata(qos, "tt", 2);
	dds_qset_groupdata(qos, "ggg", 3);
	topic = dds_create_topic(p, &ShapeType_desc, "Other", qos, NULL);
	if (dds_create_writer(dds_create_publisher(p, qos, NULL), topic, qos, NULL) < 0)
		return 1;
	dds_delete_qos(qos);
	participants = dds_create_reader(p, DDS_BUILTIN_TOPIC_DCPSPARTICIPANT, NULL, NULL);
	writers = dds_create_reader(p, DDS_BUILTIN_TOPIC_DCPSPUBLICATION, NULL, NULL);
	readers = dds_create_reader(p, DDS_BUILTIN_TOPIC_DCPSSUBSCRIPTION, NULL, NULL);
	for (;;) {
		print_discovered(participants, "participant", false);
		print_discovered(writers, "writer", true);
		print_discovered(readers, "reader", true);
		dds_sleepfor(DDS_MSECS(20));
	}
}
