/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What it costs to create, use and delete one of many entities of a kind, in CPU time of the process.
 * Creation includes the matching, and deletion includes the end of the matches. Entities are deleted
 * oldest first. The route says where their counterpart is; with `alone` they have none.
 */
#include "scale.h"

#include <apus/group.h>
#include <apus/identity.h>
#include <apus/request.h>
#include <apus/udp.h>
#include <arpa/inet.h>

#define ENTITIES_MAX 1000000
#define DOMAIN       178

static enum { ALONE, LOCAL, SHM, UDP } route;
static const char *settings[16] = {"worker.mode=spawned"};
static struct apus_participant *own, *peer;
static const struct apus_guid client = {{1, [15] = 2}};
static uint32_t item_count, sample_count;
static enum apus_durability durability;

/* The counterpart that all entities share, and those of each. */
static struct item {
	struct apus_participant *participant;
	struct apus_publisher *publisher;
	struct apus_subscriber *subscriber;
	struct apus_writer *writer;
	struct apus_reader *reader;
	struct apus_waitset *waitset;
	struct apus_condition *condition;
	struct apus_requester *requester;
	struct apus_replier *replier;
	struct apus_udp *udp;
	struct sized_type *type;
	const char *partition; /* valid while its endpoints are created */
	int64_t lease_ns;      /* 0: none */
	uint32_t id;
} shared;

static const char *numbered(const char *prefix, uint32_t id)
{
	static char name[32];

	snprintf(name, sizeof(name), "%s%u", prefix, id);
	return name;
}

static void complete_qos(struct apus_qos *qos, const struct item *it)
{
	qos->reliability = APUS_RELIABLE;
	qos->durability = durability;
	qos->partitions = it->partition ? &it->partition : NULL;
	qos->partition_count = it->partition != NULL;
	if (it->lease_ns) {
		qos->liveliness = APUS_MANUAL_BY_TOPIC;
		qos->lease_ns = it->lease_ns;
	}
}

static void add_writer(struct apus_participant *p, struct item *it, const char *topic)
{
	struct apus_qos qos;
	const struct apus_writer_options o = {.size = sizeof(o),
					      .topic = topic,
					      .type = it->type ? &it->type->type
							       : &bench_Keyed_type,
					      .qos = &qos,
					      .publisher = it->publisher};

	apus_qos_writer_default(&qos);
	complete_qos(&qos, it);
	if (p)
		must(apus_writer_new(p, &o, &it->writer));
}

static void add_reader(struct apus_participant *p, struct item *it, const char *topic,
		       const char *filter)
{
	struct apus_qos qos;
	const struct apus_reader_options o = {.size = sizeof(o),
					      .topic = topic,
					      .type = it->type ? &it->type->type
							       : &bench_Keyed_type,
					      .qos = &qos,
					      .subscriber = it->subscriber,
					      .filter_expression = filter};

	apus_qos_reader_default(&qos);
	complete_qos(&qos, it);
	if (p)
		must(apus_reader_new(p, &o, &it->reader));
}

static void write_id(struct apus_writer *writer, uint32_t id)
{
	must(apus_write(writer, &(struct bench_Keyed){.id = id}));
}

static void take_one(struct apus_reader *reader)
{
	struct bench_Keyed sample;

	while (reader && !must(apus_take_next(reader, &sample, NULL, NULL)))
		apus_reader_wait(reader, NS_PER_SEC);
}

/* ---- the kinds ---- */

static void share_reader(void)
{
	add_reader(peer, &shared, "t", NULL);
}

static void share_writer(void)
{
	add_writer(peer, &shared, "t");
}

static void share_durable_writer(void)
{
	durability = APUS_TRANSIENT_LOCAL;
	share_writer();
	if (shared.writer)
		write_id(shared.writer, 0);
}

static void share_pair(void)
{
	share_writer();
	add_reader(own, &shared, "t", NULL);
	must(apus_waitset_create(&shared.waitset));
}

static void share_replier(void)
{
	const struct apus_reader_options r = {.size = sizeof(r), .type = &bench_Keyed_type};
	const struct apus_writer_options w = {.size = sizeof(w), .type = &bench_Keyed_type};

	if (peer)
		must(apus_replier_new(peer, "s", &r, &w, &shared.replier));
}

