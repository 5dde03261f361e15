/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Cyclone DDS in the benchmarks. Unless default settings are asked for, it has messages and fragments as large as
 * a datagram carries, and a large receive buffer. A listener takes samples in the receive thread, which saves a
 * thread switch. The route "shm" uses its iceoryx plug-in, and needs iox-roudi.
 */
#include "market.h"
#include "peer.h"

#include <dds/dds.h>
#include <dds/ddsrt/random.h>
#include <dds/version.h>
#include <dds/ddsc/dds_public_impl.h>

#include <stdio.h>
#include <stdlib.h>

#include "bench_peer.h"

#include "tests/interop/peers/cyclone_enclave.h"

#define TAKE_MAX      64
#define IS_AFTER_0_10 (DDS_VERSION_MAJOR > 0 || DDS_VERSION_MINOR > 10)

struct endpoint {
	dds_entity_t entity;
	struct peer_options options;
	void *samples[TAKE_MAX];
	bool writes_loans;
};

static dds_entity_t participant;

/* Who writes in a listener keeps acknowledgements from being read meanwhile: nothing may wait for one there. */
#define ROOMY                                                                           \
	",<Internal><Watermarks><WhcHigh>64MB</WhcHigh><WhcHighInit>64MB</WhcHighInit>" \
	"<WhcAdaptive>false</WhcAdaptive></Watermarks></Internal>"
#define TUNED                                                                                  \
	",<General><MaxMessageSize>65500B</MaxMessageSize><FragmentSize>64000B</FragmentSize>" \
	"</General><Internal><SocketReceiveBufferSize max=\"6MB\"/></Internal>"
/* With --set messages=frame, a message needs no IP fragments at an MTU of 1,500. */
#define ONE_FRAME \
	",<General><MaxMessageSize>1472B</MaxMessageSize><FragmentSize>1344B</FragmentSize></General>"
#define ICEORYX "<PubSubMessageExchange type=\"iox\" config=\"LOG_LEVEL=OFF;\"/>"
#define XML                                                                                         \
	"<General><Interfaces><NetworkInterface address=\"%s\" multicast=\"true\"/>%s</Interfaces>" \
	"</General><Discovery><ParticipantIndex>auto</ParticipantIndex></Discovery>%s%s"

static bool is_shm(const struct peer_options *o)
{
	return o->route && strcmp(o->route, "shm") == 0;
}

static const dds_topic_descriptor_t *descriptor(uint32_t bytes)
{
	switch (bytes) {
	case 16: return &Bench16_desc;
	case 32: return &Bench32_desc;
	case 64: return &Bench64_desc;
	case 256: return &Bench256_desc;
	case 1024: return &Bench1024_desc;
	case 4096: return &Bench4096_desc;
	case 65536: return &Bench65536_desc;
	default: return bytes == 1048576 ? &Bench1048576_desc : NULL;
	}
}

/* Takes into the application's buffers, as ddsperf does. Without buffers, Cyclone DDS lends the samples. */
static void on_data(dds_entity_t reader, void *arg)
{
	struct endpoint *e = arg;
	dds_sample_info_t info[TAKE_MAX];
	int n;

	do {
		n = dds_take(reader, e->samples, info, TAKE_MAX, TAKE_MAX);
		for (int i = 0; i < n; i++)
			if (info[i].valid_data)
				e->options.on_sample(e->options.user, e->samples[i]);
		if (e->options.in_place && n > 0)
			dds_return_loan(reader, e->samples, n);
	} while (n == TAKE_MAX);
}

static void cyclone_take(void *endpoint)
{
	on_data(((struct endpoint *)endpoint)->entity, endpoint);
}

static dds_qos_t *make_qos(const struct peer_options *o)
{
	dds_qos_t *qos = dds_create_qos();

	dds_qset_reliability(qos,
			     o->reliable ? DDS_RELIABILITY_RELIABLE : DDS_RELIABILITY_BEST_EFFORT,
			     DDS_SECS(1));
	if (!o->sleeps || !o->echoes)
		dds_qset_history(qos, DDS_HISTORY_KEEP_ALL, 0);
	/* The limit of a reader would drop samples of its best-effort writer. */
	if (o->writer && !o->sleeps)
		dds_qset_resource_limits(qos, (int32_t)o->history, DDS_LENGTH_UNLIMITED,
					 DDS_LENGTH_UNLIMITED);
	return qos;
}

/* Changes the QoS to the market-data topic. A writer also gets its standby. */
static void use_market(const struct peer_options *o, dds_entity_t topic, dds_qos_t *qos)
{
	dds_qset_durability(qos, DDS_DURABILITY_TRANSIENT_LOCAL);
	dds_qset_history(qos, DDS_HISTORY_KEEP_LAST, 1);
	dds_qset_resource_limits(qos, MARKET_SYMBOLS, MARKET_SYMBOLS, 1);
	dds_qset_ownership(qos, DDS_OWNERSHIP_EXCLUSIVE);
	dds_qset_deadline(qos, DDS_SECS(MARKET_DEADLINE_S));
	dds_qset_liveliness(qos, DDS_LIVELINESS_AUTOMATIC, DDS_SECS(MARKET_LEASE_S));
	if (!o->writer) {
		struct dds_topic_filter filter = {.mode = DDS_TOPIC_FILTER_SAMPLE,
						  .f.sample = market_passes};

		dds_set_topic_filter_extended(topic, &filter);
		return;
	}
	dds_qset_ownership_strength(qos, MARKET_STANDBY);
	dds_create_writer(participant, topic, qos, NULL);
	dds_qset_ownership_strength(qos, MARKET_PRIMARY);
}

