/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Secured participants in one process. A sender misbehaves through a copy of the plug-in's table in
 * which a check is replaced, so the receiver's checks must stop it.
 */
#include "control/participant/builtin/builtin.h"
#include "control/participant/shm/internal.h"
#include "dataplane/writer/internal.h"
#include "tests/api/support/allocations.h"
#include "tests/control/security/rig.h"

#include <apus/apus.h>

#include <grp.h>
#include <setjmp.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#define PATIENCE_NS (60 * APUS_NS_PER_SEC)
#define ENCRYPT     (PROTECTED | ENCRYPTED)
#define AWAIT(condition)                             \
	for (int tries = 0; !(condition); tries++) { \
		assert_true(tries < 60000);          \
		usleep(1000);                        \
	}

static struct apus_sec_plugin misused;
static const struct apus_sec_plugin *next_plugin;
static struct apus_participant *sender, *receiver;
static char why[512];

void *__real_dlsym(void *library, const char *name);
void *__wrap_dlopen(const char *path, int flags);
const void *__wrap_dlsym(void *library, const char *name);

void *__wrap_dlopen(const char *path, int)
{
	return next_plugin && strstr(path, APUS_SEC_LIBRARY) ? &misused : NULL;
}

const void *__wrap_dlsym(void *library, const char *name)
{
	return library == &misused ? next_plugin : __real_dlsym(library, name);
}

static int create(const char *enclave, const char *name, const char *value,
		  struct apus_participant **out)
{
	const char *const settings[][2] = {{"interfaces", "lo"},          {"domain", "154"},
					   {"shm", name ? "on" : "off"},  {"memory.growth", "off"},
					   {"security.enclave", enclave}, {name, value}};
	struct apus_config *c = apus_config_create();
	int rc;

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(settings) && settings[i][0]; i++)
		assert_int_equal(apus_config_set(c, settings[i][0], settings[i][1], NULL, 0), 0);
	rc = apus_participant_create(c, out, why, sizeof(why));
	apus_config_destroy(c);
	return rc;
}

static void start(const char *name, const char *value)
{
	next_plugin = &misused;
	if (create("enclaves/a", name, value, &sender) != 0)
		fail_msg("%s", why);
	next_plugin = &apus_sec_plugin_1;
	if (create("enclaves/b", name, value, &receiver) != 0)
		fail_msg("%s", why);
}

static int set_up(void **state)
{
	misused = apus_sec_plugin_1;
	return rig_open(state);
}

static int tear_down(void **state)
{
	if (sender)
		apus_participant_destroy(sender);
	if (receiver)
		apus_participant_destroy(receiver);
	sender = receiver = NULL;
	return rig_close(state);
}

static struct pairing {
	struct apus_writer *writer;
	struct apus_reader *reader;
	struct apus_qos qos; /* of the writer */
} make_pair(const char *topic, int64_t lease_ns)
{
	static const char *const partitions[] = {"Open", "Closed"};
	struct apus_writer_options wo = {sizeof(wo), topic, &apus_shape_type};
	struct apus_reader_options ro = {sizeof(ro), topic, &apus_shape_type};
	struct apus_qos qos;
	struct pairing p;

	apus_qos_writer_default(&p.qos);
	apus_qos_reader_default(&qos);
	qos.reliability = APUS_RELIABLE;
	p.qos.history = qos.history = APUS_KEEP_ALL;
	p.qos.liveliness = APUS_MANUAL_BY_PARTICIPANT;
	p.qos.lease_ns = lease_ns;
	p.qos.max_blocking_ns = PATIENCE_NS;
	p.qos.partitions = qos.partitions = partitions;
	p.qos.partition_count = 1;
	qos.partition_count = 2;
	wo.qos = &p.qos;
	assert_int_equal(apus_writer_new(sender, &wo, &p.writer), 0);
	ro.qos = &qos;
	assert_int_equal(apus_reader_new(receiver, &ro, &p.reader), 0);
	return p;
}

static struct pairing match(const char *topic, int64_t lease_ns)
{
	const struct pairing p = make_pair(topic, lease_ns);

	assert_int_equal(apus_writer_wait_matched(p.writer, 1, PATIENCE_NS), 0);
	assert_int_equal(apus_reader_wait_matched(p.reader, 1, PATIENCE_NS), 0);
	return p;
}

