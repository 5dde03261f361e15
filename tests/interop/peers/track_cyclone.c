/* SPDX-License-Identifier: Apache-2.0 */
/* A Cyclone DDS writer with autodispose and without type information. It offers one sample of track.idl
 * on the topic Tracks, and is deleted at the end of its standard input. */
#include <dds/dds.h>
#include <stdio.h>

#include "track.h"

int main(void)
{
	const dds_entity_t participant = dds_create_participant(0, NULL, NULL);
	const dds_entity_t topic = dds_create_topic(participant, &Track_desc, "Tracks", NULL, NULL);
	dds_qos_t *qos = dds_create_qos();
	dds_entity_t writer;

	dds_qset_durability(qos, DDS_DURABILITY_TRANSIENT_LOCAL);
	writer = dds_create_writer(participant, topic, qos, NULL);
	dds_delete_qos(qos);
	if (dds_write(writer, &(Track){1, 70}) != DDS_RETCODE_OK)
		return 1;
	while (getchar() != EOF)
		continue;
	dds_delete(writer);
	dds_sleepfor(DDS_MSECS(200));
	return dds_delete(participant) != DDS_RETCODE_OK;
}
