/* SPDX-License-Identifier: Apache-2.0 */
/* What publishers, subscriptions, servers and clients share: events and callbacks. */
#ifndef RMW_APUS_CORE_ENDPOINT_HPP
#define RMW_APUS_CORE_ENDPOINT_HPP

#include <atomic>

#include "core/context.hpp"

namespace rmw_apus
{

/** Is called on the worker's thread with a number of new events, or by the call that sets it. */
struct Callback {
	void (*function)(const void *user, size_t count);
	const void *user;
};

/** When a sample arrived, in ns of the wall clock. */
int64_t reception_time_of(const apus_sample_info &sample);

/** One status of an endpoint. It is ready while the status differs from what was last taken. */
class Event : public Guard
{
      public:
	enum Kind {
		matched,
		incompatible_qos,
		incompatible_type,
		deadline,
		liveliness,
		lost,
		kinds
	};

	struct Status {
		int64_t total;
		int64_t current; /* matched endpoints, or live writers */
		int64_t not_alive;
		int64_t transitions; /* shows the changes that net to zero */
		int last_policy;     /* enum apus_policy */
	};

	Event(Kind kind, apus_writer *writer, apus_reader *reader)
	    : Guard(false), kind_(kind), writer_(writer), reader_(reader)
	{
	}

	/** The status now, and at the previous take. */
	std::pair<Status, Status> take();
	/** The callback first gets the events that were neither taken nor reported. */
	void set_callback(Callback callback);
	void refresh();

      private:
	Status read() const;

	const Kind kind_;
	apus_writer *const writer_;
	apus_reader *const reader_;
	std::recursive_mutex lock_; /* a callback may take the event */
	Status seen_{}, taken_{};
	size_t unreported_ = 0;
	Callback callback_{};
};

/** A derived class sets one handle, and destroys it. With a reader it is ready while that has samples. */
class Endpoint : public Waitable
{
      public:
	/** Lives as long as the endpoint. */
	Event &event(Event::Kind kind);
	/** Reports new samples, and first those that are waiting. When the call returns, the old callback has ended. */
	void set_callback(Callback callback);
	/** The QoS in force, which a rule of the settings file may have changed. Without partitions.
	 *  A service or client reports that of its reader. */
	apus_qos actual_qos() const;
	Context &context() const
	{
		return *node_->context;
	}

      protected:
	explicit Endpoint(std::shared_ptr<Node> node) : node_(std::move(node))
	{
	}

	void set_reader(apus_reader *reader);
	/** Decodes a sample and returns its loan. A malformed sample is dropped, the first one with a warning. */
	bool consume(const Layout &layout, apus_ros_loan &loan, void *message_out);
	void warn_once(const char *text);

	const std::shared_ptr<Node> node_;
	apus_writer *writer_ = nullptr;
	apus_reader *reader_ = nullptr;
	std::atomic<uint64_t> taken_count_{0}; /* only a number: it pairs with nothing */

      private:
	template <Event::Kind kind, class... Arguments> void hook(void (*&callback)(Arguments...));
	void listen();
	void report_samples();

	std::mutex listener_lock_; /* for creating events, and the order of listeners */
	std::array<std::unique_ptr<Event>, Event::kinds> events_;
	std::mutex callback_lock_;
	Callback callback_{}; /* changed under both locks */
	uint64_t reported_count_ = 0;
	std::once_flag warning_;
};

} // namespace rmw_apus

#endif
