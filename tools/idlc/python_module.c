/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the types and constants of an IDL file, with those that it includes, for the Python printer. */
#include "toolkit/idl/names.h"
#include "tools/idlc/print.h"
#include "tools/idlc/print_python.h"

#include <string.h>

static const struct apus_type *type_of_literal(const void *literal)
{
	switch (idl_type(literal)) {
	case IDL_BOOL: return &apus_type_bool;
	case IDL_CHAR: return &apus_type_char;
	case IDL_OCTET:
	case IDL_UINT8: return &apus_type_uint8;
	case IDL_INT8: return &apus_type_int8;
	case IDL_SHORT:
	case IDL_INT16: return &apus_type_int16;
	case IDL_USHORT:
	case IDL_UINT16: return &apus_type_uint16;
	case IDL_LONG:
	case IDL_INT32: return &apus_type_int32;
	case IDL_ULONG:
	case IDL_UINT32: return &apus_type_uint32;
	case IDL_LLONG:
	case IDL_INT64: return &apus_type_int64;
	case IDL_ULLONG:
	case IDL_UINT64: return &apus_type_uint64;
	case IDL_FLOAT: return &apus_type_float32;
	case IDL_DOUBLE: return &apus_type_float64;
	case IDL_STRING: return &apus_type_string;
	default: return NULL;
	}
}

static struct python_item constant_of(const idl_const_t *node, const char *name)
{
	const void *value = node->const_expr, *type = node->type_spec;

	if (idl_is_enumerator(value))
		return (struct python_item){name, &apus_type_int32,
					    &((const idl_enumerator_t *)value)->value.value};
	while (idl_is_declarator(type) && strcmp(idl_identifier(type), IDL_WCHAR_UNIT) != 0)
		type = idl_type_spec(type);
	return (struct python_item){
		name, idl_is_declarator(type) ? &apus_type_wchar : type_of_literal(value),
		&((const idl_literal_t *)value)->value};
}

/* Returns the new count. With NULL items it only counts. */
static size_t add_constants(const void *list, const char *scope, struct python_item *items,
			    size_t count)
{
	for (const void *node = list; node; node = idl_next(node)) {
		struct python_item item = {0};

		if (idl_is_module(node))
			count = add_constants(((const idl_module_t *)node)->definitions,
					      idl_printf("%s%s::", scope, idl_identifier(node)),
					      items, count);
		if (idl_is_const(node))
			item = constant_of(node, idl_printf("%s%s", scope, idl_identifier(node)));
		if (items && item.type)
			items[count] = item;
		count += item.type != NULL;
	}
	return count;
}

bool idl_print_python(FILE *out, const struct idl_types *types)
{
	size_t count = add_constants(types->pstate->root, "", NULL, 1);
	struct python_item *items;

	for (const struct idl_type_node *n = types->first; n; n = n->next)
		count++;
	items = idl_zalloc(count * sizeof(*items));
	count = add_constants(types->pstate->root, "", items, 0);
	for (const struct idl_type_node *n = types->first; n; n = n->next)
		if (n->node)
			items[count++] = (struct python_item){n->type.name, &n->type};
	return print_python(out, items, count);
}
