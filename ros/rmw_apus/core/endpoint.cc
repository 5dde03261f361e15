/* SPDX-License-Identifier: Apache-2.0 */
/* See endpoint.hpp. An endpoint listens only to what ROS has asked for, because a listener wakes the worker. */
#include "core/endpoint.hpp"

#include <rcutils/logging.h>

#include <cstring>
#include <utility>

#include "core/codec.hpp"

namespace rmw_apus
{

/* The conversion from the monotonic clock is inexact, and must not put a local message before its write. */
int64_t reception_time_of(const apus_sample_info &sample)
{
	constexpr int64_t error_ns = 100'000;
	const int64_t time_ns = apus_reception_wall_time(&sample);

	return sample.source_time_ns < time_ns + error_ns ? std::max(time_ns, sample.source_time_ns)
							  : time_ns;
}

template <class Handle, class Status>
static Status status_of(int (*look)(Handle *, apus_observer *, Status *), Handle *handle)
{
	Status status{};

	(void)look(handle, nullptr, &status);
	return status;
}

/* The unread samples that KEEP_LAST has replaced. Apus counts them as lost, and ROS does not. */
static uint64_t replaced_in(apus_reader *reader)
{
	const auto pick = [](const apus_stat *stat, void *count) {
		if (std::strcmp(stat->name, "reader.replaced") == 0)
			*static_cast<uint64_t *>(count) = stat->value;
	};
	uint64_t count = 0;

	apus_visit_reader_stats(reader, pick, &count);
	return count;
}

static Event::Status counting(uint64_t total, int last_policy = APUS_POLICY_NONE)
{
	return {static_cast<int64_t>(total), 0, 0, static_cast<int64_t>(total), last_policy};
}

Event::Status Event::read() const
{
	const auto either = [this](auto of_writer, auto of_reader) {
		return writer_ ? status_of(of_writer, writer_) : status_of(of_reader, reader_);
	};

	switch (kind_) {
	case matched: {
		const auto s = either(apus_writer_matched_status, apus_reader_matched_status);

		return {static_cast<int64_t>(s.total), s.current, 0,
			static_cast<int64_t>(s.transitions), 0};
	}
	case incompatible_qos: {
		const auto s =
			either(apus_writer_incompatible_status, apus_reader_incompatible_status);

		return counting(s.total, s.last_policy);
	}
	case incompatible_type:
		return counting(
			either(apus_writer_inconsistent_status, apus_reader_inconsistent_status)
				.total);
	case deadline:
		return counting(
			either(apus_writer_deadline_status, apus_reader_deadline_status).total);
	case liveliness: {
		if (writer_)
			return counting(status_of(apus_writer_liveliness_status, writer_).total);
		const auto s = status_of(apus_reader_liveliness_status, reader_);

		return {0, s.alive, s.not_alive, static_cast<int64_t>(s.losses), 0};
	}
	default: {
		/* A sample that is replaced between the two looks makes the difference too small. */
		const uint64_t total = status_of(apus_reader_lost_status, reader_).total;

		return counting(
			std::max(seen_.total, static_cast<int64_t>(total - replaced_in(reader_))));
	}
	}
}

static bool differ(const Event::Status &a, const Event::Status &b)
{
	return a.transitions != b.transitions || a.current != b.current ||
	       a.not_alive != b.not_alive;
}

/* rcl expects that the callback has run when a wait reports the event. The callback may take it. */
void Event::refresh()
{
	const std::lock_guard hold(lock_);
	const Status now = read();

	if (differ(now, seen_)) {
		unreported_++;
		seen_ = now;
	}
	if (unreported_ && callback_.function)
		callback_.function(callback_.user, std::exchange(unreported_, 0));
	if (differ(seen_, taken_))
		set();
}

std::pair<Event::Status, Event::Status> Event::take()
{
	const std::lock_guard hold(lock_);

	seen_ = read();
	unreported_ = 0;
	set(false);
	return {seen_, std::exchange(taken_, seen_)};
}

void Event::set_callback(Callback callback)
{
	const std::lock_guard hold(lock_);

	callback_ = callback;
	refresh();
}

/* The last argument of each of Apus's callbacks is the endpoint. */
template <Event::Kind kind, class... Arguments> void Endpoint::hook(void (*&callback)(Arguments...))
{
	if (!events_[kind])
		return;
	callback = [](Arguments... arguments) {
		void *user = std::get<sizeof...(arguments) - 1>(std::tie(arguments...));

		static_cast<Endpoint *>(user)->events_[kind]->refresh();
	};
}

void Endpoint::listen()
{
	apus_listener listener{};

	listener.user = this;
	listener.on = APUS_LISTEN_WORKER;
	hook<Event::incompatible_type>(listener.on_inconsistent_topic);
	if (writer_) {
		hook<Event::matched>(listener.on_publication_matched);
		hook<Event::incompatible_qos>(listener.on_offered_incompatible_qos);
		hook<Event::deadline>(listener.on_offered_deadline_missed);
		hook<Event::liveliness>(listener.on_liveliness_lost);
		check(apus_writer_set_listener(writer_, &listener));
		return;
	}
	hook<Event::matched>(listener.on_subscription_matched);
	hook<Event::incompatible_qos>(listener.on_requested_incompatible_qos);
	hook<Event::deadline>(listener.on_requested_deadline_missed);
	hook<Event::liveliness>(listener.on_liveliness_changed);
	hook<Event::lost>(listener.on_sample_lost);
	if (callback_.function)
		listener.on_data_available = [](apus_reader *, void *user) {
			static_cast<Endpoint *>(user)->report_samples();
		};
	check(apus_reader_set_listener(reader_, &listener));
}

Event &Endpoint::event(Event::Kind kind)
{
	const std::lock_guard hold(listener_lock_);

	if (!events_[kind])
		events_[kind] = std::make_unique<Event>(kind, writer_, reader_);
	listen();
	return *events_[kind];
}

void Endpoint::report_samples()
{
	const std::lock_guard hold(callback_lock_);
	const uint64_t total = status_of(apus_reader_available_status, reader_).total;

	if (callback_.function && total > reported_count_)
		callback_.function(callback_.user, total - std::exchange(reported_count_, total));
}

void Endpoint::set_callback(Callback callback)
{
	const std::lock_guard hold(listener_lock_);
	std::unique_lock changing(callback_lock_);

	callback_ = callback;
	reported_count_ = std::max(reported_count_, taken_count_ + replaced_in(reader_));
	changing.unlock();
	listen();
	report_samples();
}

apus_qos Endpoint::actual_qos() const
{
	std::array<const char *, 64> names;
	apus_qos qos;

	check(writer_ ? apus_writer_qos(writer_, &qos, names.data(), names.size())
		      : apus_reader_qos(reader_, &qos, names.data(), names.size()));
	qos.partitions = nullptr;
	qos.partition_count = 0;
	return qos;
}

void Endpoint::set_reader(apus_reader *reader)
{
	apus_condition *has_samples;

	reader_ = reader;
	check(apus_reader_read_condition(reader, nullptr, &has_samples));
	condition.reset(has_samples, apus_condition_destroy);
}

void Endpoint::warn_once(const char *text)
{
	std::call_once(warning_, [&] {
		rcutils_log(nullptr, RCUTILS_LOG_SEVERITY_WARN, "rmw_apus", "%s: %s",
			    apus_reader_topic(reader_), text);
	});
}

bool Endpoint::consume(const Layout &layout, apus_ros_loan &loan, void *message_out)
{
	const auto give_back = [this](apus_sample *sample) { apus_return(reader_, sample, 1); };
	const std::unique_ptr<apus_sample, decltype(give_back)> sample(&loan.sample, give_back);

	if (decode(layout, sample->payload, sample->payload_bytes, message_out, loan.fields_offset))
		return true;
	warn_once(
		"malformed messages are dropped; check that all nodes have the same definition of the type");
	return false;
}

} // namespace rmw_apus
