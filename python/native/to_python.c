/* SPDX-License-Identifier: Apache-2.0 */
/* Converts native samples to Python objects. */
#include "python/native/native.h"

/* A short payload can describe a huge value, such as a sequence of long bounded strings. */
#define ARENA_BYTES_MAX ((size_t)1 << 30)

/* A value in a payload may be misaligned. */
#define LOAD(type, value) (*(type *)memcpy(&(type){0}, value, sizeof(type)))

static inline int64_t integer_of(const struct apus_type *type, const void *value)
{
	switch (type->size_bytes) {
	case 1: return is_signed(type) ? LOAD(int8_t, value) : LOAD(uint8_t, value);
	case 2: return is_signed(type) ? LOAD(int16_t, value) : LOAD(uint16_t, value);
	case 4: return is_signed(type) ? (int64_t)LOAD(int32_t, value) : LOAD(uint32_t, value);
	default: return LOAD(int64_t, value);
	}
}

const struct apus_member *selected_case(const struct apus_type *type, const void *value)
{
	const int64_t discriminator = integer_of(type->element, value);
	const struct apus_member *other = NULL;

	for (const struct apus_member *m = type->members; m < type->members + type->member_count;
	     m++) {
		for (uint32_t i = 0; i < m->case_count; i++)
			if (m->cases[i] == discriminator)
				return m;
		if (m->is_default)
			other = m;
	}
	return other;
}

/* A value that a newer writer has added to an enum stays a number. */
static PyObject *label_of(const struct node *n, const void *value)
{
	const int64_t bits = integer_of(&n->type, value);
	PyObject *number = is_signed(&n->type) ? PyLong_FromLongLong(bits)
					       : PyLong_FromUnsignedLongLong((uint64_t)bits);
	PyObject *label = number ? Py_XNewRef(PyDict_GetItem(n->labels, number)) : NULL;

	if (!label && (!number || n->type.kind == APUS_KIND_ENUM))
		return number;
	if (!label)
		label = PyObject_CallFunctionObjArgs(n->cls, number, NULL);
	Py_DECREF(number);
	return label;
}

/* `dims` counts the levels below this list. */
static PyObject *list_of(const struct apus_type *element, const char *at, size_t count,
			 const uint32_t *dims, uint32_t dim_count, struct loan *loan)
{
	PyObject *list = PyList_New((Py_ssize_t)count);
	size_t stride = element->size_bytes;

	for (uint32_t i = 0; i < dim_count; i++)
		stride *= dims[i];
	for (size_t i = 0; list && i < count; i++, at += stride) {
		PyObject *item =
			dim_count ? list_of(element, at, dims[0], dims + 1, dim_count - 1, loan)
				  : to_python(element, at, loan);

		if (!item || PyList_SetItem(list, (Py_ssize_t)i, item) != 0)
			Py_CLEAR(list);
	}
	return list;
}

/* A view of the loan if the bytes lie in its payload, and otherwise a copy. */
static PyObject *buffer_of(const char *at, size_t bytes, struct loan *loan)
{
	const size_t offset = loan ? (uintptr_t)at - (uintptr_t)loan->sample.payload : 0;
	PyObject *whole, *part;

	if (!loan || offset >= loan->sample.payload_bytes)
		return PyByteArray_FromStringAndSize(at, (Py_ssize_t)bytes);
	whole = PyMemoryView_FromObject((PyObject *)loan);
	part = whole ? PySequence_GetSlice(whole, (Py_ssize_t)offset, (Py_ssize_t)(offset + bytes))
		     : NULL;
	Py_XDECREF(whole);
	return part;
}

static PyObject *collection_of(const struct node *n, const char *at, size_t count,
			       struct loan *loan)
{
	const struct apus_type *t = &n->type;
	const size_t bytes = count * t->element->size_bytes;

	if (n->form == FORM_BYTES)
		return PyBytes_FromStringAndSize(at, (Py_ssize_t)bytes);
	if (n->form != FORM_LIST || (loan && t->element->kind == APUS_KIND_STRUCT &&
				     node_of(t->element)->is_flat && !n->has_strings))
		return PyObject_CallFunction(n->unpack, "N", buffer_of(at, bytes, loan));
	if (t->dim_count)
		return list_of(t->element, at, t->dims[0], t->dims + 1, t->dim_count - 1, loan);
	return list_of(t->element, at, count, NULL, 0, loan);
}

static inline PyObject *member_of(const struct apus_member *m, const char *parent,
				  struct loan *loan)
{
	const void *at = parent + m->offset_bytes;

	if ((m->optional || is_indirect(m)) && !*(void *const *)at)
		return Py_NewRef(Py_None);
	return to_python(m->type, is_indirect(m) ? *(void *const *)at : at, loan);
}

