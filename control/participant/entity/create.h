/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the endpoint options of a program of any release. The calls return 0, APUS_EINVAL or APUS_ENOTSUP. */
#ifndef APUS_CONTROL_ENTITY_CREATE_H
#define APUS_CONTROL_ENTITY_CREATE_H

#include "control/participant/entity/reader_kind.h"

/** Copies a struct that begins with its size into a struct of this release, and zeroes the rest. */
int apus_ctl_read_options(const void *given, size_t min_bytes, void *out, size_t out_bytes);
/** `*options_out` gets all options in the layout of this release, or zeros. */
int apus_ctl_read_writer_options(const struct apus_writer_options *given,
				 struct apus_writer_options *options_out);
int apus_ctl_read_reader_options(const struct apus_reader_options *given,
				 struct apus_reader_options *options_out);

#endif
