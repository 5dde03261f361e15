/* SPDX-License-Identifier: Apache-2.0 */
/* `apus replay`: publishes a recording with its QoS and timing, one writer for each track. */
#include <inttypes.h>
#include <unistd.h>

#include <apus/log.h>
#include <apus/observe.h>

#include "tools/apus/commands.h"
#include "toolkit/common/endpoint.h"
#include "tools/replay/clock.h"
#include "toolkit/common/display.h"
#include "toolkit/common/losses.h"
#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"
#include "toolkit/common/text.h"
#include "toolkit/recording/layout.h"
#include "tools/replay/keyboard.h"
#include "tools/replay/pace.h"
#include "tools/replay/preroll.h"
#include "tools/replay/selection.h"
#include "tools/replay/succession.h"
#include "tools/replay/throttle.h"
#include "toolkit/common/ros.h"
#include "toolkit/common/words.h"

#define NS_PER_SEC INT64_C(1000000000)
#define SLICE_NS   (NS_PER_SEC / 10)
/* The pause before the first sample, in which readers learn of the writers. */
#define DISCOVERY_NS (NS_PER_SEC / 2)
#define MATCHED_NS   (NS_PER_SEC / 5)
#define TICK_NS      (NS_PER_SEC / 40)
/* Skipped changes between two checks for a signal. */
#define SIGNAL_STRIDE 256

struct values {
	struct session_options session;
	struct selection selection;
	struct catalog catalog;
	struct option_list renames;
	const char *rate, *qos, *max_sample;
	int64_t readers, timeout_ns, delay_ns, linger_ns, tick_ns;
	bool fast, loop, keep_times, clock;
};

#define OPTION(name, argument, help, kind, field, min, max) \
	OPTION_ROW(name, argument, help, kind, 0, offsetof(struct values, field), min, max)

static const struct option options[] = {
	OPTION("rate", "FACTOR", "speed; 2 is twice the recorded one (default: 1)", OPTION_TEXT,
	       rate, 0, 0),
	OPTION("fast", NULL, "as fast as the reliable readers take the samples", OPTION_FLAG, fast,
	       0, 0),
	OPTION("loop", NULL, "start again at the end, until SIGINT or SIGTERM", OPTION_FLAG, loop,
	       0, 0),
	SELECTION_OPTIONS(struct values),
	OPTION("rename", "OLD=NEW", "publish topic OLD as NEW", OPTION_LIST, renames, 0, 0),
	OPTION("qos", "K=V,...", "QoS words that replace the recorded ones", OPTION_TEXT, qos, 0,
	       0),
	OPTION("wait-matched", "N", "first wait until each topic has N readers", OPTION_NUMBER,
	       readers, 0, 65536),
	OPTION("timeout", "S", "longest wait for readers or their acknowledgements (default: 30)",
	       OPTION_SECONDS, timeout_ns, 0, 0),
	OPTION("delay", "S", "pause before the first sample (default: 0.5; 0.2 after a wait)",
	       OPTION_SECONDS, delay_ns, 0, 0),
	OPTION("linger", "S", "keep the writers for S seconds after the end", OPTION_SECONDS,
	       linger_ns, 0, 0),
	OPTION("keep-times", NULL, "send the recorded source times, not the present time",
	       OPTION_FLAG, keep_times, 0, 0),
	OPTION("clock", NULL, "publish the recorded time on /clock, for ROS's use_sim_time",
	       OPTION_FLAG, clock, 0, 0),
	OPTION("clock-rate", "HZ", "the same, this often a second (default: 40)", OPTION_RATE,
	       tick_ns, 0, 0),
	OPTION("max-sample", "SIZE", MAX_SAMPLE_HELP, OPTION_TEXT, max_sample, 0, 0),
	CATALOG_OPTIONS(struct values),
	CATALOG_ROS_OPTION(struct values),
	SESSION_OPTIONS(struct values),
};

/* A selected track. */
struct output {
	struct player player;
	struct throttle throttle;
	struct apus_filter *filter;
	uint64_t refused;
	bool is_gone; /* its writer has ended before --start, and has taken its history along */
};

