/* SPDX-License-Identifier: Apache-2.0 */
/* rosbag2's `offered_qos_profiles`: a YAML list with the QoS of each publisher of a topic. */
#ifndef APUS_TOOLKIT_BAG_PROFILES_H
#define APUS_TOOLKIT_BAG_PROFILES_H

#include <apus/qos.h>

#include "toolkit/bag/document.h"

#define PROFILES_KEY  "offered_qos_profiles"
#define PROFILE_BYTES 512

/** Prints the list for one publisher. Returns text_out. */
const char *profiles_print(const struct apus_qos *qos, char text_out[PROFILE_BYTES]);

/**
 * Chooses the QoS of one writer that stands in for all publishers. Returns their number, or -1 for
 * a malformed list. Without a publisher the QoS is ROS's default.
 */
int profiles_parse(const char *text, struct apus_qos *qos_out);
/** The same for a node, which is the list or its text. */
int profiles_read(yaml_document_t *document, const yaml_node_t *node, struct apus_qos *qos_out);

#endif
