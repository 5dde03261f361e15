/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `apus ls`: what is in a domain, why endpoints of one topic do not match, and where data goes if they do.
 *
 * The JSON form is one object a line; "kind" tells which: participant, topic, writer, reader, mismatch,
 * route, type.
 * Lines of a topic's endpoints follow its own.
 */
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <apus/raw.h>

#include "tools/apus/commands.h"
#include "toolkit/common/guid.h"
#include "tools/apus/host_routes.h"
#include "toolkit/json/emit.h"
#include "tools/apus/listing.h"
#include "tools/apus/offer.h"
#include "toolkit/common/display.h"
#include "toolkit/common/qos_words.h"
#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"
#include "toolkit/common/text.h"
#include "tools/ros/ros.h"

/* How long others may take to tell a type, and the longest text of one. */
#define LOOKUP_NS INT64_C(2000000000)
#define IDL_BYTES ((size_t)4 << 20)
#define QOS_BYTES (QOS_PARTITIONS_MAX * 256 + 1024)

struct values {
	struct session_options session;
	int64_t wait_ns;
	const char *idl_topic;
	bool json, types, routes;
};

static const struct option options[] = {
	SESSION_OPTIONS(struct values),
	{"ros", NULL, "show the nodes, topics and services of ROS 2", OPTION_FLAG, 0,
	 offsetof(struct values, session.ros), 0, 0},
	{"wait", "S", "listen for S seconds first (default 1)", OPTION_SECONDS, 0,
	 offsetof(struct values, wait_ns), 0, 0},
	{"types", NULL, "fetch the type of each topic, and print it as IDL", OPTION_FLAG, 0,
	 offsetof(struct values, types), 0, 0},
	{"idl-of", "TOPIC", "print only this topic's type, as an IDL file", OPTION_TEXT, 0,
	 offsetof(struct values, idl_topic), 0, 0},
	{"routes", NULL, "show where the data of each match goes, and why", OPTION_FLAG, 0,
	 offsetof(struct values, routes), 0, 0},
	{"json", NULL, "one JSON object a line", OPTION_FLAG, 0, offsetof(struct values, json), 0,
	 0},
};

static struct host_routes host_routes;

static const char *shm_text(const struct apus_endpoint_info *writer,
			    const struct apus_endpoint_info *reader, const struct apus_route *route)
{
	return host_routes_text(&host_routes, &writer->guid, &reader->guid, route->shm_reason);
}

/* ---- JSON --------------------------------------------------------------------------------------- */

static void json_list(const char *name, const char *const *texts, uint32_t count)
{
	emit_array(name);
	for (uint32_t i = 0; i < count; i++)
		emit_text(NULL, texts[i]);
	emit_close();
}

static void json_guid(const char *name, const struct apus_guid *guid)
{
	char text[GUID_TEXT_BYTES];

	emit_text(name, guid_to_text(guid, text));
}

/* Both are indexed by enum apus_known. */
static const char *const known_words[] = {"directly", "server", "by_server"};
static const char *const known_texts[] = {"", "  (discovery server)", "  (by a server's word)"};

static void json_participant(const struct listed_participant *listed)
{
	const struct apus_participant_info *p = &listed->info;
	char lease[DURATION_TEXT_BYTES];

	emit_begin(stdout);
	emit_text("kind", "participant");
	json_guid("guid", &p->guid);
	emit_text("name", p->name);
	emit_text("vendor", p->vendor);
	if (listed->process_id || *listed->program)
		emit_text("program", listed->program);
	if (listed->process_id)
		emit_uint("pid", listed->process_id);
	if (*listed->host)
		emit_text("host", listed->host);
	emit_text("lease", duration_to_text(p->lease_ns, lease));
	emit_bool("local", p->local);
	emit_text("known", known_words[p->known]);
	json_list("locators", p->locators, p->locator_count);
	emit_end();
}

static void json_topic(const struct apus_endpoint_info *endpoints, size_t count)
{
	size_t writers = 0;

	for (size_t i = 0; i < count; i++)
		writers += endpoints[i].is_writer;
	emit_begin(stdout);
	emit_text("kind", "topic");
	emit_text("topic", endpoints->topic);
	emit_uint("writers", writers);
	emit_uint("readers", count - writers);
	emit_end();
}

static void json_word(const char *name, const char *value, void *user)
{
	(void)user;
	emit_text(name, value);
}

