/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Fast DDS in the benchmarks: UDP on loopback unless another route is asked for. Unless default settings are asked
 * for, it has large socket buffers, frequent heartbeats and preallocated samples. It writes asynchronously for a
 * batch, because its sending thread packs samples, and for samples larger than a datagram.
 */
#include "market.h"
#include "peer.h"

#include <cstdio>
#include <cstdlib>
#include <cstring>

#include <fastdds/dds/domain/DomainParticipant.hpp>
#include <fastdds/dds/domain/DomainParticipantFactory.hpp>
#include <fastdds/dds/publisher/DataWriter.hpp>
#include <fastdds/dds/publisher/Publisher.hpp>
#include <fastdds/dds/subscriber/DataReader.hpp>
#include <fastdds/dds/subscriber/DataReaderListener.hpp>
#include <fastdds/dds/subscriber/SampleInfo.hpp>
#include <fastdds/dds/subscriber/Subscriber.hpp>
#include <fastdds/dds/topic/TopicDataType.hpp>
#include <fastdds/dds/topic/TypeSupport.hpp>

#include "tests/interop/peers/fastdds_versions.h"

using namespace eprosima::fastdds::dds;
using rtps::InstanceHandle_t;
using rtps::SerializedPayload_t;

#include "tests/interop/peers/fastdds_enclave.h"

namespace
{
/* The image is the CDR body: what its generator makes of plain types is a copy as well. */
class PlainType : public PeerType
{
      public:
	explicit PlainType(uint32_t bytes) : bytes_(bytes)
	{
		char name[32];

		snprintf(name, sizeof(name), "Bench%u", bytes);
		describe(name, bytes + 4, false);
	}

	bool serialize(void *data, SerializedPayload_t *payload) override
	{
		static const uint8_t head[4] = {0, 1, 0, 0};

		memcpy(payload->data, head, 4);
		memcpy(payload->data + 4, data, bytes_);
		payload->encapsulation = CDR_LE;
		payload->length = bytes_ + 4;
		return true;
	}

	bool deserialize(SerializedPayload_t *payload, void *data) override
	{
		if (payload->length < bytes_ + 4)
			return false;
		memcpy(data, payload->data + 4, bytes_);
		return true;
	}

	std::function<uint32_t()> getSerializedSizeProvider(void *) override
	{
		uint32_t bytes = bytes_ + 4;

		return [bytes]() { return bytes; };
	}

	void *createData() override
	{
		return new uint64_t[bytes_ / 8];
	}

	void deleteData(void *data) override
	{
		delete[] static_cast<uint64_t *>(data);
	}

	bool getKey(void *, InstanceHandle_t *, bool) override
	{
		return false;
	}

	/* Without this, Fast DDS silently leaves data sharing off. */
	bool is_bounded() const override
	{
		return true;
	}

      private:
	uint32_t bytes_;
};

/* A quote's CDR form differs from its image by the length in front of the symbol. */
class QuoteType : public PlainType
{
      public:
	QuoteType() : PlainType(sizeof(market_quote))
	{
		describe("BenchQuote", sizeof(market_quote) + 4, true);
	}

	bool serialize(void *data, SerializedPayload_t *payload) override
	{
		const uint32_t length = sizeof(market_quote::symbol);

		PlainType::serialize(data, payload);
		memcpy(payload->data + symbol_at, &length, 4);
		memcpy(payload->data + symbol_at + 4, symbol_of(data), length);
		return true;
	}

	bool deserialize(SerializedPayload_t *payload, void *data) override
	{
		if (!PlainType::deserialize(payload, data))
			return false;
		memcpy(symbol_of(data), payload->data + symbol_at + 4,
		       sizeof(market_quote::symbol));
		return true;
	}

	/* The key fits the 16 bytes of a key hash: its big-endian length, then its characters. */
	bool getKey(void *data, InstanceHandle_t *handle, bool) override
	{
		uint8_t key[16] = {0, 0, 0, sizeof(market_quote::symbol)};

		memcpy(key + 4, symbol_of(data), sizeof(market_quote::symbol));
		for (size_t i = 0; i < sizeof(key); i++)
			handle->value[i] = key[i];
		return true;
	}

