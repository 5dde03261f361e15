/* SPDX-License-Identifier: Apache-2.0 */
/* Gives a Cyclone DDS peer the security settings in PEER_CYCLONE_XML. */
#ifndef INTEROP_CYCLONE_ENCLAVE_H
#define INTEROP_CYCLONE_ENCLAVE_H

#include <dds/dds.h>
#include <stdio.h>
#include <stdlib.h>

static inline dds_entity_t create_enclave_domain(dds_domainid_t domain, const char *xml)
{
	const char *security = getenv("PEER_CYCLONE_XML");
	char both[16384];

	snprintf(both, sizeof(both), "%s,%s", xml, security ? security : "");
	return dds_create_domain(domain, security ? both : xml);
}

#endif