struct replay {
	struct values values;
	struct session session;
	struct recording recording;
	struct last_values preroll;
	struct sim_clock clock;
	struct succession succession;
	struct pace pace;
	struct apus_publisher *publishers[2];
	int64_t rate_billionths;
	int64_t ticked_ns; /* the recorded time of the last tick of /clock */
	uint32_t max_sample_bytes;
	uint64_t published, refused;
};

/* ---- setting up ---- */

/* The new name that --rename gives a topic, or NULL. Either name may contain "=". */
static const char *renamed(const char *rename, const struct track *t)
{
	size_t bytes = strlen(t->name);

	return strncmp(rename, t->name, bytes) == 0 && rename[bytes] == '=' ? rename + bytes + 1
									    : NULL;
}

static const char *topic_for(const struct values *v, const struct track *t, char *ros_name)
{
	for (uint32_t i = 0; i < v->renames.count; i++) {
		const char *name = renamed(v->renames.items[i], t);

		if (name)
			return t->is_ros ? ros_dds_topic(name, ros_name) : name;
	}
	return t->publication.topic;
}

static int check_renames(const struct replay *r)
{
	for (uint32_t i = 0; i < r->values.renames.count; i++) {
		const char *rename = r->values.renames.items[i];
		const struct track *t = r->recording.tracks;

		while (t && !renamed(rename, t))
			t = t->next;
		if (!t)
			return complain("--rename %s: not OLD=NEW with a recorded topic OLD",
					rename);
		if (endpoint_check_topic(renamed(rename, t)) != EXIT_DONE)
			return EXIT_USAGE;
	}
	return EXIT_DONE;
}

static bool is_playable(const struct track *t)
{
	if (strcmp(t->encoding, "cdr") != 0)
		complain(
			"warning: topic %s is left out: its encoding is \"%s\", and DDS carries CDR",
			shown(t->name), shown(t->encoding));
	else if (!*t->publication.type_name)
		complain("warning: topic %s is left out: the file names no type for it",
			 shown(t->name));
	else
		return true;
	return false;
}

static int select_tracks(struct replay *r)
{
	struct option_list *settings = &r->values.session.settings;
	bool any = false, by_hash = false;

	for (struct track *t = r->recording.tracks; t; t = t->next) {
		struct output *o;

		if (!t->is_selected || t->sample_count + t->event_count == 0 || !is_playable(t))
			continue;
		t->user = o = calloc(1, sizeof(*o));
		if (!o || !selection_open_filter(&r->values.selection, t, &o->filter))
			return complain_failed("no memory");
		any = true;
		by_hash |= !t->type && t->event_count > 0;
	}
	/* A dispose that has only a key hash cannot cross shared memory. Later settings still win. */
	if (by_hash && settings->count < OPTION_LIST_MAX) {
		memmove(settings->items + 1, settings->items, settings->count++ * sizeof(char *));
		settings->items[0] = "shm=off";
	}
	return any ? EXIT_DONE : complain_failed("the recording has no samples to publish");
}

/* A replay that can reach a ROS graph is a node, so that ROS's variables keep it from a live robot. */
static int choose_node(struct replay *r)
{
	struct values *v = &r->values;
	char ros_name[ROS_NAME_BYTES];

	if (v->clock && !v->tick_ns)
		v->tick_ns = TICK_NS;
	v->session.ros = v->tick_ns > 0;
	for (const struct track *t = r->recording.tracks; t; t = t->next) {
		const char *topic = t->user ? topic_for(v, t, ros_name) : "";

		v->session.ros |= ros_owns_topic(topic);
		if (v->tick_ns && strcmp(topic, SIM_CLOCK_TOPIC) == 0)
			return complain(
				"the recording has a clock of its own; leave out --clock, or add --exclude %s",
				shown(t->name));
	}
	return EXIT_DONE;
}

