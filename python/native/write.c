/* SPDX-License-Identifier: Apache-2.0 */
/* Writes samples, arrays, requests and replies. */
#include "python/native/native.h"

/* Beside a busy thread, getting the GIL back takes milliseconds. So a write of fewer bytes keeps the GIL
 * unless it has to wait. */
#define SHORT_WRITE_BYTES 65536

struct write {
	struct handle *handle;
	const char *value;
	uint32_t row_count; /* 0: one sample */
	bool is_loaned;
	enum apus_change kind;
	int64_t source_time_ns;
	const struct apus_request_id *request;
	struct apus_request_options terms;
};

static int64_t attempt(const struct write *w, int64_t blocking_ns)
{
	const struct handle *h = w->handle, *parent = h->parent;
	const int64_t previous_ns = apus_limit_blocking(blocking_ns);
	int64_t result;

	if (parent->kind == REQUESTER)
		result = apus_requester_send_with(parent->entity, w->value, &w->terms);
	else if (parent->kind == REPLIER)
		result = apus_replier_send(parent->entity, w->request, w->value, 0);
	else if (w->is_loaned)
		result = apus_write_loaned(h->entity, (void *)w->value);
	else if (w->row_count)
		result = apus_write_many(h->entity, w->value, w->row_count);
	else
		result = apus_write_as(h->entity, w->value, w->kind, w->source_time_ns);
	apus_limit_blocking(previous_ns);
	return result;
}

/* At max_instances a write may wait too, and then fails with APUS_ELIMIT. Only the remedy tells that limit
 * from the others. */
static bool would_wait(int64_t result)
{
	return result == APUS_ETIMEDOUT ||
	       (result == APUS_ELIMIT && strstr(apus_last_error(APUS_ELIMIT), "max_blocking_ns"));
}

static PyObject *write_patiently(const struct write *w, size_t bytes, int64_t patience_ns)
{
	int64_t result = bytes < SHORT_WRITE_BYTES ? attempt(w, 0) : APUS_EAGAIN;

	while (result == APUS_EAGAIN || (patience_ns > 0 && would_wait(result))) {
		const int64_t slice_ns = patience_ns < SLICE_NS ? patience_ns : SLICE_NS;

		if (PyErr_CheckSignals() != 0 || !acquire((PyObject *)w->handle, WRITER))
			return NULL;
		WITHOUT_GIL(result = attempt(w, slice_ns));
		release(w->handle);
		patience_ns -= slice_ns;
	}
	return result_of(result);
}

/* The arguments are the handle, the sample, the patience, the source time or None, and the kind of change
 * or the id of a request. A requester passes its time-out as the time, and may name a replier as the kind. */
static PyObject *write_sample(PyObject *Py_UNUSED(module), PyObject *const *arguments,
			      Py_ssize_t count)
{
	struct write w = {.source_time_ns = INT64_MIN, .terms.size = sizeof(w.terms)};
	int64_t patience_ns;
	PyObject *result;
	struct scratch s;

	if (count != 5)
		return PyErr_Format(PyExc_TypeError, "write() takes 5 arguments");
	patience_ns = PyLong_AsLongLong(arguments[2]);
	if (PyBytes_CheckExact(arguments[4]) && PyBytes_Size(arguments[4]) == sizeof(*w.request))
		w.request = (const void *)PyBytes_AsString(arguments[4]);
	else if (PyBytes_CheckExact(arguments[4]) &&
		 PyBytes_Size(arguments[4]) == sizeof(*w.terms.replier))
		w.terms.replier = (const void *)PyBytes_AsString(arguments[4]);
	else
		w.kind = (enum apus_change)PyLong_AsLong(arguments[4]);
	if (arguments[3] != Py_None)
		w.terms.timeout_ns = w.source_time_ns = PyLong_AsLongLong(arguments[3]);
	if (PyErr_Occurred() || !(w.handle = acquire(arguments[0], WRITER)))
		return NULL;
	scratch_init(&s);
	w.value = (w.kind == APUS_ALIVE ? from_python : key_from_python)(&w.handle->node->type,
									 arguments[1], &s);
	result = w.value ? write_patiently(&w, s.borrowed_bytes, patience_ns) : NULL;
	scratch_fini(&s);
	return released(w.handle, result);
}

