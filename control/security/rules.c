/* SPDX-License-Identifier: Apache-2.0 */
/* Governance and permissions; see rules.h. */
#include "control/security/rules.h"

#include "control/security/subject.h"

#include <fnmatch.h>
#include <strings.h>

#define DIGITS    "0123456789"
#define WILDCARDS "*?[\\"

/* ---- values ---- */

struct element *document_parse(struct span text, char *why)
{
	struct xml_error error;
	struct element *document = xml_parse(text.at, text.bytes, NULL, &error);

	if (!document)
		explain(why, "XML line %lu: %s", error.line, error.cause);
	return document;
}

static bool is_named(const struct element *e, const char *name)
{
	return strcmp(e->name, name) == 0;
}

static bool has_word(const char *words, const char *word)
{
	const size_t bytes = strlen(word);

	for (const char *at = words; bytes && (at = strstr(at, word)); at++)
		if ((at == words || at[-1] == ' ') && (at[bytes] == ' ' || !at[bytes]))
			return true;
	return false;
}

static bool is_expected(const struct element *e)
{
	static const struct {
		const char *parents, *children;
	} schema[] = {
		{"grant", "subject_name validity allow_rule deny_rule default"},
		{"allow_rule deny_rule", "domains publish subscribe relay"},
		{"publish subscribe", "topics partitions data_tags"},
		{"topics", "topic"},
		{"partitions", "partition"},
		{"domains", "id id_range"},
		{"id_range", "min max"},
		{"domain_access_rules", "domain_rule"},
		{"topic_access_rules", "topic_rule"},
	};

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(schema); i++)
		if (has_word(schema[i].parents, e->parent->name))
			return has_word(schema[i].children, e->name);
	return true;
}

/* A misspelt rule must not be skipped, because a later rule may allow more. */
static bool check_elements(const struct element *document, char *why)
{
	for (const struct element *e = document->allocated; e; e = e->allocated) {
		const char *text = xml_text(e);

		if (!is_expected(e))
			return FAIL(why, "line %lu: <%s> cannot contain <%s>", e->line,
				    e->parent->name, e->name);
		if (has_word("id min max", e->name) && (!*text || text[strspn(text, DIGITS)]))
			return FAIL(why, "line %lu: \"%s\" is no domain id", e->line, text);
		if (has_word("allow_rule deny_rule domain_rule", e->name) &&
		    !xml_child(e, "domains"))
			return FAIL(why, "line %lu: <%s> lacks <domains>", e->line, e->name);
	}
	return true;
}

static bool has_domain(const struct element *rule, uint32_t domain)
{
	for (const struct element *e = xml_child(rule, "domains")->first; e; e = e->next) {
		const struct element *min = is_named(e, "id") ? e : xml_child(e, "min");
		const struct element *max = is_named(e, "id") ? e : xml_child(e, "max");

		if (domain >= strtoull(xml_text(min), NULL, 10) &&
		    (!max || domain <= strtoull(xml_text(max), NULL, 10)))
			return true;
	}
	return false;
}

static bool read_flag(const struct element *rule, const char *name, bool *out, char *why)
{
	const char *text = xml_text(xml_child(rule, name));

	*out = strcasecmp(text, "true") == 0 || strcmp(text, "1") == 0;
	return *out || strcasecmp(text, "false") == 0 || strcmp(text, "0") == 0 ||
	       FAIL(why, "the rule in line %lu needs <%s> with true or false", rule->line, name);
}

const char *protection_name(unsigned int kind)
{
	static const char *const names[] = {"SIGN", "ENCRYPT", "SIGN_WITH_ORIGIN_AUTHENTICATION",
					    "ENCRYPT_WITH_ORIGIN_AUTHENTICATION"};

	return kind & PROTECTED ? names[kind >> 1 & 3] : "NONE";
}