static bool join(const struct peer_options *o)
{
	dds_domainid_t domain = o->domain;
	char xml[1024];

	if (participant > 0)
		return true;
	/* The sides are forked with one random state, from which each draws its name for iceoryx. */
	if (o->side == 1)
		(void)ddsrt_random();
	snprintf(xml, sizeof(xml), XML, o->address ? o->address : "127.0.0.1",
		 is_shm(o) ? ICEORYX : "", o->sleeps ? "" : TUNED,
		 !o->sleeps && (o->echoes || o->history > 1024) ? ROOMY : "");
	for (const char *const *setting = o->settings; setting && *setting; setting++)
		if (strcmp(*setting, "messages=frame") == 0)
			strncat(xml, ONE_FRAME, sizeof(xml) - strlen(xml) - 1);
	if (create_enclave_domain(domain, xml) < 0)
		return false;
	participant = dds_create_participant(domain, NULL, NULL);
	return participant > 0;
}

static void *cyclone_open(const struct peer_options *o)
{
	struct endpoint *e = calloc(1, sizeof(*e));
	dds_listener_t *listener = dds_create_listener(e);
	dds_qos_t *qos = make_qos(o);
	char name[64];
	dds_entity_t topic;

	snprintf(name, sizeof(name), "bench_%s_%u_%d_%d", o->topic ? o->topic : "peer", o->bytes,
		 o->reliable, o->batch);
	if (!e || !descriptor(o->bytes) || !join(o))
		return NULL;
	e->options = *o;
	e->writes_loans = o->in_place && is_shm(o);
	topic = dds_create_topic(participant, o->market ? &BenchQuote_desc : descriptor(o->bytes),
				 name, NULL, NULL);
	if (o->market)
		use_market(o, topic, qos);
	for (int i = 0; i < TAKE_MAX && !o->writer && !o->in_place; i++)
		if (!(e->samples[i] = calloc(1, o->bytes)))
			return NULL;
	if (!o->no_listener)
		dds_lset_data_available(listener, on_data);
#if IS_AFTER_0_10
	dds_qset_writer_batching(qos, o->batch);
#else
	dds_write_set_batch(o->batch); /* what writers created from now on do */
#endif
	e->entity = o->writer ? dds_create_writer(participant, topic, qos, NULL)
			      : dds_create_reader(participant, topic, qos, listener);
	dds_delete_qos(qos);
	dds_delete_listener(listener);
#if IS_AFTER_0_10
	if (is_shm(o) && !dds_is_shared_memory_available(e->entity)) {
		fputs("routes: Cyclone DDS would send this topic over UDP; use --route udp\n",
		      stderr);
		return NULL;
	}
#endif
	return e->entity > 0 ? e : NULL;
}

static uint32_t cyclone_matched(void *endpoint)
{
	struct endpoint *e = endpoint;
	dds_publication_matched_status_t written = {0};
	dds_subscription_matched_status_t read = {0};

	if (e->options.writer)
		dds_get_publication_matched_status(e->entity, &written);
	else
		dds_get_subscription_matched_status(e->entity, &read);
	return written.current_count + read.current_count;
}

static bool cyclone_write(void *endpoint, const void *sample)
{
	struct endpoint *e = endpoint;

#if IS_AFTER_0_10
	if (e->writes_loans) {
		void *loan;

		if (dds_request_loan(e->entity, &loan) != 0)
			return false;
		sample = memcpy(loan, sample, e->options.bytes);
	}
#endif
	return dds_write(e->entity, sample) == 0;
}

static void cyclone_flush(void *endpoint)
{
	dds_write_flush(((struct endpoint *)endpoint)->entity);
}

static void cyclone_drain(void *endpoint)
{
	struct endpoint *e = endpoint;

	dds_write_flush(e->entity);
	if (e->options.reliable)
		dds_wait_for_acks(e->entity, DDS_SECS(2));
}

static const char *cyclone_version(void)
{
	return DDS_VERSION;
}

static void cyclone_leave(void)
{
	dds_delete(DDS_CYCLONEDDS_HANDLE);
}

static const char *const cyclone_routes[] = {"udp", IS_AFTER_0_10 ? "shm" : NULL, NULL};
static const struct peer cyclone = {.name = "cyclone",
				    .open = cyclone_open,
				    .matched = cyclone_matched,
				    .write = cyclone_write,
				    .drain = cyclone_drain,
				    .routes = cyclone_routes,
				    .version = cyclone_version,
				    .leave = cyclone_leave,
				    .has_market = true,
				    .has_defaults = true,
				    .flush = cyclone_flush,
				    .take = cyclone_take};
const struct peer *const peer_cyclone = &cyclone;
