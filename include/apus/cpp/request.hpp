/* SPDX-License-Identifier: Apache-2.0 */
/* Typed request and reply. <apus/request.h> has the thread rules and the error codes. */
#ifndef APUS_CPP_REQUEST_HPP
#define APUS_CPP_REQUEST_HPP

#include <apus/cpp/reader.hpp>
#include <apus/cpp/writer.hpp>
#include <apus/request.h>

#include <optional>
#include <vector>

namespace apus
{

/** A Status with the sequence number of the request concerned. */
class APUS_STATUS_ATTRIBUTE RequestStatus : public Status
{
public:
	constexpr explicit RequestStatus(int64_t result) noexcept
	    : Status(result < 0 ? static_cast<int>(result) : 0), seq_(result)
	{
	}

	/** Negative after a failure. */
	constexpr int64_t seq() const noexcept { return seq_; }

private:
	int64_t seq_;
};

/** As struct apus_request_options. */
struct RequestOptions {
	Duration timeout = forever;
	std::optional<apus_guid> replier = {};
	void *user = nullptr;

	/** The struct is valid as long as this object. */
	apus_request_options native() const noexcept
	{
		return {sizeof(apus_request_options), timeout.ns() > 0 ? timeout.ns() : 1,
			replier ? &*replier : nullptr, user};
	}
};

/** Builds struct apus_service_options. Pass it wherever a call takes that struct. */
class ServiceOptions
{
public:
	ServiceOptions() = default;
	ServiceOptions(const ServiceOptions &) = delete;
	ServiceOptions &operator=(const ServiceOptions &) = delete;

	/** For both topics. Unset policies have the defaults of a writer. */
	ServiceOptions &qos(const Qos &qos) { return request_qos(qos).reply_qos(qos); }
	ServiceOptions &request_qos(const Qos &qos)
	{
		native_.request.qos = request_.emplace(qos).native.get();
		return *this;
	}
	ServiceOptions &reply_qos(const Qos &qos)
	{
		native_.reply.qos = reply_.emplace(qos).native.get();
		return *this;
	}
	ServiceOptions &topics(const std::string &request, const std::string &reply)
	{
		native_.request.topic = request_topic_.assign(request).c_str();
		native_.reply.topic = reply_topic_.assign(reply).c_str();
		return *this;
	}
	ServiceOptions &worker(uint32_t idx) noexcept
	{
		native_.request.worker_idx = native_.reply.worker_idx = idx;
		return *this;
	}
	ServiceOptions &max_pending(uint32_t count) noexcept
	{
		native_.max_pending = count;
		return *this;
	}

	/** The struct is valid as long as this object. */
	operator const apus_service_options &() const noexcept { return native_; }

private:
	struct Policies {
		explicit Policies(Qos given) : qos(std::move(given)), native(qos.for_writer()) {}

		Qos qos;
		Qos::Native native;
	};

	std::optional<Policies> request_, reply_;
	std::string request_topic_, reply_topic_;
	apus_service_options native_ = {};
};

namespace detail
{

template <class T, class Native>
Native side_options(const apus_endpoint_options &given, const apus_endpoint_data *data) noexcept
{
	Native native = {};

	native.size = sizeof(native);
	native.topic = given.topic;
	native.type = type_of<T>();
	native.type_name = given.type_name;
	native.qos = given.qos;
	native.data = data;
	native.worker_idx = given.worker_idx;
	if constexpr (std::is_same_v<Native, apus_writer_options>) {
		native.publisher = given.publisher;
		native.loans = given.loans;
	} else {
		native.subscriber = given.subscriber;
		native.value_bytes = given.value_bytes;
		native.filter_expression = given.filter_expression;
		native.filter_name = given.filter_name;
		native.filter_class = given.filter_class;
		native.filter_error = given.filter_error;
		native.filter_parameters = given.filter_parameters;
		native.filter_parameter_count = given.filter_parameter_count;
	}
	return native;
}

} // namespace detail

template <class Request, class Reply>
class Requester : public detail::Child<apus_requester, apus_requester_destroy>
{
public:
	using Child::Child;

	/** The name and the types in `options` are ignored. */
	static Result<Requester> create(const Participant &participant, const std::string &name,
					const apus_service_options &options = {})
	{
		const auto requests = detail::side_options<Request, apus_writer_options>(
			options.request, options.request_data);
		const auto replies = detail::side_options<Reply, apus_reader_options>(
			options.reply, options.reply_data);
		apus_requester *handle;

		if (int code = apus_requester_new(participant.native(), name.c_str(), &requests,
						  &replies, options.max_pending, &handle))
			return Error(code);
		return Requester(handle, participant.share());
	}
	Requester(const Participant &participant, const std::string &name,
		  const apus_service_options &options = {})
	    : Requester(create(participant, name, options).value())
	{
	}

