/* SPDX-License-Identifier: Apache-2.0 */
/* The readers of `apus sub` on one topic; see readers.h. */
#include "tools/apus/readers.h"

#include <errno.h>
#include <search.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <apus/historical.h>
#include <apus/store.h>

#include "base/shared/ranges.h"
#include "base/shared/refusal.h"
#include "toolkit/common/terminal.h"

/* The longest that newer samples wait for the history that belongs in front of them. */
#define HISTORY_WAIT_NS INT64_C(500000000)
/* Above this many gaps in the numbers of a writer, the older half counts as passed on. */
#define RANGES_MAX 1024

/* What the readers have passed on of one writer. */
struct passed_writer {
	struct apus_guid guid; /* first, so that a GUID is a key of the tree */
	struct apus_ranges samples;
	/* A change of state has the number of its writer's last change, so several can share one. */
	struct apus_ranges states[KIND_COUNT];
};

/* ---- which readers are wanted ---- */

static void on_graph_change(const struct apus_graph_event *event, void *user)
{
	const struct readers *r = user;
	const struct apus_endpoint_info *e = event->endpoint;

	if (e && e->is_writer && event->change < APUS_GRAPH_LEFT && strcmp(e->topic, r->topic) == 0)
		eventfd_write(r->news_fd, 1);
}

static bool watch_fd(const struct readers *r, int fd)
{
	return epoll_ctl(r->poll_fd, EPOLL_CTL_ADD, fd, &(struct epoll_event){.events = EPOLLIN}) ==
	       0;
}

int readers_init(struct readers *r, struct apus_participant *participant, const char *topic,
		 const struct qos_words *words, bool follows)
{
	*r = (struct readers){.participant = participant, .topic = topic, .words = words};
	if (!follows)
		return EXIT_DONE;
	r->poll_fd = epoll_create1(EPOLL_CLOEXEC);
	r->news_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	if (r->poll_fd >= 0 && r->news_fd >= 0 && watch_fd(r, r->news_fd) &&
	    apus_graph_watch_create(participant, on_graph_change, r, &r->watch) == 0)
		return EXIT_DONE;
	return complain_failed("cannot watch the domain: %s", apus_refusal(errno));
}

static void free_writer(void *writer)
{
	struct passed_writer *w = writer;

	apus_ranges_fini(&w->samples);
	for (unsigned kind = 0; kind < KIND_COUNT; kind++)
		apus_ranges_fini(&w->states[kind]);
	free(w);
}

void readers_fini(struct readers *r)
{
	if (!r->watch)
		return;
	apus_graph_watch_destroy(r->watch);
	close(r->poll_fd);
	close(r->news_fd);
	tdestroy(r->writers, free_writer);
}

struct apus_qos readers_qos(const struct readers *r, enum reader_kind kind)
{
	struct apus_qos qos = r->words->qos;

	if (kind != AS_GIVEN) {
		qos.durability = APUS_TRANSIENT_LOCAL;
		qos.reliability = kind == DURABLE_RELIABLE ? APUS_RELIABLE : APUS_BEST_EFFORT;
	}
	return qos;
}

struct census {
	const struct readers *readers;
	struct apus_guid own;
	unsigned kinds;
};

/* Interop: Cyclone DDS sends its history to reliable readers only. */
static bool count_writer(const struct apus_endpoint_info *e, void *user)
{
	struct census *c = user;
	const struct qos_words *words = c->readers->words;
	const struct apus_qos *deciding =
		qos_words_gives(words, APUS_POLICY_RELIABILITY) ? &words->qos : e->qos;

	if (!e->is_writer || e->local || strcmp(e->topic, c->readers->topic) != 0 ||
	    apus_endpoint_info_feeds_another(e, &c->own) ||
	    apus_qos_mismatch(e->qos, &words->qos) != APUS_POLICY_NONE)
		return true;
	if (e->qos->durability == APUS_VOLATILE)
		c->kinds |= 1U << AS_GIVEN;
	else
		c->kinds |= 1U << (deciding->reliability == APUS_RELIABLE ? DURABLE_RELIABLE
									  : DURABLE_BEST_EFFORT);
	return true;
}

unsigned readers_missing(struct readers *r)
{
	struct census c = {r, apus_participant_guid(r->participant)};

	if (r->watch)
		apus_visit_endpoints(r->participant, count_writer, &c);
	if (c.kinds == 0 && r->open_count == 0)
		return 1U << AS_GIVEN;
	for (unsigned kind = 0; kind < KIND_COUNT; kind++)
		if (r->at[kind])
			c.kinds &= ~(1U << kind);
	return c.kinds;
}

bool readers_miss_history(const struct readers *r)
{
	struct census c = {r, apus_participant_guid(r->participant)};

	if (!r->watch && r->words->qos.durability == APUS_VOLATILE)
		apus_visit_endpoints(r->participant, count_writer, &c);
	return c.kinds & ~(1U << AS_GIVEN);
}

