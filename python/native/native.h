/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The extension module apus._native, on CPython's limited API and the public API of Apus.
 * python/apus/_native.pyi gives the signatures.
 *
 * The GIL guards all state. Almost any call into Python can run other code, which may close a handle or
 * take from the same reader. So a function acquires the handles that it uses, and keeps its scratch memory to
 * itself. No Python code runs under a lock of the library, or on any of its threads but the log thread.
 */
#ifndef APUS_PYTHON_NATIVE_H
#define APUS_PYTHON_NATIVE_H

#define Py_LIMITED_API 0x030b0000
#define PY_SSIZE_T_CLEAN
/* The headers of 3.13 and later ignore that macro, but older Pythons take "#" formats only under these names. */
#define PyArg_Parse           _PyArg_Parse_SizeT
#define PyArg_ParseTuple      _PyArg_ParseTuple_SizeT
#define Py_BuildValue         _Py_BuildValue_SizeT
#define PyObject_CallFunction _PyObject_CallFunction_SizeT
#define PyObject_CallMethod   _PyObject_CallMethod_SizeT
#include <Python.h>

/* In the headers of 3.12 and later these take no reference, which Python 3.11 needs. */
#undef Py_RETURN_NONE
#undef Py_RETURN_TRUE
#undef Py_RETURN_FALSE
#undef Py_RETURN_NOTIMPLEMENTED

#include <apus/apus.h>
#include <apus/progress.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

/** The longest time for which a call blocks before it checks for signals and for close(). */
#define SLICE_NS INT64_C(50000000)

#define WITHOUT_GIL(statement)                                     \
	do {                                                       \
		PyThreadState *thread_state = PyEval_SaveThread(); \
		statement;                                         \
		PyEval_RestoreThread(thread_state);                \
	} while (0)

/* ---- module.c ---- */

extern PyTypeObject *handle_class, *node_class, *loan_class;
/** Made once, because the attribute cache of the interpreter keeps each new string of a name. */
extern PyObject *discriminator_name;

/** Raises the exception of a result code, with apus_last_error() if `text` is NULL. Returns NULL. */
PyObject *raise_error(int code, const char *text);
/** Returns a result as an int, or raises it if it is negative. */
PyObject *result_of(int64_t result);
/** Decodes UTF-8 so that invalid bytes survive. NULL gives None. */
PyObject *text_of(const char *text);
/** Appends a new reference to a list and releases it. `item` may be NULL after an error. */
bool append_new(PyObject *list, PyObject *item);
void free_object(void *object);

/** The strings or bytes of a tuple, which must outlive them. Free `at`. */
struct texts {
	const char **at;
	uint32_t count;
};
bool texts_of(PyObject *tuple, struct texts *out);

/* ---- node.c: types ---- */

/** How an array, a sequence or an int64 appears in Python; as Form in _model.py. */
enum form { FORM_LIST, FORM_ARRAY, FORM_BYTES, FORM_TEXT, FORM_TIME };

struct field {
	PyObject *attribute;
	Py_ssize_t slot; /* the offset of the attribute in an instance; 0 if it has no slot */
	uint64_t default_value;
};

/** A descriptor with its Python side. All descriptors that it refers to belong to nodes too. */
struct node {
	PyObject ob_base;
	struct apus_type type;
	struct field *fields; /* one for each member */
	int form;
	bool is_flat;     /* the value holds no pointer and no union */
	bool has_strings; /* it holds a bounded string */
	bool is_topic;    /* apus_type_check() has accepted it */
	PyObject *kept;   /* owns all objects that the node points into */
	PyObject *cls, *labels;
	PyObject *pack, *unpack; /* the conversions of _values.py; `unpack` may be None */
};

static inline const struct node *node_of(const struct apus_type *type)
{
	return (const void *)((const char *)type - offsetof(struct node, type));
}

/** True if the member holds a pointer to its value. An unbounded string is that pointer itself. */
static inline bool is_indirect(const struct apus_member *m)
{
	return (m->optional || m->external) &&
	       (m->type->kind != APUS_KIND_STRING || m->type->bound);
}

static inline bool is_signed(const struct apus_type *type)
{
	return type->kind == APUS_KIND_INT8 || type->kind == APUS_KIND_INT16 ||
	       type->kind == APUS_KIND_INT32 || type->kind == APUS_KIND_INT64 ||
	       type->kind == APUS_KIND_ENUM;
}

extern PyType_Spec node_spec;
extern PyMethodDef node_functions[];
/** An "O&" converter to a node that can be the type of a topic. */
int as_topic_node(PyObject *object, void *node_out);
/** Builds the Python model of a descriptor of the library, which is not needed afterwards. */
PyObject *import_type(const struct apus_type *type, PyObject *make);
/** Makes the constants of all loaded messages attributes of their classes. */
bool import_constants(const struct apus_ros_types *types, PyObject *make);

/* ---- to_python.c, from_python.c: values ---- */

