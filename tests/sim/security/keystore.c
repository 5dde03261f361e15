/* SPDX-License-Identifier: Apache-2.0 */
/* See keystore.h. */
#include "tests/sim/security/keystore.h"

#include "tests/sim/common.h"

#include <malloc.h>

static int64_t heap_bytes;

int64_t keystore_heap_bytes(void)
{
	return heap_bytes;
}

const char *keystore_enclave(int64_t number)
{
	return number % 2 ? "enclaves/b" : "enclaves/a";
}

#ifdef HAVE_SECURITY
#include "tests/control/security/rig.h"

const bool keystore_exists = true;

static bool is_created;

void keystore_create(void)
{
	const size_t before = mallinfo2().uordblks;

	if (is_created)
		return;
	is_created = true;
	rig_open(NULL);
	heap_bytes = (int64_t)(mallinfo2().uordblks - before);
}

void keystore_remove(void)
{
	if (is_created)
		rig_close(NULL);
}

static uint8_t protection(int64_t kind)
{
	return (uint8_t)(kind == NONE ? 0 : 2 * kind - 1);
}

void keystore_govern(int64_t messages, int64_t submessages, int64_t payloads, int64_t discovery)
{
	rig_govern_all(protection(messages), protection(submessages), protection(payloads),
		       protection(discovery));
}

void *__wrap_dlopen(const char *path, int flags)
{
	return strstr(path, APUS_SEC_LIBRARY) ? &is_created : NULL;
}

const void *__wrap_dlsym(void *library, const char *name)
{
	void *__real_dlsym(void *, const char *);

	return library == &is_created ? &apus_sec_plugin_1 : __real_dlsym(library, name);
}
#else
const bool keystore_exists = false;

void keystore_create(void)
{
	die("secure=1 needs a build with DDS Security");
}

void keystore_remove(void)
{
}

void keystore_govern(int64_t messages, int64_t submessages, int64_t payloads, int64_t discovery)
{
}
#endif
