/* SPDX-License-Identifier: Apache-2.0 */
/* What `apus pub` and `apus sub` share: from words to a topic, a type, a QoS and a filter, with
 * complaints that name the word. */
#ifndef APUS_TOOLS_ENDPOINT_H
#define APUS_TOOLS_ENDPOINT_H

#include <stdbool.h>

#include <apus/filter.h>
#include <apus/type.h>

#include "toolkit/common/session.h"
#include "toolkit/common/qos_words.h"
#include "toolkit/idl/options.h"

/** What help says of QoS. */
#define ENDPOINT_QOS_HELP                                                                           \
	"QoS words, separated by commas:\n"                                                         \
	"  profile=NAME (of the settings file; other words change it)\n"                            \
	"  reliability=reliable|best_effort\n"                                                      \
	"  durability=volatile|transient_local|transient|persistent\n"                              \
	"  history=keep_last:N|keep_all  deadline=100ms  liveliness=automatic:2s\n"                 \
	"  ownership=shared|exclusive  strength=N (pub)  lifespan=5s  time_filter=100ms (sub)\n"    \
	"  partition=A;B  max_samples=N  max_instances=N  representation=xcdr1|xcdr2\n"             \
	"  max_samples_per_instance=N  max_sample_bytes=8M  max_matches=N  max_blocking=1s (pub)\n" \
	"  Every field of struct apus_qos has a word; docs/reference/qos.md lists the others.\n"

/** What the options say of a type. */
struct type_choice {
	const char *name;      /* --type; NULL: the only topic type of the file, or ShapeType */
	const char *idl;       /* --idl; NULL: a built-in type */
	const char *wire_name; /* --type-name; NULL: the type's own */
	struct idl_options idl_options;
};

/** Rows of an option table, for a `struct type_choice` at `offset` of the command's values. */
#define ENDPOINT_INCLUDE_OPTION(offset) \
	IDL_OPTIONS((offset) + offsetof(struct type_choice, idl_options))
#define ENDPOINT_TYPE_NAME_OPTION(offset)                                                  \
	OPTION_ROW("type-name", "NAME", "name of the type on the wire (default: its own)", \
		   OPTION_TEXT, 0, (offset) + offsetof(struct type_choice, wire_name), 0, 0)

/**
 * Finds the type that the options name. Complains and returns NULL if there is none. `announce`: it
 * is for an endpoint, and needs its type information. Call it before threads exist.
 */
const struct apus_type *endpoint_type(const struct type_choice *choice, bool announce);

/** Complains about a topic name if it is unfit; returns an exit code. */
int endpoint_check_topic(const char *topic);

/** Builds the QoS of words ("" = defaults) and --partition options; returns an exit code.
 *  `topic` selects the default profile, and may be NULL. */
int endpoint_qos(const struct session_options *session, const char *topic, const char *text,
		 const struct option_list *partitions, bool is_writer, struct qos_words *words);

/** The QoS as the topic's override will leave it, for a command that acts on its own QoS. */
struct apus_qos endpoint_overridden(const struct session_options *session, const char *topic,
				    bool is_writer, struct apus_qos qos);

/** Complains about a filter: reason, position, and a mark below the expression. Returns EXIT_USAGE. */
int endpoint_complain_filter(const char *expression, const struct apus_filter_error *error);

/** Complains that a writer or reader could not be created; returns an exit code. */
int endpoint_complain_create(const char *what, int result);

#endif
