/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `apus record`: writes the samples of a domain to MCAP files.
 *
 * The library's worker thread copies each change into the backlog. The disk thread compresses and
 * writes. The main thread follows the graph and reports. A full backlog refuses changes: reliable
 * writers then offer them again, and best-effort ones lose them, which is counted.
 */
#include <inttypes.h>
#include <signal.h>
#include <unistd.h>

#include "tools/apus/commands.h"
#include "toolkit/common/endpoint.h"
#include "toolkit/common/display.h"
#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"
#include "toolkit/json/emit.h"
#include "tools/record/archive.h"
#include "tools/record/backlog.h"
#include "toolkit/recording/layout.h"
#include "toolkit/common/ros.h"
#include "tools/record/steady.h"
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

struct values {
	struct session_options session;
	struct archive_options archive;
	struct catalog catalog;
	struct option_list excluded, parameters;
	const char *filter, *compression, *split_size, *buffer, *max_sample;
	int64_t count, duration_ns;
	bool json;
};

#define OPTION(name, argument, help, kind, tag, field, min, max) \
	OPTION_ROW(name, argument, help, kind, tag, offsetof(struct values, field), min, max)

static const struct option options[] = {
	OPTION("output", "FILE", "the MCAP file to write", OPTION_TEXT, 'o', archive.path, 0, 0),
	OPTION("force", NULL, "overwrite an existing recording", OPTION_FLAG, 0, archive.overwrite,
	       0, 0),
	OPTION("exclude", "PATTERN", "leave these topics out", OPTION_LIST, 'x', excluded, 0, 0),
	OPTION("filter", "EXPR", "record only the samples that satisfy it", OPTION_TEXT, 0, filter,
	       0, 0),
	OPTION("param", "V", "value of %0, then of %1 … in the filter", OPTION_LIST, 0, parameters,
	       0, 0),
	OPTION("compression", "NAME", "lz4 (the default), zstd or none", OPTION_TEXT, 0,
	       compression, 0, 0),
	OPTION("split-size", "SIZE", "start a new file at about this size, such as 1G", OPTION_TEXT,
	       0, split_size, 0, 0),
	OPTION("split-time", "S", "start a new file every S seconds", OPTION_SECONDS, 0,
	       archive.split_ns, 0, 0),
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
	struct topics topics; /* under the tap's lock */
	struct session session;
	struct tap_options tap_options;
	struct tap_handler handler;
	struct tap *tap;
	struct archive *archive; /* the disk thread's while that runs */
	struct backlog backlog;
	struct steady_clock clock;                    /* under the tap's lock */
	uint64_t received, received_bytes, no_memory; /* under the tap's lock */
	/* Flags and one figure between the two threads; sequentially consistent, as they are rare. */
	atomic_bool finishing, disk_failed, reopened;
	_Atomic uint64_t file_bytes;
};

/* ---- the library's threads ---- */

static const char *name_of(const struct recorder *r, const char *dds_topic)
{
	return r->values.archive.ros ? ros_topic_of(dds_topic) : dds_topic;
}

static bool is_wanted(void *user, const struct apus_graph_event *event)
{
	struct recorder *r = user;
	const struct apus_endpoint_info *e = event->endpoint;
	const char *name = e && e->is_writer && !e->local ? name_of(r, e->topic) : NULL;

	return name && topics_select(&r->topics, name, e->topic);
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
	return backlog_push(&r->backlog, source, &sample);
}

