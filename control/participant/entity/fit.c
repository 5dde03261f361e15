/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The memory of an endpoint against the machine; see check.h. An arena without memory makes the
 * endpoint's own initialisation add up its sizes, so no formula here can fall out of date.
 */
#include "control/participant/entity/check.h"

#include "base/error.h"
#include "base/machine.h"
#include "dataplane/core/keyplan.h"

static int check(const char *kind, const char *topic, uint64_t bytes)
{
	char shortage[APUS_MACHINE_TEXT_BYTES];

	if (apus_machine_fits(bytes, shortage))
		return 0;
	return apus_fail(APUS_ENOMEM,
			 "%s \"%s\": its declared limits need %s; lower max_samples, "
			 "max_sample_bytes or max_instances, or leave them unset",
			 kind, topic, shortage);
}

int apus_ctl_check_writer_fits(struct apus_dp_worker *worker, const char *topic,
			       const struct apus_dp_writer_config *config)
{
	struct apus_dp_writer_config c = *config;
	struct apus_dp_writer trial = {.worker = NULL};
	struct apus_shm_arena arena = {0};

	/* The trial must take nothing outside its arena. Slots for shared memory and for a port
	 * therefore count as slots of another kind, and a group's few markers are left out. */
	c.cache.loaned_slots += c.cache.lent_slots + c.cache.attached_slots;
	c.cache.lent_slots = c.cache.attached_slots = 0;
	c.publisher = NULL;
	if (apus_dp_writer_init(&trial, worker, &c, &arena) != 0)
		return 0;
	return check("writer", topic, arena.used_bytes);
}

int apus_ctl_check_reader_fits(struct apus_dp_worker *worker, const char *topic,
			       const struct apus_dp_reader_config *config)
{
	const struct apus_wire_keyplan *key_plan = NULL;
	struct apus_dp_reader trial = {.worker = NULL};
	struct apus_shm_arena arena = {0};
	int rc;

	if (!config->sink &&
	    apus_dp_keyplan_acquire(config->type, APUS_DP_KEY_BYTES_MAX, false, &key_plan) != 0)
		return 0;
	rc = apus_dp_reader_init(&trial, worker, config, key_plan, &arena);
	apus_dp_keyplan_release(key_plan);
	return rc == 0 ? check("reader", topic, arena.used_bytes) : 0;
}
