/* SPDX-License-Identifier: Apache-2.0 */
/* QoS words for the commands and Python; see qos_words.h. */
#include "toolkit/common/qos_words.h"

#include "base/shared/text.h"

#include <stdio.h>
#include <string.h>

void qos_words_init(struct qos_words *words, bool is_writer)
{
	memset(words, 0, sizeof(*words));
	if (is_writer)
		apus_qos_writer_default(&words->qos);
	else
		apus_qos_reader_default(&words->qos);
}

int qos_words_parse_for(struct qos_words *words, const struct apus_profiles *profiles,
			const char *topic, const char *text, bool is_writer,
			struct qos_error *error_out)
{
	const char *base = apus_profile_of_topic(profiles, APUS_QOS_DEFAULTS, topic);
	const bool names_profile =
		strcasestr(text, "profile=") == text || strcasestr(text, ",profile=");
	const int inherited = base && !names_profile
				      ? apus_profile_apply(profiles, base, is_writer, &words->qos)
				      : 0;
	struct apus_qos_error error = {0};
	const int given =
		apus_qos_parse(profiles, text, is_writer, &words->qos, &words->names, &error);

	if (given < 0) {
		*error_out = (struct qos_error){error.position, error.length};
		memcpy(error_out->reason, error.reason, sizeof(error.reason));
		return given;
	}
	words->given |= (unsigned)(inherited | given);
	words->history_given |= (inherited | given) >> APUS_POLICY_HISTORY & 1;
	return 0;
}

int qos_words_parse(struct qos_words *words, const char *text, bool is_writer,
		    struct qos_error *error_out)
{
	return qos_words_parse_for(words, NULL, NULL, text, is_writer, error_out);
}

int qos_words_add_partition(struct qos_words *words, const char *name)
{
	struct apus_qos *qos = &words->qos;

	if (qos->partitions != words->names.partitions)
		qos->partition_count = 0; /* the names replace those of a profile */
	if (qos->partition_count == QOS_PARTITIONS_MAX)
		return APUS_ELIMIT;
	words->names.partitions[qos->partition_count++] = name;
	qos->partitions = words->names.partitions;
	return 0;
}

static void append_word(const char *name, const char *value, void *user)
{
	struct apus_text *t = user;

	apus_text_printf(t, "%s%s=%s", t->length ? "," : "", name, value);
}

int qos_to_words(const struct apus_qos *qos, bool is_writer, char *text_out, size_t text_bytes)
{
	struct apus_text t = apus_text_begin(text_out, text_bytes);

	apus_qos_visit_words(qos, is_writer, append_word, &t);
	for (uint32_t i = 0; i < qos->partition_count; i++)
		apus_text_printf(&t, "%s%s",
				 i          ? ";"
				 : t.length ? ",partition="
					    : "partition=",
				 qos->partitions[i]);
	return apus_text_is_cut(&t) ? APUS_ELIMIT : 0;
}
