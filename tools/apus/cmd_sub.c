/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `apus sub`: prints what arrives on a topic, one line a sample or change of state.
 *
 * Lines are written out as soon as nothing more is waiting, so that a pipe sees each sample at once and
 * a burst costs few system calls.
 */
#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <apus/log.h>
#include <apus/observe.h>
#include <apus/user_data.h>
#include <apus/status.h>
#include <apus/store.h>

#include "base/shared/refusal.h"
#include "tools/apus/commands.h"
#include "toolkit/common/endpoint.h"
#include <apus/raw.h>
#include <apus/stream.h>

#include "tools/apus/meter.h"
#include "tools/apus/overview.h"
#include "tools/apus/printer.h"
#include "tools/apus/readers.h"
#include "tools/apus/unmatched.h"
#include "toolkit/common/bookmark.h"
#include "toolkit/common/watch_file.h"
#include "toolkit/json/json.h"
#include "toolkit/common/losses.h"
#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"
#include "tools/ros/ros.h"

/* Samples printed between two looks at the clock and the signals. */
#define BURST 64
/* How often a guessed type is compared with what writers announce, and how long they may take to tell. */
#define WATCH_NS  INT64_C(50000000)
#define LOOKUP_NS INT64_C(3000000000)
/* How long discovery may take to find a writer before a reader is announced without one. */
#define GUESS_NS INT64_C(1000000000)

struct values {
	struct session_options session;
	struct type_choice type;
	const char *qos, *filter, *resume, *since, *stream, *watch, *watch_member;
	int64_t count, timeout_ns, first, last, stores;
	struct option_list msg_paths, partitions, parameters, excluded;
	bool confirmed, json, stats, rate, full;
};

#define OPTION(name, argument, help, kind, field, min, max) \
	OPTION_ROW(name, argument, help, kind, 0, offsetof(struct values, field), min, max)

static const struct option options[] = {
	OPTION("type", "NAME", "type of the topic (default: see below, or the only one in FILE)",
	       OPTION_TEXT, type.name, 0, 0),
	OPTION("idl", "FILE", "IDL file that declares the type", OPTION_TEXT, type.idl, 0, 0),
	ENDPOINT_INCLUDE_OPTION(offsetof(struct values, type)),
	ENDPOINT_TYPE_NAME_OPTION(offsetof(struct values, type)),
	OPTION("exclude", "PATTERN", "leave these topics out", OPTION_LIST, excluded, 0, 0),
	OPTION("qos", "K=V,...", "QoS words, see below", OPTION_TEXT, qos, 0, 0),
	OPTION("partition", "P", "read from this partition too", OPTION_LIST, partitions, 0, 0),
	OPTION("filter", "EXPR", "take only samples that satisfy it", OPTION_TEXT, filter, 0, 0),
	OPTION("param", "V", "value of %0, then of %1 … in the filter", OPTION_LIST, parameters, 0,
	       0),
	OPTION("resume", "FILE",
	       "go on from the position in FILE, and keep it there; needs a store", OPTION_TEXT,
	       resume, 0, 0),
	OPTION("since", "TIME", "without a position, start at this source time in the store",
	       OPTION_TEXT, since, 0, 0),
	OPTION("confirmed", NULL, "take only what a store has on disk", OPTION_FLAG, confirmed, 0,
	       0),
	OPTION("stores", "N", "with --confirmed, what N stores have", OPTION_NUMBER, stores, 1,
	       APUS_STORES_MAX),
	OPTION("stream", "NAME", "take only this stream; needs a store", OPTION_TEXT, stream, 0, 0),
	OPTION("first", "N", "start at this number of the stream", OPTION_NUMBER, first, 1,
	       APUS_STREAM_NUMBER_MAX),
	OPTION("last", "N", "end behind this number; 1 if --timeout comes first", OPTION_NUMBER,
	       last, 1, APUS_STREAM_NUMBER_MAX),
	OPTION("watch", "FILE", "take only the keys in FILE, one a line; follow its changes",
	       OPTION_TEXT, watch, 0, 0),
	OPTION("watch-member", "M", "the member that --watch lists (default: the key)", OPTION_TEXT,
	       watch_member, 0, 0),
	OPTION("count", "N", "end after N lines; with --rate, N samples", OPTION_NUMBER, count, 1,
	       INT64_MAX),
	OPTION("timeout", "S", "end after S seconds; 1 if --count is not reached", OPTION_SECONDS,
	       timeout_ns, 0, 0),
	OPTION("json", NULL, "one JSON object a line", OPTION_FLAG, json, 0, 0),
	OPTION("rate", NULL, "print only rate, bandwidth and size, once a second", OPTION_FLAG,
	       rate, 0, 0),
	OPTION("full", NULL, "do not shorten long arrays and strings on a terminal", OPTION_FLAG,
	       full, 0, 0),
	OPTION("stats", NULL, "print the reader's counters on stderr at the end", OPTION_FLAG,
	       stats, 0, 0),
	NEVER_BLOCK_OPTION(struct values),
	ROS_OPTIONS(struct values),
	SESSION_OPTIONS(struct values),
};

