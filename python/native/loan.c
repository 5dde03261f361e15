/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Memory of a reader or a writer that arrays view. The loan ends with its last view.
 *
 * A loan may lie in shared memory, which the writer reuses once the parent of a fork has ended the loan. So the
 * parent copies those pages before the fork, and the child maps the copy in their place.
 */
#include "python/native/native.h"

#include <sys/mman.h>
#include <unistd.h>

#define SEQUENCES_MAX 8 /* of apus_loan_sequences() */

static LIST_HEAD(, loan) loans;
static unsigned forking_threads;

struct loan *loan_create(struct handle *endpoint, PyObject *owner)
{
	struct loan *loan = (struct loan *)PyType_GenericAlloc(loan_class, 0);

	if (!loan)
		return NULL;
	loan->endpoint = (struct handle *)Py_NewRef((PyObject *)endpoint);
	loan->owner = Py_XNewRef(owner);
	endpoint->use_count++;
	endpoint->loan_count++;
	LIST_INSERT_HEAD(&loans, loan, link);
	return loan;
}

/* ---- fork ---- */

static char *first_page(const struct loan *loan)
{
	return (char *)loan->sample.payload -
	       (uintptr_t)loan->sample.payload % (size_t)getpagesize();
}

static size_t page_bytes(const struct loan *loan)
{
	const size_t bytes = (size_t)((const char *)loan->sample.payload - first_page(loan)) +
			     loan->sample.payload_bytes;

	return bytes + -bytes % (size_t)getpagesize();
}

static void drop_copy(struct loan *loan)
{
	if (loan->copy)
		munmap(loan->copy, page_bytes(loan));
	loan->copy = NULL;
}

