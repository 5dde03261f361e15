/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `apus sub` on many topics, or without a type; see overview.h.
 *
 * The library's threads only count a sample, or copy it into the backlog. The main thread prints, so a
 * slow terminal never stops discovery.
 */
#include "tools/apus/overview.h"

#include <inttypes.h>
#include <search.h>
#include <unistd.h>

#include "toolkit/capture/tap.h"
#include "toolkit/common/display.h"
#include "toolkit/common/ros.h"
#include "toolkit/common/terminal.h"
#include "toolkit/common/topics.h"
#include "toolkit/common/words.h"
#include "tools/apus/meter.h"
#include "tools/apus/printer.h"
#include "tools/record/backlog.h"

#define BACKLOG_BYTES ((size_t)64 << 20)
#define TYPE_WAIT_NS  INT64_C(3000000000)
#define POLL_NS       INT64_C(250000000)
/* Lines between two checks of the clock and the signals. */
#define BURST 64
/* Longer names push their line out. */
#define NAME_COLUMN_MAX 48

/* A topic. */
struct row {
	char *topic;        /* on the wire */
	struct row *next;   /* by name; the main thread's */
	struct meter meter; /* under the tap's lock */
	bool is_listed, has_warned;
};

struct overview {
	const struct overview_options *options;
	struct session session;
	struct catalog catalog;
	struct tap_options tap_options;
	struct tap_handler handler;
	struct tap *tap;
	struct backlog backlog;
	/* Under the tap's lock. */
	struct topics topics;
	void *by_topic; /* a tsearch() tree of the rows */
	uint64_t received;
	bool is_awake; /* the main thread will read the backlog again */
	/* The main thread's. */
	struct row *rows;
	int name_width;
	const struct backlog_entry *next; /* waits for its type */
	uint64_t consumed;
	struct printer printer;
	const struct row *printer_row;
	int64_t rate_ns; /* when the present interval began */
	bool has_rates;
};

bool overview_takes_qos(const struct qos_words *words)
{
	const unsigned obeyed = 1U << APUS_POLICY_RELIABILITY | 1U << APUS_POLICY_DURABILITY |
				1U << APUS_POLICY_PARTITION | 1U << APUS_POLICY_HISTORY;

	return (words->given & ~obeyed) == 0 && words->qos.durability <= APUS_TRANSIENT_LOCAL;
}

static const char *name_of(const struct overview *v, const char *dds_topic)
{
	return v->options->session->ros ? ros_topic_of(dds_topic) : dds_topic;
}

/* ---- the library's threads ---- */

static bool has_type(const struct overview *v, const char *type_name)
{
	const char *wanted = v->options->type->name;
	char ros_name[ROS_NAME_BYTES];

	return !wanted || strcmp(wanted, type_name) == 0 ||
	       (v->options->session->ros &&
		strcmp(wanted, apus_ros_type_name(type_name, ros_name)) == 0);
}

/* A pattern stands for all partitions, unless the options name some. */
static bool is_in_partition(const struct overview *v, const struct apus_qos *offered)
{
	const struct apus_qos *given = &v->options->words->qos;
	struct apus_qos placed = *offered;

	placed.partitions = given->partitions;
	placed.partition_count = given->partition_count;
	return (!v->options->is_one_topic && given->partition_count == 0) ||
	       apus_qos_mismatch(offered, &placed) != APUS_POLICY_PARTITION;
}

static bool is_wanted(void *user, const struct apus_graph_event *event)
{
	struct overview *v = user;
	const struct apus_endpoint_info *e = event->endpoint;
	const char *name = e && e->is_writer && !e->local ? name_of(v, e->topic) : nullptr;

	return name && has_type(v, e->type_name) && is_in_partition(v, e->qos) &&
	       topics_select(&v->topics, name, e->topic);
}

static int compare_rows(const void *a, const void *b)
{
	return strcmp(((const struct row *)a)->topic, ((const struct row *)b)->topic);
}

static void free_row(void *row)
{
	free(((struct row *)row)->topic);
	free(row);
}

/* Under the tap's lock. NULL without memory. */
static struct row *row_of(struct overview *v, struct source *source)
{
	struct row wanted = {source->publication.topic}, **found, *added;

	if (source->user)
		return source->user;
	found = tfind(&wanted, &v->by_topic, compare_rows);
	if (found)
		return source->user = *found;
	added = calloc(1, sizeof(*added));
	if (!added)
		return nullptr;
	added->topic = strdup(wanted.topic);
	if (added->topic && tsearch(added, &v->by_topic, compare_rows))
		return source->user = added;
	free_row(added);
	return nullptr;
}

static bool has_enough(const struct overview *v)
{
	return v->options->count && v->received >= (uint64_t)v->options->count;
}

static bool has_room(void *user)
{
	return backlog_has_room(&((struct overview *)user)->backlog);
}