/* The arrays of the sample are the only views of the loan. */
static PyObject *write_loan(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	struct write w = {.is_loaned = true};
	PyObject *sample, *result;
	long long patience_ns;
	struct loan *loan;
	struct scratch s;

	if (!PyArg_ParseTuple(arguments, "O!OL", loan_class, &loan, &sample, &patience_ns) ||
	    !(w.handle = acquire((PyObject *)loan->endpoint, WRITER)))
		return NULL;
	if (loan->own_value)
		memset(loan->own_value, 0, w.handle->node->type.size_bytes);
	scratch_init(&s);
	w.value = from_python_into(&w.handle->node->type, sample, &s, loan->value);
	result = w.value ? write_patiently(&w, s.borrowed_bytes, patience_ns) : NULL;
	if (result)
		loan->value = NULL;
	scratch_fini(&s);
	return released(w.handle, result);
}

/* Writes some rows from `first` on, and returns how many. */
static PyObject *write_rows(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	PyObject *handle, *result = NULL;
	struct write w = {0};
	long long patience_ns;
	Py_ssize_t first;
	Py_buffer rows;

	if (!PyArg_ParseTuple(arguments, "Oy*nL", &handle, &rows, &first, &patience_ns))
		return NULL;
	if ((w.handle = acquire(handle, WRITER))) {
		const Py_ssize_t row_bytes = w.handle->node->type.size_bytes;
		const Py_ssize_t left = rows.len / row_bytes - first;

		w.value = (const char *)rows.buf + first * row_bytes;
		w.row_count = left < UINT16_MAX ? (uint32_t)left : UINT16_MAX;
		if (!w.handle->node->is_flat || first < 0 || left <= 0)
			raise_error(APUS_EINVAL, "the array does not fit the type");
		else
			result = write_patiently(&w, (size_t)(left * row_bytes), patience_ns);
		release(w.handle);
	}
	PyBuffer_Release(&rows);
	return result;
}

/* True if a string field ends with a NUL, and has only NULs behind its first one. */
static bool is_padded(const uint8_t *text, size_t bytes)
{
	typedef uint8_t block __attribute__((vector_size(8), aligned(1), may_alias));
	uint64_t resumes = text[bytes - 1];

	for (size_t at = 1; bytes <= sizeof(block) && at < bytes; at++)
		resumes |= !text[at - 1] && text[at];
	for (size_t at = 1; bytes > sizeof(block) && at < bytes; at += sizeof(block)) {
		const uint8_t *part =
			text + (at + sizeof(block) < bytes ? at : bytes - sizeof(block));

		resumes |=
			(uint64_t)((block)(*(const block *)(part - 1) == 0) & *(const block *)part);
	}
	return !resumes;
}

/* Returns the index of the first field of a one-dimensional array of strings that is not padded, or -1. */
static PyObject *find_unpadded(PyObject *Py_UNUSED(module), PyObject *strings)
{
	Py_ssize_t found = -1;
	Py_buffer view;

	if (PyObject_GetBuffer(strings, &view, PyBUF_STRIDES) != 0)
		return NULL;
	for (Py_ssize_t i = 0; view.ndim == 1 && view.itemsize && i < view.shape[0] && found < 0;
	     i++)
		if (!is_padded((const uint8_t *)view.buf + i * view.strides[0],
			       (size_t)view.itemsize))
			found = i;
	PyBuffer_Release(&view);
	return PyLong_FromSsize_t(found);
}

static PyObject *encode(const struct node *n, const void *value, int representation,
			struct scratch *s)
{
	int rc = APUS_ELIMIT;

	for (size_t bytes = s->used + s->borrowed_bytes + 256;
	     rc == APUS_ELIMIT && bytes < INT32_MAX; bytes *= 2) {
		char *payload = scratch_take(s, bytes);

		if (!payload)
			return NULL;
		rc = apus_type_encode(&n->type, value, representation, false, payload, bytes);
		if (rc >= 0)
			return PyBytes_FromStringAndSize(payload, rc);
	}
	return raise_error(rc, apus_strerror(rc));
}

static PyObject *serialize(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	PyObject *object, *payload;
	const void *value;
	struct scratch s;
	struct node *n;
	int is_xcdr2;

	if (!PyArg_ParseTuple(arguments, "O&Op", as_topic_node, &n, &object, &is_xcdr2))
		return NULL;
	scratch_init(&s);
	value = from_python(&n->type, object, &s);
	payload = value ? encode(n, value, is_xcdr2 ? APUS_XCDR2 : APUS_XCDR1, &s) : NULL;
	scratch_fini(&s);
	return payload;
}

PyMethodDef write_functions[] = {
	{"write", (PyCFunction)(void (*)(void))write_sample, METH_FASTCALL},
	{"write_loan", write_loan, METH_VARARGS},
	{"write_rows", write_rows, METH_VARARGS},
	{"find_unpadded", find_unpadded, METH_O},
	{"serialize", serialize, METH_VARARGS},
	{0},
};
