/* SPDX-License-Identifier: Apache-2.0 */
/* What Connext's files leave unsaid: the main policies of its built-in profiles, and the defaults of its releases. */
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "tools/qos/policies.h"

/* The first row that fits applies. */
static const struct builtin {
	const char *pattern, *reliability, *history, *durability, *depth, *autodispose;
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
	{"Baseline.@([45].*|6.0*)", .autodispose = "on"},
	{"Baseline.[7-9]*", .autodispose = "off"},
	{"@(Baseline*|Generic.Common)"},
};

static void set(struct policies *p, enum field field, const char *value)
{
	if (value)
		p->of[field] = value;
}

bool connext_apply(struct policies *p, const char *name, bool is_writer, bool *is_whole_out)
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
		set(p, AUTODISPOSE, is_writer ? b->autodispose : NULL);
		*is_whole_out = !b->reliability || fnmatch("QosPolicy.*", name, 0) == 0;
		return true;
	}
	return false;
}

/* ---- releases ---- */

/* The first number of the form 7.3 in a text; 0 if there is none. */
static int version_in(const char *text)
{
	for (char *end; *(text += strcspn(text, "0123456789")); text = end) {
		const unsigned long major = strtoul(text, &end, 10);

		if (major >= 4 && major < 100 && fnmatch(".[0-9]*", end, 0) == 0)
			return 100 * (int)major + end[1] - '0';
	}
	return 0;
}

/* Only Connext's <dds> has a version. Its schemas lie in a folder such as schema/7.3.0 or rti_connext_dds-7.3.0. */
static int version_shown_by(const struct element *n)
{
	const char *stated = node_is(n, "dds") ? xml_attribute(n, "version") : NULL;
	const char *base = xml_attribute(n, "base_name");

	if (stated && version_in(stated))
		return version_in(stated);
	for (const char *const *a = n->attributes; *a; a += 2)
		if (strstr(a[0], "chemaLocation") && strstr(a[1], "rti_"))
			return version_in(a[1]);
	return fnmatch("BuiltinQos*", base ? base : xml_text(n), 0) == 0 ? 0 : -1;
}

/* One installation reads all files, so the newest release counts. */
static void find_version(struct element *parent, int *version, struct element **place)
{
	EACH_CHILD (n, parent) {
		if (version_shown_by(n) > *version) {
			*version = version_shown_by(n);
			*place = n;
		}
		find_version(n, version, place);
	}
}

int connext_version(struct element *root, struct element **place_out)
{
	int version = -1;

	find_version(root, &version, place_out);
	return version;
}

void connext_defaults(struct policies *writer, int version)
{
	if (version >= 700)
		writer->of[AUTODISPOSE] = "off";
}

/* The sources are the pages on WRITER_DATA_LIFECYCLE in the manuals of 6.0.1 and 7.0.0. */
const char *connext_advice(int version)
{
	if (version >= 700)
		return "the profiles have autodispose = off, the default since Connext 7; Apus has it on for a writer "
		       "without a profile";
	if (version > 0 && version <= 600)
		return "this release of Connext disposes the instances of a deleted writer; for that, set "
		       "dispose_on_delete = on";
	if (version >= 0)
		return "autodispose stays on, but Connext 7 has it off by default; for that, give <dds> the "
		       "attribute version=\"7.0.0\"";
	return NULL;
}
