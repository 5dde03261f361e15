/* SPDX-License-Identifier: Apache-2.0 */
/* A PERSISTENT Cyclone DDS writer of track.idl on the topic Tracks. Once it has a reader, it writes a sample for each
 * line of its input, which has the key and the speed. Its source times are behind by the argument, in seconds. */
#include <dds/dds.h>
#include <stdio.h>
#include <stdlib.h>

#include "track.h"

int main(int argc, char **argv)
{
	const dds_entity_t participant = dds_create_participant(0, NULL, NULL);
	const dds_entity_t topic = dds_create_topic(participant, &Track_desc, "Tracks", NULL, NULL);
	const dds_duration_t lag = argc > 1 ? DDS_SECS(strtol(argv[1], NULL, 10)) : 0;
	dds_publication_matched_status_t matched = {0};
	dds_qos_t *qos = dds_create_qos();
	dds_entity_t writer;

	dds_qset_durability(qos, DDS_DURABILITY_PERSISTENT);
	dds_qset_writer_data_lifecycle(qos, false);
	writer = dds_create_writer(participant, topic, qos, NULL);
	dds_delete_qos(qos);
	while (dds_get_publication_matched_status(writer, &matched) == 0 && !matched.current_count)
		dds_sleepfor(DDS_MSECS(10));
	puts("{\"matched\":1}");
	fflush(stdout);
	for (char line[64], *at; fgets(line, sizeof(line), stdin);) {
		Track track = {(int32_t)strtol(line, &at, 10)};

		track.speed = (int32_t)strtol(at, NULL, 10);
		if (dds_write_ts(writer, &track, dds_time() - lag) != DDS_RETCODE_OK)
			return 1;
		printf("{\"written\":%d}\n", track.speed);
		fflush(stdout);
	}
	return dds_delete(participant) != DDS_RETCODE_OK;
}
