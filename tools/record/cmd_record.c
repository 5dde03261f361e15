/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `apus record`: writes the samples of a domain to MCAP files.
 *
 * The library's worker thread copies each change into the backlog. The disk thread compresses and
 * writes. The main thread follows the graph and reports. A full backlog refuses changes: reliable
 * writers then offer them again, and best-effort ones lose them, which is counted. Signals and triggers go
 * through the backlog too, so they take effect at their own time, however far the disk is behind.
 */
#include <inttypes.h>
#include <signal.h>
#include <unistd.h>

#include "tools/apus/commands.h"
#include "toolkit/common/endpoint.h"
#include "toolkit/common/display.h"
#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"
#include "tools/record/archive.h"
#include "tools/record/backlog.h"
#include "toolkit/recording/layout.h"
#include "toolkit/common/ros.h"
#include "tools/record/steady.h"
#include "tools/record/summary.h"
#include "toolkit/common/topics.h"
#include "toolkit/common/words.h"

#define NS_PER_SEC INT64_C(1000000000)
/* A sample reaches the kernel within the sum of these two, well inside the promised second. */
#define IDLE_NS  (NS_PER_SEC / 20)
#define FLUSH_NS (NS_PER_SEC / 4)
/* A type takes a round trip for each level of nesting, and a lost request is repeated after 0.2 s. */
#define TYPE_WAIT_NS (3 * NS_PER_SEC)
/* The disk thread reads the clock after this many entries. */
#define BATCH 256
/* The defaults of an incident. */
#define BEFORE_NS (30 * NS_PER_SEC)
#define AFTER_NS  (10 * NS_PER_SEC)
/* For so long after the start, a durable trigger topic may bring old samples. */
#define HISTORY_NS (10 * NS_PER_SEC)

/* Kinds of backlog entries, beside those of changes. */
enum { KIND_SPLIT = KIND_WRITER_ENDED + 1, KIND_TRIGGER };

struct values {
	struct session_options session;
	struct archive_options archive;
	struct catalog catalog;
	struct option_list excluded, parameters, triggers;
	const char *filter, *compression, *split_size, *buffer, *max_sample;
	const char *split_time, *max_size, *max_age, *min_free, *before, *after;
	int64_t count, duration_ns;
	bool json;
};

#define OPTION(name, argument, help, kind, tag, field, min, max) \
	OPTION_ROW(name, argument, help, kind, tag, offsetof(struct values, field), min, max)

