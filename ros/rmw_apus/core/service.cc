/* SPDX-License-Identifier: Apache-2.0 */
/* See service.hpp. */
#include "core/service.hpp"

#include <utility>

#include "core/codec.hpp"

namespace rmw_apus
{

namespace
{

/* Points into itself, and into the arguments. */
struct Options : apus_service_options {
	Options(const Node &node, const char *service, const ServiceLayout &layout,
		const apus_qos &of_requests, const apus_qos &of_responses)
	    : apus_service_options{}, text("sertypehash=" + layout.type_hash + ";")
	{
		name = service;
		request = node.options_for<apus_endpoint_options>(nullptr, layout.request,
								  of_requests);
		reply = node.options_for<apus_endpoint_options>(nullptr, layout.response,
								of_responses);
		data.user_data = {text.data(), static_cast<uint32_t>(text.size()), false};
		request_data = layout.type_hash.empty() ? nullptr : &data;
	}

	const std::string text;
	apus_endpoint_data data{};
};

} // namespace

Server::Server(std::shared_ptr<Node> node, ServiceLayout layout, const char *name,
	       const ServiceQos &qos, unsigned flags)
    : Endpoint(std::move(node)), layout_(std::move(layout))
{
	const Options options(*node_, name, layout_, qos.reader, qos.writer);
	apus_ros_service *service;

	check_ros(apus_ros_service_create_with(node_->handle.get(), &options, flags, &service));
	service_.reset(service);
	set_reader(apus_ros_service_reader(service));
}

/* A node need not answer, so a request is forgotten behind this many newer ones that are open. */
void Server::remember(const RequestId &id, const apus_ros_request_id &address)
{
	constexpr size_t open_max = 65536;

	if (open_.size() == open_max)
		older_ = std::exchange(open_, {});
	open_[id] = address;
}

bool Server::take(void *request_out, ServiceInfo &info_out)
{
	const std::lock_guard hold(lock_);
	apus_ros_request_id address;
	apus_ros_loan loan;

	while (const int result = apus_ros_service_take_loan(service_.get(), &loan, &address)) {
		taken_count_++;
		if (result == APUS_ENOTSUP || result == APUS_EENCODING) {
			warn_once(apus_ros_error());
			continue;
		}
		check_ros(result);
		info_out = {loan.sample.info,
			    {guid_at(&loan.sample.info.writer), loan.sample.info.seq}};
		if (consume(layout_.request, loan, request_out)) {
			remember(info_out.id, address);
			return true;
		}
	}
	return false;
}

void Server::respond(const RequestId &id, const void *response)
{
	const Encoder encoder(layout_.response, response);
	std::unique_lock hold(lock_);
	const auto request = open_.count(id) ? open_.extract(id) : older_.extract(id);

	hold.unlock();
	if (request)
		check_ros(apus_ros_service_respond_encoded(service_.get(), &request.mapped(),
							   &encoder));
}

Client::Client(std::shared_ptr<Node> node, ServiceLayout layout, const char *name,
	       const ServiceQos &qos, unsigned flags)
    : Endpoint(std::move(node)), layout_(std::move(layout))
{
	const Options options(*node_, name, layout_, qos.writer, qos.reader);
	apus_ros_client *client;

	check_ros(apus_ros_client_create_with(node_->handle.get(), &options, flags, &client));
	client_.reset(client);
	set_reader(apus_ros_client_reader(client));
}

Guid Client::guid() const
{
	return guid_at(apus_writer_guid(apus_ros_client_writer(client_.get())).bytes);
}

/* ROS waits for a server on the graph's guard, but a match is ready a little after the graph shows it. */
bool Client::has_server()
{
	if (apus_ros_client_has_server(client_.get()))
		return true;
	if (context().graph.count(apus_reader_topic(reader_), true))
		context().graph.expect_match();
	return false;
}

int64_t Client::send(const void *request)
{
	const Encoder encoder(layout_.request, request);
	const std::lock_guard hold(lock_);

	return check_ros(apus_ros_client_send_encoded(client_.get(), &encoder));
}

bool Client::take(void *response_out, ServiceInfo &info_out)
{
	const std::lock_guard hold(lock_);
	apus_ros_loan loan;

	while (const int64_t seq = check_ros(apus_ros_client_take_loan(client_.get(), &loan))) {
		taken_count_++;
		info_out = {loan.sample.info, {guid(), seq}};
		if (consume(layout_.response, loan, response_out))
			return true;
	}
	return false;
}

} // namespace rmw_apus
