/* SPDX-License-Identifier: Apache-2.0 */
/* Descriptors from the Python model of a type (_model.py), and that model from descriptors. */
#include "python/native/native.h"

#include <structmember.h>

/* ---- from the model ---- */

/* Returns zeroed memory that lives as long as the node. */
static void *allocate(struct node *n, size_t bytes)
{
	PyObject *block = PyByteArray_FromStringAndSize(NULL, (Py_ssize_t)bytes + 1);

	return append_new(n->kept, block) ? memset(PyByteArray_AsString(block), 0, bytes) : NULL;
}

/* Storing straight into a slot spares the look-up of setattr(). */
static Py_ssize_t slot_of(PyObject *cls, PyObject *attribute)
{
	const PyMemberDef *m = PyType_GetSlot((PyTypeObject *)cls, Py_tp_members);

	for (; m && m->name; m++)
		if (m->type == T_OBJECT_EX &&
		    PyUnicode_CompareWithASCIIString(attribute, m->name) == 0)
			return m->offset;
	return 0;
}

static bool set_default(struct apus_member *m, struct field *field, PyObject *object)
{
	struct scratch s;
	const void *value;

	if (object == Py_None || m->type->kind >= APUS_KIND_STRING || is_indirect(m))
		return true;
	scratch_init(&s);
	value = from_python(m->type, object, &s);
	if (value)
		memcpy(&field->default_value, value, m->type->size_bytes);
	if (field->default_value || m->type->kind == APUS_KIND_ENUM)
		m->default_value = &field->default_value;
	scratch_fini(&s);
	return value;
}

static bool set_member(struct node *n, PyObject *row, struct apus_member *m, struct field *field)
{
	PyObject *default_value;
	struct node *inner;
	Py_ssize_t case_bytes;

	if (!PyArg_ParseTuple(row, "sUO!IIbbbbby#O", &m->name, &field->attribute, node_class,
			      &inner, &m->offset_bytes, &m->id, &m->key, &m->optional, &m->external,
			      &m->must_understand, &m->is_default, &m->cases, &case_bytes,
			      &default_value))
		return false;
	m->type = &inner->type;
	m->case_count = (uint32_t)((size_t)case_bytes / sizeof(*m->cases));
	if (m->case_count == 0)
		m->cases = NULL;
	field->slot = slot_of(n->cls, field->attribute);
	n->has_strings |= inner->has_strings;
	return set_default(m, field, default_value);
}

static bool set_members(struct node *n, PyObject *rows)
{
	const uint32_t count = (uint32_t)PyTuple_Size(rows);
	struct apus_member *members = allocate(n, count * sizeof(*members));

	n->fields = members ? allocate(n, count * sizeof(*n->fields)) : NULL;
	n->type.members = count ? members : NULL;
	n->type.member_count = count;
	for (uint32_t i = 0; n->fields && i < count; i++)
		if (!set_member(n, PyTuple_GetItem(rows, i), &members[i], &n->fields[i]))
			return false;
	return n->fields;
}

static bool set_labels(struct node *n, PyObject *rows)
{
	const uint32_t count = (uint32_t)PyTuple_Size(rows);
	struct apus_label *labels = allocate(n, count * sizeof(*labels));

	n->type.labels = count ? labels : NULL;
	n->type.label_count = count;
	for (uint32_t i = 0; labels && i < count; i++)
		if (!PyArg_ParseTuple(PyTuple_GetItem(rows, i), "si", &labels[i].name,
				      &labels[i].value))
			return false;
	return labels;
}

/* apus_type_check() refuses a wrong claim that the type is plain. */
static bool speed_up(struct node *n, int representation, bool *is_plain,
		     const struct apus_op **program)
{
	struct apus_op steps[APUS_OPS_MAX], *copy;
	size_t bytes;

	*is_plain = true;
	*is_plain = apus_type_check(&n->type) == 0;
	bytes = apus_type_program(&n->type, representation, steps) * sizeof(steps[0]);
	copy = allocate(n, bytes);
	if (copy && bytes)
		*program = memcpy(copy, steps, bytes);
	return copy;
}

