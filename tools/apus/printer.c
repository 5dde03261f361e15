/* SPDX-License-Identifier: Apache-2.0 */
/* The lines of `apus sub`; see printer.h. */
#include "tools/apus/printer.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "toolkit/capture/publication.h"
#include "toolkit/common/display.h"
#include "toolkit/common/guid.h"
#include "toolkit/common/terminal.h"

#define NS_PER_SEC INT64_C(1000000000)

bool printer_set_type(struct printer *p, const struct apus_type *type)
{
	free(p->sample);
	p->type = type;
	p->sample = calloc(1, type->size_bytes);
	return p->sample && (p->json.at || buffer_grow(&p->json)) &&
	       (p->arena.at || buffer_grow(&p->arena));
}

void printer_fini(struct printer *p)
{
	free(p->json.at);
	free(p->sample);
	free(p->arena.at);
}

/* A line without data tells how the instance ended. If it has been born again meanwhile, it had been
 * left without writers or disposed; disposal is what only a writer can have said. */
static const char *state_name(const struct apus_sample_info *info)
{
	if (info->valid_data)
		return "alive";
	return info->instance_state == APUS_STATE_NO_WRITERS ? "no_writers" : "disposed";
}

/* Decodes a sample and writes it into p->json. Returns a negative APUS_E… code on failure. */
static int to_json(struct printer *p, const struct apus_sample *sample, bool key_only)
{
	int rc;

	do
		rc = apus_type_view(p->type, sample->payload, sample->payload_bytes,
				    !sample->info.valid_data, p->sample, p->arena.at,
				    p->arena.bytes);
	while (rc == APUS_ELIMIT && buffer_grow(&p->arena));
	if (rc < 0)
		return rc;
	do
		rc = (p->shortens ? sample_to_short_text : sample_to_json)(
			p->type, p->sample, key_only, p->json.at, p->json.bytes);
	while (rc == APUS_ELIMIT && buffer_grow(&p->json));
	return rc;
}

static void print_json(const struct printer *p, const struct apus_sample_info *info)
{
	char writer[GUID_TEXT_BYTES];

	printf("{\"topic\":%s,\"writer\":\"%s\",\"seq\":%" PRId64 ",\"source_time\":",
	       p->topic_json, guid_to_text(&info->writer, writer), info->seq);
	if (info->source_time_ns == INT64_MIN)
		fputs("null", stdout);
	else
		printf("%" PRId64, info->source_time_ns);
	printf(",\"state\":\"%s\",\"data\":%s}\n", state_name(info), (const char *)p->json.at);
}

static void print_time(int64_t wall_ns)
{
	time_t seconds = (time_t)(wall_ns / NS_PER_SEC);
	struct tm tm;
	char text[16];

	if (wall_ns < 0 || !localtime_r(&seconds, &tm)) {
		fputs("--:--:--.------", stdout);
		return;
	}
	strftime(text, sizeof(text), "%H:%M:%S", &tm);
	printf("%s.%06d", text, (int)(wall_ns % NS_PER_SEC / 1000));
}

static void print_text(const struct printer *p, const struct apus_sample_info *info)
{
	char writer[GUID_TEXT_BYTES];
	const char *plain = ink(stdout, INK_NONE);

	fputs(ink(stdout, INK_DIM), stdout);
	print_time(info->source_time_ns);
	if (p->topic)
		printf("%s  %s%s", plain, ink(stdout, INK_NAME), shown(p->topic));
	printf("%s  %s%-10s%s  %s%s%s  %s%s #%" PRId64 "%s\n", plain,
	       ink(stdout, info->valid_data ? INK_GOOD : INK_BAD), state_name(info), plain,
	       ink(stdout, INK_STRONG), (const char *)p->json.at, plain, ink(stdout, INK_DIM),
	       guid_to_text(&info->writer, writer), info->seq, plain);
}

bool printer_print(struct printer *p, const struct apus_sample *sample)
{
	char writer[GUID_TEXT_BYTES];
	int rc = to_json(p, sample, !sample->info.valid_data);

	if (rc < 0) {
		p->left_out++;
		complain("sample %" PRId64 " of writer %s is left out: %s", sample->info.seq,
			 guid_to_text(&sample->info.writer, writer),
			 rc == APUS_ELIMIT ? "no memory to print it" : apus_strerror(rc));
		return false;
	}
	if (p->as_json)
		print_json(p, &sample->info);
	else
		print_text(p, &sample->info);
	return true;
}

void printer_print_dispose(struct printer *p, const struct apus_sample *sample)
{
	struct apus_sample_info info = sample->info;

	info.valid_data = false;
	if (to_json(p, sample, true) >= 0)
		(p->as_json ? print_json : print_text)(p, &info);
}

/* Puts the value of `data`, and the key that follows it, into p->json. Returns false without memory. */
static bool to_base64(struct printer *p, const struct apus_raw_sample *s)
{
	const size_t bytes = s->payload ? s->payload_bytes : s->key_hash ? APUS_KEY_HASH_BYTES : 0;
	const size_t shown_count = p->shortens && bytes > 48 ? 48 : bytes;
	char *text = base64_of(s->payload ? s->payload : s->key_hash, shown_count);
	bool fits = text && (p->json.at || buffer_grow(&p->json));

	while (fits && p->json.bytes < strlen(text) + 64)
		fits = buffer_grow(&p->json);
	if (fits)
		snprintf((char *)p->json.at, p->json.bytes,
			 p->as_json ? "null,\"%s\":\"%s%s\"" : "%s %s%s",
			 s->payload ? "payload" : "key_hash", text, shown_count < bytes ? "…" : "");
	free(text);
	return fits;
}

void printer_print_raw(struct printer *p, const struct apus_type *type,
		       const struct apus_raw_sample *s)
{
	struct apus_sample sample = {s->payload, s->payload_bytes};
	bool has_text;

	sample.info = (struct apus_sample_info){.writer = s->writer,
						.seq = s->seq,
						.source_time_ns = s->source_time_ns,
						.instance_state = s->kind == APUS_UNREGISTER
									  ? APUS_STATE_NO_WRITERS
									  : APUS_STATE_DISPOSED,
						.valid_data = s->payload && !s->key_only};
	if (type && type != p->type && !printer_set_type(p, type))
		type = p->type = NULL;
	has_text = type && s->payload && to_json(p, &sample, s->key_only) >= 0;
	sample.info.valid_data = s->kind == APUS_ALIVE;
	if (has_text || to_base64(p, s)) {
		(p->as_json ? print_json : print_text)(p, &sample.info);
		return;
	}
	p->left_out++;
	complain("sample %" PRId64 " is left out: no memory to print it", s->seq);
}

/* A reader that has gone away, as `head` does, is not worth a message of its own; a full disk is. */
int printer_complain_output(void)
{
	struct pollfd output = {STDOUT_FILENO, 0, 0};

	if (poll(&output, 1, 0) == 1 && output.revents & POLLERR)
		return EXIT_FAILED;
	return complain_failed("cannot write to the standard output");
}