static const struct option options[] = {
	OPTION("output", "FILE", "the MCAP file to write, or the name of its parts", OPTION_TEXT,
	       'o', archive.series.path, 0, 0),
	OPTION("force", NULL, "delete an existing recording first", OPTION_FLAG, 0,
	       archive.series.overwrite, 0, 0),
	OPTION("exclude", "PATTERN", "leave these topics out", OPTION_LIST, 'x', excluded, 0, 0),
	OPTION("filter", "EXPR", "record only the samples that satisfy it", OPTION_TEXT, 0, filter,
	       0, 0),
	OPTION("param", "V", "value of %0, then of %1 … in the filter", OPTION_LIST, 0, parameters,
	       0, 0),
	OPTION("compression", "NAME", "lz4 (the default), zstd or none", OPTION_TEXT, 0,
	       compression, 0, 0),
	OPTION("split-size", "SIZE", "start a new file at about this size, such as 1G", OPTION_TEXT,
	       0, split_size, 0, 0),
	OPTION("split-time", "TIME", "start a new file after this time", OPTION_TEXT, 0, split_time,
	       0, 0),
	OPTION("max-size", "SIZE", "delete the oldest parts to stay within this size", OPTION_TEXT,
	       0, max_size, 0, 0),
	OPTION("max-age", "TIME", "delete the parts that are older than this", OPTION_TEXT, 0,
	       max_age, 0, 0),
	OPTION("min-free", "SIZE", "delete the oldest parts to leave this much of the disk free",
	       OPTION_TEXT, 0, min_free, 0, 0),
	OPTION("trigger", "PATTERN", "keep an incident at each sample of these topics", OPTION_LIST,
	       0, triggers, 0, 0),
	OPTION("keep-before", "TIME", "how far an incident reaches back (default: 30)", OPTION_TEXT,
	       0, before, 0, 0),
	OPTION("keep-after", "TIME", "how long an incident goes on (default: 10)", OPTION_TEXT, 0,
	       after, 0, 0),
	OPTION("count", "N", "end after N samples", OPTION_NUMBER, 0, count, 1, INT64_MAX),
	OPTION("duration", "S", "end after S seconds; 1 if --count is not reached", OPTION_SECONDS,
	       0, duration_ns, 0, 0),
	OPTION("ros", NULL, "record ROS 2 topics, with the names and schemas of rosbag2",
	       OPTION_FLAG, 0, archive.ros, 0, 0),
	OPTION("msg-path", "DIR", "with --ros: look for PACKAGE/msg/NAME.msg here", OPTION_LIST, 0,
	       archive.msg_directories, 0, 0),
	OPTION("buffer", "SIZE", "memory for samples that wait for the disk (default: 256M)",
	       OPTION_TEXT, 0, buffer, 0, 0),
	OPTION("max-sample", "SIZE", MAX_SAMPLE_HELP, OPTION_TEXT, 0, max_sample, 0, 0),
	OPTION("json", NULL, "print the summary as JSON", OPTION_FLAG, 0, json, 0, 0),
	NEVER_BLOCK_OPTION(struct values),
	CATALOG_OPTIONS(struct values),
	SESSION_OPTIONS(struct values),
};

struct recorder {
	struct values values;
	struct topics topics, triggers; /* under the tap's lock, like the summary */
	struct record_summary summary;
	struct session session;
	struct tap_options tap_options;
	struct tap_handler handler;
	struct tap *tap;
	struct archive *archive; /* the disk thread's while that runs */
	struct backlog backlog;
	struct steady_clock clock;                    /* under the tap's lock */
	uint64_t received, received_bytes, no_memory; /* under the tap's lock */
	uint64_t pushed;                              /* entries; under the tap's lock */
	struct archive_totals totals;                 /* under the tap's lock */
	bool is_stopping;                             /* under the tap's lock */
	uint64_t consumed;                            /* entries; the disk thread's */
	/* Flags between the two threads; sequentially consistent, as they are rare. */
	atomic_bool finishing, disk_failed, reopened;
};

/* ---- the library's threads ---- */

static const char *name_of(const struct recorder *r, const char *dds_topic)
{
	return r->values.archive.ros ? ros_topic_of(dds_topic) : dds_topic;
}

static bool is_trigger(struct recorder *r, const char *dds_topic)
{
	return r->triggers.count && topics_select(&r->triggers, name_of(r, dds_topic), dds_topic);
}

static bool is_wanted(void *user, const struct apus_graph_event *event)
{
	struct recorder *r = user;
	const struct apus_endpoint_info *e = event->endpoint;
	const char *name = e && e->is_writer && !e->local ? name_of(r, e->topic) : NULL;
	bool is_selected;

	if (!name)
		return false;
	is_selected = topics_select(&r->topics, name, e->topic);
	return is_trigger(r, e->topic) || is_selected;
}

static bool has_enough(const struct recorder *r)
{
	return r->values.count && r->received >= (uint64_t)r->values.count;
}

static bool has_room(void *user)
{
	return backlog_has_room(&((struct recorder *)user)->backlog);
}

static bool push(struct recorder *r, struct source *source, struct apus_raw_sample sample)
{
	sample.reception_time_ns = steady_time(&r->clock, sample.reception_time_ns);
	if (!backlog_push(&r->backlog, source, &sample))
		return false;
	r->pushed++;
	if (source)
		source->last_entry = r->pushed;
	return true;
}

