/* SPDX-License-Identifier: Apache-2.0 */
/* How much room a history has, in all and for one writer. */
#include "dataplane/reader/internal.h"

uint32_t apus_dp_reader_room(const struct apus_dp_reader *reader)
{
	const struct apus_dp_history *h = &reader->inbox.history;
	uint32_t limit = h->options.max_samples, used = h->sample_count + h->withheld_count;

	if (reader->member) {
		used += apus_dp_member_count(reader->member);
		return reader->member->quota > used ? reader->member->quota - used : 0;
	}
	if (!h->options.keep_all)
		return UINT32_MAX;
	if (h->instances.options.key_bytes_max == 0 && h->options.max_samples_per_instance < limit)
		limit = h->options.max_samples_per_instance;
	return limit > used ? limit - used : 0;
}

/* Promises bind less as the history runs low, so that the application never waits for idle or distant
 * writers (scene reader/promises-yield). A writer on this host may then fill half of the history,
 * but not its only place (scene reader/one-place). If each take empties the history, the quickest writer would always
 * win, so one promise to a writer that it has overtaken is firm (test_each_writer_gets_a_share).
 * In a round of equal shares (retry.c), all promises are. */
uint32_t apus_dp_reader_room_for(const struct apus_dp_reader_state *s, struct apus_mono now)
{
	const struct apus_dp_reader *r = s->reader;
	const int64_t room = apus_dp_reader_room(r);
	const int64_t others = apus_dp_reader_shares(r, now) ? r->room.promised - s->promised : 0;
	const int64_t firm =
		others && r->room.firm && r->room.firm != s ? r->room.firm->promised : 0;
	const int64_t least = apus_seq_max(room - firm - apus_dp_reader_waiting(r), 0);

	if (s->share && apus_dp_reader_shares(r, now))
		return (uint32_t)apus_seq_min(apus_seq_max(room - others, 0), s->share);
	return (uint32_t)apus_seq_max(room - others,
				      s->local || s->shm ? (least + (room > 1)) / 2 : least);
}

uint32_t apus_dp_reader_ration(struct apus_dp_reader_state *s, struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	const uint32_t room = apus_dp_reader_room_for(s, now);

	if (!s->reliable || room == apus_dp_reader_room(r) || (s->shm && s->shm->ended))
		return UINT32_MAX;
	if (room == 0) {
		r->room.any_refused = true;
		apus_dp_wheel_arm_by(&r->worker->wheel, &r->sweep_timer, r->room.promised_until);
	}
	return room;
}
