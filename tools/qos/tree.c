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

#include "tools/common/display.h"
#include "tools/common/terminal.h"

/* Newer versions of Expat deprecate XML_GetCurrentLineNumber(), and older ones lack its successor. */
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

#define MEMORY_BYTES_MAX ((size_t)1 << 30)
#define FILE_BYTES_MAX   ((size_t)64 << 20)
#define DEPTH_MAX        100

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

struct loader {
	XML_Parser parser;
	const char *path;
	struct node *open;
	int depth;
	/* Longer than any valid value, so a text that is cut here is still refused. */
	char text[1024];
	size_t text_bytes;
};

static void open_element(void *user, const char *tag, const char **attributes)
{
	struct node *n = tree_allocate(sizeof(*n));
	struct loader *l = user;
	size_t count = 0;

	while (attributes[count])
		count++;
	*n = (struct node){.parent = l->open,
			   .tag = tree_format("%s", strchr(tag, ':') ? strchr(tag, ':') + 1 : tag),
			   .attributes = tree_allocate((count + 1) * sizeof(*attributes)),
			   .text = "",
			   .path = l->path,
			   .line = XML_GetCurrentLineNumber(l->parser)};
	while (count--)
		n->attributes[count] = tree_format("%s", attributes[count]);
	*(l->open->last ? &l->open->last->next : &l->open->first) = n;
	l->open->last = n;
	l->open = n;
	l->text_bytes = 0;
	if (++l->depth > DEPTH_MAX)
		XML_StopParser(l->parser, false);
}

static void add_text(void *user, const char *text, int bytes)
{
	struct loader *l = user;

	for (int i = 0; i < bytes && l->text_bytes < sizeof(l->text); i++)
		if (l->text_bytes || !isspace((unsigned char)text[i]))
			l->text[l->text_bytes++] = text[i];
}

static void close_element(void *user, const char *tag)
{
	struct loader *l = user;

	(void)tag;
	while (l->text_bytes && isspace((unsigned char)l->text[l->text_bytes - 1]))
		l->text_bytes--;
	if (!l->open->first)
		l->open->text = tree_format("%.*s", (int)l->text_bytes, l->text);
	l->open = l->open->parent;
	l->depth--;
}

/* Expat would leave such an entity out in silence. */
static int refuse_entity(XML_Parser parser, const char *context, const char *base,
			 const char *system, const char *id)
{
	(void)parser, (void)context, (void)base, (void)system, (void)id;
	return XML_STATUS_ERROR;
}

/* Teaches Expat an encoding of one byte for each character, such as windows-1252. */
static int on_encoding(void *user, const char *name, XML_Encoding *out)
{
	iconv_t converter = iconv_open("WCHAR_T", name);

	(void)user;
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

static int parse(struct loader *l, FILE *file)
{
	char chunk[1 << 16];

	XML_SetUserData(l->parser, l);
	XML_SetUnknownEncodingHandler(l->parser, on_encoding, NULL);
	XML_SetElementHandler(l->parser, open_element, close_element);
	XML_SetCharacterDataHandler(l->parser, add_text);
	XML_SetExternalEntityRefHandler(l->parser, refuse_entity);
	for (size_t bytes, total = 0; !feof(file); total += bytes) {
		bytes = fread(chunk, 1, sizeof(chunk), file);
		if (ferror(file) || total > FILE_BYTES_MAX)
			return complain("%s: %s", l->path,
					ferror(file) ? strerror(errno) : "exceeds 64 MiB");
		if (XML_Parse(l->parser, chunk, (int)bytes, feof(file)) != XML_STATUS_OK)
			return complain("%s:%lu: cannot read the XML: %s", l->path,
					XML_GetCurrentLineNumber(l->parser),
					XML_GetErrorCode(l->parser) == XML_ERROR_ABORTED
						? "more than 100 elements are nested"
						: XML_ErrorString(XML_GetErrorCode(l->parser)));
	}
	return EXIT_DONE;
}

int tree_load(struct node *root, const char *path)
{
	struct loader l = {.path = path, .open = root};
	FILE *file = fopen(path, "re");
	int rc;

	if (!file)
		return complain("%s: %s", path, strerror(errno));
	l.parser = XML_ParserCreate(NULL);
	rc = l.parser ? parse(&l, file) : complain_failed("no memory");
	XML_ParserFree(l.parser);
	fclose(file);
	return rc;
}

/* ---- using ---- */

bool node_is(const struct node *node, const char *tags)
{
	for (const char *tag = node->tag;; tag++, tags++) {
		tag += strspn(tag, "_");
		tags += strspn(tags, "_");
		if (!*tag && (!*tags || *tags == '|'))
			return true;
		if (tolower((unsigned char)*tag) != *tags)
			return strchr(tags, '|') && node_is(node, strchr(tags, '|') + 1);
	}
}

const char *node_attribute(const struct node *node, const char *name)
{
	for (const char **a = node ? node->attributes : NULL; a && *a; a += 2)
		if (strcmp(a[0], name) == 0)
			return a[1];
	return NULL;
}

void node_use(struct node *node)
{
	for (; node; node = node->parent)
		node->is_used = true;
}

void node_remark(struct node *node, const char *remark)
{
	node_use(node);
	if (!node->remark)
		node->remark = remark;
	else if (!strstr(node->remark, remark))
		node->remark = tree_format("%s; %s", node->remark, remark);
}

static const char *advice_for(const struct node *n)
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
		{"topic_qos", "; Apus has no QoS of topics, so move it to the writer and reader"},
	};

	for (size_t i = 0; i < sizeof(advice) / sizeof(advice[0]); i++)
		if (node_is(n, advice[i][0]))
			return advice[i][1];
	return "";
}

size_t tree_report(const struct node *root)
{
	size_t count = 0;

	EACH_CHILD (n, root) {
		const bool is_lost = !n->is_used && (n->first || *n->text || n->attributes[0]);

		if (n->remark)
			complain("%s:%lu: %s", n->path, n->line, shown(n->remark));
		count += n->remark != NULL;
		if (!is_lost ||
		    node_is(n, "participant_qos|domain_participant_qos|participant|rtps")) {
			count += tree_report(n);
			continue;
		}
		complain("%s:%lu: not carried over: %s/%s%s", n->path, n->line, root->tag, n->tag,
			 advice_for(n));
		count++;
	}
	return count;
}
