/* SPDX-License-Identifier: Apache-2.0 */
/* Typed readers. <apus/reader.h> documents the calls. */
#ifndef APUS_CPP_READER_HPP
#define APUS_CPP_READER_HPP

#include <apus/cpp/filter.hpp>
#include <apus/cpp/listener.hpp>
#include <apus/cpp/participant.hpp>
#include <apus/cpp/samples.hpp>
#include <apus/historical.h>
#include <apus/resume.h>
#include <apus/watch.h>

#include <algorithm>
#include <iterator>

namespace apus
{

/** The calls of a reader of `T`, without its ownership. After the end of the reader they fail. */
template <class T> class ReaderView : public detail::View<apus_reader>
{
public:
	using View::View;

	apus_guid guid() const noexcept { return apus_reader_guid(native()); }
	const char *topic() const noexcept { return apus_reader_topic(native()); }

	/** Takes all samples that the reader has now, or with `take<N>()` up to N. */
	template <uint32_t N = 0>
	[[nodiscard, gnu::always_inline]] detail::SamplesOf<T, N>
	take(const Select &select = {}) const noexcept
	{
		return access<N, true>(select);
	}
	/** The same, but the samples stay in the reader, marked as read. */
	template <uint32_t N = 0>
	[[nodiscard, gnu::always_inline]] detail::SamplesOf<T, N>
	read(const Select &select = {}) const noexcept
	{
		return access<N, false>(select);
	}
	/** Takes one sample into the caller's memory. The code is APUS_EAGAIN if there is none. */
	Status take_next(T &value_out, apus_sample_info &info_out,
			 const Select &select = {}) const noexcept
	{
		apus_reader *const reader = native();
		const int count = take_one(reader, value_out, info_out, select.native());

		detail::note_access(reader, count > 0 || count == APUS_EENCODING, true, true);
		if (count < 0)
			detail::log_failure(count, "take_next() has failed", topic());
		return Status(count == 0 ? APUS_EAGAIN : count);
	}
	/** Takes up to `max` samples into the caller's arrays, as apus_take_many(); one thread at a time.
	 *  The code is their number, which may be 0. C++ values keep their capacity. `infos_out` may be
	 *  NULL if no instance is ever disposed or loses its writers. */
	[[nodiscard]] Status take_many(T *values_out, apus_sample_info *infos_out,
				       uint32_t max) const noexcept
	{
		apus_reader *const reader = native();
		const int count = detail::into_values(values_out, max, [&](void *out) {
			return apus_take_many(reader, out, infos_out, max);
		});

		detail::note_access(reader, count > 0 || count == APUS_EENCODING,
				    static_cast<uint32_t>(count) == max, true);
		if (count < 0)
			detail::log_failure(count, "take_many() has failed", topic());
		return Status(count);
	}
	apus_instance lookup_instance(const T &key) const noexcept
	{
		apus_instance instance = 0; /* APUS_INSTANCE_NONE */

		detail::with_native(key, [&](const void *in) {
			instance = apus_reader_lookup_instance(native(), in);
			return 0;
		});
		return instance;
	}

	Status wait(Duration timeout = forever) const noexcept
	{
		return Status(apus_reader_wait(native(), timeout.ns()));
	}
	/** A descriptor that is readable while there may be samples, or a negative code. */
	int fd() const noexcept { return apus_reader_fd(native()); }
	uint32_t matched() const noexcept { return apus_reader_matched(native()); }
	Status wait_matched(uint32_t count, Duration timeout) const noexcept
	{
		return Status(apus_reader_wait_matched(native(), count, timeout.ns()));
	}

	/* The changes in a status count from the last call with the same `observer`. Without one they
	 * count from the creation, or from the last such call once there is a StatusCondition. */
	Result<apus_matched_status> matched_status(apus_observer *observer = nullptr) const
	{
		return status_of(apus_reader_matched_status, observer);
	}
	Result<apus_incompatible_status>
	incompatible_status(apus_observer *observer = nullptr) const
	{
		return status_of(apus_reader_incompatible_status, observer);
	}
	Result<apus_inconsistent_status>
	inconsistent_status(apus_observer *observer = nullptr) const
	{
		return status_of(apus_reader_inconsistent_status, observer);
	}
	Result<apus_deadline_status> deadline_status(apus_observer *observer = nullptr) const
	{
		return status_of(apus_reader_deadline_status, observer);
	}
	Result<apus_liveliness_status> liveliness_status(apus_observer *observer = nullptr) const
	{
		return status_of(apus_reader_liveliness_status, observer);
	}
	Result<apus_lost_status> lost_status(apus_observer *observer = nullptr) const
	{
		return status_of(apus_reader_lost_status, observer);
	}
	Result<apus_historical_status> historical_status(apus_observer *observer = nullptr) const
	{
		return status_of(apus_reader_historical_status, observer);
	}
	Result<apus_rejected_status> rejected_status(apus_observer *observer = nullptr) const
	{
		return status_of(apus_reader_rejected_status, observer);
	}
	Result<apus_available_status> available_status(apus_observer *observer = nullptr) const
	{
		return status_of(apus_reader_available_status, observer);
	}
	Result<Counters> counters() const
	{
		return detail::counters_of(apus_visit_reader_stats, native());
	}

	/** A copy of the QoS in force. No other thread may change the QoS or the filter meanwhile. */
	Result<Qos> qos() const { return detail::qos_of(apus_reader_qos, native()); }
	/** `qos` is the whole QoS, not only what changes: start from qos(). */
	Result<> set_qos(const Qos &qos) const
	{
		return detail::result_of(
			apus_reader_set_qos(native(), qos.for_reader().get(), nullptr));
	}
	/** Replaces the filter, and returns its generation. The default Filter removes it. */
	Result<int64_t> set_filter(const Filter &filter) const
	{
		detail::FilterCall call(filter);
		const int64_t generation = apus_reader_set_filter(
			native(), call.expression, call.parameters.data(), call.count, &call.error);

		if (generation < 0)
			return call.error_of(static_cast<int>(generation));
		return generation;
	}
	/** Waits until the reader has the current state; see <apus/historical.h>. */
	[[nodiscard]] Status wait_for_historical_data(Duration timeout) const noexcept
	{
		return Status(apus_reader_wait_for_historical_data(native(), timeout.ns()));
	}
	/** Waits until all matched Apus writers apply the current filter or watch list. */
	[[nodiscard]] Status wait_filter(Duration timeout) const noexcept
	{
		return Status(apus_reader_wait_filter(native(), timeout.ns()));
	}

	/* For a reader of create_watching(); see <apus/watch.h>. */
	Result<> watch(const Keys &keys) const
	{
		return detail::result_of(
			apus_reader_watch(native(), keys.native().data(), keys.size()));
	}
	Result<> unwatch(const Keys &keys) const
	{
		return detail::result_of(
			apus_reader_unwatch(native(), keys.native().data(), keys.size()));
	}
	Result<> set_watch_list(const Keys &keys) const
	{
		return detail::result_of(
			apus_reader_set_watch_list(native(), keys.native().data(), keys.size()));
	}

	/** As apus_reader_position(), for a reader from Reader::resume(). */
	Result<std::string> position() const
	{
		for (std::string text(255, '\0');;) {
			const int length =
				apus_reader_position(native(), text.data(), text.size() + 1);

			if (length < 0)
				return Error(length);
			const bool fits = static_cast<size_t>(length) <= text.size();

			/* A position that has grown meanwhile must fit too. */
			text.resize(static_cast<size_t>(length) * (fits ? 1 : 2));
			if (fits)
				return text;
		}
	}
	/** As apus_reader_resume_state(). */
	Result<apus_resume_state> resume_state() const
	{
		const int state = apus_reader_resume_state(native());

		if (state < 0)
			return Error(state);
		return static_cast<apus_resume_state>(state);
	}
	/** As apus_reader_first_left(). */
	int64_t first_left() const noexcept { return apus_reader_first_left(native()); }

private:
	template <uint32_t N, bool is_take>
	[[gnu::always_inline]] detail::SamplesOf<T, N> access(const Select &select) const noexcept
	{
		return detail::access<T, N, is_take>(
			*this, select.native(), true,
			[reader = native()](apus_sample *out, uint32_t max,
					    const apus_select *which) {
				return (is_take ? apus_take : apus_read)(reader, out, max, which);
			});
	}
	/* A C++ value is copied straight from the loan, and not through the arena. */
	static int take_one(apus_reader *reader, T &value_out, apus_sample_info &info_out,
			    const apus_select *select) noexcept
	{
		if constexpr (detail::is_converted<T>) {
			apus_sample sample;
			const int count = apus_take(reader, &sample, 1, select);

			if (count <= 0)
				return count;
			const int code = detail::convert_sample(reader, sample, value_out);

			info_out = sample.info;
			apus_return(reader, &sample, 1);
			return code < 0 ? code : 1;
		} else {
			return apus_take_next(reader, &value_out, &info_out, select);
		}
	}
};

template <class T> class Reader : public detail::Owner<ReaderView<T>, apus_reader>
{
public:
	using detail::Owner<ReaderView<T>, apus_reader>::Owner;
	using Listener = ReaderListener<T>;

	static Result<Reader> create(const Participant &participant, const std::string &topic,
				     const Qos &qos = {}, const Filter &filter = {},
				     const ReaderOptions &options = {})
	{
		return create_in<detail::DomainFactory>(participant, topic, qos, filter, options);
	}
	/** create() with the option `resume`. */
	static Result<Reader> resume(const Participant &participant, const std::string &topic,
				     const apus_start &start, const Qos &qos,
				     const Filter &filter = {}, const ReaderOptions &options = {})
	{
		ReaderOptions all = options;

		if (options.last_value)
			return Error(APUS_EQOS, "a reader that resumes cannot have last_value");
		all.resume = &start;
		return create(participant, topic, qos, filter, all);
	}

	/** create() with the option `watch`. `member` is NULL for the type's only key member. */
	static Result<Reader> create_watching(const Participant &participant,
					      const std::string &topic, const Qos &qos = {},
					      const Keys &keys = {}, const char *member = nullptr,
					      const Filter &filter = {},
					      const ReaderOptions &options = {})
	{
		ReaderOptions all = options;

		all.watch = &keys;
		all.watch_member = member;
		return create(participant, topic, qos, filter, all);
	}
	/** create() for any kind of parent. */
	template <class Factory, class Parent>
	static Result<Reader> create_in(const Parent &parent, const std::string &topic,
					const Qos &qos, const Filter &filter,
					const ReaderOptions &options)
	{
		const Qos::Native native_qos = qos.for_reader();
		const auto keys =
			options.watch ? options.watch->native() : std::vector<const char *>();
		const apus_watch_list watch = {keys.data(), static_cast<uint32_t>(keys.size()),
					       options.watch_member};
		auto native = detail::endpoint_options<T, apus_reader_options>(topic, native_qos,
									       options);
		detail::FilterCall call(filter);
		apus_reader *handle;

		if (!qos.is_given() && std::is_same_v<Parent, Participant>)
			native.qos = nullptr;
		native.value_bytes = options.value_bytes;
		native.last_value = options.last_value;
		native.ignores_own = options.ignores_own;
		native.never_blocks = options.never_blocks;
		native.resume = options.resume;
		native.range = options.range;
		native.confirmed_only = options.confirmed_only;
		native.stores = options.stores;
		native.watch = options.watch ? &watch : nullptr;
		native.filter_name = options.filter_name;
		native.filter_class = options.filter_class;
		native.filter_expression = call.expression;
		native.filter_parameters = call.parameters.data();
		native.filter_parameter_count = call.count;
		native.filter_error = &call.error;
		if (options.subscriber)
			native.subscriber = options.subscriber->native();
		if (int code = Factory::create_reader(parent.native(), &native, &handle))
			return code == APUS_EFILTER ? call.error_of(code) : Factory::error_of(code);
		return Reader(handle, Factory::parent(parent, options.subscriber),
			      Factory::destroy);
	}
	Reader(const Participant &participant, const std::string &topic, const Qos &qos = {},
	       const Filter &filter = {}, const ReaderOptions &options = {})
	    : Reader(create(participant, topic, qos, filter, options).value())
	{
	}

	/** Replaces the listener; an empty one removes it. One thread at a time. */
	Result<> listen(Listener listener)
	{
		const auto historical = listener.native_historical();
		const int code = listener.attach(*this);
		Result<> result = code ? Error(code) : this->replace_listener(std::move(listener));

		if (!result || !historical)
			return result;
		return detail::result_of(
			apus_reader_on_historical_data(this->native(), historical));
	}
};

} // namespace apus

#endif
