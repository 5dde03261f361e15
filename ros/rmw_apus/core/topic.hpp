/* SPDX-License-Identifier: Apache-2.0 */
/* Publishers and subscriptions. `flags` are enum apus_ros_flag. */
#ifndef RMW_APUS_CORE_TOPIC_HPP
#define RMW_APUS_CORE_TOPIC_HPP

#include <functional>
#include <optional>

#include "core/endpoint.hpp"
#include "core/filter.hpp"

namespace rmw_apus
{

/** The source time of a message, in ns of the wall clock. Empty: the time of the write. */
using SourceTime = std::optional<int64_t>;

class Publisher : public Endpoint
{
      public:
	Publisher(std::shared_ptr<Node> node, Layout layout, const char *name, const apus_qos &qos,
		  unsigned flags = 0);
	~Publisher();

	apus_writer *writer() const
	{
		return writer_;
	}
	bool loans() const
	{
		return loans_;
	}

	void publish(const void *message, SourceTime time = {});
	void publish_serialised(const void *payload, size_t payload_bytes, SourceTime time = {});
	/** An uninitialised message, for publish_loan() or apus_discard_loan(). */
	void *borrow();
	/** Ends the loan, also if it throws. With a time, the message is copied. */
	void publish_loan(void *message, SourceTime time = {});

      private:
	void write(const apus_encoder &encoder, SourceTime time);

	const Layout layout_;
	bool loans_;
};

struct MessageInfo {
	apus_sample_info sample;
	uint64_t reception_number; /* from 1 */
};

/** The takes return false or null if there is no message. */
class Subscription : public Endpoint
{
      public:
	Subscription(std::shared_ptr<Node> node, Layout layout, const char *name,
		     const apus_qos &qos, unsigned flags = 0, Filter filter = {});

	apus_reader *reader() const
	{
		return reader_;
	}
	bool loans() const
	{
		return loans_;
	}
	/** False for a type that Apus cannot describe. */
	bool filters() const
	{
		return filters_;
	}

	bool take(void *message_out, MessageInfo &info_out);
	/** `reserve` returns room for so many bytes, or null. */
	bool take_serialised(const std::function<void *(size_t)> &reserve, MessageInfo &info_out);
	/** The message is read-only, and valid until return_loan(). */
	const void *take_loan(MessageInfo &info_out);
	void return_loan(const void *message);

	/** A filter that is refused leaves the old one in force. */
	void set_filter(Filter filter);
	Filter filter();

      private:
	/** A sample in another byte order is decoded into `copy`, and returned at once. */
	struct Loan {
		apus_sample sample;
		std::vector<uint8_t> copy;
	};

	bool take_sample(apus_ros_loan &loan_out, MessageInfo &info_out);

	const Layout layout_;
	bool loans_, filters_;
	std::mutex filter_lock_, loan_lock_;
	Filter filter_;
	std::multimap<const void *, Loan> loaned_;
	std::shared_ptr<apus_reader> owner_;
};

} // namespace rmw_apus

#endif