/* One run. */
struct subscriber {
	const struct values *values;
	const char *topic;
	const struct apus_type *type;
	struct session session;
	int64_t ros_deadline_ns; /* the wait for a publisher counts against --timeout */
	struct readers readers;
	struct apus_reader
		*reader; /* the widest; NULL while a filter or a guess waits for its type */
	struct apus_reader *placeholder; /* stands in for the reader meanwhile */
	struct apus_graph_watch *watch;  /* signals writer_fd meanwhile */
	int writer_fd;
	int64_t guess_ns; /* monotonic: when a guess or the placeholder is announced */
	struct printer printer;
	struct meter meter;
	struct bookmark bookmark;
	struct watch_file list;
	bool is_behind; /* the last drain() ended before the history was empty */
	int64_t printed;
	uint64_t unprinted; /* best-effort samples that still waited at the end */
	uint32_t unsaved;   /* lines since note_position() */
	const struct qos_words *words;
	bool given_up; /* on finding the type out */
	/* Why the filter does not fit the guessed type; while there is no reader. */
	struct apus_filter_error filter_error;
};

/* ---- taking ------------------------------------------------------------------------------------- */

static bool enough(const struct subscriber *s)
{
	return s->values->count > 0 && s->printed >= s->values->count;
}

static bool resumes(const struct subscriber *s)
{
	return s->values->resume || s->values->since || s->values->confirmed || s->values->stream;
}

/* True once the reader has received all numbers up to --last. */
static bool has_ended(const struct subscriber *s)
{
	return s->values->last && s->reader &&
	       apus_reader_resume_state(s->reader) == APUS_RESUME_ENDED;
}

static void measure(struct subscriber *s, const struct apus_sample *sample)
{
	if (!sample->info.valid_data)
		return;
	meter_add(&s->meter, sample->payload_bytes);
	s->printed++;
}

static uint64_t lost_total(const struct subscriber *s)
{
	struct apus_lost_status lost = {0};

	if (s->reader)
		apus_reader_lost_status(s->reader, NULL, &lost);
	return lost.total;
}

static void print_rate(struct subscriber *s)
{
	meter_print(&s->meter, session_now_ns(), lost_total(s),
		    s->values->json ? s->printer.topic_json : NULL);
}

/* When the wait for samples has to end: at the deadline, or for the next line of --rate. */
static int64_t wake_time(const struct subscriber *s, int64_t deadline)
{
	int64_t due = s->meter.begun_ns + METER_INTERVAL_NS;

	return s->values->rate && due < deadline ? due : deadline;
}

/* A kill repeats only the lines since the last such call. */
static int note_position(struct subscriber *s)
{
	s->unsaved = 0;
	return fflush(stdout) != 0 || ferror(stdout) ? printer_complain_output()
						     : bookmark_note(&s->bookmark, s->reader);
}

/* A writer can write and dispose in one change. No later sample then shows the end of the instance. */
static bool has_disposed(struct apus_reader *reader, const struct apus_sample_info *info)
{
	struct apus_sample next;
	int n;

	if (!info->valid_data || info->instance_state != APUS_STATE_DISPOSED)
		return false;
	n = apus_read(reader, &next, 1, &(struct apus_select){.instance = info->instance});
	if (n > 0)
		apus_return(reader, &next, 1);
	return n == 0 || n == APUS_ENOENT;
}

static void consume(struct subscriber *s, struct apus_reader *reader, struct apus_sample *sample)
{
	if (s->values->rate)
		measure(s, sample);
	else
		s->printed += printer_print(&s->printer, sample);
	if (!s->values->rate && !enough(s) && has_disposed(reader, &sample->info)) {
		printer_print_dispose(&s->printer, sample);
		s->printed++;
	}
	apus_return(reader, sample, 1);
}

/* Prints what is there, until the clock reads until_ns. One by one is in order of reception; a batch
 * comes instance by instance. */
