/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Fast DDS with `struct Note { wstring text; long number; }` on the topic Notes, until SIGTERM.
 * Usage: note-fastdds pub|sub DIRECTORY. The writer offers one TRANSIENT sample, for which Fast DDS
 * makes a file in the directory. The reader prints what it takes.
 */
#include <csignal>
#include <cstdio>
#include <cstring>
#include <unistd.h>

#include <fastdds/dds/domain/DomainParticipant.hpp>
#include <fastdds/dds/domain/DomainParticipantFactory.hpp>
#include <fastdds/dds/publisher/Publisher.hpp>
#include <fastdds/dds/subscriber/DataReader.hpp>
#include <fastdds/dds/subscriber/SampleInfo.hpp>
#include <fastdds/dds/subscriber/Subscriber.hpp>

#include "tests/interop/peers/fastdds_versions.h"

using namespace eprosima::fastdds::dds;
using eprosima::fastcdr::Cdr;

namespace
{
constexpr uint32_t room_bytes = 256;
volatile sig_atomic_t is_stopped;

struct Note {
	std::wstring text;
	int32_t number;
};

struct NoteType : PeerType {
	NoteType()
	{
		describe("Note", room_bytes, false);
	}

	bool serialize(void *note, rtps::SerializedPayload_t *out) override
	{
		eprosima::fastcdr::FastBuffer room(reinterpret_cast<char *>(out->data),
						   out->max_size);
		Cdr cdr(room, Cdr::DEFAULT_ENDIAN, plain_cdr);

		cdr.serialize_encapsulation()
			<< static_cast<Note *>(note)->text << static_cast<Note *>(note)->number;
		out->length = static_cast<uint32_t>(serialized_bytes(cdr));
		return true;
	}

	bool deserialize(rtps::SerializedPayload_t *in, void *note) override
	{
		eprosima::fastcdr::FastBuffer bytes(reinterpret_cast<char *>(in->data), in->length);
		Cdr cdr(bytes, Cdr::DEFAULT_ENDIAN, plain_cdr);

		cdr.read_encapsulation() >> static_cast<Note *>(note)->text >>
			static_cast<Note *>(note)->number;
		return true;
	}

	std::function<uint32_t()> getSerializedSizeProvider(void *) override
	{
		return [] { return room_bytes; };
	}

	void *createData() override
	{
		return new Note;
	}

	void deleteData(void *note) override
	{
		delete static_cast<Note *>(note);
	}

	bool getKey(void *, rtps::InstanceHandle_t *, bool) override
	{
		return false;
	}
};

void publish(DomainParticipant *participant, Topic *topic)
{
	Note note = {L"5 \u20ac", 500};
	DataWriterQos qos;

	qos.durability().kind = TRANSIENT_DURABILITY_QOS;
	qos.properties().properties().emplace_back("dds.persistence.plugin", "builtin.SQLITE3");
	qos.properties().properties().emplace_back("dds.persistence.guid",
						   "1.2.3.4.5.6.7.8.9.a.b.c|0.0.1.3");
	qos.data_sharing().off();
	heartbeat_period(qos) = Duration_t(0, 100000000);
	auto *writer =
		participant->create_publisher(PUBLISHER_QOS_DEFAULT)->create_datawriter(topic, qos);

	for (writer->write(&note); !is_stopped; usleep(100000)) {
		PublicationMatchedStatus matched;

		writer->get_publication_matched_status(matched);
		if (writer->wait_for_acknowledgments(Duration_t(1, 0)) == RETCODE_OK)
			printf("{\"acknowledged\":%d}\n", matched.current_count);
		fflush(stdout);
	}
}

void subscribe(DomainParticipant *participant, Topic *topic)
{
	DataReaderQos qos;
	SampleInfo info;
	Note note;

	qos.reliability().kind = RELIABLE_RELIABILITY_QOS;
	qos.durability().kind = TRANSIENT_LOCAL_DURABILITY_QOS;
	qos.data_sharing().off();
	for (auto *reader = participant->create_subscriber(SUBSCRIBER_QOS_DEFAULT)
				    ->create_datareader(topic, qos);
	     !is_stopped; reader->wait_for_unread_message(Duration_t(0, 100000000))) {
		if (reader->take_next_sample(&note, &info) != RETCODE_OK || !info.valid_data)
			continue;
		printf("{\"data\":{\"text\":\"");
		for (wchar_t c : note.text)
			printf("\\u%04x", static_cast<unsigned>(c));
		printf("\",\"number\":%d}}\n", note.number);
		fflush(stdout);
	}
}
} // namespace

int main(int argc, char **argv)
{
	auto udp = std::make_shared<eprosima::fastdds::rtps::UDPv4TransportDescriptor>();
	DomainParticipantQos qos;

	alarm(120);
	signal(SIGTERM, [](int) { is_stopped = 1; });
	udp->interfaceWhiteList.emplace_back("127.0.0.1");
	qos.transport().use_builtin_transports = false;
	qos.transport().user_transports.push_back(udp);
	auto *participant = DomainParticipantFactory::get_instance()->create_participant(0, qos);

	if (argc != 3 || chdir(argv[2]) != 0 || !participant)
		return 2;
	TypeSupport(new NoteType).register_type(participant);
	(strcmp(argv[1], "pub") == 0 ? publish : subscribe)(
		participant, participant->create_topic("Notes", "Note", TOPIC_QOS_DEFAULT));
	participant->delete_contained_entities();
	DomainParticipantFactory::get_instance()->delete_participant(participant);
}