/* Other tools do not record the data representation, so the first sample of a track shows it. */
static void find_representations(struct replay *r)
{
	struct apus_raw_sample s;
	size_t open = 0;
	struct track *t;

	for (t = r->recording.tracks; t; t = t->next)
		open += t->user && !t->is_ros && t->publication.qos.representation_count == 0;
	recording_rewind(&r->recording, 0, APUS_INFINITE_NS);
	while (open > 0 && (t = recording_next(&r->recording, &s))) {
		if (t->is_ros || t->publication.qos.representation_count > 0)
			continue;
		publication_offer_representation(&t->publication.qos, s.payload, s.payload_bytes);
		open -= t->publication.qos.representation_count;
	}
}

static int create_writers(struct replay *r)
{
	const struct values *v = &r->values;
	int rc = EXIT_DONE;

	for (struct track *t = r->recording.tracks; t && rc == EXIT_DONE; t = t->next) {
		char ros_name[ROS_NAME_BYTES];
		const struct player_options options = {r->session.participant,
						       r->publishers,
						       topic_for(v, t, ros_name),
						       v->qos,
						       r->max_sample_bytes,
						       v->fast || r->rate_billionths > NS_PER_SEC,
						       v->loop,
						       v->keep_times};
		struct output *o = t->user;

		if (o)
			rc = player_init(&o->player, t, &options);
		if (o && rc == EXIT_DONE)
			rc = succession_add(&r->succession, &o->player);
	}
	return rc == EXIT_DONE && v->tick_ns ? sim_clock_init(&r->clock, r->session.node) : rc;
}

static uint64_t durable_changes(const struct track *t)
{
	const struct output *o = t->user;

	return o && o->player.qos.durability != APUS_VOLATILE
		       ? t->sample_count + t->event_count + t->end_count + t->carried_count
		       : 0;
}

/* Reads the skipped part of the recording, up to its last durable change. */
static int collect_preroll(struct replay *r)
{
	const int64_t skipped_ns = r->values.selection.start_ns;
	const uint64_t start_ns = r->recording.start_ns + (uint64_t)skipped_ns;
	struct apus_raw_sample s;
	const struct track *t;
	uint64_t left = 0;
	int rc = EXIT_DONE;

	if (skipped_ns == 0)
		return EXIT_DONE;
	for (t = r->recording.tracks; t; t = t->next)
		left += durable_changes(t);
	recording_rewind(&r->recording, 0, skipped_ns - 1);
	for (uint64_t seen = 1;
	     rc == EXIT_DONE && left > 0 && (t = recording_next(&r->recording, &s)); seen++) {
		struct output *o = t->user;

		if (seen % SIGNAL_STRIDE == 0 && session_stopped(&r->session))
			break;
		left -= durable_changes(t) > 0;
		o->is_gone = s.kind == KIND_WRITER_ENDED &&
			     o->player.qos.durability == APUS_TRANSIENT_LOCAL;
		if (s.kind != KIND_WRITER_ENDED)
			o->player.topic->latest = &o->player;
		if (selection_passes(o->filter, &s))
			rc = preroll_add(&r->preroll, &o->player, &s,
					 (int64_t)(start_ns - (uint64_t)s.reception_time_ns));
	}
	/* The last writer of a topic stays, as in a whole replay. */
	for (t = r->recording.tracks; t; t = t->next) {
		struct output *o = t->user;

		if (o && o->player.topic->latest == &o->player)
			o->is_gone = false;
	}
	return rc;
}

/* ---- waiting ---- */

static struct apus_writer *writer_of(const struct track *t)
{
	return ((const struct output *)t->user)->player.writer;
}

/* A writer of a topic none of whose writers has enough readers, or NULL. They may differ in QoS. */
static struct apus_writer *unmatched_writer(const struct replay *r)
{
	for (const struct track *t = r->recording.tracks; t; t = t->next) {
		const struct track *other = t->user ? r->recording.tracks : NULL;

		while (other && !(other->user && strcmp(other->name, t->name) == 0 &&
				  apus_writer_matched(writer_of(other)) >= r->values.readers))
			other = other->next;
		if (t->user && !other)
			return writer_of(t);
	}
	return NULL;
}

