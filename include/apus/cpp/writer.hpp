/* SPDX-License-Identifier: Apache-2.0 */
/* Typed writers and their loans. <apus/writer.h> documents the calls. */
#ifndef APUS_CPP_WRITER_HPP
#define APUS_CPP_WRITER_HPP

#include <apus/cpp/listener.hpp>
#include <apus/cpp/participant.hpp>
#include <apus/observe.h>
#include <apus/stream.h>

namespace apus
{

/** A sample to fill in place. It goes back to its writer unless it is written, and keeps the writer
 *  alive until then. */
template <class T> class Loan
{
public:
	explicit Loan(apus_writer *writer, std::shared_ptr<void> owner = nullptr) noexcept
	    : writer_(writer), owner_(std::move(owner)), code_(refusal(writer))
	{
		if (code_ == 0)
			code_ = apus_loan(writer, &sample_);
		if (code_ != 0)
			owner_.reset();
	}
	Loan(apus_writer *writer, T &sample, std::initializer_list<apus_sequence *> sequences,
	     std::shared_ptr<void> owner = nullptr) noexcept
	    : writer_(writer), owner_(std::move(owner)), code_(refusal(writer))
	{
		if (code_ == 0)
			code_ = apus_loan_sequences(writer, &sample, sequences.begin(),
						    static_cast<uint32_t>(sequences.size()));
		if (code_ == 0)
			sample_ = &sample;
		else
			owner_.reset();
	}
	Loan(Loan &&other) noexcept
	    : writer_(other.writer_), owner_(std::move(other.owner_)),
	      sample_(std::exchange(other.sample_, nullptr)), code_(other.code_)
	{
	}
	Loan &operator=(Loan &&other) noexcept
	{
		Loan old(std::move(other));

		std::swap(writer_, old.writer_);
		owner_.swap(old.owner_);
		std::swap(sample_, old.sample_);
		std::swap(code_, old.code_);
		return *this;
	}
	~Loan()
	{
		if (sample_)
			apus_discard_loan(writer_, sample_);
	}

	/** Whether it holds a sample. If it never did, status() says why. */
	explicit operator bool() const noexcept { return sample_ != nullptr; }
	Status status() const noexcept { return Status(code_); }
	T &operator*() const noexcept { return *static_cast<T *>(sample_); }
	T *operator->() const noexcept { return static_cast<T *>(sample_); }

	/** Writes the sample and ends the loan. After a failure the loan goes on. */
	Status write() noexcept
	{
		const Status written(sample_     ? apus_write_loaned(writer_, sample_)
				     : code_ < 0 ? code_
						 : APUS_EINVAL);

		if (written) {
			sample_ = nullptr;
			owner_.reset();
		} else {
			detail::log_failure(written.code(), "the write of a loan has failed",
					    sample_ ? apus_writer_topic(writer_) : nullptr);
		}
		return written;
	}

private:
	static int refusal(const apus_writer *writer) noexcept
	{
		return detail::is_converted<T> ? APUS_ENOTSUP : writer ? 0 : APUS_ECLOSED;
	}

	apus_writer *writer_;
	std::shared_ptr<void> owner_;
	void *sample_ = nullptr;
	int code_;
};

/** The calls of a writer of `T`, without its ownership. After the end of the writer they fail. */
template <class T> class WriterView : public detail::View<apus_writer>
{
public:
	using View::View;

	apus_guid guid() const noexcept { return apus_writer_guid(native()); }
	const char *topic() const noexcept { return apus_writer_topic(native()); }

	/* A change that fails is also logged, as a warning. */
	Status write(const T &sample) const noexcept
	{
		return change("write() has failed", sample, apus_write);
	}
	Status write(const T &sample,
		     std::chrono::system_clock::time_point source_time) const noexcept
	{
		const int64_t time_ns = Duration(source_time.time_since_epoch()).ns();

		return change("write() has failed", sample,
			      [&](apus_writer *writer, const void *in) {
				      return apus_write_as(writer, in, APUS_ALIVE, time_ns);
			      });
	}
	/** The code is the number written, which is below `count` if a later sample was refused. */
	Status write_many(const T *samples, uint32_t count) const noexcept
	{
		const Status written = logged("write_many() has failed", [&](apus_writer *writer) {
			return detail::with_natives(
				samples, count, [&](const void *in, uint32_t in_count) {
					return apus_write_many(writer, in, in_count);
				});
		});

		if (written && static_cast<uint32_t>(written.code()) < count)
			detail::log_failure(
				0,
				"write_many() has written only its first samples; its code is "
				"their number, and writing the next one gives the cause",
				topic());
		return written;
	}
	Status dispose(const T &key) const noexcept
	{
		return change("dispose() has failed", key, apus_dispose);
	}
	Status unregister(const T &key) const noexcept
	{
		return change("unregister() has failed", key, apus_unregister);
	}
	/** Needs WriterOptions::loans. */
	[[nodiscard]] Loan<T> loan() const noexcept { return Loan<T>(native(), share()); }
	/** Points sequences of `sample` into the payload, as apus_loan_sequences(). Only a
	 *  C struct can do that. */
	[[nodiscard]] Loan<T> loan(T &sample,
				   std::initializer_list<apus_sequence *> sequences) const noexcept
	{
		return {native(), sample, sequences, share()};
	}
	Status flush() const noexcept { return logged("flush() has failed", apus_writer_flush); }
	Status assert_liveliness() const noexcept
	{
		return Status(apus_writer_assert_liveliness(native()));
	}

	uint32_t matched() const noexcept { return apus_writer_matched(native()); }
	Status wait_matched(uint32_t count, Duration timeout) const noexcept
	{
		return Status(apus_writer_wait_matched(native(), count, timeout.ns()));
	}
	Status wait_acked(Duration timeout) const noexcept
	{
		return Status(apus_writer_wait_acked(native(), timeout.ns()));
	}
	/** As apus_writer_wait_stored(). */
	Status wait_stored(Duration timeout) const noexcept
	{
		return Status(apus_writer_wait_stored(native(), timeout.ns()));
	}
	/** As apus_writer_commit_point(). */
	Result<int64_t> commit_point() const
	{
		const int64_t number = apus_writer_commit_point(native());

		if (number < 0)
			return Error(static_cast<int>(number));
		return number;
	}
	/** For a writer with WriterOptions::stream; see <apus/stream.h>. */
	[[nodiscard]] Status set_next_number(int64_t number) const noexcept
	{
		return Status(apus_writer_set_next_number(native(), number));
	}
	/** As apus_writer_stored_number(). */
	Result<int64_t> stored_number(uint32_t stores, Duration timeout) const
	{
		const int64_t number = apus_writer_stored_number(native(), stores, timeout.ns());

		if (number < 0)
			return Error(static_cast<int>(number));
		return number;
	}

	/* The changes in a status count from the last call with the same `observer`. Without one they
	 * count from the creation, or from the last such call once there is a StatusCondition. */
	Result<apus_matched_status> matched_status(apus_observer *observer = nullptr) const
	{
		return status_of(apus_writer_matched_status, observer);
	}
	Result<apus_incompatible_status>
	incompatible_status(apus_observer *observer = nullptr) const
	{
		return status_of(apus_writer_incompatible_status, observer);
	}
	Result<apus_inconsistent_status>
	inconsistent_status(apus_observer *observer = nullptr) const
	{
		return status_of(apus_writer_inconsistent_status, observer);
	}
	Result<apus_deadline_status> deadline_status(apus_observer *observer = nullptr) const
	{
		return status_of(apus_writer_deadline_status, observer);
	}
	Result<apus_liveliness_lost_status>
	liveliness_status(apus_observer *observer = nullptr) const
	{
		return status_of(apus_writer_liveliness_status, observer);
	}
	Result<Counters> counters() const
	{
		return detail::counters_of(apus_visit_writer_stats, native());
	}

	/** A copy of the QoS in force. No other thread may change the QoS meanwhile. */
	Result<Qos> qos() const { return detail::qos_of(apus_writer_qos, native()); }
	/** `qos` is the whole QoS, not only what changes: start from qos(). */
	Result<> set_qos(const Qos &qos) const
	{
		return detail::result_of(
			apus_writer_set_qos(native(), qos.for_writer().get(), nullptr));
	}
	Result<> set_strength(int32_t strength) const
	{
		return detail::result_of(apus_writer_set_strength(native(), strength));
	}
	Result<> set_demote_after(Duration silence) const
	{
		return detail::result_of(apus_writer_set_demote_after(native(), silence.ns()));
	}
	Result<> set_rate_limit(uint64_t bytes_per_second) const
	{
		return detail::result_of(apus_writer_set_rate_limit(native(), bytes_per_second));
	}

private:
	/* Runs `call(writer)`, and logs a failure. */
	template <class Call> Status logged(const char *what, Call call) const noexcept
	{
		apus_writer *const writer = native();
		const int code = writer ? call(writer) : APUS_ECLOSED;

		if (code < 0)
			detail::log_failure(code, what, topic());
		return Status(code);
	}
	/* The same for `call(writer, the C struct of sample)`. */
	template <class Call>
	Status change(const char *what, const T &sample, Call call) const noexcept
	{
		return logged(what, [&](apus_writer *writer) {
			return detail::with_native(
				sample, [&](const void *in) { return call(writer, in); });
		});
	}
};

template <class T> class Writer : public detail::Owner<WriterView<T>, apus_writer>
{
public:
	using detail::Owner<WriterView<T>, apus_writer>::Owner;
	using Listener = WriterListener;

	static Result<Writer> create(const Participant &participant, const std::string &topic,
				     const Qos &qos = {}, const WriterOptions &options = {})
	{
		return create_in<detail::DomainFactory>(participant, topic, qos, options);
	}
	/** create() for any kind of parent. */
	template <class Factory, class Parent>
	static Result<Writer> create_in(const Parent &parent, const std::string &topic,
					const Qos &qos, const WriterOptions &options)
	{
		const Qos::Native native_qos = qos.for_writer();
		auto native = detail::endpoint_options<T, apus_writer_options>(topic, native_qos,
									       options);
		apus_writer *handle;

		if (!qos.is_given() && std::is_same_v<Parent, Participant>)
			native.qos = nullptr;
		native.loans = options.loans;
		native.stores = options.stores;
		native.waits_for_stores_only = options.waits_for_stores_only;
		native.stream = options.stream;
		if (options.publisher)
			native.publisher = options.publisher->native();
		if (int code = Factory::create_writer(parent.native(), &native, &handle))
			return Factory::error_of(code);
		return Writer(handle, Factory::parent(parent, options.publisher), Factory::destroy);
	}
	Writer(const Participant &participant, const std::string &topic, const Qos &qos = {},
	       const WriterOptions &options = {})
	    : Writer(create(participant, topic, qos, options).value())
	{
	}

	/** Replaces the listener; an empty one removes it. One thread at a time. */
	Result<> listen(Listener listener) { return this->replace_listener(std::move(listener)); }
};

} // namespace apus

#endif