static bool read_kind(const struct element *rule, const char *name, uint8_t *out, char *why)
{
	const char *text = xml_text(xml_child(rule, name));
	const uint8_t end = strcmp(name, "data_protection_kind") == 0 ? ORIGIN : 2 * ORIGIN;

	for (*out = 0; *out < end; ++*out)
		if (strcmp(text, protection_name(*out)) == 0)
			return true;
	return FAIL(why, "the rule in line %lu: \"%s\" is no value for <%s>", rule->line, text,
		    name);
}

/* A date without a zone is in UTC. */
static bool read_date(const struct element *grant, const char *name, time_t *out, char *why)
{
	const char *text = xml_text(xml_child(xml_child(grant, "validity"), name));
	struct tm date = {0}, zone = {0};
	const char *rest = strptime(text, "%Y-%m-%dT%H:%M:%S", &date);

	if (rest && *rest == '.')
		rest += 1 + strspn(rest + 1, DIGITS);
	if (rest && *rest)
		rest = strptime(rest, "%z", &zone);
	*out = timegm(&date) - zone.tm_gmtoff;
	return (rest && !*rest) ||
	       FAIL(why, "the grant in line %lu needs <%s> with a date such as 2030-01-31T12:00:00",
		    grant->line, name);
}

/* ---- governance ---- */

static bool read_topic_rule(const struct element *e, struct topic_rule *r, char *why)
{
	return (xml_child(e, "topic_expression") ||
		FAIL(why, "the rule in line %lu lacks <topic_expression>", e->line)) &&
	       read_flag(e, "enable_discovery_protection", &r->discovery, why) &&
	       read_flag(e, "enable_liveliness_protection", &r->liveliness, why) &&
	       read_flag(e, "enable_read_access_control", &r->read_control, why) &&
	       read_flag(e, "enable_write_access_control", &r->write_control, why) &&
	       read_kind(e, "metadata_protection_kind", &r->metadata, why) &&
	       read_kind(e, "data_protection_kind", &r->data, why);
}

bool governance_read(const struct element *document, uint32_t domain, struct governance *out,
		     char *why)
{
	const struct element *e = xml_child(
		xml_child(xml_child(document, "dds"), "domain_access_rules"), "domain_rule");
	struct topic_rule rule;
	bool is_open;

	if (!check_elements(document, why))
		return false;
	while (e && !has_domain(e, domain))
		e = xml_next(e);
	if (!e)
		return FAIL(why, "no <domain_rule> covers domain %u", domain);
	*out = (struct governance){
		.topics = xml_child(xml_child(e, "topic_access_rules"), "topic_rule")};
	if (!read_flag(e, "allow_unauthenticated_participants", &is_open, why) ||
	    !read_flag(e, "enable_join_access_control", &out->join_control, why) ||
	    !read_kind(e, "discovery_protection_kind", &out->discovery, why) ||
	    !read_kind(e, "liveliness_protection_kind", &out->liveliness, why) ||
	    !read_kind(e, "rtps_protection_kind", &out->rtps, why))
		return false;
	if (is_open)
		return FAIL(
			why,
			"Apus does not support <allow_unauthenticated_participants>; set it to false in the rule in line %lu",
			e->line);
	for (e = out->topics; e; e = xml_next(e)) {
		if (!read_topic_rule(e, &rule, why))
			return false;
		out->has_liveliness[rule.liveliness] = true;
		out->any_metadata |= rule.metadata;
		out->any_data |= rule.data;
	}
	return true;
}

bool governance_topic(const struct governance *g, const char *topic, struct topic_rule *out,
		      char *why)
{
	for (const struct element *e = g->topics; e; e = xml_next(e))
		if (fnmatch(xml_text(xml_child(e, "topic_expression")), topic, 0) == 0)
			return read_topic_rule(e, out, why);
	return FAIL(why, "governance.p7s has no <topic_rule> for \"%s\"", topic);
}

/* ---- permissions ---- */