static bool set_up(struct node *n, PyObject *arguments)
{
	struct apus_type *t = &n->type;
	Py_ssize_t dim_bytes, information_bytes, mapping_bytes;
	PyObject *element, *members, *labels;

	n->kept = Py_BuildValue("[O]", arguments);
	if (!n->kept ||
	    !PyArg_ParseTuple(arguments, "(zbbbIIIIz#)(OO!O!)(z#z#)(ibO!O!OO)", &t->name, &t->kind,
			      &t->extensibility, &t->bit_bound, &t->size_bytes, &t->align_bytes,
			      &t->bound, &t->default_label, &t->dims, &dim_bytes, &element,
			      &PyTuple_Type, &members, &PyTuple_Type, &labels, &t->type_information,
			      &information_bytes, &t->type_mapping, &mapping_bytes, &n->form,
			      &n->is_flat, &PyType_Type, &n->cls, &PyDict_Type, &n->labels,
			      &n->pack, &n->unpack))
		return false;
	t->dim_count = (uint32_t)((size_t)dim_bytes / sizeof(*t->dims));
	t->type_information_bytes = (uint32_t)information_bytes;
	t->type_mapping_bytes = (uint32_t)mapping_bytes;
	if (Py_TYPE(element) == node_class)
		t->element = &((struct node *)element)->type;
	n->has_strings =
		t->element ? node_of(t->element)->has_strings : t->kind == APUS_KIND_STRING;
	if (!set_members(n, members) || !set_labels(n, labels))
		return false;
	n->is_topic = t->kind == APUS_KIND_STRUCT && apus_type_check(t) == 0;
	return !n->is_topic || (speed_up(n, APUS_XCDR1, &t->plain_xcdr1, &t->ops_xcdr1) &&
				speed_up(n, APUS_XCDR2, &t->plain_xcdr2, &t->ops_xcdr2));
}

static PyObject *make_node(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	PyObject *n = PyType_GenericAlloc(node_class, 0);

	if (n && !set_up((struct node *)n, arguments))
		Py_CLEAR(n);
	return n;
}

int as_topic_node(PyObject *object, void *node_out)
{
	struct node *n = (struct node *)object;

	if (Py_TYPE(object) != node_class)
		return PyErr_BadArgument();
	*(struct node **)node_out = n;
	if (!n->is_topic)
		PyErr_Format(
			PyExc_TypeError,
			"%s cannot be the type of a topic: that is a struct of up to 256 fields and 16 levels, with distinct ids and cases, whose keys are numbers, enums, strings or structs of those",
			n->type.name ? n->type.name : "this");
	return n->is_topic;
}

/* ---- to the model ---- */

static PyObject *import_default(const void *value, PyObject *model)
{
	PyObject *n, *result;

	if (!value)
		return Py_NewRef(Py_None);
	n = PyObject_GetAttrString(model, "node");
	result = n ? to_python(&((struct node *)n)->type, value, NULL) : NULL;
	Py_XDECREF(n);
	return result;
}

static PyObject *import_member(const struct apus_member *m, PyObject *make)
{
	PyObject *model = import_type(m->type, make);

	if (!model)
		return NULL;
	return Py_BuildValue("NNIiiiiiy#N", text_of(m->name), model, m->id, m->key, m->optional,
			     m->external, m->must_understand, m->is_default, m->cases,
			     (Py_ssize_t)(m->case_count * sizeof(*m->cases)),
			     import_default(m->default_value, model));
}

