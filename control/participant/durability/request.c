/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The requests that readers announce to stores; see durability.h.
 *
 * A request is GROUP_DATA: 16 bytes that mark it, its number, 1 if it is open, its time, and a GUID and a
 * sequence number for each recent writer. Its numbers have 8 bytes, little-endian.
 * An ordinary reader asks for the holes of its streams in the same form, under another mark.
 */
#include "control/participant/durability/internal.h"

#include "wire/discovery/form.h"

#include <endian.h>
#include <string.h>

#define RETRY_NS (100 * APUS_NS_PER_MS)

static const char request_mark[16] = "apus.resume=1;", repair_mark[16] = APUS_WIRE_REPAIR_MARK;

struct request {
	char mark[sizeof(request_mark)];
	uint64_t number, is_open, since_ns;
	struct {
		struct apus_guid guid;
		uint64_t seq;
	} last[APUS_FEED_REQUEST_WRITERS];
};

static_assert(sizeof(struct request) <= APUS_ENDPOINT_DATA_BYTES_MAX, "the longest fits");

struct apus_bytes apus_ctl_request_encode(const struct apus_feed_request *request, bool resumes,
					  uint8_t room[APUS_ENDPOINT_DATA_BYTES_MAX])
{
	struct request out = {.number = htole64(request->number),
			      .is_open = htole64(request->is_open),
			      .since_ns = htole64((uint64_t)request->time_ns)};
	const size_t bytes = offsetof(struct request, last) + request->count * sizeof(out.last[0]);

	memcpy(out.mark, resumes ? request_mark : repair_mark, sizeof(out.mark));
	for (uint32_t i = 0; i < request->count; i++) {
		out.last[i].guid = request->last[i].guid;
		out.last[i].seq = htole64((uint64_t)request->last[i].seq);
	}
	return (struct apus_bytes){memcpy(room, &out, bytes), (uint32_t)bytes};
}

bool apus_feed_request_read(struct apus_bytes data, struct apus_feed_request *request_out)
{
	const size_t head_bytes = offsetof(struct request, last);
	struct request in;

	if (!request_out || data.bytes < head_bytes || data.bytes > sizeof(in) ||
	    (memcmp(data.data, request_mark, sizeof(request_mark)) != 0 &&
	     memcmp(data.data, repair_mark, sizeof(repair_mark)) != 0))
		return false;
	memcpy(&in, data.data, data.bytes);
	request_out->number = (uint32_t)le64toh(in.number);
	request_out->is_open = in.is_open != 0;
	request_out->time_ns = (int64_t)le64toh(in.since_ns);
	request_out->count = (uint32_t)((data.bytes - head_bytes) / sizeof(in.last[0]));
	for (uint32_t i = 0; i < request_out->count; i++)
		request_out->last[i] = (struct apus_sample_identity){
			in.last[i].guid, (int64_t)le64toh(in.last[i].seq)};
	return true;
}

void apus_ctl_request_on_news(void *participant)
{
	struct apus_participant *p = participant;

	/* Release: pairs with the acquire in apus_ctl_request_poll(). */
	atomic_store_explicit(&p->durability->has_new_request, true, memory_order_release);
	apus_dp_worker_wake(p->control);
}

/* True if the application has set the GROUP_DATA since it created the reader. */
static bool has_own_group_data(const struct apus_reader *r)
{
	const struct apus_bytes data =
		apus_wire_endpoint_record_data(r->endpoint->record).group_data;
	struct apus_feed_request request;

	return !r->resumes && data.bytes && !apus_feed_request_read(data, &request);
}

/* Returns false if it is to be tried again. */
static bool announce(struct apus_reader *r, apus_ctl_set_group_data_fn *set)
{
	uint8_t room[APUS_ENDPOINT_DATA_BYTES_MAX];
	struct apus_dp_durable_news news;
	bool is_done;

	apus_dp_durable_take_news(r, &news);
	is_done = !news.needs_answers || apus_ctl_historical_begin(r) >= 0;
	if (news.conflict.seq)
		apus_ctl_question_send(r->participant,
				       &(struct apus_ctl_question){
					       r->endpoint->guid, news.conflict.guid,
					       APUS_CTL_HAS_CONFLICT, .value = news.conflict.seq});
	if (!news.has_request || has_own_group_data(r) ||
	    set(r, apus_ctl_request_encode(&news.request, r->resumes, room)) == 0)
		return is_done;
	apus_dp_durable_keep_request(r);
	return false;
}

struct apus_mono apus_ctl_request_poll(struct apus_participant *p, apus_ctl_set_group_data_fn *set,
				       struct apus_mono now)
{
	bool is_done = true;

	/* Acquire: pairs with the release in apus_ctl_request_on_news(). */
	if (atomic_exchange_explicit(&p->durability->has_new_request, false, memory_order_acquire))
		for (struct apus_reader *r = p->readers; r; r = r->next)
			is_done &= announce(r, set);
	if (is_done)
		return (struct apus_mono){INT64_MAX};
	/* Relaxed: for this thread's next call. */
	atomic_store_explicit(&p->durability->has_new_request, true, memory_order_relaxed);
	return apus_mono_add(now, RETRY_NS);
}