static void on_sample(void *user, struct source *source, const struct apus_raw_sample *sample)
{
	struct overview *v = user;
	struct row *row = row_of(v, source);

	if (!row || has_enough(v))
		return;
	if (v->options->rate) {
		if (sample->kind != APUS_ALIVE)
			return;
		meter_add(&row->meter, sample->payload_bytes);
	} else if (backlog_push(&v->backlog, source, sample)) {
		source->last_entry = v->received + 1;
	} else {
		return;
	}
	v->received++;
	if (has_enough(v) || (!v->options->rate && !v->is_awake))
		tap_wake(v->tap);
	v->is_awake = true;
}

/* ---- the main thread ---- */

static void on_source(void *user, struct source *source)
{
	struct overview *v = user;
	struct row *row, **link = &v->rows;
	size_t width;

	tap_lock(v->tap);
	row = row_of(v, source);
	tap_unlock(v->tap);
	if (!row || row->is_listed)
		return;
	while (*link && compare_rows(*link, row) < 0)
		link = &(*link)->next;
	row->next = *link;
	*link = row;
	row->is_listed = true;
	width = strlen(shown(name_of(v, row->topic)));
	if ((size_t)v->name_width < width)
		v->name_width = width < NAME_COLUMN_MAX ? (int)width : NAME_COLUMN_MAX;
}

/* A ROS publisher mostly provides no type, and its interface files do. */
static const struct apus_type *type_of(struct overview *v, const struct source *s)
{
	char name[ROS_NAME_BYTES];

	if (s->type || !strstr(s->publication.type_name, "::dds_::"))
		return s->type;
	return catalog_from_ros(&v->catalog, apus_ros_type_name(s->publication.type_name, name),
				nullptr, s->ros_hash);
}

static void print_change(struct overview *v, const struct backlog_entry *e)
{
	const struct apus_type *type = type_of(v, e->source);
	struct row *row = e->source->user;
	const char *name = name_of(v, row->topic);

	if (row != v->printer_row)
		text_to_json(name, v->printer.topic_json, sizeof(v->printer.topic_json));
	v->printer_row = row;
	v->printer.topic = name;
	if (!type && !row->has_warned)
		complain(
			"warning: the writer of topic %s does not provide its type %s, so the samples "
			"are shown in Base64; pass %s",
			shown(name), shown(e->source->publication.type_name),
			v->options->session->ros ? "--msg-path DIR" : "--idl FILE");
	row->has_warned |= !type;
	printer_print_raw(&v->printer, type, &e->sample);
}

/* Prints what has arrived, until the clock reads until_ns. */
static void print_changes(struct overview *v, int64_t until_ns)
{
	tap_lock(v->tap);
	v->is_awake = false;
	tap_unlock(v->tap);
	while (!ferror(stdout) && (v->next || (v->next = backlog_pop(&v->backlog)))) {
		/* This thread resolves the types, and tap_fd() stays readable until then. */
		if (!v->next->source->resolved)
			break;
		print_change(v, v->next);
		v->next = nullptr;
		if (++v->consumed % BURST == 0 && session_now_ns() >= until_ns) {
			tap_wake(v->tap);
			break;
		}
	}
	if (backlog_reopened(&v->backlog))
		tap_resume(v->tap);
}

static void print_rate(struct overview *v, struct row *row, int64_t now_ns)
{
	const uint64_t lost = tap_losses(v->tap, row->topic).reader.lost;
	const char *name = name_of(v, row->topic);
	struct meter meter;

	tap_lock(v->tap);
	meter = row->meter;
	row->meter = (struct meter){.lost_before = lost};
	tap_unlock(v->tap);
	meter.begun_ns = v->rate_ns;
	text_to_json(name, v->printer.topic_json, sizeof(v->printer.topic_json));
	if (!v->options->json && !v->options->is_one_topic)
		printf("%-*s ", v->name_width, shown(name));
	meter_print(&meter, now_ns, lost, v->options->json ? v->printer.topic_json : nullptr);
}

static void print_rates(struct overview *v, bool is_last)
{
	const bool is_table = !v->options->json && !v->options->is_one_topic;
	const int64_t now_ns = session_now_ns();
	bool has_samples = false;

	/* The tap has stopped before the last interval. */
	for (const struct row *row = v->rows; is_last && row; row = row->next)
		has_samples |= row->meter.samples > 0;
	/* A short rest would replace good rates in a table by poor ones. */
	if (is_last && (!has_samples ||
			(is_table && v->has_rates && now_ns - v->rate_ns < METER_INTERVAL_NS / 2)))
		return;
	v->has_rates = true;
	if (is_table && isatty(STDOUT_FILENO))
		fputs(v->rows ? "\033[H\033[J" : "\033[H\033[Jno writer has been found yet",
		      stdout);
	for (struct row *row = v->rows; row; row = row->next)
		print_rate(v, row, now_ns);
	if (is_table && (v->rows || isatty(STDOUT_FILENO)))
		putchar('\n');
	if (!v->rows && v->options->is_one_topic) {
		text_to_json(v->options->patterns[0], v->printer.topic_json,
			     sizeof(v->printer.topic_json));
		meter_print(&(struct meter){.begun_ns = v->rate_ns}, now_ns, 0,
			    v->options->json ? v->printer.topic_json : nullptr);
	}
	v->rate_ns = now_ns;
}

