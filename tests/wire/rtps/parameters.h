/* SPDX-License-Identifier: Apache-2.0 */
/* Walks the raw parameters of an inline QoS list, independently of the parser under test. */
#ifndef APUS_TESTS_WIRE_RTPS_PARAMETERS_H
#define APUS_TESTS_WIRE_RTPS_PARAMETERS_H

#include "wire/bytes.h"

struct parameter {
	uint16_t pid;
	uint16_t bytes;
	const uint8_t *value;
};

/** Takes the parameter at *offset_bytes, which is 0 at first, and advances the offset. Returns false at the
 *  sentinel, and for a list that is cut off. */
static inline bool parameter_next(const uint8_t *list, uint32_t list_bytes, bool little_endian,
				  uint32_t *offset_bytes, struct parameter *out)
{
	if (*offset_bytes > list_bytes)
		return false;
	struct apus_wire_cursor r = apus_wire_cursor_make(
		list + *offset_bytes, list_bytes - *offset_bytes, little_endian);
	struct parameter p;

	p.pid = apus_wire_take_u16(&r);
	p.bytes = apus_wire_take_u16(&r);
	p.value = apus_wire_take(&r, p.bytes);
	if (r.failed || p.pid == 1 /* PID_SENTINEL */)
		return false;
	*offset_bytes = (uint32_t)(r.at - list);
	*out = p;
	return true;
}

#endif
