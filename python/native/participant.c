/* SPDX-License-Identifier: Apache-2.0 */
/* Participants, their settings, and what they have discovered. */
#include "python/native/native.h"

#include "toolkit/common/qos_words.h"

#define WHY_BYTES 1024

static PyObject *list_settings(PyObject *Py_UNUSED(module), PyObject *Py_UNUSED(arguments))
{
	PyObject *names = PyList_New(0);

	for (size_t i = 0; names && apus_config_describe(i); i++)
		if (!append_new(names, Py_BuildValue("ss", apus_config_describe(i)->name,
						     apus_config_describe(i)->unit)))
			Py_CLEAR(names);
	return names;
}

/* The environment comes first, then the file, then the keywords. */
static int configure(struct apus_config *config, const char *path, struct texts pairs, char *why)
{
	int rc = config ? apus_config_load_environment(config, why, WHY_BYTES) : APUS_ENOMEM;
	char mode[16];

	if (rc == 0 && path)
		rc = apus_config_load(config, path, why, WHY_BYTES);
	for (uint32_t i = 0; rc == 0 && i + 1 < pairs.count; i += 2)
		rc = apus_config_set(config, pairs.at[i], pairs.at[i + 1], why, WHY_BYTES);
	if (rc != 0 || apus_config_get(config, "worker.mode", mode, sizeof(mode)) != 0 ||
	    strcmp(mode, "driven") != 0)
		return rc;
	snprintf(why, WHY_BYTES, "Python does not drive workers; pass worker_mode=\"spawned\"");
	return APUS_ENOTSUP;
}

static int join(struct handle *h, const struct apus_ros_node_options *options, char *why)
{
	struct apus_participant *participant = NULL;
	const int rc = options->name ? apus_ros_node_create(options, &h->ros)
				     : apus_participant_create(options->config, &participant, why,
							       WHY_BYTES);

	if (rc != 0 && options->name)
		snprintf(why, WHY_BYTES, "%s", apus_ros_error());
	h->entity = h->ros ? apus_ros_node_participant(h->ros) : participant;
	return rc;
}

static void leave(struct handle *h)
{
	if (h->ros)
		apus_ros_node_destroy(h->ros);
	else
		(void)apus_participant_destroy(h->entity);
}

static PyObject *participant(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	struct apus_ros_node_options options = {0};
	PyObject *settings, *result = NULL;
	struct texts pairs = {0};
	char why[WHY_BYTES] = "";
	const char *path;
	struct handle *h;

	if (PyArg_ParseTuple(arguments, "zOzz", &path, &settings, &options.name,
			     &options.name_space) &&
	    texts_of(settings, &pairs) && (h = handle_create(PARTICIPANT, NULL, NULL))) {
		int rc = configure(options.config = apus_config_create(), path, pairs, why);

		h->destroy = leave;
		if (rc == 0)
			WITHOUT_GIL(rc = join(h, &options, why));
		result = handle_finish(h, rc, why);
	}
	apus_config_destroy(options.config);
	free(pairs.at);
	return result;
}

/* ---- discovery: the visitors hold a lock, so they only write fields that end with a NUL ---- */

static void put_text(FILE *out, const char *text)
{
	fprintf(out, "%s%c", text ? text : "", 0);
}

static void put_hex(FILE *out, const void *data, size_t bytes)
{
	for (size_t i = 0; i < bytes; i++)
		fprintf(out, "%02x", ((const uint8_t *)data)[i]);
	put_text(out, "");
}

static bool put_participant(const struct apus_participant_info *info, void *out)
{
	const struct apus_bytes data = apus_participant_info_data(info);

	put_hex(out, &info->guid, sizeof(info->guid));
	put_hex(out, data.data, data.bytes);
	put_text(out, info->local ? "local" : "");
	put_text(out, info->name);
	put_text(out, info->vendor);
	return true;
}

