/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: what two participants announce tells why they do not share memory, the most telling reason first; every reason
 * has words of its own.
 * Method: two others with an endpoint each, in a graph; what they announce is varied.
 */
#include "tests/control/graph/graph_fixture.h"

#include "control/participant/core/participant.h"
#include "control/participant/shm/shm.h"

static struct apus_participant participant;
static const struct apus_wire_shm place = {.version = 4, .user = 1, .host = 2, .directory = 3};

static struct apus_ctl_endpoint *add(uint32_t n, bool is_writer)
{
	struct apus_wire_participant_record record = fixture_participant(n);
	static struct apus_wire_endpoint_record endpoint;
	struct apus_ctl_endpoint *e;

	assert_int_equal(fixture_announce(participant.graph, &record, true, NULL),
			 APUS_CTL_ADMITTED);
	fixture_record(&endpoint, n, 1, is_writer, "Square", "ShapeType", NULL);
	assert_int_equal(apus_ctl_graph_add_endpoint(participant.graph, &endpoint, NULL, 1, &e),
			 APUS_CTL_ADMITTED);
	return e;
}

/* What comes of the reader's participant announcing this; the writer's announces `place`. */
static int why(const struct apus_ctl_endpoint *w, const struct apus_ctl_endpoint *r,
	       struct apus_wire_shm said)
{
	struct apus_wire_participant_record record = fixture_participant(2);

	record.shm = said;
	assert_int_equal(fixture_announce(participant.graph, &record, true, NULL) > 0, true);
	return apus_ctl_domain_shm_why(&participant, NULL, w, r);
}

static void test_announced(void **state)
{
	const struct apus_ctl_graph_config config = fixture_config();
	struct apus_wire_participant_record first = fixture_participant(1);
	struct apus_ctl_endpoint *w, *r;
	struct apus_wire_shm said = place;

	(void)state;
	participant.graph = fixture_graph(&config);
	w = add(1, true);
	r = add(2, false);
	assert_int_equal(apus_ctl_domain_shm_why(&participant, NULL, w, r), APUS_SHM_NOT_OFFERED);
	first.shm = place;
	assert_int_equal(fixture_announce(participant.graph, &first, true, NULL), APUS_CTL_CHANGED);
	assert_int_equal(why(w, r, (struct apus_wire_shm){0}), APUS_SHM_NOT_OFFERED);
	assert_int_equal(why(w, r, place), APUS_SHM_POSSIBLE);
	said.directory = 9;
	assert_int_equal(why(w, r, said), APUS_SHM_DIRECTORY);
	said.user = 9;
	assert_int_equal(why(w, r, said), APUS_SHM_USER);
	said.version = 9;
	assert_int_equal(why(w, r, said), APUS_SHM_VERSION);
	said.host = 9;
	assert_int_equal(why(w, r, said), APUS_SHM_HOST);
	said = place;
	said.host = 0; /* its kernel does not tell */
	assert_int_equal(why(w, r, said), APUS_SHM_POSSIBLE);
	apus_ctl_graph_destroy(participant.graph);
}

static void test_words(void **state)
{
	(void)state;
	for (int i = 0; i < APUS_SHM_REASONS; i++) {
		assert_string_not_equal(apus_shm_reason_text(i), "unknown");
		for (int j = 0; j < i; j++)
			assert_string_not_equal(apus_shm_reason_text(i), apus_shm_reason_text(j));
	}
	assert_string_equal(apus_shm_reason_text(APUS_SHM_REASONS), "unknown");
	assert_string_equal(apus_shm_reason_text(-1), "unknown");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_announced),
		cmocka_unit_test(test_words),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
