/* SPDX-License-Identifier: Apache-2.0 */
/* See graph.hpp. */
#include "core/graph.hpp"

#include <algorithm>
#include <cstring>
#include <pthread.h>
#include <sched.h>

namespace rmw_apus
{

static cpu_set_t own_cores() noexcept
{
	cpu_set_t cores{};

	sched_getaffinity(0, sizeof(cores), &cores);
	return cores;
}

static const cpu_set_t cores_at_load = own_cores();

/* With its creator's core and real-time priority, a thread would never run while the creator spins. */
static void leave_creator(std::thread &thread)
{
	const int policy = sched_getscheduler(0);
	const sched_param ordinary{};

	if (policy == SCHED_FIFO || policy == SCHED_RR)
		pthread_setschedparam(thread.native_handle(), SCHED_OTHER, &ordinary);
	pthread_setaffinity_np(thread.native_handle(), sizeof(cores_at_load), &cores_at_load);
}

Guid guid_at(const void *bytes)
{
	Guid guid;

	std::memcpy(guid.data(), bytes, guid.size());
	return guid;
}

static Guid participant_of(const void *guid)
{
	constexpr size_t prefix_bytes = 12;
	Guid prefix{};

	std::memcpy(prefix.data(), guid, prefix_bytes);
	return prefix;
}

/* USER_DATA holds `key=value;` any number of times. */
static std::string value_in(apus_bytes user_data, const std::string &key)
{
	const std::string text = std::string(";") + static_cast<const char *>(user_data.data);
	const size_t at = text.find(";" + key + "="), start = at + key.size() + 2;

	return at == std::string::npos ? "" : text.substr(start, text.find(';', start) - start);
}

/* ---- following the domain ---- */

Graph::Graph(apus_ros_context *context)
    : context_(context), participant_(apus_ros_context_participant(context)),
      type_(apus_ros_context_graph_type(context))
{
	const apus_raw_handler handler{[](void *graph, const apus_raw_sample *sample) noexcept {
					       static_cast<Graph *>(graph)->on_nodes(*sample);
				       },
				       nullptr, this};
	apus_reader_options options{};
	apus_endpoint_data data{};
	apus_graph_watch *watch;
	apus_raw_reader *reader = nullptr;
	apus_qos qos;
	char hash[APUS_ROS_HASH_BYTES];

	check(apus_graph_watch_create(
		participant_,
		[](const apus_graph_event *event, void *graph) noexcept {
			static_cast<Graph *>(graph)->on_change(*event);
		},
		this, &watch));
	watch_.reset(watch);
	check_ros(apus_ros_type_hash(type_, hash));
	const std::string text = std::string("typehash=") + hash + ";";

	data.user_data = {text.data(), static_cast<uint32_t>(text.size()), false};
	apus_ros_qos(APUS_ROS_LATCHED, false, &qos);
	options.size = sizeof(options);
	options.data = &data;
	options.topic = APUS_ROS_GRAPH_TOPIC;
	options.type = type_;
	options.qos = &qos;
	const int rc = apus_raw_reader_new(participant_, &options, &handler, &reader);

	if (rc !=
	    APUS_EPERM) /* without that grant the graph only lacks the names of other contexts' nodes */
		check(rc);
	reader_.reset(reader);
	notifier_ = std::thread(&Graph::notify, this);
	leave_creator(notifier_);
}

Graph::~Graph()
{
	{
		const std::lock_guard hold(lock_);

		is_ending_ = true;
	}
	wake_.notify_one();
	notifier_.join();
}

void Graph::note_change()
{
	changed_at_ = std::chrono::steady_clock::now();
	has_news_ = true;
	wake_.notify_one();
}

void Graph::expect_match()
{
	const std::lock_guard hold(lock_);

	has_news_ |= std::chrono::steady_clock::now() - changed_at_ < std::chrono::seconds(1);
	wake_.notify_one();
}

/* Apus's callbacks may not set a guard, so this thread does. Its pause merges the changes of a burst. */
void Graph::notify()
{
	for (;;) {
		std::unique_lock hold(lock_);

		wake_.wait(hold, [this] { return has_news_ || is_ending_; });
		if (is_ending_)
			return;
		has_news_ = false;
		hold.unlock();
		guard_.set();
		std::this_thread::sleep_for(std::chrono::milliseconds(10));
	}
}

void Graph::on_change(const apus_graph_event &event)
{
	const bool has_left = event.change == APUS_GRAPH_LEFT || event.change == APUS_GRAPH_EXPIRED;
	const Guid guid = participant_of(&event.participant->guid);
	const std::lock_guard hold(lock_);

	if (event.endpoint) {
		auto &counts = counts_[event.endpoint->topic];

		counts[event.endpoint->is_writer] +=
			(event.change == APUS_GRAPH_APPEARED) - has_left;
		if (counts[0] + counts[1] == 0)
			counts_.erase(event.endpoint->topic);
	} else if (has_left) {
		participants_.erase(guid);
	} else {
		participants_[guid].enclave =
			value_in(apus_participant_info_data(event.participant), "enclave");
	}
	note_change();
}

void Graph::on_nodes(const apus_raw_sample &sample)
{
	const auto *payload = static_cast<const uint8_t *>(sample.payload);
	const std::lock_guard hold(lock_);
	const auto found = participants_.find(participant_of(&sample.writer));

	if (found == participants_.end() || sample.kind != APUS_ALIVE)
		return;
	found->second.nodes.assign(payload, payload + sample.payload_bytes);
	note_change();
}

/* ---- queries ---- */

size_t Graph::count(const char *dds_topic, bool writers)
{
	const std::lock_guard hold(lock_);
	const auto found = counts_.find(dds_topic);

	return found == counts_.end() ? 0 : found->second[writers];
}

/* Calls `visit` with the type and the native value of each element of a sequence member. */
template <class Visit>
static void for_each_in(const apus_member &member, const char *image, Visit visit)
{
	const apus_type &element = *member.type->element;
	apus_sequence sequence;

	std::memcpy(&sequence, image + member.offset_bytes, sizeof(sequence));
	for (size_t i = 0; i < sequence.length; i++)
		visit(element, static_cast<const char *>(sequence.data) + i * element.size_bytes);
}

/* Appends the nodes of a ParticipantEntitiesInfo. That of another distribution may not decode. */
static void add_nodes(const apus_type &type, const std::vector<uint8_t> &payload,
		      const NodeInfo &common, std::vector<NodeInfo> &nodes)
{
	constexpr size_t growth =
		32; /* an empty node has 24 bytes on the wire, and 552 in memory */
	constexpr size_t arena_bytes_max = size_t{64} << 20;
	std::vector<char> image(type.size_bytes),
		arena(std::min(payload.size() * growth, arena_bytes_max));

	if (payload.empty() || apus_type_decode(&type, payload.data(), payload.size(), false,
						image.data(), arena.data(), arena.size()) < 0)
		return;
	for_each_in(type.members[1], image.data(), [&](const apus_type &info, const char *fields) {
		NodeInfo &node = nodes.emplace_back(common);
		const auto add_gid = [&](const apus_type &, const char *gid) {
			node.endpoints.insert(guid_at(gid));
		};

		node.name_space = fields + info.members[0].offset_bytes;
		node.name = fields + info.members[1].offset_bytes;
		for_each_in(info.members[2], fields, add_gid);
		for_each_in(info.members[3], fields, add_gid);
	});
}

static std::vector<uint8_t> own_nodes(apus_ros_context *context)
{
	std::vector<uint8_t> payload(128);
	int bytes;

	while ((bytes = apus_ros_context_graph_sample(context, payload.data(), payload.size())) ==
	       APUS_ELIMIT)
		payload.resize(8 * payload.size());
	payload.resize(check_ros(bytes));
	return payload;
}

/* The context's own nodes do not come from the topic, which its enclave may forbid. */
std::vector<NodeInfo> Graph::nodes()
{
	std::unique_lock hold(lock_);
	std::map<Guid, Participant> participants = participants_;
	std::vector<NodeInfo> nodes;

	hold.unlock();
	participants[participant_of(apus_participant_guid(participant_).bytes)].nodes =
		own_nodes(context_);
	for (const auto &[guid, participant] : participants)
		add_nodes(*type_, participant.nodes, {"", "", participant.enclave, guid, {}},
			  nodes);
	return nodes;
}

template <class Visit> static void for_each_endpoint(apus_participant *participant, Visit visit)
{
	const auto call = [](const apus_endpoint_info *info, void *user) noexcept {
		(*static_cast<Visit *>(user))(*info);
		return true;
	};

	check(apus_visit_endpoints(participant, call, &visit));
}

static std::string ros_type_of(const apus_endpoint_info &info)
{
	char name[APUS_ROS_NAME_BYTES];

	return std::strstr(info.type_name, "::dds_::") ? apus_ros_type_name(info.type_name, name)
						       : info.type_name;
}

/* ROS's tools know these names for an endpoint that no node lists. */
static void find_owner(EndpointInfo &endpoint, const std::vector<NodeInfo> &nodes)
{
	endpoint.node_name = endpoint.node_name_space = "_CREATED_BY_BARE_DDS_APP_";
	for (const NodeInfo &node : nodes) {
		const bool is_owner = node.endpoints.count(endpoint.guid);

		if (node.participant != participant_of(endpoint.guid.data()))
			continue;
		endpoint.node_name = is_owner ? node.name : "_NODE_NAME_UNKNOWN_";
		endpoint.node_name_space = is_owner ? node.name_space : "_NODE_NAMESPACE_UNKNOWN_";
		if (is_owner)
			return;
	}
}

std::vector<EndpointInfo> Graph::endpoints(const char *topic, bool is_dds_name, bool writers)
{
	char buffer[APUS_ROS_NAME_BYTES];
	const char *dds_topic =
		is_dds_name ? topic : apus_ros_dds_topic(APUS_ROS_TOPIC, topic, buffer);
	std::vector<EndpointInfo> found;

	for_each_endpoint(participant_, [&](const apus_endpoint_info &info) {
		if (info.is_writer != writers || std::strcmp(info.topic, dds_topic) != 0)
			return;
		const apus_bytes text = apus_endpoint_info_data(&info).user_data;

		found.push_back({guid_at(&info.guid), "", "",
				 is_dds_name ? info.type_name : ros_type_of(info),
				 value_in(text, "typehash"), *info.qos,
				 value_in(text, "sertypehash"),
				 value_in(text, "clientid") + value_in(text, "serviceid")});
		found.back().qos.partition_count = 0;
	});
	const std::vector<NodeInfo> owners = found.empty() ? std::vector<NodeInfo>() : nodes();

	for (EndpointInfo &endpoint : found)
		find_owner(endpoint, owners);
	return found;
}

static bool belong_together(const EndpointInfo &a, const EndpointInfo &b)
{
	return participant_of(a.guid.data()) == participant_of(b.guid.data()) &&
	       a.service_id == b.service_id && a.node_name == b.node_name &&
	       a.node_name_space == b.node_name_space;
}

/* Fast DDS announces no ids, so the endpoints of its nodes pair up in the order of their discovery. */
std::vector<ServiceEnd> Graph::service_ends(const char *service, bool clients)
{
	char name[APUS_ROS_NAME_BYTES];
	const auto requests =
		endpoints(apus_ros_dds_topic(APUS_ROS_REQUESTS, service, name), true, clients);
	auto responses =
		endpoints(apus_ros_dds_topic(APUS_ROS_RESPONSES, service, name), true, !clients);
	std::vector<ServiceEnd> ends;

	for (const EndpointInfo &request : requests) {
		const std::string type = apus_ros_type_name(request.type.c_str(), name);
		const auto response =
			std::find_if(responses.begin(), responses.end(), [&](const auto &other) {
				return belong_together(request, other);
			});

		if (response == responses.end())
			continue;
		ends.push_back({type.substr(0, type.rfind("_Request")),
				clients ? *response : request, clients ? request : *response});
		responses.erase(response);
	}
	return ends;
}

static std::set<Guid> endpoints_of(const std::vector<NodeInfo> &nodes, const Selection &selection)
{
	std::set<Guid> endpoints;
	bool is_known = false;

	for (const NodeInfo &node : nodes) {
		if (node.name != selection.node_name ||
		    node.name_space != selection.node_name_space)
			continue;
		endpoints.insert(node.endpoints.begin(), node.endpoints.end());
		is_known = true;
	}
	if (!is_known)
		throw Error(APUS_ENOENT, std::string("there is no node ") + selection.node_name +
						 " in " + selection.node_name_space);
	return endpoints;
}

NamesAndTypes Graph::names_and_types(const Selection &selection)
{
	const std::set<Guid> own =
		selection.node_name ? endpoints_of(nodes(), selection) : std::set<Guid>();
	NamesAndTypes found;

	for_each_endpoint(participant_, [&](const apus_endpoint_info &info) {
		char name[APUS_ROS_NAME_BYTES];

		if (!(info.is_writer ? selection.writers : selection.readers) ||
		    (selection.node_name && !own.count(guid_at(&info.guid))))
			return;
		const int channel = apus_ros_topic_name(info.topic, name);
		const std::string type = ros_type_of(info);

		if (selection.names == Selection::dds_topics)
			found[info.topic].insert(info.type_name);
		else if (selection.names == Selection::topics && channel == APUS_ROS_TOPIC)
			found[name].insert(type);
		else if (selection.names == Selection::services && channel == APUS_ROS_REQUESTS)
			found[name].insert(type.substr(0, type.rfind("_Request")));
	});
	return found;
}

} // namespace rmw_apus