	Status wait_replier(Duration timeout) const noexcept
	{
		return Status(apus_requester_wait_replier(native(), timeout.ns()));
	}
	/** As apus_requester_repliers(). */
	std::vector<apus_guid> repliers() const
	{
		for (std::vector<apus_guid> all;;) {
			const int count = apus_requester_repliers(
				native(), all.data(), static_cast<uint32_t>(all.size()));
			const bool fits = count <= static_cast<int>(all.size());

			all.resize(static_cast<size_t>(count > 0 ? count : 0));
			if (fits)
				return all;
		}
	}
	/** Waits for a replier, sends the request and waits for its reply. */
	Status call(const Request &request, Reply &reply_out, Duration timeout) const noexcept
	{
		return call_with(request, reply_out, RequestOptions{timeout});
	}
	Status call_with(const Request &request, Reply &reply_out,
			 const RequestOptions &options) const noexcept
	{
		const apus_request_options terms = options.native();
		const Status result(detail::with_native(request, [&](const void *in) {
			return detail::into_value(reply_out, [&](void *out) {
				return apus_requester_call_with(native(), in, out, &terms);
			});
		}));

		if (!result && result.code() != APUS_ETIMEDOUT)
			detail::log_failure(result.code(), "call() has failed", writer().topic());
		return result;
	}
	RequestStatus send(const Request &request,
			   const RequestOptions &options = {}) const noexcept
	{
		const apus_request_options terms = options.native();
		const RequestStatus sent(detail::with_native(request, [&](const void *in) {
			return apus_requester_send_with(native(), in, &terms);
		}));

		if (!sent)
			detail::log_failure(sent.code(), "send() has failed", writer().topic());
		return sent;
	}
	/** Waits for the reply to request `seq`, or to any open request if `seq` is 0. */
	RequestStatus receive(int64_t seq, Reply &reply_out, Duration timeout) const noexcept
	{
		return RequestStatus(detail::into_value(reply_out, [&](void *out) {
			return apus_requester_receive(native(), seq, out, timeout.ns());
		}));
	}
	/** As apus_requester_next(). `reply_out` is set only if `result_out.code` is 0. */
	Status next(int64_t seq, Reply &reply_out, apus_request_result &result_out,
		    Duration timeout) const noexcept
	{
		int waited = APUS_ENOMEM;
		const int code = detail::into_value(reply_out, [&](void *out) {
			waited = apus_requester_next(native(), seq, out, &result_out, timeout.ns());
			return waited ? waited : result_out.code;
		});

		if (waited == 0)
			result_out.code = code;
		return Status(waited);
	}
	Status cancel(int64_t seq) const noexcept
	{
		return Status(apus_requester_cancel(native(), seq));
	}

	WriterView<Request> writer() const noexcept
	{
		return WriterView<Request>(apus_requester_writer(native()), share());
	}
	/** For conditions and descriptors. Do not take from it. */
	ReaderView<Reply> reader() const noexcept
	{
		return ReaderView<Reply>(apus_requester_reader(native()), share());
	}
};

template <class Request, class Reply>
class Replier : public detail::Child<apus_replier, apus_replier_destroy>
{
public:
	using Child::Child;

	/** The name and the types in `options` are ignored. */
	static Result<Replier> create(const Participant &participant, const std::string &name,
				      const apus_service_options &options = {})
	{
		const auto requests = detail::side_options<Request, apus_reader_options>(
			options.request, options.request_data);
		const auto replies = detail::side_options<Reply, apus_writer_options>(
			options.reply, options.reply_data);
		apus_replier *handle;

		if (int code = apus_replier_new(participant.native(), name.c_str(), &requests,
						&replies, &handle))
			return Error(code);
		return Replier(handle, participant.share());
	}
	Replier(const Participant &participant, const std::string &name,
		const apus_service_options &options = {})
	    : Replier(create(participant, name, options).value())
	{
	}

	Status receive(Request &request_out, apus_request_id &id_out,
		       Duration timeout = forever) const noexcept
	{
		return Status(detail::into_value(request_out, [&](void *out) {
			return apus_replier_receive(native(), out, &id_out, timeout.ns());
		}));
	}
	/** Waits up to `timeout` if the requester's reader is not matched yet. */
	Status send(const apus_request_id &id, const Reply &reply,
		    Duration timeout = std::chrono::seconds(1)) const noexcept
	{
		const Status sent(detail::with_native(reply, [&](const void *in) {
			return apus_replier_send(native(), &id, in, timeout.ns());
		}));

		if (!sent)
			detail::log_failure(sent.code(), "send() has failed", writer().topic());
		return sent;
	}
	/** Receives one request and sends what `answer(request)` returns. Throws only what
	 *  `answer` throws. */
	template <class Answer> Status serve(Answer &&answer, Duration timeout = forever) const
	{
		auto request = Request(); /* with zeros as padding */
		apus_request_id id;
		const Status received = receive(request, id, timeout);

		return received ? send(id, answer(std::as_const(request))) : received;
	}

	ReaderView<Request> reader() const noexcept
	{
		return ReaderView<Request>(apus_replier_reader(native()), share());
	}
	WriterView<Reply> writer() const noexcept
	{
		return WriterView<Reply>(apus_replier_writer(native()), share());
	}
};

} // namespace apus

#endif
