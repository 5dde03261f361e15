/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: a target hands out its watches in order, whichever of them it has forgotten, pending or ready.
 * Method: random calls beside a model that gives each watch its place in both queues. */
#include "dataplane/core/watch.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#define WATCHES 24
#define STEPS   200000

static struct apus_dp_watch watches[WATCHES];
/* The places; 0: not in that queue. */
static uint32_t pending[WATCHES], ready[WATCHES], last_place;

/* Takes the oldest out of a queue. Returns WATCHES if the queue is empty. */
static int pop(uint32_t *places)
{
	int oldest = WATCHES;

	for (int i = 0; i < WATCHES; i++)
		if (places[i] && (oldest == WATCHES || places[i] < places[oldest]))
			oldest = i;
	if (oldest < WATCHES)
		places[oldest] = 0;
	return oldest;
}

static void push(uint32_t *places, int i)
{
	if (!places[i])
		places[i] = ++last_place;
}

static void forgetting_keeps_the_order_of_the_others(void **)
{
	struct apus_dp_target target;
	unsigned seed = 1;

	apus_dp_target_init(&target, -1);
	for (int step = 0; step < STEPS; step++) {
		const int what = rand_r(&seed) % 32;
		int i = rand_r(&seed) % WATCHES;

		watches[i].target = &target;
		if (what < 16) {
			apus_dp_watch_fire(&watches[i]);
			push(pending, i);
		} else if (what < 26) {
			apus_dp_target_forget(&target, &watches[i]);
			pending[i] = ready[i] = 0;
		} else if (what < 27) {
			apus_dp_target_collect(&target);
			while ((i = pop(pending)) < WATCHES)
				push(ready, i);
		} else {
			i = pop(ready);
			assert_ptr_equal(apus_dp_target_next(&target),
					 i < WATCHES ? &watches[i] : NULL);
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(forgetting_keeps_the_order_of_the_others)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
