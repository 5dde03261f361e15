/* SPDX-License-Identifier: Apache-2.0 */
/* One loop for many readers; see <apus/event_queue.h>. The queue and its readers can end in any order. */
#ifndef APUS_CPP_EVENT_QUEUE_HPP
#define APUS_CPP_EVENT_QUEUE_HPP

#include <apus/cpp/request.hpp>
#include <apus/cpp/udp.hpp>
#include <apus/cpp/waitset.hpp>
#include <apus/event_queue.h>

namespace apus
{

/** One event. It is valid until its queue's next take. */
class Event
{
public:
	explicit Event(const apus_event &native) noexcept : native_(&native) {}

	apus_event_kind kind() const noexcept
	{
		return static_cast<apus_event_kind>(native_->kind);
	}
	/** The writer, the sequence number and the times. */
	const apus_event &native() const noexcept { return *native_; }
	/** The pointer that its source was added with. */
	template <class U = void> U *user() const noexcept
	{
		return static_cast<U *>(native_->user);
	}
	/** 0 unless the kind is APUS_EVENT_LOST. */
	uint64_t lost_count() const noexcept
	{
		return kind() == APUS_EVENT_LOST ? native_->lost_count : 0;
	}
	/** NULL unless the kind is APUS_EVENT_REQUEST. */
	const apus_request_id *request_id() const noexcept
	{
		return kind() == APUS_EVENT_REQUEST ? native_->request : nullptr;
	}
	/** NULL unless the kind is APUS_EVENT_REPLY or APUS_EVENT_REQUEST_FAILED. */
	const apus_request_result *result() const noexcept
	{
		return kind() == APUS_EVENT_REPLY || kind() == APUS_EVENT_REQUEST_FAILED
			       ? native_->result
			       : nullptr;
	}
	/** 0 unless the kind is APUS_EVENT_STORED; negative for an error of apus_writer_commit_point(). */
	int64_t commit_point() const noexcept
	{
		return kind() == APUS_EVENT_STORED ? native_->seq : 0;
	}
	/** NULL unless the kind is APUS_EVENT_DATAGRAM. */
	const apus_datagram *datagram() const noexcept
	{
		return kind() == APUS_EVENT_DATAGRAM ? native_->datagram : nullptr;
	}
	template <class Source> bool is_from(const Source &source) const noexcept
	{
		return native_->source == source.native();
	}

	/** The sample, without a copy. NULL unless the event is a sample of that reader. */
	template <class T> const T *sample(const ReaderView<T> &reader) const noexcept
	{
		static_assert(
			!detail::is_converted<T>,
			"T has strings or vectors, which need memory: call get() with a value");
		return is_from(reader) ? static_cast<const T *>(native_->value) : nullptr;
	}
	/** Copies the sample of that reader, or the key of its dispose or unregister. A C++ value keeps its capacity.
	 *  The code is APUS_ENOENT for any other event, or APUS_ENOMEM. */
	template <class T> Status get(const ReaderView<T> &reader, T &value_out) const noexcept
	{
		const bool is_end =
			kind() == APUS_EVENT_DISPOSED || kind() == APUS_EVENT_UNREGISTERED;

		return copy(!is_from(reader) ? nullptr
			    : is_end         ? native_->key
					     : native_->value,
			    value_out);
	}
	/** The same for a reply. */
	template <class Request, class Reply>
	Status get(const Requester<Request, Reply> &requester, Reply &reply_out) const noexcept
	{
		return copy(is_from(requester) ? native_->value : nullptr, reply_out);
	}
	/** The same for a request. */
	template <class Request, class Reply>
	Status get(const Replier<Request, Reply> &replier, Request &request_out) const noexcept
	{
		return copy(is_from(replier) ? native_->value : nullptr, request_out);
	}

private:
	template <class T> static Status copy(const void *value, T &value_out) noexcept
	{
		if (!value)
			return Status(APUS_ENOENT);
		if constexpr (detail::is_converted<T>)
			return Status(detail::assign(value_out,
						     *static_cast<const detail::Native<T> *>(value))
					      ? 0
					      : APUS_ENOMEM);
		std::memcpy(static_cast<void *>(std::addressof(value_out)), value, sizeof(T));
		return Status(0);
	}

