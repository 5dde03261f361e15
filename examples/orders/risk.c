/* SPDX-License-Identifier: Apache-2.0 */
/* The risk check. It keeps no state, so a gateway may ask twice about one order. */
#include "system.h"

#define QUANTITY_MAX 900

int main(void)
{
	const struct apus_reader_options orders = {.size = sizeof(orders), .type = &NewOrder_type};
	const struct apus_writer_options verdicts = {.size = sizeof(verdicts),
						     .type = &RiskVerdict_type};
	struct apus_replier *replier = NULL;

	must(apus_replier_new(join(), "Risk", &orders, &verdicts, &replier));
	for (;;) {
		struct apus_request_id id;
		struct NewOrder order;

		must(apus_replier_receive(replier, &order, &id, APUS_INFINITE_NS));
		/* This fails if the gateway has gone. Its successor asks again. */
		(void)apus_replier_send(replier, &id,
					&(struct RiskVerdict){order.quantity <= QUANTITY_MAX}, 0);
	}
}