/* Takes over `value`, which may be NULL after an error. The class may be frozen. */
static inline bool store(PyObject *object, const struct field *field, PyObject *value)
{
	bool is_good = value;

	if (field->slot) {
		*(PyObject **)((char *)object + field->slot) = value;
	} else if (value) {
		is_good = PyObject_GenericSetAttr(object, field->attribute, value) == 0;
		Py_DECREF(value);
	}
	return is_good;
}

/* A class that derives from a built-in class, such as dict, needs that class's constructor. */
static PyObject *construct(const struct node *n, const void *value, struct loan *loan)
{
	PyObject *values = PyList_New(0);

	for (uint32_t i = 0; values && i < n->type.member_count; i++)
		if (!append_new(values, member_of(&n->type.members[i], value, loan)))
			Py_CLEAR(values);
	return values ? PyObject_CallFunction(n->unpack, "N", values) : NULL;
}

static PyObject *struct_of(const struct node *n, const void *value, struct loan *loan)
{
	PyObject *object;

	if (n->unpack != Py_None)
		return construct(n, value, loan);
	object = PyType_GenericAlloc((PyTypeObject *)n->cls, 0);
	for (uint32_t i = 0; object && i < n->type.member_count; i++)
		if (!store(object, &n->fields[i], member_of(&n->type.members[i], value, loan)))
			Py_CLEAR(object);
	return object;
}

/* The first argument of the class is the discriminator, and its cases default to None. */
static PyObject *union_of(const struct node *n, const void *value, struct loan *loan)
{
	const struct apus_member *m = selected_case(&n->type, value);
	PyObject *object =
		PyObject_CallFunction(n->cls, "N", to_python(n->type.element, value, NULL));

	if (object && m &&
	    !store(object, &(struct field){n->fields[m - n->type.members].attribute},
		   member_of(m, value, loan)))
		Py_CLEAR(object);
	return object;
}

PyObject *to_python(const struct apus_type *type, const void *value, struct loan *loan)
{
	switch (type->kind) {
	case APUS_KIND_BOOL: return PyBool_FromLong(LOAD(uint8_t, value));
	case APUS_KIND_CHAR: return PyUnicode_FromOrdinal(LOAD(uint8_t, value));
	case APUS_KIND_INT64:
		if (node_of(type)->form == FORM_TIME)
			return PyObject_CallFunction(node_of(type)->unpack, "L",
						     LOAD(long long, value));
		return PyLong_FromLongLong(LOAD(int64_t, value));
	case APUS_KIND_UINT64: return PyLong_FromUnsignedLongLong(LOAD(uint64_t, value));
	case APUS_KIND_FLOAT32: return PyFloat_FromDouble(LOAD(float, value));
	case APUS_KIND_FLOAT64: return PyFloat_FromDouble(LOAD(double, value));
	case APUS_KIND_ENUM:
	case APUS_KIND_BITMASK: return label_of(node_of(type), value);
	case APUS_KIND_STRING:
		value = type->bound ? value : *(char *const *)value;
		return text_of(value ? value : "");
	case APUS_KIND_ARRAY: return collection_of(node_of(type), value, type->bound, loan);
	case APUS_KIND_SEQUENCE: {
		const struct apus_sequence *sequence = value;

		return collection_of(node_of(type), sequence->data, sequence->length, loan);
	}
	case APUS_KIND_STRUCT: return struct_of(node_of(type), value, loan);
	case APUS_KIND_UNION: return union_of(node_of(type), value, loan);
	default:
		return apus_type_is_wchar(type) ? PyUnicode_FromOrdinal(LOAD(uint16_t, value))
						: PyLong_FromLongLong(integer_of(type, value));
	}
}

const void *decode(const struct apus_type *type, const struct apus_sample *sample,
		   struct scratch *s)
{
	void *value = scratch_take(s, type->size_bytes);
	size_t bytes = sizeof(s->memory) / 2;
	int rc = APUS_ELIMIT;
	char why[400];

	for (; rc == APUS_ELIMIT && bytes <= ARENA_BYTES_MAX;
	     bytes = 2 * (bytes + sample->payload_bytes)) {
		void *arena = value ? scratch_take(s, bytes) : NULL;

		if (!arena)
			return NULL;
		rc = apus_type_view(type, sample->payload, sample->payload_bytes,
				    !sample->info.valid_data, value, arena, bytes);
	}
	if (rc >= 0)
		return value;
	snprintf(
		why, sizeof(why),
		rc == APUS_ELIMIT
			? "a sample of %s needs more than 1 GiB, and is dropped"
			: "a sample is no valid %s, and is dropped; compare the types with `apus ls --types`",
		type->name);
	return raise_error(rc, why);
}
