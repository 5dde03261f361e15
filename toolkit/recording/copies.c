/* SPDX-License-Identifier: Apache-2.0 */
/* The changes that two files both hold; see copies.h. */
#include "toolkit/recording/copies.h"

#include <search.h>

static int compare_names(const void *a, const void *b)
{
	return strcmp(((const struct copies_writer *)a)->name,
		      ((const struct copies_writer *)b)->name);
}

static struct copies_writer *writer_of(struct copies *c, const char *name)
{
	const struct copies_writer wanted = {name};
	struct copies_writer **found = tfind(&wanted, &c->writers, compare_names), *added;

	if (found)
		return *found;
	added = malloc(sizeof(*added));
	if (added && tsearch(memcpy(added, &wanted, sizeof(wanted)), &c->writers, compare_names))
		return added;
	free(added);
	return NULL;
}

struct copies_share *copies_share_of(struct copies *c, const char *name,
				     struct recording_part *part, struct copies_share **list)
{
	struct copies_writer *w = writer_of(c, name);
	struct copies_share *s = *list;

	while (s && s->writer != w)
		s = s->next_of_part;
	if (s || !w || !(s = malloc(sizeof(*s))))
		return s;
	*s = (struct copies_share){w->shares, *list, w, part, .had.limit = UINT32_MAX / 2};
	c->is_possible |= s->next != NULL;
	return w->shares = *list = s;
}

static bool has_had(const struct copies_share *s, int64_t seq, int64_t source_ns, int64_t slack_ns)
{
	return s->first_ns - source_ns <= slack_ns && source_ns - s->last_ns <= slack_ns &&
	       apus_ranges_has(&s->had, seq);
}

static bool is_copy(const struct copies_share *own, int64_t seq, int64_t source_ns,
		    int64_t slack_ns)
{
	struct copies_writer *w = own->writer;

	if (seq > w->highest_seq)
		return false;
	if (w->likely && w->likely != own && has_had(w->likely, seq, source_ns, slack_ns))
		return true;
	for (w->likely = w->shares; w->likely; w->likely = w->likely->next)
		if (w->likely != own && has_had(w->likely, seq, source_ns, slack_ns))
			return true;
	return false;
}

bool copies_note(struct copies_share *s, int64_t seq, int64_t source_ns, bool is_exact)
{
	struct copies_writer *w = s->writer;
	bool result;

	if (!w->shares->next)
		return false;
	result = is_copy(s, seq, source_ns, is_exact ? 0 : COPIES_SKEW_NS);
	if (s->had.count == 0 || source_ns < s->first_ns)
		s->first_ns = source_ns;
	if (s->had.count == 0 || source_ns > s->last_ns)
		s->last_ns = source_ns;
	apus_ranges_add(&s->had, seq, seq);
	if (seq > w->highest_seq)
		w->highest_seq = seq;
	return result;
}

static void clear_writer(const void *node, VISIT, int)
{
	struct copies_writer *w = *(struct copies_writer *const *)node;

	w->highest_seq = 0;
	for (struct copies_share *s = w->shares; s; s = s->next)
		apus_ranges_fini(&s->had);
}

void copies_clear(struct copies *c)
{
	twalk(c->writers, clear_writer);
}

static void free_writer(void *writer)
{
	for (struct copies_share *s = ((struct copies_writer *)writer)->shares, *next; s;
	     s = next) {
		next = s->next;
		apus_ranges_fini(&s->had);
		free(s);
	}
	free(writer);
}

void copies_fini(struct copies *c)
{
	tdestroy(c->writers, free_writer);
}
