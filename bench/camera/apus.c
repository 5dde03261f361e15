/* SPDX-License-Identifier: Apache-2.0 */
/* The camera benchmark on Apus; see camera.h. */
#include "camera.h"

#include <apus/apus.h>
#include <stdio.h>
#include <stdlib.h>

#include "frame.h"

static struct apus_participant *participant;

static void must(int rc)
{
	if (rc >= 0)
		return;
	fprintf(stderr, "routes_camera_apus: %s\n", apus_last_error(rc));
	exit(1);
}

/* The two hosts are namespaces of one machine. */
void camera_join(void)
{
	setenv("APUS_SHM", "off", 1);
	must(apus_participant_create(NULL, &participant, NULL, 0));
}

void *camera_open(const char *topic, bool is_writer)
{
	const struct apus_writer_options wo = {
		.size = sizeof(wo), .topic = topic, .type = &Frame_type};
	const struct apus_reader_options ro = {
		.size = sizeof(ro), .topic = topic, .type = &Frame_type};
	struct apus_writer *writer = NULL;
	struct apus_reader *reader = NULL;

	must(is_writer ? apus_writer_new(participant, &wo, &writer)
		       : apus_reader_new(participant, &ro, &reader));
	return is_writer ? (void *)writer : reader;
}

void camera_write(void *writer, int64_t written_ns, uint8_t *data, uint32_t bytes)
{
	must(apus_write(writer, &(struct Frame){written_ns, {.length = bytes, .data = data}}));
}

int64_t camera_take(void *reader, int64_t timeout_ns)
{
	struct apus_sample_info info;
	struct Frame frame;

	if (apus_reader_wait(reader, timeout_ns) != 0 ||
	    apus_take_next(reader, &frame, &info, NULL) != 1 || !info.valid_data)
		return 0;
	return frame.written_ns;
}
