/* SPDX-License-Identifier: Apache-2.0 */
/* Typed readers and the samples that they lend. <apus/reader.h> documents the calls. */
#ifndef APUS_CPP_READER_HPP
#define APUS_CPP_READER_HPP

#include <apus/cpp/filter.hpp>
#include <apus/cpp/listener.hpp>
#include <apus/cpp/participant.hpp>
#include <apus/historical.h>
#include <apus/resume.h>
#include <apus/watch.h>

#include <algorithm>
#include <iterator>

namespace apus
{

namespace detail
{

template <class T> const T *image_of(const apus_reader *reader, const apus_sample &sample) noexcept
{
	const void *image = is_converted<T> ? nullptr : apus_sample_image(reader, &sample);

	return reinterpret_cast<uintptr_t>(image) % alignof(T) == 0 ? static_cast<const T *>(image)
								    : nullptr;
}

template <class T>
inline int decode(apus_reader *reader, const apus_sample &sample, T &value_out) noexcept
{
	return detail::into_value(
		value_out, [&](void *out) { return apus_sample_value(reader, &sample, out); });
}

/** As apus_take_next(). A C++ value is copied straight from the loan, and not through the arena. */
template <class T>
inline int take_next(apus_reader *reader, T &value_out, apus_sample_info &info_out,
		     const apus_select *select) noexcept
{
	if constexpr (is_converted<T>) {
		apus_sample sample;
		const int count = apus_take(reader, &sample, 1, select);

		if (count <= 0)
			return count;
		const int code = detail::decode(reader, sample, value_out);

		info_out = sample.info;
		apus_return(reader, &sample, 1);
		return code < 0 ? code : 1;
	} else {
		return apus_take_next(reader, &value_out, &info_out, select);
	}
}

} // namespace detail

/**
 * One lent sample. Its value is used in place where the type allows that, and is otherwise decoded
 * on first use. Strings and sequences may lie in the reader's arena: they last until the reader
 * decodes its next value, so only one thread at a time may use the values of such a reader.
 * A value of `apus-idlc --cpp` owns its strings and sequences, and lasts as long as this object.
 */
template <class T> class Sample
{
	static_assert(sizeof(T) <= 1 << 20,
		      "T is too large for the stack: use Samples::image() or take_next()");

public:
	Sample(apus_reader *reader, const apus_sample &sample) noexcept
	    : reader_(reader), sample_(sample)
	{
	}
	/** A copy refers to the same loan, and decodes the value for itself. */
	Sample(const Sample &other) noexcept : Sample(other.reader_, other.sample_) {}
	Sample &operator=(const Sample &) = delete;

	/** Whether it has data. It has none after a dispose or an unregister, or if decoding
	 *  fails. */
	explicit operator bool() const noexcept { return sample_.info.valid_data && status(); }
	/** The value. Without data only the key members are set; if decoding fails, all is zero. */
	const T &operator*() const noexcept { return *value(); }
	const T *operator->() const noexcept { return value(); }
	/** The result of decoding. APUS_ELIMIT asks for a larger ReaderOptions::value_bytes. */
	Status status() const noexcept
	{
		value();
		return Status(code_);
	}
	/** Decodes into a value of the caller, whose strings and vectors keep their capacity. */
	Status get(T &value_out) const noexcept
	{
		return Status(detail::decode(reader_, sample_, value_out));
	}
	const apus_sample_info &info() const noexcept { return sample_.info; }
	const apus_sample &native() const noexcept { return sample_; }

private:
	const T *value() const noexcept
	{
		if (!value_)
			value_ = detail::image_of<T>(reader_, sample_);
		if (!value_) {
			T &decoded = decoded_.emplace();

			code_ = detail::decode(reader_, sample_, decoded);
			value_ = &decoded;
		}
		return value_;
	}

	apus_reader *reader_;
	const apus_sample &sample_;
	mutable const T *value_ = nullptr;
	mutable int code_ = 0;
	mutable detail::Lazy<T> decoded_;
};

/** Up to `N` lent samples, as a range of Sample<T>. It returns them when it ends, which must be
 *  before its reader does. */
template <class T, uint32_t N> class Samples
{
	static_assert(N > 0, "take at least one sample");

public:
	class Iterator
	{
	public:
		using iterator_category = std::forward_iterator_tag;
		using value_type = Sample<T>;
		using difference_type = std::ptrdiff_t;
		using reference = Sample<T>;
		struct pointer {
			const Sample<T> *operator->() const noexcept { return &sample; }

			Sample<T> sample;
		};

		Iterator() noexcept : samples_(nullptr), idx_(0) {}
		Iterator(const Samples &samples, uint32_t idx) noexcept
		    : samples_(&samples), idx_(idx)
		{
		}

		Sample<T> operator*() const noexcept { return (*samples_)[idx_]; }
		pointer operator->() const noexcept { return {**this}; }
		Iterator operator++(int) noexcept { return {*samples_, idx_++}; }
		Iterator &operator++() noexcept
		{
			++idx_;
			return *this;
		}
		bool operator==(const Iterator &other) const noexcept { return idx_ == other.idx_; }
		bool operator!=(const Iterator &other) const noexcept { return idx_ != other.idx_; }

	private:
		const Samples *samples_;
		uint32_t idx_;
	};

	/** `lend(samples_out, max)` is a C call such as apus_take() or apus_take_where(). */
	template <class Lend> Samples(apus_reader *reader, Lend lend) noexcept : reader_(reader)
	{
		count_ = lend(samples_, N);
		if (count_ > static_cast<int>(N))
			__builtin_unreachable(); /* lets the compiler drop the loop of take<1>() */
	}
	Samples(Samples &&other) noexcept { take_over(other); }
	Samples &operator=(Samples &&other) noexcept
	{
		if (this != &other) {
			give_back();
			take_over(other);
		}
		return *this;
	}
	~Samples() { give_back(); }

	/** The result of the take or read. The range is empty after a failure. */
	Status status() const noexcept { return Status(count_); }
	uint32_t size() const noexcept { return count_ > 0 ? static_cast<uint32_t>(count_) : 0; }
	bool empty() const noexcept { return count_ <= 0; }
	Iterator begin() const noexcept { return {*this, 0}; }
	Iterator end() const noexcept { return {*this, size()}; }
	Sample<T> operator[](uint32_t idx) const &noexcept { return {reader_, samples_[idx]}; }
	/** A temporary would return the sample before it is used. */
	void operator[](uint32_t idx) const && = delete;
	const apus_sample_info &info(uint32_t idx) const noexcept { return samples_[idx].info; }
	/** The value in place, or NULL if it needs decoding. */
	const T *image(uint32_t idx) const noexcept
	{
		return detail::image_of<T>(reader_, samples_[idx]);
	}

private:
	void give_back() noexcept
	{
		if (count_ > 0)
			apus_return(reader_, samples_, size());
	}
	void take_over(Samples &other) noexcept
	{
		reader_ = other.reader_;
		count_ = std::exchange(other.count_, 0);
		std::copy_n(other.samples_, size(), samples_);
	}

	apus_reader *reader_;
	int count_; /* or a negative code */
	apus_sample samples_[N];
};

/** The calls of a reader of `T`, without its ownership. */
template <class T> class ReaderView
{
public:
	explicit ReaderView(apus_reader *reader) noexcept : reader_(reader) {}

	apus_reader *native() const noexcept { return reader_; }
	apus_guid guid() const noexcept { return apus_reader_guid(reader_); }
	const char *topic() const noexcept { return apus_reader_topic(reader_); }

	/** Takes up to `N` samples. More may remain: call again until the range is empty. */
	template <uint32_t N = 32>
	[[nodiscard]] Samples<T, N> take(const apus_select *select = nullptr) const noexcept
	{
		return {reader_, [&](apus_sample *out, uint32_t max) {
				return apus_take(reader_, out, max, select);
			}};
	}
	template <uint32_t N = 32>
	[[nodiscard]] Samples<T, N> read(const apus_select *select = nullptr) const noexcept
	{
		return {reader_, [&](apus_sample *out, uint32_t max) {
				return apus_read(reader_, out, max, select);
			}};
	}
	/** Takes one sample into the caller's memory. The code is APUS_EAGAIN if there is none. */
	Status take_next(T &value_out, apus_sample_info &info_out,
			 const apus_select *select = nullptr) const noexcept
	{
		const int count = detail::take_next(reader_, value_out, info_out, select);

		return Status(count == 0 ? APUS_EAGAIN : count);
	}
	apus_instance lookup_instance(const T &key) const noexcept
	{
		apus_instance instance = 0; /* APUS_INSTANCE_NONE */

		detail::with_native(key, [&](const void *in) {
			instance = apus_reader_lookup_instance(reader_, in);
			return 0;
		});
		return instance;
	}

	Status wait(Duration timeout = forever) const noexcept
	{
		return Status(apus_reader_wait(reader_, timeout.ns()));
	}
	/** A descriptor that is readable while there may be samples, or a negative code. */
	int fd() const noexcept { return apus_reader_fd(reader_); }
	uint32_t matched() const noexcept { return apus_reader_matched(reader_); }
	Status wait_matched(uint32_t count, Duration timeout) const noexcept
	{
		return Status(apus_reader_wait_matched(reader_, count, timeout.ns()));
	}

	/* The changes in a status count from the last call with the same `observer`. */
	Result<apus_matched_status> matched_status(apus_observer *observer = nullptr) const
	{
		return detail::status_of(apus_reader_matched_status, reader_, observer);
	}
	Result<apus_incompatible_status>
	incompatible_status(apus_observer *observer = nullptr) const
	{
		return detail::status_of(apus_reader_incompatible_status, reader_, observer);
	}
	Result<apus_inconsistent_status>
	inconsistent_status(apus_observer *observer = nullptr) const
	{
		return detail::status_of(apus_reader_inconsistent_status, reader_, observer);
	}
	Result<apus_deadline_status> deadline_status(apus_observer *observer = nullptr) const
	{
		return detail::status_of(apus_reader_deadline_status, reader_, observer);
	}
	Result<apus_liveliness_status> liveliness_status(apus_observer *observer = nullptr) const
	{
		return detail::status_of(apus_reader_liveliness_status, reader_, observer);
	}
	Result<apus_lost_status> lost_status(apus_observer *observer = nullptr) const
	{
		return detail::status_of(apus_reader_lost_status, reader_, observer);
	}
	Result<apus_historical_status> historical_status(apus_observer *observer = nullptr) const
	{
		return detail::status_of(apus_reader_historical_status, reader_, observer);
	}
	Result<apus_rejected_status> rejected_status(apus_observer *observer = nullptr) const
	{
		return detail::status_of(apus_reader_rejected_status, reader_, observer);
	}
	Result<apus_available_status> available_status(apus_observer *observer = nullptr) const
	{
		return detail::status_of(apus_reader_available_status, reader_, observer);
	}
	Result<Counters> counters() const
	{
		return detail::counters_of(apus_visit_reader_stats, reader_);
	}

	/** `qos` is the whole QoS, not only what changes. */
	Result<> set_qos(const Qos &qos) const
	{
		return detail::result_of(
			apus_reader_set_qos(reader_, qos.for_reader().get(), nullptr));
	}
	/** Replaces the filter, and returns its generation. The default Filter removes it. */
	Result<int64_t> set_filter(const Filter &filter) const
	{
		detail::FilterCall call(filter);
		const int64_t generation = apus_reader_set_filter(
			reader_, call.expression, call.parameters.data(), call.count, &call.error);

		if (generation < 0)
			return call.error_of(static_cast<int>(generation));
		return generation;
	}
	/** Waits until the reader has the current state; see <apus/historical.h>. */
	[[nodiscard]] Status wait_for_historical_data(Duration timeout) const noexcept
	{
		return Status(apus_reader_wait_for_historical_data(reader_, timeout.ns()));
	}
	/** Waits until all matched Apus writers apply the current filter or watch list. */
	[[nodiscard]] Status wait_filter(Duration timeout) const noexcept
	{
		return Status(apus_reader_wait_filter(reader_, timeout.ns()));
	}

	/* For a reader of create_watching(); see <apus/watch.h>. */
	Result<> watch(const Keys &keys) const
	{
		return detail::result_of(
			apus_reader_watch(reader_, keys.native().data(), keys.size()));
	}
	Result<> unwatch(const Keys &keys) const
	{
		return detail::result_of(
			apus_reader_unwatch(reader_, keys.native().data(), keys.size()));
	}
	Result<> set_watch_list(const Keys &keys) const
	{
		return detail::result_of(
			apus_reader_set_watch_list(reader_, keys.native().data(), keys.size()));
	}

	/** As apus_reader_position(), for a reader from Reader::resume(). */
	Result<std::string> position() const
	{
		for (std::string text(255, '\0');;) {
			const int length =
				apus_reader_position(reader_, text.data(), text.size() + 1);

			if (length < 0)
				return Error(length);
			const bool fits = static_cast<size_t>(length) <= text.size();

			text.resize(static_cast<size_t>(length));
			if (fits)
				return text;
		}
	}
	/** As apus_reader_resume_state(). */
	Result<apus_resume_state> resume_state() const
	{
		const int state = apus_reader_resume_state(reader_);

		if (state < 0)
			return Error(state);
		return static_cast<apus_resume_state>(state);
	}

private:
	apus_reader *reader_;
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
		Result<> result =
			this->replace_listener(std::move(listener), apus_reader_set_listener);

		if (!result || !historical)
			return result;
		return detail::result_of(
			apus_reader_on_historical_data(this->native(), historical));
	}
};

} // namespace apus

#endif
