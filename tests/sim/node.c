/* SPDX-License-Identifier: Apache-2.0 */
/* The application on a node: one participant, and a thread for each of its items. */
#include "tests/sim/checks/checks.h"
#include "tests/sim/security/keystore.h"

#include <apus/group.h>
#include <apus/raw.h>
#include <apus/request.h>
#include <apus/watch.h>

#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* The virtual time of a write or take beside its system calls, and of copying the sample. */
#define CALL_NS      200
#define BYTES_PER_NS 16
/* How often a waiting thread checks whether the run has ended. */
#define GLANCE_NS (world_is_real ? 20 * MS : SECOND)
#define FILTER    "tag BETWEEN %u AND %u"

struct actor {
	const struct item *item;
	struct record *record;
	struct apus_participant *participant;
	pthread_t thread;
	struct sample *sample;
	char topic[16];
	struct apus_publisher *publisher; /* of a writer of coherent sets */
	struct groups *groups;            /* with ordered access, or else NULL */
	struct apus_reader *reader;       /* while it is in those */
	struct apus_event_queue *queue;   /* that the reader delivers to, or NULL */
	int64_t lost;                     /* by the events of that queue */
};

/* A node's publisher and subscriber with ordered access. The thread of any reader takes the subscriber's
 * next sample, so the lock protects the actors and the records of all those readers. */
struct groups {
	struct apus_publisher *publisher;
	struct apus_subscriber *subscriber;
	pthread_mutex_t lock;
	struct actor *actors;
};

static void lock_groups(const struct actor *a)
{
	if (a->groups)
		pthread_mutex_lock(&a->groups->lock);
}

static void unlock_groups(const struct actor *a)
{
	if (a->groups)
		pthread_mutex_unlock(&a->groups->lock);
}

static void must(const struct item *item, int64_t result)
{
	if (result < 0)
		die("%s %d: %s", kind_names[item->kind], item->idx, apus_last_error((int)result));
}

static void pay_for_call(const struct item *item, int64_t bytes)
{
	if (world_is_real)
		return;
	record_of(node_of(item))->calls++;
	world_spend(CALL_NS + bytes / BYTES_PER_NS);
}

static void print_counter(const struct apus_stat *counter, void *user)
{
	const struct item *item = user;

	if (counter->value)
		printf("%s %d: %s %ju\n", kind_names[item->kind], item->idx, counter->name,
		       counter->value);
}

static void set_qos(const struct item *item, struct apus_qos *qos)
{
	qos->reliability = (uint8_t)item->reliable;
	qos->durability = (uint8_t)item->durable;
	qos->ownership = item->exclusive && !is_planted(OWNERSHIP);
	qos->history = item->depth ? APUS_KEEP_LAST : APUS_KEEP_ALL;
	qos->depth = (uint32_t)MAX(item->depth, 1);
	qos->max_samples = qos->max_samples_per_instance = (uint32_t)item->max_samples;
	if (item->liveliness != NEVER)
		qos->lease_ns = item->liveliness;
	if (item->deadline != NEVER && !is_planted(DEADLINES))
		qos->deadline_ns = item->deadline;
	if (item->lifespan != NEVER && item->kind == WRITER && !is_planted(LIFESPANS))
		qos->lifespan_ns = item->lifespan;
	if (item->coherent && !is_planted(COHERENCE)) {
		qos->access_scope = APUS_SCOPE_TOPIC;
		qos->coherent_access = true;
	}
	if (item->declared) {
		qos->max_sample_bytes = (uint32_t)MAX(item->large + 4, 64);
		qos->max_instances = (uint32_t)item->keys;
	}
}

static uint32_t worker_of(const struct actor *a)
{
	return (uint32_t)(a->item->ordered ? 0 : a->item->parent->idx) %
	       apus_participant_worker_count(a->participant);
}

/* Counts the peers that an endpoint waits for before the scene begins. */
static uint32_t first_peers(const struct item *item, enum kind kind)
{
	uint32_t count = 0;

	EACH_OF (item->parent, kind, peer)
		count += !peer->start && !item->start;
	return count;
}

static void keep_pace(const struct item *item, int64_t done)
{
	const int64_t due_ns = item->rate ? item->start + done * SECOND / item->rate : 0;

	/* A busy feed does not sleep between its samples. */
	if (due_ns - now() < 100 * US)
		world_spend(due_ns - now());
	else
		world_await(ENDING, MIN(due_ns, MIN(item->duration, item->leave)));
}

