// SPDX-License-Identifier: Apache-2.0
// A stand-in for a Humble node on Fast DDS. It does what node_cyclone.c does, on serialised bytes.
#include <cstdio>
#include <cstring>
#include <string>
#include <unistd.h>
#include <vector>

#include <fastdds/dds/domain/DomainParticipant.hpp>
#include <fastdds/dds/domain/DomainParticipantFactory.hpp>
#include <fastdds/dds/publisher/DataWriter.hpp>
#include <fastdds/dds/publisher/Publisher.hpp>
#include <fastdds/dds/subscriber/DataReader.hpp>
#include <fastdds/dds/subscriber/SampleInfo.hpp>
#include <fastdds/dds/subscriber/Subscriber.hpp>

#include "tests/interop/peers/fastdds_versions.h"

using namespace eprosima::fastdds::dds;

namespace
{

struct Message {
	std::string bytes{"\0\1\0\0", 4};
	size_t at = 4;

	template <typename T> Message &put(T value)
	{
		bytes.resize((bytes.size() + 3) / 4 * 4);
		bytes.append(reinterpret_cast<const char *>(&value), sizeof(value));
		return *this;
	}
	Message &put_text(const std::string &text)
	{
		put<uint32_t>(text.size() + 1).bytes += text + '\0';
		return *this;
	}
	template <typename T> T get()
	{
		T value{};
		at = (at + 3) / 4 * 4;
		at += bytes.copy(reinterpret_cast<char *>(&value), sizeof(value), at);
		return value;
	}
	std::string get_text()
	{
		const auto length = get<uint32_t>();
		at += length;
		return bytes.substr(at - length, length - 1);
	}
};

struct MessageType : PeerType {
	explicit MessageType(const char *name)
	{
		describe(name, 64, false);
	}
	bool serialize(void *data, rtps::SerializedPayload_t *payload) override
	{
		const std::string &bytes = static_cast<Message *>(data)->bytes;
		payload->length = bytes.copy(reinterpret_cast<char *>(payload->data), bytes.size());
		payload->encapsulation = CDR_LE;
		return true;
	}
	bool deserialize(rtps::SerializedPayload_t *payload, void *data) override
	{
		static_cast<Message *>(data)->bytes.assign(reinterpret_cast<char *>(payload->data),
							   payload->length);
		return true;
	}
	std::function<uint32_t()> getSerializedSizeProvider(void *data) override
	{
		return [data] { return static_cast<Message *>(data)->bytes.size(); };
	}
	void *createData() override
	{
		return new Message;
	}
	void deleteData(void *data) override
	{
		delete static_cast<Message *>(data);
	}
	bool getKey(void *, rtps::InstanceHandle_t *, bool) override
	{
		return false;
	}
};

DomainParticipant *participant;

Topic *topic(const char *name, const char *type)
{
	if (auto *known = participant->lookup_topicdescription(name))
		return static_cast<Topic *>(known);
	if (participant->find_type(type).empty())
		TypeSupport(new MessageType(type)).register_type(participant);
	return participant->create_topic(name, type, TOPIC_QOS_DEFAULT);
}

template <typename Qos> Qos profile(bool is_latched)
{
	Qos qos;
	qos.reliability().kind = RELIABLE_RELIABILITY_QOS;
	qos.durability().kind =
		is_latched ? TRANSIENT_LOCAL_DURABILITY_QOS : VOLATILE_DURABILITY_QOS;
	qos.history().depth = 10;
	qos.endpoint().history_memory_policy = rtps::DYNAMIC_RESERVE_MEMORY_MODE;
	qos.data_sharing().off();
	return qos;
}

DataWriter *writer(const char *name, const char *type, bool is_latched = false)
{
	auto qos = profile<DataWriterQos>(is_latched);
	heartbeat_period(qos) = {0, 100000000};
	return participant->create_publisher(PUBLISHER_QOS_DEFAULT)
		->create_datawriter(topic(name, type), qos);
}

DataReader *reader(const char *name, const char *type, bool is_latched = false)
{
	return participant->create_subscriber(SUBSCRIBER_QOS_DEFAULT)
		->create_datareader(topic(name, type), profile<DataReaderQos>(is_latched));
}

void send(DataWriter *to, Message message, rtps::WriteParams params = {})
{
	PublicationMatchedStatus status;
	for (int i = 0; i < 2000 && to->get_publication_matched_status(status) == RETCODE_OK &&
			status.current_count == 0;
	     i++)
		usleep(10000);
	to->write(&message, params);
}

bool take(DataReader *from, Message &message, SampleInfo &info)
{
	message.at = 4;
	return from->take_next_sample(&message, &info) == RETCODE_OK && info.valid_data;
}

void print_nodes(Message &message)
{
	message.at += 24;
	for (auto count = message.get<uint32_t>(); count > 0; count--) {
		const std::string space = message.get_text(), name = message.get_text();
		const auto readers = message.get<uint32_t>();
		message.at += size_t{24} * readers;
		const auto writers = message.get<uint32_t>();
		message.at += size_t{24} * writers;
		printf("node %s %s %u %u\n", space.c_str(), name.c_str(), readers, writers);
	}
}

} // namespace

