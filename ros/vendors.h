/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The layout of services (service.h) that each participant's vendor uses. A request can outlive its client,
 * and the GUID of a secured participant does not show the vendor, so departed participants are kept too.
 */
#ifndef APUS_ROS_VENDORS_H
#define APUS_ROS_VENDORS_H

#include <apus/observe.h>

/** The values are bits, so that the layouts of several peers can be combined. */
enum apus_ros_layout { APUS_ROS_HEADER = 1, APUS_ROS_RELATED = 2, APUS_ROS_UNKNOWN_VENDOR = 4 };

struct apus_ros_vendors;

/** Starts to follow a participant's peers. Returns NULL without memory. */
struct apus_ros_vendors *apus_ros_vendors_create(struct apus_participant *participant);
/** Is due before the participant is destroyed. NULL is allowed. */
void apus_ros_vendors_destroy(struct apus_ros_vendors *vendors);
/** The layout for an endpoint. Any thread, also in a callback of Apus. NULL knows no vendor. */
enum apus_ros_layout apus_ros_layout_of(struct apus_ros_vendors *vendors,
					const struct apus_guid *guid);

#endif
