/* SPDX-License-Identifier: Apache-2.0 */
/* The durable state at the start of a replay; see preroll.h. */
#include "tools/replay/preroll.h"

#include "toolkit/common/display.h"
#include "toolkit/common/terminal.h"

#define BYTES_MAX ((size_t)1 << 30)

int preroll_add(struct last_values *preroll, struct player *player, const struct apus_raw_sample *s,
		int64_t age_ns)
{
	const struct apus_qos *qos = &player->qos;
	const struct track *t = player->track;
	/* Each kind has its own history, so that an unregister does not replace the value. */
	struct last_key key = {{(uintptr_t)t, s->kind}};

	if (qos->durability == APUS_VOLATILE ||
	    (s->kind == APUS_ALIVE && age_ns >= player->lifespan_ns))
		return EXIT_DONE;
	(void)last_key_find(&key, t->publication.keyed, t->type, s);
	player->preroll.user = player;
	if (preroll->bytes < BYTES_MAX &&
	    last_values_add(preroll, &key, &player->preroll, s,
			    qos->history == APUS_KEEP_LAST ? qos->depth : UINT64_MAX))
		return EXIT_DONE;
	return complain_failed(
		"the durable samples before --start exceed 1 GiB or the free memory at topic %s; use --exclude, or --qos history=keep_last:N",
		shown(t->name));
}