/* --- writers --- */

static int write_loaned(const struct item *item, struct apus_writer *writer, int64_t index)
{
	void *sample;
	int rc = apus_loan(writer, &sample);

	if (rc != 0)
		return rc;
	sample_fill(item, index, sample);
	rc = apus_write_loaned(writer, sample);
	if (rc != 0)
		apus_discard_loan(writer, sample);
	return rc;
}

static void end_instance(const struct actor *a, struct apus_writer *writer)
{
	int rc;

	do {
		pay_for_call(a->item, 0);
		rc = (a->sample->index % 2 ? apus_dispose : apus_unregister)(writer, a->sample);
	} while (rc == APUS_ETIMEDOUT);
	check(CALLS, rc == 0, a->item, "%s", apus_last_error(rc));
}

/* A reader cannot tell when a standard writer has matched it. It may take earlier samples that
 * were sent for other readers, and nobody owes it the rest of those. */
static void note_unmatched(const struct actor *a, int64_t index)
{
	struct apus_route route;

	EACH_OF (a->item->parent, READER, r) {
		struct pair *pair = pair_of(a->item, r);

		if (pair->unmatched_end != index || !(r->start || a->item->start) ||
		    !(node_of(a->item)->vendor || node_of(r)->vendor))
			continue;
		if (now() < r->start ||
		    apus_pair_route(a->participant, &a->record->guid, &record_of(r)->guid,
				    &route) != 0 ||
		    !route.matched)
			pair->unmatched_end++;
	}
}

static bool write_next(struct actor *a, struct apus_writer *writer, int64_t until_ns)
{
	const struct item *item = a->item;
	const int64_t index = a->record->written, begun_ns = monotonic_ns();
	int rc;

	note_unmatched(a, index);
	sample_fill(item, index, a->sample);
	a->record->begun_ns[index] = now();
	a->record->continues_set[index] = index > a->record->open_set;
	if (item->ordered)
		a->record->spans[index].begin = ++record_of(node_of(item))->ticks;
	a->record->begun = index + 1;
	do {
		pay_for_call(item, sample_bytes(item, index));
		rc = item->loan ? write_loaned(item, writer, index) : apus_write(writer, a->sample);
	} while (rc == APUS_ETIMEDOUT && now() < until_ns && ledger->phase < RESTING &&
		 (!item->depth || world_is_real));
	check(CALLS, rc == 0 || (rc == APUS_ETIMEDOUT && !item->depth), item, "%s",
	      apus_last_error(rc));
	if (item->ordered && rc == 0)
		a->record->spans[index].end = ++record_of(node_of(item))->ticks;
	a->record->begun = a->record->written = index + (rc == 0);
	a->record->continues_set[index] &= rc == 0;
	if (rc == 0 && item->deadline != NEVER)
		renew_deadline(item, a->sample->key, (struct range){begun_ns, monotonic_ns()});
	if (rc == 0 && sample_ends(item, index))
		end_instance(a, writer);
	return rc == 0;
}

/* Returns true if it has written all samples. */
static bool write_burst(struct actor *a, struct apus_writer *writer, int64_t count,
			int64_t until_ns)
{
	if (a->publisher) {
		a->record->open_set = a->record->written;
		must(a->item, apus_publisher_begin_coherent(a->publisher));
	}
	while (write_next(a, writer, until_ns) && --count > 0 && now() < until_ns)
		;
	if (a->publisher) {
		a->record->open_set = NEVER;
		must(a->item, apus_publisher_end_coherent(a->publisher));
	}
	return count == 0;
}

static void write_feed(struct actor *a, struct apus_writer *writer)
{
	const struct item *item = a->item;
	const int64_t until_ns = MIN(item->duration, item->leave);

	for (int64_t i = 0; i < item->count && now() < until_ns; i += item->burst) {
		int64_t left_ns;

		keep_pace(item, i);
		if (!write_burst(a, writer, MIN(item->burst, item->count - i), until_ns))
			return;
		left_ns = item->wait && i + item->burst <= item->count ? until_ns - now() : 0;
		if (left_ns > 0 && apus_writer_wait_acked(writer, left_ns) == 0)
			a->record->acknowledged = a->record->written;
	}
}

