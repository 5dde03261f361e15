/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Corrects the type information that the front end makes. It calls an int8 a char (release 0.10), and
 * sees only stand-ins for wstring and wchar (source/outline.h).
 *
 * An int8 becomes an alias of char, and only in the complete TypeObjects. So Cyclone DDS 0.10 can still read
 * them, and the minimal hash, by which peers match, stays that of its own and of earlier generated code.
 */
#ifndef APUS_IDLC_AMEND_H
#define APUS_IDLC_AMEND_H

#include <apus/type.h>

/** Replaces the type information and the mapping of a struct where they are wrong. The new bytes live until
 *  idl_free_all(). Returns false, and leaves the type without either, if the mapping cannot be read. */
bool idl_amend_identity(struct apus_type *type);

#endif
