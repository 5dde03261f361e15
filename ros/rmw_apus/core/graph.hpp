/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The ROS graph: Apus's endpoints, joined with the nodes that each participant lists on ros_discovery_info.
 * Most programs never ask for it, so a change only updates a count and the join is done by the query.
 */
#ifndef RMW_APUS_CORE_GRAPH_HPP
#define RMW_APUS_CORE_GRAPH_HPP

#include <array>
#include <condition_variable>
#include <map>
#include <mutex>
#include <set>
#include <thread>

#include <apus/ros_context.h>

#include "core/wait.hpp"

namespace rmw_apus
{

using Guid = std::array<uint8_t, sizeof(apus_guid)>;
using NamesAndTypes = std::map<std::string, std::set<std::string>>;

Guid guid_at(const void *bytes);

struct NodeInfo {
	std::string name, name_space, enclave;
	Guid participant;
	std::set<Guid> endpoints;
};

struct EndpointInfo {
	Guid guid;
	std::string node_name, node_name_space, type, type_hash;
	apus_qos qos; /* without its partitions */
	std::string service_hash,
		service_id; /* if announced; both endpoints of an end have one id */
};

/** A client or a server. */
struct ServiceEnd {
	std::string type;
	EndpointInfo reader, writer;
};

/** Which names a query wants. */
struct Selection {
	enum Names { topics, services, dds_topics } names;
	bool writers = true, readers = true; /* for a service, those of its requests */
	const char *node_name = nullptr,
		   *node_name_space = nullptr; /* null: of any node, or of none */
};

class Graph
{
      public:
	explicit Graph(apus_ros_context *context);
	~Graph();

	/** Is set soon after each change. */
	Guard &guard()
	{
		return guard_;
	}
	/** Sets the guard once more if the graph has just changed, for a match that is still being set up. */
	void expect_match();

	size_t count(const char *dds_topic, bool writers);
	std::vector<NodeInfo> nodes();
	/** The names are those of ROS unless `is_dds_name`. */
	std::vector<EndpointInfo> endpoints(const char *topic, bool is_dds_name, bool writers);
	/** The clients or the servers of a service, as far as both of their endpoints are known. */
	std::vector<ServiceEnd> service_ends(const char *service, bool clients);
	/** Throws APUS_ENOENT for an unknown node. */
	NamesAndTypes names_and_types(const Selection &selection);

      private:
	struct Participant {
		std::string enclave;
		std::vector<uint8_t> nodes; /* its latest payload */
	};

	void on_change(const apus_graph_event &event);
	void on_nodes(const apus_raw_sample &sample);
	void note_change();
	void notify();

	apus_ros_context *context_;
	apus_participant *participant_;
	const apus_type *type_;
	Guard guard_;
	std::mutex lock_; /* Apus's callbacks take it, so its holder must not call a participant */
	std::condition_variable wake_;
	std::map<Guid, Participant> participants_;
	std::unordered_map<std::string, std::array<size_t, 2>> counts_; /* readers and writers */
	std::chrono::steady_clock::time_point changed_at_;
	bool has_news_ = false, is_ending_ = false;
	Owned<apus_graph_watch, apus_graph_watch_destroy> watch_;
	Owned<apus_raw_reader, apus_raw_reader_destroy> reader_;
	std::thread notifier_;
};

} // namespace rmw_apus

#endif
