/* SPDX-License-Identifier: Apache-2.0 */
/* Converts Python objects to native samples. A value that does not fit is refused, never truncated. */
#include "python/native/native.h"

#include <math.h>

/* Where a value lies in its sample. */
struct place {
	const struct place *outer;
	PyObject *attribute; /* NULL: an element of a collection */
	size_t idx;
};

struct conversion {
	struct scratch *scratch;
	const char *type_name;
	bool is_key;    /* only the key members of the sample count */
	bool is_blamed; /* the exception names its field already */
};

static bool convert(struct conversion *c, const struct apus_type *type, PyObject *object, void *out,
		    const struct place *place);

/* Takes over a reference, which may be NULL after an error. */
static bool keep(struct scratch *s, PyObject *object)
{
	if (object && !s->kept && !(s->kept = PyList_New(0)))
		Py_CLEAR(object);
	return append_new(s->kept, object);
}

void *scratch_take(struct scratch *s, size_t bytes)
{
	PyObject *block;

	bytes = (bytes + 15) & ~(size_t)15;
	if (bytes <= sizeof(s->memory) - s->used) {
		s->used += bytes;
		return s->memory + s->used - bytes;
	}
	s->borrowed_bytes += bytes;
	block = PyByteArray_FromStringAndSize(NULL, (Py_ssize_t)bytes);
	return keep(s, block) ? PyByteArray_AsString(block) : NULL;
}

static void *take_zeros(struct scratch *s, size_t bytes)
{
	void *memory = scratch_take(s, bytes);

	return memory ? memset(memory, 0, bytes) : NULL;
}

/* Lets _values.py check an object of an unusual class, and simplify it. Returns a borrowed reference. */
static PyObject *packed(struct scratch *s, const struct node *n, PyObject *object)
{
	object = PyObject_CallFunctionObjArgs(n->pack, object, NULL);
	return keep(s, object) ? object : NULL;
}

/* ---- errors ---- */

static PyObject *path_of(const struct conversion *c, const struct place *place)
{
	PyObject *path = place ? path_of(c, place->outer) : text_of(c->type_name);

	if (place && path)
		PyUnicode_AppendAndDel(
			&path, place->attribute ? PyUnicode_FromFormat(".%U", place->attribute)
						: PyUnicode_FromFormat("[%zu]", place->idx));
	return path;
}

/* Puts the path of the field in front of the pending exception. Returns false. */
static bool blame(struct conversion *c, const struct place *place)
{
	const bool is_type = PyErr_ExceptionMatches(PyExc_TypeError) ||
			     PyErr_ExceptionMatches(PyExc_AttributeError);
	PyObject *kind, *error, *trace, *path;

	if (c->is_blamed || !(is_type || PyErr_ExceptionMatches(PyExc_ValueError) ||
			      PyErr_ExceptionMatches(PyExc_OverflowError)))
		return false;
	c->is_blamed = true;
	PyErr_Fetch(&kind, &error, &trace);
	PyErr_NormalizeException(&kind, &error, &trace);
	path = path_of(c, place);
	if (path)
		PyErr_Format(is_type ? PyExc_TypeError : PyExc_ValueError, "%U: %S", path, error);
	Py_XDECREF(path);
	Py_XDECREF(kind);
	Py_XDECREF(error);
	Py_XDECREF(trace);
	return false;
}

static bool wrong_type(const char *wanted, PyObject *object)
{
	return PyErr_Format(PyExc_TypeError, "expected %s, got %.80R", wanted, object);
}

/* ---- scalars ---- */

