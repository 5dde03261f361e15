/* SPDX-License-Identifier: Apache-2.0 */
/* The type that the other endpoints of a topic offer; see offer.h. */
#include "tools/apus/offer.h"

#include <stdio.h>
#include <string.h>

#include <apus/raw.h>
#include <apus/user_data.h>

#define LOOKUP_NS INT64_C(3000000000)

struct search {
	const char *topic;
	bool of_writer;
	struct offer offer;
};

/* A type that an endpoint announces wins over one that only has the name of a built-in type. */
static bool visit(const struct apus_endpoint_info *e, void *user)
{
	struct search *s = user;
	const bool has_own = e->complete_hash && !apus_type_builtin_of_hash(e->minimal_hash);
	const bool offers = has_own || apus_type_builtin(e->type_name);

	if (e->is_writer != s->of_writer || e->local || strcmp(e->topic, s->topic) != 0)
		return true;
	if (apus_endpoint_data_is_guess(apus_endpoint_info_data(e))) {
		s->offer.has_guess = true;
		return true;
	}
	s->offer.has_other |= !offers;
	if (s->offer.is_found && !has_own)
		return true;
	s->offer.endpoint = e->guid;
	s->offer.is_found = offers;
	s->offer.has_own = has_own;
	snprintf(s->offer.type_name, sizeof(s->offer.type_name), "%s", e->type_name);
	return !has_own;
}

struct offer offer_find(struct apus_participant *participant, const char *topic, bool of_writer)
{
	struct search search = {topic, of_writer};

	apus_visit_endpoints(participant, visit, &search);
	return search.offer;
}

int offer_fetch(struct apus_participant *participant, const struct offer *offer,
		const struct apus_type **type_out)
{
	if (offer->has_own)
		return apus_type_lookup(participant, &offer->endpoint, LOOKUP_NS, type_out);
	*type_out = apus_type_builtin(offer->type_name);
	return 0;
}
