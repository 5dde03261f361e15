/* SPDX-License-Identifier: Apache-2.0 */
/* The processes of the model; see model.h. */
#include "tests/sim/failover/model.h"

#include "store/store.h"

#include <stdio.h>

#ifdef APUS_HAVE_IDL
#include "order.h"
#else
#define first_Order_type  apus_shape_type
#define second_Order_type apus_shape_type
#endif

/* The built-in type has no TypeObject, which is another path through the store. */
static const struct apus_type *type_of(int release)
{
	if (!model.changes_type)
		return &apus_shape_type;
	return release % 2 ? &second_Order_type : &first_Order_type;
}

static void must(const struct actor *a, int64_t rc)
{
	if (rc < 0)
		fail(a, "%s", apus_last_error((int)rc));
}

static struct apus_participant *join(const struct actor *a, const char *store_tag)
{
	static const char *const settings[][2] = {
		{"transport", "socket"},      {"shm", "off"},
		{"stats.socket", "off"},      {"lease", "3s"},
		{"announce.period", "700ms"}, {"writer.linger", "0ns"}};
	struct apus_config *config = apus_config_create();
	struct apus_participant *p = NULL;

	for (size_t i = 0; i < sizeof(settings) / sizeof(settings[0]); i++)
		must(a, apus_config_set(config, settings[i][0], settings[i][1], NULL, 0));
	if (store_tag) {
		apus_config_set(config, "participant.name", APUS_STORE_NAME, NULL, 0);
		apus_config_set(config, "participant.user_data", store_tag, NULL, 0);
	}
	must(a, apus_participant_create(config, &p, NULL, 0));
	apus_config_destroy(config);
	return p;
}

static void complete_qos(struct apus_qos *qos)
{
	qos->reliability = APUS_RELIABLE;
	qos->durability = APUS_PERSISTENT;
	qos->history = model.keeps_last ? APUS_KEEP_LAST : APUS_KEEP_ALL;
	qos->ownership = model.is_exclusive ? APUS_EXCLUSIVE : APUS_SHARED;
}

static void await_tap(struct tap *tap, int64_t until_ns)
{
	const int64_t ns = MAX(MIN(until_ns - sim_now, SECOND - 1), 0);

	ppoll(&(struct pollfd){tap_fd(tap), POLLIN}, 1, &(struct timespec){0, ns}, NULL);
}

/* ---- stores ---- */

static void *run_store(void *actor)
{
	struct actor *a = actor;
	struct store *store = allocate(sizeof(*store));
	char tag[STORE_TAG_BYTES];

	store->catalog = allocate(sizeof(*store->catalog));
	if (!database_open(&store->database, a->path, store->catalog))
		fail(a, "cannot open %s", a->path);
	a->store = store;
	store->database.retention =
		(struct retention){model.max_age_ns, 86400 * SECOND, .keeps_disposes = true};
	database_skip_syncs(&store->database);
	store_file_tag(store, tag);
	store->participant = join(a, tag);
	must(a, -store_start(store, 0, false));
	while (!store->database.failed) {
		const int64_t due_ns = store_poll(store);

		if (model.is_confirmed)
			ledger_commit(a);
		await_tap(store->tap, due_ns);
		sim_spend(draw(2 * MS)); /* a sync */
	}
	fail(a, "has failed");
}

/* ---- gateways ---- */

/* A writer of a stream goes on from the stores' number, replays its day, or joins at the present order. */
static int first_order(const struct actor *a, struct apus_writer *w, int base)
{
	const int64_t how = a->starts == 1 && now() < OPENING_NS ? 0 : draw(4);
	int64_t stored;
	int confirmed = base + model.day_orders;

	if (!model.is_stream || how == 1)
		return model.written + 1;
	if (how == 0)
		return base + 1;
	while (confirmed && !model.confirmed_ns[confirmed])
		confirmed--;
	/* One more store must answer where one may have lost its disk. */
	stored = apus_writer_stored_number(
		w, (uint32_t)MIN(model.stores - model.quorum + 2, model.stores), 60 * SECOND);
	must(a, stored);
	stored += base;
	if ((stored < confirmed && !(model.has_damage && model.quorum == 1)) ||
	    stored > model.written)
		fail(a, "is told %jd, with %d confirmed and %d written", stored, confirmed,
		     model.written);
	return (int)stored + 1;
}

static void write_order(const struct actor *a, struct apus_writer *w, int order)
{
	const struct apus_shape sample = {{(char)('A' + key_of(order))}, order, order % 3};
	const int64_t behind_ns = a->lag_ns ? 60 * SECOND * a->starts : 0;
	const uint8_t end = order % 2 ? APUS_DISPOSE : APUS_DISPOSE_UNREGISTER;
	const struct apus_write_options options = {
		.has_source_time = true,
		.source_time_ns =
			(sim_now + WALL_OFFSET_NS - behind_ns) / 1000 * 1000 + 10L * order + 5,
		.kind = is_dispose(order) ? end : APUS_ALIVE};
	int64_t rc;

	model.has_wrong_clock |= behind_ns != 0;
	ledger_write(a, order);
	while ((rc = apus_write_with(w, &sample, &options)) == APUS_ETIMEDOUT)
		continue;
	must(a, rc);
	trace(a, "%s %d of key %d", options.kind ? "disposes" : "writes", order, key_of(order));
}