static bool convert_integer(const struct apus_type *type, PyObject *object, void *out)
{
	const unsigned bits =
		type->kind == APUS_KIND_BITMASK ? type->bit_bound : 8 * type->size_bytes;
	const uint64_t max = UINT64_MAX >> (64 - bits + is_signed(type));
	const int64_t min = is_signed(type) ? -(int64_t)max - 1 : 0;
	PyObject *number = PyNumber_Index(object);
	uint64_t value;

	if (!number)
		return false;
	value = min ? (uint64_t)PyLong_AsLongLong(number) : PyLong_AsUnsignedLongLong(number);
	Py_DECREF(number);
	if ((value == UINT64_MAX && PyErr_Occurred()) ||
	    value - (uint64_t)min > max - (uint64_t)min)
		return PyErr_Format(PyExc_ValueError, "%.80S is not between %lld and %llu", object,
				    (long long)min, (unsigned long long)max);
	switch (type->size_bytes) {
	case 1: *(uint8_t *)out = (uint8_t)value; break;
	case 2: *(uint16_t *)out = (uint16_t)value; break;
	case 4: *(uint32_t *)out = (uint32_t)value; break;
	default: *(uint64_t *)out = value;
	}
	return true;
}

/* Whether the object may be a member of another enum than the field's. */
static bool is_foreign_label(const struct node *n, PyObject *object)
{
	return (n->type.kind == APUS_KIND_ENUM || n->type.kind == APUS_KIND_BITMASK) &&
	       (PyObject *)Py_TYPE(object) != n->cls && !PyLong_CheckExact(object) &&
	       PyLong_Check(object);
}

static bool convert_enum(struct scratch *s, const struct node *n, PyObject *object, void *out)
{
	if ((is_foreign_label(n, object) && !packed(s, n, object)) ||
	    !convert_integer(&n->type, object, out))
		return false;
	return PyDict_GetItem(n->labels, object) ||
	       PyErr_Format(PyExc_ValueError, "%.80R is no value of %s", object, n->type.name);
}

/* Both kinds of float hold every integer up to 2^24. */
static bool is_small_integer(PyObject *object)
{
	int overflow = 1;
	const long value =
		PyLong_CheckExact(object) ? PyLong_AsLongAndOverflow(object, &overflow) : 0;

	return !overflow && value >= -(1 << 24) && value <= 1 << 24;
}

static bool convert_float(struct scratch *s, const struct apus_type *type, PyObject *object,
			  void *out)
{
	double value;

	if (!PyFloat_Check(object) && !is_small_integer(object) &&
	    !(object = packed(s, node_of(type), object)))
		return false;
	value = PyFloat_AsDouble(object);
	if (value == -1 && PyErr_Occurred())
		return false;
	if (type->kind == APUS_KIND_FLOAT64)
		*(double *)out = value;
	else if (isinf(*(float *)out = (float)value) && !isinf(value))
		return PyErr_Format(PyExc_ValueError, "%.80S is too large for a float32", object);
	return true;
}

/* NumPy's booleans and the numbers 0 and 1 are equal to Python's booleans. */
static bool convert_bool(PyObject *object, bool *out)
{
	int is_equal = object == Py_False ? 0 : PyObject_RichCompareBool(object, Py_True, Py_EQ);

	*out = is_equal > 0;
	if (is_equal == 0)
		is_equal = PyObject_RichCompareBool(object, Py_False, Py_EQ);
	return is_equal == 0 ? wrong_type("True or False", object) : is_equal > 0;
}

static bool convert_char(PyObject *object, uint8_t *out)
{
	if (!PyUnicode_Check(object) || PyUnicode_GetLength(object) != 1 ||
	    PyUnicode_ReadChar(object, 0) > UINT8_MAX)
		return wrong_type("one character of Latin-1", object);
	*out = (uint8_t)PyUnicode_ReadChar(object, 0);
	return true;
}

static bool convert_wchar(PyObject *text, void *out)
{
	const Py_UCS4 code =
		PyUnicode_GetLength(text) == 1 ? PyUnicode_ReadChar(text, 0) : UINT32_MAX;
	const uint16_t unit = (uint16_t)code;

	if (code > UINT16_MAX)
		return wrong_type("one character up to U+FFFF", text);
	memcpy(out, &unit, sizeof(unit));
	return true;
}

/* Text that was received with invalid bytes is written with the same bytes. */
static const char *bytes_of_text(struct scratch *s, PyObject *object, Py_ssize_t *bytes_out)
{
	const char *text = PyUnicode_AsUTF8AndSize(object, bytes_out);

	if (text)
		return text;
	PyErr_Clear();
	object = PyUnicode_AsEncodedString(object, "utf-8", "surrogateescape");
	if (!keep(s, object))
		return NULL;
	*bytes_out = PyBytes_Size(object);
	return PyBytes_AsString(object);
}

