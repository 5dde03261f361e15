/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Back-end of Cyclone's IDL compiler: `idlc -l apus X.idl` writes X.h and X.c. The compiler finds
 * libcycloneddsidlapus.so by the usual library search, or takes its path.
 *
 * A type that Apus does not support is left out with a message, and so are the types that use it.
 * If that leaves the file without a topic type, nothing is written, unless the file declares none and
 * so exists to be included.
 */
#include "base/shared/refusal.h"
#include "toolkit/idl/amend.h"
#include "tools/idlc/clashes.h"
#include "tools/idlc/command.h"
#include "toolkit/idl/names.h"
#include "tools/idlc/print.h"
#include "toolkit/idl/unit.h"

#include <ctype.h>
#include <idl/file.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/** idlc calls this before it reads its options. Returns those of the back-end. */
__attribute__((visibility("default"))) const idlc_option_t **generator_options(void);

/** idlc calls this after parsing. Returns 0, or ends the process after messages. */
__attribute__((visibility("default"))) int generate(const idl_pstate_t *pstate,
						    const idlc_generator_config_t *config);

static struct idl_input input;
static int wants_python, wants_cpp, wants_accessors, wants_qualified_labels;

/* Without -b, an absolute path keeps the directories of the input out of the output's name. */
static const char *output_name(const idlc_generator_config_t *config, const char *extension)
{
	char *directory = getcwd(NULL, 0), *path = NULL, *name = NULL;
	const char *joined = input.path, *kept = NULL;

	if (directory && joined[0] != '/')
		joined = idl_printf("%s/%s", directory, joined);
	if (idl_normalize_path(joined, &path) >= 0 &&
	    idl_generate_out_file(path, config->output_dir, config->base_dir, extension, &name,
				  0) == IDL_RETCODE_OK)
		kept = idl_printf("%s", name);
	free(directory);
	free(path);
	free(name);
	return kept;
}

static const char *base_name(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash ? slash + 1 : path;
}

/* Files in different directories may have one name. What they declare or include tells them apart
 * (FNV-1a), wherever they are compiled. */
static uint32_t hash_text(uint32_t hash, const char *text)
{
	for (; *text; text++)
		hash = (hash ^ (unsigned char)*text) * UINT32_C(16777619);
	return hash;
}

static const char *guard_of(const struct idl_unit *unit, const char *header)
{
	uint32_t hash = UINT32_C(2166136261);
	char *guard;

	for (const struct idl_include *i = unit->includes; i; i = i->next)
		hash = hash_text(hash, i->name);
	for (const struct idl_item *i = unit->outline.first; i; i = i->next)
		if (i->name && strcmp(i->first->file, input.path) == 0)
			hash = hash_text(hash, i->name);
	guard = idl_printf("APUS_IDL_%s_%08x", base_name(header), hash);
	for (char *p = guard; *p; p++)
		*p = (char)(isalnum((unsigned char)*p) ? toupper((unsigned char)*p) : '_');
	return guard;
}

static bool cannot_write(const char *name)
{
	fprintf(stderr, "cannot write %s: %s\n", name, apus_refusal(errno));
	return false;
}

/* Closes a written file; a failed or half-written one is removed. */
static bool finish(FILE *file, const char *name, bool good)
{
	const bool has_failed = ferror(file);

	if (fclose(file) != 0 || has_failed)
		good = cannot_write(name);
	if (!good)
		unlink(name);
	return good;
}

static bool has_topic_type(const struct idl_types *types)
{
	for (const struct idl_type_node *n = types->first; n; n = n->next)
		if (n->topic && !n->foreign)
			return true;
	return false;
}

/* True for a struct or union that is not marked @nested. */
static bool is_for_topics(const struct idl_item *item)
{
	bool nested = false;

	for (const struct idl_lexeme *t = item->first; t < item->end; t++) {
		if (!t->in_annotation && *t->text)
			return !nested && (idl_token_is(t, "struct") || idl_token_is(t, "union"));
		nested |= idl_token_is(t, "nested") && !idl_token_is(t + 2, "FALSE");
	}
	return false;
}

/* Whether the file has lost no topic type, and still has a declaration for those that include it. */
static bool is_usable_helper(const struct idl_unit *unit)
{
	int usable = 0;

	for (const struct idl_item *i = unit->outline.first; i; i = i->next) {
		if (i->is_module || i->is_forward || strcmp(i->first->file, input.path) != 0)
			continue;
		if (i->problem && is_for_topics(i))
			return false;
		usable += !i->problem;
	}
	for (const struct idl_type_node *n = unit->types.declared; n; n = n->next_declared) {
		if (!n->problem || n->foreign)
			continue;
		if (idl_is_struct(n->node) ? !((const idl_struct_t *)n->node)->nested.value
					   : idl_is_union(n->node) &&
						     !((const idl_union_t *)n->node)->nested.value)
			return false;
		usable--;
	}
	return usable > 0;
}

