/* SPDX-License-Identifier: Apache-2.0 */
/* The actions of `apus keys`, on a keystore with the layout of sros2. */
#ifndef APUS_TOOLS_KEYS_KEYSTORE_H
#define APUS_TOOLS_KEYS_KEYSTORE_H

#include "toolkit/common/options.h"

struct keys_options {
	struct option_list publish, subscribe;
	int64_t days;
	const char *request;
	bool rsa, earlier;
};

/** `words` are the action, the keystore and the names of enclaves. Returns an exit code. */
int keystore_run(const struct keys_options *options, int count, char **words);

#endif
