/* SPDX-License-Identifier: Apache-2.0 */
/* The lifetime of entities; see struct handle. */
#include "python/native/native.h"

#define LINGER_NS INT64_C(500000000) /* the default of writer.linger */

static unsigned fork_count;

void handle_after_fork(void)
{
	fork_count++;
}

struct handle *handle_create(int kind, struct handle *parent, struct node *node)
{
	struct handle *h = (struct handle *)PyType_GenericAlloc(handle_class, 0);

	if (!h)
		return NULL;
	h->kind = kind;
	h->fork_count = fork_count;
	h->node = (struct node *)Py_XNewRef((PyObject *)node);
	h->parent = (struct handle *)Py_XNewRef((PyObject *)parent);
	if (parent)
		parent->use_count++;
	h->nodes = parent ? Py_NewRef(parent->nodes) : PySet_New(NULL);
	if (h->nodes && (!node || PySet_Add(h->nodes, (PyObject *)node) == 0))
		return h;
	Py_DECREF((PyObject *)h);
	return NULL;
}

PyObject *handle_finish(struct handle *h, int result, const char *text)
{
	if (result >= 0)
		return (PyObject *)h;
	raise_error(result, text);
	Py_DECREF((PyObject *)h);
	return NULL;
}

/* A view can keep the participant alive beyond its close(), so that call cannot rely on the participant's deletion. */
static void note_loss(struct handle *participant)
{
	PyObject *error[3];
	int rc;

	WITHOUT_GIL(rc = apus_participant_loss(participant->entity));
	if (rc != APUS_ELOST || participant->loss)
		return;
	PyErr_Fetch(&error[0], &error[1], &error[2]);
	participant->loss = text_of(apus_last_error(rc));
	PyErr_Restore(error[0], error[1], error[2]);
}

static void delete_entity(struct handle *h)
{
	struct handle *parent = h->parent;
	const int64_t limit_ns = apus_limit_blocking(
		h->is_interrupted || (parent && parent->is_interrupted) ? LINGER_NS
									: APUS_INFINITE_NS);

	if (h->entity && h->destroy && h->fork_count == fork_count) {
		WITHOUT_GIL(h->destroy(h));
		if (h->kind & (WRITER | REQUESTER | REPLIER) && parent &&
		    parent->kind == PARTICIPANT)
			note_loss(parent);
	}
	apus_limit_blocking(limit_ns);
	apus_condition_destroy(h->viewed);
	h->viewed = NULL;
	free(h->batch);
	h->entity = h->batch = NULL;
	h->parent = NULL;
	if (parent)
		release(parent);
	Py_XDECREF((PyObject *)parent);
}

/* A handle that was being created while its participant closed is closed too. */
static bool is_closed(const struct handle *h)
{
	return h->is_closed || (h->parent && is_closed(h->parent));
}

struct handle *acquire(PyObject *object, int kinds)
{
	struct handle *h = (struct handle *)object;

	if (Py_TYPE(object) != handle_class || !(h->kind & kinds)) {
		PyErr_SetString(PyExc_TypeError, "this kind of entity does not have that call");
	} else if (h->fork_count != fork_count) {
		raise_error(
			APUS_ECLOSED,
			"the entity belongs to the parent process; create a new Participant after fork()");
	} else if (is_closed(h)) {
		raise_error(APUS_ECLOSED, "the entity or its participant is closed");
	} else {
		h->use_count++;
		return h;
	}
	return NULL;
}

void release(struct handle *h)
{
	if (--h->use_count == 0 && h->is_closed)
		delete_entity(h);
}

PyObject *released(struct handle *h, PyObject *result)
{
	release(h);
	return result;
}

/* A writer's deletion waits as long as its readers make progress. Ctrl-C ends this part of that wait. */
static void linger(struct handle *h)
{
	int rc;

	do
		WITHOUT_GIL(rc = apus_writer_linger(h->entity, SLICE_NS));
	while (rc == APUS_ETIMEDOUT && PyErr_CheckSignals() == 0);
	h->is_interrupted = rc == APUS_ETIMEDOUT;
	h->parent->is_interrupted |= h->is_interrupted && h->parent->is_closed;
}

static void close_handle(struct handle *h, bool may_raise)
{
	PyObject *error[3];

	if (h->is_closed)
		return;
	h->is_closed = true;
	/* A view may keep the reader for a long time, and its writers must not wait for it. */
	if (h->use_count++ && h->kind == READER)
		WITHOUT_GIL((void)apus_reader_set_never_block(h->entity, true));
	if (may_raise && h->kind == WRITER && h->destroy)
		linger(h);
	PyErr_Fetch(&error[0], &error[1], &error[2]);
	/* A view also delays the deletion of a writer, and thus its wait for acknowledgements. */
	if (h->loan_count && h->kind == WRITER)
		WITHOUT_GIL((void)apus_writer_wait_acked(h->entity, LINGER_NS));
	release(h);
	PyErr_Restore(error[0], error[1], error[2]);
}

static PyObject *close_method(PyObject *self, PyObject *Py_UNUSED(arguments))
{
	close_handle((struct handle *)self, true);
	return PyErr_Occurred() ? NULL : Py_NewRef(Py_None);
}

/* The writers of a participant that closes share their waiting time. */
static PyObject *begin_close_method(PyObject *self, PyObject *Py_UNUSED(arguments))
{
	struct handle *h = (struct handle *)self;

	if (h->kind == WRITER && h->destroy && !h->is_closed) {
		h->use_count++;
		WITHOUT_GIL((void)apus_writer_linger(h->entity, 0));
		release(h);
	}
	return Py_NewRef(Py_None);
}

/* Returns the message only once. */
static PyObject *take_loss_method(PyObject *self, PyObject *Py_UNUSED(arguments))
{
	struct handle *h = (struct handle *)self;
	PyObject *loss = h->loss;

	h->loss = nullptr;
	return loss ? loss : Py_NewRef(Py_None);
}

static PyObject *is_open_method(PyObject *self, PyObject *Py_UNUSED(arguments))
{
	const struct handle *h = (struct handle *)self;

	return PyBool_FromLong(h->fork_count == fork_count && !is_closed(h));
}

static void deallocate(struct handle *h)
{
	close_handle(h, false);
	Py_XDECREF((PyObject *)h->node);
	Py_XDECREF(h->nodes);
	Py_XDECREF(h->postponed);
	Py_XDECREF(h->loss);
	free_object(h);
}

static PyMethodDef methods[] = {{"close", close_method, METH_NOARGS},
				{"is_open", is_open_method, METH_NOARGS},
				{"begin_close", begin_close_method, METH_NOARGS},
				{"take_loss", take_loss_method, METH_NOARGS},
				{0}};
static PyType_Slot slots[] = {{Py_tp_dealloc, deallocate},
			      {Py_tp_methods, methods},
			      {Py_tp_iter, PyObject_SelfIter},
			      {Py_tp_iternext, take_one},
			      {0}};
PyType_Spec handle_spec = {"apus._native.Handle", sizeof(struct handle), 0,
			   Py_TPFLAGS_DISALLOW_INSTANTIATION, slots};