static int drain(struct subscriber *s, int64_t until_ns)
{
	struct apus_reader *reader;
	struct apus_sample sample;

	for (uint64_t taken = 1; s->reader && !enough(s); taken++) {
		int n = readers_take(&s->readers, &sample, &reader);

		if (n < 0)
			return complain_failed("cannot take: %s", apus_last_error(n));
		s->is_behind = n > 0;
		if (n == 0)
			break;
		consume(s, reader, &sample);
		if (s->values->resume && ++s->unsaved == BURST && note_position(s) != EXIT_DONE)
			return EXIT_FAILED;
		if (taken % BURST == 0 &&
		    (session_stopped(&s->session) || session_now_ns() >= until_ns))
			break;
	}
	if (session_now_ns() >= wake_time(s, APUS_INFINITE_NS))
		print_rate(s);
	return fflush(stdout) != 0 || ferror(stdout) ? printer_complain_output() : EXIT_DONE;
}

static struct apus_qos actual_qos(const struct subscriber *s)
{
	return endpoint_overridden(&s->values->session, s->topic, false,
				   readers_qos(&s->readers, readers_widest(&s->readers)));
}

/* Deals with the samples that arrived before the end and still wait. A reliable reader has acknowledged them,
 * so it prints them. A reader with a position file gets them in its next run. */
static int drain_rest(struct subscriber *s)
{
	const int64_t end_ns = session_now_ns();
	const bool is_reliable = actual_qos(s).reliability == APUS_RELIABLE;
	bool is_older = s->reader && !s->values->resume && (is_reliable || s->is_behind);
	struct apus_reader *reader;
	struct apus_sample sample;

	while (is_older && !enough(s) && !ferror(stdout) &&
	       readers_take(&s->readers, &sample, &reader) == 1) {
		is_older = sample.info.reception_time_ns <= end_ns;
		if (is_reliable) {
			consume(s, reader, &sample);
			continue;
		}
		s->unprinted += is_older && sample.info.valid_data;
		apus_return(reader, &sample, 1);
	}
	return fflush(stdout) != 0 || ferror(stdout) ? printer_complain_output() : EXIT_DONE;
}

/* Saves the position behind the lines that have been written out. */
static int keep_position(struct subscriber *s)
{
	const int rc = bookmark_save(&s->bookmark, s->reader);
	const int state = apus_reader_resume_state(s->reader);

	return rc == EXIT_DONE && state < 0 && !s->is_behind
		       ? complain_failed("%s", apus_last_error(state))
		       : rc;
}

/* ---- a type nobody named ------------------------------------------------------------------------ */

/* A writer of the topic that does not write the type at hand. */
struct other_writer {
	const struct subscriber *s;
	struct apus_guid own, guid;
	char type_name[256];
	bool any;     /* writer at all */
	bool found;   /* and of another type */
	bool has_own; /* it announces a type that is not a built-in one */
};

/* Nobody has named the type, and nothing has come yet that shows it. */
static bool is_guess(const struct subscriber *s)
{
	return !s->values->type.name && !s->values->type.idl && !s->values->type.wire_name &&
	       !s->values->session.ros && !s->given_up && s->printed == 0;
}

static bool look_for_other(const struct apus_endpoint_info *e, void *user)
{
	struct other_writer *o = user;

	/* Another program's feed may have an old version of the type. */
	if (!e->is_writer || e->local || strcmp(e->topic, o->s->topic) != 0 ||
	    apus_endpoint_info_feeds_another(e, &o->own))
		return true;
	o->any = true;
	o->has_own = e->complete_hash && !apus_type_builtin_of_hash(e->minimal_hash);
	o->found = strcmp(e->type_name, o->s->type->name) != 0 ||
		   (o->has_own && o->s->type == apus_type_builtin(e->type_name));
	o->guid = e->guid;
	snprintf(o->type_name, sizeof(o->type_name), "%s", e->type_name);
	return false;
}

static bool has_left(const struct subscriber *s, const struct apus_guid *writer)
{
	struct other_writer first = {s, apus_participant_guid(s->session.participant)};

	apus_visit_endpoints(s->session.participant, look_for_other, &first);
	return memcmp(&first.guid, writer, sizeof(*writer)) != 0;
}

static const struct apus_endpoint_data guessed = {
	.user_data = {APUS_GUESSED_TYPE_DATA, sizeof(APUS_GUESSED_TYPE_DATA) - 1}};

static int open_reader(struct subscriber *s);

static int complain_unfit(const struct subscriber *s)
{
	return endpoint_complain_filter(s->values->filter, &s->filter_error);
}

static void on_graph_change(const struct apus_graph_event *event, void *user)
{
	if (event->endpoint && event->endpoint->is_writer)
		eventfd_write(((struct subscriber *)user)->writer_fd, 1);
}

static int start_waiting(struct subscriber *s)
{
	s->guess_ns = session_deadline(GUESS_NS);
	s->writer_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	if (s->writer_fd >= 0 &&
	    apus_graph_watch_create(s->session.participant, on_graph_change, s, &s->watch) == 0)
		return EXIT_DONE;
	return complain_failed("cannot watch the domain: %s", apus_refusal(errno));
}

