/* SPDX-License-Identifier: Apache-2.0 */
/* The writer's side of a broadcast ring; see shm_broadcast.h. The reader's is in reader/shm.c. */
#include "dataplane/writer/shm_broadcast.h"

/* Most cells that a recall copies for one reader; each takes about 17 ns. */
#define RECALL_CELLS 128

void apus_dp_shm_broadcast_init(struct apus_dp_shm_broadcast *b, struct apus_shm_ring_out *out,
				uint32_t capacity, uint32_t inline_bytes)
{
	*b = (struct apus_dp_shm_broadcast){0};
	apus_shm_ring_writer_init(&b->ring, out, NULL, capacity, inline_bytes);
}

/* It bears the number of the sample behind it, which is not admitted as long as this waits. */
static struct apus_shm_desc switch_behind(apus_seq seq, uint64_t position)
{
	return (struct apus_shm_desc){
		{(uint64_t)seq + 1, 0, (uint64_t)APUS_DP_SHM_SWITCH << 24, position}};
}

bool apus_dp_shm_broadcast_may_join(struct apus_dp_shm_out *end)
{
	if (end->is_member)
		return false;
	return !end->displaces || (apus_shm_ring_waiting(&end->ring) == 0 &&
				   !apus_shm_ring_is_recalling(&end->page->broadcast));
}

void apus_dp_shm_broadcast_join(struct apus_dp_shm_out *end)
{
	struct apus_dp_shm_broadcast *b = end->broadcast;
	struct apus_shm_desc desc = switch_behind(end->before, b->ring.tail);

	if (apus_shm_ring_reserve(&end->ring) != APUS_SHM_DONE)
		return;
	apus_shm_ring_add_reader(&b->ring, &end->page->broadcast, &end->view);
	apus_shm_ring_put(&end->ring, &desc, NULL, 0);
	apus_dp_shm_out_publish(end);
	end->is_member = end->follows = b->is_followed = true;
	end->next_member = b->members;
	b->members = end;
	b->last = end->before;
	b->recall_at = 0; /* not known */
}

void apus_dp_shm_broadcast_leave(struct apus_dp_shm_out *end)
{
	struct apus_dp_shm_out **link = &end->broadcast->members;

	while (*link != end)
		link = &(*link)->next_member;
	*link = end->next_member;
	end->is_member = end->follows = false;
}

/* Looks at a member's head; true if it has cells to read. One that has gone back to its own ring,
 * or has written nonsense, is a member no more. */
static bool is_behind(struct apus_dp_shm_out *end)
{
	uint32_t waiting;

	if (end->follows)
		end->view.tail = end->broadcast->ring.tail;
	waiting = apus_shm_ring_waiting(&end->view);
	end->ring.broken |= end->view.broken;
	if (end->ring.broken || (waiting == 0 && !end->follows))
		apus_dp_shm_broadcast_leave(end);
	return end->is_member && waiting > 0;
}

apus_seq apus_dp_shm_broadcast_admitted(struct apus_dp_shm_out *end)
{
	return is_behind(end) ? (apus_seq)apus_shm_ring_oldest(&end->view) - 1 : INT64_MAX;
}

/* As far as was seen last, and beside the cell that sends the followers back. */
static uint32_t known_room(const struct apus_dp_shm_broadcast *b)
{
	uint32_t unused = b->ring.capacity - (uint32_t)(b->ring.tail - b->ring.head);

	return unused ? unused - 1 : 0;
}

uint32_t apus_dp_shm_broadcast_room(struct apus_dp_shm_broadcast *b)
{
	struct apus_dp_shm_out *next;

	b->ring.head = b->ring.tail;
	b->recall_at = UINT64_MAX;
	for (struct apus_dp_shm_out *end = b->members; end; end = next) {
		next = end->next_member;
		if (is_behind(end) && end->view.head < b->ring.head)
			b->ring.head = end->view.head;
		if (end->follows && end->displaces && end->view.head + RECALL_CELLS < b->recall_at)
			b->recall_at = end->view.head + RECALL_CELLS;
		/* The next sample ends the detour, so that control hears of it. */
		if (end->ring.broken)
			b->recall_at = 0;
	}
	return known_room(b);
}

bool apus_dp_shm_broadcast_has_room(struct apus_dp_shm_broadcast *b)
{
	if (known_room(b) > 0 && b->ring.tail < b->recall_at)
		return true;
	return apus_dp_shm_broadcast_room(b) > 0 && b->ring.tail < b->recall_at;
}

void apus_dp_shm_broadcast_publish(struct apus_dp_shm_broadcast *b)
{
	if (!apus_shm_ring_publish(&b->ring))
		return;
	for (struct apus_dp_shm_out *end = b->members; end; end = end->next_member) {
		if (!end->follows)
			continue;
		end->before = b->last;
		apus_dp_shm_out_signal(end);
	}
}

/* Its own ring has one SWITCH at most, and this one has kept a cell free: all fits. */
static void recall(struct apus_dp_shm_out *end)
{
	end->view.tail = end->broadcast->ring.tail;
	apus_shm_ring_recall(&end->view, &end->ring);
	apus_dp_shm_out_publish(end);
}

void apus_dp_shm_broadcast_dismiss(struct apus_dp_shm_broadcast *b)
{
	struct apus_dp_shm_out *next;
	struct apus_shm_desc desc;

	if (!b || !b->is_followed)
		return;
	for (struct apus_dp_shm_out *end = b->members; end; end = end->next_member)
		if (end->displaces)
			recall(end);
	/* Those cannot claim it, but it makes them look. */
	desc = switch_behind(b->last, 0);
	apus_shm_ring_put(&b->ring, &desc, NULL, 0);
	apus_dp_shm_broadcast_publish(b);
	for (struct apus_dp_shm_out *end = b->members; end; end = next) {
		next = end->next_member;
		if (end->displaces)
			apus_dp_shm_broadcast_leave(end);
		else if (end->follows)
			end->view.tail = b->ring.tail;
		end->follows = false;
	}
	b->is_followed = false;
}