static bool confirm(const struct actor *a, struct apus_writer *w, int first, int last,
		    int64_t timeout_ns)
{
	const int rc = apus_writer_wait_stored(w, timeout_ns);

	if (rc == 0)
		ledger_confirm(first, last);
	else if (rc != APUS_ETIMEDOUT && rc != APUS_ELOST && rc != APUS_ENOENT)
		must(a, rc);
	return rc == 0;
}

/* `offset` turns the writer's numbers into orders. A KEEP_LAST writer may replace an order before a store has it. */
static void follow_commit_point(const struct actor *a, struct apus_writer *w, int first, int offset)
{
	const int64_t point = apus_writer_commit_point(w);

	if (point == APUS_ELOST || point == 0 || model.keeps_last)
		return;
	must(a, point);
	if (point + offset < first)
		return;
	ledger_check_stored(a, (int)point + offset, model.quorum);
	ledger_confirm(first, (int)point + offset);
}

/* Each day has a writer of its own. Releases of the type and the QoS come, and are rolled back. */
static struct apus_writer *open_day(const struct actor *a, struct apus_participant *p, int day)
{
	char name[16];
	struct apus_qos qos;
	const struct apus_writer_options options = {sizeof(options),
						    "Orders",
						    type_of(day),
						    "ShapeType",
						    &qos,
						    .stores = (uint32_t)model.quorum,
						    .waits_for_stores_only =
							    model.waits_for_stores_only,
						    .stream = model.is_stream ? name : NULL};
	struct apus_writer *w;

	snprintf(name, sizeof(name), "day%d", day);
	apus_qos_writer_default(&qos);
	complete_qos(&qos);
	qos.strength = model.is_exclusive ? ACTORS_MAX - a->idx : 0;
	qos.max_samples = qos.max_samples_per_instance =
		model.history ? (uint32_t)(model.history + model.keys - 2) : 0;
	qos.max_blocking_ns = SECOND;
	qos.autodispose = false;
	if (model.changes_qos && day % 3 == 1)
		qos.deadline_ns = 3600 * SECOND;
	must(a, apus_writer_new(p, &options, &w));
	return w;
}

static void write_day(const struct actor *a, struct apus_writer *w, int first, int last)
{
	if (model.is_stream)
		must(a, apus_writer_set_next_number(w, first - (last - model.day_orders)));
	for (int order = first; order <= last; order++) {
		/* Orders come in bursts of three. */
		pause_for(OPENING_NS + (order - 1) / 3 * ORDER_NS * 3 + a->lag_ns - now());
		write_order(a, w, order);
		if (model.is_confirmed)
			follow_commit_point(a, w, first,
					    model.is_stream ? last - model.day_orders : first - 1);
		if (order % 3 == 0)
			confirm(a, w, first, order, 20 * MS);
	}
	while (!confirm(a, w, first, last, SECOND))
		pause_for(100 * MS);
}

static void *run_gateway(void *actor)
{
	struct actor *a = actor;
	struct apus_participant *p = join(a, NULL);
	struct apus_writer *w = NULL;

	for (int day = day_of(MAX(model.written, 1)); day <= day_of(ORDERS); day++) {
		const int base = day * model.day_orders;
		const bool has_started = w != NULL;

		apus_writer_destroy(w);
		w = open_day(a, p, day);
		write_day(a, w, has_started ? base + 1 : first_order(a, w, base),
			  base + model.day_orders);
	}
	a->is_done = true;
	return NULL;
}

/* ---- readers ---- */

static void note_late(const struct apus_stat *stat, void *actor)
{
	if (strcmp(stat->name, "reader.stored_late") == 0 && stat->value)
		((struct actor *)actor)->has_reported_late = true;
}

static void note_doubts(const struct apus_stat *stat, void *actor)
{
	if (strcmp(stat->name, "reader.stored_doubts") == 0 && stat->value)
		((struct actor *)actor)->has_doubts = true;
}

/* How many stores must confirm what a reader gets. The audit leaves only one. */
static int confirming_stores(const struct actor *a)
{
	if (!model.is_confirmed || a->role != RESUMER)
		return 0;
	return model.audits ? 1 : model.quorum;
}

