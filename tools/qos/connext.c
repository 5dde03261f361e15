/* SPDX-License-Identifier: Apache-2.0 */
/* The kinds of reliability, history and durability in Connext's built-in profiles and snippets. */
#include <fnmatch.h>
#include <string.h>

#include "tools/qos/policies.h"

/* The first row that fits applies. */
static const struct builtin {
	const char *pattern, *reliability, *history, *durability, *depth;
} builtins[] = {
	{"Generic.StrictReliable*", "reliable", "keep_all"},
	{"Generic.KeepLastReliable.TransientLocal", "reliable", "keep_last", "transient_local"},
	{"Generic.KeepLastReliable.Transient", "reliable", "keep_last", "transient"},
	{"Generic.KeepLastReliable.Persistent", "reliable", "keep_last", "persistent"},
	{"Generic.KeepLastReliable*", "reliable", "keep_last"},
	{"Generic.BestEffort", "best_effort"},
	{"Generic.AutoTuning", "reliable", "keep_all"},
	{"Pattern.@(PeriodicData|Streaming)", "best_effort"},
	{"Pattern.ReliableStreaming", "reliable", "keep_last"},
	{"Pattern.@(Event|AlarmEvent|RPC)", "reliable", "keep_all"},
	{"Pattern.@(Status|AlarmStatus|LastValueCache)", "reliable", "keep_last",
	 "transient_local"},
	{"QosPolicy.Reliability.Reliable", "reliable"},
	{"QosPolicy.Reliability.BestEffort", "best_effort"},
	{"QosPolicy.History.KeepAll", NULL, "keep_all"},
	{"QosPolicy.History.KeepLast_1", NULL, "keep_last", NULL, "1"},
	{"QosPolicy.Durability.TransientLocal", .durability = "transient_local"},
	{"QosPolicy.Durability.Transient", .durability = "transient"},
	{"QosPolicy.Durability.Persistent", .durability = "persistent"},
	{"@(Baseline*|Generic.Common)"},
};

static void set(struct policies *p, enum field field, const char *value)
{
	if (value)
		p->of[field] = value;
}

bool connext_apply(struct policies *p, const char *name, bool *is_whole_out)
{
	if (fnmatch("BuiltinQos@(Lib|LibExp|SnippetLib)::*", name, FNM_EXTMATCH) != 0)
		return false;
	name = strstr(name, "::") + 2;
	for (size_t i = 0; i < sizeof(builtins) / sizeof(builtins[0]); i++) {
		const struct builtin *b = &builtins[i];

		if (fnmatch(b->pattern, name, FNM_EXTMATCH) != 0)
			continue;
		set(p, RELIABILITY, b->reliability);
		set(p, HISTORY, b->history);
		set(p, DURABILITY, b->durability);
		set(p, DEPTH, b->depth);
		*is_whole_out = !b->reliability || fnmatch("QosPolicy.*", name, 0) == 0;
		return true;
	}
	return false;
}