      private:
	static constexpr size_t symbol_at = 4 + offsetof(market_quote, symbol);

	static char *symbol_of(void *data)
	{
		return static_cast<market_quote *>(data)->symbol;
	}
};

struct Endpoint : DataReaderListener {
	peer_options options{};
	DataWriter *writer = nullptr;
	DataReader *reader = nullptr;
	uint64_t *sample = nullptr;

	void on_data_available(DataReader *r) override
	{
		SampleInfo info;

		while (r->take_next_sample(sample, &info) == RETCODE_OK)
			/* Its SQL filter takes about 10 us, so the listener applies the filter. */
			if (info.valid_data && (!options.market || market_passes(sample)))
				options.on_sample(options.user, sample);
	}
};

DomainParticipant *participant;
Publisher *publisher;
Subscriber *subscriber;
bool has_remote_peer;

bool is_route(const peer_options &o, const char *route)
{
	return o.route && strcmp(o.route, route) == 0;
}

/* "shm": its shared-memory transport, with UDP for what that does not do. "sharing": payloads by data sharing in
 * addition, where it has it on as well. Both with segments and ports large enough for what is sent. */
void set_transports(const peer_options &o, DomainParticipantQos &qos)
{
	auto transport = std::make_shared<eprosima::fastdds::rtps::UDPv4TransportDescriptor>();

	transport->interfaceWhiteList.push_back(o.address ? o.address : "127.0.0.1");
	if (!o.sleeps)
		transport->sendBufferSize = transport->receiveBufferSize = 4 << 20;
	qos.transport().use_builtin_transports = false;
	if (is_route(o, "shm") || is_route(o, "sharing")) {
		auto shm =
			std::make_shared<eprosima::fastdds::rtps::SharedMemTransportDescriptor>();

		if (!o.sleeps) {
			shm->segment_size(16u << 20);
			shm->port_queue_capacity(8192);
		}
		qos.transport().user_transports.push_back(shm);
	}
	qos.transport().user_transports.push_back(transport);
}

bool join(const peer_options &o)
{
	DomainParticipantQos qos;
	uint32_t domain = o.domain;

	if (participant)
		return true;
	set_transports(o, qos);
	use_enclave(qos);
	participant = DomainParticipantFactory::get_instance()->create_participant(
		static_cast<DomainId_t>(domain), qos);
	if (!participant)
		return false;
	publisher = participant->create_publisher(PUBLISHER_QOS_DEFAULT);
	subscriber = participant->create_subscriber(SUBSCRIBER_QOS_DEFAULT);
	return publisher && subscriber;
}

template <typename Qos> void set_qos(const peer_options &o, Qos &qos)
{
	qos.reliability().kind =
		o.reliable ? RELIABLE_RELIABILITY_QOS : BEST_EFFORT_RELIABILITY_QOS;
	qos.reliability().max_blocking_time = Duration_t(1, 0);
	if (!o.sleeps || !o.echoes)
		qos.history().kind = KEEP_ALL_HISTORY_QOS;
	if (!is_route(o, "sharing"))
		qos.data_sharing().off();
	if (o.sleeps)
		return;
	qos.resource_limits().max_samples = static_cast<int32_t>(o.history);
	qos.resource_limits().max_instances = 1;
	qos.resource_limits().max_samples_per_instance = static_cast<int32_t>(o.history);
	qos.resource_limits().allocated_samples = static_cast<int32_t>(o.history);
	qos.endpoint().history_memory_policy = o.bytes > 60000 ? rtps::DYNAMIC_REUSABLE_MEMORY_MODE
							       : rtps::PREALLOCATED_MEMORY_MODE;
	if (o.market) {
		qos.durability().kind = TRANSIENT_LOCAL_DURABILITY_QOS;
		qos.history().kind = KEEP_LAST_HISTORY_QOS;
		qos.ownership().kind = EXCLUSIVE_OWNERSHIP_QOS;
		qos.deadline().period = Duration_t(MARKET_DEADLINE_S, 0);
		qos.liveliness().lease_duration = Duration_t(MARKET_LEASE_S, 0);
		qos.liveliness().announcement_period = Duration_t(MARKET_LEASE_S / 3, 0);
		qos.resource_limits().max_samples = qos.resource_limits().max_instances =
			MARKET_SYMBOLS;
		qos.resource_limits().allocated_samples = MARKET_SYMBOLS;
		qos.resource_limits().max_samples_per_instance = 1;
	}
	if (is_route(o, "sharing")) {
		qos.data_sharing().on("");
		qos.endpoint().history_memory_policy = rtps::PREALLOCATED_MEMORY_MODE;
	}
}

void make_endpoint(Endpoint *e, Topic *topic)
{
	const peer_options &o = e->options;

	if (o.writer) {
		DataWriterQos qos;

		qos.durability().kind = VOLATILE_DURABILITY_QOS;
		set_qos(o, qos);
		qos.publish_mode().kind = o.batch || o.bytes > 60000 ? ASYNCHRONOUS_PUBLISH_MODE
								     : SYNCHRONOUS_PUBLISH_MODE;
		if (!o.sleeps)
			heartbeat_period(qos) = Duration_t(0, 10000000);
		if (o.market) {
			qos.ownership_strength().value = MARKET_STANDBY;
			publisher->create_datawriter(topic, qos);
			qos.ownership_strength().value = MARKET_PRIMARY;
		}
		e->writer = publisher->create_datawriter(topic, qos);
	} else {
		DataReaderQos qos;

		set_qos(o, qos);
		e->sample = new uint64_t[o.bytes / 8];
		e->reader = subscriber->create_datareader(topic, qos, o.no_listener ? nullptr : e,
							  StatusMask::data_available());
	}
}

void *fastdds_open(const peer_options *o)
{
	TypeSupport type(o->market ? new QuoteType : new PlainType(o->bytes));
	Endpoint *e = new Endpoint;
	char name[64];
	Topic *topic;

	if (!join(*o))
		return nullptr;
	e->options = *o;
	has_remote_peer = o->address != nullptr;
	type.register_type(participant);
	snprintf(name, sizeof(name), "bench_%s_%u_%d", o->topic ? o->topic : "peer", o->bytes,
		 o->reliable);
	/* One topic for all its readers. */
	topic = dynamic_cast<Topic *>(participant->lookup_topicdescription(name));
	if (!topic)
		topic = participant->create_topic(name, type.get_type_name(), TOPIC_QOS_DEFAULT);
	if (topic)
		make_endpoint(e, topic);
	return e->writer || e->reader ? e : nullptr;
}

uint32_t fastdds_matched(void *endpoint)
{
	Endpoint *e = static_cast<Endpoint *>(endpoint);
	PublicationMatchedStatus written{};
	SubscriptionMatchedStatus read{};

	if (e->writer)
		e->writer->get_publication_matched_status(written);
	else
		e->reader->get_subscription_matched_status(read);
	return static_cast<uint32_t>(written.current_count + read.current_count);
}

bool fastdds_write(void *endpoint, const void *sample)
{
	return write_sample(static_cast<Endpoint *>(endpoint)->writer, const_cast<void *>(sample));
}

void fastdds_take(void *endpoint)
{
	Endpoint *e = static_cast<Endpoint *>(endpoint);

	e->on_data_available(e->reader);
}

void fastdds_drain(void *endpoint)
{
	Endpoint *e = static_cast<Endpoint *>(endpoint);

	if (e->options.reliable)
		e->writer->wait_for_acknowledgments(Duration_t(2, 0));
}

void end_at_once(int status, void *)
{
	std::fflush(nullptr);
	std::_Exit(status);
}

/* With samples under way on a slow path, the static destructors of Fast DDS can crash or hang. */
void fastdds_leave()
{
	if (has_remote_peer)
		on_exit(end_at_once, nullptr);
}

const char *fastdds_version()
{
	return FASTDDS_VERSION_STR;
}

const char *const fastdds_routes[] = {"udp", "shm", "sharing", nullptr};

const peer fastdds = {"fastdds",     fastdds_open,   fastdds_matched, fastdds_write,
		      fastdds_drain, fastdds_routes, fastdds_version, nullptr,
		      nullptr,       nullptr,        nullptr,         nullptr,
		      fastdds_leave, false,          false,           true,
		      true,          nullptr,        fastdds_take};
} // namespace

const struct peer *const peer_fastdds = &fastdds;
