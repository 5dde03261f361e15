/* SPDX-License-Identifier: Apache-2.0 */
/* A ROS 2 node. <apus/ros.h> has the thread rules and the error codes. */
#ifndef APUS_CPP_ROS_HPP
#define APUS_CPP_ROS_HPP

#include <apus/cpp/request.hpp>
#include <apus/ros.h>

namespace apus
{

/** What a call of a ROS client or service returned. Those calls may allocate. */
class RosStatus
{
public:
	constexpr explicit RosStatus(int64_t result) noexcept : status_(result) {}

	constexpr explicit operator bool() const noexcept { return static_cast<bool>(status_); }
	constexpr int code() const noexcept { return status_.code(); }
	/** The number of the request, after RosClient::send() and RosClient::take(). */
	constexpr int64_t seq() const noexcept { return status_.seq(); }
	/** As apus_ros_error(): call it straight after the failure, on the same thread. */
	const char *message() const noexcept
	{
		if (code() == APUS_EENCODING)
			return status_.message();
		return status_ ? apus_strerror(0) : apus_ros_error();
	}
	/** Logs a failure as a warning, and passes it on. */
	RosStatus logged(const char *what) const noexcept
	{
		char text[640];

		if (!status_ && std::snprintf(text, sizeof(text), "%s: %s", what, message()) > 0)
			apus_log_failure(0, text);
		return *this;
	}
	void check() const
	{
		if (!status_)
			Error(code(), message()).raise();
	}

private:
	RequestStatus status_;
};

/** One of ROS's profiles, as a Qos that can be changed further. */
inline Qos ros_qos(apus_ros_profile profile = APUS_ROS_DEFAULT) noexcept
{
	apus_qos writer, reader;

	apus_ros_qos(profile, true, &writer);
	apus_ros_qos(profile, false, &reader);
	return {writer, reader};
}

/** A message with the defaults of its definition. */
template <class T> T ros_message() noexcept(!detail::is_converted<T>)
{
	auto message = T();

	if constexpr (!detail::is_converted<T>) /* a C++ type starts with its defaults */
		apus_ros_message_init(type_of<T>(), &message);
	return message;
}

template <class Request, class Response>
class RosClient : public detail::Child<apus_ros_client, apus_ros_client_destroy>
{
public:
	using Child::Child;

	RosStatus call(const Request &request, Response &response_out, Duration timeout) const
	{
		return RosStatus(detail::with_native(request, [&](const void *in) {
			return detail::into_value(response_out, [&](void *out) {
				return apus_ros_call(native(), in, out, timeout.ns());
			});
		}));
	}
	/** Waits up to `timeout` for a server. */
	RosStatus send(const Request &request, Duration timeout) const
	{
		return RosStatus(detail::with_native(request,
						     [&](const void *in) {
							     return apus_ros_client_send(
								     native(), in, timeout.ns());
						     }))
			.logged("a ROS client's send() has failed");
	}
	RosStatus take(Response &response_out, Duration timeout) const
	{
		return RosStatus(detail::into_value(response_out, [&](void *out) {
			return apus_ros_client_take(native(), out, timeout.ns());
		}));
	}
	/** A descriptor that is readable while there may be responses, or a negative code. */
	int fd() const noexcept { return apus_reader_fd(apus_ros_client_reader(native())); }
};

template <class Request, class Response>
class RosService : public detail::Child<apus_ros_service, apus_ros_service_destroy>
{
public:
	using Child::Child;

