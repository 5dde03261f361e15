/* SPDX-License-Identifier: Apache-2.0 */
/* See lines.h. */
#include "lines.h"

#include <err.h>
#include <stdlib.h>
#include <string.h>

/* The lines' send times for one message differ by less than this. */
#define SKEW_NS INT64_C(1000000000)

struct place {
	uint64_t run, number;
};

struct held {
	struct place place;
	int64_t due_ns;
	int line_idx;
	struct deep_header header;
	uint8_t packet[];
};

/* ---- runs ---- */

static struct run *run_at(struct lines *l, uint64_t run)
{
	return &l->runs[run % LINES_RUNS];
}

static uint64_t begin_run(struct lines *l, const struct deep_header *h)
{
	*run_at(l, ++l->newest_run) = (struct run){.session = h->session, .begin_ns = h->sent_ns};
	return l->newest_run;
}

/* Returns the session's latest run that had begun at the packet's send time, or else its first, or 0. */
static uint64_t find_run(struct lines *l, const struct deep_header *h)
{
	uint64_t found = 0;

	for (uint64_t run = l->newest_run; run > 0 && l->newest_run - run < LINES_RUNS; run--) {
		if (run_at(l, run)->session != h->session)
			continue;
		found = run;
		if (run_at(l, run)->begin_ns <= h->sent_ns)
			break;
	}
	return found;
}

static bool goes_back(const struct latest *latest, const struct deep_header *h, int64_t margin_ns)
{
	return h->first_number < latest->number && h->sent_ns > latest->sent_ns &&
	       (uint64_t)h->sent_ns - (uint64_t)latest->sent_ns > (uint64_t)margin_ns;
}

static void note(struct latest *latest, uint64_t run, const struct deep_header *h)
{
	if (run > latest->run || (run == latest->run && h->sent_ns >= latest->sent_ns))
		*latest = (struct latest){run, h->first_number, h->sent_ns};
}

static uint64_t run_of(struct lines *l, struct line *line, const struct deep_header *h)
{
	uint64_t run = find_run(l, h);

	if (run == 0) {
		run = begin_run(l, h);
	} else if ((line->latest.run == run && goes_back(&line->latest, h, 0)) ||
		   goes_back(&run_at(l, run)->latest, h, line->latest.run > run ? 0 : SKEW_NS)) {
		/* Another packet may have shown this restart already. */
		if (run < l->newest_run && run_at(l, run + 1)->session == h->session)
			run_at(l, ++run)->begin_ns = h->sent_ns;
		else
			run = begin_run(l, h);
	}
	note(&line->latest, run, h);
	note(&run_at(l, run)->latest, run, h);
	return run;
}

/* ---- the order ---- */

static bool is_before(struct place a, struct place b)
{
	return a.run != b.run ? a.run < b.run : a.number < b.number;
}

/* True if no message is missing before this place. Only a wait can show that a run has ended. */
static bool is_due(const struct lines *l, struct place place)
{
	if (l->applied_run == 0)
		return place.run == 1 && place.number <= 1;
	return !is_before((struct place){l->applied_run, l->feed->next_number}, place);
}

static void apply(struct lines *l, int line_idx, uint64_t run, const struct deep_header *header,
		  const void *packet)
{
	const uint64_t packets = l->feed->packets;

	if (run < l->applied_run) {
		l->feed->repeated += header->message_count;
		return;
	}
	if (run > l->applied_run)
		deep_restart(l->feed, header);
	l->applied_run = run;
	deep_apply_checked(l->feed, header, packet);
	l->at[line_idx].firsts += l->feed->packets - packets;
}

static struct held **held_at(struct lines *l, size_t idx)
{
	return &l->held[(l->first_held + idx) % LINES_HELD_MAX];
}

static void hold(struct lines *l, struct held about, const void *packet, size_t bytes)
{
	struct held *h = malloc(sizeof(*h) + bytes);
	size_t idx = l->held_count++;

	if (!h)
		errx(1, "there is no memory for a packet that waits");
	*h = about;
	memcpy(h->packet, packet, bytes);
	/* The packets behind it have begun to wait earlier. */
	for (; idx > 0 && is_before(h->place, (*held_at(l, idx - 1))->place); idx--) {
		*held_at(l, idx) = *held_at(l, idx - 1);
		h->due_ns = (*held_at(l, idx))->due_ns;
	}
	*held_at(l, idx) = h;
}

int64_t lines_expire(struct lines *l, int64_t now_ns)
{
	for (; l->held_count > 0; l->first_held++, l->held_count--) {
		struct held *h = *held_at(l, 0);

		if (!is_due(l, h->place) && now_ns < h->due_ns && l->held_count < LINES_HELD_MAX)
			return h->due_ns;
		apply(l, h->line_idx, h->place.run, &h->header, h->packet);
		free(h);
	}
	return INT64_MAX;
}

void lines_put(struct lines *l, int line_idx, const void *packet, size_t bytes, int64_t now_ns)
{
	struct deep_header header;
	struct place place;

	l->at[line_idx].packets++;
	if (!deep_check(l->feed, packet, bytes, &header))
		return;
	place = (struct place){run_of(l, &l->at[line_idx], &header), header.first_number};
	if (is_due(l, place) || l->wait_ns == 0)
		apply(l, line_idx, place.run, &header, packet);
	else
		hold(l, (struct held){place, now_ns + l->wait_ns, line_idx, header}, packet, bytes);
	lines_expire(l, INT64_MIN);
}