static void write_probes(struct actor *a, struct apus_writer *writer)
{
	int64_t pause_ns = MS;

	a->record->first_probe = a->record->written;
	for (int i = 0; i < PROBES_MAX && ledger->phase == PROBING && !is_probed(a->item, false);
	     i++) {
		write_next(a, writer, NEVER);
		world_await(RESTING, now() + pause_ns +
					     (int64_t)(mix((uint64_t)now()) % (uint64_t)pause_ns));
		pause_ns = MIN(pause_ns + pause_ns / (world_is_real ? 16 : 1), 200 * MS);
	}
}

/* A real run would also pass over loopback UDP, and prove nothing about shared memory. */
static void check_routes(const struct actor *a)
{
	const struct item *item = a->item;
	struct apus_route route;

	EACH_OF (item->parent, READER, r)
		if (r->node != item->node && survives(r) && pair_of(item, r)->received &&
		    apus_pair_route(a->participant, &a->record->guid, &record_of(r)->guid,
				    &route) == 0 &&
		    route.matched)
			check(MATCHES, route.data_reason == APUS_ROUTE_SHM, r,
			      "not in shared memory: %s", apus_shm_reason_text(route.shm_reason));
}

/* One of the endpoints is NULL. */
static void read_deadlines(const struct item *item, struct apus_writer *writer,
			   struct apus_reader *reader)
{
	const int64_t begun_ns = monotonic_ns();
	struct apus_deadline_status status;

	if (item->deadline == NEVER)
		return;
	must(item, writer ? apus_writer_deadline_status(writer, NULL, &status)
			  : apus_reader_deadline_status(reader, NULL, &status));
	check_deadlines(item, (int64_t)status.total, (struct range){begun_ns, monotonic_ns()});
}

static void run_writer(struct actor *a)
{
	const struct item *item = a->item;
	struct apus_qos qos;
	struct apus_writer_options endpoint = {.size = sizeof(endpoint),
					       .topic = a->topic,
					       .type = sample_type(item->parent),
					       .qos = &qos,
					       .worker_idx = worker_of(a),
					       .loans = (uint32_t)item->loan};
	struct apus_writer *writer;

	apus_qos_writer_default(&qos);
	set_qos(item, &qos);
	qos.strength = (int32_t)item->strength;
	qos.transport_priority = (int32_t)item->priority;
	qos.batch_bytes = (uint32_t)item->batch;
	qos.batch_delay_ns = item->batch_delay;
	if (item->ordered) {
		endpoint.publisher = a->groups->publisher;
	} else if (item->coherent) {
		const struct apus_group_options group = {APUS_SCOPE_TOPIC, true,
							 .worker_idx = endpoint.worker_idx};

		must(item, apus_publisher_create(a->participant, &group, &a->publisher));
		endpoint.publisher = a->publisher;
	}
	must(item, apus_writer_new(a->participant, &endpoint, &writer));
	a->record->guid = apus_writer_guid(writer);
	if (item->limit)
		must(item, apus_writer_set_rate_limit(writer, (uint64_t)item->limit));
	while (a->record->written < item->preload && write_next(a, writer, -1))
		;
	if (!item->start)
		must(item,
		     apus_writer_wait_matched(writer, first_peers(item, READER), APUS_INFINITE_NS));
	a->record->state = READY;
	world_await(RUNNING, NEVER);
	write_feed(a, writer);
	a->record->state = FINISHED;
	world_await(PROBING, item->leave);
	if (survives(item)) {
		write_probes(a, writer);
		if (world_is_real)
			check_routes(a);
		a->record->state = PROBED;
	}
	world_await(ENDING, item->leave);
	read_deadlines(item, writer, NULL);
	if (options.counters)
		apus_visit_writer_stats(writer, print_counter, (void *)item);
	apus_writer_destroy(writer);
}

/* --- readers --- */

static const char *filter_text(const struct actor *a, char text_out[64])
{
	const struct tags tags = filter_tags(a->item, a->record->filter_changes);

	snprintf(text_out, 64, FILTER, tags.first, tags.last);
	return tags.last - tags.first + 1 < TAGS && !is_planted(FILTERS) ? text_out : NULL;
}

