/* SPDX-License-Identifier: Apache-2.0 */
/* Picking one type of a compiled file; see load.h. */
#include "toolkit/idl/load.h"

#include "toolkit/idl/identity.h"
#include "toolkit/idl/unit.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* The last file that was loaded. */
static struct idl_unit unit;

static bool is_listed(const struct idl_type_node *n)
{
	const struct idl_item *item = idl_outline_find(&unit.outline, NULL, n->type.name);

	return item && item->keylist;
}

static struct idl_type_node *find(const char *name, char *error, size_t error_bytes)
{
	struct idl_type_node *found = NULL;
	bool has_pragmas = false; /* then they say which structs are topic types */

	for (const struct idl_item *i = unit.outline.first; i; i = i->next)
		has_pragmas |= i->keylist && strcmp(i->head->file, unit.types.main_file) == 0;
	for (struct idl_type_node *n = unit.types.first; n; n = n->next) {
		if (n->type.kind != APUS_KIND_STRUCT ||
		    (name ? strcmp(n->type.name, name) != 0
			  : !n->topic || n->foreign || (has_pragmas && !is_listed(n))))
			continue;
		if (found) {
			snprintf(error, error_bytes, "there are %s, %s and perhaps more: name one",
				 found->type.name, n->type.name);
			return NULL;
		}
		found = n;
	}
	if (found)
		return found;
	if (idl_unit_print_problems(&unit, name, "cannot be used") > 0)
		snprintf(error, error_bytes, "the type does not compile");
	else if (name)
		snprintf(error, error_bytes, "there is no struct %s in it", name);
	else
		snprintf(error, error_bytes, "there is no topic type in it");
	return NULL;
}

const struct apus_type *idl_load(const struct idl_input *input, const char *name, bool announce,
				 char *error, size_t error_bytes)
{
	struct idl_type_node *node;

	error[0] = '\0';
	if (access(input->path, R_OK) != 0) {
		snprintf(error, error_bytes, "%s", strerror(errno));
		return NULL;
	}
	if (idl_default_extensibility(input) < 0) {
		snprintf(error, error_bytes, "--extensibility takes final, appendable or mutable");
		return NULL;
	}
	idl_unit_fini(&unit);
	if (!idl_unit_compile(&unit, input, NULL)) {
		snprintf(error, error_bytes, "the file does not compile");
		return NULL;
	}
	node = find(name, error, error_bytes);
	if (node && announce)
		idl_load_identity(&unit.outline, input->extensibility, node);
	return node ? &node->type : NULL;
}
