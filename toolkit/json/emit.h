/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Prints the JSON lines of the commands, and takes care of commas, brackets and escapes. Jansson cannot
 * do that: it refuses peers' names that are not UTF-8, and has no unsigned 64-bit integers.
 *
 * Each thread has one open line, for which it holds the stream's lock. A `key` is NULL inside an array.
 * Nothing allocates, and write errors show in ferror().
 */
#ifndef APUS_TOOLS_JSON_EMIT_H
#define APUS_TOOLS_JSON_EMIT_H

#include <stdint.h>
#include <stdio.h>

/** Opens a line, which is an object. */
void emit_begin(FILE *to);
/** Closes all that is open, and ends the line. */
void emit_end(void);

/* Objects and arrays nest up to 64 deep. emit_close() closes the innermost. */
void emit_object(const char *key);
void emit_array(const char *key);
void emit_close(void);

/** Prints nothing if `text` is NULL. Bytes that are not UTF-8 become U+FFFD. */
void emit_text(const char *key, const char *text);
void emit_bool(const char *key, bool value);
void emit_int(const char *key, int64_t value);
void emit_uint(const char *key, uint64_t value);
/** A value that is not finite becomes null. */
void emit_real(const char *key, double value, int decimals);
void emit_base64(const char *key, const uint8_t *data, size_t bytes);
/** Prints a value that is JSON already. */
void emit_json(const char *key, const char *json);

#endif