/* The caller frees `keys`, which holds their text too. */
static struct apus_watch_list watch_list(const struct item *item)
{
	const char **keys =
		allocate((size_t)(item->keys + 1) * (sizeof(*keys) + sizeof("1000000")));
	char *text = (char *)(keys + item->keys);
	uint32_t count = 0;

	for (uint32_t key = 0; key < item->keys; key++) {
		if (!is_watched(item, key) && !is_planted(FILTERS))
			continue;
		keys[count++] = text;
		text += sprintf(text, "%u", key) + 1;
	}
	return (struct apus_watch_list){keys, count};
}

static void change_filter(struct actor *a, struct apus_reader *reader)
{
	const struct item *item = a->item;
	struct apus_filter_error error;
	char filter[64];

	a->record->filter_changes++;
	EACH_OF (item->parent, WRITER, w) {
		pair_of(w, item)->filter_index = NEVER;
		for (uint32_t key = 0; key < item->keys; key++)
			if (fetches_values(item) && !is_watched(item, key))
				pair_of(w, item)->next_by_key[key] = 0;
	}
	if (item->watch) {
		const struct apus_watch_list list = watch_list(item);

		must(item, apus_reader_set_watch_list(reader, list.keys, list.key_count));
		free((void *)list.keys);
	} else {
		must(item, apus_reader_set_filter(reader, filter_text(a, filter), NULL, 0, &error));
	}
}

/* apus_reader_wait_filter() speaks only for Apus writers that are matched and alive. */
static void confirm_filter(const struct item *item, struct apus_reader *reader)
{
	EACH_OF (item->parent, WRITER, w) {
		struct pair *pair = pair_of(w, item);

		if (pair->filter_index == NEVER && pair->resumed_count && !node_of(w)->vendor &&
		    !node_of(item)->vendor &&
		    now() - record_of(w)->begun_ns[pair->next_index - 1] < w->liveliness / 2 &&
		    apus_reader_wait_filter(reader, 0) == 0 && pair->resumed_count)
			pair->filter_index = record_of(w)->begun;
	}
}

/* Passes a sample to the checks, unless a planted fault damages, repeats or drops it. */
static void deliver(struct actor *a, const struct apus_sample_info *info)
{
	if (is_planted(CRASHES))
		abort();
	a->sample->tag ^= is_planted(CONTENT);
	if (is_planted(ORDER))
		check_sample(a->item, a->sample, info);
	if (!is_planted(CURRENT) && !is_planted(PROBES) &&
	    !((is_planted(HOLES) || is_planted(BEST_EFFORT)) && a->sample->index % 2))
		check_sample(a->item, a->sample, info);
}

static int64_t wall_ns(void)
{
	struct timespec time;

	clock_gettime(CLOCK_REALTIME, &time);
	return time.tv_sec * SECOND + time.tv_nsec;
}

/* Returns the result of the take. *is_valid_out says whether the sample had data. */
static int take(struct actor *a, bool *is_valid_out)
{
	struct apus_sample_info info;
	const int64_t expired_ns = a->item->lifespan == NEVER || world_is_real
					   ? INT64_MIN
					   : wall_ns() - a->item->lifespan - CLOCK_SLACK_NS;
	const int rc = apus_take_next(a->reader, a->sample, &info, NULL);

	check(CALLS, rc >= 0, a->item, "%s", apus_last_error(rc));
	pay_for_call(a->item, rc > 0 ? a->item->size : 0);
	if (rc > 0 && check(CONTENT, a->sample->key <= a->item->keys, a->item, "a key is wrong"))
		a->record->is_alive[a->sample->key] = info.instance_state == APUS_STATE_ALIVE;
	*is_valid_out = rc > 0 && info.valid_data;
	if (*is_valid_out) {
		check(LIFESPANS, info.source_time_ns >= expired_ns, a->item,
		      "sample %u has expired", a->sample->index);
		deliver(a, &info);
	}
	return rc;
}

/* The actor whose reader has the subscriber's next sample, or NULL. */
static struct actor *next_in_order(const struct actor *a)
{
	struct actor *owner = a->groups->actors;
	struct apus_reader *first;

	pay_for_call(a->item, 0);
	if (apus_subscriber_readers(a->groups->subscriber, NULL, &first, 1) <= 0)
		return NULL;
	while (owner->reader != first)
		owner++;
	return owner;
}

