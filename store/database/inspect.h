/* SPDX-License-Identifier: Apache-2.0 */
/* Shows what a store's file holds. A store may be using the file. Each call returns an exit code. */
#ifndef APUS_STORE_INSPECT_H
#define APUS_STORE_INSPECT_H

#include "store/database/database.h"
#include "toolkit/common/topics.h"

struct inspection {
	struct topics *topics;
	const char *stream, *writer; /**< a name, and a GUID as text; NULL: any */
	int64_t first_seq, last_seq; /**< of the samples to print */
	bool as_json;                /**< of the list */
};

/** Prints a line for each origin: what the file holds of it, and what it lacks. */
int inspect_list(const char *path, struct catalog *catalog, const struct inspection *wanted);
/** Prints each change as a line of JSON, one origin after the other. */
int inspect_print(const char *path, struct catalog *catalog, const struct inspection *wanted);

#endif