PyObject *import_type(const struct apus_type *t, PyObject *make)
{
	PyObject *element = t->element ? import_type(t->element, make) : Py_NewRef(Py_None);
	PyObject *rows = element ? PyList_New(0) : NULL;

	for (uint32_t i = 0; rows && i < t->member_count; i++)
		if (!append_new(rows, import_member(&t->members[i], make)))
			Py_CLEAR(rows);
	for (uint32_t i = 0; rows && i < t->label_count; i++)
		if (!append_new(rows, Py_BuildValue("Ni", text_of(t->labels[i].name),
						    t->labels[i].value)))
			Py_CLEAR(rows);
	if (!rows) {
		Py_XDECREF(element);
		return NULL;
	}
	return PyObject_CallFunction(
		make, "iNiiIIy#NN(y#y#)", t->kind, text_of(t->name), t->extensibility, t->bit_bound,
		t->bound, t->default_label, t->dims, (Py_ssize_t)(t->dim_count * sizeof(*t->dims)),
		element, rows, t->type_information, (Py_ssize_t)t->type_information_bytes,
		t->type_mapping, (Py_ssize_t)t->type_mapping_bytes);
}

static PyObject *build_type(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	const char *information, *mapping;
	Py_ssize_t information_bytes, mapping_bytes;
	const struct apus_type *type;
	PyObject *make, *model;
	int rc;

	if (!PyArg_ParseTuple(arguments, "y#y#O", &information, &information_bytes, &mapping,
			      &mapping_bytes, &make))
		return NULL;
	rc = apus_type_build(information, (size_t)information_bytes, mapping, (size_t)mapping_bytes,
			     &type);
	if (rc != 0)
		return raise_error(rc,
				   "the recorded type is damaged or not supported; pass the type");
	model = import_type(type, make);
	apus_type_free(type);
	return model;
}

static PyObject *builtin_type(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	const char *name;
	PyObject *make;

	if (!PyArg_ParseTuple(arguments, "sO", &name, &make))
		return NULL;
	return apus_type_builtin(name) ? import_type(apus_type_builtin(name), make)
				       : Py_NewRef(Py_None);
}

bool import_constants(const struct apus_ros_types *types, PyObject *make)
{
	const struct apus_ros_definition *d;

	for (size_t i = 0; !PyErr_Occurred() && (d = apus_ros_types_at(types, i)); i++) {
		PyObject *owner = import_type(d->type, make);

		for (uint32_t k = 0; !PyErr_Occurred() && k < d->constant_count; k++) {
			const struct apus_ros_constant *c = &d->constants[k];
			PyObject *model = import_type(c->type, make);
			PyObject *value = model ? import_default(c->value, model) : NULL;

			if (value)
				Py_XDECREF(PyObject_CallMethod(owner, "add_constant", "sN", c->name,
							       value));
			Py_XDECREF(model);
		}
		Py_XDECREF(owner);
	}
	return !PyErr_Occurred();
}

static PyObject *ros_type(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	PyObject *folders, *make, *model = NULL;
	struct apus_ros_types *types = NULL;
	const struct apus_type *type = NULL;
	const char *name, *schema;
	struct texts path = {0};

	if (PyArg_ParseTuple(arguments, "szOO", &name, &schema, &folders, &make) &&
	    texts_of(folders, &path)) {
		int rc = apus_ros_types_create(path.at, path.count, &types);

		if (rc == 0)
			rc = schema ? apus_ros_types_add_schema(types, name, schema, &type)
				    : apus_ros_types_load(types, name, &type);
		if (rc != 0)
			raise_error(rc, apus_ros_error());
		else if (import_constants(types, make))
			model = import_type(type, make);
	}
	apus_ros_types_destroy(types);
	free(path.at);
	return model;
}

static void deallocate(struct node *n)
{
	Py_XDECREF(n->kept);
	free_object(n);
}

static PyType_Slot slots[] = {{Py_tp_dealloc, deallocate}, {0}};
PyType_Spec node_spec = {"apus._native.Node", sizeof(struct node), 0,
			 Py_TPFLAGS_DISALLOW_INSTANTIATION, slots};
PyMethodDef node_functions[] = {
	{"make_node", make_node, METH_VARARGS},
	{"build_type", build_type, METH_VARARGS},
	{"builtin_type", builtin_type, METH_VARARGS},
	{"ros_type", ros_type, METH_VARARGS},
	{0},
};