static void stop_waiting(struct subscriber *s)
{
	if (!s->watch)
		return;
	if (s->placeholder)
		apus_reader_destroy(s->placeholder);
	apus_graph_watch_destroy(s->watch);
	close(s->writer_fd);
	s->placeholder = NULL;
	s->watch = NULL;
}

/* The reader of a filter that does not fit has to wait for its type. Stores and Discovery Servers
 * announce a topic's writers only to its readers, so one without the filter stands in. */
static int open_placeholder(struct subscriber *s)
{
	const struct apus_reader_options options = {.size = sizeof(options),
						    .topic = s->topic,
						    .type = s->type,
						    .qos = &s->words->qos,
						    .data = &guessed};
	int rc = apus_reader_new(s->session.participant, &options, &s->placeholder);

	return rc == 0 ? EXIT_DONE : endpoint_complain_create("reader", rc);
}

/* A writer has confirmed the guess, or there is no writer. Returns an exit code. */
static int keep_guess(struct subscriber *s, bool confirmed)
{
	const bool fits = !s->filter_error.reason[0];

	if (confirmed)
		stop_waiting(s);
	if (s->reader)
		return EXIT_DONE;
	if (confirmed)
		return fits ? open_reader(s) : complain_unfit(s);
	if (s->placeholder || session_now_ns() < s->guess_ns)
		return EXIT_DONE;
	return fits && !s->list.path ? open_reader(s) : open_placeholder(s);
}

/* The first writer of the topic decides: where it writes another type, the reader is made anew with that.
 * Returns an exit code. */
static int follow_writer(struct subscriber *s)
{
	struct other_writer other = {s, apus_participant_guid(s->session.participant)};
	const struct apus_type *type;
	int rc;

	if (s->watch)
		eventfd_read(s->writer_fd, &(eventfd_t){0});
	apus_visit_endpoints(s->session.participant, look_for_other, &other);
	if (!other.found)
		return keep_guess(s, other.any);
	/* A user's type may have the name of a built-in one. */
	type = other.has_own ? NULL : apus_type_builtin(other.type_name);
	rc = type ? 0 : apus_type_lookup(s->session.participant, &other.guid, LOOKUP_NS, &type);
	/* A reader of that name may hold samples of this writer, and would misread them. */
	if (s->reader && (rc == 0 || strcmp(other.type_name, s->type->name) == 0)) {
		readers_close(&s->readers);
		s->reader = NULL;
	}
	if (rc != 0) {
		complain(
			"cannot get type %s from the writer of topic %s (%s); pass its definition with --idl FILE",
			other.type_name, s->topic, apus_strerror(rc));
		if (has_left(s, &other.guid))
			return EXIT_DONE; /* the next writer may stay longer */
		s->given_up = true;
		stop_waiting(s);
		return s->reader ? EXIT_DONE : EXIT_USAGE;
	}
	if (!printer_set_type(&s->printer, type))
		return complain_failed("no memory");
	stop_waiting(s);
	s->type = type;
	/* XCDR1 is what a writer offers by default; what is not final may come as XCDR2 only. Both are read. */
	return open_reader(s);
}

/* When follow_writer() is due, unless writer_fd calls for it earlier. */
static int64_t next_look(const struct subscriber *s)
{
	if (!s->watch)
		return is_guess(s) || s->list.path ? session_deadline(WATCH_NS) : APUS_INFINITE_NS;
	return s->reader || s->placeholder ? APUS_INFINITE_NS : s->guess_ns;
}

/* Prints samples until there are enough, the time is over or a signal comes. */
static int receive(struct subscriber *s)
{
	int64_t deadline =
		s->session.node ? s->ros_deadline_ns : session_deadline(s->values->timeout_ns);
	bool is_whole = false;
	int rc = EXIT_DONE;

	s->meter.begun_ns = session_now_ns();
	do {
		int64_t wake = wake_time(s, deadline);
		int64_t until = next_look(s);

		if (resumes(s) && s->reader && s->bookmark.due_ns < wake)
			wake = s->bookmark.due_ns;
		session_wait(&s->session, s->watch ? s->writer_fd : readers_fd(&s->readers),
			     until < wake ? until : wake);
		/* A provisional reader prints nothing before its writer's type is checked. */
		if (s->watch && s->reader)
			rc = follow_writer(s);
		if (rc == EXIT_DONE && !s->watch && readers_have_news(&s->readers) && s->reader)
			rc = open_reader(s);
		is_whole = has_ended(s);
		if (rc == EXIT_DONE)
			rc = drain(s, s->list.path && until < wake ? until : wake);
		watch_file_follow(&s->list, s->reader);
		if (rc == EXIT_DONE && resumes(s) && s->reader &&
		    session_now_ns() >= s->bookmark.due_ns)
			rc = keep_position(s);
		if (!is_guess(s))
			stop_waiting(s);
		if (rc == EXIT_DONE && is_guess(s) && !s->session.stopped &&
		    session_now_ns() < deadline)
			rc = follow_writer(s);
	} while (rc == EXIT_DONE && !enough(s) && (!is_whole || s->is_behind) &&
		 !s->session.stopped && session_now_ns() < deadline);
	if (rc == EXIT_DONE)
		rc = drain_rest(s);
	if (s->meter.samples > 0)
		print_rate(s);
	return rc == EXIT_DONE && resumes(s) && s->reader ? keep_position(s) : rc;
}

