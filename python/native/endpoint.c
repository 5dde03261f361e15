/* SPDX-License-Identifier: Apache-2.0 */
/* Creates and changes writers, readers and services. */
#include "python/native/native.h"

#include "toolkit/common/qos_words.h"

/* A QoS comes as the tuple of qos_words() in _words.py. */
static bool parse_qos(const struct handle *h, const char *topic, PyObject *tuple,
		      struct qos_words *out)
{
	const struct apus_profiles *profiles = apus_participant_profiles(h->parent->entity);
	const bool is_writer = h->kind == WRITER;
	struct qos_error error;
	struct texts texts;
	bool is_good = texts_of(tuple, &texts) && (texts.count || PyErr_BadArgument());

	qos_words_init(out, is_writer);
	if (is_good && texts.at &&
	    qos_words_parse_for(out, profiles, h->parent->ros ? NULL : topic, texts.at[0],
				is_writer, &error) != 0)
		is_good = raise_error(APUS_EQOS, error.reason);
	if (is_good && texts.count > 1)
		out->qos.partition_count = 0; /* also an empty list replaces that of a profile */
	for (uint32_t i = 2; is_good && i < texts.count; i++)
		if (qos_words_add_partition(out, texts.at[i]) != 0)
			is_good = raise_error(APUS_EQOS, "an endpoint has up to 64 partitions");
	free(texts.at);
	return is_good;
}

static int as_texts(PyObject *tuple, void *out)
{
	return texts_of(tuple, out);
}

static int as_user_data(PyObject *object, void *out)
{
	struct apus_bytes *data = &((struct apus_endpoint_data *)out)->user_data;
	Py_ssize_t bytes = 0;
	const int is_good = PyArg_Parse(object, "y#", &data->data, &bytes);

	data->bytes = bytes < INT32_MAX ? (uint32_t)bytes : INT32_MAX;
	return is_good;
}

static void destroy(struct handle *h)
{
	struct apus_ros_node *ros = h->parent->ros;

	if (h->kind == REQUESTER)
		apus_requester_destroy(h->entity);
	else if (h->kind == REPLIER)
		apus_replier_destroy(h->entity);
	else if (h->kind == WRITER)
		ros ? apus_ros_publisher_destroy(ros, h->entity) : apus_writer_destroy(h->entity);
	else
		ros ? apus_ros_subscription_destroy(ros, h->entity)
		    : apus_reader_destroy(h->entity);
}

static struct handle *child_of(PyObject *participant, int kind, struct node *node)
{
	struct handle *parent = acquire(participant, PARTICIPANT);
	struct handle *h = parent ? handle_create(kind, parent, node) : NULL;

	if (parent)
		release(parent);
	if (h)
		h->destroy = destroy;
	return h;
}

static struct handle *endpoint_of(PyObject *participant, int kind, struct node *node,
				  const char *topic, PyObject *words, struct qos_words *qos_out)
{
	struct handle *h = child_of(participant, kind, node);

	if (!h || parse_qos(h, topic, words, qos_out))
		return h;
	Py_DECREF((PyObject *)h);
	return NULL;
}

static int create_writer(struct handle *h, const struct apus_writer_options *o)
{
	struct apus_ros_node *ros = h->parent->ros;
	struct apus_writer *writer = NULL;
	int rc;

	WITHOUT_GIL(rc = ros ? apus_ros_publisher_new(ros, o, 0, &writer)
			     : apus_writer_new(h->parent->entity, o, &writer));
	h->entity = writer;
	return rc;
}

/* Writer.loan() also works with ordinary memory, so loans are no reason to fail. */
static PyObject *open_writer(struct handle *h, struct apus_writer_options *o)
{
	int rc = create_writer(h, o);

	if (o->loans && (rc == APUS_ENOTSUP || rc == APUS_ENOMEM)) {
		o->loans = 0;
		rc = create_writer(h, o);
	}
	return handle_finish(h, rc, h->parent->ros ? apus_ros_error() : NULL);
}