static void share_groups(void)
{
	const struct apus_group_options o = {
		.access_scope = APUS_SCOPE_GROUP, .coherent_access = true, .ordered_access = true};

	must(apus_publisher_create(own, &o, &shared.publisher));
	must(apus_subscriber_create(peer ? peer : own, &o, &shared.subscriber));
}

static void make_writer(struct item *it)
{
	add_writer(own, it, "t");
}

static void make_reader(struct item *it)
{
	add_reader(own, it, "t", NULL);
}

static void make_filtered(struct item *it)
{
	add_reader(own, it, "t", numbered("id = ", it->id));
}

static void make_participant(struct item *it)
{
	it->participant = open_participant(DOMAIN, "socket", settings);
	add_writer(it->participant, it, "t");
}

static void make_topic(struct item *it)
{
	add_writer(own, it, numbered("t", it->id));
	add_reader(peer, it, numbered("t", it->id), NULL);
}

static void make_partition(struct item *it)
{
	it->partition = numbered("p", it->id);
	add_writer(own, it, "t");
	add_reader(peer, it, "t", NULL);
}

/* A type must outlive its participant, so it stays. */
static void make_type(struct item *it)
{
	it->type = malloc(sizeof(*it->type));
	if (!it->type)
		die("no memory");
	sized_type_init(it->type, sizeof(struct bench_Keyed));
	snprintf(it->type->name, sizeof(it->type->name), "T%u", it->id);
	make_topic(it);
}

static void make_publisher(struct item *it)
{
	must(apus_publisher_create(own, NULL, &it->publisher));
	make_topic(it);
}

static void make_subscriber(struct item *it)
{
	must(apus_subscriber_create(peer ? peer : own, NULL, &it->subscriber));
	make_topic(it);
}

static void make_member(struct item *it)
{
	it->publisher = shared.publisher;
	it->subscriber = shared.subscriber;
	make_topic(it);
	it->publisher = NULL;
	it->subscriber = NULL;
}

static void make_leased(struct item *it)
{
	it->lease_ns = NS_PER_SEC / 2;
	make_writer(it);
}

/* The shared reader keeps a reply to each request. */
static void make_reply(struct item *it)
{
	const struct apus_write_options o = {.related = {client, it->id + 1}};

	if (!shared.writer)
		return;
	must((int)apus_write_with(shared.writer, &(struct bench_Keyed){.id = it->id}, &o));
	must(apus_writer_wait_acked(shared.writer, APUS_INFINITE_NS));
}

static void make_guard(struct item *it)
{
	must(apus_guard_condition(&it->condition));
	must(apus_waitset_attach(shared.waitset, it->condition));
}

static void make_condition(struct item *it)
{
	must(apus_reader_read_condition(shared.reader, NULL, &it->condition));
	must(apus_waitset_attach(shared.waitset, it->condition));
}

static void make_attachment(struct item *it)
{
	make_topic(it);
	if (!it->reader)
		return;
	must(apus_reader_read_condition(it->reader, NULL, &it->condition));
	must(apus_waitset_attach(shared.waitset, it->condition));
}

static void make_waitset(struct item *it)
{
	must(apus_waitset_create(&it->waitset));
	make_topic(it);
	if (!it->reader)
		return;
	must(apus_reader_read_condition(it->reader, NULL, &it->condition));
	must(apus_waitset_attach(it->waitset, it->condition));
}

static void make_instance(struct item *it)
{
	if (shared.writer)
		write_id(shared.writer, it->id);
}

/* The shared reader keeps a sample of each instance. */
static void make_sample(struct item *it)
{
	make_instance(it);
	if (shared.writer)
		must(apus_writer_wait_acked(shared.writer, APUS_INFINITE_NS));
	sample_count++;
}

static void make_instance_condition(struct item *it)
{
	struct apus_select select = {0};

	make_instance(it);
	if (!shared.writer)
		return;
	take_one(shared.reader);
	select.instance =
		apus_reader_lookup_instance(shared.reader, &(struct bench_Keyed){.id = it->id});
	must(apus_reader_read_condition(shared.reader, &select, &it->condition));
	must(apus_waitset_attach(shared.waitset, it->condition));
}

