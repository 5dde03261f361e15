/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Plans of keys (wire/cdr/key.h), shared: endpoints of one type have the same. They are immutable, so that whoever has
 * one reads it on any thread.
 */
#ifndef APUS_DATAPLANE_KEYPLAN_H
#define APUS_DATAPLANE_KEYPLAN_H

#include "wire/cdr/key_path.h"

/** A plan as apus_wire_keyplan_init() prepares it, to be released. Any thread. Returns errors of that, and
 *  APUS_ENOMEM. With `hides_keys` the hash of a short key is an MD5 too, as DDS Security asks. */
int apus_dp_keyplan_acquire(const struct apus_type *type, size_t limit_bytes, bool hides_keys,
			    const struct apus_wire_keyplan **plan_out);
/** The key path of an acquired plan, or NULL if it has none for this representation. */
const struct apus_wire_key_path *apus_dp_keyplan_path(const struct apus_wire_keyplan *plan,
						      bool xcdr2);
/** The last one frees it. NULL is allowed. Any thread. */
void apus_dp_keyplan_release(const struct apus_wire_keyplan *plan);

#endif
