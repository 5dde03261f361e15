/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a reader tells others: watchers, its eventfd and the log. Timed statuses are derived when
 * the application asks, and by an alarm for an application that waits.
 */
#include "base/error.h"
#include "base/shared/cancel.h"
#include "base/log.h"
#include "base/shared/refusal.h"
#include "wire/cdr/transcode.h"
#include "dataplane/reader/group.h"
#include "dataplane/reader/internal.h"

#include <sys/eventfd.h>

/* The statuses that time alone may change. An expired lease can leave instances without writers. */
#define TIMED                                                                     \
	(APUS_STATUS_REQUESTED_DEADLINE_MISSED | APUS_STATUS_LIVELINESS_CHANGED | \
	 APUS_STATUS_DATA_AVAILABLE)

static struct apus_dp_deadlines *deadlines_of(struct apus_dp_reader *r)
{
	return &r->inbox.history.instances.deadlines;
}

/* ---- data available ------------------------------------------------------------------------- */

void apus_dp_reader_raise_event(struct apus_dp_reader *r)
{
	if (!r->events.interest || r->events.is_raised ||
	    (r->inbox.history.first == APUS_DP_NONE && !r->events.is_alerted))
		return;
	r->events.is_raised = true;
	(void)APUS_UNCANCELLED(eventfd_write(r->events.fd, 1));
}

void apus_dp_reader_raise(struct apus_dp_reader *reader)
{
	reader->events.news++;
	if (APUS_UNLIKELY(reader->events.is_inactive))
		apus_dp_roster_activate(reader);
	apus_dp_watched_tell(&reader->watched, APUS_STATUS_DATA_AVAILABLE);
	apus_dp_reader_raise_event(reader);
	if (reader->member && reader->inbox.history.first != APUS_DP_NONE)
		apus_dp_source_wake(&reader->member->source);
}

void apus_dp_reader_alert(struct apus_dp_reader *reader)
{
	if (reader->member) {
		apus_dp_source_wake(&reader->member->source);
		return;
	}
	reader->events.is_alerted = true;
	apus_dp_reader_raise(reader);
}

void apus_dp_reader_lower_event(struct apus_dp_reader *r)
{
	eventfd_t count;

	if (r->events.is_raised)
		(void)APUS_UNCANCELLED(eventfd_read(r->events.fd, &count));
	r->events.is_raised = false;
}

int apus_dp_reader_watch_fd(struct apus_dp_reader *reader, struct apus_mono now)
{
	if (reader->events.fd < 0)
		reader->events.fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	if (reader->events.fd < 0)
		return apus_fail(APUS_EIO, "cannot create an eventfd: %s", apus_refusal(errno));
	reader->events.interest++;
	apus_dp_reader_want_alarm(reader, now);
	return reader->events.fd;
}

/* ---- limits --------------------------------------------------------------------------------- */

/* True the first time for a kind of warning. A built-in reader logs nothing. */
static bool warns(struct apus_dp_reader *r, unsigned kind)
{
	bool is_first = !(r->warned >> kind & 1);

	r->warned |= 1u << kind;
	return is_first && r->topic;
}

void apus_dp_reader_too_large(struct apus_dp_reader_state *s, size_t bytes)
{
	struct apus_dp_reader *r = s->reader;

	s->damaged = true;
	apus_counter_add(&r->counters.too_large, 1);
	apus_dp_count_loss(&r->inbox.counters, APUS_DP_LOST_TOO_LARGE, 1);
	apus_dp_reader_report_loss(r, s);
	if (warns(r, APUS_DP_REFUSED_NOT))
		apus_warn(
			"reader \"%s\": dropped a sample of %zu bytes, more than max_sample_bytes "
			"(%u); %s",
			r->topic, bytes, r->config.payload_bytes_max,
			r->config.type && r->config.payload_bytes_max ==
						  apus_wire_longest_payload(r->config.type)
				? "no sample of this reader's type is so long, so the types differ in extensibility, members or bounds"
				: "raise it in the QoS, up to 1 GiB");
}

