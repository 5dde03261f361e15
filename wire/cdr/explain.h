/* SPDX-License-Identifier: Apache-2.0 */
/* Names the member for which a sample could not be serialised or loaned. */
#ifndef APUS_WIRE_EXPLAIN_H
#define APUS_WIRE_EXPLAIN_H

#include <apus/type.h>

/** Records for apus_last_error() why the writer of `topic` could not encode a sample, such as
 *  `lines[2].text is longer than its bound of 8 bytes`. Returns APUS_EENCODING. Does not allocate. */
__attribute__((cold)) int apus_wire_fail_encoding(const char *topic, const struct apus_type *type,
						  const void *sample, bool key_only);

/** Records for apus_last_error() the member that keeps `type` from being filled in place. `refusal` says what the writer
 *  of `topic` cannot do. Returns APUS_ENOTSUP. Does not allocate. */
__attribute__((cold)) int apus_wire_fail_layout(const char *topic, const char *refusal,
						const struct apus_type *type, int representation);

#endif
