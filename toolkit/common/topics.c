/* SPDX-License-Identifier: Apache-2.0 */
/* Selects topics by patterns; see topics.h. */
#include "toolkit/common/topics.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "toolkit/common/display.h"
#include "toolkit/common/ros.h"
#include "toolkit/common/terminal.h"

int topics_init(struct topics *t, const char *const *included, size_t included_count,
		const struct option_list *excluded)
{
	const size_t count = included_count + (excluded ? excluded->count : 0);

	*t = (struct topics){calloc(count + 1, sizeof(*t->patterns))};
	if (!t->patterns)
		return complain_failed("no memory");
	for (; t->count < included_count; t->count++)
		t->patterns[t->count] = (struct topic_pattern){included[t->count]};
	for (uint32_t i = 0; excluded && i < excluded->count; i++)
		t->patterns[t->count++] = (struct topic_pattern){excluded->items[i], true};
	return EXIT_DONE;
}

void topics_fini(struct topics *t)
{
	free(t->patterns);
}

static bool fits(const char *pattern, const char *name)
{
	return strcmp(pattern, name) == 0 || fnmatch(pattern, name, 0) == 0;
}

bool topics_select(struct topics *t, const char *name, const char *dds_topic)
{
	const char *ros_name = ros_topic_of(dds_topic);
	bool is_included = t->count == 0 || t->patterns[0].excludes, is_excluded = false;

	for (size_t i = 0; i < t->count; i++) {
		struct topic_pattern *p = &t->patterns[i];

		if (fits(p->text, name) || (ros_name && *p->text == '/' && fits(p->text, ros_name)))
			p->has_fitted = *(p->excludes ? &is_excluded : &is_included) = true;
		else if (ros_name && fits(p->text, ros_name + 1))
			p->lacks_slash = true;
	}
	return is_included && !is_excluded;
}

static const char *hint_for(const struct topic_pattern *p)
{
	if (p->lacks_slash)
		return "; a ROS name starts with a slash";
	if (strpbrk(p->text, " ,|^$+(") || strstr(p->text, ".*"))
		return "; give each name by itself, or a shell pattern such as '/cmd*'";
	return "";
}

bool topics_check(const struct topics *t, const char *prefix, const char *problem)
{
	bool is_good = true;

	for (size_t i = 0; i < t->count; i++) {
		const struct topic_pattern *p = &t->patterns[i];

		if (!p->has_fitted)
			complain("%s%s'%s': %s%s", prefix, p->excludes ? "--exclude " : "",
				 shown(p->text), problem, hint_for(p));
		is_good &= p->has_fitted;
	}
	return is_good;
}
