/* SPDX-License-Identifier: Apache-2.0 */
/* What is Apus of the shared parts; see common.h. Apart, so that programs of other
 * implementations do without libapus. */
#include "common.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

/* ---- endpoints ---- */

void sized_type_init(struct sized_type *t, uint32_t bytes)
{
	memset(t, 0, sizeof(*t));
	snprintf(t->name, sizeof(t->name), "Bench%u", bytes);
	t->octets = (struct apus_type){.kind = APUS_KIND_ARRAY,
				       .size_bytes = bytes - 8,
				       .align_bytes = 1,
				       .bound = bytes - 8,
				       .element = &apus_type_octet};
	t->members[0] = (struct apus_member){.name = "number", .type = &apus_type_uint64};
	t->members[1] = (struct apus_member){
		.name = "octets", .type = &t->octets, .offset_bytes = 8, .id = 1};
	t->type = (struct apus_type){.name = t->name,
				     .kind = APUS_KIND_STRUCT,
				     .extensibility = APUS_FINAL,
				     .size_bytes = bytes,
				     .align_bytes = 8,
				     .plain_xcdr1 = true, /* as a generator would say */
				     .plain_xcdr2 = true,
				     .members = t->members,
				     .member_count = 2};
	errno = 0;
	if (apus_type_check(&t->type) != 0)
		die("the sample type is refused");
}

static void set(struct apus_config *config, const char *name, const char *value)
{
	char error[256] = "";

	errno = 0;
	if (apus_config_set(config, name, value, error, sizeof(error)) != 0)
		die(error);
}

static void set_pair(struct apus_config *config, const char *pair)
{
	const char *equals = strchr(pair, '=');
	char name[64];

	snprintf(name, sizeof(name), "%.*s", (int)(equals - pair), pair);
	set(config, name, equals + 1);
}

struct apus_participant *open_participant(uint32_t domain, const char *transport,
					  const char *const *settings)
{
	struct apus_config *config = apus_config_create();
	struct apus_participant *p = NULL;
	char text[16], why[256] = "";

	errno = 0;
	if (!config)
		die("no memory");
	snprintf(text, sizeof(text), "%u", domain);
	set(config, "domain", text);
	set(config, "worker.mode", "driven");
	set(config, "shm", "off");
	if (transport) {
		set(config, "interfaces", "lo");
		set(config, "transport", transport);
	}
	while (settings && *settings)
		set_pair(config, *settings++);
	errno = 0;
	if (apus_participant_create(config, &p, why, sizeof(why)) != 0)
		die(why);
	apus_config_destroy(config);
	return p;
}