static void json_filter(const struct apus_endpoint_info *e)
{
	if (!e->filter_expression && !e->filter_class)
		return;
	emit_object("filter");
	emit_text("class", e->filter_class ? e->filter_class : "");
	emit_text("expression", e->filter_expression ? e->filter_expression : "");
	json_list("parameters", e->filter_parameters, e->filter_parameter_count);
	emit_close();
}

static void json_endpoint(const struct apus_endpoint_info *e)
{
	emit_begin(stdout);
	emit_text("kind", e->is_writer ? "writer" : "reader");
	json_guid("guid", &e->guid);
	emit_text("topic", e->topic);
	emit_text("type", e->type_name);
	emit_bool("local", e->local);
	emit_object("qos");
	apus_qos_visit_words(e->qos, e->is_writer, json_word, NULL);
	json_list("partition", e->qos->partitions, e->qos->partition_count);
	emit_close();
	json_filter(e);
	json_list("locators", e->locators, e->locator_count);
	emit_end();
}

static void json_mismatch(const struct apus_endpoint_info *writer,
			  const struct apus_endpoint_info *reader, const char *policy,
			  const char *why)
{
	emit_begin(stdout);
	emit_text("kind", "mismatch");
	emit_text("topic", writer->topic);
	json_guid("writer", &writer->guid);
	json_guid("reader", &reader->guid);
	emit_text("policy", policy);
	if (*why)
		emit_text("why", why);
	emit_end();
}

static void json_way(const char *name, const char *address, int reason)
{
	emit_object(name);
	emit_text("address", address);
	emit_text("why", apus_route_reason_text(reason));
	emit_close();
}

static void json_route(const struct apus_endpoint_info *writer,
		       const struct apus_endpoint_info *reader, const struct apus_route *route)
{
	emit_begin(stdout);
	emit_text("kind", "route");
	emit_text("topic", writer->topic);
	json_guid("writer", &writer->guid);
	json_guid("reader", &reader->guid);
	json_way("data", route->data, route->data_reason);
	if (*route->multicast)
		emit_text("multicast", route->multicast);
	json_way("acknowledgements", route->acks, route->acks_reason);
	emit_text("shm", shm_text(writer, reader, route));
	emit_end();
}

static void json_type(const struct apus_endpoint_info *e, const char *idl, const char *why)
{
	emit_begin(stdout);
	emit_text("kind", "type");
	emit_text("topic", e->topic);
	emit_text("type", e->type_name);
	emit_text(idl ? "idl" : "why", idl ? idl : why);
	emit_end();
}

/* ---- text --------------------------------------------------------------------------------------- */

static void text_coloured(enum ink colour, const char *text)
{
	fputs(ink(stdout, colour), stdout);
	print_escaped(stdout, text);
	fputs(ink(stdout, INK_NONE), stdout);
}

static void text_locators(const char *const *locators, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++) {
		fputs("        ", stdout);
		text_coloured(INK_DIM, locators[i]);
		putchar('\n');
	}
}

static void text_participant(const struct listed_participant *listed)
{
	const struct apus_participant_info *p = &listed->info;
	char guid[GUID_TEXT_BYTES], lease[DURATION_TEXT_BYTES];

	fputs("participant ", stdout);
	text_coloured(INK_NAME, guid_to_text(&p->guid, guid));
	fputs("  ", stdout);
	print_escaped(stdout, p->vendor);
	if (*p->name) {
		fputs("  ", stdout);
		text_coloured(INK_STRONG, p->name);
	}
	if (listed->process_id || *listed->program)
		fputs(*listed->program ? "  " : " ", stdout);
	print_escaped(stdout, listed->program);
	if (listed->process_id)
		printf(" (pid %u)", listed->process_id);
	if (*listed->host)
		fputs(" on ", stdout);
	print_escaped(stdout, listed->host);
	printf("  lease %s%s\n", duration_to_text(p->lease_ns, lease),
	       p->local ? "  (this command)" : known_texts[p->known]);
	text_locators(p->locators, p->locator_count);
}

static void text_topic(const struct apus_endpoint_info *endpoints, size_t count)
{
	(void)count;
	fputs("\ntopic ", stdout);
	text_coloured(INK_STRONG, endpoints->topic);
	putchar('\n');
}