void apus_dp_reader_check_header(struct apus_dp_reader_state *s, const uint8_t *payload,
				 size_t payload_bytes)
{
	const char *theirs =
		apus_wire_other_extensibility(s->reader->key_plan->type, payload, payload_bytes);

	if (theirs && warns(s->reader, APUS_DP_REFUSAL_KINDS + 1))
		apus_warn("reader \"%s\" cannot read the samples of writer " APUS_GUID_FORMAT
			  ": " APUS_WIRE_EXTENSIBILITY_FORMAT,
			  s->reader->topic, APUS_GUID_ARGS(s->guid), theirs);
}

void apus_dp_reader_malformed(struct apus_dp_reader_state *s)
{
	static const char fast_dds[] =
		" as Fast DDS-Gen lays it out; give both sides the same IDL, without @bit_bound "
		"on enums; for a wstring, check fast_dds.wchar_bytes";
	struct apus_dp_reader *r = s->reader;
	const bool is_fast_dds = s->sample_dialect != APUS_WIRE_STANDARD;

	s->damaged = true;
	apus_dp_count_loss(&r->inbox.counters, APUS_DP_LOST_MALFORMED, 1);
	apus_dp_reader_report_loss(r, s);
	if (warns(r, APUS_DP_REFUSAL_KINDS))
		apus_warn("reader \"%s\": dropped a sample of the %swriter " APUS_GUID_FORMAT
			  " that does not fit the type%s",
			  r->topic, is_fast_dds ? "Fast DDS " : "", APUS_GUID_ARGS(s->guid),
			  is_fast_dds ? fast_dds : "; give both sides the same IDL");
}

void apus_dp_reader_warn_unmapped(struct apus_dp_reader *r)
{
	if (warns(r, APUS_DP_REFUSED_SLOTS))
		apus_warn("reader \"%s\": cannot map the shared memory of a sample: %s", r->topic,
			  apus_refusal(ENOMEM));
}

static void warn_of_limit(const struct apus_dp_reader *r, enum apus_dp_refusal why, bool is_dropped)
{
	static const char *const names[][2] = {
		[APUS_DP_REFUSED_INSTANCES] = {"max_instances", "history.instances"},
		[APUS_DP_REFUSED_SAMPLES] = {"max_samples", "history.samples"},
		[APUS_DP_REFUSED_PER_INSTANCE] = {"max_samples_per_instance",
						  "history.samples_per_instance"},
	};
	const struct apus_dp_history *h = &r->inbox.history;
	const char *effect = is_dropped ? "dropped a sample" : "cannot accept a sample";
	uint32_t value = why == APUS_DP_REFUSED_INSTANCES ? h->instances.options.capacity
			 : r->member                      ? r->member->quota
			 : why == APUS_DP_REFUSED_SAMPLES ? h->options.max_samples
							  : h->options.max_samples_per_instance;
	const char *limit = r->config.grows && !apus_budget_has_refused(r->pool.budget)
				    ? apus_memory_limit()
				    : NULL;

	if (why == APUS_DP_REFUSED_SLOTS ||
	    (why == APUS_DP_REFUSED_INSTANCES && h->instances.keys.count < value))
		apus_warn("reader \"%s\": %s: out of memory%s%s", r->topic, effect,
			  limit ? ": " : "; take and return samples, or raise memory.budget_mib",
			  limit ? limit : "");
	else
		apus_warn("reader \"%s\": %s: %s (%u) reached; raise it in the QoS or set %s",
			  r->topic, effect, names[why][0], value, names[why][1]);
}

void apus_dp_reader_note_limit(struct apus_dp_reader *r, enum apus_dp_refusal why,
			       apus_instance instance, bool is_dropped)
{
	/* A full KEEP_ALL history that holds a reliable writer back is flow control. */
	bool is_normal = !is_dropped && (r->inbox.history.options.keep_all || r->member) &&
			 (why == APUS_DP_REFUSED_SAMPLES || why == APUS_DP_REFUSED_PER_INSTANCE);

	r->room.last_refusal = why;
	r->room.last_refused = instance;
	apus_dp_watched_tell(&r->watched, APUS_STATUS_SAMPLE_REJECTED);
	if (!is_normal && warns(r, why))
		warn_of_limit(r, why, is_dropped);
}