static void exchange(const struct pairing *p, int32_t count)
{
	struct apus_shape shape = {.color = "RED"};
	struct apus_sample_info info;

	for (int32_t written = 0, taken = 0; taken < count; taken++) {
		for (; written < count && written < taken + 50; written++) {
			shape.x = written;
			assert_int_equal(apus_write(p->writer, &shape), 0);
		}
		while (apus_take_next(p->reader, &shape, &info, NULL) != 1)
			assert_int_equal(apus_reader_wait(p->reader, PATIENCE_NS), 0);
		assert_int_equal(shape.x, taken);
	}
}

static void a_missing_file_or_library_stops_the_participant(void **)
{
	next_plugin = NULL;
	assert_int_equal(create("enclaves/a", NULL, NULL, &sender), APUS_ENOTSUP);
	assert_non_null(strstr(why, "libapus0-security"));
	misused.config_bytes++;
	next_plugin = &misused;
	assert_int_equal(create("enclaves/a", NULL, NULL, &sender), APUS_ENOTSUP);
	next_plugin = &apus_sec_plugin_1;
	assert_int_equal(unlink("enclaves/a/permissions.p7s"), 0);
	assert_int_equal(create("enclaves/a", NULL, NULL, &sender), APUS_EPERM);
	assert_non_null(strstr(why, "permissions.p7s"));
}

static void enforced_security_needs_an_enclave(void **)
{
	int rc[3];

	setenv("ROS_SECURITY_ENABLE", "true", true);
	setenv("ROS_SECURITY_STRATEGY", "Enforce", true);
	setenv("ROS_SECURITY_KEYSTORE", ".", true);
	setenv("ROS_SECURITY_ENCLAVE_OVERRIDE", "/absent", true);
	next_plugin = &apus_sec_plugin_1;
	rc[0] = create("", NULL, NULL, &receiver);
	setenv("ROS_SECURITY_ENCLAVE_OVERRIDE", "/a", true);
	rc[1] = create("none", NULL, NULL, &receiver);
	rc[2] = create("", NULL, NULL, &sender);
	unsetenv("ROS_SECURITY_ENABLE");
	assert_memory_equal(rc, ((int[]){APUS_EPERM, APUS_EPERM, 0}), sizeof(rc));
	assert_non_null(sender->security);
}

static void samples_cost_no_allocation(void **)
{
	unsigned long count;
	struct pairing p;

	rig_govern(PROTECTED, ENCRYPT, ENCRYPT); /* as sros2 has it */
	start(NULL, NULL);
	p = match("Topic", APUS_INFINITE_NS);
	exchange(&p, 1);
	/* Discovery goes on after the match, and may allocate. These locks stop it. */
	pthread_mutex_lock(&sender->lock);
	pthread_mutex_lock(&receiver->lock);
	allocations_begin();
	exchange(&p, 20000);
	count = allocations_end();
	pthread_mutex_unlock(&receiver->lock);
	pthread_mutex_unlock(&sender->lock);
	assert_int_equal(count, 0);
}

static bool hides_nothing(struct apus_sec *, struct apus_eid)
{
	return false;
}

/* Returns once the receiver has read all that the sender has written with plain SEDP. */
static void await_plain_records(void)
{
	struct apus_dp_writer *w = sender->builtin->pairs[APUS_CTL_PUBLICATIONS].writer;
	const struct apus_guid reader = apus_guid_make(
		&receiver->prefix, (struct apus_eid){APUS_CTL_EID_PUBLICATIONS_READER});
	bool is_read = false;

	for (int tries = 0; !is_read; tries++) {
		const struct apus_dp_writer_state *s;

		assert_true(tries < 60000);
		usleep(1000);
		apus_dp_worker_take_turn(sender->control);
		s = apus_dp_writer_find_state(w, &reader);
		is_read = s && apus_dp_writer_acked_by(w, s) >= w->seq.last;
		apus_dp_worker_end_turn(sender->control);
	}
}

static bool knows(const struct apus_guid *guid)
{
	bool is_known;

	pthread_mutex_lock(&receiver->lock);
	is_known = apus_ctl_graph_endpoint(receiver->graph, guid) != NULL;
	pthread_mutex_unlock(&receiver->lock);
	return is_known;
}

static void plain_discovery_cannot_change_a_protected_topic(void **)
{
	struct pairing old, new;
	struct apus_guid guid;

	start(NULL, NULL);
	old = match("Old", APUS_INFINITE_NS);
	pthread_mutex_lock(&sender->lock);
	misused.hides_local = hides_nothing;
	pthread_mutex_unlock(&sender->lock);
	new = make_pair("New", APUS_INFINITE_NS);
	guid = apus_writer_guid(old.writer);
	apus_writer_destroy(old.writer);
	await_plain_records();
	assert_true(knows(&guid));
	guid = apus_writer_guid(new.writer);
	assert_false(knows(&guid));
}