static void text_filter(const struct apus_endpoint_info *e)
{
	if (!e->filter_expression && !e->filter_class)
		return;
	fputs("        filter ", stdout);
	print_escaped(stdout, e->filter_class ? e->filter_class : "?");
	fputs(": ", stdout);
	text_coloured(INK_GOOD, e->filter_expression ? e->filter_expression : "");
	for (uint32_t i = 0; i < e->filter_parameter_count; i++) {
		printf("  %%%u = ", i);
		print_escaped(stdout, e->filter_parameters[i]);
	}
	putchar('\n');
}

static void text_endpoint(const struct apus_endpoint_info *e)
{
	char guid[GUID_TEXT_BYTES], words[QOS_BYTES];

	printf("  %s ", e->is_writer ? "writer" : "reader");
	text_coloured(INK_NAME, guid_to_text(&e->guid, guid));
	fputs("  ", stdout);
	print_escaped(stdout, e->type_name);
	fputs("  ", stdout);
	qos_to_words(e->qos, e->is_writer, words, sizeof(words));
	print_escaped(stdout, words);
	putchar('\n');
	text_filter(e);
	text_locators(e->locators, e->locator_count);
}

static void text_mismatch(const struct apus_endpoint_info *writer,
			  const struct apus_endpoint_info *reader, const char *policy,
			  const char *why)
{
	char guid[GUID_TEXT_BYTES];

	printf("  %sno match%s: writer %s", ink(stdout, INK_BAD), ink(stdout, INK_NONE),
	       guid_to_text(&writer->guid, guid));
	printf(" and reader %s differ in ", guid_to_text(&reader->guid, guid));
	text_coloured(INK_BAD, policy);
	if (*why) {
		fputs(": ", stdout);
		print_escaped(stdout, why);
	}
	putchar('\n');
}

static void text_way(const char *what, const char *address, int reason)
{
	printf("        %s ", what);
	text_coloured(*address ? INK_GOOD : INK_BAD, *address ? address : "nowhere");
	printf(" (%s)\n", apus_route_reason_text(reason));
}

static void text_route(const struct apus_endpoint_info *writer,
		       const struct apus_endpoint_info *reader, const struct apus_route *route)
{
	char guid[GUID_TEXT_BYTES];

	printf("  match: writer %s", guid_to_text(&writer->guid, guid));
	printf(" and reader %s\n", guid_to_text(&reader->guid, guid));
	text_way("data to", route->data, route->data_reason);
	if (*route->multicast)
		printf("        or, with other readers there, to %s\n", route->multicast);
	text_way("acknowledgements to", route->acks, route->acks_reason);
	printf("        shared memory: %s\n", shm_text(writer, reader, route));
}

static void text_type(const struct apus_endpoint_info *e, const char *idl, const char *why)
{
	fputs("  type ", stdout);
	print_escaped(stdout, e->type_name);
	if (!idl) {
		fputs(" is not told: ", stdout);
		print_escaped(stdout, why);
		putchar('\n');
		return;
	}
	fputs("\n    ", stdout);
	for (; *idl; idl++) {
		putchar(*idl == '\n' || ((unsigned char)*idl >= ' ' && *idl != 127) ? *idl : '?');
		if (*idl == '\n' && idl[1] && idl[1] != '\n')
			fputs("    ", stdout);
	}
}

/* ---- the listing -------------------------------------------------------------------------------- */

/* One way of showing each thing. */
struct form {
	void (*participant)(const struct listed_participant *p);
	void (*topic)(const struct apus_endpoint_info *endpoints, size_t count);
	void (*endpoint)(const struct apus_endpoint_info *e);
	void (*mismatch)(const struct apus_endpoint_info *writer,
			 const struct apus_endpoint_info *reader, const char *policy,
			 const char *why);
	void (*route)(const struct apus_endpoint_info *writer,
		      const struct apus_endpoint_info *reader, const struct apus_route *route);
	/* idl NULL: `why` tells why there is none. */
	void (*type)(const struct apus_endpoint_info *e, const char *idl, const char *why);
};

static const struct form json_form = {json_participant, json_topic, json_endpoint,
				      json_mismatch,    json_route, json_type};
static const struct form text_form = {text_participant, text_topic, text_endpoint,
				      text_mismatch,    text_route, text_type};

