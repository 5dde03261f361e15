/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The encoding of a row inside a block. Each record says how it differs from the previous one:
 *
 *     number   the row's `kind`, shifted left by 4, plus enum record_part
 *     numbers  the differences of id, sequence number, source time and reception time
 *     16 bytes the instance, with RECORD_INSTANCE
 *     16 bytes its alias, with RECORD_ALIAS
 *     number   the count of `heard`, and a GUID and a number for each, with RECORD_HEARD
 *     number   the size of the payload, which follows
 *
 * A number is an unsigned LEB128, and a difference is zigzag-encoded first. Both calls keep the previous
 * row in `state`, which is all zero at the start of a block.
 */
#ifndef APUS_STORE_RECORD_H
#define APUS_STORE_RECORD_H

#include "store/database/database.h"

/** The most that a record takes beside its payload. */
#define RECORD_HEAD_BYTES 256

/** Writes a record, and returns its end. */
uint8_t *record_write(uint8_t *at, struct row *state, const struct row *row);
/** Reads a record into `state`, which then points into it. Returns its end, or NULL if it is malformed. */
const uint8_t *record_read(const uint8_t *at, const uint8_t *end, struct row *state);

#endif
