/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A Cyclone DDS program that subscribes to all quotes over UDP. It knows nothing of Apus.
 *
 * Usage: cyclone SECONDS
 */
#include "meter.h"
#include "quote.h"

#include <dds/dds.h>

static const char loopback_only[] =
	"<Domain Id=\"any\"><General><Interfaces><NetworkInterface address=\"127.0.0.1\" "
	"multicast=\"true\"/></Interfaces></General><Internal><SocketReceiveBufferSize max=\"4MB\"/>"
	"</Internal><Discovery><ParticipantIndex>auto</ParticipantIndex></Discovery></Domain>";

static struct meter meter;

/* Cyclone DDS runs one call of a reader's listener at a time. */
static void on_data(dds_entity_t reader, void *unused)
{
	Quote quote;
	void *samples[] = {&quote};
	dds_sample_info_t info;

	(void)unused;
	while (dds_take(reader, samples, &info, 1, 1) == 1)
		if (info.valid_data)
			meter_add(&meter, quote.sent_ns, quote.strength, now_ns());
	meter_report(&meter, now_ns());
}

int main(int argc, char **argv)
{
	dds_entity_t participant, topic, reader;
	dds_listener_t *listener;
	dds_qos_t *qos;

	if (argc != 2) {
		fprintf(stderr, "usage: cyclone SECONDS\n");
		return 2;
	}
	if (dds_create_domain(MARKET_DOMAIN, loopback_only) < 0)
		return 1;
	participant = dds_create_participant(MARKET_DOMAIN, NULL, NULL);
	topic = dds_create_topic(participant, &Quote_desc, MARKET_TOPIC, NULL, NULL);
	qos = dds_create_qos();
	dds_qset_reliability(qos, DDS_RELIABILITY_RELIABLE, DDS_SECS(1));
	dds_qset_durability(qos, DDS_DURABILITY_TRANSIENT_LOCAL);
	dds_qset_ownership(qos, DDS_OWNERSHIP_EXCLUSIVE);
	dds_qset_deadline(qos, MARKET_DEADLINE_NS);
	listener = dds_create_listener(NULL);
	dds_lset_data_available(listener, on_data);
	reader = dds_create_reader(participant, topic, qos, listener);
	dds_delete_listener(listener);
	dds_delete_qos(qos);
	if (reader < 0) {
		fprintf(stderr, "cannot create a reader: %s\n", dds_strretcode(reader));
		return 1;
	}
	dds_sleepfor(DDS_SECS(number_of(argv[1])));
	return dds_delete(DDS_CYCLONEDDS_HANDLE) < 0;
}