static void push_order(struct recorder *r, struct source *source, uint8_t kind, int64_t wall_ns)
{
	push(r, source, (struct apus_raw_sample){.reception_time_ns = wall_ns, .kind = kind});
}

/* An alarm that a durable writer still holds from before the start is no new incident. */
static bool triggers(struct recorder *r, struct source *source, const struct apus_raw_sample *s)
{
	if (!source->role)
		source->role = is_trigger(r, source->publication.topic) ? 1 : -1;
	return source->role > 0 && s->kind == APUS_ALIVE &&
	       (source->publication.qos.durability == APUS_VOLATILE ||
		s->source_time_ns >= r->clock.start_ns - r->clock.lead_ns ||
		s->source_time_ns < 0 || steady_now(&r->clock) - r->clock.start_ns > HISTORY_NS);
}

static void on_sample(void *user, struct source *source, const struct apus_raw_sample *sample)
{
	struct recorder *r = user;

	if (has_enough(r))
		return;
	r->no_memory += !push(r, source, *sample);
	if (triggers(r, source, sample))
		push_order(r, source, KIND_TRIGGER, sample->reception_time_ns);
	r->received++;
	r->received_bytes += sample->payload_bytes;
	if (has_enough(r))
		tap_wake(r->tap);
}

/* An end matters where a replay would keep the writer's values or its ownership. A writer keeps its values
 * through a change of QoS, and a store's values outlast its feed. */
static void on_end(void *user, struct source *source, const struct apus_graph_event *event)
{
	const struct apus_qos *qos = &source->publication.qos;
	const bool matters = qos->ownership == APUS_EXCLUSIVE ||
			     (qos->durability != APUS_VOLATILE &&
			      event->change >= APUS_GRAPH_LEFT && !source->is_of_store);
	struct recorder *r = user;

	if (!matters || !source->first_seq || source->has_stream || has_enough(r))
		return;
	push(r, source,
	     (struct apus_raw_sample){.seq = source->last_seq,
				      .reception_time_ns = session_wall_ns(),
				      .source_time_ns = INT64_MIN,
				      .kind = KIND_WRITER_ENDED});
}

/* ---- the disk thread ---- */

static void write_entry(struct recorder *r, const struct backlog_entry *e)
{
	const int64_t time_ns = e->sample.reception_time_ns;

	if (e->sample.kind == KIND_SPLIT) {
		archive_split(r->archive, time_ns);
	} else if (e->sample.kind == KIND_TRIGGER) {
		archive_trigger(r->archive, time_ns,
				e->source ? name_of(r, e->source->publication.topic) : "SIGUSR1");
	} else {
		if (!e->source->user) {
			archive_flush(r->archive); /* the wait must not hold back older samples */
			tap_await_type(r->tap, e->source);
		}
		archive_write(r->archive, e->source, &e->sample);
	}
}

/* Returns true if it has emptied the backlog. */
static bool write_batch(struct recorder *r)
{
	size_t bytes = 0;

	for (unsigned count = 0; count < BATCH && bytes < ((size_t)1 << 20); count++) {
		const struct backlog_entry *e = backlog_pop(&r->backlog);

		if (!e)
			return true;
		write_entry(r, e);
		bytes += e->sample.payload_bytes;
		r->consumed++;
	}
	return false;
}

/* Writers come and go for a year, so only the summary remembers them. */
static bool release_source(void *user, struct source *source)
{
	struct recorder *r = user;
	const struct source *newest = tap_find(r->tap, &source->guid);
	struct archive_tally tally;

	archive_note_return(source, newest && !newest->ended);
	if (!tap_may_forget(source, r->consumed) ||
	    !archive_release(r->archive, source, !newest || newest == source, &tally))
		return false;
	record_summary_add_source(&r->summary, source, tally);
	return true;
}

