/* SPDX-License-Identifier: Apache-2.0 */
/* One look at the counters of participants: those in named files, or all that the user runs. */
#ifndef APUS_TOOLS_OBSERVE_SURVEY_H
#define APUS_TOOLS_OBSERVE_SURVEY_H

#include <stdio.h>

#include <apus/stats.h>

/** A running process updates its file four times a second, so a file this old has stalled. */
#define STALLED_SECONDS 2.0

/** A copy of struct apus_stats_row. */
struct survey_row {
	struct survey_row *next;
	struct apus_stats_row row;
	const struct survey_row *endpoint; /**< of a match, or the port of a group; else NULL */
	double per_second;                 /**< `apus top` keeps its rate here, */
	bool has_rate;                     /**< once two looks have given one */
};

/** One participant or I/O daemon. */
struct subject {
	struct subject *next;
	char *path;
	uint32_t pid;
	char process[32]; /**< the command's name; "" if unknown */
	bool stale;       /**< the process has ended and left its file behind */
	bool mute;        /**< it does not answer, so it has no rows */
	int error;        /**< 0 in the result of a successful survey */
	int64_t time_ns;  /**< of the counters, monotonic */
	double age;       /**< seconds since then */
	struct survey_row *rows;
};

/** Where to look. Without paths, the participants in the directory are found. */
struct survey_scope {
	const char *const *paths;
	int path_count;
	const char *directory; /**< NULL: the user's default */
	bool may_vanish;       /**< a named file that is missing is no error */
	int64_t timeout_ns;    /**< for a participant's answer; 0: that of apus_stats_open() */
};

/** Collects the subjects. Returns an exit code; survey_free() is due in any case. */
int survey_take(const struct survey_scope *scope, struct subject **subjects_out);
void survey_free(struct subject *subjects);

/** Reads the setting stats.directory into `scope`, unless paths are named. Returns an exit code. */
int survey_scope_init(struct survey_scope *scope, char **paths, int path_count);

/** "participant", "writer" and so on. */
const char *row_kind(const struct apus_stats_row *row);
/** Whether the row has a name in place of a topic, and heads its subject. */
bool row_is_head(const struct apus_stats_row *row);
/** The row's problem, or that of its subject if it is the head. */
const char *row_problem(const struct subject *subject, const struct apus_stats_row *row);
/** The counter of that name, or NULL. */
const struct apus_stat *row_find(const struct apus_stats_row *row, const char *name);
/** The value of a counter; 0 if the row has none of that name. */
uint64_t row_value(const struct apus_stats_row *row, const char *name);

/** The subject that owns an endpoint, or NULL. */
const struct subject *survey_owner(const struct subject *subjects, const struct apus_guid *guid);
/** The same, but it also finds a subject that does not answer. */
const struct subject *survey_participant(const struct subject *subjects,
					 const struct apus_guid *guid);
/** Reads a GUID prefix in hexadecimal, as the names of sockets have it. */
bool survey_prefix_of(const char *name, struct apus_guid *guid_out);
/** Prints " NAME[PID]" for a subject; nothing for NULL. */
void print_process(const struct subject *subject);
/** Prints a line if the subject's counters are old or missing. */
void warn_if_old(FILE *to, const struct subject *subject);

/** Writes the counters in Prometheus's text format. Returns false without memory. */
bool metrics_print(FILE *to, const struct subject *subjects);
/** Serves them over HTTP until SIGINT or SIGTERM. Returns an exit code. */
int metrics_serve(const char *address, const struct survey_scope *scope);

#endif
