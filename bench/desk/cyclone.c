/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The desk's quotes over Cyclone DDS, on UDP. The writers batch, and the loop's poll flushes those that have written.
 * A listener takes the samples in the receive thread, which saves a thread switch. The reading loop sleeps, and so
 * leaves its core to that thread.
 */
#include "bench/desk/desk.h"
#include "desk_peer.h"

#include <dds/dds.h>
#include <dds/ddsc/dds_public_impl.h>
#include <dds/version.h>

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define DOMAIN 179

static const char settings[] =
	"<General><Interfaces><NetworkInterface address=\"127.0.0.1\" multicast=\"true\"/></Interfaces></General>"
	"<Discovery><ParticipantIndex>auto</ParticipantIndex></Discovery>"
	"<Internal><SocketReceiveBufferSize max=\"6MB\"/></Internal>";

static dds_entity_t endpoints[DESK_TOPICS_MAX];
static bool needs_flush[DESK_TOPICS_MAX];
static uint32_t unflushed_count;

static int must(int rc)
{
	if (rc < 0) {
		errno = 0;
		die(dds_strretcode(rc));
	}
	return rc;
}

const char *carrier_version(void)
{
	return DDS_VERSION;
}

void carrier_prepare(void)
{
	errno = 0;
	if (desk.type != DESK_QUOTE || desk.route != DESK_UDP)
		die("this carrier has only --type quote and --route udp");
}

static void on_data(dds_entity_t reader, void *)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	static desk_Quote quotes[DESK_TAKE_MAX];
	dds_sample_info_t infos[DESK_TAKE_MAX];
	static void *places[DESK_TAKE_MAX];
	int count;

	pthread_mutex_lock(&lock);
	for (int i = places[0] ? DESK_TAKE_MAX : 0; i < DESK_TAKE_MAX; i++)
		places[i] = &quotes[i];
	do {
		count = dds_take(reader, places, infos, DESK_TAKE_MAX, DESK_TAKE_MAX);
		for (int i = 0; i < count; i++)
			if (infos[i].valid_data)
				desk_arrived(places[i]);
	} while (count == DESK_TAKE_MAX);
	pthread_mutex_unlock(&lock);
}

static dds_qos_t *make_qos(bool is_reader)
{
	const bool keeps_last = desk.has_last && !is_reader;
	dds_qos_t *qos = dds_create_qos();

	dds_qset_reliability(qos, DDS_RELIABILITY_RELIABLE, DDS_SECS(10));
	dds_qset_history(qos, keeps_last ? DDS_HISTORY_KEEP_LAST : DDS_HISTORY_KEEP_ALL, 1);
	dds_qset_durability(qos,
			    keeps_last ? DDS_DURABILITY_TRANSIENT_LOCAL : DDS_DURABILITY_VOLATILE);
#if DDS_VERSION_MAJOR > 0 || DDS_VERSION_MINOR > 10
	dds_qset_writer_batching(qos, true);
#else
	dds_write_set_batch(true);
#endif
	return qos;
}

void carrier_open(bool is_reader)
{
	must(dds_create_domain(DOMAIN, settings));

	const dds_entity_t participant = must(dds_create_participant(DOMAIN, nullptr, nullptr));
	dds_listener_t *listener = dds_create_listener(nullptr);
	dds_qos_t *qos = make_qos(is_reader);
	char name[32];

	dds_lset_data_available(listener, on_data);
	for (int i = 0; i < desk.topic_count; i++) {
		snprintf(name, sizeof(name), "desk%d", i);

		const dds_entity_t topic = must(
			dds_create_topic(participant, &desk_Quote_desc, name, nullptr, nullptr));

		endpoints[i] =
			must(is_reader ? dds_create_reader(participant, topic, qos, listener)
				       : dds_create_writer(participant, topic, qos, nullptr));
	}
	dds_delete_qos(qos);
	dds_delete_listener(listener);
}

void carrier_match(bool is_reader)
{
	for (int i = 0; i < desk.topic_count; i++)
		while (!must(is_reader ? dds_get_matched_publications(endpoints[i], nullptr, 0)
				       : dds_get_matched_subscriptions(endpoints[i], nullptr, 0)))
			usleep(1000);
	usleep(200'000); /* for the first acknowledgements */
}

void carrier_close(void)
{
	dds_delete(DDS_CYCLONEDDS_HANDLE);
}

/* A flood leaves it to each writer to send when its datagram is full, until the loop stops writing. */
void carrier_poll(void)
{
	static uint32_t seen_count;
	const bool has_written = unflushed_count != seen_count;

	seen_count = unflushed_count;
	if (!unflushed_count || (desk.is_flood && has_written))
		return;
	for (int i = 0; i < desk.topic_count; i++) {
		if (needs_flush[i])
			dds_write_flush(endpoints[i]);
		needs_flush[i] = false;
	}
	seen_count = unflushed_count = 0;
}

void carrier_write(const struct desk_event *event)
{
	desk_Quote quote = {event->head.number, event->head.due_ns, event->head.price};

	memcpy(quote.symbol, event->symbol, DESK_SYMBOL_BYTES);
	must(dds_write(endpoints[event->topic], &quote));
	needs_flush[event->topic] = true;
	unflushed_count++;
}

void carrier_read(void)
{
	usleep(10'000);
}