int main(int argc, char **)
{
	const char *string = "std_msgs::msg::dds_::String_",
		   *image = "sensor_msgs::msg::dds_::Image_";
	const char *cloud = "sensor_msgs::msg::dds_::PointCloud2_";
	const char *graph = "rmw_dds_common::msg::dds_::ParticipantEntitiesInfo_";
	const char *request = "example_interfaces::srv::dds_::AddTwoInts_Request_";
	const char *response = "example_interfaces::srv::dds_::AddTwoInts_Response_";
	const char *requests = "rq/add_two_intsRequest", *replies = "rr/add_two_intsReply";
	const bool is_client = argc > 1;
	auto udp = std::make_shared<eprosima::fastdds::rtps::UDPv4TransportDescriptor>();
	DomainParticipantQos qos;
	SampleInfo info;

	setvbuf(stdout, nullptr, _IOLBF, 0);
	udp->interfaceWhiteList = {"127.0.0.1"};
	qos.transport().use_builtin_transports = false;
	qos.transport().user_transports.push_back(udp);
	participant = DomainParticipantFactory::get_instance()->create_participant(
		std::stoi(getenv("ROS_DOMAIN_ID")), qos);
	Message message = Message()
				  .put(participant->guid())
				  .put<uint64_t>(0)
				  .put<uint32_t>(1)
				  .put_text("/")
				  .put_text("fastdds")
				  .put<uint64_t>(0);
	writer("ros_discovery_info", graph, true)->write(&message);
	message = Message().put_text("kept");
	writer("rt/latched", string, true)->write(&message);
	DataReader *nodes = reader("ros_discovery_info", graph, true);
	const std::vector<std::pair<DataReader *, DataWriter *>> echoes = {
		{reader("rt/early", string, true), writer("rt/early_back", string, true)},
		{reader("rt/chatter", string), writer("rt/chatter_back", string)},
		{reader("rt/image", image), writer("rt/image_back", image)},
		{reader("rt/cloud", cloud), writer("rt/cloud_back", cloud)}};
	DataReader *in = is_client ? reader(replies, response) : reader(requests, request);
	DataWriter *out = is_client ? writer(requests, request) : writer(replies, response);
	if (is_client) {
		rtps::WriteParams params;
		SubscriptionMatchedStatus status;
		while (in->get_subscription_matched_status(status) == RETCODE_OK &&
		       status.current_count == 0)
			usleep(10000);
		params.related_sample_identity().writer_guid() = in->guid();
		send(out, Message().put<int64_t>(20).put<int64_t>(22), params);
	}
	for (;; usleep(5000)) {
		if (take(nodes, message, info))
			print_nodes(message);
		for (const auto &[from, to] : echoes)
			if (take(from, message, info))
				send(to, message);
		if (!take(in, message, info))
			continue;
		rtps::SampleIdentity related = info.related_sample_identity;
		const auto first = message.get<int64_t>();
		if (!is_client) {
			rtps::WriteParams params;
			related.sequence_number() = info.sample_identity.sequence_number();
			params.related_sample_identity(related);
			send(out, Message().put(first + message.get<int64_t>()), params);
		} else if (related.writer_guid() == in->guid() &&
			   related.sequence_number().low == 1) {
			printf("sum %lld\n", static_cast<long long>(first));
		}
	}
}