static bool is_consumed(void *user, struct source *source)
{
	return tap_may_forget(source, ((const struct overview *)user)->consumed);
}

static int64_t earlier(int64_t a, int64_t b)
{
	return a < b ? a : b;
}

static void follow(struct overview *v)
{
	const int64_t end_ns = session_deadline(v->options->timeout_ns);
	int64_t forget_ns = 0;
	bool is_done = false;

	v->rate_ns = session_now_ns();
	while (!is_done && session_now_ns() < end_ns && fflush(stdout) == 0 && !ferror(stdout)) {
		const int64_t rate_ns = v->options->rate ? v->rate_ns + METER_INTERVAL_NS : end_ns;
		const int64_t until_ns =
			earlier(session_deadline(POLL_NS), earlier(rate_ns, end_ns));

		if (session_wait(&v->session, tap_fd(v->tap), until_ns) == SESSION_STOPPED)
			return;
		tap_poll(v->tap);
		if (!v->options->rate)
			print_changes(v, until_ns);
		else if (session_now_ns() >= rate_ns)
			print_rates(v, false);
		tap_lock(v->tap);
		is_done = has_enough(v);
		if (session_now_ns() >= forget_ns) {
			tap_forget(v->tap, is_consumed, v);
			forget_ns = session_deadline(METER_INTERVAL_NS);
		}
		tap_unlock(v->tap);
	}
}

static int report(struct overview *v)
{
	const struct overview_options *o = v->options;
	const struct tap_losses losses = tap_losses(v->tap, nullptr);

	if (fflush(stdout) != 0 || ferror(stdout))
		return printer_complain_output();
	topics_check(&v->topics, "warning: ", "no writer of such a topic was seen");
	if (losses.reader.lost && !o->rate)
		complain("%" PRIu64 " samples were lost; --qos reliability=reliable gets those of "
			 "reliable KEEP_ALL writers",
			 losses.reader.lost);
	if (v->printer.left_out || losses.unsubscribed)
		return EXIT_FAILED;
	if (!o->count || has_enough(v))
		return EXIT_DONE;
	complain("%s after %" PRIu64 " of %" PRId64 " %s",
		 v->session.stopped ? "stopped" : "time is over", v->received, o->count,
		 o->rate ? "samples" : "lines");
	return EXIT_TIMED_OUT;
}

static int watch(struct overview *v)
{
	const struct overview_options *o = v->options;
	const struct qos_words *words = o->words;
	const bool has_durability = qos_words_gives(words, APUS_POLICY_DURABILITY);
	const bool wants_history =
		has_durability ? words->qos.durability != APUS_VOLATILE : !o->rate;
	int rc;

	v->tap_options = (struct tap_options){
		&v->catalog,
		o->filter,
		o->parameters,
		.max_sample_bytes = words->qos.max_sample_bytes,
		.max_durability = wants_history ? APUS_TRANSIENT_LOCAL : APUS_VOLATILE,
		.type_wait_ns = o->rate && !o->filter ? 0 : TYPE_WAIT_NS,
		.has_servers = v->session.has_servers,
		.may_delay = !o->rate,
		.spares_writers = words->qos.reliability != APUS_RELIABLE};
	v->handler = (struct tap_handler){is_wanted, nullptr, on_sample, has_room, on_source, v};
	rc = tap_create(v->session.participant, &v->tap_options, &v->handler, &v->tap);
	if (rc != EXIT_DONE)
		return rc;
	session_report(&v->session, o->session);
	follow(v);
	tap_stop(v->tap);
	if (o->rate)
		print_rates(v, true);
	else
		print_changes(v, APUS_INFINITE_NS);
	return report(v);
}

int overview_run(const struct overview_options *o)
{
	static struct overview v;
	int rc = check_filter_syntax(o->filter, o->parameters);

	v.options = o;
	v.catalog.idl_files =
		(struct option_list){{o->type->idl}, .count = o->type->idl != nullptr};
	v.catalog.idl_options = o->type->idl_options;
	v.catalog.msg_directories = *o->msg_paths;
	v.printer.as_json = o->json;
	v.printer.shortens = !o->json && !o->full && isatty(STDOUT_FILENO);
	o->session->see_all = o->session->keeps_qos = true;
	if (rc == EXIT_DONE)
		rc = catalog_check(&v.catalog);
	if (rc == EXIT_DONE)
		rc = session_open(&v.session, o->session, "apus sub");
	if (rc != EXIT_DONE)
		return rc;
	rc = backlog_init(&v.backlog, BACKLOG_BYTES)
		     ? topics_init(&v.topics, o->patterns, o->pattern_count, o->excluded)
		     : complain_failed("no memory");
	if (rc == EXIT_DONE)
		rc = watch(&v);
	tap_destroy(v.tap);
	session_close(&v.session);
	tdestroy(v.by_topic, free_row);
	printer_fini(&v.printer);
	backlog_fini(&v.backlog);
	topics_fini(&v.topics);
	catalog_fini(&v.catalog);
	return rc;
}