static void flush(struct recorder *r)
{
	const bool is_good = archive_flush(r->archive);
	const struct archive_totals totals = archive_totals(r->archive);

	if (!is_good && !atomic_exchange(&r->disk_failed, true))
		tap_wake(r->tap);
	tap_lock(r->tap);
	r->totals = totals;
	if (!r->is_stopping)
		tap_forget(r->tap, release_source, r);
	tap_unlock(r->tap);
}

static void *write_to_disk(void *user)
{
	struct recorder *r = user;
	int64_t flush_ns = 0;

	archive_recover(r->archive);
	for (;;) {
		const bool finishing = r->finishing;
		const int64_t now_ns = steady_now(&r->clock);
		const bool is_empty = write_batch(r);

		if (backlog_reopened(&r->backlog)) {
			r->reopened = true;
			tap_wake(r->tap);
		}
		if (is_empty && finishing)
			return NULL;
		if (is_empty)
			archive_advance(r->archive, now_ns);
		if (session_now_ns() >= flush_ns) {
			flush(r);
			flush_ns = session_deadline(FLUSH_NS);
		}
		if (is_empty)
			backlog_wait(&r->backlog, IDLE_NS);
	}
}

/* ---- reporting ---- */

static void clear_progress(void)
{
	if (isatty(STDERR_FILENO))
		fputs("\r\033[K", stderr);
}

static void on_source(void *user, struct source *source)
{
	struct recorder *r = user;
	char type[ROS_NAME_BYTES];
	bool is_new;

	tap_lock(r->tap);
	is_new = record_summary_add_topic(&r->summary, source->publication.topic);
	tap_unlock(r->tap);
	if (!is_new)
		return;
	clear_progress();
	fprintf(stderr, "recording %s (%s%s)\n", shown(name_of(r, source->publication.topic)),
		shown(r->values.archive.ros
			      ? apus_ros_type_name(source->publication.type_name, type)
			      : source->publication.type_name),
		source->type || r->values.archive.ros ? ""
						      : "; no schema, which --idl FILE can give");
}

static bool is_unfiltered(void *user, const char *topic)
{
	struct recorder *r = user;
	bool result;

	tap_lock(r->tap);
	result = is_trigger(r, topic);
	tap_unlock(r->tap);
	return result;
}

static void publish_counters(struct recorder *r)
{
	uint64_t missed = tap_losses(r->tap, NULL).reader.lost;
	struct archive_totals t;

	tap_lock(r->tap);
	t = r->totals;
	missed += r->no_memory;
	tap_unlock(r->tap);

	const uint64_t counters[] = {
		[APUS_RECORDER_SAMPLES] = t.samples,
		[APUS_RECORDER_BYTES] = t.bytes,
		[APUS_RECORDER_MISSED] = missed,
		[APUS_RECORDER_WAITING_BYTES] = backlog_bytes(&r->backlog),
		[APUS_RECORDER_PARTS] = t.parts,
		[APUS_RECORDER_DELETED_PARTS] = t.deleted_parts,
		[APUS_RECORDER_DISK_BYTES] = t.disk_bytes,
		[APUS_RECORDER_INCIDENTS] = t.incidents,
	};

	for (unsigned i = 0; i < sizeof(counters) / sizeof(counters[0]); i++)
		apus_recorder_set_counter(r->session.participant, i, counters[i]);
}

static void print_progress(struct recorder *r, int64_t elapsed_ns)
{
	uint64_t missed = tap_losses(r->tap, NULL).reader.lost, samples, bytes, disk_bytes;

	tap_lock(r->tap);
	samples = r->received;
	bytes = r->received_bytes;
	disk_bytes = r->totals.disk_bytes;
	tap_unlock(r->tap);
	clear_progress();
	fprintf(stderr,
		"%" PRId64 " s: %" PRIu64 " samples, %s received, %s on disk, %" PRIu64 " missed%s",
		elapsed_ns / NS_PER_SEC, samples, shown_bytes(bytes), shown_bytes(disk_bytes),
		missed, isatty(STDERR_FILENO) ? "" : "\n");
}

