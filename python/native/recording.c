/* SPDX-License-Identifier: Apache-2.0 */
/* One MCAP file as a source of samples. Only one iterator uses a handle. */
#include "python/native/native.h"

#include "toolkit/mcap/reader.h"

#include <errno.h>
#include <unistd.h>

/* What _recording.py says of each channel id. */
struct channel_row {
	int64_t seq_base; /* negative: the channel is not selected */
	struct apus_guid writer;
};

struct recording {
	int fd;
	struct mcap_reader *reader;
	struct mcap_cursor *cursor;
	char problem[256]; /* the first damage */
	size_t channel_count;
	struct channel_row channels[];
};

static void note_problem(void *user, const char *problem)
{
	struct recording *r = user;

	if (!r->problem[0])
		snprintf(r->problem, sizeof(r->problem), "%s", problem);
}

static void destroy(struct handle *h)
{
	struct recording *r = h->entity;

	mcap_cursor_destroy(r->cursor);
	mcap_reader_close(r->reader);
	if (r->fd >= 0)
		close(r->fd);
	free(r);
}

/* Returns 0 or -errno. */
static int open_file(struct recording *r, const char *path)
{
	int rc;

	r->fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (r->fd < 0)
		return -errno;
	rc = mcap_reader_open(r->fd,
			      &(struct mcap_reader_options){.report = note_problem, .user = r},
			      &r->reader);
	if (rc == 0 && !(r->cursor = mcap_cursor_create(r->reader, 0, UINT64_MAX)))
		return -ENOMEM;
	return rc;
}

static PyObject *open_recording(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	const char *path, *channels = "";
	struct node *n = NULL;
	Py_ssize_t bytes = 0;
	struct recording *r;
	struct handle *h;
	int rc = -ENOMEM;

	if (!PyArg_ParseTuple(arguments, "y|O&y#", &path, as_topic_node, &n, &channels, &bytes) ||
	    !(h = handle_create(RECORDING, NULL, n)))
		return NULL;
	h->destroy = destroy;
	h->entity = r = calloc(1, sizeof(*r) + (size_t)bytes);
	if (r) {
		memcpy(r->channels, channels, (size_t)bytes);
		r->channel_count = (size_t)bytes / sizeof(r->channels[0]);
		WITHOUT_GIL(rc = open_file(r, path));
	}
	if (rc == 0)
		return (PyObject *)h;
	Py_DECREF((PyObject *)h);
	errno = -rc;
	return rc == -EILSEQ ? PyErr_Format(PyExc_ValueError, "%s is not an MCAP file", path)
			     : PyErr_SetFromErrnoWithFilename(PyExc_OSError, path);
}

bool recording_next(struct handle *h, struct apus_sample *sample_out)
{
	const struct recording *r = h->entity;
	struct mcap_message m;

	do
		if (!mcap_cursor_next(r->cursor, &m))
			return false;
	while (m.channel >= r->channel_count || r->channels[m.channel].seq_base < 0);
	*sample_out =
		(struct apus_sample){m.data, (uint32_t)m.bytes,
				     .info = {.writer = r->channels[m.channel].writer,
					      .seq = r->channels[m.channel].seq_base + m.sequence,
					      .source_time_ns = (int64_t)m.publish_time_ns,
					      .reception_time_ns = (int64_t)m.log_time_ns,
					      .instance_state = APUS_STATE_ALIVE,
					      .valid_data = true}};
	return true;
}

static PyObject *describe_channel(const struct mcap_channel *c)
{
	const struct mcap_schema *schema =
		c->schema ? c->schema : &(struct mcap_schema){"", "", ""};
	PyObject *pairs = PyList_New(0);

	for (size_t i = 0; pairs && i < c->metadata_count; i++)
		if (!append_new(pairs, Py_BuildValue("NN", text_of(c->metadata[i].key),
						     text_of(c->metadata[i].value))))
			Py_CLEAR(pairs);
	return pairs ? Py_BuildValue("iNkNNNN", c->id, text_of(c->topic), c->message_count,
				     text_of(schema->name), text_of(schema->encoding),
				     text_of(schema->data), pairs)
		     : NULL;
}

static PyObject *describe_recording(PyObject *Py_UNUSED(module), PyObject *handle)
{
	struct handle *h = pin(handle, RECORDING);
	const struct mcap_contents *contents;
	const struct recording *r;
	PyObject *channels;

	if (!h)
		return NULL;
	r = h->entity;
	contents = mcap_reader_contents(r->reader);
	channels = PyList_New(0);
	for (uint32_t id = 0; channels && id < contents->channel_ids; id++) {
		const struct mcap_channel *c = mcap_reader_channel(r->reader, (uint16_t)id);

		if (c && strcmp(c->encoding, "cdr") == 0 &&
		    !append_new(channels, describe_channel(c)))
			Py_CLEAR(channels);
	}
	return unpinned(h, channels ? Py_BuildValue("kNN", contents->start_ns, channels,
						    text_of(r->problem))
				    : NULL);
}

PyMethodDef recording_functions[] = {
	{"open_recording", open_recording, METH_VARARGS},
	{"describe_recording", describe_recording, METH_O},
	{0},
};
