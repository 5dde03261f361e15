/* SPDX-License-Identifier: Apache-2.0 */
/* A recording as a source of samples, read by the code of the commands. Only one iterator uses a handle. */
#include "python/native/native.h"

#include <stdarg.h>

#include "toolkit/common/terminal.h"
#include "toolkit/recording/recording.h"

struct source {
	struct recording recording;
	struct catalog catalog;
	FILE *log; /* a line for each complaint */
	char *log_text;
	size_t log_bytes;
};

/* ---- complaints ---- */

/* That of the source on which this thread works. */
static thread_local FILE *current_log;

static void note_complaint(const char *format, va_list arguments)
{
	if (ftell(current_log) > 0)
		fputc('\n', current_log);
	vfprintf(current_log, format, arguments);
}

/* These two take the place of terminal.c, since a library must not print. */
int complain(const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	note_complaint(format, arguments);
	va_end(arguments);
	return EXIT_USAGE;
}

int complain_failed(const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	note_complaint(format, arguments);
	va_end(arguments);
	return EXIT_FAILED;
}

static const char *complaints_of(struct source *s)
{
	return fflush(s->log) == 0 ? s->log_text : "no memory";
}

/* ---- opening ---- */

static void destroy(struct handle *h)
{
	struct source *s = h->entity;

	for (struct track *t = s->recording.tracks; t; t = t->next)
		free(t->user);
	recording_close(&s->recording);
	catalog_fini(&s->catalog);
	if (s->log)
		fclose(s->log);
	free(s->log_text);
	free(s);
}

/* A selected track has its writer's GUID as `user`. Returns false without memory. */
static bool select_track(struct track *t)
{
	struct apus_guid *guid = t->user = calloc(1, sizeof(*guid));
	size_t digits = 0;

	for (const char *at = t->writer; guid && *at && digits < 2 * sizeof(guid->bytes); at++) {
		char *end, text[2] = {*at};
		const unsigned long value = strtoul(text, &end, 16);

		if (end != text)
			guid->bytes[digits / 2] |= (uint8_t)(digits % 2 ? value : value << 4);
		digits += end != text;
	}
	return guid != NULL;
}

/* Without a topic, all tracks are selected and get their types. Returns a result code. */
static int open_source(struct source *s, const struct texts *paths, const char *topic,
		       const struct apus_type *type)
{
	struct recording *r = &s->recording;

	current_log = s->log = open_memstream(&s->log_text, &s->log_bytes);
	if (!s->log)
		return APUS_ENOMEM;
	s->catalog.prefers_ros = true;
	if (recording_open(r, paths->at, paths->count, topic ? NULL : &s->catalog) != EXIT_DONE)
		return r->part_count ? APUS_EINVAL : APUS_ENOENT;
	for (struct track *t = r->tracks; t; t = t->next)
		if (strcmp(t->encoding, "cdr") == 0 && (!topic || strcmp(t->name, topic) == 0) &&
		    !select_track(t))
			return APUS_ENOMEM;
	for (const struct track *t = r->tracks; t; t = t->next) {
		if (t->user && t->is_unconverted &&
		    publication_differs_in_fast_dds(&t->publication, type)) {
			complain(PUBLICATION_UNCONVERTED, t->name);
			return APUS_EINVAL;
		}
	}
	recording_rewind(r, 0, APUS_INFINITE_NS);
	return 0;
}

static PyObject *open_recording(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	const char *topic = NULL;
	struct texts paths = {0};
	struct handle *h = NULL;
	struct node *n = NULL;
	int rc = APUS_ENOMEM;
	struct source *s;
	PyObject *tuple;

	if (PyArg_ParseTuple(arguments, "O|O&y", &tuple, as_topic_node, &n, &topic) &&
	    texts_of(tuple, &paths))
		h = handle_create(RECORDING, NULL, n);
	s = h ? calloc(1, sizeof(*s)) : NULL;
	if (s) {
		h->destroy = destroy;
		h->entity = s;
		WITHOUT_GIL(rc = open_source(s, &paths, topic, n ? &n->type : NULL));
	}
	free(paths.at);
	return h ? handle_finish(h, rc, s && s->log ? complaints_of(s) : NULL) : NULL;
}