/* Reports all that was not printed. It is a failure if the command could not decode a sample, or refused one. */
static int report_losses(struct subscriber *s)
{
	const struct apus_qos qos = actual_qos(s);
	struct reader_losses losses = losses_of_reader(s->reader, qos.reliability == APUS_RELIABLE);
	/* Without a limit in the QoS, such a type's own length is the limit. */
	const bool is_type_limit = !qos.max_sample_bytes && s->type->extensibility == APUS_FINAL &&
				   apus_type_max_bytes(s->type, APUS_XCDR1) != 0;
	const uint64_t too_long = is_type_limit ? losses.too_large : 0;
	const uint64_t unfit = losses.malformed + too_long;
	const uint64_t undecoded = s->printer.left_out + unfit;
	const uint64_t refused = losses.too_large - too_long + losses.no_instance;

	losses.too_large -= too_long;
	losses.total -= unfit < losses.total ? unfit : losses.total;
	losses.is_durable = qos.durability != APUS_VOLATILE;
	apus_log_flush();
	if (s->unprinted > 0)
		complain("%" PRIu64 " samples had arrived and were not printed before the end; "
			 "read the output faster, or run longer",
			 s->unprinted);
	losses_report(&losses);
	if (undecoded > 0)
		complain("%" PRIu64 " samples were left out: they do not fit this reader's %s, "
			 "as when a string or sequence exceeds its bound; %s",
			 undecoded, s->type->name,
			 s->values->session.ros
				 ? "pass the publisher's interface files with --msg-path"
				 : "pass the writer's own IDL with --idl FILE, or get its type by "
				   "leaving out --idl and --type");
	if (refused > 0)
		complain("%" PRIu64 " samples were refused for their size or for the number of "
			 "instances; raise max_sample_bytes or max_instances with --qos",
			 refused);
	return undecoded + refused > 0 ? EXIT_FAILED : EXIT_DONE;
}

static void print_stat(const struct apus_stat *stat, void *user)
{
	(void)user;
	fprintf(stderr, "%s %" PRIu64 "\n", stat->name, stat->value);
}

static int subscribe(struct subscriber *s)
{
	int rc = receive(s);
	uint32_t matched = s->reader ? apus_reader_matched(s->reader) : 0;
	bool is_short = s->values->count > 0 && !enough(s);
	const bool is_cut = s->values->last && !enough(s) && !has_ended(s);

	if (rc != EXIT_DONE)
		return rc;
	if (s->filter_error.reason[0] && !s->reader) {
		explain_unmatched(s->session.participant, s->topic, NULL, NULL, true);
		complain("no writer has told the type, so it is taken to be %s", s->type->name);
		return complain_unfit(s);
	}
	if (is_short)
		complain("%s after %" PRId64 " of %" PRId64 " lines; %u writers are matched",
			 s->session.stopped ? "stopped"
			 : has_ended(s)     ? "the range has ended"
					    : "time is over",
			 s->printed, s->values->count, matched);
	if (resumes(s) && s->reader && apus_reader_resume_state(s->reader) == APUS_RESUME_WAITING)
		complain("%s served topic %s; run `apus store --db FILE` in this domain",
			 s->values->stores > 1 ? "too few stores have" : "no store has", s->topic);
	if (is_cut)
		complain("number %" PRId64 " of the stream has not come", s->values->last);
	if (s->printed == 0 && matched == 0 && !s->session.stopped)
		explain_unmatched(s->session.participant,
				  s->reader ? apus_reader_topic(s->reader) : s->topic, NULL,
				  s->reader, is_short);
	if (s->printed == 0 && matched > 0 && !qos_words_gives(s->words, APUS_POLICY_DURABILITY) &&
	    readers_miss_history(&s->readers))
		complain("a writer is durable, and may hold earlier samples; get them with --qos "
			 "reliability=reliable,durability=transient_local");
	if (s->values->stats && s->reader)
		apus_visit_reader_stats(s->reader, print_stat, NULL);
	rc = s->reader ? report_losses(s) : EXIT_DONE;
	return rc == EXIT_DONE && (is_short || is_cut) ? EXIT_TIMED_OUT : rc;
}