static struct apus_sec *create_with_plain_liveliness(const struct apus_sec_config *config,
						     struct apus_sec_facts *facts_out, char *reason)
{
	struct apus_sec *s = apus_sec_plugin_1.create(config, facts_out, reason);

	facts_out->has_plain_liveliness = true;
	facts_out->has_secure_liveliness = false;
	return s;
}

static void a_plain_assertion_keeps_no_writer_alive(void **)
{
	struct apus_liveliness_status status = {0};
	struct pairing p;

	misused.create = create_with_plain_liveliness;
	start(NULL, NULL);
	p = match("Topic", 300 * APUS_NS_PER_MS);
	exchange(&p, 1);
	AWAIT(apus_participant_assert_liveliness(sender) == 0 &&
	      apus_reader_liveliness_status(p.reader, NULL, &status) >= 0 && status.not_alive)
}

static int describe_as_open(struct apus_sec *s, const struct apus_sec_endpoint *e, uint8_t *payload,
			    size_t bytes, size_t room, char *reason)
{
	struct apus_sec_endpoint open = e ? *e : (struct apus_sec_endpoint){0};

	open.partitions = (const char *[]){"Open"};
	return apus_sec_plugin_1.describe(s, e ? &open : NULL, payload, bytes, room, reason);
}

static uint32_t key_id_of(struct apus_reader *reader)
{
	const struct apus_guid guid = apus_reader_guid(reader);
	const struct local *l;
	uint32_t id;

	pthread_mutex_lock(&receiver->lock);
	l = table_find(&receiver->security->locals, number_row(apus_guid_eid(&guid).value));
	id = l->key->material.id;
	pthread_mutex_unlock(&receiver->lock);
	return id;
}

static void both_sides_check_a_change_of_partition(void **)
{
	struct pairing p;
	uint32_t key_id;

	rig_replace("enclaves/a/permissions.xml", "<partition>*", "<partition>Open");
	KEYS("sign", ".", "a");
	start(NULL, NULL);
	p = match("Topic", APUS_INFINITE_NS);
	key_id = key_id_of(p.reader);
	p.qos.partitions++;
	assert_int_equal(apus_writer_set_qos(p.writer, &p.qos, NULL), APUS_EPERM);
	exchange(&p, 1);
	pthread_mutex_lock(&sender->lock);
	misused.describe = describe_as_open;
	pthread_mutex_unlock(&sender->lock);
	assert_int_equal(apus_writer_set_qos(p.writer, &p.qos, NULL), 0);
	AWAIT(apus_reader_matched(p.reader) == 0 && key_id_of(p.reader) != key_id)
}

static int route_with(const char *name, const char *value)
{
	struct apus_guid writer, reader;
	struct apus_route route;
	struct pairing p;

	start(name, value);
	p = match("Topic", APUS_INFINITE_NS);
	exchange(&p, 100);
	writer = apus_writer_guid(p.writer);
	reader = apus_reader_guid(p.reader);
	assert_int_equal(apus_pair_route(sender, &writer, &reader, &route), 0);
	return route.data_reason;
}

static void one_user_has_shared_memory(void **)
{
	assert_int_equal(route_with("shm.group", ""), APUS_ROUTE_SHM);
}

static void one_host_needs_no_network(void **)
{
	assert_int_equal(route_with("multicast", "off"), APUS_ROUTE_SHM);
}

static void a_group_of_users_has_none(void **)
{
	assert_int_not_equal(route_with("shm.group", getgrgid(getegid())->gr_name), APUS_ROUTE_SHM);
	assert_non_null(strstr(sender->shm_status->refusal, "other users"));
}

/* Changes the topics that an enclave may publish and subscribe to. */
static void grant(char *name, const char *from, const char *to)
{
	for (int i = 0; i < 2; i++)
		rig_replace(*name == 'a' ? "enclaves/a/permissions.xml"
					 : "enclaves/b/permissions.xml",
			    from, to);
	KEYS("sign", ".", name);
}

static bool allows_all(struct apus_sec *, const struct apus_sec_endpoint *, char *)
{
	return true;
}

