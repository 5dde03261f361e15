/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The desk's quotes over Fast DDS, on UDP or its shared-memory transport. Data sharing takes no keyed type.
 * It has large buffers, preallocated samples and frequent heartbeats. The writers are synchronous: on one core, that
 * gives a higher rate than a sending thread that packs samples.
 * A listener takes the samples in the receive thread. The reading loop sleeps, and so leaves its core to that thread.
 */
#include "bench/desk/desk.h"

#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <mutex>
#include <unistd.h>

#include <fastdds/dds/domain/DomainParticipant.hpp>
#include <fastdds/dds/domain/DomainParticipantFactory.hpp>
#include <fastdds/dds/publisher/Publisher.hpp>
#include <fastdds/dds/subscriber/DataReader.hpp>
#include <fastdds/dds/subscriber/DataReaderListener.hpp>
#include <fastdds/dds/subscriber/SampleInfo.hpp>
#include <fastdds/dds/subscriber/Subscriber.hpp>
#include <fastdds/dds/topic/TypeSupport.hpp>

#include "tests/interop/peers/fastdds_versions.h"

using namespace eprosima::fastdds::dds;

namespace
{
constexpr DomainId_t domain = 179;

/* The CDR form of desk::Quote (types.idl), with a symbol of the greatest length. */
struct Quote {
	desk_head head;
	double ask;
	uint32_t size, venue, symbol_bytes;
	char symbol[DESK_SYMBOL_BYTES];
};

class QuoteType : public PeerType
{
      public:
	QuoteType()
	{
		describe("desk::Quote", payload_bytes, true);
	}

	bool serialize(void *data, rtps::SerializedPayload_t *payload) override
	{
		std::memcpy(payload->data, "\0\1\0", 4);
		std::memcpy(payload->data + 4, data, payload_bytes - 4);
		payload->encapsulation = CDR_LE;
		payload->length = payload_bytes;
		return true;
	}

	bool deserialize(rtps::SerializedPayload_t *payload, void *data) override
	{
		if (payload->length >= payload_bytes)
			std::memcpy(data, payload->data + 4, payload_bytes - 4);
		return payload->length >= payload_bytes;
	}

	std::function<uint32_t()> getSerializedSizeProvider(void *) override
	{
		return [] { return payload_bytes; };
	}

	void *createData() override
	{
		return new Quote;
	}

	void deleteData(void *data) override
	{
		delete static_cast<Quote *>(data);
	}

	/* Generated code would take the MD5 of the symbol, which costs more. */
	bool getKey(void *data, rtps::InstanceHandle_t *handle, bool) override
	{
		for (size_t i = 0; i < DESK_SYMBOL_BYTES; i++)
			handle->value[i] =
				static_cast<uint8_t>(static_cast<Quote *>(data)->symbol[i]);
		return true;
	}

      private:
	static constexpr uint32_t payload_bytes = 4 + offsetof(Quote, symbol) + DESK_SYMBOL_BYTES;
};

class Listener : public DataReaderListener
{
	void on_data_available(DataReader *reader) override
	{
		const std::lock_guard<std::mutex> guard(lock_);
		SampleInfo info;
		Quote quote;

		while (reader->take_next_sample(&quote, &info) == RETCODE_OK)
			if (info.valid_data)
				desk_arrived(&quote.head);
	}