/* ---- setting up --------------------------------------------------------------------------------- */

static int create_reader(struct subscriber *s, struct apus_reader_options options,
			 struct apus_reader **reader_out)
{
	const struct apus_watch_list list = {s->list.keys, s->list.count, s->values->watch_member};
	const struct apus_stream_range range = {s->values->stream, s->values->first,
						s->values->last};

	if (s->session.node)
		return apus_ros_subscription_new(s->session.node, &options, 0, reader_out);
	options.data = s->watch ? &guessed : NULL;
	options.watch = s->list.path ? &list : NULL;
	options.resume = resumes(s) ? &s->bookmark.start : NULL;
	options.range = range.stream ? &range : NULL;
	options.confirmed_only = s->values->confirmed;
	options.stores = (uint32_t)s->values->stores;
	return apus_reader_new(s->session.participant, &options, reader_out);
}

static int open_reader_of_kind(struct subscriber *s, enum reader_kind kind)
{
	const struct apus_qos qos = readers_qos(&s->readers, kind);
	struct apus_filter_error error = {0, 0, ""};
	const struct apus_reader_options options = {
		.size = sizeof(options),
		.type_name = s->values->type.wire_name,
		.topic = s->topic,
		.type = s->type,
		.qos = &qos,
		.never_blocks = qos.reliability != s->words->qos.reliability,
		.filter_expression = s->values->filter,
		.filter_parameters = s->values->parameters.items,
		.filter_parameter_count = s->values->parameters.count,
		.filter_error = &error,
	};
	struct apus_reader *reader;
	int rc = create_reader(s, options, &reader);

	if (rc == 0) {
		readers_add(&s->readers, kind, reader);
		s->reader = s->readers.at[readers_widest(&s->readers)];
	}
	if (rc == APUS_EFILTER && s->list.path && !error.reason[0])
		return watch_file_complain(&s->list, rc, "");
	if (rc == 0)
		return resumes(s) ? bookmark_save(&s->bookmark, s->reader) : EXIT_DONE;
	if (rc == APUS_EFILTER)
		return endpoint_complain_filter(s->values->filter, &error);
	if (rc == APUS_EINVAL && s->values->resume)
		return complain("--resume %s: %s", s->values->resume, apus_last_error(rc));
	if (s->session.node)
		return (rc == APUS_EPERM ? complain_failed : complain)(
			"cannot create the subscription: %s", apus_ros_error());
	return endpoint_complain_create("reader", rc);
}

/* Opens the readers that the topic's writers need. */
static int open_reader(struct subscriber *s)
{
	const unsigned missing = readers_missing(&s->readers);
	int rc = EXIT_DONE;

	for (unsigned kind = 0; kind < KIND_COUNT && rc == EXIT_DONE; kind++)
		if (missing >> kind & 1)
			rc = open_reader_of_kind(s, kind);
	return rc;
}

/* A reader with a given type and QoS stays alone, since scripts count their matches. With --ros,
 * follow_publishers() chooses the durability. */
static bool follows_durability(const struct subscriber *s)
{
	const struct values *v = s->values;

	return !qos_words_gives(s->words, APUS_POLICY_DURABILITY) && (!*v->qos || is_guess(s)) &&
	       !resumes(s) && !v->watch && !v->rate && !s->session.node;
}

static int open_and_subscribe(struct subscriber *s)
{
	int rc = s->session.node ? EXIT_DONE
				 : session_open(&s->session, &s->values->session, "apus sub");

	if (rc != EXIT_DONE)
		return rc;
	if (s->filter_error.reason[0])
		note("the filter does not fit %s (%s); a writer of %s is to tell its type",
		     s->type->name, s->filter_error.reason, s->topic);
	rc = readers_init(&s->readers, s->session.participant, s->topic, s->words,
			  follows_durability(s));
	if (rc == EXIT_DONE)
		rc = is_guess(s) ? start_waiting(s) : open_reader(s);
	if (rc == EXIT_DONE) {
		session_report(&s->session, &s->values->session);
		rc = subscribe(s);
	}
	stop_waiting(s);
	readers_fini(&s->readers);
	return rc;
}

/* Before anything is announced. What a guessed type does not have, the writer's may; that something is missing
 * at the end of the expression no type will change. */