static PyObject *writer(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	struct apus_endpoint_data data = {0};
	struct qos_words qos;
	struct apus_writer_options o = {.size = sizeof(o), .qos = &qos.qos, .data = &data};
	PyObject *participant, *words;
	struct handle *h;
	struct node *n;

	if (!PyArg_ParseTuple(arguments, "OsO&zOO&i(zib)i", &participant, &o.topic, as_topic_node,
			      &n, &o.type_name, &words, as_user_data, &data, &o.worker_idx,
			      &o.stream, &o.stores, &o.waits_for_stores_only, &o.loans) ||
	    !(h = endpoint_of(participant, WRITER, n, o.topic, words, &qos)))
		return NULL;
	o.type = &n->type;
	return open_writer(h, &o);
}

static PyObject *open_reader(struct handle *h, const struct apus_reader_options *o)
{
	struct apus_ros_node *ros = h->parent->ros;
	struct apus_reader *reader = NULL;
	int rc;

	WITHOUT_GIL(rc = ros ? apus_ros_subscription_new(ros, o, 0, &reader)
			     : apus_reader_new(h->parent->entity, o, &reader));
	h->entity = reader;
	return handle_finish(h, rc, ros ? apus_ros_error() : NULL);
}

static PyObject *reader(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	struct apus_endpoint_data data = {0};
	struct qos_words qos;
	struct apus_reader_options o = {.size = sizeof(o), .qos = &qos.qos, .data = &data};
	struct texts parameters = {0}, keys = {0};
	PyObject *participant, *words, *result = NULL;
	struct apus_watch_list watch;
	struct apus_stream_range range;
	struct apus_start start;
	struct handle *h;
	struct node *n;
	int watches;

	if (PyArg_ParseTuple(arguments, "OsO&zOO&i(zO&)(pO&z)(zL)(zLL)I(bbb)", &participant,
			     &o.topic, as_topic_node, &n, &o.type_name, &words, as_user_data, &data,
			     &o.worker_idx, &o.filter_expression, as_texts, &parameters, &watches,
			     as_texts, &keys, &watch.member, &start.position, &start.time_ns,
			     &range.stream, &range.first, &range.last, &o.stores, &o.last_value,
			     &o.ignores_own, &o.never_blocks) &&
	    (h = endpoint_of(participant, READER, n, o.topic, words, &qos))) {
		watch.keys = keys.at;
		watch.key_count = keys.count;
		o.type = &n->type;
		o.filter_parameters = parameters.at;
		o.filter_parameter_count = parameters.count;
		o.watch = watches ? &watch : NULL;
		o.resume = start.position ? &start : NULL;
		o.range = range.stream ? &range : NULL;
		o.confirmed_only = o.stores != 0;
		result = open_reader(h, &o);
	}
	free(parameters.at);
	free(keys.at);
	return result;
}

/* Returns the handles of the service, its writer and its reader, and takes over all three. */
static PyObject *open_service(struct handle *h, struct handle *out, struct handle *in,
			      const char *name, const struct node *sent,
			      const struct node *received)
{
	const struct apus_writer_options w = {.size = sizeof(w), .type = &sent->type};
	const struct apus_reader_options r = {.size = sizeof(r), .type = &received->type};
	PyObject *all = Py_BuildValue("NNN", h, out, in);
	struct apus_requester *requester = NULL;
	struct apus_replier *replier = NULL;
	int rc;

	if (!all || !out || !in)
		return NULL;
	WITHOUT_GIL(rc = h->kind == REQUESTER
				 ? apus_requester_new(h->parent->entity, name, &w, &r, 65536,
						      &requester)
				 : apus_replier_new(h->parent->entity, name, &r, &w, &replier));
	if (rc != 0) {
		raise_error(rc, NULL);
		Py_DECREF(all);
		return NULL;
	}
	h->entity = requester ? (void *)requester : replier;
	out->entity = requester ? apus_requester_writer(requester) : apus_replier_writer(replier);
	in->entity = requester ? apus_requester_reader(requester) : apus_replier_reader(replier);
	return all;
}

