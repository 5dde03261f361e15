/* SPDX-License-Identifier: Apache-2.0 */
/* Loading of transports that are libraries of their own: see plugin.h. */
#include "dataplane/io/plugin.h"

#include <apus/core.h>

#include <dlfcn.h>
#include <limits.h>
#include <stdio.h>

/* The folder of the file this code was linked into, with the slash; "" if unknown. */
static void own_folder(char *out, size_t bytes)
{
	Dl_info info;
	const char *slash;

	out[0] = '\0';
	if (!dladdr((void *)(uintptr_t)apus_dp_plugin_load, &info) || !info.dli_fname)
		return;
	slash = strrchr(info.dli_fname, '/');
	if (slash && (size_t)(slash + 1 - info.dli_fname) < bytes)
		snprintf(out, bytes, "%.*s", (int)(slash + 1 - info.dli_fname), info.dli_fname);
}

static void *open_file(const char *file, char *why, size_t why_bytes)
{
	char path[PATH_MAX];
	const char *reason;
	void *library = NULL;

	if (file[0] == '\0') {
		own_folder(path, sizeof(path) - sizeof(APUS_DP_PLUGIN_DPDK));
		if (path[0] != '\0') {
			strcat(path, APUS_DP_PLUGIN_DPDK);
			library = dlopen(path, RTLD_NOW | RTLD_LOCAL);
		}
		file = APUS_DP_PLUGIN_DPDK;
	}
	if (!library)
		library = dlopen(file, RTLD_NOW | RTLD_LOCAL);
	if (!library) {
		reason = dlerror();
		snprintf(
			why, why_bytes,
			"the DPDK transport cannot be loaded: %s (build dataplane/io/dpdk/libapus-dpdk.so, or "
			"name it by dpdk.library)",
			reason ? reason : file);
	}
	return library;
}

/* A second copy of DPDK would register itself in the tables of a static one, which panics. */
static bool has_static_dpdk(void)
{
	void *symbol = dlsym(RTLD_DEFAULT, "rte_eal_tailq_register");
	Dl_info info;

	return symbol && dladdr(symbol, &info) && !strstr(info.dli_fname, "librte_eal.so");
}

static int load_file(const char *file, char *why, size_t why_bytes,
		     const struct apus_dp_plugin **plugin_out)
{
	void *library;

	if (has_static_dpdk()) {
		snprintf(
			why, why_bytes,
			"this program links DPDK statically, so it must link the transport "
			"statically too: add the flags of pkg-config --libs apus-dpdk, and leave dpdk.library empty");
		return APUS_ENOTSUP;
	}
	library = open_file(file, why, why_bytes);
	if (!library)
		return APUS_ENOTSUP;
	/* A library once loaded stays: threads of DPDK run in it. */
	*plugin_out = dlsym(library, APUS_DP_PLUGIN_SYMBOL);
	if (*plugin_out)
		return 0;
	snprintf(why, why_bytes, "%s is no transport of Apus", file);
	return APUS_EINVAL;
}

int apus_dp_plugin_load(const char *file, char *why, size_t why_bytes,
			const struct apus_dp_plugin **plugin_out)
{
	/* The application may have linked the static archive. */
	const struct apus_dp_plugin *plugin =
		file[0] ? NULL : dlsym(RTLD_DEFAULT, APUS_DP_PLUGIN_SYMBOL);
	int rc = plugin ? 0 : load_file(file, why, why_bytes, &plugin);

	if (rc != 0)
		return rc;
	if (plugin->version != APUS_DP_PLUGIN_VERSION ||
	    plugin->queue_bytes != sizeof(struct apus_dp_queue) ||
	    plugin->config_bytes != sizeof(struct apus_dp_port_config)) {
		snprintf(why, why_bytes, "%s belongs to another version of Apus",
			 file[0] ? file : APUS_DP_PLUGIN_DPDK);
		return APUS_EINVAL;
	}
	*plugin_out = plugin;
	return 0;
}