static void add_requester(struct item *it, const char *name)
{
	const struct apus_reader_options r = {.size = sizeof(r), .type = &bench_Keyed_type};
	const struct apus_writer_options w = {.size = sizeof(w), .type = &bench_Keyed_type};

	must(apus_requester_new(own, name, &w, &r, 1, &it->requester));
}

static void make_requester(struct item *it)
{
	add_requester(it, "s");
}

static void make_service(struct item *it)
{
	const struct apus_reader_options r = {.size = sizeof(r), .type = &bench_Keyed_type};
	const struct apus_writer_options w = {.size = sizeof(w), .type = &bench_Keyed_type};

	add_requester(it, numbered("s", it->id));
	if (peer)
		must(apus_replier_new(peer, numbered("s", it->id), &r, &w, &it->replier));
}

static void make_port(struct item *it)
{
	must(apus_udp_open(own, &(struct apus_udp_options){.size = sizeof(struct apus_udp_options)},
			   &it->udp));
}

static void use_writer(struct item *it)
{
	write_id(it->writer, it->id);
	if (it->waitset && it->reader)
		must(apus_waitset_wait(it->waitset, NULL, 0, APUS_INFINITE_NS));
	else if (it->condition)
		must(apus_waitset_wait(shared.waitset, NULL, 0, APUS_INFINITE_NS));
	take_one(it->reader ? it->reader : shared.reader);
}

/* Takes so many samples of the shared subscriber in their order. */
static void take_listed(uint32_t count)
{
	static struct apus_reader *list[ENTITIES_MAX];

	while (peer && count) {
		int listed;

		must(apus_subscriber_begin_access(shared.subscriber));
		listed = must(apus_subscriber_readers(shared.subscriber, NULL, list, count));
		for (int i = 0; i < listed; i++)
			take_one(list[i]);
		must(apus_subscriber_end_access(shared.subscriber));
		count -= (uint32_t)listed;
		if (!listed)
			usleep(100);
	}
}

/* All write, in another order than that of their creation, before the subscriber takes. */
static void use_burst(struct item *it)
{
	const struct item *items = it - it->id;

	write_id(items[(uint64_t)it->id * 1000003 % item_count].writer, it->id);
	if (it->id == item_count - 1)
		take_listed(item_count);
}

/* One coherent set has a sample of each writer. */
static void use_set(struct item *it)
{
	if (it->id == 0)
		must(apus_publisher_begin_coherent(shared.publisher));
	write_id(it->writer, it->id);
	if (it->id < item_count - 1)
		return;
	must(apus_publisher_end_coherent(shared.publisher));
	take_listed(item_count);
}

/* Each writes once, and then all leases end. */
static void use_leased(struct item *it)
{
	struct apus_liveliness_status status;

	write_id(it->writer, it->id);
	if (it->id < item_count - 1 || !shared.reader)
		return;
	do {
		usleep(100000);
		must(apus_reader_liveliness_status(shared.reader, NULL, &status));
	} while (status.alive);
}

/* Takes the replies by their identity, newest first. */
static void use_reply(struct item *it)
{
	const struct apus_select select = {.related_writer = &client,
					   .related_seq = item_count - it->id};

	if (shared.writer &&
	    !must(apus_take_next(shared.reader, &(struct bench_Keyed){0}, NULL, &select)))
		die("a reply is missing");
}

static void use_reader(struct item *it)
{
	if (!shared.writer)
		return;
	if (it->id == 0)
		write_id(shared.writer, 0);
	take_one(it->reader);
}

static void use_durable(struct item *it)
{
	if (shared.writer)
		take_one(it->reader);
}

static void use_filtered(struct item *it)
{
	if (!shared.writer)
		return;
	write_id(shared.writer, it->id);
	take_one(it->reader);
}

static void use_guard(struct item *it)
{
	must(apus_guard_set(it->condition, true));
	must(apus_waitset_wait(shared.waitset, NULL, 0, 0));
	must(apus_guard_set(it->condition, false));
}

static void use_condition(struct item *it)
{
	(void)apus_condition_triggered(it->condition);
}