static void note_room(const struct actor *a)
{
	struct apus_rejected_status rejected;

	if (apus_reader_rejected_status(a->reader, NULL, &rejected) >= 0)
		a->record->lacked_room = rejected.total > 0;
}

static void take_or_wait(struct actor *a, int64_t until_ns)
{
	struct apus_lost_status lost;
	const int64_t left_ns = until_ns - now();
	/* Passing the lock to another thread costs a wake-up, which would limit the rate. */
	int left = a->groups ? 256 : 1;
	bool is_valid = false, is_empty;
	struct actor *owner;

	lock_groups(a);
	do {
		if (a->groups)
			must(a->item, apus_subscriber_begin_access(a->groups->subscriber));
		owner = a->groups && !is_planted(GROUP_ORDER) ? next_in_order(a) : a;
		is_empty = !owner || (take(owner, &is_valid) == 0 && owner == a);
		if (a->groups)
			must(a->item, apus_subscriber_end_access(a->groups->subscriber));
	} while (--left && !is_empty && !owner->item->take);
	if (is_empty && ledger->phase >= PROBING &&
	    apus_reader_lost_status(a->reader, NULL, &lost) >= 0)
		a->record->lost = (int64_t)lost.total + is_planted(LOSS_COUNTS);
	if (!a->item->reliable)
		note_room(a);
	if (is_empty && ledger->phase == RESTING)
		read_deadlines(a->item, NULL, a->reader);
	unlock_groups(a);
	if (is_empty)
		apus_reader_wait(a->reader, MAX(MIN(left_ns, GLANCE_NS), 0));
	else if (is_valid && owner->item->take > MS)
		world_await(PROBING, MIN(now() + owner->item->take, a->item->leave));
	else if (is_valid)
		world_spend(owner->item->take);
}

/* A queue replaces no sample, and a new filter or a lifespan removes none from it. The checks expect those of takes. */
static bool uses_queue(const struct actor *a)
{
	return options.has_queues && !a->groups && !a->item->depth && a->item->refilter == NEVER;
}

static void follow_event(struct actor *a, const struct apus_event *e)
{
	const struct apus_sample_info info = {e->writer, e->seq, e->source_time_ns,
					      e->reception_time_ns};
	const bool is_end = e->kind == APUS_EVENT_DISPOSED || e->kind == APUS_EVENT_UNREGISTERED;
	const struct sample *sample = is_end ? e->key : e->value;

	a->lost += e->kind == APUS_EVENT_LOST ? (int64_t)e->lost_count : 0;
	if (!sample || !check(CONTENT, sample->key <= a->item->keys, a->item, "a key is wrong"))
		return;
	a->record->is_alive[sample->key] = !is_end;
	if (is_end)
		return;
	pay_for_call(a->item, a->item->size);
	memcpy(a->sample, sample, sample_type(a->item->parent)->size_bytes);
	deliver(a, &info);
	if (a->item->take > MS)
		world_await(PROBING, MIN(now() + a->item->take, a->item->leave));
	else
		world_spend(a->item->take);
}

static void take_events_or_wait(struct actor *a, int64_t until_ns)
{
	const struct apus_event *events;
	const int count = apus_event_queue_take(a->queue, &events);

	check(CALLS, count >= 0, a->item, "%s", apus_last_error(count));
	pay_for_call(a->item, 0);
	for (int i = 0; i < count; i++)
		follow_event(a, &events[i]);
	if (!a->item->reliable)
		note_room(a);
	if (count > 0)
		return;
	a->record->lost = a->lost + is_planted(LOSS_COUNTS);
	if (ledger->phase == RESTING)
		read_deadlines(a->item, NULL, a->reader);
	apus_event_queue_wait(a->queue, MAX(MIN(until_ns - now(), GLANCE_NS), 0));
}

