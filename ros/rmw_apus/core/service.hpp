/* SPDX-License-Identifier: Apache-2.0 */
/* Servers and clients, over those of <apus/ros_context.h>. `flags` are enum apus_ros_flag. */
#ifndef RMW_APUS_CORE_SERVICE_HPP
#define RMW_APUS_CORE_SERVICE_HPP

#include "core/endpoint.hpp"

namespace rmw_apus
{

/** The client's GUID and the number of its request, which is all that rmw keeps of a request. */
using RequestId = std::pair<Guid, int64_t>;

struct ServiceInfo {
	apus_sample_info sample;
	RequestId id;
};

struct ServiceQos {
	apus_qos writer, reader;
};

class Server : public Endpoint
{
      public:
	Server(std::shared_ptr<Node> node, ServiceLayout layout, const char *name,
	       const ServiceQos &qos, unsigned flags = 0);

	/** Returns false if there is no request. */
	bool take(void *request_out, ServiceInfo &info_out);
	/** Does nothing for a request that is answered or unknown. */
	void respond(const RequestId &id, const void *response);

      private:
	void remember(const RequestId &id, const apus_ros_request_id &address);

	const ServiceLayout layout_;
	std::mutex lock_;
	std::map<RequestId, apus_ros_request_id> open_, older_;
	Owned<apus_ros_service, apus_ros_service_destroy> service_;
};

class Client : public Endpoint
{
      public:
	Client(std::shared_ptr<Node> node, ServiceLayout layout, const char *name,
	       const ServiceQos &qos, unsigned flags = 0);

	/** The GUID that servers see. */
	Guid guid() const;
	bool has_server();
	/** Returns the number of the request. */
	int64_t send(const void *request);
	/** Returns false if there is no response. */
	bool take(void *response_out, ServiceInfo &info_out);

      private:
	const ServiceLayout layout_;
	std::mutex lock_;
	Owned<apus_ros_client, apus_ros_client_destroy> client_;
};

} // namespace rmw_apus

#endif
