/* SPDX-License-Identifier: Apache-2.0 */
/* `apus keys`: the command line. */
#include "tools/apus/commands.h"
#include "toolkit/common/terminal.h"
#include "tools/keys/keystore.h"

static const struct option options[] = {
	{"publish", "TOPIC", "allow a new enclave to publish this topic or pattern; repeatable",
	 OPTION_LIST, 0, offsetof(struct keys_options, publish)},
	{"subscribe", "TOPIC", "allow it to subscribe to this one; repeatable", OPTION_LIST, 0,
	 offsetof(struct keys_options, subscribe)},
	{"days", "N", "how long certificates and permissions last (default 3650)", OPTION_NUMBER, 0,
	 offsetof(struct keys_options, days), 1, 10000},
	{"rsa", NULL, "create RSA-2048 keys instead of P-256", OPTION_FLAG, 0,
	 offsetof(struct keys_options, rsa)},
	{"request", "FILE", "create or renew for the key of this signing request", OPTION_TEXT, 0,
	 offsetof(struct keys_options, request)},
	{"earlier", NULL, "revoke only the certificates that renewals have replaced", OPTION_FLAG,
	 0, offsetof(struct keys_options, earlier)},
};

static int run(const struct command *command, int argc, char **argv)
{
	static struct keys_options values = {.days = 3650};
	int count, rc = options_parse(command, argc, argv, &values, &count);

	if (rc != EXIT_DONE)
		return rc < 0 ? EXIT_DONE : rc;
	if (count < 2)
		return complain(
			"name an action and a keystore, as in: apus keys create keys talker");
#ifdef APUS_HAVE_SECURITY
	return keystore_run(&values, count, argv);
#else
	return complain_failed(
		"this build has no DDS Security; configure it with -Dsecurity=enabled");
#endif
}

const struct command cmd_keys = {
	"keys",
	"create|list|sign|renew|revoke|request|add-ca|drop-ca KEYSTORE [NAME]...",
	"Create and maintain the certificates and permissions of DDS Security.",
	"create adds the enclaves KEYSTORE/enclaves/NAME, and a CA and a governance if there are none.\n"
	"Without --publish and --subscribe, a new enclave may use every topic.\n"
	"list shows when each certificate, grant and revocation list expires.\n"
	"sign signs governance.xml, and the permissions.xml of each NAME, after you have edited them.\n"
	"renew extends the certificate and the permissions of each NAME, and signs their edits too.\n"
	"revoke puts each NAME on the revocation list, and updates that list in every enclave.\n"
	"request takes a host's folder, creates key.pem there if need be, and prints a signing request.\n"
	"add-ca adds a new CA, which signs from then on. drop-ca removes the old one once all are renewed.\n",
	options,
	sizeof(options) / sizeof(options[0]),
	run,
};
