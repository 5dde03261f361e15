/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: user, topic and group data are in the first announcement and follow changes, and a domain
 * tag separates participants. Method: participants on loopback, seen through a graph watch.
 */
#include "tests/api/support/tick_type.h"

#include <stdatomic.h>

#define DOMAIN 6

/* A watch's view of the remote participant or endpoint with a GUID. */
struct expectation {
	struct apus_guid guid;
	struct apus_endpoint_data data;
	atomic_int equal, different; /* events; sequentially consistent */
};

static bool same(struct apus_bytes seen, struct apus_bytes wanted)
{
	return seen.bytes == wanted.bytes && !seen.truncated &&
	       ((const char *)seen.data)[seen.bytes] == '\0' &&
	       (seen.bytes == 0 || memcmp(seen.data, wanted.data, seen.bytes) == 0);
}

static void compare(const struct apus_graph_event *event, void *user)
{
	struct expectation *e = user;
	bool equal;

	if (memcmp(event->endpoint ? &event->endpoint->guid : &event->participant->guid, &e->guid,
		   sizeof(e->guid)) != 0)
		return;
	if (event->endpoint) {
		const struct apus_endpoint_data seen = apus_endpoint_info_data(event->endpoint);

		equal = same(seen.user_data, e->data.user_data) &&
			same(seen.topic_data, e->data.topic_data) &&
			same(seen.group_data, e->data.group_data);
	} else {
		equal = same(apus_participant_info_data(event->participant), e->data.user_data);
	}
	atomic_fetch_add(equal ? &e->equal : &e->different, 1);
}

/* Waits until `observer` sees the data. Returns how often it saw other data before. */
static int await_data(struct apus_participant *observer, struct apus_guid guid,
		      struct apus_endpoint_data data)
{
	const int64_t end = route_now() + 20 * SEC;
	struct expectation e = {.guid = guid, .data = data};
	struct apus_graph_watch *watch;

	assert_int_equal(apus_graph_watch_create(observer, compare, &e, &watch), 0);
	while (!atomic_load(&e.equal) && route_now() < end)
		usleep(500);
	apus_graph_watch_destroy(watch);
	assert_true(atomic_load(&e.equal));
	return atomic_load(&e.different);
}

static uint8_t pattern[APUS_ENDPOINT_DATA_BYTES_MAX + 2];

static struct apus_bytes part(uint32_t from, uint32_t bytes)
{
	return (struct apus_bytes){.data = pattern + from, .bytes = bytes};
}

static void endpoints_announce_their_data(void **)
{
	const struct apus_endpoint_data first = {part(0, 3), part(1, 5), part(2, 4)};
	const struct apus_endpoint_data largest = {part(0, 4096), part(1, 4096), part(2, 4096)};
	const struct apus_endpoint_data too_large = {.group_data = part(0, 4097)}, none = {0};
	struct apus_writer_options wo = {
		.size = sizeof(wo), .topic = "data", .type = &tick_types[1]};
	struct apus_reader_options ro = {
		.size = sizeof(ro), .topic = "data", .type = &tick_types[1]};
	struct route_pair p;
	struct apus_writer *w;
	struct apus_reader *r;
	struct apus_qos qos;

	route_open(&p, ROUTE_UDP, DOMAIN, NULL);
	wo.data = &too_large;
	assert_int_equal(apus_writer_new(p.w, &wo, &w), APUS_ELIMIT);
	assert_non_null(strstr(apus_last_error(APUS_ELIMIT), "group_data"));
	wo.data = &first;
	assert_int_equal(apus_writer_new(p.w, &wo, &w), 0);
	ro.data = &largest;
	assert_int_equal(apus_reader_new(p.r, &ro, &r), 0);
	assert_int_equal(await_data(p.r, apus_writer_guid(w), first), 0);
	assert_int_equal(await_data(p.w, apus_reader_guid(r), largest), 0);

	/* Other changes of the endpoint keep its data. */
	apus_qos_writer_default(&qos);
	qos.deadline_ns = 100 * SEC;
	assert_int_equal(apus_writer_set_qos(w, &qos, NULL), 0);
	assert_true(apus_reader_set_filter(r, "id = 1", NULL, 0, NULL) > 0);
	assert_int_equal(apus_writer_set_data(w, &too_large), APUS_ELIMIT);
	assert_int_equal(await_data(p.w, apus_writer_guid(w), first), 0);
	assert_int_equal(await_data(p.r, apus_reader_guid(r), largest), 0);

	assert_int_equal(apus_writer_set_data(w, &largest), 0);
	assert_int_equal(apus_reader_set_data(r, &none), 0);
	await_data(p.r, apus_writer_guid(w), largest);
	await_data(p.w, apus_reader_guid(r), none);
	route_match(&p, w, 1, r, 1);
	route_close(&p);
}