/* ---- reading ---- */

static struct track *next_sample(struct source *s, struct apus_raw_sample *sample_out)
{
	struct track *t;

	current_log = s->log;
	do
		t = recording_next(&s->recording, sample_out);
	while (t && sample_out->kind != APUS_ALIVE);
	return t;
}

bool next_recorded(struct handle *h, struct apus_sample *sample_out)
{
	struct apus_raw_sample s;
	const struct track *t = next_sample(h->entity, &s);

	if (t)
		*sample_out =
			(struct apus_sample){s.payload, s.payload_bytes,
					     .info = {.writer = *(struct apus_guid *)t->user,
						      .seq = s.seq,
						      .source_time_ns = s.source_time_ns,
						      .reception_time_ns = s.reception_time_ns,
						      .instance_state = APUS_STATE_ALIVE,
						      .valid_data = true}};
	return t != NULL;
}

static void count_samples(struct source *s)
{
	struct apus_raw_sample sample;
	struct track *t;

	for (t = s->recording.tracks; t; t = t->next)
		t->sample_count = 0;
	while ((t = next_sample(s, &sample)))
		t->sample_count++;
}

/* ---- describing ---- */

static PyObject *model_of(const struct source *s, const struct track *t, PyObject *make)
{
	const struct apus_ros_types *set = catalog_ros_types_of(&s->catalog, t->type);

	if (!t->type)
		return Py_NewRef(Py_None);
	return !set || import_constants(set, make) ? import_type(t->type, make) : NULL;
}

static PyObject *describe_track(const struct source *s, const struct track *t, PyObject *make)
{
	PyObject *model = model_of(s, t, make);
	/* Otherwise the type is a guess from its name. */
	const bool is_recorded = !t->ros_type || strcmp(t->schema_encoding, "ros2msg") == 0;

	return model ? Py_BuildValue("NKNNiN", text_of(t->name),
				     (unsigned long long)t->sample_count, text_of(t->schema_name),
				     model, is_recorded, text_of(t->idl))
		     : NULL;
}

/* Parts repeat the values of durable writers, and a recorder that starts again fetches them again. */
static bool has_durable_track(const struct recording *r)
{
	for (const struct track *t = r->tracks; t; t = t->next)
		if (t->user && t->publication.qos.durability != APUS_VOLATILE)
			return true;
	return false;
}

/* With `is_exact`, the counts leave out the copies, for which the call reads all files. */
static PyObject *describe_recording(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	PyObject *handle, *make, *tracks;
	struct handle *h;
	struct source *s;
	int is_exact;

	if (!PyArg_ParseTuple(arguments, "OpO", &handle, &is_exact, &make) ||
	    !(h = acquire(handle, RECORDING)))
		return NULL;
	s = h->entity;
	if ((is_exact || has_durable_track(&s->recording)) && s->recording.copies.is_possible)
		WITHOUT_GIL(count_samples(s));
	tracks = PyList_New(0);
	for (const struct track *t = s->recording.tracks; tracks && t; t = t->next)
		if (t->user && !append_new(tracks, describe_track(s, t, make)))
			Py_CLEAR(tracks);
	return released(h, tracks);
}

static PyObject *recording_files(PyObject *Py_UNUSED(module), PyObject *handle)
{
	struct handle *h = acquire(handle, RECORDING);
	const struct recording *r = h ? &((struct source *)h->entity)->recording : NULL;
	PyObject *files = h ? PyList_New(0) : NULL;

	for (size_t i = 0; files && i < r->part_count; i++)
		if (!append_new(files, PyBytes_FromString(r->parts[i]->path)))
			Py_CLEAR(files);
	return h ? released(h, files) : NULL;
}

static PyObject *recording_complaints(PyObject *Py_UNUSED(module), PyObject *handle)
{
	struct handle *h = acquire(handle, RECORDING);

	return h ? released(h, text_of(complaints_of(h->entity))) : NULL;
}

PyMethodDef recording_functions[] = {
	{"open_recording", open_recording, METH_VARARGS},
	{"describe_recording", describe_recording, METH_VARARGS},
	{"recording_files", recording_files, METH_O},
	{"recording_complaints", recording_complaints, METH_O},
	{0},
};