	std::mutex lock_;
};

DomainParticipant *participant;
DataWriter *writers[DESK_TOPICS_MAX];
DataReader *readers[DESK_TOPICS_MAX];

template <class T> T must(T result, const char *what)
{
	if (!result) {
		std::fprintf(stderr, "Fast DDS: %s\n", what);
		std::_Exit(3);
	}
	return result;
}

DomainParticipantQos participant_qos()
{
	const auto udp = std::make_shared<eprosima::fastdds::rtps::UDPv4TransportDescriptor>();
	const auto shm = std::make_shared<eprosima::fastdds::rtps::SharedMemTransportDescriptor>();
	DomainParticipantQos qos;

	udp->interfaceWhiteList.emplace_back("127.0.0.1");
	udp->sendBufferSize = udp->receiveBufferSize = 4 << 20;
	shm->segment_size(16U << 20);
	shm->port_queue_capacity(8192);
	qos.transport().use_builtin_transports = false;
	if (desk.route == DESK_SHM)
		qos.transport().user_transports.push_back(shm);
	qos.transport().user_transports.push_back(udp);
	return qos;
}

template <class Qos> Qos endpoint_qos(bool keeps_last)
{
	const int32_t instances = DESK_SYMBOLS / desk.topic_count + 128;
	Qos qos;

	qos.reliability().kind = RELIABLE_RELIABILITY_QOS;
	qos.reliability().max_blocking_time = Duration_t(10, 0);
	qos.durability().kind =
		keeps_last ? TRANSIENT_LOCAL_DURABILITY_QOS : VOLATILE_DURABILITY_QOS;
	qos.history().kind = keeps_last ? KEEP_LAST_HISTORY_QOS : KEEP_ALL_HISTORY_QOS;
	qos.data_sharing().off();
	qos.resource_limits().max_instances = instances;
	qos.resource_limits().max_samples_per_instance = keeps_last ? 1 : 2048;
	qos.resource_limits().max_samples =
		instances * qos.resource_limits().max_samples_per_instance;
	qos.resource_limits().allocated_samples = keeps_last ? instances : 2048;
	qos.endpoint().history_memory_policy = rtps::PREALLOCATED_MEMORY_MODE;
	return qos;
}

bool is_matched(int topic)
{
	PublicationMatchedStatus written{};
	SubscriptionMatchedStatus read{};

	if (writers[topic])
		writers[topic]->get_publication_matched_status(written);
	else
		readers[topic]->get_subscription_matched_status(read);
	return written.current_count + read.current_count > 0;
}
} // namespace

const char *carrier_version()
{
	return FASTDDS_VERSION_STR;
}

void carrier_prepare()
{
	must(desk.type == DESK_QUOTE && desk.route != DESK_PORT,
	     "this carrier has only --type quote, and no port");
	desk.window = 4096; /* so that the reader's socket does not overflow */
}

void carrier_open(bool is_reader)
{
	static Listener listener;
	const TypeSupport type(new QuoteType);
	auto writer_qos = endpoint_qos<DataWriterQos>(desk.has_last);

	participant = must(DomainParticipantFactory::get_instance()->create_participant(
				   domain, participant_qos()),
			   "no participant");
	type.register_type(participant);
	heartbeat_period(writer_qos) = Duration_t(0, 10'000'000);

	Publisher *publisher = participant->create_publisher(PUBLISHER_QOS_DEFAULT);
	Subscriber *subscriber = participant->create_subscriber(SUBSCRIBER_QOS_DEFAULT);

	for (int i = 0; i < desk.topic_count; i++) {
		Topic *topic =
			must(participant->create_topic("desk" + std::to_string(i),
						       type.get_type_name(), TOPIC_QOS_DEFAULT),
			     "no topic");

		if (is_reader)
			readers[i] = must(subscriber->create_datareader(
						  topic, endpoint_qos<DataReaderQos>(false),
						  &listener, StatusMask::data_available()),
					  "no reader");
		else
			writers[i] =
				must(publisher->create_datawriter(topic, writer_qos), "no writer");
	}
}

void carrier_match(bool)
{
	for (int topic = 0; topic < desk.topic_count; topic++)
		while (!is_matched(topic))
			usleep(1000);
	usleep(200'000); /* for the first acknowledgements */
}

void carrier_close()
{
	participant->delete_contained_entities();
	DomainParticipantFactory::get_instance()->delete_participant(participant);
}

/* The thread that gets the acknowledgements needs the core more than a loop that has nothing to write. */
void carrier_poll()
{
	sched_yield();
}

void carrier_write(const desk_event *event)
{
	Quote quote = {event->head, 0, 0, 0, DESK_SYMBOL_BYTES, {}};

	std::memcpy(quote.symbol, event->symbol, DESK_SYMBOL_BYTES);
	must(write_sample(writers[event->topic], &quote), "a write has failed");
}

void carrier_read()
{
	usleep(desk.is_flood ? 1000 : 10'000);
}
