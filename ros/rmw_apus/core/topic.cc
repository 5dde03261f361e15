/* SPDX-License-Identifier: Apache-2.0 */
/* See topic.hpp. */
#include "core/topic.hpp"

#include <cstring>

#include "core/codec.hpp"

namespace rmw_apus
{

Publisher::Publisher(std::shared_ptr<Node> node, Layout layout, const char *name,
		     const apus_qos &qos, unsigned flags)
    : Endpoint(std::move(node)), layout_(std::move(layout))
{
	constexpr uint32_t loans_max = 64;
	auto options = node_->options_for<apus_writer_options>(name, layout_, qos);

	options.size = sizeof(options);
	loans_ = can_loan(layout_, options.type);
	options.loans = loans_ ? loans_max : 0;
	check_ros(apus_ros_publisher_new(node_->handle.get(), &options, flags, &writer_));
}

Publisher::~Publisher()
{
	apus_ros_publisher_destroy(node_->handle.get(), writer_);
}

void Publisher::write(const apus_encoder &encoder, SourceTime time)
{
	const apus_write_options options{{}, time.value_or(0), true, APUS_ALIVE};

	check(apus_write_encoded(writer_, &encoder, time ? &options : nullptr));
}

void Publisher::publish(const void *message, SourceTime time)
{
	write(Encoder(layout_, message), time);
}

void Publisher::publish_serialised(const void *payload, size_t payload_bytes, SourceTime time)
{
	const auto copy = [](const apus_encoder *from, void *payload_out) {
		std::memcpy(payload_out, from->user, from->payload_bytes);
	};

	write({payload_bytes, copy, payload}, time);
}

void *Publisher::borrow()
{
	void *message;

	check(apus_loan(writer_, &message));
	return message;
}

void Publisher::publish_loan(void *message, SourceTime time)
{
	try {
		if (time)
			publish(message, time);
		check(time ? apus_discard_loan(writer_, message)
			   : apus_write_loaned(writer_, message));
	} catch (const Error &) {
		apus_discard_loan(writer_, message);
		throw;
	}
}

static void check_filter(int64_t result, const Filter &filter, const apus_filter_error &error)
{
	if (result == APUS_EFILTER)
		throw Error(APUS_EFILTER,
			    "the filter \"" + filter.expression + "\" is refused: " + error.reason);
}

Subscription::Subscription(std::shared_ptr<Node> node, Layout layout, const char *name,
			   const apus_qos &qos, unsigned flags, Filter filter)
    : Endpoint(std::move(node)), layout_(std::move(layout)), filter_(std::move(filter))
{
	const std::string &expression = filter_.expression;
	const std::vector<const char *> parameters = filter_.parameter_pointers();
	auto options = node_->options_for<apus_reader_options>(name, layout_, qos);
	apus_ros_node *handle = node_->handle.get();
	apus_filter_error error{};
	apus_reader *reader;

	options.size = sizeof(options);
	loans_ = can_loan(layout_, options.type);
	filters_ = options.type != apus_type_opaque(false);
	if (!expression.empty()) {
		options.filter_expression = expression.c_str();
		options.filter_parameters = parameters.data();
		options.filter_parameter_count = static_cast<uint32_t>(parameters.size());
		options.filter_error = &error;
	}
	const int result = apus_ros_subscription_new(handle, &options, flags, &reader);

	check_filter(result, filter_, error);
	check_ros(result);
	owner_.reset(reader,
		     [handle](apus_reader *own) { apus_ros_subscription_destroy(handle, own); });
	set_reader(reader);
}

void Subscription::set_filter(Filter filter)
{
	if (filter.expression.empty())
		filter.parameters.clear();
	const std::string &expression = filter.expression;
	const std::lock_guard hold(filter_lock_);
	apus_filter_error error{};
	const int64_t result =
		apus_reader_set_filter(reader_, expression.empty() ? nullptr : expression.c_str(),
				       filter.parameter_pointers().data(),
				       static_cast<uint32_t>(filter.parameters.size()), &error);

	check_filter(result, filter, error);
	check(result);
	filter_ = std::move(filter);
}

Filter Subscription::filter()
{
	const std::lock_guard hold(filter_lock_);

	return filter_;
}

bool Subscription::take_sample(apus_ros_loan &loan_out, MessageInfo &info_out)
{
	loan_out.fields_offset = encapsulation_bytes;
	while (check(apus_take(reader_, &loan_out.sample, 1, nullptr))) {
		if (loan_out.sample.info.valid_data) {
			info_out = {loan_out.sample.info, ++taken_count_};
			return true;
		}
		apus_return(reader_, &loan_out.sample, 1);
	}
	return false;
}

bool Subscription::take(void *message_out, MessageInfo &info_out)
{
	for (apus_ros_loan loan; take_sample(loan, info_out);)
		if (consume(layout_, loan, message_out))
			return true;
	return false;
}

bool Subscription::take_serialised(const std::function<void *(size_t)> &reserve,
				   MessageInfo &info_out)
{
	apus_ros_loan loan;

	if (!take_sample(loan, info_out))
		return false;
	void *room = reserve(loan.sample.payload_bytes);

	if (room)
		std::memcpy(room, loan.sample.payload, loan.sample.payload_bytes);
	apus_return(reader_, &loan.sample, 1);
	if (!room)
		throw std::bad_alloc();
	return true;
}

const void *Subscription::take_loan(MessageInfo &info_out)
{
	const std::lock_guard hold(loan_lock_);

	for (apus_ros_loan loan; take_sample(loan, info_out);) {
		const void *image = apus_sample_image(reader_, &loan.sample);
		std::vector<uint8_t> copy(image ? 0 : layout_.size_bytes);
		const void *message = image ? image : copy.data();

		if (image || consume(layout_, loan, copy.data()))
			return loaned_.emplace(message, Loan{loan.sample, std::move(copy)})->first;
	}
	return nullptr;
}

void Subscription::return_loan(const void *message)
{
	const std::lock_guard hold(loan_lock_);
	const auto found = loaned_.find(message);

	if (found == loaned_.end())
		throw Error(APUS_EINVAL, "the message is not on loan from this subscription");
	if (found->second.copy.empty())
		apus_return(reader_, &found->second.sample, 1);
	loaned_.erase(found);
}

} // namespace rmw_apus