static void participants_announce_their_data(void **)
{
	static const char *const settings[] = {"participant.user_data", "enclave=/;", NULL};
	const struct apus_endpoint_data text = {.user_data = {.data = "enclave=/;", .bytes = 10}};
	const struct apus_endpoint_data binary = {.user_data = part(0, 512)};
	struct route_pair p;

	route_open(&p, ROUTE_UDP, DOMAIN, settings);
	assert_int_equal(await_data(p.r, apus_participant_guid(p.w), text), 0);
	assert_int_equal(apus_participant_set_user_data(p.w, pattern, 513), APUS_ELIMIT);
	assert_int_equal(apus_participant_set_user_data(p.w, pattern, 512), 0);
	await_data(p.r, apus_participant_guid(p.w), binary);
	await_data(p.w, apus_participant_guid(p.w), binary);
	route_close(&p);
}

static void a_configuration_takes_any_bytes(void **)
{
	struct apus_config *config = apus_config_create();
	struct apus_participant *p;

	assert_int_equal(apus_config_set(config, "interfaces", "lo", NULL, 0), 0);
	assert_int_equal(apus_config_set(config, "domain.tag", "alone", NULL, 0), 0);
	assert_int_equal(apus_config_set(config, "participant.user_data", "text", NULL, 0), 0);
	assert_int_equal(apus_config_set_user_data(config, NULL, 1), APUS_EINVAL);
	assert_int_equal(apus_config_set_user_data(config, pattern, 9), 0);
	assert_int_equal(apus_participant_create(config, &p, NULL, 0), 0);
	await_data(p, apus_participant_guid(p),
		   (struct apus_endpoint_data){.user_data = part(0, 9)});
	apus_participant_destroy(p);
	apus_config_destroy(config);
}

static bool count_visit(const struct apus_participant_info *, void *)
{
	return true;
}

static void a_domain_tag_separates_participants(void **)
{
	static const char *const red[] = {"domain.tag", "red", NULL};
	static const char *const blue[] = {"domain.tag", "blue", NULL};
	struct route_pair p = {.route = ROUTE_UDP};
	struct apus_participant *tagged = route_participant(&p, DOMAIN, blue);
	struct apus_participant *untagged = route_participant(&p, DOMAIN, NULL);
	struct expectation seen = {0};
	struct apus_graph_watch *watch;

	route_open(&p, ROUTE_UDP, DOMAIN, red);
	route_match(&p, tick_writer(&p, "tag", false), 1, tick_reader(&p, "tag", false, 1), 1);
	route_settle(&p);
	assert_int_equal(apus_visit_participants(p.w, count_visit, NULL), 2);
	assert_int_equal(apus_visit_participants(tagged, count_visit, NULL), 1);
	seen.guid = apus_participant_guid(p.w);
	assert_int_equal(apus_graph_watch_create(untagged, compare, &seen, &watch), 0);
	apus_graph_watch_destroy(watch);
	assert_int_equal(atomic_load(&seen.equal) + atomic_load(&seen.different), 0);
	route_close(&p);
	apus_participant_destroy(tagged);
	apus_participant_destroy(untagged);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(endpoints_announce_their_data),
		cmocka_unit_test(participants_announce_their_data),
		cmocka_unit_test(a_configuration_takes_any_bytes),
		cmocka_unit_test(a_domain_tag_separates_participants),
	};

	for (size_t i = 0; i < sizeof(pattern); i++)
		pattern[i] = (uint8_t)(i * 7);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