static void use_instance(struct item *it)
{
	if (!shared.writer)
		return;
	take_one(shared.reader);
	must(apus_unregister(shared.writer, &(struct bench_Keyed){.id = it->id}));
}

/* Disposes the instances, newest first, and takes by state at half that rate. */
static void use_disposed(struct item *it)
{
	const struct apus_select select = {.instance_states = APUS_STATE_DISPOSED};
	struct bench_Keyed sample = {.id = sample_count - 1 - it->id};

	if (!shared.writer)
		return;
	must(apus_dispose(shared.writer, &sample));
	if (it->id % 2)
		must(apus_take_next(shared.reader, &sample, NULL, &select));
}

/* Takes the newer half of the samples one by one, while the older half stays. */
static void use_query(struct item *it)
{
	struct apus_sample sample;

	if (!shared.condition)
		must(apus_reader_query_condition(shared.reader, NULL, "id >= %0",
						 (const char *[]){numbered("", sample_count / 2)},
						 1, NULL, &shared.condition));
	if (it->id % 2 && must(apus_take_where(shared.condition, &sample, 1)))
		must(apus_return(shared.reader, &sample, 1));
}

static void use_instance_condition(struct item *it)
{
	if (!shared.writer)
		return;
	write_id(shared.writer, it->id);
	must(apus_waitset_wait(shared.waitset, NULL, 0, APUS_INFINITE_NS));
	take_one(shared.reader);
}

static void use_requester(struct item *it)
{
	struct apus_replier *replier = it->replier ? it->replier : shared.replier;
	struct bench_Keyed sample = {0};
	struct apus_request_id id;

	if (!replier)
		return;
	must((int)apus_requester_send(it->requester, &sample));
	must(apus_replier_receive(replier, &sample, &id, APUS_INFINITE_NS));
	must(apus_replier_send(replier, &id, &sample, APUS_INFINITE_NS));
	must((int)apus_requester_receive(it->requester, 0, &sample, APUS_INFINITE_NS));
}