/* What differs; types are compared where others tell them soon. */
static int mismatch(struct apus_participant *participant, const struct apus_endpoint_info *writer,
		    const struct apus_endpoint_info *reader, char *why, size_t why_bytes)
{
	int64_t end = session_deadline(LOOKUP_NS);
	int policy = apus_pair_mismatch(participant, &writer->guid, &reader->guid, why, why_bytes);

	for (long pause_ns = 2000000; policy == APUS_EAGAIN && session_now_ns() < end;
	     pause_ns += pause_ns < 100000000 ? pause_ns : 0) {
		nanosleep(&(struct timespec){.tv_nsec = pause_ns}, NULL);
		policy = apus_pair_mismatch(participant, &writer->guid, &reader->guid, why,
					    why_bytes);
	}
	/* It has gone meanwhile, or tells nothing: what was heard before must do. */
	return policy >= 0 ? policy : apus_endpoint_mismatch(writer, reader);
}

static void show_route(const struct form *form, struct apus_participant *participant,
		       const struct apus_endpoint_info *writer,
		       const struct apus_endpoint_info *reader)
{
	struct apus_route route;

	/* One of them may have gone meanwhile. */
	if (apus_pair_route(participant, &writer->guid, &reader->guid, &route) == 0)
		form->route(writer, reader, &route);
}

/* What keeps pairs from matching and, if wanted, where the data of those that match goes. */
static void show_pairs(const struct form *form, struct apus_participant *participant,
		       const struct apus_endpoint_info *endpoints, size_t count, bool routes)
{
	size_t readers = 0;
	char why[256];

	while (readers < count && endpoints[readers].is_writer)
		readers++;
	for (size_t w = 0; w < readers; w++) {
		for (size_t r = readers; r < count; r++) {
			int policy = mismatch(participant, &endpoints[w], &endpoints[r], why,
					      sizeof(why));

			if (policy != APUS_POLICY_NONE)
				form->mismatch(&endpoints[w], &endpoints[r],
					       apus_policy_name(policy), why);
			else if (routes)
				show_route(form, participant, &endpoints[w], &endpoints[r]);
		}
	}
}

static bool same_hash(const struct apus_endpoint_info *a, const struct apus_endpoint_info *b)
{
	if (!a->complete_hash || !b->complete_hash)
		return !a->complete_hash && !b->complete_hash &&
		       strcmp(a->type_name, b->type_name) == 0;
	return memcmp(a->complete_hash, b->complete_hash, APUS_TYPE_HASH_BYTES) == 0;
}

static void show_type(const struct form *form, struct apus_participant *participant,
		      const struct apus_endpoint_info *e)
{
	char *idl = malloc(IDL_BYTES);
	const struct apus_type *type;
	int rc = idl ? apus_type_lookup(participant, &e->guid, LOOKUP_NS, &type) : APUS_ENOMEM;

	if (rc == 0)
		rc = apus_type_to_idl(type, idl, IDL_BYTES);
	if (rc == APUS_ENOENT)
		form->type(e, NULL, "it is not announced");
	else
		form->type(e, rc >= 0 ? idl : NULL, rc >= 0 ? "" : apus_strerror(rc));
	free(idl);
}

/* Each different type of a topic once. */
static void show_types(const struct form *form, struct apus_participant *participant,
		       const struct apus_endpoint_info *endpoints, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		size_t before = 0;

		while (before < i && !same_hash(&endpoints[before], &endpoints[i]))
			before++;
		if (before == i)
			show_type(form, participant, &endpoints[i]);
	}
}

static void show(const struct form *form, const struct listing *l,
		 struct apus_participant *participant, const struct values *values)
{
	size_t count;

	for (size_t i = 0; i < l->participant_count; i++)
		form->participant(&l->participants[i]);
	for (size_t first = 0; first < l->endpoint_count; first += count) {
		const struct apus_endpoint_info *endpoints = &l->endpoints[first];

		count = listing_topic_length(l, first);
		form->topic(endpoints, count);
		for (size_t i = 0; i < count; i++)
			form->endpoint(&endpoints[i]);
		show_pairs(form, participant, endpoints, count, values->routes);
		if (values->types)
			show_types(form, participant, endpoints, count);
	}
}

