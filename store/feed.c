/* SPDX-License-Identifier: Apache-2.0 */
/* A feed and its outbox; see feed.h. */
#include "store/feed.h"

#include <stdlib.h>

#include <apus/status.h>

#include "base/shared/fast_dds_layout.h"
#include "toolkit/common/ros.h"
#include "toolkit/common/session.h"

#define POLL_MAX_NS (50 * NS_PER_MS)

int feed_open(struct feed *f, struct store *store, const struct topic_version *version,
	      const struct apus_guid *reader, bool expires)
{
	const struct publication *s = &version->publication;
	struct apus_qos qos = s->qos;
	const struct apus_endpoint_options o = {
		s->topic, version->type ? version->type : apus_type_opaque(s->keyed), s->type_name,
		&qos};
	char data[ROS_USER_DATA_BYTES + sizeof(APUS_FAST_DDS_LAYOUT_DATA)] = "";
	int rc;

	if (*version->ros_hash)
		ros_user_data(version->ros_hash, data);
	if (database_is_unconverted(&store->database, version)) {
		const struct apus_type *type = catalog_from_files(store->catalog, s->type_name);

		if (!type || publication_differs_in_fast_dds(s, type))
			strcat(data, APUS_FAST_DDS_LAYOUT_DATA);
	}
	qos.history = APUS_KEEP_ALL;
	qos.depth = f->is_unfiltered ? APUS_FEED_UNFILTERED : 1;
	qos.max_blocking_ns = 0;
	qos.autodispose = false;
	if (qos.ownership == APUS_EXCLUSIVE)
		qos.strength = INT32_MIN; /* any live writer takes precedence */
	if (!expires)
		qos.lifespan_ns = APUS_INFINITE_NS;
	f->progress_ns = session_now_ns();
	rc = apus_feed_new(store->participant, &o, reader, (struct apus_bytes){data, strlen(data)},
			   &f->writer);
	return rc ? rc : apus_writer_set_demote_after(f->writer, APUS_INFINITE_NS);
}

void feed_close(struct feed *f)
{
	apus_writer_destroy(f->writer);
	free(f->outbox.buffer.data);
	*f = (struct feed){0};
}

void feed_note(struct feed *f, unsigned tag, struct apus_sample_identity id, int64_t time_ns)
{
	queue_push(&f->outbox,
		   &(struct queued){{id.guid, id.seq, .source_time_ns = time_ns}, NULL, tag});
}

int feed_flush(struct feed *f)
{
	bool has_moved = false;
	int rc = 0;

	for (struct queued item; rc == 0 && queue_peek(&f->outbox, &item); has_moved = true) {
		rc = item.detail ? apus_feed_write(f->writer, &item.sample, (unsigned)item.detail)
				 : apus_write_raw(f->writer, &item.sample);
		if (rc == APUS_EAGAIN || rc == APUS_ETIMEDOUT || rc == APUS_ENOMEM) {
			rc = APUS_EAGAIN;
			break;
		}
		queue_pop(&f->outbox, &item);
	}
	if (has_moved)
		f->progress_ns = session_now_ns();
	return rc;
}

bool feed_is_interrupted(const struct feed *f)
{
	struct apus_matched_status status;

	return apus_writer_matched_status(f->writer, NULL, &status) >= 0 && status.current &&
	       status.total > status.current;
}

int64_t feed_soon(const struct feed *f)
{
	const int64_t pause_ns = NS_PER_MS / 4 + (session_now_ns() - f->progress_ns) / 4;

	return session_deadline(pause_ns < POLL_MAX_NS ? pause_ns : POLL_MAX_NS);
}
