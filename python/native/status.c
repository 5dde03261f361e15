/* SPDX-License-Identifier: Apache-2.0 */
/* Statuses, their events, and the calls that take and return only numbers, such as waits. */
#include "python/native/native.h"

/* ---- calls ---- */

static bool is(const char *name, const char *other)
{
	return strcmp(name, other) == 0;
}

static int64_t call_writer(struct apus_writer *w, const char *name, int64_t value, uint32_t count,
			   struct apus_wait_state *state)
{
	const char *partitions[64];
	struct apus_qos qos;

	if (is(name, "wait_matched"))
		return apus_writer_wait_matched(w, count, value);
	if (is(name, "wait_discovered"))
		return apus_writer_wait_discovered(w, value);
	if (is(name, "wait_acked"))
		return apus_writer_wait_acked_step(w, state, value);
	if (is(name, "wait_stored"))
		return apus_writer_wait_stored_step(w, state, value);
	if (is(name, "commit_point"))
		return apus_writer_commit_point(w);
	if (is(name, "stored_number"))
		return apus_writer_stored_number_step(w, count, state, value);
	if (is(name, "set_next_number"))
		return apus_writer_set_next_number(w, value);
	if (is(name, "flush"))
		return apus_writer_flush(w);
	if (is(name, "assert_liveliness"))
		return apus_writer_assert_liveliness(w);
	if (is(name, "set_rate_limit") && value >= 0)
		return apus_writer_set_rate_limit(w, (uint64_t)value);
	if (is(name, "max_blocking") && apus_writer_qos(w, &qos, partitions, 64) == 0)
		return qos.reliability == APUS_RELIABLE ? qos.max_blocking_ns : 0;
	return is(name, "matched") ? (int64_t)apus_writer_matched(w) : APUS_EINVAL;
}

static int64_t call_reader(struct apus_reader *r, const char *name, int64_t value, uint32_t count)
{
	if (is(name, "wait"))
		return apus_reader_wait(r, value);
	if (is(name, "wait_matched"))
		return apus_reader_wait_matched(r, count, value);
	if (is(name, "wait_filter"))
		return apus_reader_wait_filter(r, value);
	if (is(name, "wait_for_historical_data"))
		return apus_reader_wait_for_historical_data(r, value);
	if (is(name, "first_left"))
		return apus_reader_first_left(r);
	if (is(name, "resume_state"))
		return apus_reader_resume_state(r);
	return is(name, "matched") ? (int64_t)apus_reader_matched(r) : APUS_EINVAL;
}

static int64_t call_entity(const struct handle *h, const char *name, int64_t value, uint32_t count,
			   struct apus_wait_state *state)
{
	if (h->kind == WRITER)
		return call_writer(h->entity, name, value, count, state);
	if (h->kind == READER)
		return call_reader(h->entity, name, value, count);
	if (is(name, "cancel"))
		return apus_requester_cancel(h->entity, value);
	return is(name, "repliers") ? apus_requester_repliers(h->entity, &(struct apus_guid){0}, 1)
				    : APUS_EINVAL;
}

static PyObject *call(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	long long value = 0;
	unsigned count = 0;
	struct apus_wait_state *state = NULL;
	PyObject *handle, *memory = NULL;
	const char *name;
	struct handle *h;
	int64_t result;

	if (!PyArg_ParseTuple(arguments, "Os|LIY", &handle, &name, &value, &count, &memory) ||
	    !(h = acquire(handle, WRITER | READER | REQUESTER)))
		return NULL;
	if (memory && PyByteArray_Size(memory) == sizeof(*state))
		state = (void *)PyByteArray_AsString(memory);
	WITHOUT_GIL(result = call_entity(h, name, value, count, state));
	return released(h, result_of(result));
}

static PyObject *guid(PyObject *Py_UNUSED(module), PyObject *handle)
{
	struct handle *h = acquire(handle, PARTICIPANT | WRITER | READER);
	struct apus_guid id;

	if (!h)
		return NULL;
	id = h->kind == WRITER   ? apus_writer_guid(h->entity)
	     : h->kind == READER ? apus_reader_guid(h->entity)
				 : apus_participant_guid(h->entity);
	return released(h, PyBytes_FromStringAndSize((const char *)&id, sizeof(id)));
}

/* ---- statuses ---- */