/** Memory for one conversion. */
struct scratch {
	PyObject *kept; /* a list of the objects that the value points into, or NULL */
	size_t used, borrowed_bytes;
	alignas(16) uint8_t memory[4096];
};

static inline void scratch_init(struct scratch *s)
{
	s->kept = NULL;
	s->used = s->borrowed_bytes = 0;
}

static inline void scratch_fini(struct scratch *s)
{
	Py_XDECREF(s->kept);
}

/** Returns uninitialised memory, or NULL with an exception. */
void *scratch_take(struct scratch *s, size_t bytes);

/** A sample that stays lent while its payload has views. */
struct loan {
	PyObject ob_base;
	struct handle *endpoint;
	PyObject *owner;           /* the Reader, which ends when nothing refers to it */
	struct apus_sample sample; /* a writer's loan sets only the payload: the memory to fill */
	void *value;               /* a writer's loaned sample, until it is written */
	void *own_value;           /* its memory, if only sequences are loaned */
	void *copy;                /* of the payload's pages, during a fork */
	LIST_ENTRY(loan) link;
};

/** loan.c: an empty loan, which acquires its endpoint. Runs no Python code. */
struct loan *loan_create(struct handle *endpoint, PyObject *owner);

/** The member of a union that its discriminator selects, or NULL. */
const struct apus_member *selected_case(const struct apus_type *type, const void *value);
/** With a loan, arrays that lie in its payload become views. */
PyObject *to_python(const struct apus_type *type, const void *value, struct loan *loan);
/** Decodes a sample into scratch memory. Returns NULL with an exception. */
const void *decode(const struct apus_type *type, const struct apus_sample *sample,
		   struct scratch *s);
/** Checks and converts an object. Returns NULL with an exception that names the field. */
void *from_python(const struct apus_type *type, PyObject *object, struct scratch *s);
/** The same into `out`, which is zeroed unless the type is plain. */
void *from_python_into(const struct apus_type *type, PyObject *object, struct scratch *s,
		       void *out);
/** Converts only the key members, and leaves the others zero. */
void *key_from_python(const struct apus_type *type, PyObject *object, struct scratch *s);

/* ---- handle.c ---- */

enum handle_kind {
	PARTICIPANT = 1,
	WRITER = 2,
	READER = 4,
	REQUESTER = 8,
	REPLIER = 16,
	RECORDING = 32,
	EVENT = 64,
	EVENT_QUEUE = 128
};

/** An entity of the library. It is deleted once it is closed and no call, child or loan uses it. */
struct handle {
	PyObject ob_base;
	int kind;
	void *entity;
	void (*destroy)(
		struct handle *); /* runs without the GIL; NULL: the parent owns the entity */
	struct handle *parent;
	struct node *node;
	Py_ssize_t use_count, loan_count;
	unsigned fork_count;
	bool is_closed;
	bool is_interrupted;           /* its close() was, so its deletion is brief */
	struct apus_ros_node *ros;     /* of a participant, or NULL */
	PyObject *nodes;               /* a participant's set of the types that must outlive it */
	PyObject *loss;                /* a participant's message for APUS_ELOST, or NULL */
	PyObject *postponed;           /* an exception for the next take */
	struct batch *batch;           /* of a reader or a recording */
	struct apus_condition *viewed; /* a reader's guard for note_views(), or NULL */
};

extern PyType_Spec handle_spec;
void handle_after_fork(void);
/** Makes a handle without an entity. The caller has acquired the parent, if there is one. */
struct handle *handle_create(int kind, struct handle *parent, struct node *node);
/** Returns the handle, or releases it and raises `result` if that is an error. */
PyObject *handle_finish(struct handle *h, int result, const char *text);
/** Returns the open handle of one of the `kinds`, or NULL with an exception. */
struct handle *acquire(PyObject *object, int kinds);
void release(struct handle *h);
/** Releases the handle and passes the result on. */
PyObject *released(struct handle *h, PyObject *result);

/* ---- the calls ---- */

#define BATCH_SAMPLES 256

/** The samples that a take is converting. Only an error leaves some behind, which the next take gets. */
struct batch {
	uint32_t at, count;
	struct apus_sample samples[BATCH_SAMPLES];
	uint32_t done_count; /* samples that are converted, but not yet returned */
	struct apus_sample done[BATCH_SAMPLES];
};

extern PyType_Spec loan_spec;
extern PyMethodDef participant_functions[], endpoint_functions[], status_functions[],
	take_functions[], write_functions[], recording_functions[], event_functions[],
	event_queue_functions[], loan_functions[], process_functions[];
/** take.c: acquires a handle, or raises the exception that an earlier take has postponed. */
struct handle *acquire_source(PyObject *handle, int kinds);
/** take.c: keeps the present exception for the next take if this one has `count` > 0 results. Returns false if it stays raised. */
bool postpone_error(struct handle *h, size_t count);
/** take.c: the next sample with data; NULL without an exception if there is none now. */
PyObject *take_one(PyObject *handle);
/** recording.c: the next selected message, which is valid until the next call. */
bool next_recorded(struct handle *h, struct apus_sample *sample_out);

#endif
