/* SPDX-License-Identifier: Apache-2.0 */
/* The tree of the imported files; see tree.h. */
#include "tools/qos/tree.h"

#include <ctype.h>
#include <errno.h>
#include <expat.h>
#include <iconv.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "toolkit/common/display.h"
#include "toolkit/common/terminal.h"

#define MEMORY_BYTES_MAX ((size_t)1 << 30)
#define FILE_BYTES_MAX   ((size_t)64 << 20)
#define DEPTH_MAX        100

/* The `user` of an element that the import has used. */
struct usage {
	const char *path; /* of a file's root */
	const char *remark;
	bool is_loss;
};

void *tree_allocate(size_t bytes)
{
	static void *volatile newest; /* a list, so that a leak checker finds every block */
	static size_t total_bytes;
	void **block;

	total_bytes += bytes + 4 * sizeof(*block);
	block = total_bytes <= MEMORY_BYTES_MAX ? calloc(1, sizeof(*block) + bytes) : NULL;
	if (!block)
		exit(complain_failed("the profiles need too much memory; import fewer at a time"));
	*block = newest;
	newest = block;
	return block + 1;
}

char *tree_format(const char *format, ...)
{
	va_list arguments;
	char *text, *kept;
	int bytes;

	va_start(arguments, format);
	bytes = vasprintf(&text, format, arguments);
	va_end(arguments);
	if (bytes < 0)
		exit(complain_failed("no memory"));
	kept = memcpy(tree_allocate((size_t)bytes + 1), text, (size_t)bytes);
	free(text);
	return kept;
}

/* ---- reading ---- */

/* Expat would leave such an entity out in silence. */
static int refuse_entity(XML_Parser, const char *, const char *, const char *, const char *)
{
	return XML_STATUS_ERROR;
}

/* Teaches Expat an encoding of one byte for each character, such as windows-1252. */
static int on_encoding(void *, const char *name, XML_Encoding *out)
{
	iconv_t converter = iconv_open("WCHAR_T", name);

	if ((intptr_t)converter == -1)
		return XML_STATUS_ERROR;
	for (int i = 0; i < 256; i++) {
		wchar_t wide = -1; /* stays so for a byte that is no character */
		char byte = (char)i, *from = &byte, *to = (char *)&wide;
		size_t room = sizeof(wide);

		iconv(converter, &from, &(size_t){1}, &to, &room);
		iconv(converter, NULL, NULL, &to, &room);
		out->map[i] = wide;
	}
	iconv_close(converter);
	return XML_STATUS_OK;
}

static void prepare(XML_Parser parser)
{
	XML_SetStartDoctypeDeclHandler(parser, NULL);
	XML_SetExternalEntityRefHandler(parser, refuse_entity);
	XML_SetUnknownEncodingHandler(parser, on_encoding, NULL);
}

/* Removes the namespace prefixes. The limit on the depth protects all recursion over the tree. */
static int simplify(struct element *parent, int depth)
{
	EACH_CHILD (n, parent) {
		n->name = strchr(n->name, ':') ? strchr(n->name, ':') + 1 : n->name;
		if (depth == DEPTH_MAX)
			return complain(
				"%s:%lu: cannot read the XML: more than 100 elements are nested",
				node_path(n), n->line);
		if (simplify(n, depth + 1) != EXIT_DONE)
			return EXIT_USAGE;
	}
	return EXIT_DONE;
}

static struct element *parse(const char *path, FILE *file)
{
	char *text = malloc(FILE_BYTES_MAX + 1); /* Pages that stay untouched cost no memory. */
	const size_t bytes = text ? fread(text, 1, FILE_BYTES_MAX + 1, file) : 0;
	struct element *document = NULL;
	struct xml_error error;

	if (!text || ferror(file) || bytes > FILE_BYTES_MAX)
		complain("%s: %s", path,
			 bytes > FILE_BYTES_MAX ? "exceeds 64 MiB" : strerror(errno));
	else if (!(document = xml_parse(text, bytes, prepare, &error)))
		complain("%s:%lu: cannot read the XML: %s", path, error.line, error.cause);
	free(text);
	return document;
}

int tree_load(struct element *root, const char *path)
{
	FILE *file = fopen(path, "re");
	struct element *document;

	if (!file)
		return complain("%s: %s", path, strerror(errno));
	document = parse(path, file);
	fclose(file);
	if (!document)
		return EXIT_USAGE;
	*(root->last ? &root->last->next : &root->first) = document;
	root->last = document;
	node_use(document);
	((struct usage *)document->user)->path = path;
	return simplify(document, 0);
}

/* ---- using ---- */

bool node_is(const struct element *node, const char *tags)
{
	for (const char *tag = node->name;; tag++, tags++) {
		tag += strspn(tag, "_");
		tags += strspn(tags, "_");
		if (!*tag && (!*tags || *tags == '|'))
			return true;
		if (tolower((unsigned char)*tag) != *tags)
			return strchr(tags, '|') && node_is(node, strchr(tags, '|') + 1);
	}
}

const char *node_path(const struct element *node)
{
	while (node->parent)
		node = node->parent;
	return ((const struct usage *)node->user)->path;
}

void node_use(struct element *node)
{
	for (; node && !node->user; node = node->parent)
		node->user = tree_allocate(sizeof(struct usage));
}

void node_note(struct element *node, const char *remark)
{
	struct usage *u;

	node_use(node);
	u = node->user;
	if (!u->remark)
		u->remark = remark;
	else if (!strstr(u->remark, remark))
		u->remark = tree_format("%s; %s", u->remark, remark);
}

void node_remark(struct element *node, const char *remark)
{
	node_note(node, remark);
	((struct usage *)node->user)->is_loss = true;
}

static const char *advice_for(const struct element *n)
{
	static const char *const advice[][2] = {
		{"participant_name", "; see the setting participant.name"},
		{"domain_id", "; see the setting domain"},
		{"discovery|discovery_config|builtin",
		 "; see the settings peers, multicast and lease"},
		{"transport_builtin|transport_descriptors|user_transports|data_sharing",
		 "; see the settings interfaces and shm"},
		{"multicast|multicast_locator_list", "; see the setting multicast.groups"},
		{"protocol|times", "; see the settings heartbeat.period and ack.delay"},
		{"publish_mode", "; see the setting send.thread"},
		{"batch", "; Apus packs samples by itself, and has the QoS word batch"},
		{"durability_service", "; see `apus store --depth`"},
		{"user_data|topic_data|group_data", "; set it in the program"},
		{"datawriter_qos|datareader_qos", "; no name or topic selects it"},
		{"topic_qos", "; Apus has no QoS of topics, so move it to the writer and reader"},
	};

	for (size_t i = 0; i < sizeof(advice) / sizeof(advice[0]); i++)
		if (node_is(n, advice[i][0]))
			return advice[i][1];
	return "";
}

size_t tree_report(const struct element *root)
{
	size_t count = 0;

	EACH_CHILD (n, root) {
		const struct usage *u = n->user;
		const bool is_lost = !u && (n->first || *xml_text(n) || n->attributes[0]);

		if (u && u->remark)
			complain("%s:%lu: %s", node_path(n), n->line, shown(u->remark));
		count += u && u->is_loss;
		if (!is_lost ||
		    node_is(n, "participant_qos|domain_participant_qos|participant|rtps")) {
			count += tree_report(n);
			continue;
		}
		complain("%s:%lu: not carried over: %s/%s%s", node_path(n), n->line, root->name,
			 n->name, advice_for(n));
		count++;
	}
	return count;
}