static void run_reader(struct actor *a)
{
	const struct item *item = a->item;
	int64_t change_ns = item->start + item->refilter;
	const struct apus_watch_list list = watch_list(item);
	struct apus_qos qos;
	struct apus_reader_options endpoint = {sizeof(endpoint), a->topic,
					       sample_type(item->parent), .qos = &qos,
					       .worker_idx = worker_of(a)};
	struct apus_reader *reader;
	char filter[64];

	apus_qos_reader_default(&qos);
	set_qos(item, &qos);
	endpoint.filter_expression = filter_text(a, filter);
	endpoint.last_value = item->last_value;
	endpoint.watch = item->watch ? &list : NULL;
	endpoint.subscriber = a->groups ? a->groups->subscriber : NULL;
	lock_groups(a);
	must(item, apus_reader_new(a->participant, &endpoint, &reader));
	free((void *)list.keys);
	a->record->guid = apus_reader_guid(reader);
	a->reader = reader;
	if (uses_queue(a)) {
		must(item, apus_event_queue_create(a->participant, &a->queue));
		must(item, apus_event_queue_add(a->queue, reader, NULL));
	}
	unlock_groups(a);
	must(item, apus_reader_wait_matched(reader, first_peers(item, WRITER), APUS_INFINITE_NS));
	a->record->state = PROBED;
	world_await(RUNNING, NEVER);
	while (ledger->phase < ENDING && now() < item->leave) {
		lock_groups(a);
		if (now() >= change_ns) {
			change_filter(a, reader);
			change_ns = ledger->phase == RUNNING && now() < item->duration
					    ? now() + item->refilter
					    : NEVER;
		}
		if (a->record->filter_changes)
			confirm_filter(item, reader);
		unlock_groups(a);
		(a->queue ? take_events_or_wait : take_or_wait)(a, MIN(change_ns, item->leave));
	}
	if (options.counters)
		apus_visit_reader_stats(reader, print_counter, (void *)item);
	lock_groups(a);
	apus_event_queue_destroy(a->queue);
	apus_reader_destroy(reader);
	a->reader = NULL;
	unlock_groups(a);
}

/* --- services, which send each request back --- */

static void run_service(struct actor *a)
{
	const struct apus_writer_options out = {sizeof(out), .type = sample_type(a->item)};
	const struct apus_reader_options in = {sizeof(in), .type = out.type};
	struct apus_replier *replier;
	struct apus_request_id id;

	must(a->item, apus_replier_new(a->participant, a->topic, &in, &out, &replier));
	a->record->guid = apus_writer_guid(apus_replier_writer(replier));
	a->record->state = PROBED;
	while (ledger->phase < ENDING) {
		pay_for_call(a->item, a->item->size);
		if (apus_replier_receive(replier, a->sample, &id, GLANCE_NS) == 0)
			a->record->written +=
				apus_replier_send(replier, &id, a->sample, patience_ns() / 2) == 0;
	}
	apus_replier_destroy(replier);
}

static void call(struct actor *a, struct apus_requester *requester, struct sample *reply)
{
	const struct item *item = a->item;
	const int64_t index = a->record->begun++, begun_ns = now();
	int rc;

	sample_fill(item, index, a->sample);
	pay_for_call(item, item->size);
	/* An outage may lose a call, and the patience of a slow scene would have it wait for days. */
	rc = apus_requester_call(requester, a->sample, reply,
				 survives(item->parent) ? MIN(2 * patience_ns(), 600 * SECOND)
							: GLANCE_NS);
	check_call(item, begun_ns, rc);
	check(CONTENT, rc != 0 || (reply->index == index && sample_is_intact(item, reply)), item,
	      "call %jd got a wrong reply", index);
	a->record->written += rc == 0;
}

static void run_client(struct actor *a)
{
	const struct item *item = a->item;
	const struct apus_writer_options out = {sizeof(out), .type = sample_type(item->parent)};
	const struct apus_reader_options in = {sizeof(in), .type = out.type};
	struct sample *reply = sample_create(item);
	struct apus_requester *requester;

	must(item, apus_requester_new(a->participant, a->topic, &out, &in, 0, &requester));
	while (apus_requester_wait_replier(requester, GLANCE_NS) != 0 && now() < item->duration)
		;
	a->record->state = READY;
	world_await(RUNNING, NEVER);
	for (int64_t i = 0; i < item->count && now() < item->duration; i++) {
		keep_pace(item, i);
		call(a, requester, reply);
	}
	a->record->state = PROBED;
	world_await(ENDING, NEVER);
	apus_requester_destroy(requester);
	free(reply);
}

/* --- the process --- */

static void (*const roles[KINDS])(struct actor *) = {[WRITER] = run_writer,
						     [READER] = run_reader,
						     [SERVICE] = run_service,
						     [CLIENT] = run_client};

