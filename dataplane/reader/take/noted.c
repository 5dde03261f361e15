/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the instances of the samples that takes have handed over already; see core/noted.h. */
#include "dataplane/reader/take/take.h"

static struct apus_dp_instances *instances_of(const struct apus_dp_noted_key *n)
{
	return &n->state->reader->inbox.history.instances;
}

/* Leaves the instance as storing and taking the sample would have. */
static void apply(const struct apus_dp_noted_key *n)
{
	struct apus_dp_reader *r = n->state->reader;
	struct apus_dp_instances *t = instances_of(n);
	const struct apus_dp_peer *peer = &r->inbox.peers.peers[n->state->slot];
	const uint32_t bytes =
		n->key.bytes < APUS_SHORT_KEY_BYTES ? n->key.bytes : APUS_SHORT_KEY_BYTES;
	uint8_t key[APUS_SHORT_KEY_BYTES] = {0};
	const uint32_t idx = apus_dp_keytable_search(
		&t->keys, (struct apus_dp_key){n->key.words, key, bytes, n->key.hash});
	struct apus_dp_instance *i;

	if (APUS_LIKELY(idx != APUS_DP_NO_KEY)) {
		i = &t->items[idx];
	} else {
		apus_key_of_words(n->key.words, key);
		i = apus_dp_instances_insert(t, key, bytes);
	}
	r->noted_count = 0;
	if (APUS_UNLIKELY(i->view_new || i->state != APUS_STATE_ALIVE ||
			  !(i->writers & peer->bit))) {
		apus_dp_history_activate(&r->inbox.history, i, n->state->slot);
		i->view_new = false;
	}
	if (peer->steps & APUS_DP_STEP_DEADLINE)
		apus_dp_deadlines_activity(&t->deadlines, apus_dp_instance_idx(i), n->at);
}

APUS_NOINLINE void apus_dp_noted_apply(struct apus_dp_noted *noted)
{
	const struct apus_dp_noted_key *const end = noted->keys + noted->count;

	for (const struct apus_dp_noted_key *n = noted->keys; n < end; n++)
		(void)apus_dp_keytable_prefetch_line(&instances_of(n)->keys, n->key.hash);
	for (const struct apus_dp_noted_key *n = noted->keys; n < end; n++)
		apply(n);
	noted->count = 0;
}