static int check_filter(struct subscriber *s)
{
	const struct values *v = s->values;
	struct apus_filter *filter = NULL;
	struct apus_filter_error error;
	struct apus_config *config;
	int rc;

	if (!v->filter)
		return v->parameters.count ? complain("--param %s: there is no --filter",
						      v->parameters.items[0])
					   : EXIT_DONE;
	rc = session_settings(&v->session, &config);
	if (rc != EXIT_DONE)
		return rc;
	rc = apus_filter_open_with(config, s->type, v->filter, v->parameters.items,
				   v->parameters.count, &filter, &error);
	apus_filter_close(filter);
	if (rc == APUS_EFILTER && is_guess(s) && error.length > 0) {
		s->filter_error = error;
		return EXIT_DONE;
	}
	if (rc == APUS_EFILTER)
		return endpoint_complain_filter(v->filter, &error);
	return rc == 0 ? EXIT_DONE : complain_failed("--filter: %s", apus_last_error(rc));
}

/* Joins as a node, and takes what the options leave open from the topic's publishers. */
static int follow_publishers(struct subscriber *s, struct apus_qos *qos)
{
	const struct values *v = s->values;
	char topic[APUS_ROS_NAME_BYTES];
	struct ros_offer offer;
	int rc =
		v->type.name ? ros_load_type(&v->msg_paths, v->type.name, "", &s->type) : EXIT_DONE;

	if (rc == EXIT_DONE)
		rc = session_open(&s->session, &v->session, "apus sub");
	if (rc == EXIT_DONE)
		rc = ros_topic(&s->session, "rt", s->topic, "", topic);
	s->ros_deadline_ns = session_deadline(v->timeout_ns);
	if (rc != EXIT_DONE || (s->type && *v->qos))
		return rc;
	rc = ros_await_writers(&s->session, topic, s->ros_deadline_ns, &offer);
	if (rc != EXIT_DONE)
		return rc;
	if (!*v->qos && offer.all_reliable) {
		qos->reliability = APUS_RELIABLE;
		qos->durability = offer.all_latched ? APUS_TRANSIENT_LOCAL : APUS_VOLATILE;
	}
	return s->type ? EXIT_DONE : ros_load_type(&v->msg_paths, offer.type_name, "", &s->type);
}

static int check_and_run(struct subscriber *s)
{
	static struct qos_words words;
	int rc = endpoint_check_topic(s->topic);

	if (rc == EXIT_DONE)
		rc = endpoint_qos(&s->values->session, s->topic, s->values->qos,
				  &s->values->partitions, false, &words);
	if (rc == EXIT_DONE && s->values->session.ros)
		rc = follow_publishers(s, &words.qos);
	if (rc != EXIT_DONE)
		return rc;
	if (!s->type)
		s->type = endpoint_type(&s->values->type, true);
	if (!s->type)
		return EXIT_USAGE;
	rc = check_filter(s);
	if (rc == EXIT_DONE && resumes(s)) {
		rc = bookmark_open(&s->bookmark, s->values->resume, s->values->since);
		words.qos.reliability = APUS_RELIABLE;
		if (words.qos.durability < APUS_TRANSIENT)
			words.qos.durability = APUS_TRANSIENT;
	}
	if (rc != EXIT_DONE)
		return rc;
	/* A line for each sample is what the command is for. */
	if (!words.history_given)
		words.qos.history = APUS_KEEP_ALL;
	s->words = &words;
	text_to_json(s->topic, s->printer.topic_json, sizeof(s->printer.topic_json));
	s->printer.as_json = s->values->json;
	s->printer.shortens = !s->values->json && !s->values->full && isatty(STDOUT_FILENO);
	rc = printer_set_type(&s->printer, s->type) ? open_and_subscribe(s)
						    : complain_failed("no memory");
	printer_fini(&s->printer);
	return rc;
}

/* The option that needs a single topic, or NULL. */
static const char *single_topic_option(const struct values *v)
{
	if (v->resume || v->since)
		return v->resume ? "--resume" : "--since";
	if (v->confirmed || v->stream)
		return v->stream ? "--stream" : "--confirmed";
	if (v->watch || v->stats)
		return v->watch ? "--watch" : "--stats";
	return v->type.wire_name ? "--type-name" : NULL;
}

