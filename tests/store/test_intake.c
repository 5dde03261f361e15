/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the changes of a writer whose type is yet to come are neither confirmed nor given another version's
 * type, and hold up no other writer. A writer that has not answered in time is asked again.
 * Method: a store runs in this thread, and the test decides when apus_type_fetch() succeeds.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <unistd.h>

#include <apus/apus.h>

#include "store/store.h"

#define PATH "store.db"

static struct catalog catalog;
static struct store store = {.catalog = &catalog};
static bool withholds;

/* NOLINTBEGIN(bugprone-reserved-identifier, cert-dcl37-c, cert-dcl51-cpp): the linker's names. */
typeof(apus_type_fetch) __real_apus_type_fetch, __wrap_apus_type_fetch;

int __wrap_apus_type_fetch(struct apus_participant *p, const struct apus_guid *writer,
			   int64_t timeout_ns, const struct apus_type **type_out)
{
	assert_in_range(timeout_ns, 0, 10 * NS_PER_MS);
	return withholds ? APUS_ETIMEDOUT : __real_apus_type_fetch(p, writer, timeout_ns, type_out);
}
/* NOLINTEND(bugprone-reserved-identifier, cert-dcl37-c, cert-dcl51-cpp) */

static struct apus_participant *join(const char *name)
{
	struct apus_config *config = apus_config_create();
	struct apus_participant *p;

	assert_int_equal(apus_config_set(config, "interfaces", "lo", NULL, 0), 0);
	assert_int_equal(apus_config_set(config, "participant.name", name, NULL, 0), 0);
	assert_int_equal(apus_participant_create(config, &p, NULL, 0), 0);
	apus_config_destroy(config);
	return p;
}

static struct apus_writer *open_writer(struct apus_participant *p, const char *idl)
{
	struct apus_qos qos;
	const struct apus_writer_options o = {
		sizeof(o), "Orders", catalog_from_text(&catalog, idl, "Order"), .qos = &qos};
	struct apus_writer *w;

	apus_qos_writer_default(&qos);
	qos.durability = APUS_PERSISTENT;
	qos.history = APUS_KEEP_ALL;
	qos.autodispose = false;
	assert_int_equal(apus_writer_new(p, &o, &w), 0);
	return w;
}

static void write_order(struct apus_writer *w)
{
	assert_true(apus_write(w, (const int32_t[]){1, 2}) >= 0);
}

static void step(void)
{
	store_poll(&store);
	usleep(1000);
}

static void confirm(struct apus_writer *w)
{
	while (apus_writer_wait_stored(w, 0) != 0)
		step();
}

static bool has_given_up(const struct apus_writer *w)
{
	const struct apus_guid guid = apus_writer_guid(w);
	const struct source *s = keeper_find(&store, &guid);

	return s && s->user;
}

static void answer_late(struct apus_participant *p, const struct topic_version *last)
{
	struct apus_writer *w =
		open_writer(p, "@appendable struct Order { @key long id; short desk; };");

	withholds = true;
	store.tap_options.type_wait_ns = 0;
	while (!has_given_up(w))
		step();
	withholds = false;
	store.tap_options.type_wait_ns = 3600 * APUS_SECOND_NS;
	write_order(w);
	confirm(w);
	assert_true(last->next && last->next->type);
}

static void a_writer_waits_alone_for_its_type(void **)
{
	struct apus_participant *p = join("gateway");
	struct apus_writer *first = open_writer(p, "@appendable struct Order { @key long id; };"),
			   *second;
	const struct topic_version *version;

	assert_true(database_open(&store.database, PATH, &catalog));
	store.database.retention = (struct retention){APUS_INFINITE_NS, APUS_INFINITE_NS};
	store.participant = join(APUS_STORE_NAME);
	assert_int_equal(store_start(&store, 0, false), 0);
	store.tap_options.type_wait_ns = 3600 * APUS_SECOND_NS;
	write_order(first);
	confirm(first);

	withholds = true;
	second = open_writer(p, "@appendable struct Order { @key long id; long venue; };");
	write_order(second);
	while (queue_is_empty(&store.held))
		step();
	write_order(first);
	confirm(first);
	assert_int_equal(apus_writer_wait_stored(second, 0), APUS_ETIMEDOUT);
	assert_int_equal(database_count(&store.database), 2);

	withholds = false;
	confirm(second);
	assert_int_equal(database_count(&store.database), 3);
	version = store.database.versions;
	assert_true(version->next && version->next->type &&
		    !database_same_type(version, version->next));
	answer_late(p, version->next);

	assert_int_equal(store_stop(&store), 0);
	apus_participant_destroy(store.participant);
	apus_participant_destroy(p);
	database_finish(&store.database);
	database_close(&store.database);
	catalog_fini(&catalog);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(a_writer_waits_alone_for_its_type)};
	char directory[] = "/tmp/apus-intake-XXXXXX";
	int failures;

	if (!mkdtemp(directory) || chdir(directory) != 0)
		return 1;
	failures = cmocka_run_group_tests(tests, NULL, NULL);
	unlink(PATH);
	rmdir(directory);
	return failures;
}
