/* SPDX-License-Identifier: Apache-2.0 */
/* Lambdas as listeners. struct apus_listener in <apus/status.h> has the rules for callbacks. */
#ifndef APUS_CPP_LISTENER_HPP
#define APUS_CPP_LISTENER_HPP

#include <apus/cpp/batch.hpp>
#include <apus/status.h>
#include <apus/waitset.h>

#include <functional>
#include <memory>
#include <type_traits>
#include <utility>

namespace apus
{

template <class T> class Reader;
template <class T> class ReaderView;

namespace detail
{

template <class Event> using Callback = std::function<void(const Event &)>;

/** What the listeners of writers and readers share. An exception that leaves a callback ends the
 *  process. */
template <class Self> class Listener : public std::enable_shared_from_this<Self>
{
public:
	/** Has a worker's thread call the listener, in place of Participant::dispatch(). */
	Self &on_worker(uint32_t worker_idx = 0) noexcept
	{
		native_.on = APUS_LISTEN_WORKER;
		native_.worker_idx = worker_idx;
		return static_cast<Self &>(*this);
	}
	Self &on_inconsistent_topic(Callback<apus_inconsistent_status> callback)
	{
		native_.on_inconsistent_topic = callback ? inconsistent_topic : nullptr;
		inconsistent_ = std::move(callback);
		return static_cast<Self &>(*this);
	}

	/** The C listener. It points at this object, which a shared_ptr must own. */
	apus_listener native() noexcept
	{
		native_.user = static_cast<Self *>(this);
		return native_;
	}

protected:
	/** Keeps the listener alive during a callback, which may replace it or destroy its
	 *  endpoint. */
	static std::shared_ptr<Self> hold(void *user) noexcept
	{
		return static_cast<Self *>(user)->weak_from_this().lock();
	}

	template <auto member, class Endpoint, class Event>
	Self &bind(void (*&slot)(Endpoint *, const Event *, void *), Callback<Event> &&callback)
	{
		slot = nullptr;
		if (callback)
			slot = [](Endpoint *, const Event *event, void *user) noexcept {
				((*hold(user)).*member)(*event);
			};
		static_cast<Self &>(*this).*member = std::move(callback);
		return static_cast<Self &>(*this);
	}

	apus_listener native_ = {};

private:
	static void inconsistent_topic(apus_writer *, apus_reader *,
				       const apus_inconsistent_status *event, void *user) noexcept
	{
		hold(user)->inconsistent_(*event);
	}

	Callback<apus_inconsistent_status> inconsistent_;
};

} // namespace detail

class WriterListener : public detail::Listener<WriterListener>
{
	using Self = WriterListener;
	detail::Callback<apus_matched_status> matched_;
	detail::Callback<apus_incompatible_status> incompatible_;
	detail::Callback<apus_deadline_status> deadline_;
	detail::Callback<apus_liveliness_lost_status> liveliness_;

public:
	Self &on_matched(detail::Callback<apus_matched_status> callback)
	{
		return bind<&Self::matched_>(native_.on_publication_matched, std::move(callback));
	}
	Self &on_incompatible_qos(detail::Callback<apus_incompatible_status> callback)
	{
		return bind<&Self::incompatible_>(native_.on_offered_incompatible_qos,
						  std::move(callback));
	}
	Self &on_deadline_missed(detail::Callback<apus_deadline_status> callback)
	{
		return bind<&Self::deadline_>(native_.on_offered_deadline_missed,
					      std::move(callback));
	}
	Self &on_liveliness_lost(detail::Callback<apus_liveliness_lost_status> callback)
	{
		return bind<&Self::liveliness_>(native_.on_liveliness_lost, std::move(callback));
	}
};

template <class T> class ReaderListener : public detail::Listener<ReaderListener<T>>
{
	using Self = ReaderListener;
	using detail::Listener<Self>::native_;
	std::function<void(ReaderView<T>)> data_, historical_;
	detail::Callback<apus_matched_status> matched_;
	detail::Callback<apus_incompatible_status> incompatible_;
	detail::Callback<apus_deadline_status> deadline_;
	detail::Callback<apus_liveliness_status> liveliness_;
	detail::Callback<apus_lost_status> lost_;
	detail::Callback<apus_rejected_status> rejected_;

	std::optional<ReaderView<T>> view_;
	std::shared_ptr<apus_condition> unread_; /* true while the reader has unread samples */
	bool is_ahead_ = false; /* repeated calls have taken what the next call is for */

	friend Reader<T>;

	int attach(const ReaderView<T> &view)
	{
		apus_condition *unread = nullptr;
		const int code = data_ ? apus_reader_read_condition(
						 view.native(), Select().unread().native(), &unread)
				       : 0;

		view_ = view;
		unread_.reset(unread, apus_condition_destroy);
		return code;
	}
	ReaderView<T> view_of(apus_reader *reader) const noexcept
	{
		return view_ ? *view_ : ReaderView<T>(reader);
	}
	detail::Progress call_once(apus_reader *reader)
	{
		const auto outer = std::exchange(detail::progress, {reader, false, false, false});

		data_(view_of(reader));
		return std::exchange(detail::progress, outer);
	}
	static uint64_t arrivals(apus_reader *reader) noexcept
	{
		apus_available_status status = {};

		apus_reader_available_status(reader, nullptr, &status);
		return status.total;
	}
	/* The library calls once for many samples, where other products call for each. So this calls
	 * again while the callback gets new samples and leaves others. After an arrival the library
	 * calls again itself, so the other listeners can run first. */
	static void data_available(apus_reader *reader, void *user) noexcept
	{
		const auto self = Self::hold(user);
		const auto has_unread = [&] {
			return apus_condition_triggered(self->unread_.get());
		};
		uint64_t known = 0;

		if (std::exchange(self->is_ahead_, false) && !has_unread())
			return;
		for (uint32_t round = 0;; round++) {
			const detail::Progress done = self->call_once(reader);

			/* The callback may have replaced the listener, or destroyed the reader. */
			if (!done.has_new || self.use_count() == 1 || !has_unread())
				return;
			if (round == 0)
				known = arrivals(reader);
			else if ((!done.is_full || round % 32 == 0) && arrivals(reader) != known)
				return;
			self->is_ahead_ = done.is_take;
		}
	}
	static void historical_data(apus_reader *reader, void *user) noexcept
	{
		const auto self = Self::hold(user);

		self->historical_(self->view_of(reader));
	}

public:
	/** The callback receives a view of the reader, so the Reader object can be moved
	 *  meanwhile. It is called again while it takes or reads new samples and leaves others. */
	Self &on_data(std::function<void(ReaderView<T>)> callback)
	{
		native_.on_data_available = callback ? data_available : nullptr;
		data_ = std::move(callback);
		return *this;
	}
	/** The reader has got the current state; see <apus/historical.h>. */
	Self &on_historical_data(std::function<void(ReaderView<T>)> callback)
	{
		historical_ = std::move(callback);
		return *this;
	}
	/** The C callback for that, or nullptr. */
	auto native_historical() const noexcept { return historical_ ? historical_data : nullptr; }
	Self &on_matched(detail::Callback<apus_matched_status> callback)
	{
		return this->template bind<&Self::matched_>(native_.on_subscription_matched,
							    std::move(callback));
	}
	Self &on_incompatible_qos(detail::Callback<apus_incompatible_status> callback)
	{
		return this->template bind<&Self::incompatible_>(
			native_.on_requested_incompatible_qos, std::move(callback));
	}
	Self &on_deadline_missed(detail::Callback<apus_deadline_status> callback)
	{
		return this->template bind<&Self::deadline_>(native_.on_requested_deadline_missed,
							     std::move(callback));
	}
	Self &on_liveliness_changed(detail::Callback<apus_liveliness_status> callback)
	{
		return this->template bind<&Self::liveliness_>(native_.on_liveliness_changed,
							       std::move(callback));
	}
	Self &on_sample_lost(detail::Callback<apus_lost_status> callback)
	{
		return this->template bind<&Self::lost_>(native_.on_sample_lost,
							 std::move(callback));
	}
	Self &on_sample_rejected(detail::Callback<apus_rejected_status> callback)
	{
		return this->template bind<&Self::rejected_>(native_.on_sample_rejected,
							     std::move(callback));
	}
};

} // namespace apus

#endif