/* Returns an exit code: a limit of the recorder's own that cost samples is a failure. */
static int print_summary(struct recorder *r)
{
	int rc;

	for (const struct source *s = tap_sources(r->tap); s; s = s->next)
		record_summary_add_source(&r->summary, s,
					  s->user ? *(const struct archive_tally *)s->user
						  : (struct archive_tally){});
	clear_progress();
	record_summary_print(&r->summary, r->tap, &r->topics, archive_totals(r->archive));
	topics_check(&r->topics, "warning: ", "no writer of such a topic was seen");
	topics_check(&r->triggers, "warning: --trigger ", "no writer of such a topic was seen");
	if (r->clock.stepped_ns + r->clock.lead_ns != 0)
		complain(
			"warning: the wall clock was stepped by %+.3f s; log times follow the clock as it was at the start",
			(double)(r->clock.stepped_ns + r->clock.lead_ns) / NS_PER_SEC);
	rc = tap_report_losses(r->tap);
	if (r->no_memory)
		return complain_failed("%" PRIu64
				       " samples were dropped for lack of memory; lower --buffer",
				       r->no_memory);
	return rc;
}

/* ---- the main thread ---- */

static void obey_signals(struct recorder *r)
{
	if (!r->session.caught)
		return;
	tap_lock(r->tap);
	if (r->session.caught >> SIGUSR1 & 1)
		push_order(r, NULL, KIND_TRIGGER, session_wall_ns());
	if (r->session.caught >> SIGHUP & 1)
		push_order(r, NULL, KIND_SPLIT, session_wall_ns());
	tap_unlock(r->tap);
	r->session.caught = 0;
	backlog_signal(&r->backlog);
}

/* A log file gets a line every five seconds at first, and in the end one an hour. */
static int64_t progress_period(int64_t elapsed_ns)
{
	if (isatty(STDERR_FILENO))
		return NS_PER_SEC / 2;
	if (elapsed_ns < 60 * NS_PER_SEC)
		return 5 * NS_PER_SEC;
	return elapsed_ns < 3600 * NS_PER_SEC ? 60 * NS_PER_SEC : 3600 * NS_PER_SEC;
}

/* Returns whether --count, if given, was reached. */
static bool follow(struct recorder *r)
{
	int64_t start_ns = session_now_ns(), end_ns = session_deadline(r->values.duration_ns);
	int64_t progress_ns = start_ns + NS_PER_SEC, counters_ns = 0;
	bool enough = false;

	while (!enough && !r->disk_failed && session_now_ns() < end_ns) {
		const int64_t poll_ns = session_deadline(FLUSH_NS);

		if (session_wait(&r->session, tap_fd(r->tap),
				 poll_ns < end_ns ? poll_ns : end_ns) == SESSION_STOPPED)
			break;
		obey_signals(r);
		tap_poll(r->tap);
		if (session_now_ns() >= counters_ns) {
			publish_counters(r);
			counters_ns = session_deadline(FLUSH_NS);
		}
		if (atomic_exchange(&r->reopened, false))
			tap_resume(r->tap);
		if (session_now_ns() >= progress_ns) {
			print_progress(r, session_now_ns() - start_ns);
			progress_ns =
				session_deadline(progress_period(session_now_ns() - start_ns));
		}
		tap_lock(r->tap);
		enough = has_enough(r);
		tap_unlock(r->tap);
	}
	return enough || r->values.count == 0;
}

