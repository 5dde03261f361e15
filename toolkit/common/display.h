/* SPDX-License-Identifier: Apache-2.0 */
/* Untrusted names and large numbers, made fit for output. Any thread. */
#ifndef APUS_TOOLS_DISPLAY_H
#define APUS_TOOLS_DISPLAY_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/* The next two return one of eight buffers of the calling thread, which are used in turn. */

/** A name for a terminal: control characters and bytes that are not UTF-8 become \xNN. */
const char *shown(const char *text);
/** A size such as "512 B" or "1.5 MiB". */
const char *shown_bytes(uint64_t bytes);

/** Prints a JSON string of any length. Bytes that are not UTF-8 become U+FFFD. */
void print_json_text(FILE *to, const char *text);

#endif