static bool write_header(struct idl_unit *unit, const char *name, bool is_cpp)
{
	FILE *out = fopen(name, "we");

	if (!out)
		return cannot_write(name);
	if (is_cpp)
		idl_print_cpp(out, &unit->types, unit->includes, guard_of(unit, name),
			      wants_accessors);
	else
		idl_print_header(out, &unit->types, unit->includes, guard_of(unit, name));
	return finish(out, name, true);
}

static bool write_files(struct idl_unit *unit, const idlc_generator_config_t *config)
{
	const char *header = output_name(config, "h"),
		   *source = output_name(config, wants_python ? "py" : "c");
	FILE *out = header && source ? fopen(source, "we") : NULL;

	if (!out)
		return cannot_write(source ? source : "the output");
	if (wants_python)
		return finish(out, source, idl_print_python(out, &unit->types));
	idl_print_source(out, &unit->types, base_name(header));
	if (!finish(out, source, true))
		return false;
	if (write_header(unit, header, false) &&
	    (!(wants_cpp || wants_accessors) ||
	     write_header(unit, idl_printf("%spp", header), true)))
		return true;
	unlink(source);
	return false;
}

/* Gives the topic types that are printed their type information, from the front end's generator. */
static bool add_identities(struct idl_types *types, const idlc_generator_config_t *config)
{
	if (!config->generate_type_info || !config->generate_typeinfo_typemap)
		return true;
	for (struct idl_type_node *n = types->first; n; n = n->next) {
		idl_typeinfo_typemap_t made = {0};

		if (!n->topic || (n->foreign && !wants_python))
			continue;
		if (config->generate_typeinfo_typemap(types->pstate, n->node, &made) !=
		    IDL_RETCODE_OK)
			return false;
		n->type.type_information = made.typeinfo;
		n->type.type_information_bytes = (uint32_t)made.typeinfo_size;
		n->type.type_mapping = made.typemap;
		n->type.type_mapping_bytes = (uint32_t)made.typemap_size;
		if (!idl_amend_identity(&n->type)) {
			fprintf(stderr, "cannot read idlc's type information of %s\n",
				n->type.name);
			return false;
		}
	}
	return true;
}

static bool translate(struct idl_unit *unit, const idlc_generator_config_t *config)
{
	if (idl_unit_print_problems(unit, NULL, "is left out") > 0 &&
	    !has_topic_type(&unit->types) && !is_usable_helper(unit))
		return false;
	unit->types.qualifies_labels = wants_qualified_labels;
	if (!wants_python && !idl_names_distinct(&unit->types)) {
		fprintf(stderr, "%s\n", unit->types.problem);
		return false;
	}
	return add_identities(&unit->types, config) && write_files(unit, config);
}

const idlc_option_t **generator_options(void)
{
	static const idlc_option_t flags[] = {
		{IDLC_FLAG,
		 {.flag = &wants_python},
		 'f',
		 "python",
		 "",
		 "Write a Python module in place of C."},
		{IDLC_FLAG, {.flag = &wants_cpp}, 'f', "cpp", "", "Also write C++ types."},
		{IDLC_FLAG,
		 {.flag = &wants_accessors},
		 'f',
		 "accessors",
		 "",
		 "Also write C++ types, with x() and x(value) for each member."},
		{IDLC_FLAG,
		 {.flag = &wants_qualified_labels},
		 'f',
		 "qualified-labels",
		 "",
		 "Put the name of its enum before each label in C."},
	};
	static const idlc_option_t *options[] = {&flags[0], &flags[1], &flags[2], &flags[3], NULL};

	signal(SIGXFSZ, SIG_IGN); /* a file size limit then fails the write like a full disk */
	idl_require_own_version();
	idl_take_input(&input);
	return options;
}

int generate(const idl_pstate_t *pstate, const idlc_generator_config_t *config)
{
	struct idl_unit unit = {0};
	bool good;

	good = input.path && idl_unit_compile(&unit, &input, pstate) && translate(&unit, config);
	idl_unit_fini(&unit);
	if (good)
		return IDL_RETCODE_OK;
	/* idlc would blame the empty file that it has parsed. */
	fprintf(stderr, "Failed to compile '%s'\n", input.path ? input.path : "");
	exit(1);
}
