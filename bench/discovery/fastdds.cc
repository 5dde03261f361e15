/* SPDX-License-Identifier: Apache-2.0 */
/* Discovery in bulk, Fast DDS, UDP only on loopback; see discovery.h. */
#include "discovery.h"

#include <vector>

#include <fastdds/dds/domain/DomainParticipant.hpp>
#include <fastdds/dds/domain/DomainParticipantFactory.hpp>
#include <fastdds/dds/publisher/DataWriter.hpp>
#include <fastdds/dds/publisher/Publisher.hpp>
#include <fastdds/dds/subscriber/DataReader.hpp>
#include <fastdds/dds/subscriber/Subscriber.hpp>
#include <fastdds/dds/topic/TopicDataType.hpp>
#include <fastdds/dds/topic/TypeSupport.hpp>

#include "tests/interop/peers/fastdds_versions.h"

#include "tests/interop/peers/fastdds_enclave.h"

using namespace eprosima::fastdds::dds;
using rtps::InstanceHandle_t;
using rtps::SerializedPayload_t;

namespace
{
/* 16 bytes, as they are. */
class PlainType : public PeerType
{
      public:
	PlainType()
	{
		describe("Bench16", 20, false);
	}

	bool serialize(void *, SerializedPayload_t *payload) override
	{
		memset(payload->data, 0, 20);
		payload->length = 20;
		return true;
	}

	bool deserialize(SerializedPayload_t *, void *) override
	{
		return true;
	}

	std::function<uint32_t()> getSerializedSizeProvider(void *) override
	{
		return []() { return 20u; };
	}

	void *createData() override
	{
		return new uint64_t[2];
	}

	void deleteData(void *data) override
	{
		delete[] static_cast<uint64_t *>(data);
	}

	bool getKey(void *, InstanceHandle_t *, bool) override
	{
		return false;
	}
};

DomainParticipant *join(uint32_t domain)
{
	auto udp = std::make_shared<eprosima::fastdds::rtps::UDPv4TransportDescriptor>();
	DomainParticipantQos qos = PARTICIPANT_QOS_DEFAULT;

	udp->interfaceWhiteList.push_back("127.0.0.1");
	qos.wire_protocol().builtin.mutation_tries = 1000; /* a crowd needs more than 100 ports */
	qos.transport().use_builtin_transports = false;
	qos.transport().user_transports.push_back(udp);
	use_enclave(qos);
	return DomainParticipantFactory::get_instance()->create_participant(domain, qos);
}

struct Endpoint {
	DataWriter *writer = nullptr;
	DataReader *reader = nullptr;

	bool matched(uint32_t count) const
	{
		PublicationMatchedStatus publication;
		SubscriptionMatchedStatus subscription;

		if (writer) {
			writer->get_publication_matched_status(publication);
			return uint32_t(publication.current_count) >= count;
		}
		reader->get_subscription_matched_status(subscription);
		return uint32_t(subscription.current_count) >= count;
	}
};
} // namespace

int main(int argc, char **argv)
{
	double begun;
	struct bulk_options o;
	std::vector<Endpoint> endpoints;
	Topic *topic = nullptr;
	uint32_t next = 0;

	if (!bulk_parse(argc, argv, &o))
		return 2;
	begun = bulk_begin();
	DomainParticipant *participant = join(o.domain);
	if (!participant)
		return 3;
	TypeSupport type(new PlainType());
	type.register_type(participant);
	Publisher *publisher = participant->create_publisher(PUBLISHER_QOS_DEFAULT);
	Subscriber *subscriber = participant->create_subscriber(SUBSCRIBER_QOS_DEFAULT);
	DataWriterQos writer_qos = DATAWRITER_QOS_DEFAULT;
	DataReaderQos reader_qos = DATAREADER_QOS_DEFAULT;
	writer_qos.reliability().kind = reader_qos.reliability().kind = RELIABLE_RELIABILITY_QOS;
	writer_qos.resource_limits().max_samples = reader_qos.resource_limits().max_samples = 1;
	writer_qos.resource_limits().allocated_samples = 1;
	reader_qos.resource_limits().allocated_samples = 1;
	for (uint32_t i = 0; i < o.endpoints; i++) {
		char name[32];
		Endpoint e;

		bulk_topic(&o, i, name);
		if (!topic || !o.crowd)
			topic = participant->create_topic(name, "Bench16", TOPIC_QOS_DEFAULT);
		if (bulk_is_writer(&o, i))
			e.writer = publisher->create_datawriter(topic, writer_qos);
		else
			e.reader = subscriber->create_datareader(topic, reader_qos);
		if (!e.writer && !e.reader)
			return 3;
		endpoints.push_back(e);
	}
	while (next < o.endpoints && bulk_now() - begun < BULK_TIMEOUT_S) {
		if (endpoints[next].matched(bulk_matches(&o)))
			next++;
		else
			bulk_pause(&o);
	}
	int code = bulk_finish(begun, next == o.endpoints);
	_Exit(code);
}
