/* SPDX-License-Identifier: Apache-2.0 */
/* Prints a recorded or stored change on stdout, as one line of JSON. */
#ifndef APUS_TOOLS_CAPTURE_CHANGE_JSON_H
#define APUS_TOOLS_CAPTURE_CHANGE_JSON_H

#include <apus/raw.h>

#include "toolkit/mcap/format.h"

/** Zero-initialise. */
struct change_printer {
	struct mcap_buffer value, arena, text;
};

/** Without a type, or if the payload does not fit it, the line has the payload in Base64. */
void change_print(struct change_printer *p, const char *topic, const char *writer,
		  const struct apus_type *type, const struct apus_raw_sample *s);
void change_printer_fini(struct change_printer *p);

#endif
