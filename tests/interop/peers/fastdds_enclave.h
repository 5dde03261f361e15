/* SPDX-License-Identifier: Apache-2.0 */
/* Gives a Fast DDS peer the security enclave that PEER_ENCLAVE names. */
#ifndef INTEROP_FASTDDS_ENCLAVE_H
#define INTEROP_FASTDDS_ENCLAVE_H

#include <cstdlib>
#include <string>

#include <fastdds/dds/domain/qos/DomainParticipantQos.hpp>

inline void use_enclave(eprosima::fastdds::dds::DomainParticipantQos &qos)
{
	const char *enclave = std::getenv("PEER_ENCLAVE");

	if (!enclave)
		return;
	const std::string folder = std::string("file://") + enclave + "/";
	const std::string auth = "dds.sec.auth.builtin.PKI-DH.";
	const std::string access = "dds.sec.access.builtin.Access-Permissions.";
	auto &list = qos.properties().properties();

	list.emplace_back("dds.sec.auth.plugin", "builtin.PKI-DH");
	list.emplace_back("dds.sec.access.plugin", "builtin.Access-Permissions");
	list.emplace_back("dds.sec.crypto.plugin", "builtin.AES-GCM-GMAC");
	list.emplace_back(auth + "identity_ca", folder + "identity_ca.cert.pem");
	list.emplace_back(auth + "identity_certificate", folder + "cert.pem");
	list.emplace_back(auth + "private_key", folder + "key.pem");
	list.emplace_back(access + "permissions_ca", folder + "permissions_ca.cert.pem");
	list.emplace_back(access + "governance", folder + "governance.p7s");
	list.emplace_back(access + "permissions", folder + "permissions.p7s");
}

#endif