static bool convert_string(struct scratch *s, const struct apus_type *type, PyObject *object,
			   void *out)
{
	const char *text;
	Py_ssize_t bytes;

	if (!PyUnicode_Check(object))
		return wrong_type("a str", object);
	text = bytes_of_text(s, object, &bytes);
	if (!text)
		return false;
	if (strlen(text) != (size_t)bytes)
		return PyErr_Format(PyExc_ValueError, "a string cannot hold a NUL character");
	if (type->bound && bytes > type->bound)
		return PyErr_Format(PyExc_ValueError,
				    "the string has %zd bytes, and its bound is %u", bytes,
				    type->bound);
	if (!type->bound)
		out = *(char **)out = scratch_take(s, (size_t)bytes + 1);
	return out && memcpy(out, text, (size_t)bytes + 1);
}

/* ---- collections ---- */

static bool check_length(const struct apus_type *type, size_t count, uint32_t bound)
{
	if (type->kind == APUS_KIND_ARRAY && count != bound)
		return PyErr_Format(PyExc_ValueError, "the array needs %u elements, and has %zu",
				    bound, count);
	bound = bound ? bound : INT32_MAX;
	return count <= bound ||
	       PyErr_Format(PyExc_ValueError, "the sequence has %zu elements, and its bound is %u",
			    count, bound);
}

/* A sequence points into the memoryview, which the scratch memory keeps. */
static bool convert_buffer(struct scratch *s, const struct node *n, PyObject *object, void *out)
{
	Py_buffer buffer;
	size_t count;
	void *data;

	if (PyObject_GetBuffer(object, &buffer, PyBUF_SIMPLE) != 0)
		return false;
	data = buffer.buf;
	count = (size_t)buffer.len / n->type.element->size_bytes;
	s->borrowed_bytes += (size_t)buffer.len;
	PyBuffer_Release(&buffer);
	if (!check_length(&n->type, count, n->type.bound))
		return false;
	if (n->type.kind == APUS_KIND_SEQUENCE)
		*(struct apus_sequence *)out = (struct apus_sequence){(uint32_t)count, 0, data};
	else if (out != data) /* a loaned array is in its place */
		memcpy(out, data, n->type.size_bytes);
	return true;
}

/* Converts one dimension. A conversion may change the list, so each access is checked. */
static bool convert_list(struct conversion *c, const struct apus_type *type, uint32_t level,
			 PyObject *object, void *out, const struct place *place)
{
	const struct node *n = node_of(type);
	size_t stride = type->element->size_bytes;
	Py_ssize_t count;

	/* `pack` gives a list, or at level 0 the checked elements as a contiguous memoryview. */
	if (n->form == FORM_TEXT || !(PyList_Check(object) || PyTuple_Check(object))) {
		object = PyObject_CallFunction(n->pack, "OI", object, level);
		if (!keep(c->scratch, object))
			return false;
		if (level == 0 && PyMemoryView_Check(object))
			return convert_buffer(c->scratch, n, object, out);
	}
	count = PySequence_Size(object);
	if (count < 0 ||
	    !check_length(type, (size_t)count, type->dim_count ? type->dims[level] : type->bound))
		return false;
	for (uint32_t i = level + 1; i < type->dim_count; i++)
		stride *= type->dims[i];
	if (type->kind == APUS_KIND_SEQUENCE) {
		struct apus_sequence *sequence = out;

		sequence->length = (uint32_t)count;
		out = sequence->data = take_zeros(c->scratch, (size_t)count * stride);
	}
	for (struct place at = {place}; out && at.idx < (size_t)count; at.idx++) {
		PyObject *item = PySequence_GetItem(object, (Py_ssize_t)at.idx);
		char *to = (char *)out + at.idx * stride;
		const bool is_good =
			item && (level + 1 < type->dim_count
					 ? convert_list(c, type, level + 1, item, to, &at)
					 : convert(c, type->element, item, to, &at));

		Py_XDECREF(item);
		if (!is_good)
			return blame(c, &at);
	}
	return out;
}