static bool put_endpoint(const struct apus_endpoint_info *info, void *out)
{
	const struct apus_bytes data = apus_endpoint_info_data(info).user_data;
	char qos[2 * QOS_PARTITION_BYTES_MAX];

	(void)qos_to_words(info->qos, info->is_writer, qos, sizeof(qos));
	put_hex(out, &info->guid, sizeof(info->guid));
	put_hex(out, data.data, data.bytes);
	put_text(out, info->local ? "local" : "");
	put_text(out, info->is_writer ? "writer" : "");
	put_text(out, info->topic);
	put_text(out, info->type_name);
	put_text(out, qos);
	put_text(out, info->filter_expression);
	return true;
}

static void put_counter(const struct apus_stat *counter, void *out)
{
	fprintf(out, "%s%c%llu%c", counter->name, 0, (unsigned long long)counter->value, 0);
}

static int visit(const struct handle *h, const char *what, FILE *out)
{
	if (h->kind == WRITER)
		return apus_visit_writer_stats(h->entity, put_counter, out);
	if (h->kind == READER)
		return apus_visit_reader_stats(h->entity, put_counter, out);
	if (strcmp(what, "participants") == 0)
		return apus_visit_participants(h->entity, put_participant, out);
	if (strcmp(what, "endpoints") == 0)
		return apus_visit_endpoints(h->entity, put_endpoint, out);
	return apus_visit_stats(h->entity, put_counter, out);
}

static PyObject *listing(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	PyObject *handle, *result;
	char *what, *text = NULL;
	struct handle *h;
	size_t bytes;
	FILE *out;
	int rc;

	if (!PyArg_ParseTuple(arguments, "Os", &handle, &what) ||
	    !(h = acquire(handle, PARTICIPANT | WRITER | READER)))
		return NULL;
	out = open_memstream(&text, &bytes);
	if (!out)
		return released(h, PyErr_NoMemory());
	WITHOUT_GIL(rc = visit(h, what, out));
	if (fclose(out) != 0)
		rc = APUS_ENOMEM;
	result = rc < 0 ? raise_error(rc, NULL)
			: PyUnicode_DecodeUTF8(text, (Py_ssize_t)bytes, "surrogateescape");
	free(text);
	return released(h, result);
}

static PyObject *fetch_type(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	const struct apus_type *type = NULL;
	PyObject *handle, *make, *model;
	const struct apus_guid *guid;
	struct handle *h;
	Py_ssize_t bytes;
	int rc = APUS_EINVAL;

	if (!PyArg_ParseTuple(arguments, "Oy#O", &handle, &guid, &bytes, &make) ||
	    !(h = acquire(handle, PARTICIPANT)))
		return NULL;
	if (bytes == sizeof(*guid))
		WITHOUT_GIL(rc = apus_type_fetch(h->entity, guid, SLICE_NS, &type));
	model = rc == 0 ? import_type(type, make) : raise_error(rc, NULL);
	apus_type_free(type);
	return released(h, model);
}

/* Returns the policy in which a writer and a reader differ, and a sentence about their types; or None. */
static PyObject *mismatch(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	const struct apus_guid *pair;
	char why[WHY_BYTES] = "";
	int rc = APUS_EINVAL;
	PyObject *handle;
	struct handle *h;
	Py_ssize_t bytes;

	if (!PyArg_ParseTuple(arguments, "Oy#", &handle, &pair, &bytes) ||
	    !(h = acquire(handle, PARTICIPANT)))
		return NULL;
	if (bytes == 2 * sizeof(*pair))
		WITHOUT_GIL(rc = apus_pair_mismatch(h->entity, pair, pair + 1, why, sizeof(why)));
	if (rc == APUS_EAGAIN) {
		rc = APUS_POLICY_TYPE;
		if (!*why)
			snprintf(why, sizeof(why),
				 "the peer has not sent its version of the type yet");
	}
	if (rc == 0 || rc == APUS_ENOENT)
		return released(h, Py_NewRef(Py_None));
	return released(h, rc < 0 ? raise_error(rc, NULL)
				  : Py_BuildValue("sN", apus_policy_name(rc), text_of(why)));
}

PyMethodDef participant_functions[] = {
	{"mismatch", mismatch, METH_VARARGS},       {"settings", list_settings, METH_NOARGS},
	{"participant", participant, METH_VARARGS}, {"listing", listing, METH_VARARGS},
	{"fetch_type", fetch_type, METH_VARARGS},   {0},
};