/* ---- liveliness and deadlines --------------------------------------------------------------- */

void apus_dp_reader_note_flips(struct apus_dp_reader *r)
{
	if (r->events.lapsed_told != r->inbox.lapsed) {
		r->events.lapsed_told = r->inbox.lapsed;
		apus_dp_reader_raise(r);
	}
	if (r->events.flips_told != r->inbox.peers.flips) {
		r->events.flips_told = r->inbox.peers.flips;
		apus_dp_watched_tell(&r->watched, APUS_STATUS_LIVELINESS_CHANGED);
	}
}

void apus_dp_reader_expire(struct apus_dp_reader *reader, struct apus_mono now)
{
	if (!apus_dp_inbox_is_behind(&reader->inbox, now))
		return;
	apus_dp_inbox_catch_up(&reader->inbox, now);
	apus_dp_reader_note_flips(reader);
	apus_dp_reader_schedule_sweep(reader, now);
}

bool apus_dp_reader_sweep(struct apus_dp_reader *reader, struct apus_mono now)
{
	struct apus_dp_inbox *inbox = &reader->inbox;

	apus_dp_reader_expire(reader, now);
	apus_dp_inbox_sweep(inbox);
	apus_dp_history_purge(&inbox->history, now);
	apus_dp_reader_note_flips(reader);
	return !apus_dp_inbox_is_sweeping(inbox) && now.ns < inbox->late.due_ns;
}

/* A take removes all the expired samples that it meets, so a long history must not gather them. */
void apus_dp_reader_schedule_sweep(struct apus_dp_reader *reader, struct apus_mono now)
{
	const struct apus_dp_history *h = &reader->inbox.history;
	struct apus_mono due = {INT64_MAX};

	apus_dp_roster_activate(reader);
	if (h->any_expires && h->sample_count > APUS_DP_SLICE)
		due = h->entries[h->first].record.expires_at;
	if (apus_dp_inbox_is_sweeping(&reader->inbox) || now.ns >= reader->inbox.late.due_ns ||
	    now.ns >= due.ns)
		due = now;
	if (due.ns != INT64_MAX)
		apus_dp_wheel_arm_by(&reader->worker->wheel, &reader->sweep_timer,
				     apus_mono_add(due, APUS_DP_SLICE_PERIOD_NS));
}

void apus_dp_reader_assert_writer(struct apus_dp_reader_state *s, struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;

	if (r->defers_acks)
		s->durable.asserted_at = now;
	if (r->config.sink)
		return;
	apus_dp_reader_expire(r, now);
	apus_dp_peer_assert(&r->inbox.peers, &r->inbox.peers.peers[s->slot], now);
	apus_dp_reader_hint_alarm(r, now);
	apus_dp_reader_note_flips(r);
}

uint64_t apus_dp_reader_deadlines(struct apus_dp_reader *reader, struct apus_mono now,
				  apus_instance *last_out)
{
	uint32_t last = APUS_DP_DEADLINE_NONE;
	/* An instance that has yet to lose its last writer would count too many. */
	uint64_t missed = reader->inbox.history.instances.event_count
				  ? deadlines_of(reader)->total
				  : apus_dp_deadlines_missed(deadlines_of(reader), now, &last);

	*last_out = last == APUS_DP_DEADLINE_NONE
			    ? APUS_INSTANCE_NONE
			    : apus_dp_history_handle(&reader->inbox.history.instances.items[last]);
	return missed;
}

void apus_dp_reader_replan(struct apus_dp_reader *r)
{
	const struct apus_dp_inbox_options *o = &r->inbox.options;
	const bool has_separation = o->separation_ns > 0;

	r->plan = (struct apus_dp_read_plan){
		.may_bypass = o->history.by_instance && !r->member &&
			      !apus_dp_subscriber_is_ordered(r->config.subscriber),
		.may_gather = !o->coherent,
		.may_leave = !has_separation && !r->config.subscriber,
		.needs_walk = o->history.by_source || r->config.subscriber,
		.is_queue = o->history.keep_all && r->key_plan->max_bytes == 0 && !has_separation &&
			    !r->member};
	apus_dp_inbox_plan(&r->inbox);
}

