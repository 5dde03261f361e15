/* SPDX-License-Identifier: Apache-2.0 */
/* The camera benchmark on Cyclone DDS; see camera.h. */
#include "camera.h"

#include <dds/dds.h>
#include <stdio.h>
#include <stdlib.h>

#include "frame.h"

struct endpoint {
	dds_entity_t entity, waitset;
	Frame frame; /* a take reuses its buffer */
};

static dds_entity_t participant;

static int must(int rc)
{
	if (rc >= 0)
		return rc;
	fprintf(stderr, "routes_camera_cyclone: %s\n", dds_strretcode(rc));
	exit(1);
}

void camera_join(void)
{
	participant = must(dds_create_participant(0, NULL, NULL));
}

void *camera_open(const char *name, bool is_writer)
{
	const dds_entity_t topic =
		must(dds_create_topic(participant, &Frame_desc, name, NULL, NULL));
	struct endpoint *e = dds_alloc(sizeof(*e));

	e->entity = must((is_writer ? dds_create_writer : dds_create_reader)(participant, topic,
									     NULL, NULL));
	if (is_writer)
		return e;
	e->waitset = must(dds_create_waitset(participant));
	must(dds_waitset_attach(e->waitset,
				must(dds_create_readcondition(e->entity, DDS_ANY_STATE)), 0));
	return e;
}

void camera_write(void *writer, int64_t written_ns, uint8_t *data, uint32_t bytes)
{
	const struct endpoint *e = writer;

	must(dds_write(e->entity, &(Frame){written_ns, {._length = bytes, ._buffer = data}}));
}

int64_t camera_take(void *reader, int64_t timeout_ns)
{
	struct endpoint *e = reader;
	void *buffer = &e->frame;
	dds_sample_info_t info;

	if (must(dds_waitset_wait(e->waitset, NULL, 0, timeout_ns)) == 0 ||
	    must(dds_take(e->entity, &buffer, &info, 1, 1)) == 0 || !info.valid_data)
		return 0;
	return e->frame.written_ns;
}