/* ---- structs and unions ---- */

static bool convert_member(struct conversion *c, const struct apus_member *m, PyObject *object,
			   char *parent, const struct place *place)
{
	void *out = parent + m->offset_bytes;

	if (m->optional && object == Py_None)
		return true;
	if (is_indirect(m))
		out = *(void **)out = take_zeros(c->scratch, m->type->size_bytes);
	return out && convert(c, m->type, object, out, place);
}

static bool convert_discriminator(struct conversion *c, const struct node *n, PyObject *object,
				  void *out)
{
	PyObject *value = PyObject_GetAttr(object, discriminator_name);
	const bool is_good = value && convert(c, n->type.element, value, out, NULL);

	Py_XDECREF(value);
	return is_good;
}

static bool convert_members(struct conversion *c, const struct node *n, PyObject *object, void *out,
			    const struct place *place)
{
	const bool is_union = n->type.kind == APUS_KIND_UNION;
	const struct apus_member *selected = is_union ? selected_case(&n->type, out) : NULL;

	for (uint32_t i = 0; i < n->type.member_count; i++) {
		const struct apus_member *m = &n->type.members[i];
		const struct place at = {place, n->fields[i].attribute};
		PyObject *value;
		bool is_good;

		if (c->is_key && !place && !m->key)
			continue;
		value = PyObject_GetAttr(object, at.attribute);
		is_good = value;
		if (value && (!is_union || m == selected))
			is_good = convert_member(c, m, value, out, &at);
		else if (value && value != Py_None)
			is_good = PyErr_Format(
				PyExc_ValueError,
				"the discriminator does not select this case, so it must be None");
		Py_XDECREF(value);
		if (!is_good)
			return blame(c, &at);
	}
	return true;
}

static bool convert(struct conversion *c, const struct apus_type *type, PyObject *object, void *out,
		    const struct place *place)
{
	const struct node *n = node_of(type);

	switch (type->kind) {
	case APUS_KIND_BOOL: return convert_bool(object, out);
	case APUS_KIND_CHAR: return convert_char(object, out);
	case APUS_KIND_FLOAT32:
	case APUS_KIND_FLOAT64: return convert_float(c->scratch, type, object, out);
	case APUS_KIND_ENUM: return convert_enum(c->scratch, n, object, out);
	case APUS_KIND_STRING: return convert_string(c->scratch, type, object, out);
	case APUS_KIND_ARRAY:
	case APUS_KIND_SEQUENCE: return convert_list(c, type, 0, object, out, place);
	case APUS_KIND_UNION:
	case APUS_KIND_STRUCT:
		if ((PyObject *)Py_TYPE(object) != n->cls &&
		    !(object = packed(c->scratch, n, object)))
			return false;
		return (type->kind == APUS_KIND_STRUCT ||
			convert_discriminator(c, n, object, out)) &&
		       convert_members(c, n, object, out, place);
	default:
		if (apus_type_is_wchar(type) && PyUnicode_Check(object))
			return convert_wchar(object, out);
		/* An array has __index__() too, which ignores its mask. */
		if (!PyLong_CheckExact(object) &&
		    (!PyIndex_Check(object) || PySequence_Check(object) ||
		     is_foreign_label(n, object)) &&
		    !(object = packed(c->scratch, n, object)))
			return false;
		return convert_integer(type, object, out);
	}
}

static void *convert_sample(const struct apus_type *type, PyObject *object, struct scratch *s,
			    bool is_key, void *out)
{
	struct conversion c = {s, type->name ? type->name : "the default", is_key};

	return out && (convert(&c, type, object, out, NULL) || blame(&c, NULL)) ? out : NULL;
}

void *from_python_into(const struct apus_type *type, PyObject *object, struct scratch *s, void *out)
{
	return convert_sample(type, object, s, false, out);
}

void *from_python(const struct apus_type *type, PyObject *object, struct scratch *s)
{
	return convert_sample(type, object, s, false, take_zeros(s, type->size_bytes));
}

void *key_from_python(const struct apus_type *type, PyObject *object, struct scratch *s)
{
	return convert_sample(type, object, s, true, take_zeros(s, type->size_bytes));
}
