/* SPDX-License-Identifier: Apache-2.0 */
/* The names of the nodes in the front end's tree; see types.h. */
#include "toolkit/idl/names.h"
#include "toolkit/idl/types.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

char *idl_scoped_text(const void *node, const char *separator)
{
	const char *name = idl_identifier(node);
	char *text = idl_printf("%s", name ? name : "");

	for (const idl_node_t *up = idl_parent(node); up; up = idl_parent(up))
		if (idl_is_module(up))
			text = idl_printf("%s%s%s", idl_identifier(up), separator, text);
	return text;
}

const char *idl_c_name(const void *node)
{
	return idl_c_identifier(idl_scoped_text(node, "_"));
}

bool idl_in_main_file(const struct idl_types *types, const void *node)
{
	const idl_location_t *location = idl_location(node);

	return location && location->first.file &&
	       strcmp(location->first.file->name, types->main_file) == 0;
}

bool idl_is_shared_label(const struct idl_types *types, const void *label)
{
	return types->qualifies_labels ||
	       tfind(label, &types->shared_labels, idl_compare_addresses);
}

const char *idl_c_label(const struct idl_types *types, const void *label)
{
	if (!idl_is_shared_label(types, label))
		return idl_c_name(label);
	return idl_printf("%s_%s", idl_scoped_text(idl_parent(label), "_"), idl_identifier(label));
}

static void remove_marks(char *name)
{
	char *mark = strstr(name, IDL_MARK);

	if (mark)
		*mark = '\0';
}

static void restore_label(struct idl_types *types, void *node)
{
	const char *value = strstr(idl_identifier(node), IDL_MARK_VALUE);

	if (value && idl_is_enumerator(node))
		((idl_enumerator_t *)node)->value.value =
			(int32_t)strtoul(value + strlen(IDL_MARK_VALUE), NULL, 10);
	if (strstr(idl_identifier(node), IDL_MARK_TAKEN))
		tsearch(node, &types->shared_labels, idl_compare_addresses);
}

static void restore_keys(idl_struct_t *node)
{
	for (const char *mark = idl_identifier(node); (mark = strstr(mark, IDL_MARK_KEY)); mark++) {
		unsigned long idx = strtoul(mark + strlen(IDL_MARK_KEY), NULL, 10);

		for (idl_member_t *member = node->members; member; member = idl_next(member))
			member->key.value |= idx-- == 0;
	}
}

/* The front end reads the value of an enumerator as unsigned, so a negative case gets a literal. */
static void restore_cases(idl_union_t *node)
{
	for (idl_case_t *c = node->cases; c; c = idl_next(c))
		for (idl_case_label_t *label = c->labels; label; label = idl_next(label)) {
			idl_enumerator_t *e = label->const_expr;
			idl_literal_t *literal;

			if (!idl_is_enumerator(e) || (int32_t)e->value.value >= 0)
				continue;
			literal = idl_zalloc(sizeof(*literal));
			literal->node = (idl_node_t){.mask = IDL_LITERAL | IDL_LONG,
						     .references = 1,
						     .parent = &label->node};
			literal->value.int32 = (int32_t)e->value.value;
			label->const_expr = literal;
			e->node.references--;
		}
}

void idl_restore_names(struct idl_types *types, void *list)
{
	for (idl_node_t *node = list; node; node = idl_next(node)) {
		if (idl_is_module(node))
			idl_restore_names(types, ((idl_module_t *)node)->definitions);
		else if (idl_is_typedef(node))
			idl_restore_names(types, ((idl_typedef_t *)node)->declarators);
		else if (idl_is_struct(node))
			restore_keys((idl_struct_t *)node);
		else if (idl_is_union(node))
			restore_cases((idl_union_t *)node);
		else if (idl_is_enum(node))
			idl_restore_names(types, ((idl_enum_t *)node)->enumerators);
		else if (idl_is_bitmask(node))
			idl_restore_names(types, ((idl_bitmask_t *)node)->bit_values);
		else if (idl_is_enumerator(node) || idl_is_bit_value(node))
			restore_label(types, node);
		if (idl_name(node))
			remove_marks(idl_name(node)->identifier);
	}
}
