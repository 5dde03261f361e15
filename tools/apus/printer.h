/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Prints samples on stdout, one a line, for `apus sub`.
 *
 * The JSON form is a contract with scripts: {"topic","writer","seq","source_time","state","data"}.
 * source_time is in nanoseconds since 1970, or null if the writer sent none. In a line that is not
 * alive, data holds the key fields.
 */
#ifndef APUS_TOOLS_PRINTER_H
#define APUS_TOOLS_PRINTER_H

#include <apus/raw.h>

#include "toolkit/json/json.h"

#define TOPIC_JSON_BYTES 2048

/** Zero-initialise, fill in the first three fields, and set a type. */
struct printer {
	char topic_json[TOPIC_JSON_BYTES]; /**< the topic's name as a JSON string */
	bool as_json;
	bool shortens;     /**< long arrays and strings */
	const char *topic; /**< if not NULL, a line of text names it too */
	uint64_t left_out; /**< samples that could not be printed */
	/* Private. */
	const struct apus_type *type;
	void *sample;
	struct buffer arena, json;
};

/** Sets the type of the samples that follow. Returns false without memory. */
bool printer_set_type(struct printer *printer, const struct apus_type *type);
void printer_fini(struct printer *printer);

/**
 * Prints a sample, or complains and returns false. The caller goes on then, because one writer's bad
 * sample must not end the output of all others.
 */
bool printer_print(struct printer *printer, const struct apus_sample *sample);
/** Prints the second line of a sample that has also disposed of its instance. */
void printer_print_dispose(struct printer *printer, const struct apus_sample *sample);
/** Prints a change as its writer sent it. Without a type or a payload, `data` is null, and the payload or the
 *  key hash follows in Base64. */
void printer_print_raw(struct printer *printer, const struct apus_type *type,
		       const struct apus_raw_sample *change);

/** Complains that stdout cannot be written, unless its reader has left. Returns EXIT_FAILED. */
int printer_complain_output(void);

#endif