static int record(struct recorder *r)
{
	pthread_t disk;
	bool reached, written;
	int rc;

	steady_lead(&r->clock, archive_lead_ns(r->archive));
	r->handler = (struct tap_handler){is_wanted,
					  on_end,
					  on_sample,
					  has_room,
					  on_source,
					  r,
					  .is_unfiltered = is_unfiltered};
	r->tap_options.has_servers = r->session.has_servers;
	rc = tap_create(r->session.participant, &r->tap_options, &r->handler, &r->tap);
	if (rc != EXIT_DONE)
		return rc;
	if (pthread_create(&disk, NULL, write_to_disk, r) != 0)
		return complain_failed("cannot start the disk thread");
	session_report(&r->session, &r->values.session);
	reached = follow(r);
	/* A trigger that comes with the signal to end still keeps its incident. */
	session_stopped(&r->session);
	obey_signals(r);
	tap_lock(r->tap);
	r->is_stopping = true;
	tap_unlock(r->tap);
	tap_stop(r->tap);
	r->finishing = true;
	backlog_signal(&r->backlog);
	pthread_join(disk, NULL);
	written = archive_finish(r->archive);
	rc = print_summary(r);
	return !written ? EXIT_FAILED : rc == EXIT_DONE && !reached ? EXIT_TIMED_OUT : rc;
}

static int read_times(struct values *v)
{
	struct series_options *o = &v->archive.series;
	int rc = read_period("split-time", v->split_time, &o->split_ns);

	o->before_ns = BEFORE_NS;
	o->after_ns = AFTER_NS;
	if (rc == EXIT_DONE)
		rc = read_period("max-age", v->max_age, &o->max_age_ns);
	if (rc == EXIT_DONE)
		rc = read_period("keep-before", v->before, &o->before_ns);
	if (rc == EXIT_DONE)
		rc = read_period("keep-after", v->after, &o->after_ns);
	if (rc != EXIT_DONE || !v->max_age)
		return rc;
	if (o->max_age_ns < NS_PER_SEC / 10)
		return complain("--max-age %s: should be at least 0.1 s", v->max_age);
	if (v->before && o->before_ns > o->max_age_ns)
		return complain("--keep-before %s reaches back further than --max-age %s keeps",
				v->before, v->max_age);
	o->before_ns = o->before_ns < o->max_age_ns ? o->before_ns : o->max_age_ns;
	return EXIT_DONE;
}

static int read_series(struct values *v)
{
	struct series_options *o = &v->archive.series;
	int rc = read_size("split-size", v->split_size, 4096, INT64_MAX, &o->split_bytes);

	o->is_bounded = v->max_size || v->max_age || v->min_free;
	o->keeps_incidents = v->triggers.count || v->before || v->after;
	if (rc == EXIT_DONE)
		rc = read_size("max-size", v->max_size, 16384, INT64_MAX, &o->max_bytes);
	if (rc == EXIT_DONE)
		rc = read_size("min-free", v->min_free, 0, INT64_MAX / 2, &o->min_free_bytes);
	return rc == EXIT_DONE ? read_times(v) : rc;
}

/* A file that is not split stays one file under nohup. */
static uint64_t claim_signals(const struct series_options *o)
{
	if (series_is_split(o))
		signal(SIGHUP, SIG_DFL);
	if (o->keeps_incidents)
		signal(SIGUSR1, SIG_DFL);
	return UINT64_C(1) << SIGHUP | (uint64_t)o->keeps_incidents << SIGUSR1;
}

