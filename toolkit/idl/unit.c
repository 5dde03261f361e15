/* SPDX-License-Identifier: Apache-2.0 */
/* Compiling one file; see unit.h. */
#include "toolkit/idl/unit.h"

#include "toolkit/idl/names.h"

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

/* Two notices of the front end mislead. Apus takes the members of a base as the first members, as
 * XTypes does, so an appendable base is safe. warn_of_extensibility() replaces the other notice. */
#if IDL_VERSION_MAJOR >= 11
static bool (*users_choice)(idl_warning_t);

static bool is_wanted(idl_warning_t warning)
{
	return warning != IDL_WARN_INHERIT_APPENDABLE &&
	       warning != IDL_WARN_IMPLICIT_EXTENSIBILITY &&
	       (!users_choice || users_choice(warning));
}

static bool parse(idl_pstate_t *pstate, const char *text)
{
	bool good;

	users_choice = pstate->track_warning;
	pstate->track_warning = is_wanted;
	good = idl_parse_string(pstate, text) == IDL_RETCODE_OK;
	pstate->track_warning = users_choice;
	return good;
}
#else
static bool parse(idl_pstate_t *pstate, const char *text)
{
	const size_t count = pstate->config.n_disable_warnings;
	idl_warning_t *muted = idl_zalloc((count + 2) * sizeof(*muted));
	bool good;

	for (size_t i = 0; i < count; i++)
		muted[i] = pstate->config.disable_warnings[i];
	muted[count] = IDL_WARN_INHERIT_APPENDABLE;
	muted[count + 1] = IDL_WARN_IMPLICIT_EXTENSIBILITY;
	pstate->config.disable_warnings = muted;
	pstate->config.n_disable_warnings = count + 2;
	good = idl_parse_string(pstate, text) == IDL_RETCODE_OK;
	pstate->config.n_disable_warnings = count;
	return good;
}
#endif

/* Names the file's first type that is final only by default. */
static void warn_of_extensibility(const struct idl_unit *unit)
{
	if (unit->pstate->config.default_extensibility != IDL_DEFAULT_EXTENSIBILITY_UNDEFINED)
		return;
	for (const struct idl_type_node *n = unit->types.first; n; n = n->next) {
		const struct idl_item *item =
			n->type.kind >= APUS_KIND_STRUCT && !n->foreign
				? idl_outline_find(&unit->outline, NULL, n->type.name)
				: NULL;

		if (!item || item->extensibility)
			continue;
		idl_warning(
			unit->pstate, IDL_WARN_IMPLICIT_EXTENSIBILITY, idl_location(n->node),
			"%s states no extensibility, so it is final. XTypes would make it appendable. "
			"Pass --extensibility (-x) with what the compiler of its peers chooses",
			n->type.name);
		return;
	}
}

bool idl_unit_compile(struct idl_unit *unit, const struct idl_input *input,
		      const idl_pstate_t *settings)
{
	struct idl_tokens tokens;
	const char *text;

	*unit = (struct idl_unit){0};
	if (!idl_preprocess(input, &tokens, &unit->includes))
		return false;
	if (!idl_outline_build(&unit->outline, &tokens))
		return false;
	text = idl_outline_text(&unit->outline, NULL);
	if (!text || idl_create_pstate(FLAGS, NULL, &unit->pstate) != IDL_RETCODE_OK)
		return false;
	configure(unit->pstate, input, settings);
	if (!parse(unit->pstate, idl_printf(OPENING_MARKER "%s", text)))
		return false;
	idl_types_build(&unit->types, unit->pstate, &unit->outline, input->path);
	warn_of_extensibility(unit);
	return true;
}

void idl_unit_fini(struct idl_unit *unit)
{
	idl_outline_fini(&unit->outline);
	idl_types_fini(&unit->types);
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
