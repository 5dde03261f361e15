/* SPDX-License-Identifier: Apache-2.0 */
/* The descriptors that event loops wait for; see _waiting.py. */
#include "python/native/native.h"

#include <sys/eventfd.h>

/* As Source in _waiting.py. READY needs no event, because the entity has a descriptor for it. */
enum source { READY, READY_OR_LOSS, ARRIVAL, PROGRESS };

/* An endpoint's notifier for PROGRESS, or else a waitset. A take that selects needs ARRIVAL, because
 * the reader's own descriptor also stands for the samples that the take leaves. */
struct event {
	struct apus_notifier *notifier;
	struct apus_waitset *waitset;
	struct apus_condition *statuses, *samples;
	struct apus_observer observer;
};

static void destroy(struct handle *h)
{
	struct event *e = h->entity;

	apus_notifier_destroy(e->notifier);
	apus_waitset_destroy(e->waitset);
	apus_condition_destroy(e->statuses);
	apus_condition_destroy(e->samples);
	free(e);
}

static int watch_reader(struct event *e, struct handle *reader, bool is_arrival)
{
	const uint32_t mask =
		APUS_STATUS_SAMPLE_LOST | (is_arrival ? APUS_STATUS_DATA_AVAILABLE : 0);
	int rc = apus_waitset_create(&e->waitset);

	if (rc == 0)
		rc = apus_reader_status_condition(reader->entity, mask, &e->observer, &e->statuses);
	if (rc == 0 && !is_arrival)
		rc = apus_reader_read_condition(reader->entity, NULL, &e->samples);
	else if (rc == 0 && !reader->viewed)
		rc = apus_guard_condition(&reader->viewed);
	if (rc == 0)
		rc = apus_waitset_attach(e->waitset, is_arrival ? reader->viewed : e->samples);
	return rc == 0 ? apus_waitset_attach(e->waitset, e->statuses) : rc;
}

static PyObject *open_event(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	int source, rc = APUS_ENOMEM;
	struct handle *parent, *h;
	PyObject *endpoint;
	struct event *e;

	if (!PyArg_ParseTuple(arguments, "Oi", &endpoint, &source) ||
	    !(parent = acquire(endpoint, source == PROGRESS ? WRITER | READER : READER)))
		return NULL;
	h = handle_create(EVENT, parent, NULL);
	if (!h)
		return released(parent, NULL);
	h->destroy = destroy;
	h->entity = e = calloc(1, sizeof(*e));
	if (e && source != PROGRESS)
		rc = watch_reader(e, parent, source == ARRIVAL);
	else if (e && parent->kind == WRITER)
		rc = apus_writer_notifier_create(parent->entity, &e->notifier);
	else if (e)
		rc = apus_reader_notifier_create(parent->entity, &e->notifier);
	return released(parent, handle_finish(h, rc, NULL));
}

static PyObject *arm_event(PyObject *Py_UNUSED(module), PyObject *handle)
{
	struct handle *h = acquire(handle, EVENT);
	const struct event *e;

	if (!h)
		return NULL;
	e = h->entity;
	return released(h, result_of(e->notifier ? apus_notifier_arm(e->notifier) : INT64_MAX));
}

static PyObject *reset_event(PyObject *Py_UNUSED(module), PyObject *handle)
{
	struct handle *h = acquire(handle, EVENT);
	struct event *e;

	if (!h)
		return NULL;
	e = h->entity;
	if (e->notifier) {
		(void)eventfd_read(apus_notifier_fd(e->notifier), &(eventfd_t){0});
	} else {
		(void)apus_reader_available_status(h->parent->entity, &e->observer,
						   &(struct apus_available_status){0});
		(void)apus_reader_lost_status(h->parent->entity, &e->observer,
					      &(struct apus_lost_status){0});
		(void)apus_waitset_wait(e->waitset, NULL, 0, 0);
	}
	return released(h, Py_NewRef(Py_None));
}

static int fd_of(const struct handle *h)
{
	const struct event *e = h->entity;

	if (h->kind == EVENT)
		return e->notifier ? apus_notifier_fd(e->notifier) : apus_waitset_fd(e->waitset);
	if (h->kind == EVENT_QUEUE)
		return apus_event_queue_fd(h->entity);
	return h->kind == READER ? apus_reader_fd(h->entity) : apus_participant_fd(h->entity);
}

/* Returns a duplicate, which stays valid if another thread closes the entity. */
static PyObject *open_fd(PyObject *Py_UNUSED(module), PyObject *handle)
{
	struct handle *h = acquire(handle, PARTICIPANT | READER | EVENT | EVENT_QUEUE);
	int fd;

	if (!h)
		return NULL;
	fd = fd_of(h);
	if (fd >= 0 && (fd = fcntl(fd, F_DUPFD_CLOEXEC, 0)) < 0)
		return released(h, PyErr_SetFromErrno(PyExc_OSError));
	return released(h, result_of(fd));
}

PyMethodDef event_functions[] = {
	{"open_event", open_event, METH_VARARGS},
	{"arm_event", arm_event, METH_O},
	{"reset_event", reset_event, METH_O},
	{"open_fd", open_fd, METH_O},
	{0},
};
