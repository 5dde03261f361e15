/* SPDX-License-Identifier: Apache-2.0 */
/* Compiling one file; see unit.h. */
#include "tools/idlc/unit.h"

#include "tools/idlc/names.h"

#include <idl/version.h>
#include <stdio.h>
#include <string.h>

/* The front end needs a marker that opens some existing path before any other marker. */
#define OPENING_MARKER "# 1 \"/dev/null\" 1 \"/dev/null\"\n"

/* Names that differ in case alone ("T t") are common, although the IDL standard forbids them. */
#define FLAGS                                                                             \
	(IDL_FLAG_EXTENDED_DATA_TYPES | IDL_FLAG_ANONYMOUS_TYPES | IDL_FLAG_ANNOTATIONS | \
	 IDL_FLAG_CASE_SENSITIVE)

int idl_default_extensibility(const struct idl_input *input)
{
	static const char *const names[] = {
		[IDL_FINAL] = "final", [IDL_APPENDABLE] = "appendable", [IDL_MUTABLE] = "mutable"};

	for (int i = IDL_FINAL; i <= IDL_MUTABLE; i++)
		if (!input->extensibility || strcmp(input->extensibility, names[i]) == 0)
			return i;
	return -1;
}

static void configure(idl_pstate_t *pstate, const struct idl_input *input,
		      const idl_pstate_t *settings)
{
	pstate->config.default_extensibility = idl_default_extensibility(input);
	if (!settings)
		return;
	pstate->config = settings->config;
	pstate->config.flags = FLAGS;
#if IDL_VERSION_MAJOR >= 11
	pstate->track_warning = settings->track_warning;
#endif
}

bool idl_unit_compile(struct idl_unit *unit, const struct idl_input *input,
		      const idl_pstate_t *settings)
{
	struct idl_tokens tokens;
	const char *text;

	*unit = (struct idl_unit){0};
	if (!idl_preprocess(input, &tokens, &unit->includes))
		return false;
	if (!idl_outline_build(&unit->outline, &tokens, input->legacy))
		return false;
	text = idl_outline_text(&unit->outline, NULL);
	if (!text || idl_create_pstate(FLAGS, NULL, &unit->pstate) != IDL_RETCODE_OK)
		return false;
	configure(unit->pstate, input, settings);
	if (idl_parse_string(unit->pstate, idl_printf(OPENING_MARKER "%s", text)) != IDL_RETCODE_OK)
		return false;
	idl_types_build(&unit->types, unit->pstate, &unit->outline, input->path);
	return true;
}

void idl_unit_fini(struct idl_unit *unit)
{
	idl_outline_fini(&unit->outline);
	if (unit->pstate)
		idl_delete_pstate(unit->pstate);
	idl_free_all();
	*unit = (struct idl_unit){0};
}

static bool print_problem(const char *problem, const char *name, const char *consequence)
{
	fprintf(stderr, "%s; %s %s\n", problem, name ? name : "the declaration", consequence);
	return true;
}

uint32_t idl_unit_print_problems(const struct idl_unit *unit, const char *name,
				 const char *consequence)
{
	uint32_t count = 0;

	for (const struct idl_item *i = unit->outline.first; i; i = i->next) {
		const bool wanted = name ? i->name && strcmp(i->name, name) == 0
					 : strcmp(i->first->file, unit->types.main_file) == 0;

		if (wanted && i->problem)
			count += print_problem(i->problem, i->name, consequence);
	}
	for (const struct idl_type_node *n = unit->types.declared; n; n = n->next_declared)
		if (n->problem && (name ? strcmp(n->type.name, name) == 0 : !n->foreign))
			count += print_problem(n->problem, n->type.name, consequence);
	return count;
}
