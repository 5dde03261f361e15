/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Event queues; see _event_queue.py. The user pointer of a source is a tuple of its handle and its Python object.
 * The list that add() gets keeps that tuple as long as the entity exists.
 */
#include "python/native/native.h"

static void destroy(struct handle *h)
{
	apus_event_queue_destroy(h->entity);
}

static PyObject *create(PyObject *Py_UNUSED(module), PyObject *participant)
{
	struct handle *parent = acquire(participant, PARTICIPANT);
	struct handle *h = parent ? handle_create(EVENT_QUEUE, parent, nullptr) : nullptr;
	struct apus_event_queue *queue = nullptr;
	int rc;

	if (!h)
		return parent ? released(parent, nullptr) : nullptr;
	WITHOUT_GIL(rc = apus_event_queue_create(parent->entity, &queue));
	h->entity = queue;
	h->destroy = destroy;
	return released(parent, handle_finish(h, rc, nullptr));
}

static struct handle *handle_of(PyObject *source)
{
	return (struct handle *)PyTuple_GetItem(source, 0);
}

/* A requester or a replier is named by its reader. */
static int add_endpoint(struct apus_event_queue *queue, const struct handle *h, PyObject *source)
{
	if (h->kind == WRITER)
		return apus_event_queue_add_writer(queue, h->entity, source);
	if (h->parent->kind == REQUESTER)
		return apus_event_queue_add_requester(queue, h->parent->entity, source);
	if (h->parent->kind == REPLIER)
		return apus_event_queue_add_replier(queue, h->parent->entity, source);
	return apus_event_queue_add(queue, h->entity, source);
}

static PyObject *add(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	PyObject *handle, *source;
	struct handle *h, *reader;
	int rc;

	if (!PyArg_ParseTuple(arguments, "OO!", &handle, &PyTuple_Type, &source) ||
	    !handle_of(source) || !(h = acquire(handle, EVENT_QUEUE)))
		return nullptr;
	if (!(reader = acquire((PyObject *)handle_of(source), READER | WRITER)))
		return released(h, nullptr);
	/* The GIL keeps takes of the reader away. */
	rc = add_endpoint(h->entity, reader, source);
	return released(h, released(reader, result_of(rc)));
}

/* A closed entity can still have events while a call uses it. */
static PyObject *is_deleted(PyObject *Py_UNUSED(module), PyObject *handle)
{
	return PyBool_FromLong(Py_TYPE(handle) != handle_class ||
			       !((struct handle *)handle)->entity);
}

/* The id of a request, or the code and the time of the sending for its end. */
static PyObject *detail_of(const struct apus_event *e, int64_t wall_offset_ns)
{
	if (e->kind == APUS_EVENT_REQUEST)
		return PyBytes_FromStringAndSize((const char *)e->request, sizeof(*e->request));
	if (e->kind == APUS_EVENT_REPLY || e->kind == APUS_EVENT_REQUEST_FAILED)
		return Py_BuildValue("iL", e->result->code,
				     (long long)e->result->sent_time_ns + wall_offset_ns);
	return Py_NewRef(Py_None);
}

/* The fields of Event. `kinds` has the member of EventKind for each kind. */
static PyObject *row_of(const struct apus_event *e, PyObject *kinds, int64_t wall_offset_ns)
{
	const bool is_end = e->kind == APUS_EVENT_DISPOSED || e->kind == APUS_EVENT_UNREGISTERED;
	const void *value = is_end ? e->key : e->value;
	PyObject *kind = PyTuple_GetItem(kinds, e->kind), *data = nullptr;

	if (kind)
		data = value ? to_python(&handle_of(e->user)->node->type, value, nullptr)
			     : Py_NewRef(Py_None);
	if (!data)
		return nullptr;
	return Py_BuildValue("OONLLLy#KN", kind, PyTuple_GetItem(e->user, 1), data,
			     (long long)e->source_time_ns,
			     (long long)e->reception_time_ns + wall_offset_ns, (long long)e->seq,
			     &e->writer, (Py_ssize_t)sizeof(e->writer),
			     (unsigned long long)(e->kind == APUS_EVENT_LOST ? e->lost_count : 0),
			     detail_of(e, wall_offset_ns));
}

/* An event that cannot be converted costs no other: the next take raises the first such exception. */
static PyObject *take(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	const struct apus_event *events;
	PyObject *handle, *kinds, *list;
	int64_t offset_ns = 0;
	struct handle *h;
	int count;

	if (!PyArg_ParseTuple(arguments, "OO!", &handle, &PyTuple_Type, &kinds) ||
	    !(h = acquire_source(handle, EVENT_QUEUE)))
		return nullptr;
	count = apus_event_queue_take(h->entity, &events);
	list = count < 0 ? raise_error(count, nullptr) : PyList_New(0);
	if (count > 0) {
		const struct apus_sample_info first = {.reception_time_ns =
							       events->reception_time_ns};

		offset_ns = apus_reception_wall_time(&first) - first.reception_time_ns;
	}
	for (int i = 0; list && i < count; i++)
		if (!append_new(list, row_of(&events[i], kinds, offset_ns)) &&
		    !postpone_error(h, 1)) {
			if (PyErr_ExceptionMatches(PyExc_Exception))
				PyErr_Clear();
			else
				Py_CLEAR(list);
		}
	return released(h, list);
}

static PyObject *wait_for(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	long long timeout_ns;
	PyObject *handle;
	struct handle *h;
	int rc;

	if (!PyArg_ParseTuple(arguments, "OL", &handle, &timeout_ns) ||
	    !(h = acquire(handle, EVENT_QUEUE)))
		return nullptr;
	WITHOUT_GIL(rc = apus_event_queue_wait(h->entity, timeout_ns));
	return released(h, result_of(rc == APUS_ETIMEDOUT ? 0 : rc));
}

PyMethodDef event_queue_functions[] = {
	{"event_queue", create, METH_O},         {"add_source", add, METH_VARARGS},
	{"is_deleted", is_deleted, METH_O},      {"take_events", take, METH_VARARGS},
	{"wait_events", wait_for, METH_VARARGS}, {0},
};
