/* SPDX-License-Identifier: Apache-2.0 */
/* What one path of a command line names: a file, a series of parts, a folder of files, or a bag of rosbag2. */
#ifndef APUS_TOOLKIT_BAG_FOLDER_H
#define APUS_TOOLKIT_BAG_FOLDER_H

#include <apus/qos.h>

/** Zero-initialise. */
struct folder {
	char **files;
	size_t file_count;
	bool is_series;  /**< the files are parts, which their recorder may delete */
	bool is_growing; /**< a recorder is writing them */
	void *topics;    /* a tsearch() tree of the QoS in metadata.yaml */
};

/** Lists the files. A bag is named by its folder or its metadata.yaml. Returns an exit code;
 *  folder_close() is due in any case. */
int folder_open(struct folder *folder, const char *path);
void folder_close(struct folder *folder);

/** The QoS that metadata.yaml gives a topic, or NULL. As in rosbag2, it overrides that in the files. */
const struct apus_qos *folder_qos(const struct folder *folder, const char *topic);

#endif
