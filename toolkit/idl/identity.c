/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reading type information from Cyclone's generated C; see identity.h. The bytes stand there as
 *   #define TYPE_INFO_CDR_m_T (unsigned char []){ 0x60, 0x00, … }
 * with TYPE_MAP_CDR_ for the mapping. Version 11 adds a `const`.
 *
 * Only the Apus back-end can undo IDL_MARK, and take a mutable union, so it compiles such types. It is not
 * used for all types, because the commands can be installed without it.
 */
#include "toolkit/idl/identity.h"

#include "toolkit/idl/amend.h"
#include "toolkit/idl/locate.h"
#include "toolkit/idl/names.h"
#include "toolkit/idl/source/idlc.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool has_mutable_union(const struct apus_type *type)
{
	bool has = type->kind == APUS_KIND_UNION && type->extensibility == APUS_MUTABLE;

	for (uint32_t i = 0; i < type->member_count && !has; i++)
		has = has_mutable_union(type->members[i].type);
	return has || (type->element && has_mutable_union(type->element));
}

/* Returns the C file that idlc makes of `idl`; NULL with the reason in `*why_out`. */
static const char *generate(const char *directory, const char *idl, const char *extensibility,
			    const struct apus_type *type, const char **why_out)
{
	const char *path = idl_printf("%s/type.idl", directory);
	const char *back_end = (idl && strstr(idl, IDL_MARK)) || has_mutable_union(type)
				       ? idl_locate_back_end()
				       : "c";
	const char *const arguments[] = {"idlc",
					 "-l",
					 back_end,
					 "-f",
					 "case-sensitive",
					 "-x",
					 extensibility ? extensibility : "final",
					 "-o",
					 directory,
					 path,
					 NULL};
	char *output, *messages;
	int status;

	if (!back_end)
		*why_out = "the IDL back-end is missing; install libapus-dev";
	if (!idl || !back_end || !idl_write_file(path, idl))
		return NULL;
	status = idl_run_idlc(directory, arguments, &output, &messages);
	if (status < 0)
		*why_out = idl_why_not_run(status);
	if (status != 0)
		return NULL;
	path = idl_printf("%s/type.c", directory);
	if (idl_is_whole(path))
		return idl_read_file(path, NULL);
	*why_out = "idlc has no room for its output";
	return NULL;
}

/* The bytes of one array; NULL if it is not there. */
static const uint8_t *find_bytes(const char *text, const char *macro, const char *array,
				 const struct idl_type_node *node, uint32_t *count_out)
{
	/* Without the "_" that node->c_name has after a keyword of C. */
	const char *c_name = idl_scoped_text(node->node, "_");
	const char *own = strstr(text, idl_printf(" %s_%s[] = ", node->symbol, array));
	const char *at = own ? own : strstr(text, idl_printf("#define %s_%s (", macro, c_name));
	const char *end = at ? strchr(at, '}') : NULL;
	uint8_t *bytes;
	uint32_t count = 0;

	if (!end)
		return NULL;
	bytes = idl_zalloc((size_t)(end - at) / 4 + 1);
	for (at = strchr(at, '{'); at && (at = strstr(at, "0x")) && at < end; at += 2)
		bytes[count++] = (uint8_t)strtoul(at, NULL, 16);
	*count_out = count;
	return count ? bytes : NULL;
}

static bool set_identity(const char *text, struct idl_type_node *node)
{
	uint32_t information_bytes, mapping_bytes;
	const uint8_t *information =
		find_bytes(text, "TYPE_INFO_CDR", "information", node, &information_bytes);
	const uint8_t *mapping = find_bytes(text, "TYPE_MAP_CDR", "mapping", node, &mapping_bytes);

	if (!information || !mapping)
		return false;
	node->type.type_information = information;
	node->type.type_information_bytes = information_bytes;
	node->type.type_mapping = mapping;
	node->type.type_mapping_bytes = mapping_bytes;
	return idl_amend_identity(&node->type);
}

void idl_load_identity(struct idl_outline *outline, const char *extensibility,
		       struct idl_type_node *node)
{
	const char *why = "idlc makes none for it", *directory, *text = NULL;

	if (!node->topic)
		return;
	directory = idl_scratch_create();
	if (directory) {
		text = generate(directory, idl_outline_text(outline, node->type.name),
				extensibility, &node->type, &why);
		idl_scratch_remove(directory);
	}
	if (!text || !set_identity(text, node))
		fprintf(stderr, "warning: %s has no type information and is matched by name: %s\n",
			node->type.name, why);
}