static void *actor_main(void *argument)
{
	struct actor *a = argument;
	const struct item *topic = a->item->kind == SERVICE ? a->item : a->item->parent;

	snprintf(a->topic, sizeof(a->topic), "%s%d", kind_names[topic->kind], topic->idx);
	a->sample = sample_create(a->item);
	if (a->item->start)
		world_await(ENDING, a->item->start);
	roles[a->item->kind](a);
	free(a->sample);
	a->record->state = GONE;
	return NULL;
}

static struct apus_participant *create_participant(const struct item *node)
{
	struct apus_config *config = apus_config_create();
	struct apus_participant *participant;
	char why[512], name[64];

	for (int i = 0; i < node->settings.count; i++) {
		const char *word = node->settings.word[i], *equals = strchr(word, '=');

		snprintf(name, sizeof(name), "%.*s", (int)(equals - word), word);
		if (apus_config_set(config, name, equals + 1, why, sizeof(why)) != 0)
			die("%s", why);
	}
	apus_config_set(config, "stats.socket", "off", NULL, 0);
	apus_config_set(config, "security.enclave",
			scene.all.secure ? keystore_enclave(node->enclave) : "none", NULL, 0);
	world_configure(node, config);
	if (apus_participant_create(config, &participant, why, sizeof(why)) != 0)
		die("node %d: %s", node->idx, why);
	apus_config_destroy(config);
	return participant;
}

/* Runs the workers of `worker.mode = driven` in an event loop, until the actor has ended. */
static void drive(const struct actor *a)
{
	const uint32_t count = apus_participant_worker_count(a->participant);
	struct pollfd fds[64];

	for (uint32_t i = 0; i < count; i++)
		fds[i] = (struct pollfd){apus_worker_fd(a->participant, i), POLLIN};
	while (fds[0].fd >= 0 && a->record->state != GONE) {
		bool is_idle = true;

		for (uint32_t i = 0; i < count; i++)
			is_idle &= apus_worker_poll(a->participant, i) == 0;
		if (is_idle)
			poll(fds, count, (int)(GLANCE_NS / MS));
		else
			world_spend(US);
	}
}

static void check_counter(const struct apus_stat *counter, void *node)
{
	check(SECRECY, !counter->value || strcmp(counter->name, "security.tx_dropped") != 0, node,
	      "it could not protect %ju submessages", counter->value);
}

static struct groups *open_groups(struct groups *g, const struct actor *a)
{
	const struct apus_group_options ordered = {APUS_SCOPE_GROUP, .ordered_access = true};

	if (a->item->coherent)
		die("a topic cannot be both ordered and coherent");
	if (!g->publisher) {
		must(a->item, apus_publisher_create(a->participant, &ordered, &g->publisher));
		must(a->item, apus_subscriber_create(a->participant, &ordered, &g->subscriber));
	}
	return g;
}

void *node_main(void *argument)
{
	const struct item *node = argument;
	struct apus_participant *participant = create_participant(node);
	struct groups groups = {.lock = PTHREAD_MUTEX_INITIALIZER};
	struct actor *actors, *end;
	size_t count = 1;

	EACH_ITEM (item)
		count += item->node == node->idx;
	groups.actors = end = actors = allocate(count * sizeof(*actors));
	EACH_ITEM (item) {
		if (!roles[item->kind] || item->node != node->idx)
			continue;
		*end = (struct actor){item, record_of(item), participant};
		if (item->ordered && item->kind <= READER)
			end->groups = open_groups(&groups, end);
		if (pthread_create(&end->thread, NULL, actor_main, end) != 0)
			die("cannot start a thread");
		end++;
	}
	record_of(node)->state = PROBED;
	for (struct actor *a = actors; a < end; a++) {
		drive(a);
		pthread_join(a->thread, NULL);
	}
	/* A node whose endpoints have all left leaves too. One without any stands by. */
	if (end == actors)
		world_await(ENDING, NEVER);
	if (options.counters)
		apus_visit_stats(participant, print_counter, argument);
	if (scene.all.secure)
		apus_visit_stats(participant, check_counter, argument);
	apus_participant_destroy(participant);
	free(actors);
	record_of(node)->state = GONE;
	return NULL;
}