	RosStatus take(Request &request_out, apus_ros_request_id &id_out,
		       Duration timeout = forever) const
	{
		return RosStatus(detail::into_value(request_out, [&](void *out) {
			return apus_ros_service_take(native(), out, &id_out, timeout.ns());
		}));
	}
	RosStatus respond(const apus_ros_request_id &id, const Response &response) const
	{
		return RosStatus(detail::with_native(response,
						     [&](const void *in) {
							     return apus_ros_service_respond(
								     native(), &id, in);
						     }))
			.logged("a ROS service's respond() has failed");
	}
	/** Takes one request and responds with what `answer(request)` returns. */
	template <class Answer> RosStatus serve(Answer &&answer, Duration timeout = forever) const
	{
		auto request = Request(); /* with zeros as padding */
		apus_ros_request_id id;
		const RosStatus taken = take(request, id, timeout);

		return taken ? respond(id, answer(std::as_const(request))) : taken;
	}
	/** A descriptor that is readable while there may be requests, or a negative code. */
	int fd() const noexcept { return apus_reader_fd(apus_ros_service_reader(native())); }
};

/** Everything that a node creates keeps the node alive. */
class RosNode : public detail::Parent<apus_ros_node>
{
public:
	/** The name in `options` is ignored. */
	static Result<RosNode> create(const std::string &name, apus_ros_node_options options = {})
	{
		apus_ros_node *handle;

		options.name = name.c_str();
		if (int code = apus_ros_node_create(&options, &handle))
			return Error(code, apus_ros_error());
		return RosNode(std::shared_ptr<apus_ros_node>(handle, apus_ros_node_destroy));
	}
	explicit RosNode(const std::string &name, const apus_ros_node_options &options = {})
	    : RosNode(create(name, options).value())
	{
	}

	/** For dispatch(), groups and plain DDS topics. */
	Participant participant() const noexcept
	{
		return Participant(std::shared_ptr<apus_participant>(
			share(), apus_ros_node_participant(native())));
	}

	/** Takes all options of a writer, except USER_DATA, which ROS uses. */
	template <class T>
	Result<Writer<T>> create_publisher(const std::string &topic, const Qos &qos = ros_qos(),
					   const WriterOptions &options = {}) const
	{
		return Writer<T>::template create_in<Factory>(*this, topic, qos, options);
	}
	/** Takes all options of a reader, except USER_DATA. */
	template <class T>
	Result<Reader<T>> create_subscription(const std::string &topic, const Qos &qos = ros_qos(),
					      const Filter &filter = {},
					      const ReaderOptions &options = {}) const
	{
		return Reader<T>::template create_in<Factory>(*this, topic, qos, filter, options);
	}
	/** `depth` is the number of requests and responses that are kept; 0 means 100. */
	template <class Request, class Response>
	Result<RosClient<Request, Response>> create_client(const std::string &name,
							   uint32_t depth = 0) const
	{
		return create_side<RosClient<Request, Response>>(
			apus_ros_client_create,
			{name.c_str(), type_of<Request>(), type_of<Response>(), depth});
	}
	template <class Request, class Response>
	Result<RosService<Request, Response>> create_service(const std::string &name,
							     uint32_t depth = 0) const
	{
		return create_side<RosService<Request, Response>>(
			apus_ros_service_create,
			{name.c_str(), type_of<Request>(), type_of<Response>(), depth});
	}

private:
	/** As detail::DomainFactory. The parent of an endpoint points at the node. */
	struct Factory {
		static int create_writer(apus_ros_node *node, const apus_writer_options *options,
					 apus_writer **writer_out)
		{
			return apus_ros_publisher_new(node, options, 0, writer_out);
		}
		static int create_reader(apus_ros_node *node, const apus_reader_options *options,
					 apus_reader **reader_out)
		{
			return apus_ros_subscription_new(node, options, 0, reader_out);
		}
		static void destroy(apus_writer *writer, void *node)
		{
			apus_ros_publisher_destroy(static_cast<apus_ros_node *>(node), writer);
		}
		static void destroy(apus_reader *reader, void *node)
		{
			apus_ros_subscription_destroy(static_cast<apus_ros_node *>(node), reader);
		}
		static Error error_of(int code) { return {code, apus_ros_error()}; }
		/** A group of the node's participant keeps the node alive too. */
		template <class Group>
		static std::shared_ptr<void> parent(const RosNode &node, const Group *group)
		{
			if (group)
				return {group->share(), node.native()};
			return node.share();
		}
	};

	explicit RosNode(std::shared_ptr<apus_ros_node> handle) noexcept : Parent(std::move(handle))
	{
	}

	template <class Side, class Handle>
	Result<Side> create_side(int (*make)(apus_ros_node *, const apus_ros_service_options *,
					     Handle **),
				 const apus_ros_service_options &options) const
	{
		Handle *handle;

		if (int code = make(native(), &options, &handle))
			return Error(code, apus_ros_error());
		return Side(handle, share());
	}
};

} // namespace apus

#endif