	const apus_event *native_;
};

/** What one EventQueue::take() has lent, as a range of Event. */
class Events
{
public:
	class Iterator
	{
	public:
		using iterator_category = std::input_iterator_tag;
		using value_type = Event;
		using difference_type = std::ptrdiff_t;
		using pointer = void;
		using reference = Event;

		explicit Iterator(const apus_event *at = nullptr) noexcept : at_(at) {}

		Event operator*() const noexcept { return Event(*at_); }
		Iterator &operator++() noexcept { return *this = Iterator(at_ + 1); }
		Iterator operator++(int) noexcept
		{
			return std::exchange(*this, Iterator(at_ + 1));
		}
		bool operator==(const Iterator &other) const noexcept { return at_ == other.at_; }
		bool operator!=(const Iterator &other) const noexcept { return at_ != other.at_; }

	private:
		const apus_event *at_;
	};

	explicit Events(apus_event_queue *queue) noexcept
	    : code_(apus_event_queue_take(queue, &first_))
	{
		if (code_ < 0)
			detail::log_failure(code_, "a take from an event queue has failed",
					    nullptr);
	}

	Iterator begin() const noexcept { return Iterator(first_); }
	Iterator end() const noexcept { return Iterator(empty() ? first_ : first_ + code_); }
	Event operator[](size_t idx) const noexcept { return Event(first_[idx]); }
	size_t size() const noexcept { return empty() ? 0 : static_cast<size_t>(code_); }
	bool empty() const noexcept { return code_ <= 0; }
	Status status() const noexcept { return Status(code_); }

private:
	const apus_event *first_ = nullptr;
	int code_;
};

class EventQueue : public detail::Child<apus_event_queue, apus_event_queue_destroy>
{
public:
	using Child::Child;

	static Result<EventQueue> create(const Participant &participant)
	{
		apus_event_queue *handle;

		if (int code = apus_event_queue_create(participant.native(), &handle))
			return Error(code);
		return EventQueue(handle, participant.share());
	}
	explicit EventQueue(const Participant &participant)
	    : EventQueue(create(participant).value())
	{
	}

	template <class T> Result<> add(const ReaderView<T> &reader, void *user = nullptr) const
	{
		return detail::result_of(apus_event_queue_add(native(), reader.native(), user));
	}
	template <class Request, class Reply>
	Result<> add(const Requester<Request, Reply> &requester, void *user = nullptr) const
	{
		return detail::result_of(
			apus_event_queue_add_requester(native(), requester.native(), user));
	}
	template <class Request, class Reply>
	Result<> add(const Replier<Request, Reply> &replier, void *user = nullptr) const
	{
		return detail::result_of(
			apus_event_queue_add_replier(native(), replier.native(), user));
	}
	/** For the events of its commit point. */
	template <class T> Result<> add(const WriterView<T> &writer, void *user = nullptr) const
	{
		return detail::result_of(
			apus_event_queue_add_writer(native(), writer.native(), user));
	}
	Result<> add(const Udp &udp, void *user = nullptr) const
	{
		return detail::result_of(apus_event_queue_add_udp(native(), udp.native(), user));
	}
	[[nodiscard]] Events take() const noexcept { return Events(native()); }
	Status wait(Duration timeout = forever) const noexcept
	{
		return Status(apus_event_queue_wait(native(), timeout.ns()));
	}
	/** A descriptor that is readable while a take may have work, or a negative code. */
	int fd() const noexcept { return apus_event_queue_fd(native()); }
	/** A condition for a WaitSet, which is true while the queue has events. */
	Result<Condition> condition() const
	{
		apus_condition *handle;

		if (int code = apus_event_queue_condition(native(), &handle))
			return Error(code);
		return Condition(handle);
	}
};

} // namespace apus

#endif
