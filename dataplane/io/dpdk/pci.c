/* SPDX-License-Identifier: Apache-2.0 */
/* Why a PCI card does not work: see pci.h. */
#include "dataplane/io/dpdk/pci.h"

#include "dataplane/io/dpdk/log.h"

#include <apus/core.h>

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <rte_eal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define NAME_BYTES 64

/* The name of what a link of the device in sysfs leads to. False: it has no such link. */
static bool read_link(const char *address, const char *link, char name_out[NAME_BYTES])
{
	char path[128], target[PATH_MAX] = "";

	snprintf(path, sizeof(path), "/sys/bus/pci/devices/%s/%s", address, link);
	if (readlink(path, target, sizeof(target) - 1) < 0)
		return false;
	snprintf(name_out, NAME_BYTES, "%s", basename(target));
	return true;
}

static int check_binding(const char *address, char *why, size_t why_bytes)
{
	char bus[NAME_BYTES], driver[NAME_BYTES] = "no driver";

	if (!read_link(address, "subsystem", bus)) {
		snprintf(
			why, why_bytes,
			"dpdk.port: there is no PCI device %s; dpdk-devbind.py --status lists them",
			address);
		return APUS_ENODEV;
	}
	/* NVIDIA's cards stay with the kernel's driver. */
	if (read_link(address, "driver", driver) &&
	    (strcmp(driver, "vfio-pci") == 0 || strstr(driver, "uio") ||
	     strncmp(driver, "mlx", 3) == 0))
		return 0;
	snprintf(why, why_bytes, "dpdk.port: %s is bound to %s; dpdk-devbind.py --bind vfio-pci %s",
		 address, driver, address);
	return APUS_ENODEV;
}

/* The file of an IOMMU group opens once at a time. DPDK may itself have left it open, so only a
 * refusal that it has met, too, is told. */
static int check_group(const char *address, char *why, size_t why_bytes)
{
	char group[NAME_BYTES], path[NAME_BYTES + 32];
	int fd, error;

	if (!read_link(address, "iommu_group", group))
		return 0;
	snprintf(path, sizeof(path), "/dev/vfio/%s", group);
	if (access(path, F_OK) != 0)
		snprintf(path, sizeof(path), "/dev/vfio/noiommu-%s", group);
	if (!strstr(apus_dpdk_eal_first_log(), path))
		return 0;
	fd = open(path, O_RDWR | O_CLOEXEC);
	error = errno;
	if (fd >= 0) {
		close(fd);
		return 0;
	}
	if (error == EBUSY) {
		snprintf(why, why_bytes,
			 "dpdk.port: another process has %s (%s); apus worker shares a card",
			 address, path);
		return APUS_EEXIST;
	}
	snprintf(why, why_bytes, "dpdk.port: %s needs access to %s: %s", address, path,
		 strerror(error));
	return APUS_EPERM;
}

int apus_dpdk_pci_check_memory(const char *address, char *why, size_t why_bytes)
{
	if (!apus_dpdk_eal_has_unmapped())
		return 0;
	snprintf(why, why_bytes, "%s: memory cannot be mapped for the card; raise ulimit -l",
		 address);
	return APUS_ENOMEM;
}

static int explain_driver(const char *address, int error, char *why, size_t why_bytes)
{
	if (error == -ENOTSUP) {
		snprintf(why, why_bytes,
			 "dpdk.port: no such driver: DPDK knows none for %s (Debian: librte-net-*)",
			 address);
		return APUS_ENODEV;
	}
	if (strstr(apus_dpdk_eal_first_log(), "Expecting 'PA'") && !rte_eal_has_hugepages()) {
		snprintf(why, why_bytes,
			 "%s: without an IOMMU a card needs huge pages (scripts/host/hugepages)",
			 address);
		return APUS_ENOMEM;
	}
	snprintf(why, why_bytes, "%s: cannot be opened: %s", address, apus_dpdk_eal_first_log());
	return APUS_EIO;
}

int apus_dpdk_pci_explain(const char *address, int error, char *why, size_t why_bytes)
{
	int rc = check_binding(address, why, why_bytes);

	if (rc == 0)
		rc = check_group(address, why, why_bytes);
	if (rc == 0)
		rc = apus_dpdk_pci_check_memory(address, why, why_bytes);
	return rc != 0 ? rc : explain_driver(address, error, why, why_bytes);
}
