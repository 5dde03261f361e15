/* SPDX-License-Identifier: Apache-2.0 */
/* QoS as words, "reliability=reliable,history=keep_last:5". One table has every word, its values and
 * the kind of endpoint that it is for. */
#ifndef APUS_CONTROL_CONFIG_QOS_WORDS_H
#define APUS_CONTROL_CONFIG_QOS_WORDS_H

#include <apus/profile.h>

/** The number of rows in the table. */
#define APUS_CTL_QOS_WORDS 31

/** Masks of the kinds of endpoint. The bit of one kind is 1 << is_writer. */
enum apus_ctl_qos_sides { APUS_CTL_READERS = 1, APUS_CTL_WRITERS = 2, APUS_CTL_BOTH_SIDES = 3 };

/** Checks a word's name, and its value unless that is NULL. Removes from `*sides` the kind that the
 *  word is not for. Returns the word's row, or APUS_EQOS with a reason. */
int apus_ctl_qos_word_check(const char *name, const char *value, unsigned *sides,
			    struct apus_qos_error *error_out);

/** Applies a checked word other than `partition`. Returns its bit for the mask of policies. */
int apus_ctl_qos_word_apply(int row, const char *value, struct apus_qos *qos);

/** The rule that a QoS from words has broken, if apus_qos_check() names `policy`. */
const char *apus_ctl_qos_contradiction(const struct apus_qos *qos, int policy);

#endif
