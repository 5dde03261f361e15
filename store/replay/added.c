/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The keys that readers add to their watch lists; see client.h. A reader announces them as an expression,
 * and goes on announcing them until the store has acknowledged that.
 */
#include "store/replay/client.h"

#include <stdio.h>
#include <stdlib.h>

#include <apus/filter.h>
#include <apus/log.h>

#include "toolkit/common/display.h"
#include "toolkit/common/terminal.h"

/* What one reader can make the store keep: the text of its changes, and a share for each. */
#define KEPT_BYTES  ((size_t)8 << 20)
#define SHARE_BYTES 2048

struct added {
	struct added *next;
	struct apus_filter *filter; /* for the present version; NULL: none */
	char expression[];
};

void added_note(struct client *c, const struct apus_endpoint_info *reader)
{
	uint64_t additions;
	const char *expression = apus_endpoint_info_added_keys(reader, &additions);
	const size_t bytes = strlen(expression) + 1;
	struct added *a;

	if (additions <= c->additions || c->resumes)
		return;
	c->additions = additions;
	a = c->added_bytes + SHARE_BYTES + bytes <= KEPT_BYTES ? calloc(1, sizeof(*a) + bytes)
							       : NULL;
	if (!a) {
		complain(
			"warning: a reader of %s gets no stored values for added keys: it adds keys faster than it takes values",
			shown(c->publication.topic));
		return;
	}
	memcpy(a->expression, expression, bytes);
	a->next = c->added;
	c->added = a;
	c->added_bytes += SHARE_BYTES + bytes;
}

bool added_take(struct client *c)
{
	if (c->keys)
		return true;
	tap_lock(c->store->tap);
	c->keys = c->added;
	c->served = c->keys ? -1 : c->served;
	c->added = NULL;
	c->added_bytes = 0;
	tap_unlock(c->store->tap);
	return c->keys;
}

const char *added_compile(struct client *c, char why[ADDED_WHY_BYTES])
{
	const struct apus_type *type = c->version->type;
	const char *fault = NULL;

	if (!type)
		type = catalog_from_files(c->store->catalog, c->version->publication.type_name);
	if (!type)
		type = apus_type_builtin(c->version->publication.type_name);
	for (struct added *a = c->keys; a; a = a->next) {
		struct apus_filter_error error;
		int rc;

		apus_filter_close(a->filter);
		a->filter = NULL;
		if (!type)
			continue;
		rc = apus_filter_open_with(c->store->config, type, a->expression, NULL, 0,
					   &a->filter, &error);
		if (rc == 0)
			continue;
		snprintf(why, ADDED_WHY_BYTES,
			 "the store cannot select the keys that it has added: %s",
			 rc == APUS_EFILTER ? error.reason : apus_last_error(rc));
		fault = why;
	}
	return type ? fault : "its watch list needs the type of the samples; give the store --idl";
}

bool added_selects(const struct added *keys, const struct apus_raw_sample *sample)
{
	for (const struct added *a = keys; a; a = a->next)
		if (a->filter &&
		    apus_filter_match(a->filter, sample->payload, sample->payload_bytes) == 1)
			return true;
	return false;
}

void added_free(struct added **keys)
{
	for (struct added *a; (a = *keys);) {
		*keys = a->next;
		apus_filter_close(a->filter);
		free(a);
	}
}
