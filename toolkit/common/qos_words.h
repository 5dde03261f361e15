/* SPDX-License-Identifier: Apache-2.0 */
/*
 * QoS as words, "reliability=reliable,history=keep_last:5", and back.
 *
 * The library has the table of words (<apus/profile.h>). This adds what the commands share.
 */
#ifndef APUS_TOOLS_QOS_WORDS_H
#define APUS_TOOLS_QOS_WORDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <apus/profile.h>

/** Most partition names of one endpoint, and bytes of all names in words together. */
#define QOS_PARTITIONS_MAX      64
#define QOS_PARTITION_BYTES_MAX 4096

/** A QoS with the storage its partitions need. Do not copy or move after parsing: it points into
 *  itself. */
struct qos_words {
	struct apus_qos qos;
	bool history_given; /**< a word has set the history */
	struct apus_qos_names names;
	unsigned given; /**< the bit 1 << P for each policy P that a word or a profile has set */
};

static inline bool qos_words_gives(const struct qos_words *words, enum apus_policy policy)
{
	return words->given >> policy & 1;
}

/** Where and why words were refused. */
struct qos_error {
	size_t position; /**< bytes into the text */
	size_t length;   /**< bytes concerned */
	char reason[240];
};

/** Fills `*words` with the defaults of a writer or reader. */
void qos_words_init(struct qos_words *words, bool is_writer);

/**
 * Applies words to `*words`, then checks the whole by apus_qos_check().
 * text: words separated by commas, no blanks; "" changes nothing.
 * Returns 0, or APUS_EQOS with *error_out; then `*words` is unspecified.
 */
int qos_words_parse(struct qos_words *words, const char *text, bool is_writer,
		    struct qos_error *error_out);

/** The same with the word profile=NAME. Without that word, the topic's default profile comes first,
 *  unless `topic` is NULL. The QoS may point into `profiles`. */
int qos_words_parse_for(struct qos_words *words, const struct apus_profiles *profiles,
			const char *topic, const char *text, bool is_writer,
			struct qos_error *error_out);

/** Adds one partition name, which must stay valid; "" is the default partition. Returns 0 or
 *  APUS_ELIMIT. */
int qos_words_add_partition(struct qos_words *words, const char *name);

/**
 * Writes a QoS as words that differ from the defaults of its kind, reliability, durability and
 * history always: what qos_words_parse() understands, if the policy is one it has a word for.
 * Returns 0 or APUS_ELIMIT (cut off, but terminated).
 */
int qos_to_words(const struct apus_qos *qos, bool is_writer, char *text_out, size_t text_bytes);

#endif
