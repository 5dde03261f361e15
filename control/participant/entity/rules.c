/* SPDX-License-Identifier: Apache-2.0 */
/* A participant's QoS profiles and rules; see rules.h. */
#include "control/participant/entity/rules.h"

#include "base/error.h"
#include "base/log.h"
#include "control/config/profiles.h"
#include "control/config/qos_words.h"

#include <apus/ros.h>
#include <apus/observe.h>
#include <string.h>

/* The store's endpoints and the graph of ROS give a QoS of their own, which must stay. */
static bool is_exempt(const struct apus_participant *p, const char *topic)
{
	return !p->config.qos_overrides || strcmp(topic, APUS_ROS_GRAPH_TOPIC) == 0 ||
	       strncmp(p->config.participant_name, APUS_STORE_NAME, strlen(APUS_STORE_NAME)) == 0;
}

static int apply(const struct apus_participant *p, enum apus_qos_rules rules, const char *topic,
		 bool is_writer, struct apus_qos *qos, struct apus_log_site *site)
{
	const struct apus_ctl_qos_rule rule =
		apus_ctl_profiles_rule(p->entities->profiles, rules, topic);
	const bool overrides = rules == APUS_QOS_OVERRIDES;
	const char *kind = is_writer ? "writer" : "reader";
	char changes[APUS_CTL_QOS_CHANGES_BYTES];
	bool was_valid;
	int policy;

	if (!rule.profile || (overrides && is_exempt(p, topic)))
		return 0;
	was_valid = apus_qos_check(qos, is_writer, NULL) == 0;
	(void)apus_ctl_profile_apply(p->entities->profiles, rule.profile, is_writer, qos, changes);
	if (was_valid && apus_qos_check(qos, is_writer, &policy) != 0)
		return apus_fail(APUS_EQOS,
				 "%s \"%s\": invalid QoS with the profile %s (%s:%u), %s: %s", kind,
				 topic, rule.profile, rule.path, rule.line,
				 apus_policy_name(policy), apus_ctl_qos_contradiction(qos, policy));
	if (*changes)
		apus_log_at(site, overrides ? APUS_LOG_WARNING : APUS_LOG_INFO,
			    "%s \"%s\": the profile %s (%s:%u) %s QoS: %s", kind, topic,
			    rule.profile, rule.path, rule.line,
			    overrides ? "overrides the program's" : "sets the default", changes);
	return 0;
}

static void set_defaults(bool is_writer, struct apus_qos *qos_out)
{
	(is_writer ? apus_qos_writer_default : apus_qos_reader_default)(qos_out);
}

int apus_ctl_rules_apply(const struct apus_participant *p, const char *topic, bool is_writer,
			 const struct apus_qos **qos, struct apus_qos *room)
{
	static struct apus_log_site site = {.keeps_all = true};
	int rc = 0;

	if (!apus_participant_profiles(p) || !topic || !apus_dp_alive(p->fork_count))
		return 0;
	if (*qos) {
		*room = **qos;
	} else {
		set_defaults(is_writer, room);
		rc = apply(p, APUS_QOS_DEFAULTS, topic, is_writer, room, &site);
	}
	*qos = room;
	return rc ? rc : apply(p, APUS_QOS_OVERRIDES, topic, is_writer, room, &site);
}

int apus_ctl_rules_reapply(const struct apus_participant *p, const char *topic, bool is_writer,
			   struct apus_qos *qos)
{
	static struct apus_log_site site;

	return apply(p, APUS_QOS_OVERRIDES, topic, is_writer, qos, &site);
}

const struct apus_profiles *apus_participant_profiles(const struct apus_participant *participant)
{
	return participant ? participant->entities->profiles : NULL;
}

int apus_qos_from_profile(const struct apus_participant *participant, const char *name,
			  bool is_writer, struct apus_qos *qos_out)
{
	struct apus_qos qos;
	int rc;

	if (!participant || !qos_out)
		return apus_fail_argument();
	set_defaults(is_writer, &qos);
	rc = apus_profile_apply(participant->entities->profiles, name, is_writer, &qos);
	if (rc < 0)
		return rc;
	*qos_out = qos;
	return 0;
}