/* The sender checks nothing, so the receiver must end the match, whichever side loses the topic. */
static void new_permissions_end_and_restore_matches(void **)
{
	struct pairing kept, lost;

	misused.allows = allows_all;
	start(NULL, NULL);
	kept = match("Kept", APUS_INFINITE_NS);
	lost = match("Lost", APUS_INFINITE_NS);
	grant("b", "<topic>*", "<topic>Kept");
	AWAIT(apus_reader_matched(lost.reader) == 0 && apus_writer_matched(lost.writer) == 0)
	exchange(&kept, 10);
	grant("b", "<topic>Kept", "<topic>*");
	AWAIT(apus_reader_matched(lost.reader) == 1 && apus_writer_matched(lost.writer) == 1)
	exchange(&lost, 10);
	grant("a", "<topic>*", "<topic>Kept");
	AWAIT(apus_reader_matched(lost.reader) == 0)
	exchange(&kept, 10);
}

/* Maps the start of a reader's log a second time, so that the mapping outlasts the match. */
static struct apus_shm_log_memory *keep_log(struct apus_reader *reader)
{
	const struct apus_guid guid = apus_reader_guid(reader);
	void *log = MAP_FAILED;

	pthread_mutex_lock(&receiver->lock);
	for (const struct apus_ctl_shm_route *r = receiver->shm->routes; r; r = r->next)
		if (apus_guid_equal(&r->reader, &guid))
			log = mremap(r->mapped[1], 0, 1, MREMAP_MAYMOVE);
	pthread_mutex_unlock(&receiver->lock);
	assert_ptr_not_equal(log, MAP_FAILED);
	return log;
}

static void a_log_has_only_the_samples_of_its_match(void **)
{
	struct apus_reader_options o = {sizeof(o), "Lost", &apus_shape_type,
					.filter_expression = "x < 3"};
	struct apus_shm_log_memory *log;
	struct apus_participant *third;
	struct apus_reader *selective;
	struct pairing p;

	start("shm.group", "");
	assert_int_equal(create("enclaves/a", "shm.group", "", &third), 0);
	p = match("Lost", APUS_INFINITE_NS);
	o.qos = &p.qos;
	assert_int_equal(apus_reader_new(receiver, &o, &selective), 0);
	o.filter_expression = NULL;
	assert_int_equal(apus_reader_new(third, &o, &p.reader), 0);
	assert_int_equal(apus_writer_wait_matched(p.writer, 3, PATIENCE_NS), 0);
	log = keep_log(selective);
	exchange(&p, 10);
	assert_int_equal(apus_shm_load(&log->tail, relaxed), 3);
	grant("b", "<topic>*", "<topic>Kept");
	AWAIT(apus_writer_matched(p.writer) == 1)
	exchange(&p, 10);
	assert_int_equal(apus_shm_load(&log->tail, relaxed), 3);
	munmap(log, 1);
	apus_participant_destroy(third);
}

/* -1 if the sender does not know the reader. */
static int sees_filter(struct apus_reader *reader)
{
	const struct apus_guid guid = apus_reader_guid(reader);
	const struct apus_ctl_endpoint *e;
	int result;

	pthread_mutex_lock(&sender->lock);
	e = apus_ctl_graph_endpoint(sender->graph, &guid);
	result = e ? e->record->filter.present : -1;
	pthread_mutex_unlock(&sender->lock);
	return result;
}

static void a_filter_goes_only_to_those_who_may_write(void **)
{
	static const char *const topics[] = {"Open", "Closed"};
	struct apus_reader *readers[2];

	rig_replace("enclaves/a/permissions.xml", "<topic>*", "<topic>Open");
	KEYS("sign", ".", "a");
	start(NULL, NULL);
	for (int i = 0; i < 2; i++) {
		const struct apus_reader_options o = {sizeof(o), topics[i], &apus_shape_type,
						      .filter_expression = "x > 7"};

		assert_int_equal(apus_reader_new(receiver, &o, &readers[i]), 0);
		AWAIT(sees_filter(readers[i]) >= 0)
		assert_int_equal(sees_filter(readers[i]), i == 0);
	}
	rig_replace("enclaves/a/permissions.xml", "<topic>Open", "<topic>*");
	KEYS("sign", ".", "a");
	AWAIT(sees_filter(readers[1]) == 1)
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(new_permissions_end_and_restore_matches),
		TEST(a_filter_goes_only_to_those_who_may_write),
		TEST(a_missing_file_or_library_stops_the_participant),
		TEST(enforced_security_needs_an_enclave),
		TEST(samples_cost_no_allocation),
		TEST(plain_discovery_cannot_change_a_protected_topic),
		TEST(a_plain_assertion_keeps_no_writer_alive),
		TEST(both_sides_check_a_change_of_partition),
		TEST(one_user_has_shared_memory),
		TEST(one_host_needs_no_network),
		TEST(a_log_has_only_the_samples_of_its_match),
		TEST(a_group_of_users_has_none),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