static int list(struct session *session, const struct values *values)
{
	struct listing listing = {0};
	int rc;

	if (session_wait(session, -1, session_deadline(values->wait_ns)) == SESSION_STOPPED)
		return EXIT_TIMED_OUT;
	rc = listing_collect(session->participant, &listing);
	if (rc == 0 && values->routes)
		host_routes_ask(&host_routes, session->stats_directory);
	if (rc != 0)
		rc = complain_failed("cannot list the domain: %s", apus_strerror(rc));
	else
		show(values->json ? &json_form : &text_form, &listing, session->participant,
		     values);
	listing_fini(&listing);
	host_routes_fini(&host_routes);
	return rc;
}

/* ---- one type as a file ------------------------------------------------------------------------- */

static int print_idl(const struct apus_type *type, const char *wire_name)
{
	char *idl = malloc(IDL_BYTES), name[1024];
	int rc = idl ? apus_type_to_idl(type, idl, IDL_BYTES) : APUS_ENOMEM;

	if (rc >= 0)
		rc = apus_type_idl_name(type, name, sizeof(name));
	if (rc >= 0)
		printf("// The topic's type is %s.\n%s", name, idl);
	free(idl);
	if (rc < 0)
		return complain_failed("cannot write type %s as IDL: %s", shown(wire_name),
				       apus_strerror(rc));
	if (strcmp(name, wire_name) != 0)
		complain("warning: the type is %s in the file, and %s on the wire; use --type-name",
			 name, shown(wire_name));
	return EXIT_DONE;
}

/* A writer's type describes the samples, so a reader's only stands in for it. */
static int list_idl(struct session *session, const struct values *values)
{
	const int64_t end_ns = session_deadline(values->wait_ns);
	const char *topic = values->idl_topic;
	const struct apus_type *type;
	struct offer offer, of_reader;
	int rc;

	while (!(offer = offer_find(session->participant, topic, true)).has_own &&
	       session_now_ns() < end_ns)
		if (session_wait(session, -1, session_deadline(LOOKUP_NS / 100)) == SESSION_STOPPED)
			return EXIT_TIMED_OUT;
	of_reader = offer_find(session->participant, topic, false);
	if (!offer.is_found && (of_reader.is_found || !offer.has_other))
		offer = of_reader;
	if (!offer.is_found && offer.has_other)
		return complain_failed("no endpoint of topic %s announces its type %s", topic,
				       shown(offer.type_name));
	if (!offer.is_found) {
		complain("topic %s has no writer or reader; see `apus ls`, or raise --wait", topic);
		return EXIT_TIMED_OUT;
	}
	rc = offer_fetch(session->participant, &offer, &type);
	return rc == 0 ? print_idl(type, offer.type_name)
		       : complain_failed("cannot get type %s of topic %s: %s",
					 shown(offer.type_name), topic, apus_strerror(rc));
}

static int run(const struct command *command, int argc, char **argv)
{
	static struct values values = {.wait_ns = 1000000000};
	struct session session;
	int word_count, rc;

	session_options_default(&values.session);
	values.session.see_all = true;
	rc = options_parse(command, argc, argv, &values, &word_count);
	if (rc != EXIT_DONE)
		return rc < 0 ? EXIT_DONE : rc;
	if (word_count > 0)
		return complain("%s: `apus ls` takes no further word", argv[0]);
	if (values.session.ros && (values.types || values.routes))
		return complain("--types and --routes do not go with --ros");
	if (values.idl_topic &&
	    (values.session.ros || values.types || values.routes || values.json))
		return complain("--idl-of does not go with --ros, --types, --routes or --json");
	rc = session_open(&session, &values.session, "apus ls");
	if (rc != EXIT_DONE)
		return rc;
	session_report(&session, &values.session);
	if (values.session.ros)
		rc = ros_list(&session, values.wait_ns, values.json);
	else
		rc = values.idl_topic ? list_idl(&session, &values) : list(&session, &values);
	session_close(&session);
	return rc;
}

const struct command cmd_ls = {
	"ls",
	"[--domain N] [--wait S] [--types] [--routes] [--json] [--idl-of TOPIC]",
	"List participants, topics and endpoints, and why endpoints do not match.",
	"With --json, \"kind\" is participant, topic, writer, reader, mismatch, route or type; a mismatch names\n"
	"the first policy that differs. --routes shows the addresses that this host chooses with these\n"
	"settings. It also asks the local processes in shm.directory whether they share memory.\n"
	"QoS is shown in the words that pub and sub understand.\n",
	options,
	sizeof(options) / sizeof(options[0]),
	run,
};