static int read_words(struct recorder *r, uint64_t *buffer_bytes_out)
{
	struct values *v = &r->values;
	const char *name = strcmp(v->compression, "none") == 0 ? "" : v->compression;
	int rc = catalog_check(&v->catalog);

	v->archive.compression = mcap_compression_named(name, strlen(name));
	r->tap_options = (struct tap_options){&v->catalog,
					      v->filter,
					      &v->parameters,
					      .max_durability = APUS_TRANSIENT_LOCAL,
					      .type_wait_ns = TYPE_WAIT_NS,
					      .may_delay = true};
	if (!v->archive.series.path || !*v->archive.series.path)
		return complain("an output file is wanted: apus record -o FILE [PATTERN...]");
	if (v->archive.compression == MCAP_COMPRESSIONS || !*v->compression)
		return complain("--compression %s: should be lz4, zstd or none", v->compression);
	if (v->archive.msg_directories.count && !v->archive.ros)
		return complain("--msg-path needs --ros");
	if (rc == EXIT_DONE)
		rc = read_series(v);
	if (rc == EXIT_DONE)
		rc = read_size("buffer", v->buffer, 1 << 20, INT64_MAX, buffer_bytes_out);
	if (rc == EXIT_DONE)
		rc = read_max_sample(v->max_sample, &r->tap_options.max_sample_bytes);
	return rc == EXIT_DONE ? check_filter_syntax(v->filter, &v->parameters) : rc;
}

static int run(const struct command *command, int argc, char **argv)
{
	static struct recorder r = {.values = {.compression = "lz4",
					       .buffer = "256M",
					       .duration_ns = APUS_INFINITE_NS}};
	uint64_t buffer_bytes = 0, kept_signals;
	int word_count, rc;

	session_options_default(&r.values.session);
	r.values.session.see_all = r.values.session.keeps_qos = true;
	rc = options_parse(command, argc, argv, &r.values, &word_count);
	r.values.session.ros = r.values.archive.ros;
	if (rc == EXIT_DONE)
		rc = read_words(&r, &buffer_bytes);
	if (rc != EXIT_DONE)
		return rc < 0 ? EXIT_DONE : rc;
	kept_signals = claim_signals(&r.values.archive.series);
	rc = session_open(&r.session, &r.values.session, "apus record");
	if (rc != EXIT_DONE)
		return rc;
	r.session.kept = kept_signals;
	r.summary = (struct record_summary){r.values.json, r.values.archive.ros,
					    r.values.filter != NULL};
	r.values.archive.values_bytes = buffer_bytes;
	steady_init(&r.clock);
	rc = backlog_init(&r.backlog, buffer_bytes)
		     ? topics_init(&r.topics, (const char *const *)argv, (size_t)word_count,
				   &r.values.excluded)
		     : complain_failed("no memory");
	if (rc == EXIT_DONE)
		rc = topics_init(&r.triggers, r.values.triggers.items, r.values.triggers.count,
				 NULL);
	if (rc == EXIT_DONE)
		rc = archive_open(&r.values.archive, r.clock.start_ns, &r.archive);
	if (rc == EXIT_DONE)
		rc = record(&r);
	tap_destroy(r.tap);
	session_close(&r.session);
	archive_destroy(r.archive);
	backlog_fini(&r.backlog);
	topics_fini(&r.topics);
	topics_fini(&r.triggers);
	record_summary_fini(&r.summary);
	catalog_fini(&r.values.catalog);
	return rc;
}

const struct command cmd_record = {
	"record",
	"-o FILE [PATTERN...] [OPTIONS]",
	"Record topics to an MCAP file.",
	"Records the topics that match a shell PATTERN, or all topics, as their writers appear. It runs\n"
	"until SIGINT or SIGTERM, and then prints what it recorded and what it missed.\n\n"
	"A bound or an incident option splits the recording too. The parts of box.mcap are box_0000.mcap,\n"
	"box_0001.mcap and so on, and `apus info box.mcap` reads them all. The same command continues\n"
	"them later. SIGHUP starts a new part. TIME is in seconds, or has a unit as in 10min, 12h or 7d.\n\n"
	"With --trigger, --keep-before or --keep-after, SIGUSR1 keeps an incident too. An incident is a\n"
	"folder box_incident_TIME with links to its parts. No bound counts or deletes it.\n\n"
	"A topic whose type does not fit the filter is recorded unfiltered, with a warning.\n"
	"A sample that the filter cannot read is recorded too.\n",
	options,
	sizeof(options) / sizeof(options[0]),
	run,
};
