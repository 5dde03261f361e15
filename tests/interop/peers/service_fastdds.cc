/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The Fast DDS side of the service of service_apus.c: service-fastdds client|server. It correlates as
 * ROS 2 does: a request names the reply reader, and a reply adds the request's sequence number.
 */
#include "shape_fastdds.h"

#include <cstdio>
#include <cstring>
#include <unistd.h>

#include <fastdds/dds/domain/DomainParticipant.hpp>
#include <fastdds/dds/domain/DomainParticipantFactory.hpp>
#include <fastdds/dds/domain/DomainParticipantListener.hpp>
#include <fastdds/dds/publisher/DataWriter.hpp>
#include <fastdds/dds/publisher/Publisher.hpp>
#include <fastdds/dds/subscriber/DataReader.hpp>
#include <fastdds/dds/subscriber/SampleInfo.hpp>
#include <fastdds/dds/subscriber/Subscriber.hpp>

#include "tests/interop/peers/fastdds_versions.h"

using namespace eprosima::fastdds::dds;

namespace
{
template <typename Policy> std::string text(const Policy &policy)
{
	return {policy.data_vec().begin(), policy.data_vec().end()};
}

struct Printer : DomainParticipantListener {
#if IS_FASTDDS_3
	void on_participant_discovery(DomainParticipant * /*participant*/,
				      rtps::ParticipantDiscoveryStatus /*status*/,
				      const ParticipantBuiltinTopicData &found,
				      bool &ignore) override
	{
		ignore = false;
		printf("participant %s\n", text(found.user_data).c_str());
	}

	void on_data_writer_discovery(DomainParticipant * /*participant*/,
				      rtps::WriterDiscoveryStatus /*status*/,
				      const PublicationBuiltinTopicData &found,
				      bool &ignore) override
	{
		ignore = false;
		printf("writer %s %s %s\n", text(found.user_data).c_str(),
		       text(found.topic_data).c_str(), text(found.group_data).c_str());
	}
#else
	void on_participant_discovery(DomainParticipant * /*participant*/,
				      rtps::ParticipantDiscoveryInfo &&found) override
	{
		printf("participant %s\n", text(found.info.m_userData).c_str());
	}

	void on_publisher_discovery(DomainParticipant * /*participant*/,
				    rtps::WriterDiscoveryInfo &&found) override
	{
		const auto &qos = found.info.m_qos;

		printf("writer %s %s %s\n", text(qos.m_userData).c_str(),
		       text(qos.m_topicData).c_str(), text(qos.m_groupData).c_str());
	}
#endif
};

template <typename Qos> Qos service_qos()
{
	Qos qos;

	qos.reliability().kind = RELIABLE_RELIABILITY_QOS;
	qos.durability().kind = VOLATILE_DURABILITY_QOS;
	qos.history().depth = 16;
	qos.data_sharing().off();
	qos.user_data().setValue({'u'});
	return qos;
}

void take(DataReader *reader, Shape &shape, SampleInfo &info)
{
	while (reader->take_next_sample(&shape, &info) != RETCODE_OK || !info.valid_data)
		usleep(2000);
}

void await_match(DataWriter *writer)
{
	PublicationMatchedStatus status;

	while (writer->get_publication_matched_status(status), status.current_count == 0)
		usleep(2000);
}

void call(DataWriter *writer, DataReader *reader)
{
	await_match(writer);
	for (int x = 1; x <= 3; x++) {
		rtps::WriteParams params;
		Shape shape{"RED", x, 0, 0};
		SampleInfo info;

		params.related_sample_identity().writer_guid(reader->guid());
		writer->write(&shape, params);
		do
			take(reader, shape, info);
		while (info.related_sample_identity.writer_guid() != reader->guid() ||
		       info.related_sample_identity.sequence_number() !=
			       params.sample_identity().sequence_number());
		printf("reply %d %d\n", x, shape.x);
	}
	pause();
}

void serve(DataWriter *writer, DataReader *reader)
{
	for (;;) {
		rtps::WriteParams params;
		SampleInfo info;
		Shape shape;

		take(reader, shape, info);
		shape.x *= 2;
		params.related_sample_identity().writer_guid(
			info.related_sample_identity.writer_guid());
		params.related_sample_identity().sequence_number(
			info.sample_identity.sequence_number());
		await_match(writer);
		writer->write(&shape, params);
	}
}
} // namespace

int main(int argc, char **argv)
{
	auto transport = std::make_shared<eprosima::fastdds::rtps::UDPv4TransportDescriptor>();
	const bool is_client = argc == 2 && strcmp(argv[1], "client") == 0;
	DomainParticipantQos qos;
	PublisherQos group;
	TopicQos topic;
	Printer printer;

	setvbuf(stdout, nullptr, _IOLBF, 0);
	transport->interfaceWhiteList.emplace_back("127.0.0.1");
	qos.transport().use_builtin_transports = false;
	qos.transport().user_transports.push_back(transport);
	qos.user_data().setValue({'f', 'a', 's', 't'});
	topic.topic_data().setValue({'t', 't'});
	group.group_data().setValue({'g', 'g', 'g'});
	DomainParticipant *p = DomainParticipantFactory::get_instance()->create_participant(
		0, qos, &printer, StatusMask::none());
	if (!p)
		return 1;
	TypeSupport(new ShapeTypeSupport).register_type(p);
	Topic *requests = p->create_topic("Double_Request", "ShapeType", topic);
	Topic *replies = p->create_topic("Double_Reply", "ShapeType", topic);
	DataReader *reader = p->create_subscriber(SUBSCRIBER_QOS_DEFAULT)
				     ->create_datareader(is_client ? replies : requests,
							 service_qos<DataReaderQos>());
	DataWriter *writer = p->create_publisher(group)->create_datawriter(
		is_client ? requests : replies, service_qos<DataWriterQos>());
	if (!reader || !writer)
		return 1;
	(is_client ? call : serve)(writer, reader);
	return 0;
}
