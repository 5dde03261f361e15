/* SPDX-License-Identifier: Apache-2.0 */
/* Why a writer or reader has no match; see unmatched.h. */
#include "tools/apus/unmatched.h"

#include <apus/diagnose.h>
#include <apus/log.h>
#include <apus/observe.h>
#include <apus/status.h>
#include <apus/user_data.h>

#include <stdio.h>
#include <string.h>

#include "toolkit/common/guid.h"
#include "toolkit/common/terminal.h"
#include "toolkit/common/text.h"
#include "toolkit/json/json.h"

#define SHOWN_MAX 8
/* A name of 255 bytes as a JSON string, which is safe to print whatever a peer has announced. */
#define QUOTED_BYTES (6 * 255 + 3)

struct survey {
	const char *topic;
	bool is_writer; /* the command's own endpoint */
	struct {
		struct apus_guid guid;
		char type[QUOTED_BYTES];
	} others[SHOWN_MAX];
	uint32_t other_count, participant_count;
	/* The command's own endpoint, which discovery lists before the remote ones. */
	char own_type[256];
	struct apus_guid own;
	bool is_durable;
	uint32_t rival_count; /* endpoints of its topic and kind that have another type */
	bool has_store, has_failed;
	uint32_t refusal_count;
	char similar[QUOTED_BYTES];
};

/* ROS 2 puts "rt/" in front of its topics. */
static bool is_similar(const char *wanted, const char *found)
{
	return strcasecmp(wanted, found) == 0 || words_are_near(wanted, found) ||
	       (strncmp(found, "rt/", 3) == 0 && strcmp(wanted + (*wanted == '/'), found + 3) == 0);
}

/* A store serves each reader, and each other store, with a writer whose GROUP_DATA is that reader's GUID. */
static bool serves_another(const struct survey *s, const struct apus_endpoint_info *e)
{
	const struct apus_bytes reader = apus_endpoint_info_data(e).group_data;

	return s->has_store && e->is_writer && e->qos->durability >= APUS_TRANSIENT &&
	       reader.bytes == sizeof(s->own) && memcmp(reader.data, &s->own, reader.bytes) != 0;
}

static bool note_endpoint(const struct apus_endpoint_info *e, void *user)
{
	struct survey *s = user;

	if (e->is_writer == s->is_writer && strcmp(e->topic, s->topic) == 0) {
		if (e->local) {
			snprintf(s->own_type, sizeof(s->own_type), "%s", e->type_name);
			s->own = e->guid;
			s->is_durable = e->qos->durability != APUS_VOLATILE;
		}
		s->rival_count += strcmp(e->type_name, s->own_type) != 0 &&
				  !apus_endpoint_data_is_guess(apus_endpoint_info_data(e));
	}
	if (e->local || e->is_writer == s->is_writer || serves_another(s, e))
		return true;
	if (strcmp(e->topic, s->topic) == 0) {
		if (s->other_count < SHOWN_MAX) {
			s->others[s->other_count].guid = e->guid;
			text_to_json(e->type_name, s->others[s->other_count].type, QUOTED_BYTES);
		}
		s->other_count++;
	} else if (is_similar(s->topic, e->topic)) {
		text_to_json(e->topic, s->similar, sizeof(s->similar));
	}
	return true;
}

static bool note_participant(const struct apus_participant_info *p, void *user)
{
	struct survey *s = user;

	s->participant_count += !p->local;
	s->has_store |= strncmp(p->name, APUS_STORE_NAME, strlen(APUS_STORE_NAME)) == 0;
	return true;
}

static void explain_pair(struct apus_participant *participant, const struct survey *s, uint32_t idx)
{
	const struct apus_guid *own = &s->own, *other = &s->others[idx].guid;
	const struct apus_guid *writer = s->is_writer ? own : other,
			       *reader = s->is_writer ? other : own;
	const char *kind = s->is_writer ? "reader" : "writer";
	char guid[GUID_TEXT_BYTES], why[256] = "";
	int policy = apus_pair_mismatch(participant, writer, reader, why, sizeof(why));
	struct apus_route route;

	guid_to_text(other, guid);
	if (policy == APUS_EAGAIN && !*why)
		complain("%s %s has another version of the type and has not sent its definition",
			 kind, guid);
	else if (policy == APUS_POLICY_TYPE || policy == APUS_EAGAIN)
		complain("%s %s does not match: it has the type %s%s%s", kind, guid,
			 s->others[idx].type, *why ? ": " : "", why);
	else if (policy > 0)
		complain("%s %s does not match: it differs in %s; compare the QoS with `apus ls`",
			 kind, guid, apus_policy_name(policy));
	else if (policy == 0 && apus_pair_route(participant, writer, reader, &route) == 0 &&
		 !route.matched)
		complain(
			"%s %s is compatible, but its host does not answer or a limit is reached; see "
			"`apus ls --routes`",
			kind, guid);
}