static void use_port(struct item *it)
{
	const struct sockaddr_in to = {.sin_family = AF_INET,
				       .sin_port = htons(apus_udp_port(it->udp)),
				       .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	struct apus_datagram datagram;

	must(apus_udp_send(it->udp, (const struct sockaddr *)&to, "x", 1));
	while (must(apus_udp_receive(it->udp, &datagram, 1)) == 0)
		usleep(1000);
}

static const struct kind {
	const char *name;
	void (*share)(void);
	void (*make)(struct item *);
	void (*use)(struct item *);
} kinds[] = {
	{"writers", share_reader, make_writer, use_writer},
	{"readers", share_writer, make_reader, use_reader},
	{"filtered", share_writer, make_filtered, use_filtered},
	{"durable", share_durable_writer, make_reader, use_durable},
	{"participants", share_reader, make_participant, use_writer},
	{"topics", NULL, make_topic, use_writer},
	{"partitions", NULL, make_partition, use_writer},
	{"types", NULL, make_type, use_writer},
	{"publishers", NULL, make_publisher, use_writer},
	{"subscribers", NULL, make_subscriber, use_writer},
	{"ordered", share_groups, make_member, use_writer},
	{"ordered_burst", share_groups, make_member, use_burst},
	{"ordered_set", share_groups, make_member, use_set},
	{"leases", share_reader, make_leased, use_leased},
	{"waitsets", NULL, make_waitset, use_writer},
	{"attachments", share_pair, make_attachment, use_writer},
	{"guards", share_pair, make_guard, use_guard},
	{"conditions", share_pair, make_condition, use_condition},
	{"instances", share_pair, make_instance, use_instance},
	{"disposals", share_pair, make_sample, use_disposed},
	{"queried", share_pair, make_sample, use_query},
	{"replies", share_pair, make_reply, use_reply},
	{"instance_conditions", share_pair, make_instance_condition, use_instance_condition},
	{"requesters", share_replier, make_requester, use_requester},
	{"services", NULL, make_service, use_requester},
	{"ports", NULL, make_port, use_port},
};

/* ---- the measurement ---- */

static void await_matches(const struct item *it, uint32_t count)
{
	if (!peer)
		return;
	if (it->writer)
		must(apus_writer_wait_matched(it->writer, count, APUS_INFINITE_NS));
	if (it->reader)
		must(apus_reader_wait_matched(it->reader, count, APUS_INFINITE_NS));
	if (it->requester)
		must(apus_requester_wait_replier(it->requester, APUS_INFINITE_NS));
}

static void destroy(struct item *it)
{
	apus_condition_destroy(it->condition);
	apus_waitset_destroy(it->waitset);
	apus_writer_destroy(it->writer);
	apus_reader_destroy(it->reader);
	apus_requester_destroy(it->requester);
	apus_replier_destroy(it->replier);
	apus_udp_close(it->udp);
	if (it->publisher)
		must(apus_publisher_destroy(it->publisher));
	if (it->subscriber)
		must(apus_subscriber_destroy(it->subscriber));
	if (it->participant)
		must(apus_participant_destroy(it->participant));
}

/* Microseconds for each entity since the last call. */
static double lap(uint32_t count)
{
	static int64_t last_ns;
	const int64_t before_ns = last_ns;

	last_ns = cpu_ns(CLOCK_PROCESS_CPUTIME_ID);
	return (double)(last_ns - before_ns) / 1000 / count;
}

static void measure(const struct kind *kind, struct item *items, uint32_t count)
{
	const bool is_hub = kind->share == share_reader || kind->share == share_writer ||
			    kind->share == share_durable_writer;
	struct apus_reader *hub = is_hub ? shared.reader : NULL;
	double create, use;

	lap(1);
	for (uint32_t i = 0; i < count; i++) {
		items[i].id = i;
		kind->make(&items[i]);
	}
	await_matches(&shared, is_hub ? count : 1);
	for (uint32_t i = 0; i < count; i++)
		await_matches(&items[i], 1);
	create = lap(count);
	for (uint32_t i = 0; i < count; i++)
		kind->use(&items[i]);
	use = lap(count);
	for (uint32_t i = 0; i < count; i++)
		destroy(&items[i]);
	while ((hub && apus_reader_matched(hub)) ||
	       (is_hub && shared.writer && apus_writer_matched(shared.writer)))
		usleep(1000);
	printf("{\"count\": %u, \"create_us\": %.1f, \"use_us\": %.1f, \"delete_us\": %.1f}\n",
	       count, create, use, lap(count));
}

int main(int argc, char **argv)
{
	static const char *const routes[] = {"alone", "local", "shm", "udp", NULL};
	const struct kind *kind = NULL;
	struct item *items;
	uint32_t count;

	begin("scale_entities");
	for (size_t i = 0; argc > 3 && i < sizeof(kinds) / sizeof(*kinds); i++)
		if (strcmp(argv[1], kinds[i].name) == 0)
			kind = &kinds[i];
	if (!kind || choose(argv[2], routes) < 0 || argc > 16) {
		fprintf(stderr,
			"usage: %s KIND alone|local|shm|udp COUNT [SETTING=VALUE...]\nkinds:",
			program_name);
		for (size_t i = 0; i < sizeof(kinds) / sizeof(*kinds); i++)
			fprintf(stderr, " %s", kinds[i].name);
		fputc('\n', stderr);
		return EXIT_USAGE;
	}
	route = choose(argv[2], routes);
	item_count = count = count_of(argv[3], ENTITIES_MAX);
	settings[1] = route == UDP ? "shm=off" : "shm=auto";
	for (int i = 4; i < argc; i++)
		settings[i - 2] = argv[i];
	items = calloc(count, sizeof(*items));
	if (!items)
		die("no memory");
	own = open_participant(DOMAIN, "socket", settings);
	if (route != ALONE)
		peer = route == LOCAL ? own : open_participant(DOMAIN, "socket", settings);
	if (kind->share)
		kind->share();
	if (kind->share == share_pair)
		await_matches(&shared, 1);
	measure(kind, items, count);
	destroy(&shared);
	if (peer && peer != own)
		must(apus_participant_destroy(peer));
	must(apus_participant_destroy(own));
	for (uint32_t i = 0; i < count; i++)
		free(items[i].type);
	free(items);
	return 0;
}
