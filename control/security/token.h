/* SPDX-License-Identifier: Apache-2.0 */
/* ParticipantGenericMessage and its tokens in CDR (DDS Security 1.1 §7.2). */
#ifndef APUS_CONTROL_SECURITY_TOKEN_H
#define APUS_CONTROL_SECURITY_TOKEN_H

#include "control/security/common.h"
#include "wire/plist/plist.h"

#define TOKENS_MAX     2
#define PROPERTIES_MAX 24

struct property {
	const char *name;
	struct span value;
};

struct token {
	const char *class_id;
	uint32_t count;
	struct property properties[PROPERTIES_MAX]; /* the binary ones */
};

struct message_id {
	struct apus_guid source;
	uint64_t seq;
};

struct message {
	struct message_id id, related;
	struct apus_guid participant, to_endpoint, from_endpoint;
	const char *class_id;
	uint32_t count;
	struct token tokens[TOKENS_MAX];
};

/** A growing CDR buffer; big-endian unless `little` is set. */
struct encoder {
	uint8_t *at;
	size_t bytes, room;
	bool little, failed;
};

void put_raw(struct encoder *e, const void *bytes, size_t count);
void put_u32(struct encoder *e, uint32_t value);
void put_octets(struct encoder *e, struct span value);
void put_properties(struct encoder *e, const struct property *properties, uint32_t count);
/** Writes a serialised payload into an empty encoder. */
void put_message(struct encoder *e, const struct message *m);
/** Empty if memory ran out. */
struct span encoded(const struct encoder *e);
/** Wipes and empties an encoder. */
void encoder_free(struct encoder *e);

struct span take_octets(struct apus_wire_value *v);
/** Parses a hostile payload. The result points into it. */
bool message_parse(struct span payload, struct message *out);
/** Empty if the property is absent. */
struct span token_get(const struct token *t, const char *name);
/** Returns a cursor on a parameter of a discovery record. It is bad if there is none. */
struct apus_wire_value parameter_find(struct span payload, uint16_t pid);

#endif