/* The order and the position behind it are saved in one step, which no kill can split. */
static void take_all(struct actor *a, struct apus_reader *r)
{
	char position[sizeof(a->position)] = "";
	struct apus_sample_info info;
	struct apus_lost_status lost;
	struct apus_shape sample;

	for (bool has_more = true; has_more;) {
		has_more = apus_take_next(r, &sample, &info, NULL) == 1;
		if (a->role == RESUMER && has_more)
			must(a, apus_reader_position(r, position, sizeof(position)));
		must(a, apus_reader_lost_status(r, NULL, &lost));
		a->has_reported |= lost.total > 0;
		if (!a->has_doubts && (model.has_wrong_clock || model.has_late_day))
			apus_visit_reader_stats(r, note_doubts, a);
		if (!has_more)
			continue;
		if (info.instance_state == APUS_STATE_DISPOSED) {
			a->values[*sample.color - 'A'] = 0;
			trace(a, "sees the end of key %d", *sample.color - 'A');
		} else if (info.valid_data) {
			/* The runs of one day can be swapped too. */
			if (sample.x < a->values[*sample.color - 'A'])
				apus_visit_reader_stats(r, note_late, a);
			a->values[*sample.color - 'A'] = sample.x;
		}
		memcpy(a->position, position, sizeof(position));
		if (info.valid_data && confirming_stores(a))
			ledger_check_stored(a, sample.x, confirming_stores(a));
		if (info.valid_data)
			ledger_deliver(a, sample.x);
		if ((a->has_swapped || model.keeps_last) && !a->has_reported_late)
			apus_visit_reader_stats(r, note_late, a);
	}
	if ((a->has_swapped || model.keeps_last) && !a->has_reported_late)
		apus_visit_reader_stats(r, note_late, a);
	a->has_aged_out = a->role == RESUMER && apus_reader_resume_state(r) == APUS_ELOST;
}

static void *run_reader(void *actor)
{
	struct actor *a = actor;
	const struct apus_start start = {a->position};
	struct apus_qos qos;
	const struct apus_reader_options options = {
		sizeof(options),
		"Orders",
		type_of(a->idx),
		"ShapeType",
		.qos = &qos,
		.filter_expression = model.is_filtered && a->role != VIEWER ? "y <> 1" : NULL,
		.last_value = a->role == VIEWER,
		.resume = a->role == RESUMER ? &start : NULL,
		.confirmed_only = confirming_stores(a) > 0,
		.stores = (uint32_t)confirming_stores(a)};
	const bool is_slow = draw(4) == 0;
	struct apus_reader *r;

	apus_qos_reader_default(&qos);
	complete_qos(&qos);
	if (a->role == LISTENER && a->starts == 1 && draw(2) && model.is_stream)
		qos.durability = APUS_VOLATILE;
	a->is_volatile = qos.durability == APUS_VOLATILE;
	qos.history = a->role == VIEWER ? APUS_KEEP_LAST : APUS_KEEP_ALL;
	if (a->role != VIEWER)
		qos.max_samples = qos.max_samples_per_instance = is_slow ? 4 : 0;
	must(a, apus_reader_new(join(a, NULL), &options, &r));
	for (;;) {
		apus_reader_wait(r, SECOND);
		pause_for(is_slow ? draw(500 * MS) : 0);
		take_all(a, r);
	}
	return NULL;
}

static bool follows_all(void *actor, const struct apus_graph_event *event)
{
	return true;
}

static void on_source(void *actor, struct source *source)
{
}

static void record(void *actor, struct source *source, const struct apus_raw_sample *sample)
{
	if (!sample->key_only)
		ledger_deliver(actor, order_at(sample->source_time_ns));
}

static void *run_recorder(void *actor)
{
	struct actor *a = actor;
	const struct tap_options options = {allocate(sizeof(struct catalog)),
					    .max_durability = APUS_TRANSIENT_LOCAL,
					    .type_wait_ns = 3 * SECOND, .may_delay = true};
	const struct tap_handler handler = {follows_all, NULL, record, NULL, on_source, a};
	struct tap *tap;

	must(a, -tap_create(join(a, NULL), &options, &handler, &tap));
	for (;;) {
		tap_poll(tap);
		a->has_reported |= tap_losses(tap, NULL).reader.lost > 0;
		/* A raw reader logs a doubt, but shows no counter. */
		a->has_doubts = model.has_wrong_clock;
		await_tap(tap, NEVER);
	}
	return NULL;
}

/* ---- life ---- */

void actor_start(struct actor *a)
{
	static void *(*const mains[])(void *) = {run_store,  run_gateway,  run_reader,
						 run_reader, run_recorder, run_reader};
	static int process_count;

	trace(a, "starts");
	if (a->role > RESUMER)
		ledger_forget(a);
	a->starts++;
	a->is_done = false;
	a->process = allocate(sizeof(*a->process));
	*a->process = (struct process){process_count++, a->idx};
	sim_spawn(a->process, mains[a->role], a);
}

/* Closing the file rolls an open transaction back, as the next start after a kill would. */
void actor_kill(struct actor *a)
{
	trace(a, "is killed");
	a->process->is_dead = a->process->is_frozen = true;
	a->process = NULL;
	pause_for(MS);
	if (a->store)
		database_close(&a->store->database);
	a->store = NULL;
}
