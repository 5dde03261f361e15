/* SPDX-License-Identifier: Apache-2.0 */
/* A table that is sorted by GUID prefix, and fed by a graph watch; see vendors.h. */
#include "ros/vendors.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#define PREFIX_BYTES 12
/* Several times the requests that a server keeps by default. */
#define DEPARTED_MAX 4096

struct peer {
	uint8_t prefix[PREFIX_BYTES];
	enum apus_ros_layout layout;
	uint64_t departure; /* counts from 1; 0: the participant is there */
};

struct apus_ros_vendors {
	struct apus_graph_watch *watch;
	pthread_mutex_t lock; /* its holder calls nothing of Apus */
	struct peer *peers;
	size_t count;
	uint64_t departures;
};

static int compare(const void *guid, const void *peer)
{
	return memcmp(guid, ((const struct peer *)peer)->prefix, PREFIX_BYTES);
}

static struct peer *find(const struct apus_ros_vendors *v, const struct apus_guid *guid)
{
	return v->count ? bsearch(guid, v->peers, v->count, sizeof(*v->peers), compare) : NULL;
}

static struct peer *add(struct apus_ros_vendors *v, const struct apus_guid *guid)
{
	struct peer *peers = reallocarray(v->peers, v->count + 1, sizeof(*peers));
	size_t at = 0;

	if (!peers)
		return NULL;
	for (size_t i = 0; i < v->count; i++)
		if (!peers[i].departure || v->departures - peers[i].departure < DEPARTED_MAX)
			peers[at++] = peers[i];
	v->peers = peers;
	v->count = at + 1;
	for (; at > 0 && compare(guid, &peers[at - 1]) < 0; at--)
		peers[at] = peers[at - 1];
	memcpy(peers[at].prefix, guid, PREFIX_BYTES);
	return &peers[at];
}

static enum apus_ros_layout layout_for(const char *vendor)
{
	if (strcmp(vendor, "Fast DDS") == 0 || strcmp(vendor, "Apus") == 0)
		return APUS_ROS_RELATED;
	return strcmp(vendor, "Cyclone DDS") == 0 ? APUS_ROS_HEADER : APUS_ROS_UNKNOWN_VENDOR;
}

static void on_change(const struct apus_graph_event *event, void *user)
{
	const bool has_left =
		event->change == APUS_GRAPH_LEFT || event->change == APUS_GRAPH_EXPIRED;
	struct apus_ros_vendors *v = user;
	struct peer *peer;

	if (event->endpoint)
		return;
	pthread_mutex_lock(&v->lock);
	peer = find(v, &event->participant->guid);
	if (!peer)
		peer = add(v, &event->participant->guid);
	if (peer) {
		peer->layout = layout_for(event->participant->vendor);
		peer->departure = has_left ? ++v->departures : 0;
	}
	pthread_mutex_unlock(&v->lock);
}

struct apus_ros_vendors *apus_ros_vendors_create(struct apus_participant *participant)
{
	struct apus_ros_vendors *vendors = calloc(1, sizeof(*vendors));

	if (!vendors)
		return NULL;
	pthread_mutex_init(&vendors->lock, NULL);
	if (apus_graph_watch_create(participant, on_change, vendors, &vendors->watch) == 0)
		return vendors;
	apus_ros_vendors_destroy(vendors);
	return NULL;
}

void apus_ros_vendors_destroy(struct apus_ros_vendors *vendors)
{
	if (!vendors)
		return;
	apus_graph_watch_destroy(vendors->watch);
	pthread_mutex_destroy(&vendors->lock);
	free(vendors->peers);
	free(vendors);
}

enum apus_ros_layout apus_ros_layout_of(struct apus_ros_vendors *vendors,
					const struct apus_guid *guid)
{
	enum apus_ros_layout layout = APUS_ROS_UNKNOWN_VENDOR;
	const struct peer *peer;

	if (!vendors)
		return layout;
	pthread_mutex_lock(&vendors->lock);
	peer = find(vendors, guid);
	if (peer)
		layout = peer->layout;
	pthread_mutex_unlock(&vendors->lock);
	return layout;
}