/* The fields of Status in _entity.py. A status of an acquired entity cannot fail. */
static PyObject *status(PyObject *Py_UNUSED(module), PyObject *handle)
{
	struct handle *h = acquire(handle, WRITER | READER);
	struct apus_matched_status matched = {0};
	struct apus_incompatible_status incompatible = {0};
	struct apus_inconsistent_status inconsistent = {0};
	struct apus_deadline_status deadline = {0};
	struct apus_liveliness_lost_status lapses = {0};
	struct apus_liveliness_status liveliness = {0};
	struct apus_lost_status lost = {0};
	struct apus_rejected_status rejected = {0};

	if (!h)
		return NULL;
	if (h->kind == WRITER) {
		apus_writer_matched_status(h->entity, NULL, &matched);
		apus_writer_incompatible_status(h->entity, NULL, &incompatible);
		apus_writer_inconsistent_status(h->entity, NULL, &inconsistent);
		apus_writer_deadline_status(h->entity, NULL, &deadline);
		apus_writer_liveliness_status(h->entity, NULL, &lapses);
	} else {
		apus_reader_matched_status(h->entity, NULL, &matched);
		apus_reader_incompatible_status(h->entity, NULL, &incompatible);
		apus_reader_inconsistent_status(h->entity, NULL, &inconsistent);
		apus_reader_deadline_status(h->entity, NULL, &deadline);
		apus_reader_liveliness_status(h->entity, NULL, &liveliness);
		apus_reader_lost_status(h->entity, NULL, &lost);
		apus_reader_rejected_status(h->entity, NULL, &rejected);
	}
	return released(
		h, Py_BuildValue(
			   "IkkzkkkIIkk", matched.current, matched.total, incompatible.total,
			   incompatible.total ? apus_policy_name(incompatible.last_policy) : NULL,
			   inconsistent.total, deadline.total, lapses.total + liveliness.losses,
			   liveliness.alive, liveliness.not_alive, lost.total, rejected.total));
}

/* ---- events: a listener only notes its endpoint, and Python compares the statuses afterwards ---- */

/* The list of the dispatch that runs. The dispatch keeps the GIL, and making an int runs no Python code. */
static PyObject *events;

/* A handle is aligned, so the lowest bit of its address is free to tell data from a status. */
static void note(void *handle, bool is_data)
{
	(void)append_new(events, PyLong_FromSize_t((uintptr_t)handle | is_data));
}

static void on_data(struct apus_reader *Py_UNUSED(reader), void *user)
{
	note(user, true);
}

static void on_inconsistent(struct apus_writer *Py_UNUSED(writer),
			    struct apus_reader *Py_UNUSED(reader),
			    const struct apus_inconsistent_status *Py_UNUSED(status), void *user)
{
	note(user, false);
}

#define ON_STATUS(side, kind)                                                                \
	static void on_##side##_##kind(struct apus_##side *Py_UNUSED(endpoint),              \
				       const struct apus_##kind##_status *Py_UNUSED(status), \
				       void *user)                                           \
	{                                                                                    \
		note(user, false);                                                           \
	}

ON_STATUS(writer, incompatible)
ON_STATUS(writer, matched)
ON_STATUS(writer, liveliness_lost)
ON_STATUS(writer, deadline)
ON_STATUS(reader, incompatible)
ON_STATUS(reader, matched)
ON_STATUS(reader, liveliness)
ON_STATUS(reader, deadline)
ON_STATUS(reader, lost)
ON_STATUS(reader, rejected)

static int set_listener(struct handle *h, bool wants_data)
{
	const struct apus_listener of_writer = {h,
						.on_offered_incompatible_qos =
							on_writer_incompatible,
						.on_publication_matched = on_writer_matched,
						.on_liveliness_lost = on_writer_liveliness_lost,
						.on_offered_deadline_missed = on_writer_deadline,
						.on_inconsistent_topic = on_inconsistent};
	const struct apus_listener of_reader = {h,
						.on_requested_incompatible_qos =
							on_reader_incompatible,
						.on_subscription_matched = on_reader_matched,
						.on_liveliness_changed = on_reader_liveliness,
						.on_requested_deadline_missed = on_reader_deadline,
						.on_sample_lost = on_reader_lost,
						.on_sample_rejected = on_reader_rejected,
						.on_data_available = wants_data ? on_data : NULL,
						.on_inconsistent_topic = on_inconsistent};

	return h->kind == WRITER ? apus_writer_set_listener(h->entity, &of_writer)
				 : apus_reader_set_listener(h->entity, &of_reader);
}

static PyObject *listen_to(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	PyObject *handle;
	struct handle *h;
	int wants_data, rc;

	if (!PyArg_ParseTuple(arguments, "Op", &handle, &wants_data) ||
	    !(h = acquire(handle, WRITER | READER)))
		return NULL;
	WITHOUT_GIL(rc = set_listener(h, wants_data));
	return released(h, result_of(rc));
}

static PyObject *dispatch(PyObject *Py_UNUSED(module), PyObject *handle)
{
	struct handle *h = acquire(handle, PARTICIPANT);
	PyObject *list;

	if (!h)
		return NULL;
	events = list = PyList_New(0);
	if (list)
		(void)apus_participant_dispatch(h->entity);
	if (PyErr_Occurred())
		Py_CLEAR(list);
	return released(h, list);
}

PyMethodDef status_functions[] = {
	{"call", call, METH_VARARGS},   {"guid", guid, METH_O},
	{"status", status, METH_O},     {"listen", listen_to, METH_VARARGS},
	{"dispatch", dispatch, METH_O}, {0},
};
