/* SPDX-License-Identifier: Apache-2.0 */
/* The module's start, its exceptions, and the conversions that all files share. */
#include "python/native/native.h"

#include <pthread.h>

PyTypeObject *handle_class, *node_class, *loan_class;
PyObject *discriminator_name;
static PyObject *error_of;

PyObject *text_of(const char *text)
{
	return text ? PyUnicode_DecodeUTF8(text, (Py_ssize_t)strlen(text), "surrogateescape")
		    : Py_NewRef(Py_None);
}

PyObject *raise_error(int code, const char *text)
{
	PyObject *error = PyObject_CallFunction(
		error_of, "iN", code, text_of(text && *text ? text : apus_last_error(code)));

	if (error)
		PyErr_SetObject((PyObject *)Py_TYPE(error), error);
	Py_XDECREF(error);
	return NULL;
}

PyObject *result_of(int64_t result)
{
	return result < 0 ? raise_error((int)result, NULL) : PyLong_FromLongLong(result);
}

bool append_new(PyObject *list, PyObject *item)
{
	const bool is_good = item && PyList_Append(list, item) == 0;

	Py_XDECREF(item);
	return is_good;
}

void free_object(void *object)
{
	PyObject *cls = (PyObject *)Py_TYPE(object);

	PyObject_Free(object);
	Py_DECREF(cls);
}

bool texts_of(PyObject *tuple, struct texts *out)
{
	const Py_ssize_t count = PyTuple_Size(tuple);

	*out = (struct texts){0};
	if (count <= 0)
		return count == 0;
	out->at = calloc((size_t)count, sizeof(*out->at));
	if (!out->at)
		return PyErr_NoMemory();
	for (; out->count < count; out->count++) {
		PyObject *item = PyTuple_GetItem(tuple, out->count);

		if (!PyArg_Parse(item, PyBytes_Check(item) ? "y" : "s", &out->at[out->count]))
			return false;
	}
	return true;
}

static bool add_class(PyObject *module, PyType_Spec *spec, PyTypeObject **class_out)
{
	*class_out = (PyTypeObject *)PyType_FromSpec(spec);
	return *class_out && PyModule_AddType(module, *class_out) == 0;
}

static bool fill(PyObject *module)
{
	PyMethodDef *const tables[] = {
		node_functions,        participant_functions, endpoint_functions,  status_functions,
		take_functions,        write_functions,       recording_functions, event_functions,
		event_queue_functions, loan_functions,        process_functions,   NULL};
	PyObject *errors = PyImport_ImportModule("apus._errors");

	error_of = errors ? PyObject_GetAttrString(errors, "error_of") : NULL;
	Py_XDECREF(errors);
	for (PyMethodDef *const *table = tables; *table; table++)
		if (!error_of || PyModule_AddFunctions(module, *table) != 0)
			return false;
	if (pthread_atfork(NULL, NULL, handle_after_fork) != 0)
		return PyErr_NoMemory();
	return (discriminator_name = PyUnicode_InternFromString("discriminator")) &&
	       add_class(module, &handle_spec, &handle_class) &&
	       add_class(module, &node_spec, &node_class) &&
	       add_class(module, &loan_spec, &loan_class) &&
	       PyModule_AddStringConstant(module, "VERSION", apus_version()) == 0 &&
	       PyModule_AddIntConstant(module, "WAIT_STATE_BYTES",
				       sizeof(struct apus_wait_state)) == 0 &&
	       PyModule_AddIntConstant(module, "SLICE_NS", SLICE_NS) == 0;
}

PyMODINIT_FUNC PyInit__native(void)
{
	static PyModuleDef definition = {PyModuleDef_HEAD_INIT, "apus._native", NULL, -1};
	PyObject *module = PyModule_Create(&definition);

	if (module && !fill(module))
		Py_CLEAR(module);
	return module;
}