static bool copy_loans_between(uintptr_t start, uintptr_t end)
{
	for (struct loan *loan = LIST_FIRST(&loans); loan; loan = LIST_NEXT(loan, link)) {
		void *copy;

		if ((uintptr_t)loan->sample.payload - start >= end - start)
			continue;
		drop_copy(loan);
		copy = mmap(NULL, page_bytes(loan), PROT_READ | PROT_WRITE,
			    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
		if (copy == MAP_FAILED)
			return false;
		loan->copy = memcpy(copy, first_page(loan), page_bytes(loan));
	}
	return true;
}

/* A line of the file begins as "7f00-7f80 rw-s", where "s" means shared. */
static bool copy_shared_loans(void)
{
	FILE *maps = fopen("/proc/self/maps", "re");
	bool is_good = true;
	char *line = NULL, *at;
	size_t bytes = 0;

	if (!maps)
		return false;
	while (is_good && getline(&line, &bytes, maps) > 0) {
		const uintptr_t start = strtoul(line, &at, 16), end = strtoul(at + 1, &at, 16);

		is_good = at[4] != 's' || copy_loans_between(start, end);
	}
	free(line);
	fclose(maps);
	return is_good;
}

static PyObject *fail_to_copy(void)
{
	return PyErr_Format(
		PyExc_OSError,
		"loaned arrays may change in the forked child (%s); give it copies instead",
		strerror(errno));
}

static PyObject *before_fork(PyObject *Py_UNUSED(module), PyObject *Py_UNUSED(arguments))
{
	forking_threads++;
	return LIST_EMPTY(&loans) || copy_shared_loans() ? Py_NewRef(Py_None) : fail_to_copy();
}

static PyObject *after_fork(PyObject *Py_UNUSED(module), PyObject *is_child)
{
	bool is_good = true;

	if (is_child != Py_True && --forking_threads)
		return Py_NewRef(Py_None);
	forking_threads = 0;
	for (struct loan *loan = LIST_FIRST(&loans); loan; loan = LIST_NEXT(loan, link)) {
		if (is_child == Py_True && loan->copy) {
			is_good &= mremap(loan->copy, page_bytes(loan), page_bytes(loan),
					  MREMAP_MAYMOVE | MREMAP_FIXED,
					  first_page(loan)) != MAP_FAILED;
			loan->copy = NULL;
		}
		drop_copy(loan);
	}
	return is_good ? Py_NewRef(Py_None) : fail_to_copy();
}

/* ---- writers ---- */

/* A field to loan, as _loan.py describes it. The call sets `start`, its offset in the loan's buffer. */
struct part {
	uint32_t member_idx, length, start;
};

static int lend_whole(struct loan *loan, struct part *parts, size_t count)
{
	const struct apus_type *type = &loan->endpoint->node->type;
	const int rc = apus_loan(loan->endpoint->entity, &loan->value);

	loan->sample = (struct apus_sample){loan->value, type->size_bytes};
	for (size_t i = 0; i < count; i++)
		parts[i].start = type->members[parts[i].member_idx].offset_bytes;
	return rc;
}

/* The parts come in the order of the members, which is their order in the payload. */
static int lend_sequences(struct loan *loan, struct part *parts, size_t count)
{
	const struct apus_member *members = loan->endpoint->node->type.members;
	struct apus_sequence *sequences[SEQUENCES_MAX];
	int rc;

	if (count > SEQUENCES_MAX)
		return APUS_ENOTSUP;
	for (size_t i = 0; i < count; i++) {
		const struct apus_member *m = &members[parts[i].member_idx];

		if (m->type->kind != APUS_KIND_SEQUENCE || is_indirect(m))
			return APUS_ENOTSUP;
		sequences[i] = (void *)((char *)loan->own_value + m->offset_bytes);
		sequences[i]->length = parts[i].length;
	}
	rc = apus_loan_sequences(loan->endpoint->entity, loan->own_value, sequences,
				 (uint32_t)count);
	for (size_t i = 0; rc == 0 && i < count; i++) {
		const struct apus_type *element = members[parts[i].member_idx].type->element;

		parts[i].start =
			(uint32_t)((char *)sequences[i]->data - (char *)sequences[0]->data);
		loan->sample = (struct apus_sample){
			sequences[0]->data, parts[i].start + parts[i].length * element->size_bytes};
		loan->value = loan->own_value;
	}
	return rc;
}

/* Returns None if the writer cannot loan these fields, or has no loan left. */
static PyObject *lend(struct loan *loan, PyObject *sample, const Py_buffer *parts)
{
	const size_t count = (size_t)parts->len / sizeof(struct part);
	const struct node *n = loan->endpoint->node;
	struct scratch s;
	int rc = APUS_ENOMEM;

	scratch_init(&s);
	if (n->is_flat)
		rc = lend_whole(loan, parts->buf, count);
	else if ((loan->own_value = calloc(1, n->type.size_bytes)) &&
		 from_python_into(&n->type, sample, &s, loan->own_value))
		rc = lend_sequences(loan, parts->buf, count);
	scratch_fini(&s);
	if (PyErr_Occurred())
		return NULL;
	if (rc == APUS_ENOTSUP || rc == APUS_ELIMIT)
		return Py_NewRef(Py_None);
	return rc == 0 ? Py_NewRef((PyObject *)loan) : raise_error(rc, NULL);
}

static PyObject *loan_fields(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	PyObject *handle, *sample, *result = NULL;
	struct handle *h;
	Py_buffer parts;

	if (!PyArg_ParseTuple(arguments, "OOw*", &handle, &sample, &parts))
		return NULL;
	if ((h = acquire(handle, WRITER))) {
		struct loan *loan = loan_create(h, NULL);

		result = loan ? lend(loan, sample, &parts) : NULL;
		Py_XDECREF((PyObject *)loan);
		release(h);
	}
	PyBuffer_Release(&parts);
	return result;
}

/* ---- the class ---- */

static int view_loan(struct loan *loan, Py_buffer *view, int flags)
{
	return PyBuffer_FillInfo(view, (PyObject *)loan, (void *)loan->sample.payload,
				 loan->sample.payload_bytes, !loan->value, flags);
}

static void end_loan(struct loan *loan)
{
	struct handle *h = loan->endpoint;

	LIST_REMOVE(loan, link);
	drop_copy(loan);
	if (h->kind == READER)
		(void)apus_return(h->entity, &loan->sample, 1);
	else if (loan->value)
		(void)apus_discard_loan(h->entity, loan->value);
	free(loan->own_value);
	h->loan_count--;
	release(h);
	Py_DECREF((PyObject *)h);
	Py_XDECREF(loan->owner);
	free_object(loan);
}

static PyType_Slot slots[] = {{Py_tp_dealloc, end_loan}, {Py_bf_getbuffer, view_loan}, {0}};
PyType_Spec loan_spec = {"apus._native.Loan", sizeof(struct loan), 0,
			 Py_TPFLAGS_DISALLOW_INSTANTIATION, slots};
PyMethodDef loan_functions[] = {
	{"loan_fields", loan_fields, METH_VARARGS},
	{"before_fork", before_fork, METH_NOARGS},
	{"after_fork", after_fork, METH_O},
	{0},
};
