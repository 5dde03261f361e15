/* SPDX-License-Identifier: Apache-2.0 */
/* Names that IDL allows; see idl_names.h. */
#include "control/types/idl_names.h"

#include <inttypes.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LETTERS      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define SUFFIX_BYTES sizeof("_4294967295")

struct name {
	bool is_module;
	char text[];
};

/* IDL 4.2 §7.2.4. Interop: Foxglove's parser 1.1 also reserves "byte", and Cyclone DDS's "annotation". */
static const char keywords[] =
	" abstract alias annotation any attribute bitfield bitmask bitset boolean byte case char component connector"
	" const consumes context custom default double emits enum eventtype exception factory false finder fixed float"
	" getraises getter home import in inout int8 int16 int32 int64 interface local long manages map mirrorport"
	" module multiple native object octet oneway out port porttype primarykey private provides public publishes"
	" raises readonly sequence setraises setter short string struct supports switch true truncatable typedef"
	" typeid typename typeprefix uint8 uint16 uint32 uint64 union unsigned uses valuebase valuetype void wchar"
	" wstring ";

bool apus_ctl_idl_is_keyword(const char *text, size_t bytes)
{
	char word[16];

	if (bytes > sizeof(word) - 3)
		return false;
	snprintf(word, sizeof(word), " %.*s ", (int)bytes, text);
	return strcasestr(keywords, word) != NULL;
}

const char *apus_ctl_idl_last_part(const char *name)
{
	for (const char *colons; (colons = strstr(name, "::"));)
		name = colons + 2;
	return name;
}

static int compare(const void *a, const void *b)
{
	return strcasecmp(((const struct name *)a)->text, ((const struct name *)b)->text);
}

void apus_ctl_idl_names_fini(struct apus_ctl_idl_names *names)
{
	tdestroy(names->declared, free);
	tdestroy(names->inner, free);
}

/* An identifier starts with a letter. The result has room for a suffix, and is NULL without memory. */
static struct name *spell(const char *scope, const char *text, size_t bytes)
{
	struct name *n =
		calloc(1, sizeof(*n) + strlen(scope) + strlen("::x") + bytes + SUFFIX_BYTES);
	char *at;

	if (!n)
		return NULL;
	at = stpcpy(stpcpy(n->text, scope), *scope ? "::" : "");
	if (bytes == 0 || !strchr(LETTERS, *text))
		*at++ = 'x';
	for (size_t i = 0; i < bytes; i++)
		*at++ = (char)(strchr(LETTERS "0123456789", text[i]) ? text[i] : '_');
	return n;
}

/* Passes `n` to a tree. Returns the tree's equal name, or NULL without memory. */
static const struct name *enter(struct apus_ctl_idl_names *names, void **tree, struct name *n)
{
	struct name **node = n ? tsearch(n, tree, compare) : NULL;

	names->failed |= !node;
	if (!node || *node != n)
		free(n);
	return node ? *node : NULL;
}

static size_t part_bytes(const char *name)
{
	const char *colons = strstr(name, "::");

	return colons ? (size_t)(colons - name) : strlen(name);
}

void apus_ctl_idl_note_inner(struct apus_ctl_idl_names *names, const char *name)
{
	for (;; name += part_bytes(name) + 2) {
		enter(names, &names->inner, spell("", name, part_bytes(name)));
		if (!name[part_bytes(name)])
			return;
	}
}

static bool is_allowed(const struct apus_ctl_idl_names *names, const char *scope,
		       const struct name *n, bool is_referred_to)
{
	struct name *const *same = tfind(n, &names->declared, compare);
	const char *part = apus_ctl_idl_last_part(n->text);

	if (same && !(n->is_module && (*same)->is_module && strcmp(n->text, (*same)->text) == 0))
		return false;
	if (is_referred_to &&
	    (apus_ctl_idl_is_keyword(part, strlen(part)) || tfind(n, &names->inner, compare)))
		return false;
	return strcasecmp(part, apus_ctl_idl_last_part(scope)) != 0;
}

const char *apus_ctl_idl_declare(struct apus_ctl_idl_names *names, const char *scope,
				 const char *name, bool is_referred_to)
{
	for (name += strspn(name, ":");; name += part_bytes(name) + 2) {
		const bool is_module = name[part_bytes(name)] != '\0';
		struct name *n = spell(scope, name, part_bytes(name));
		const struct name *declared;

		if (n) {
			char *end = n->text + strlen(n->text);

			n->is_module = is_module;
			while (!is_allowed(names, scope, n, is_referred_to))
				snprintf(end, SUFFIX_BYTES, "_%" PRIu32, ++names->suffix);
		}
		declared = enter(names, &names->declared, n);
		if (names->failed)
			return "";
		scope = declared->text;
		if (!is_module)
			return scope;
	}
}