static int await_readers(struct replay *r)
{
	const struct values *v = &r->values;
	int64_t end_ns = session_deadline(v->timeout_ns);
	struct apus_writer *writer;

	while ((writer = unmatched_writer(r))) {
		if (session_now_ns() < end_ns && !session_stopped(&r->session)) {
			apus_writer_wait_matched(writer, (uint32_t)v->readers, SLICE_NS);
			continue;
		}
		complain("topic %s has fewer than %" PRId64 " readers; `apus ls` shows why",
			 shown(apus_writer_topic(writer)), v->readers);
		return EXIT_TIMED_OUT;
	}
	session_wait(&r->session, -1,
		     session_deadline(v->delay_ns >= 0 ? v->delay_ns
				      : v->readers     ? MATCHED_NS
						       : DISCOVERY_NS));
	return EXIT_DONE;
}

/* ---- playing ---- */

/* Returns an exit code. A change that cannot be published is counted, and the replay goes on. */
static int publish(struct replay *r, const struct track *t, struct apus_raw_sample *s)
{
	struct output *o = t->user;
	int64_t end_ns = 0;
	int rc = succession_await_turn(&r->succession, &o->player);

	if (rc != EXIT_DONE)
		return rc;
	if (!r->values.keep_times)
		s->source_time_ns = INT64_MIN;
	while ((rc = player_write(&o->player, s)) == APUS_ETIMEDOUT &&
	       !session_stopped(&r->session)) {
		end_ns = end_ns ? end_ns : session_deadline(r->values.timeout_ns);
		if (session_now_ns() < end_ns)
			continue;
		complain("topic %s: a reader has stopped taking samples; see --timeout",
			 shown(t->name));
		return EXIT_TIMED_OUT;
	}
	r->published += rc == 0;
	if (rc == 0 || r->session.stopped)
		return EXIT_DONE;
	r->refused++;
	if (o->refused++ == 0)
		complain("sample %" PRId64 " of topic %s cannot be published: %s", s->seq,
			 shown(t->name), shown(apus_last_error(rc)));
	return EXIT_DONE;
}

static void tick(struct replay *r, int64_t time_ns)
{
	r->ticked_ns = time_ns;
	if (r->values.tick_ns)
		sim_clock_publish(&r->clock, time_ns);
}

/* Waits until a recorded time is due, and keeps /clock running meanwhile. The next sample is that of `sample_ns`. */
static void advance_to(struct replay *r, int64_t time_ns, int64_t sample_ns)
{
	const struct values *v = &r->values;
	const __int128 step_ns =
		v->tick_ns ? ((__int128)v->tick_ns * r->rate_billionths - 1) / NS_PER_SEC + 1 : 0;

	while (step_ns && r->ticked_ns + step_ns <= time_ns) {
		int64_t now_ns;

		pace_wait(&r->pace, (int64_t)(r->ticked_ns + step_ns), sample_ns);
		if (r->session.stopped)
			return;
		/* A replay that is late skips ticks. The clock never passes an unpublished sample. */
		now_ns = pace_time(&r->pace, time_ns);
		tick(r, (int64_t)(now_ns - (now_ns - r->ticked_ns) % step_ns));
	}
	pace_wait(&r->pace, time_ns, sample_ns);
}

static int publish_preroll(struct replay *r)
{
	int rc = EXIT_DONE;

	for (struct last_value *c = r->preroll.first; c && rc == EXIT_DONE && !r->session.stopped;
	     c = c->next) {
		const struct track *t = ((const struct player *)c->owner->user)->track;
		struct output *o = t->user;

		if (c->sample.kind == KIND_WRITER_ENDED) {
			succession_end(&r->succession, &o->player);
		} else if (!o->is_gone) {
			succession_begin(&r->succession, &o->player);
			rc = publish(r, t, &c->sample);
		}
	}
	return rc;
}

/* The ends of writers up to `ended_ns` take effect first. */
static int play_sample(struct replay *r, const struct track *t, struct apus_raw_sample *s,
		       int64_t ended_ns)
{
	struct output *o = t->user;
	int rc = EXIT_DONE;

	succession_begin(&r->succession, &o->player);
	if (r->succession.has_news) {
		advance_to(r, ended_ns, s->reception_time_ns);
		rc = succession_retire(&r->succession);
	}
	if (rc == EXIT_DONE)
		advance_to(r, s->reception_time_ns, s->reception_time_ns);
	if (rc == EXIT_DONE && r->values.fast)
		throttle_wait(&o->throttle, &r->session, &o->player, s);
	if (rc == EXIT_DONE && !r->session.stopped)
		rc = publish(r, t, s);
	pace_end_step(&r->pace);
	return rc;
}

