/* SPDX-License-Identifier: Apache-2.0 */
/* One IDL file from text to descriptors: the steps that the back-end and `--idl` share. */
#ifndef APUS_IDLC_UNIT_H
#define APUS_IDLC_UNIT_H

#include "toolkit/idl/source/outline.h"
#include "toolkit/idl/source/preprocess.h"
#include "toolkit/idl/types.h"

struct idl_unit {
	idl_pstate_t *pstate; /* the front end's tree; descriptors use its names */
	struct idl_outline outline;
	struct idl_include *includes;
	struct idl_types types;
};

/**
 * Preprocesses and parses a file, and builds the types that Apus supports. `settings` has the
 * options of a running idlc; NULL takes the defaults.
 * Returns false after messages on standard error. Call idl_unit_fini() in either case.
 */
bool idl_unit_compile(struct idl_unit *unit, const struct idl_input *input,
		      const idl_pstate_t *settings);

/** The front end's number for `input->extensibility`; -1 if there is no such word. */
int idl_default_extensibility(const struct idl_input *input);

/** Frees the unit, and everything else that idl_zalloc() gave. */
void idl_unit_fini(struct idl_unit *unit);

/**
 * Prints why types were left out: the one called `name`, or with NULL all of the main file.
 * `consequence` ends each line. Returns their number.
 */
uint32_t idl_unit_print_problems(const struct idl_unit *unit, const char *name,
				 const char *consequence);

#endif
