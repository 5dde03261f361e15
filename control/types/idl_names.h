/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Gives the parts of a type names that IDL allows.
 *
 * A type may come from Python or from a peer, so any text can be a name. IDL 4.2 §7.2.3 and §7.5 ask for more: the
 * names of a scope differ in more than their case, none repeats the name of the scope, and none is a keyword.
 * A name that breaks a rule gets a number as its suffix. One thread uses a set of names.
 */
#ifndef APUS_CONTROL_TYPES_IDL_NAMES_H
#define APUS_CONTROL_TYPES_IDL_NAMES_H

#include <stddef.h>
#include <stdint.h>

/** Zero-initialise. The results of the calls live as long as the set, and are "" once `failed` is set. */
struct apus_ctl_idl_names {
	void *declared, *inner; /* tsearch() trees */
	uint32_t suffix;
	bool failed; /**< there was no memory */
};

void apus_ctl_idl_names_fini(struct apus_ctl_idl_names *names);

/** Notes a name that an inner scope will declare, and that would hide a global name from there. */
void apus_ctl_idl_note_inner(struct apus_ctl_idl_names *names, const char *name);

/**
 * Declares a name in a scope, and returns its scoped form. `scope` is "" or an earlier result. Each part of `name`
 * before a "::" is a module. A keyword stays, for the caller to escape, unless other declarations refer to the name:
 * Foxglove's parser takes no escape in a scoped name, and no leading "::" either.
 */
const char *apus_ctl_idl_declare(struct apus_ctl_idl_names *names, const char *scope,
				 const char *name, bool is_referred_to);

/** The part of a scoped name behind its last "::". */
const char *apus_ctl_idl_last_part(const char *name);
/** Whether an identifier needs a leading underscore. */
bool apus_ctl_idl_is_keyword(const char *text, size_t bytes);

#endif