static int play_once(struct replay *r)
{
	const struct values *v = &r->values;
	int64_t first_ns = 0, last_ns = 0, ended_ns = 0;
	struct apus_raw_sample s;
	const struct track *t;
	uint64_t count = 0;
	int rc = EXIT_DONE;

	recording_rewind(&r->recording, v->selection.start_ns, v->selection.end_ns);
	for (uint64_t seen = 1;
	     rc == EXIT_DONE && !r->session.stopped && (t = recording_next(&r->recording, &s));
	     seen++) {
		struct output *o = t->user;

		if (s.kind == KIND_WRITER_ENDED) {
			succession_end(&r->succession, &o->player);
			ended_ns = s.reception_time_ns;
		} else if (selection_passes(o->filter, &s)) {
			last_ns = s.reception_time_ns;
			if (count++ == 0) {
				pace_start(&r->pace, first_ns = last_ns);
				tick(r, first_ns);
			}
			rc = play_sample(r, t, &s, ended_ns);
		} else if (seen % SIGNAL_STRIDE == 0) {
			session_stopped(&r->session);
		}
	}
	if (rc != EXIT_DONE || r->session.stopped)
		return rc;
	if (count > 0 && last_ns > r->ticked_ns)
		tick(r, last_ns);
	/* The next loop follows after the average gap, so a steady flow stays steady. */
	if (v->loop && count > 0) {
		const int64_t gap_ns =
			count > 1 ? (last_ns - first_ns) / (int64_t)(count - 1) : NS_PER_SEC;

		pace_start(&r->pace, 0);
		pace_wait(&r->pace, gap_ns, gap_ns);
	}
	return succession_retire(&r->succession);
}

/* Also finds a loss that an earlier wait has consumed, or that a loop never waited for. */
static int check_losses(const struct replay *r, int rc)
{
	for (const struct track *t = r->recording.tracks; t; t = t->next) {
		const struct player *p = t->user ? &((const struct output *)t->user)->player : NULL;

		if (p && p->writer &&
		    (losses_check_writer(p->writer) != EXIT_DONE || p->has_losses) &&
		    rc == EXIT_DONE)
			rc = EXIT_FAILED;
	}
	return rc;
}

static int check_stored(const struct replay *r)
{
	int rc = EXIT_DONE;

	for (const struct track *t = r->recording.tracks; t && rc == EXIT_DONE; t = t->next)
		if (t->user)
			rc = losses_check_stored(r->session.participant, writer_of(t));
	return rc;
}

static int play(struct replay *r)
{
	int rc = create_writers(r);

	if (rc == EXIT_DONE)
		rc = collect_preroll(r);
	if (rc != EXIT_DONE)
		return rc;
	session_report(&r->session, &r->values.session);
	if (keyboard_open())
		note("the space bar pauses");
	rc = await_readers(r);
	while (rc == EXIT_DONE && !session_stopped(&r->session)) {
		uint64_t before;

		succession_end_all(&r->succession);
		rc = publish_preroll(r);
		before = r->published;
		if (rc == EXIT_DONE)
			rc = play_once(r);
		if (!r->values.loop || r->published == before)
			break;
	}
	keyboard_close();
	if (rc == EXIT_DONE && r->session.stopped)
		rc = r->values.loop ? EXIT_DONE : EXIT_TIMED_OUT;
	else if (rc == EXIT_DONE)
		rc = succession_await_delivery(&r->succession);
	fprintf(stderr, "published %" PRIu64 " sample%s\n", r->published,
		r->published == 1 ? "" : "s");
	rc = check_losses(r, rc);
	if (rc != EXIT_DONE)
		return rc;
	/* Without a store, late readers can still get the samples from here. */
	rc = check_stored(r);
	if (!r->session.stopped)
		session_wait(&r->session, -1, session_deadline(r->values.linger_ns));
	if (r->recording.incomplete)
		rc = complain_failed("the recording is damaged, so the replay is incomplete");
	return r->refused ? complain_failed("%" PRIu64 " samples were not published", r->refused)
			  : rc;
}