void apus_dp_reader_set_timing(struct apus_dp_reader *reader,
			       const struct apus_dp_reader_timing *timing, struct apus_mono now)
{
	struct apus_dp_inbox *inbox = &reader->inbox;
	const struct apus_dp_history_options *o = &inbox->history.options;

	if (reader->config.sink)
		return;
	apus_dp_reader_expire(reader, now); /* under the previous QoS */
	while (inbox->history.instances.event_count && !apus_dp_reader_sweep(reader, now))
		continue;
	inbox->options.separation_ns = timing->separation_ns;
	inbox->options.lifespan_ns = timing->lifespan_ns;
	if (o->purge_no_writers_ns != timing->purge_no_writers_ns ||
	    o->purge_disposed_ns != timing->purge_disposed_ns)
		apus_dp_history_set_purge(&inbox->history, timing->purge_no_writers_ns,
					  timing->purge_disposed_ns, now);
	if (o->deadline_ns != timing->deadline_ns)
		apus_dp_history_set_deadline(&inbox->history, timing->deadline_ns, now);
	apus_dp_reader_replan(reader);
	apus_dp_reader_want_alarm(reader, now);
}

/* ---- the alarm ------------------------------------------------------------------------------ */

static bool watches_deadlines(struct apus_dp_reader *r)
{
	return r->watched.mask & APUS_STATUS_REQUESTED_DEADLINE_MISSED &&
	       apus_dp_deadlines_are_set(deadlines_of(r));
}

/* The next lease or late sample. The instant may be early, which costs one needless alarm. */
static struct apus_mono inbox_due(const struct apus_dp_inbox *inbox)
{
	return (struct apus_mono){apus_seq_min(inbox->peers.due_ns, inbox->late.due_ns)};
}

static struct apus_mono next_due(struct apus_dp_reader *r, struct apus_mono now)
{
	struct apus_mono due = inbox_due(&r->inbox);
	struct apus_mono deadline =
		watches_deadlines(r) ? apus_dp_deadlines_due(deadlines_of(r), now) : due;

	return apus_mono_before(deadline, due) ? deadline : due;
}

void apus_dp_reader_hint_alarm(struct apus_dp_reader *r, struct apus_mono now)
{
	if (watches_deadlines(r))
		apus_dp_alarm_hint(&r->worker->alarms, &r->alarm,
				   apus_mono_add(now, deadlines_of(r)->period_ns));
	if (inbox_due(&r->inbox).ns != INT64_MAX)
		apus_dp_alarm_hint(&r->worker->alarms, &r->alarm, inbox_due(&r->inbox));
}

struct apus_mono apus_dp_reader_alarm(struct apus_dp_alarm *alarm, struct apus_mono now)
{
	struct apus_dp_reader *r = APUS_CONTAINER_OF(alarm, struct apus_dp_reader, alarm);

	apus_dp_reader_expire(r, now);
	if (watches_deadlines(r) && (r->inbox.history.instances.event_count ||
				     !apus_dp_deadlines_scan(deadlines_of(r), now)))
		return apus_mono_add(now, APUS_DP_SLICE_PERIOD_NS);
	/* The watcher has the cursor, and finds out whether a deadline was missed. */
	if (watches_deadlines(r))
		apus_dp_watched_tell(&r->watched, APUS_STATUS_REQUESTED_DEADLINE_MISSED);
	return next_due(r, now);
}

void apus_dp_reader_want_alarm(struct apus_dp_reader *reader, struct apus_mono now)
{
	bool is_timed = watches_deadlines(reader) || reader->inbox.peers.leased ||
			reader->config.inbox.late;

	reader->alarm.wanted = is_timed && (reader->events.interest ||
					    reader->watched.mask & TIMED || reader->member);
	if (reader->alarm.wanted)
		apus_dp_alarm_set(&reader->worker->alarms, &reader->alarm, next_due(reader, now));
	else
		apus_dp_alarm_cancel(&reader->worker->alarms, &reader->alarm);
}