const struct element *grant_find(const struct element *document, const char *subject, time_t now,
				 time_t *end_out, char *why)
{
	const struct element *e =
		xml_child(xml_child(xml_child(document, "dds"), "permissions"), "grant");
	time_t start;

	if (!check_elements(document, why))
		return NULL;
	explain(why, "no grant has the subject %s", subject);
	for (; e; e = xml_next(e)) {
		if (!subject_equal(xml_text(xml_child(e, "subject_name")), subject))
			continue;
		if (!read_date(e, "not_before", &start, why) ||
		    !read_date(e, "not_after", end_out, why))
			return NULL;
		if (now >= start && now < *end_out)
			return e;
		explain(why, "the grant for %s %s %s", subject, now < start ? TOO_EARLY : TOO_LATE,
			date_text(now < start ? start : *end_out).text);
	}
	return NULL;
}

/* An endpoint's partition can itself be a pattern. An allow rule must then cover all that it can
 * match, and a deny rule applies unless their literal beginnings differ. */
static bool covers_partition(const char *expression, const char *name, bool denies)
{
	const size_t ours = strcspn(expression, WILDCARDS), theirs = strcspn(name, WILDCARDS);

	if (!name[theirs])
		return fnmatch(expression, name, 0) == 0;
	if (denies)
		return strncmp(expression, name, ours < theirs ? ours : theirs) == 0;
	return strcmp(expression, name) == 0 ||
	       (strcmp(expression + ours, "*") == 0 && strncmp(expression, name, ours) == 0);
}

static bool has_all_partitions(const struct element *list)
{
	for (const struct element *p = xml_child(list, "partition"); p; p = p->next)
		if (strcmp(xml_text(p), "*") == 0)
			return true;
	return !list;
}

/* An allow rule needs all partitions of the endpoint, and a deny rule needs one. */
static bool covers_partitions(const struct element *list, const struct apus_sec_endpoint *e,
			      bool denies)
{
	if (e->in_any_partition)
		return !denies || has_all_partitions(list);
	for (uint32_t i = 0; i == 0 || i < e->partition_count; i++) {
		const char *name = e->partition_count ? e->partitions[i] : "";
		bool is_covered = !list && (denies || !*name);

		for (const struct element *p = xml_child(list, "partition"); p; p = p->next)
			is_covered |= covers_partition(xml_text(p), name, denies);
		if (is_covered == denies)
			return denies;
	}
	return !denies;
}

static bool rule_applies(const struct element *rule, const struct apus_sec_endpoint *e, bool denies)
{
	if (denies && rule->first == rule->last)
		return true; /* it names only domains */
	if (!e)
		return !denies;
	for (const struct element *c = xml_child(rule, e->is_writer ? "publish" : "subscribe"); c;
	     c = xml_next(c)) {
		const struct element *t = xml_child(xml_child(c, "topics"), "topic");
		bool has_topic = denies && !t;

		for (; t && !has_topic; t = t->next)
			has_topic = fnmatch(xml_text(t), e->topic, 0) == 0;
		if (has_topic && covers_partitions(xml_child(c, "partitions"), e, denies))
			return true;
	}
	return false;
}

bool grant_allows(const struct element *grant, uint32_t domain, const struct apus_sec_endpoint *e,
		  char *why)
{
	const char *subject = xml_text(xml_child(grant, "subject_name"));
	const struct element *rule = grant->first;

	while (rule && !(has_word("allow_rule deny_rule", rule->name) && has_domain(rule, domain) &&
			 rule_applies(rule, e, is_named(rule, "deny_rule"))))
		rule = rule->next;
	if (rule ? is_named(rule, "allow_rule")
		 : strcmp(xml_text(xml_child(grant, "default")), "ALLOW") == 0)
		return true;
	if (rule)
		explain(why, "the <deny_rule> in line %lu of its permissions applies", rule->line);
	else
		explain(why, "no <allow_rule> of its permissions applies");
	if (!e)
		return FAIL(why, "%s may not join domain %u: %s", subject, domain, why);
	return FAIL(why, "%s may not %s \"%s\"%s in domain %u: %s", subject,
		    e->is_writer ? "publish" : "subscribe to", e->topic,
		    e->partition_count ? " in these partitions" : "", domain, why);
}