static int read_words(struct replay *r)
{
	static struct qos_words words;
	const struct values *v = &r->values;
	int rc = read_max_sample(v->max_sample, &r->max_sample_bytes);

	if (v->rate && v->fast)
		return complain("--rate and --fast exclude each other");
	if (!text_to_seconds(v->rate ? v->rate : "1", &r->rate_billionths) ||
	    r->rate_billionths <= 0)
		return complain(
			"--rate %s: not a factor above 0, such as 2 or 0.5; --fast sets no limit",
			v->rate);
	return rc == EXIT_DONE ? endpoint_qos(&v->session, NULL, v->qos, &(struct option_list){0},
					      true, &words)
			       : rc;
}

static int open_and_play(struct replay *r)
{
	int rc = selection_apply(&r->values.selection, &r->recording);

	if (rc == EXIT_DONE)
		rc = check_renames(r);
	if (rc == EXIT_DONE)
		rc = select_tracks(r);
	if (rc == EXIT_DONE)
		rc = choose_node(r);
	if (rc != EXIT_DONE)
		return rc;
	find_representations(r);
	rc = session_open(&r->session, &r->values.session, "apus replay");
	if (rc != EXIT_DONE)
		return rc;
	r->pace = (struct pace){&r->session, r->values.fast ? 0 : r->rate_billionths};
	r->succession = (struct succession){&r->session, r->values.timeout_ns};
	rc = play(r);
	session_close(&r->session);
	return rc;
}

static int run(const struct command *command, int argc, char **argv)
{
	static struct replay r = {.values = {.selection.end_ns = APUS_INFINITE_NS,
					     .qos = "",
					     .timeout_ns = 30 * NS_PER_SEC,
					     .delay_ns = -1}};
	int word_count, rc;

	session_options_default(&r.values.session);
	rc = options_parse(command, argc, argv, &r.values, &word_count);
	if (rc == EXIT_DONE && word_count == 0)
		rc = complain("a file is wanted: apus replay %s", command->words);
	/* `ros2 bag play` takes the rate after --clock. */
	for (int i = 0; rc == EXIT_DONE && r.values.clock && i < word_count; i++)
		if (!argv[i][strspn(argv[i], "0123456789.")] && access(argv[i], F_OK) != 0)
			rc = complain("%s is no file; for a rate, write --clock-rate %s", argv[i],
				      argv[i]);
	if (rc == EXIT_DONE)
		rc = read_words(&r);
	if (rc != EXIT_DONE)
		return rc < 0 ? EXIT_DONE : rc;
	rc = recording_open(&r.recording, (const char *const *)argv, (size_t)word_count,
			    &r.values.catalog);
	if (rc == EXIT_DONE)
		rc = open_and_play(&r);
	for (struct track *t = r.recording.tracks; t; t = t->next) {
		struct output *o = t->user;

		if (o) {
			player_fini(&o->player);
			apus_filter_close(o->filter);
		}
		free(o);
	}
	succession_fini(&r.succession);
	last_values_fini(&r.preroll);
	sim_clock_fini(&r.clock);
	recording_close(&r.recording);
	catalog_fini(&r.values.catalog);
	return rc;
}

const struct command cmd_replay = {
	"replay",
	"FILE... [OPTIONS]",
	"Publish a recording with its QoS and timing.",
	"FILE is an MCAP file with CDR messages, the name of a split recording, a folder of files,\n"
	"or a ROS 2 bag or one of its files.\n"
	"Several files are merged in order of time. Of a truncated or damaged file, everything\n"
	"intact is played, with a warning; the exit code is 3 if damage has cost messages.\n"
	"On a terminal, the space bar pauses and resumes, and s or the right arrow steps by one sample.\n"
	"A replay of ROS topics obeys ROS_DOMAIN_ID and ROS's other variables.\n\n" ENDPOINT_QOS_HELP,
	options,
	sizeof(options) / sizeof(options[0]),
	run,
};
