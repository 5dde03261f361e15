/* SPDX-License-Identifier: Apache-2.0 */
/* Passes the declarations of an IDL file to the C++ printer. */
#include "tools/idlc/cpp/cpp.h"
#include "toolkit/idl/names.h"
#include "tools/idlc/print.h"

static const char *name_of(const struct apus_type *type)
{
	return type->name;
}

static const struct apus_type *base_of(const struct apus_type *type)
{
	return idl_type_of(type)->base;
}

static void print_constant(struct cpp_file *file, struct idl_types *types, const idl_const_t *node)
{
	const struct apus_type *type = idl_types_of_spec(types, node->type_spec);
	const void *image = &((const idl_literal_t *)node->const_expr)->value;
	const char *name;

	if (!type)
		return;
	if (idl_is_enumerator(node->const_expr))
		image = &((const idl_enumerator_t *)node->const_expr)->value.value;
	if (type->kind == APUS_KIND_STRING)
		type = &apus_type_string; /* a literal holds a pointer, whatever its bound */
	name = cpp_enter(file, idl_scoped_text(node, "::"));
	fprintf(file->out, "\ninline %s;\n", cpp_constant(file, name, type, image));
}

static void print_aliases(struct cpp_file *file, struct idl_types *types, const idl_typedef_t *node)
{
	for (const void *d = node->declarators; d; d = idl_next(d)) {
		const struct apus_type *type = idl_types_of_spec(types, d);
		const char *name = cpp_enter(file, idl_scoped_text(d, "::"));

		if (type)
			fprintf(file->out, "\nusing %s = %s;\n", name, cpp_type(file, type));
	}
}

static bool shares_flags(const struct idl_types *types, const idl_bitmask_t *node)
{
	for (const void *flag = node->bit_values; flag; flag = idl_next(flag))
		if (idl_is_shared_label(types, flag))
			return true;
	return false;
}

static void print_cpp_type(struct cpp_file *file, const struct idl_types *types, const void *node)
{
	const struct idl_type_node *n = idl_types_of_node(types, node);

	switch (n ? n->type.kind : 0) {
	case APUS_KIND_ENUM: cpp_print_enum(file, &n->type); break;
	case APUS_KIND_BITMASK: cpp_print_bitmask(file, &n->type, shares_flags(types, node)); break;
	case APUS_KIND_UNION: cpp_print_union(file, &n->type); break;
	case APUS_KIND_STRUCT:
		cpp_begin_struct(file, &n->type);
		cpp_end_struct(file, &n->type);
		break;
	default: break;
	}
}

static void print_definitions(struct cpp_file *file, struct idl_types *types, const void *list)
{
	for (const void *node = list; node; node = idl_next(node)) {
		if (idl_is_module(node))
			print_definitions(file, types, ((const idl_module_t *)node)->definitions);
		else if (!idl_in_main_file(types, node))
			continue;
		else if (idl_is_const(node))
			print_constant(file, types, node);
		else if (idl_is_typedef(node))
			print_aliases(file, types, node);
		else
			print_cpp_type(file, types, node);
	}
}

void idl_print_cpp(FILE *out, struct idl_types *types, const struct idl_include *includes,
		   const char *guard, bool has_accessors)
{
	struct cpp_file file = {
		.out = out, .name_of = name_of, .base_of = base_of, .has_accessors = has_accessors};

	fprintf(out,
		"// Made from IDL by the Apus back-end of idlc. Do not edit.\n"
		"#ifndef %s\n#define %s\n\n#include <apus/cpp/print.hpp>\n",
		guard, guard);
	for (; includes; includes = includes->next)
		idl_print_include(out, includes->name, "hpp");
	print_definitions(&file, types, types->pstate->root);
	for (const struct idl_type_node *n = types->first; n; n = n->next)
		if (!n->foreign && n->type.kind >= APUS_KIND_STRUCT)
			cpp_print_mapping(&file, &n->type, n->symbol);
		else if (!n->foreign && n->type.kind == APUS_KIND_ENUM)
			cpp_print_labels(&file, &n->type);
	cpp_leave(&file);
	fputs("\n#endif\n", out);
}