bool readers_have_news(struct readers *r)
{
	return r->watch && eventfd_read(r->news_fd, &(eventfd_t){0}) == 0;
}

void readers_add(struct readers *r, enum reader_kind kind, struct apus_reader *reader)
{
	r->at[kind] = reader;
	if (r->watch && !watch_fd(r, apus_reader_fd(reader)))
		complain("warning: cannot wait for samples: %s", apus_refusal(errno));
	if (r->open_count++ > 0 && kind == DURABLE_RELIABLE)
		(void)apus_reader_wait_for_historical_data(reader, HISTORY_WAIT_NS);
}

void readers_close(struct readers *r)
{
	for (unsigned kind = 0; kind < KIND_COUNT; kind++) {
		if (!r->at[kind])
			continue;
		if (r->watch)
			epoll_ctl(r->poll_fd, EPOLL_CTL_DEL, apus_reader_fd(r->at[kind]), nullptr);
		if (r->has_head[kind])
			apus_return(r->at[kind], &r->heads[kind], 1);
		apus_reader_destroy(r->at[kind]);
		r->at[kind] = nullptr;
		r->has_head[kind] = false;
	}
	r->open_count = 0;
}

enum reader_kind readers_widest(const struct readers *r)
{
	for (unsigned kind = 0; kind < KIND_COUNT; kind++)
		if (r->at[kind])
			return kind;
	return AS_GIVEN;
}

/* ---- taking ---- */

int readers_fd(struct readers *r)
{
	if (!r->watch)
		return r->at[AS_GIVEN] ? apus_reader_fd(r->at[AS_GIVEN]) : -1;
	for (unsigned kind = 0; kind < KIND_COUNT; kind++)
		if (r->has_head[kind])
			eventfd_write(r->news_fd, 1);
	return r->poll_fd;
}

static int compare_guids(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct apus_guid));
}

static struct passed_writer *writer_of(struct readers *r, const struct apus_guid *guid)
{
	struct passed_writer **found, *added;

	if (r->recent && compare_guids(r->recent, guid) == 0)
		return r->recent;
	found = tfind(guid, &r->writers, compare_guids);
	if (found)
		return r->recent = *found;
	added = calloc(1, sizeof(*added));
	if (added && tsearch(memcpy(added, guid, sizeof(*guid)), &r->writers, compare_guids))
		return r->recent = added;
	free(added);
	return nullptr;
}

static void remember(struct apus_ranges *set, int64_t seq)
{
	if (set->count >= RANGES_MAX)
		apus_ranges_add(set, set->at[0].first, set->at[RANGES_MAX / 2].last);
	apus_ranges_add(set, seq, seq);
}

/* Notes a sample, and returns true if another reader has passed it on. */
static bool is_copy(struct readers *r, unsigned kind, const struct apus_sample_info *info)
{
	struct passed_writer *w = writer_of(r, &info->writer);
	const int64_t seq = info->seq > 0 ? info->seq : 1;
	bool was_passed = false;

	if (!w)
		return false;
	for (unsigned other = 0; other < KIND_COUNT; other++)
		if (other != kind && r->at[other])
			was_passed |= apus_ranges_has(
				info->valid_data ? &w->samples : &w->states[other], seq);
	if (!was_passed)
		remember(info->valid_data ? &w->samples : &w->states[kind], seq);
	return was_passed;
}

static bool comes_before(const struct apus_sample_info *a, const struct apus_sample_info *b)
{
	if (compare_guids(&a->writer, &b->writer) != 0)
		return a->reception_time_ns < b->reception_time_ns;
	return a->seq != b->seq ? a->seq < b->seq : a->valid_data && !b->valid_data;
}

/* Returns the kind whose head is next, KIND_COUNT if there is none, or an error. In a tie, the durable reader
 * comes first, because it knows all instances of its writers. */
static int next_kind(struct readers *r)
{
	int next = KIND_COUNT;

	for (int kind = KIND_COUNT - 1; kind >= 0; kind--) {
		if (r->at[kind] && !r->has_head[kind]) {
			const int count = apus_take(r->at[kind], &r->heads[kind], 1, nullptr);

			if (count < 0)
				return count;
			r->has_head[kind] = count > 0;
		}
		if (r->has_head[kind] && (next == KIND_COUNT ||
					  comes_before(&r->heads[kind].info, &r->heads[next].info)))
			next = kind;
	}
	return next;
}

int readers_take(struct readers *r, struct apus_sample *sample_out, struct apus_reader **reader_out)
{
	for (;;) {
		const int kind = next_kind(r);

		if (kind < 0 || kind == KIND_COUNT)
			return kind < 0 ? kind : 0;
		r->has_head[kind] = false;
		*sample_out = r->heads[kind];
		*reader_out = r->at[kind];
		if (!r->watch || !is_copy(r, (unsigned)kind, &sample_out->info))
			return 1;
		apus_return(*reader_out, sample_out, 1);
	}
}