/* Takes patterns, and a rate that needs no type. Returns an exit code, or -1 for one topic and a typed reader. */
static int run_overview(struct values *v, char **topics, int count)
{
	static struct qos_words words;
	const char *single = single_topic_option(v);
	const bool is_one_topic =
		count == 1 && !v->excluded.count && (single || !strpbrk(topics[0], "*?["));
	char ros_name[APUS_ROS_NAME_BYTES], *ros_topics[] = {ros_name};
	int rc = EXIT_DONE;

	if (is_one_topic && (single || !v->rate || v->filter || v->type.name || v->type.idl))
		return -1;
	if (single)
		return complain("%s needs one topic, and no pattern", single);
	for (int i = 0; i < count && rc == EXIT_DONE; i++)
		rc = endpoint_check_topic(topics[i]);
	if (rc == EXIT_DONE)
		rc = endpoint_qos(&v->session, is_one_topic ? topics[0] : NULL, v->qos,
				  &v->partitions, false, &words);
	if (rc != EXIT_DONE)
		return rc;
	if (!overview_takes_qos(&words))
		return is_one_topic
			       ? -1
			       : complain("--qos %s: patterns take only reliability, partition "
					  "and a durability up to transient_local",
					  v->qos);
	if (is_one_topic && v->session.ros && *topics[0] != '/') {
		snprintf(ros_name, sizeof(ros_name), "/%s", topics[0]);
		topics = ros_topics;
	}
	return overview_run(&(struct overview_options){
		(const char *const *)topics, (size_t)count, is_one_topic, &v->excluded,
		&v->parameters, &v->msg_paths, &v->session, &v->type, &words, v->filter, v->count,
		v->timeout_ns, v->json, v->rate, v->full});
}

static int run(const struct command *command, int argc, char **argv)
{
	static struct values values = {.qos = "", .timeout_ns = APUS_INFINITE_NS};
	static struct subscriber subscriber = {.values = &values};
	int word_count, rc;

	session_options_default(&values.session);
	rc = options_parse(command, argc, argv, &values, &word_count);
	if (rc != EXIT_DONE)
		return rc < 0 ? EXIT_DONE : rc;
	if (values.session.ros ? values.type.idl != NULL : values.msg_paths.count > 0)
		return complain("--ros takes its types from --msg-path, and others from --idl");
	if (values.session.ros && resumes(&subscriber))
		return complain("--ros: a store keeps no ROS 2 topics, so they cannot be resumed");
	if (word_count == 0 && !values.rate)
		return complain("a topic is wanted: apus sub %s", command->words);
	if (values.watch && values.session.ros)
		return complain("--watch does not go with --ros; use --filter");
	if (values.watch_member && !values.watch)
		return complain("--watch-member %s: there is no --watch", values.watch_member);
	if (values.stores && !values.confirmed)
		return complain("--stores counts only with --confirmed");
	if ((values.first || values.last) && !values.stream)
		return complain(
			"--first and --last are numbers of a stream; name it with --stream");
	if (values.last && values.last < values.first)
		return complain("--last %" PRId64 " lies before --first", values.last);
	rc = run_overview(&values, argv, word_count);
	if (rc >= 0)
		return rc;
	subscriber.topic = argv[0];
	subscriber.list.path = values.watch;
	rc = values.watch ? watch_file_load(&subscriber.list) : EXIT_DONE;
	if (rc == EXIT_DONE)
		rc = check_and_run(&subscriber);
	watch_file_free(&subscriber.list);
	if (subscriber.session.participant)
		session_close(&subscriber.session);
	return rc;
}

const struct command cmd_sub = {
	"sub",
	"TOPIC|PATTERN... [OPTIONS]",
	"Print what arrives on topics, or measure their rates.",
	"With --json: {\"topic\",\"writer\",\"seq\",\"source_time\",\"state\",\"data\"}; source_time in\n"
	"nanoseconds since 1970, state one of alive, disposed, no_writers. Without --count and\n"
	"--timeout it runs until SIGINT or SIGTERM.\n\n"
	"Several topics or shell patterns take the writers of all partitions and ownership kinds, and\n"
	"each line names its topic. --rate needs no type, and without a topic it shows the whole domain.\n"
	"The command also prints the history of durable writers, unless --qos names a durability, or\n"
	"goes with --type or --idl on one topic.\n\n"
	"Without --type and --idl, the command gets the type from a writer of the topic, and assumes\n"
	"ShapeType until then. The reader is created once a writer is known, or after a\n"
	"second without one. A filter that does not fit ShapeType waits for the writer.\n\n" ENDPOINT_QOS_HELP
	"--resume, --since, --confirmed and --stream make the reader reliable and at least transient.\n"
	"The history is keep_all unless given, and the reader best effort: it may miss what is sent while\n"
	"it is being matched, or faster than it takes. With reliability=reliable it gets what a matched\n"
	"keep_all writer sends, and prints all that has arrived before it ends. A keep_last writer can still\n"
	"replace samples. The exit code is 3 if samples did not fit the type or a limit. The last lines\n"
	"on stderr count what was lost.\n",
	options,
	sizeof(options) / sizeof(options[0]),
	run,
};
