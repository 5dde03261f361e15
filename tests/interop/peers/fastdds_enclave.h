/* SPDX-License-Identifier: Apache-2.0 */
/* Gives a Fast DDS peer the security enclave that PEER_ENCLAVE names. */
#ifndef INTEROP_FASTDDS_ENCLAVE_H
#define INTEROP_FASTDDS_ENCLAVE_H

#include <cstdint>
#include <cstdlib>
#include <dlfcn.h>
#include <string>

#include <fastdds/dds/domain/qos/DomainParticipantQos.hpp>

/* Fast DDS still encrypts in its static destructors, and would crash if OpenSSL had cleaned up. */
inline void keep_openssl_at_exit()
{
	const uint64_t no_atexit = 0x80000; /* OPENSSL_INIT_NO_ATEXIT */
	void *init = dlsym(RTLD_DEFAULT, "OPENSSL_init_crypto");

	if (init)
		reinterpret_cast<int (*)(uint64_t, const void *)>(init)(no_atexit, nullptr);
}

inline void use_enclave(eprosima::fastdds::dds::DomainParticipantQos &qos)
{
	const char *enclave = std::getenv("PEER_ENCLAVE");

	if (!enclave)
		return;
	keep_openssl_at_exit();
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