static void on_sample(void *user, struct source *source, const struct apus_raw_sample *sample)
{
	struct recorder *r = user;

	if (has_enough(r))
		return;
	r->no_memory += !push(r, source, *sample);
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

/* Returns the number of entries written. */
static unsigned write_batch(struct recorder *r)
{
	const struct backlog_entry *e;
	unsigned count = 0;
	size_t bytes = 0;

	while (count < BATCH && bytes < ((size_t)1 << 20) && (e = backlog_pop(&r->backlog))) {
		if (!e->source->user) {
			archive_flush(r->archive); /* the wait must not hold back older samples */
			tap_await_type(r->tap, e->source);
		}
		archive_write(r->archive, e->source, &e->sample);
		bytes += e->sample.payload_bytes;
		count++;
	}
	return count;
}

static void *write_to_disk(void *user)
{
	struct recorder *r = user;
	int64_t flush_ns = 0;

	for (;;) {
		bool finishing = r->finishing;
		unsigned written = write_batch(r);

		if (backlog_reopened(&r->backlog)) {
			r->reopened = true;
			tap_wake(r->tap);
		}
		if (session_now_ns() >= flush_ns) {
			if (!archive_flush(r->archive) && !atomic_exchange(&r->disk_failed, true))
				tap_wake(r->tap);
			r->file_bytes = archive_file_bytes(r->archive);
			flush_ns = session_deadline(FLUSH_NS);
		}
		if (written == 0 && finishing)
			return NULL;
		if (written == 0)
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

	/* Sources are added at the head, so those behind this one are older and stay as they are. */
	for (const struct source *older = source->next; older; older = older->next)
		if (strcmp(older->publication.topic, source->publication.topic) == 0)
			return;
	clear_progress();
	fprintf(stderr, "recording %s (%s%s)\n", shown(name_of(r, source->publication.topic)),
		shown(r->values.archive.ros
			      ? apus_ros_type_name(source->publication.type_name, type)
			      : source->publication.type_name),
		source->type || r->values.archive.ros ? ""
						      : "; no schema, which --idl FILE can give");
}

static void print_progress(struct recorder *r, int64_t elapsed_ns)
{
	uint64_t missed = tap_losses(r->tap, NULL).reader.lost, samples, bytes;

	tap_lock(r->tap);
	samples = r->received;
	bytes = r->received_bytes;
	tap_unlock(r->tap);
	clear_progress();
	fprintf(stderr,
		"%" PRId64 " s: %" PRIu64 " samples, %s received, %s on disk, %" PRIu64 " missed%s",
		elapsed_ns / NS_PER_SEC, samples, shown_bytes(bytes), shown_bytes(r->file_bytes),
		missed, isatty(STDERR_FILENO) ? "" : "\n");
}

struct topic_summary {
	uint64_t recorded, bytes, missed, before_match;
	struct tap_losses losses;
};

static struct topic_summary summarise(struct recorder *r, const char *topic)
{
	struct topic_summary t = {.losses = tap_losses(r->tap, topic)};

	t.missed = t.losses.reader.lost;
	for (const struct source *s = tap_sources(r->tap); s; s = s->next) {
		const struct archive_tally *tally = s->user;

		if (!tally || strcmp(s->publication.topic, topic) != 0)
			continue;
		t.recorded += tally->stored;
		t.bytes += tally->bytes;
		t.missed += tally->offered - tally->stored;
		/* Under a filter, a gap says nothing. */
		if (!r->values.filter && !s->former_home)
			t.before_match += (uint64_t)s->first_seq - 1;
	}
	return t;
}

/* The first topic that sorts after `previous`, or NULL. */
static const char *next_topic(const struct recorder *r, const char *previous)
{
	const char *next = NULL;

	for (const struct source *s = tap_sources(r->tap); s; s = s->next)
		if (strcmp(s->publication.topic, previous) > 0 &&
		    (!next || strcmp(s->publication.topic, next) < 0))
			next = s->publication.topic;
	return next;
}

static void print_topic(const struct recorder *r, const char *topic, const struct topic_summary *t)
{
	if (!r->values.json) {
		printf("%s: %" PRIu64 " recorded (%s), %" PRIu64 " missed", shown(topic),
		       t->recorded, shown_bytes(t->bytes), t->missed);
		if (t->before_match)
			printf("; %" PRIu64 " were written before the match", t->before_match);
		puts(t->losses.unsubscribed ? "; the subscription failed" : "");
		return;
	}
	emit_object(NULL);
	emit_text("topic", topic);
	emit_uint("recorded", t->recorded);
	emit_uint("bytes", t->bytes);
	emit_uint("missed", t->missed);
	emit_uint("before_match", t->before_match);
	emit_bool("subscribed", !t->losses.unsubscribed);
	emit_close();
}

/* Returns an exit code: a limit of the recorder's own that cost samples is a failure. */
static int print_summary(struct recorder *r)
{
	const char *first = next_topic(r, "");
	uint32_t files = archive_file_count(r->archive);
	int rc;

	clear_progress();
	if (r->values.json) {
		emit_begin(stdout);
		emit_array("topics");
	}
	for (const char *topic = first; topic; topic = next_topic(r, topic)) {
		struct topic_summary t = summarise(r, topic);

		print_topic(r, name_of(r, topic), &t);
	}
	if (r->values.json) {
		emit_close();
		emit_array("unseen");
		for (size_t i = 0; i < r->topics.count; i++)
			if (!r->topics.patterns[i].has_fitted)
				emit_text(NULL, r->topics.patterns[i].text);
		emit_close();
		emit_uint("files", files);
		emit_uint("file_bytes", archive_file_bytes(r->archive));
		emit_end();
	} else {
		printf("%s%s in %u file%s\n",
		       first ? "" : "no writer of a selected topic was found; ",
		       shown_bytes(archive_file_bytes(r->archive)), files, files == 1 ? "" : "s");
	}
	fflush(stdout);
	topics_check(&r->topics, "warning: ", "no writer of such a topic was seen");
	if (r->clock.stepped_ns)
		complain(
			"warning: the wall clock was stepped by %+.3f s; log times follow the clock as it was at the start",
			(double)r->clock.stepped_ns / NS_PER_SEC);
	rc = tap_report_losses(r->tap);
	if (r->no_memory)
		return complain_failed("%" PRIu64
				       " samples were dropped for lack of memory; lower --buffer",
				       r->no_memory);
	return rc;
}

/* ---- the main thread ---- */

/* Returns whether --count, if given, was reached. */
static bool follow(struct recorder *r)
{
	int64_t start_ns = session_now_ns(), end_ns = session_deadline(r->values.duration_ns);
	int64_t period_ns = isatty(STDERR_FILENO) ? NS_PER_SEC / 2 : 5 * NS_PER_SEC;
	int64_t progress_ns = start_ns + NS_PER_SEC;
	bool enough = false;

	while (!enough && !r->disk_failed && session_now_ns() < end_ns) {
		const int64_t poll_ns = session_deadline(FLUSH_NS);

		if (session_wait(&r->session, tap_fd(r->tap),
				 poll_ns < end_ns ? poll_ns : end_ns) == SESSION_STOPPED)
			break;
		tap_poll(r->tap);
		if (atomic_exchange(&r->reopened, false))
			tap_resume(r->tap);
		if (session_now_ns() >= progress_ns) {
			print_progress(r, session_now_ns() - start_ns);
			progress_ns = session_deadline(period_ns);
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

	steady_init(&r->clock);
	r->handler = (struct tap_handler){is_wanted, on_end, on_sample, has_room, on_source, r};
	r->tap_options.has_servers = r->session.has_servers;
	rc = tap_create(r->session.participant, &r->tap_options, &r->handler, &r->tap);
	if (rc != EXIT_DONE)
		return rc;
	if (pthread_create(&disk, NULL, write_to_disk, r) != 0)
		return complain_failed("cannot start the disk thread");
	session_report(&r->session, &r->values.session);
	reached = follow(r);
	tap_stop(r->tap);
	r->finishing = true;
	backlog_signal(&r->backlog);
	pthread_join(disk, NULL);
	written = archive_finish(r->archive);
	rc = print_summary(r);
	return !written ? EXIT_FAILED : rc == EXIT_DONE && !reached ? EXIT_TIMED_OUT : rc;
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
	if (!v->archive.path)
		return complain("an output file is wanted: apus record -o FILE [PATTERN...]");
	if (v->archive.compression == MCAP_COMPRESSIONS || !*v->compression)
		return complain("--compression %s: should be lz4, zstd or none", v->compression);
	if (v->archive.msg_directories.count && !v->archive.ros)
		return complain("--msg-path needs --ros");
	if (rc == EXIT_DONE)
		rc = read_size("split-size", v->split_size, 4096, INT64_MAX,
			       &v->archive.split_bytes);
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
	uint64_t buffer_bytes = 0;
	int word_count, rc;

	session_options_default(&r.values.session);
	r.values.session.see_all = r.values.session.keeps_qos = true;
	rc = options_parse(command, argc, argv, &r.values, &word_count);
	r.values.session.ros = r.values.archive.ros;
	if (rc == EXIT_DONE)
		rc = read_words(&r, &buffer_bytes);
	if (rc == EXIT_DONE)
		rc = session_open(&r.session, &r.values.session, "apus record");
	if (rc != EXIT_DONE)
		return rc < 0 ? EXIT_DONE : rc;
	rc = backlog_init(&r.backlog, buffer_bytes)
		     ? topics_init(&r.topics, (const char *const *)argv, (size_t)word_count,
				   &r.values.excluded)
		     : complain_failed("no memory");
	if (rc == EXIT_DONE)
		rc = archive_open(&r.values.archive, &r.archive);
	if (rc == EXIT_DONE)
		rc = record(&r);
	tap_destroy(r.tap);
	session_close(&r.session);
	archive_destroy(r.archive);
	backlog_fini(&r.backlog);
	topics_fini(&r.topics);
	catalog_fini(&r.values.catalog);
	return rc;
}

const struct command cmd_record = {
	"record",
	"-o FILE [PATTERN...] [OPTIONS]",
	"Record topics to an MCAP file.",
	"Records the topics that match a shell PATTERN, or all topics, as their writers appear. It runs\n"
	"until a signal ends it, and then prints what it recorded and what it missed.\n"
	"The parts of a split recording are named FILE_0000.mcap, FILE_0001.mcap and so on.\n"
	"A topic whose type does not fit the filter is recorded unfiltered, with a warning.\n"
	"A sample that the filter cannot read is recorded too.\n",
	options,
	sizeof(options) / sizeof(options[0]),
	run,
};
