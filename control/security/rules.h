/* SPDX-License-Identifier: Apache-2.0 */
/* The meaning of governance and permissions documents (DDS Security 1.1 §9.4.1). */
#ifndef APUS_CONTROL_SECURITY_RULES_H
#define APUS_CONTROL_SECURITY_RULES_H

#include "base/shared/xml.h"
#include "control/security/common.h"

/** As xml_parse(), with the error in `why`. */
struct element *document_parse(struct span text, char *why);

/** A protection kind is 0, or PROTECTED with any of the other bits. */
enum protection { PROTECTED = 1, ENCRYPTED = 2, ORIGIN = 4 };

struct topic_rule {
	uint8_t metadata, data;
	bool discovery, liveliness, read_control, write_control;
};

struct governance {
	const struct element *topics;
	uint8_t rtps, discovery, liveliness;
	bool join_control;
	bool has_liveliness[2]; /* some topic rule has it unprotected; protected */
	uint8_t any_metadata, any_data;
};

const char *protection_name(unsigned int kind);

/** Reads the first rule for a domain. The result points into the document. */
bool governance_read(const struct element *document, uint32_t domain, struct governance *out,
		     char *why);
bool governance_topic(const struct governance *g, const char *topic, struct topic_rule *out,
		      char *why);

/** Finds the grant that is valid now for a subject in the format of RFC 2253, or returns NULL. */
const struct element *grant_find(const struct element *document, const char *subject, time_t now,
				 time_t *end_out, char *why);
/** Decides on an endpoint or, with NULL, on joining the domain. */
bool grant_allows(const struct element *grant, uint32_t domain, const struct apus_sec_endpoint *e,
		  char *why);

#endif