/* Prints why a participant was heard and is no peer. */
static void explain_refusal(const struct apus_finding *f, void *user)
{
	const bool is_refusal = strcmp(f->area, "security") == 0
					? strstr(f->subject, "peer") != NULL
					: strcmp(f->area, "peer") == 0 &&
						  (strcmp(f->subject, "domain.tag") == 0 ||
						   (f->fix && strstr(f->fix, "security.enclave")));
	struct survey *s = user;
	char text[1024];

	if (!is_refusal || s->refusal_count++ >= SHOWN_MAX)
		return;
	snprintf(text, sizeof(text), "%s: %s", f->subject, f->text);
	if (s->has_failed)
		complain("%s", text);
	else
		note("%s", text);
}

static void explain_absence(const struct survey *s, bool has_failed)
{
	const char *kind = s->is_writer ? "reader" : "writer";
	char text[QUOTED_BYTES + 512];

	if (s->similar[0])
		snprintf(text, sizeof(text), "no %s of the topic %s was found; did you mean %s?",
			 kind, s->topic, s->similar);
	else if (s->has_store && !s->is_writer)
		snprintf(text, sizeof(text), "no writer of the topic %s was found, and %s",
			 s->topic,
			 s->is_durable
				 ? "the store has offered no samples of it in the partitions of "
				   "this reader"
				 : "the store serves only readers that request "
				   "durability=transient_local or more");
	else if (s->refusal_count > 0)
		snprintf(text, sizeof(text),
			 "no %s of the topic %s was found among the accepted participants", kind,
			 s->topic);
	else if (s->participant_count > 0)
		snprintf(
			text, sizeof(text),
			"no %s of the topic %s was found in %u other participants; `apus ls` lists "
			"their topics",
			kind, s->topic, s->participant_count);
	else
		snprintf(
			text, sizeof(text),
			"no other participant was found; check --domain, and the settings interfaces "
			"and peers");
	if (has_failed || s->similar[0])
		complain("%s", text);
	else
		note("%s", text);
}

/* Discovery forgets an endpoint that has left, but the statuses still count it. Returns false if the
 * command's endpoint has met none. Another type is counted for writers and readers alike. */
static bool explain_departure(const struct survey *s, struct apus_writer *writer,
			      struct apus_reader *reader, bool has_failed)
{
	const char *kind = writer ? "reader" : "writer";
	struct apus_incompatible_status qos = {0};
	struct apus_inconsistent_status type = {0};
	struct apus_matched_status matched = {0};

	if (writer) {
		apus_writer_incompatible_status(writer, NULL, &qos);
		apus_writer_inconsistent_status(writer, NULL, &type);
		apus_writer_matched_status(writer, NULL, &matched);
	} else if (reader) {
		apus_reader_incompatible_status(reader, NULL, &qos);
		apus_reader_inconsistent_status(reader, NULL, &type);
		apus_reader_matched_status(reader, NULL, &matched);
	}
	if (qos.total > 0)
		complain("a %s did not match and has left: it differed in %s", kind,
			 apus_policy_name(qos.last_policy));
	else if (type.total > s->rival_count)
		complain("an endpoint of the topic has left: it had another type");
	else if (matched.total > 0 && has_failed)
		complain("a %s matched and has left", kind);
	else if (matched.total > 0)
		note("a %s matched and has left", kind);
	return qos.total > 0 || type.total > s->rival_count || matched.total > 0;
}

void explain_unmatched(struct apus_participant *participant, const char *topic,
		       struct apus_writer *writer, struct apus_reader *reader, bool has_failed)
{
	struct survey s = {.topic = topic, .is_writer = writer != NULL, .has_failed = has_failed};

	apus_log_flush();
	apus_visit_participants(participant, note_participant, &s);
	apus_visit_endpoints(participant, note_endpoint, &s);
	if (s.other_count == 0)
		(void)apus_participant_diagnose(participant, 0, explain_refusal, &s);
	if (s.other_count == 0 && !explain_departure(&s, writer, reader, has_failed))
		explain_absence(&s, has_failed);
	if (!writer && !reader)
		return;
	s.own = writer ? apus_writer_guid(writer) : apus_reader_guid(reader);
	for (uint32_t i = 0; i < s.other_count && i < SHOWN_MAX; i++)
		explain_pair(participant, &s, i);
}
