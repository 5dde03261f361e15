/* SPDX-License-Identifier: Apache-2.0 */
/* Which changes of a recording a command takes; see selection.h. */
#include "tools/replay/selection.h"

#include "toolkit/common/endpoint.h"
#include "toolkit/common/display.h"
#include "toolkit/common/terminal.h"
#include "toolkit/common/topics.h"
#include "toolkit/common/words.h"

static int select_topics(const struct selection *s, struct recording *r)
{
	struct topics topics;
	int rc = topics_init(&topics, s->topics.items, s->topics.count, &s->excluded);

	for (struct track *t = r->tracks; t; t = t->next)
		t->is_selected = topics_select(&topics, t->name, t->publication.topic);
	if (!topics_check(&topics, "", "no such topic is recorded (`apus info` lists them)"))
		rc = EXIT_USAGE;
	topics_fini(&topics);
	return rc;
}

static int check_filter(const struct selection *s, const struct track *t)
{
	struct apus_filter_error error = {0};

	if (!t->type)
		return complain("cannot filter topic %s: its type %s is not known; pass %s, "
				"or choose other topics with --topic",
				shown(t->name),
				shown(t->is_ros ? t->schema_name : t->publication.type_name),
				t->is_ros ? "--msg-path DIR" : "--idl FILE");
	if (apus_filter_check(t->type, s->filter, s->parameters.items, s->parameters.count,
			      &error) == 0)
		return EXIT_DONE;
	complain("the filter does not fit a type of topic %s", shown(t->name));
	return endpoint_complain_filter(s->filter, &error);
}

int selection_apply(const struct selection *s, struct recording *r)
{
	int rc = check_filter_syntax(s->filter, &s->parameters);

	if (s->end_ns < s->start_ns)
		return complain("--end lies before --start");
	if (rc == EXIT_DONE)
		rc = select_topics(s, r);
	for (const struct track *t = r->tracks; t && s->filter && rc == EXIT_DONE; t = t->next)
		if (t->is_selected)
			rc = check_filter(s, t);
	return rc;
}

bool selection_open_filter(const struct selection *s, const struct track *t,
			   struct apus_filter **filter_out)
{
	*filter_out = NULL;
	return !s->filter || apus_filter_open(t->type, s->filter, s->parameters.items,
					      s->parameters.count, filter_out, NULL) == 0;
}

bool selection_passes(const struct apus_filter *filter, const struct apus_raw_sample *s)
{
	static bool has_warned;
	int verdict;

	if (!filter || !s->payload || s->key_only)
		return true;
	verdict = apus_filter_match(filter, s->payload, s->payload_bytes);
	if (verdict < 0 && !has_warned) {
		has_warned = true;
		complain("warning: samples that do not fit their type are left out, since --filter "
			 "cannot read them; `apus info --samples` shows them");
	}
	return verdict == 1;
}