static PyObject *service(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	struct node *request, *reply, *sent, *received;
	const char *name;
	struct handle *h, *out;
	PyObject *participant;
	int is_requester;

	if (!PyArg_ParseTuple(arguments, "OsO&O&p", &participant, &name, as_topic_node, &request,
			      as_topic_node, &reply, &is_requester) ||
	    !(h = child_of(participant, is_requester ? REQUESTER : REPLIER, NULL)))
		return NULL;
	sent = is_requester ? request : reply;
	received = is_requester ? reply : request;
	out = handle_create(WRITER, h, sent);
	return open_service(h, out, out ? handle_create(READER, h, received) : NULL, name, sent,
			    received);
}

/* ---- changes ---- */

static PyObject *set_qos(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	PyObject *handle, *words;
	const char *topic;
	struct qos_words qos;
	struct handle *h;
	int rc;

	if (!PyArg_ParseTuple(arguments, "OsO", &handle, &topic, &words) ||
	    !(h = acquire(handle, WRITER | READER)))
		return NULL;
	if (!parse_qos(h, topic, words, &qos))
		return released(h, NULL);
	WITHOUT_GIL(rc = h->kind == WRITER ? apus_writer_set_qos(h->entity, &qos.qos, NULL)
					   : apus_reader_set_qos(h->entity, &qos.qos, NULL));
	return released(h, result_of(rc));
}

static int64_t select_by(struct apus_reader *r, const char *how, const char *expression,
			 struct texts texts)
{
	if (strcmp(how, "filter") == 0)
		return apus_reader_set_filter(r, expression, texts.at, texts.count, NULL);
	if (strcmp(how, "watch") == 0)
		return apus_reader_watch(r, texts.at, texts.count);
	if (strcmp(how, "unwatch") == 0)
		return apus_reader_unwatch(r, texts.at, texts.count);
	return apus_reader_set_watch_list(r, texts.at, texts.count);
}

static PyObject *select_samples(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	const char *how, *expression = NULL;
	PyObject *handle, *result = NULL;
	struct texts texts = {0};
	struct handle *h;
	int64_t rc;

	if (PyArg_ParseTuple(arguments, "OsO&|z", &handle, &how, as_texts, &texts, &expression) &&
	    (h = acquire(handle, READER))) {
		WITHOUT_GIL(rc = select_by(h->entity, how, expression, texts));
		result = released(h, result_of(rc));
	}
	free(texts.at);
	return result;
}

static PyObject *position(PyObject *Py_UNUSED(module), PyObject *handle)
{
	struct handle *h = acquire(handle, READER);
	PyObject *result;
	size_t bytes;
	char *text;
	int rc;

	if (!h)
		return NULL;
	rc = apus_reader_position(h->entity, NULL, 0);
	bytes = APUS_POSITION_BYTES_MAX + (size_t)(rc > 0 ? rc : 0);
	text = malloc(bytes);
	rc = text ? apus_reader_position(h->entity, text, bytes) : APUS_ENOMEM;
	result = rc < 0 ? raise_error(rc, NULL) : text_of(text);
	free(text);
	return released(h, result);
}

static PyObject *ros_qos(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	int profile, is_writer;
	struct apus_qos qos;
	char words[512];

	if (!PyArg_ParseTuple(arguments, "ip", &profile, &is_writer))
		return NULL;
	apus_ros_qos((enum apus_ros_profile)profile, is_writer, &qos);
	(void)qos_to_words(&qos, is_writer, words, sizeof(words));
	return text_of(words);
}

PyMethodDef endpoint_functions[] = {
	{"ros_qos", ros_qos, METH_VARARGS}, {"writer", writer, METH_VARARGS},
	{"reader", reader, METH_VARARGS},   {"service", service, METH_VARARGS},
	{"set_qos", set_qos, METH_VARARGS}, {"select", select_samples, METH_VARARGS},
	{"position", position, METH_O},     {0},
};
