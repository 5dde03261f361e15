/* SPDX-License-Identifier: Apache-2.0 */
/* Draws the faults of a seed, and plays each in a thread of its own; see model.h. */
#include "tests/sim/failover/model.h"
#include "tests/sim/kernel/network.h"

#include "store/database/sql.h"

#include <stdio.h>
#include <unistd.h>

static int running;
static bool has_lost_disk;

/* Shorter than a repair, than the reader's patience, and than the lease, or longer. */
static int64_t draw_duration(void)
{
	static const int64_t bounds[] = {20 * MS, 500 * MS, 3 * SECOND, 10 * SECOND};

	return draw(bounds[draw(4)]);
}

static void freeze(struct actor *a)
{
	trace(a, "freezes");
	a->well_ns = NEVER;
	a->process->is_frozen = true;
	pause_for(draw_duration());
	trace(a, "thaws");
	sim_thaw(a->process);
	a->well_ns = now();
}

/* With a quorum of two, one store may come back with an empty disk or an old backup. */
static void restart(struct actor *a)
{
	const bool loses_disk = a->store && model.quorum > 1 && !has_lost_disk && draw(2);
	char path[sizeof(a->path)];

	has_lost_disk |= loses_disk;
	snprintf(path, sizeof(path), "%s/other.db", model.directory);
	if (loses_disk && draw(2)) {
		if (database_back_up(a->path, path) != 0)
			fail(a, "has no backup");
		trace(a, "is backed up");
		pause_for(draw(2 * SECOND));
	}
	a->well_ns = NEVER;
	actor_kill(a);
	if (loses_disk) {
		trace(a, "loses its disk");
		a->has_lost_disk = true;
		/* With an empty file or a backup it is a new store, which no writer can tell from a further one. */
		a->committed_before = a->committed;
		a->committed = 0;
		memcpy(a->path, path, sizeof(path));
	}
	pause_for(draw_duration());
	actor_start(a);
	a->well_ns = now();
}

/* A store that is down loses some blocks or values. It finds that out when it reads them. */
static void damage(struct actor *a)
{
	char sql[256];
	sqlite3 *db;

	a->well_ns = NEVER;
	actor_kill(a);
	snprintf(
		sql, sizeof(sql),
		model.keeps_last
			? "UPDATE samples SET payload = zeroblob(length(payload)) WHERE id %% 4 = %d"
			: "UPDATE blocks SET data = zeroblob(length(data)) WHERE id %% 4 = %d",
		(int)draw(4));
	if (sqlite3_open(a->path, &db) != SQLITE_OK ||
	    sqlite3_exec(db, sql, NULL, NULL, NULL) != SQLITE_OK)
		fail(a, "cannot be damaged: %s", sqlite3_errmsg(db));
	trace(a, "has %d damaged rows", sqlite3_changes(db));
	sqlite3_close(db);
	a->has_lost_disk = true;
	actor_start(a);
	a->well_ns = now();
}

static void *play_damage(void *actor)
{
	struct actor *a = actor;

	pause_for(OPENING_NS + draw(ORDERS * ORDER_NS + SECOND));
	while (a->is_busy || !a->store)
		pause_for(100 * MS);
	a->is_busy = true;
	totals->faults++;
	damage(a);
	a->is_busy = false;
	running--;
	return NULL;
}

static void set_partition(struct actor *a, int64_t others, int64_t directions, int step)
{
	EACH_ACTOR (b) {
		uint8_t *in = &sim_network.hosts[a->idx].ports[0].outages[b->idx],
			*out = &sim_network.hosts[b->idx].ports[0].outages[a->idx];

		if (b == a || !(others >> b->idx & 1))
			continue;
		*in += directions & 1 ? step : 0;
		*out += directions & 2 ? step : 0;
		a->linked_ns[b->idx] = b->linked_ns[a->idx] = *in || *out ? NEVER : now();
	}
}

static void partition(struct actor *a)
{
	const int64_t all = (1 << model.count) - 1, others = draw(2) ? all : draw(all);
	const int64_t directions = draw(2) ? 3 : 1 + draw(2);

	trace(a, "is cut from hosts %#jx in directions %jd", others, directions);
	set_partition(a, others, directions, 1);
	pause_for(draw_duration());
	trace(a, "is connected again");
	set_partition(a, others, directions, -1);
}

/* Half of the faults strike within a burst of orders. */
static void *play_fault(void *unused)
{
	static void (*const kinds[])(struct actor *) = {restart, restart, freeze, partition};
	const int64_t role = draw(3);
	struct actor *a;

	do
		a = &model.actors[draw(model.count)];
	while (MIN(a->role, RESUMER) != role);
	pause_for(OPENING_NS + draw(ORDERS / 3) * 3 * ORDER_NS +
		  draw(draw(2) ? 2 * MS : 3 * ORDER_NS));
	if (!a->is_busy && a->process) {
		a->is_busy = true;
		totals->faults++;
		kinds[draw(4)](a);
		a->is_busy = false;
	}
	running--;
	return NULL;
}

static void *start_late(void *actor)
{
	struct actor *a = actor;

	a->well_ns = NEVER;
	pause_for(OPENING_NS + draw(ORDERS * ORDER_NS));
	actor_start(a);
	a->well_ns = now();
	running--;
	return NULL;
}

void faults_play(void)
{
	EACH_ACTOR (a) {
		const bool is_late = draw(5) == 0;

		a->well_ns = -NEVER;
		EACH_ACTOR (b)
			a->linked_ns[b->idx] = -NEVER;
		running += is_late;
		if (is_late)
			sim_spawn(sim_self->process, start_late, a);
		else
			actor_start(a);
	}
	for (int64_t left = 2 + draw(9); left > 0; left--, running++)
		sim_spawn(sim_self->process, play_fault, NULL);
	if (model.has_damage) {
		has_lost_disk = true;
		running++;
		sim_spawn(sim_self->process, play_damage, &model.actors[draw(model.stores)]);
	}
	while (running)
		pause_for(100 * MS);
}
