/* SPDX-License-Identifier: Apache-2.0 */
/* Takes samples from a reader or a recording: as objects, as rows of an array, or as loans. */
#include "python/native/native.h"

#define SOURCES (READER | RECORDING)

/* As INFO in _arrays.py. */
struct info_row {
	int64_t source_time_ns, reception_time_ns, seq;
	struct apus_guid writer;
};

/* ---- the batch ---- */

static void return_done(struct handle *h)
{
	if (h->batch->done_count)
		(void)apus_return(h->entity, h->batch->done, h->batch->done_count);
	h->batch->done_count = 0;
}

/* The first access to an instance changes its view state, for which a take that selects may wait. The
 * library has no status for that. Setting the guard raises the descriptors of those waits. */
static void note_view(const struct handle *h, const struct apus_sample_info *info)
{
	if (h->viewed && info->view_new) {
		(void)apus_guard_set(h->viewed, true);
		(void)apus_guard_set(h->viewed, false);
	}
}

static void note_views(const struct handle *h, const struct apus_sample *samples, int count)
{
	int i = 0;

	while (h->viewed && i < count - 1 && !samples[i].info.view_new)
		i++;
	if (count > 0)
		note_view(h, &samples[i].info);
}

/* Returns how many samples the batch has, after taking up to `wanted` into an empty one. -1: an exception. */
static int fill(struct handle *h, size_t wanted)
{
	struct batch *b = h->batch ? h->batch : (h->batch = calloc(1, sizeof(*b)));
	int count;

	if (!b) {
		PyErr_NoMemory();
		return -1;
	}
	if (b->at < b->count)
		return (int)(b->count - b->at);
	count = h->kind == RECORDING
			? next_recorded(h, b->samples)
			: apus_take(h->entity, b->samples,
				    wanted < BATCH_SAMPLES ? (uint32_t)wanted : BATCH_SAMPLES,
				    NULL);
	if (count < 0) {
		raise_error(
			count,
			count == APUS_ELIMIT
				? "the reader has lent all that it can; delete the arrays of earlier loans, or copy them"
				: NULL);
		return -1;
	}
	note_views(h, b->samples, count);
	b->at = 0;
	b->count = (uint32_t)count;
	return count;
}

static inline void finish(struct handle *h, const struct apus_sample *sample)
{
	struct batch *b = h->batch;

	if (h->kind == RECORDING)
		return;
	b->done[b->done_count++] = *sample;
	if (b->done_count == BATCH_SAMPLES || b->at == b->count)
		return_done(h);
}

/* ---- objects ---- */

static inline const void *image_of(const struct handle *h, const struct apus_sample *sample)
{
	const struct apus_type *type = &h->node->type;

	return (type->plain_xcdr1 || type->plain_xcdr2) && h->kind == READER &&
			       sample->info.valid_data
		       ? apus_sample_image(h->entity, sample)
		       : NULL;
}

static PyObject *object_of(const struct node *n, const struct apus_sample *sample,
			   const void *value, struct loan *loan)
{
	struct scratch s;
	PyObject *object;

	scratch_init(&s);
	if (!value)
		value = decode(&n->type, sample, &s);
	object = value ? to_python(&n->type, value, loan) : NULL;
	scratch_fini(&s);
	return object;
}

/* A recording has wall times already. */
static int64_t reception_of(const struct handle *h, const struct apus_sample_info *info)
{
	return h->kind == READER ? apus_reception_wall_time(info) : info->reception_time_ns;
}

/* The fields of Sample in _arrays.py. */
static PyObject *with_info(const struct handle *h, PyObject *object,
			   const struct apus_sample_info *info)
{
	const struct apus_request_id id = apus_request_id_of(info);

	if (!object)
		return NULL;
	return Py_BuildValue("NNiLLLy#y#", object, PyBool_FromLong(info->valid_data),
			     info->instance_state, (long long)info->source_time_ns,
			     (long long)reception_of(h, info), (long long)info->seq, &info->writer,
			     (Py_ssize_t)sizeof(info->writer), &id, (Py_ssize_t)sizeof(id));
}

/* Without information, samples that have no data are skipped. */
static inline PyObject *next_object(struct handle *h, size_t wanted, bool has_info)
{
	while (fill(h, wanted) > 0) {
		const struct apus_sample sample = h->batch->samples[h->batch->at++];
		const bool is_wanted = has_info || sample.info.valid_data;
		PyObject *object =
			is_wanted ? object_of(h->node, &sample, image_of(h, &sample), NULL) : NULL;

		finish(h, &sample);
		if (is_wanted)
			return has_info ? with_info(h, object, &sample.info) : object;
	}
	return NULL;
}

/* A take that fails half way returns what it has, and the next take raises the exception. */
bool postpone_error(struct handle *h, size_t count)
{
	PyObject *kind, *trace;

	if (!PyErr_Occurred())
		return true;
	if (count == 0 || h->postponed || !PyErr_ExceptionMatches(PyExc_Exception))
		return false;
	PyErr_Fetch(&kind, &h->postponed, &trace);
	PyErr_NormalizeException(&kind, &h->postponed, &trace);
	Py_XDECREF(kind);
	Py_XDECREF(trace);
	return true;
}

struct handle *acquire_source(PyObject *handle, int kinds)
{
	struct handle *h = acquire(handle, kinds);

	if (!h || !h->postponed)
		return h;
	PyErr_SetObject((PyObject *)Py_TYPE(h->postponed), h->postponed);
	Py_CLEAR(h->postponed);
	release(h);
	return NULL;
}

PyObject *take_one(PyObject *handle)
{
	struct handle *h = acquire_source(handle, SOURCES);

	return h ? released(h, next_object(h, 1, false)) : NULL;
}

static PyObject *take(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	PyObject *handle, *list;
	Py_ssize_t max, count = 0;
	struct handle *h;
	int has_info;

	if (!PyArg_ParseTuple(arguments, "Onp", &handle, &max, &has_info) ||
	    !(h = acquire_source(handle, SOURCES)))
		return NULL;
	list = PyList_New(0);
	while (list && count < max &&
	       append_new(list, next_object(h, (size_t)(max - count), has_info)))
		count++;
	if (!postpone_error(h, (size_t)count))
		Py_CLEAR(list);
	return released(h, list);
}

/* A sample that cannot be converted costs no other: the next take raises its exception. */
static PyObject *rows_of(struct handle *h, const struct apus_sample *samples, int count,
			 bool is_take)
{
	PyObject *list = PyList_New(0);

	for (int i = 0; list && i < count; i++) {
		if (append_new(list, with_info(h, object_of(h->node, &samples[i], NULL, NULL),
					       &samples[i].info)))
			continue;
		if (is_take && h->postponed && PyErr_ExceptionMatches(PyExc_Exception))
			PyErr_Clear();
		else if (!is_take || !postpone_error(h, (size_t)count))
			Py_CLEAR(list);
	}
	return list;
}

/* Takes or reads what a struct apus_select names. Returns the first sample's instance, and the rows. */
static PyObject *access_selected(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	struct apus_select select = {0};
	struct apus_sample *samples;
	unsigned long long instance;
	PyObject *handle, *list;
	int count, is_take, is_first;
	struct handle *h;
	unsigned max;

	if (!PyArg_ParseTuple(arguments, "OppI(bbb)Kb", &handle, &is_take, &is_first, &max,
			      &select.instance_states, &select.sample_states, &select.view_states,
			      &instance, &select.next_instance) ||
	    !(h = is_first ? acquire_source(handle, READER) : acquire(handle, READER)))
		return NULL;
	select.instance = instance;
	samples = malloc(max * sizeof(*samples));
	count = samples ? (is_take ? apus_take : apus_read)(h->entity, samples, max, &select)
			: APUS_ENOMEM;
	note_views(h, samples, count);
	list = count < 0 ? raise_error(count, NULL) : rows_of(h, samples, count, is_take);
	instance = count > 0 ? samples->info.instance : APUS_INSTANCE_NONE;
	if (count > 0)
		(void)apus_return(h->entity, samples, (uint32_t)count);
	free(samples);
	return released(h, Py_BuildValue("KN", instance, list));
}

static PyObject *lookup_instance(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	PyObject *handle, *object, *result = NULL;
	const void *value;
	struct handle *h;
	struct scratch s;

	if (!PyArg_ParseTuple(arguments, "OO", &handle, &object) || !(h = acquire(handle, READER)))
		return NULL;
	scratch_init(&s);
	value = key_from_python(&h->node->type, object, &s);
	if (value)
		result = PyLong_FromUnsignedLongLong(apus_reader_lookup_instance(h->entity, value));
	scratch_fini(&s);
	return released(h, result);
}

/* Returns the number of a request that has ended, its code, and the payload of its reply. */
static PyObject *take_reply(PyObject *Py_UNUSED(module), PyObject *handle)
{
	struct handle *h = acquire(handle, REQUESTER);
	struct apus_request_result result;
	struct apus_sample sample;
	PyObject *payload;
	int rc;

	if (!h)
		return NULL;
	rc = apus_requester_next_sample(h->entity, 0, &sample, &result, 0);
	if (rc < 0)
		return released(h, rc == APUS_ETIMEDOUT ? Py_NewRef(Py_None) : result_of(rc));
	payload = PyBytes_FromStringAndSize(sample.payload, sample.payload_bytes);
	if (!result.code)
		(void)apus_return(apus_requester_reader(h->entity), &sample, 1);
	return released(h, Py_BuildValue("LiN", (long long)result.seq, result.code, payload));
}

/* The GUIDs, one behind the other. */
static PyObject *repliers(PyObject *Py_UNUSED(module), PyObject *handle)
{
	struct handle *h = acquire(handle, REQUESTER);
	struct apus_guid *guids = NULL;
	PyObject *result;
	int count, room;

	if (!h)
		return NULL;
	for (room = 0;
	     (count = apus_requester_repliers(h->entity, guids, (uint32_t)room)) > room;) {
		free(guids);
		room = count;
		guids = calloc((size_t)room, sizeof(*guids));
		if (!guids)
			return released(h, PyErr_NoMemory());
	}
	result = count < 0 ? result_of(count)
			   : PyBytes_FromStringAndSize((const char *)guids,
						       count * (Py_ssize_t)sizeof(*guids));
	free(guids);
	return released(h, result);
}

static PyObject *deserialize(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	struct apus_sample sample = {.info.valid_data = true};
	Py_ssize_t bytes;
	struct node *n;

	if (!PyArg_ParseTuple(arguments, "O&y#", as_topic_node, &n, &sample.payload, &bytes))
		return NULL;
	sample.payload_bytes = bytes < INT32_MAX ? (uint32_t)bytes : 0;
	return object_of(n, &sample, NULL, NULL);
}

/* ---- arrays ---- */

static inline bool decode_row(const struct handle *h, const struct apus_sample *sample, char *row)
{
	const struct apus_type *type = &h->node->type;
	const void *image = image_of(h, sample);

	if (image)
		return memcpy(row, image, type->size_bytes);
	/* NumPy shows all bytes of a string field, also those behind the NUL. */
	memset(row, 0, type->size_bytes);
	return sample->info.valid_data &&
	       apus_type_decode(type, sample->payload, sample->payload_bytes, false, row, NULL,
				0) >= 0;
}

/* Decodes samples of the batch until one has no data or is damaged. No Python code runs meanwhile. */
static uint32_t decode_run(struct handle *h, char *rows, struct info_row *infos, size_t max)
{
	struct batch *b = h->batch;
	struct apus_sample *first = &b->samples[b->at];
	const int64_t wall_offset_ns =
		reception_of(h, &first->info) - first->info.reception_time_ns;
	uint32_t count = 0;

	for (; count < max && b->at < b->count && decode_row(h, &first[count], rows);
	     count++, b->at++) {
		const struct apus_sample_info *info = &first[count].info;

		infos[count] = (struct info_row){info->source_time_ns,
						 info->reception_time_ns + wall_offset_ns,
						 info->seq, info->writer};
		rows += h->node->type.size_bytes;
	}
	if (h->kind == READER && count) {
		(void)apus_return(h->entity, first, count);
		return_done(h);
	}
	return count;
}

/* Takes up to `max` samples of a plain type straight into the rows. Those without data go to `ended` instead.
 * Returns the number of rows, or -1 at the end of the samples or after an exception. */
static int take_plain_rows(struct handle *h, char *rows, struct info_row *infos, size_t max,
			   PyObject *ended)
{
	const struct apus_type *type = &h->node->type;
	struct apus_sample_info all[BATCH_SAMPLES];
	const int taken = apus_take_many(h->entity, rows, all,
					 max < BATCH_SAMPLES ? (uint32_t)max : BATCH_SAMPLES);
	int64_t wall_offset_ns;
	int count = 0, first_new = -1;

	if (taken < 0)
		raise_error(taken, NULL);
	if (taken <= 0)
		return -1;
	wall_offset_ns = reception_of(h, all) - all->reception_time_ns;
	for (int k = 0; k < taken; k++) {
		const char *value = rows + (size_t)k * type->size_bytes;
		const struct apus_sample_info *info = &all[k];

		first_new = first_new < 0 && info->view_new ? k : first_new;
		if (!info->valid_data) {
			if (!PyErr_Occurred())
				(void)append_new(ended,
						 with_info(h, to_python(type, value, NULL), info));
			continue;
		}
		if (count < k)
			memcpy(rows + (size_t)count * type->size_bytes, value, type->size_bytes);
		infos[count++] = (struct info_row){info->source_time_ns,
						   info->reception_time_ns + wall_offset_ns,
						   info->seq, info->writer};
	}
	if (first_new >= 0)
		note_view(h, &all[first_new]);
	return count;
}

/* True if no loans of an earlier take wait, and a value leaves no byte of its row unwritten. */
static bool takes_values(const struct handle *h)
{
	return h->kind == READER && (h->node->type.plain_xcdr1 || h->node->type.plain_xcdr2) &&
	       (!h->batch || h->batch->at == h->batch->count);
}

static PyObject *fill_rows(struct handle *h, const Py_buffer *rows, const Py_buffer *infos,
			   PyObject *ended)
{
	const size_t row_bytes = h->node->type.size_bytes, max = (size_t)rows->len / row_bytes;
	size_t count = 0, ended_count = 0;

	if (!h->node->is_flat || (size_t)infos->len < max * sizeof(struct info_row))
		return raise_error(APUS_EINVAL, "the arrays do not fit the type");
	while (takes_values(h) && count + ended_count < max && !PyErr_Occurred()) {
		const Py_ssize_t ended_before = PyList_Size(ended);
		const int run = take_plain_rows(h, (char *)rows->buf + count * row_bytes,
						(struct info_row *)infos->buf + count,
						max - count - ended_count, ended);

		if (run < 0)
			return postpone_error(h, count + ended_count) ? PyLong_FromSize_t(count)
								      : NULL;
		count += (size_t)run;
		ended_count += (size_t)(PyList_Size(ended) - ended_before);
	}
	while (count + ended_count < max && !PyErr_Occurred() &&
	       fill(h, max - count - ended_count) > 0) {
		const uint32_t run = decode_run(h, (char *)rows->buf + count * row_bytes,
						(struct info_row *)infos->buf + count, max - count);

		if (run == 0 && !append_new(ended, next_object(h, 1, true)))
			break;
		count += run;
		ended_count += run == 0;
	}
	return postpone_error(h, count + ended_count) ? PyLong_FromSize_t(count) : NULL;
}

static PyObject *take_rows(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	PyObject *handle, *ended, *result;
	Py_buffer rows, infos;
	struct handle *h;

	if (!PyArg_ParseTuple(arguments, "Ow*w*O!", &handle, &rows, &infos, &PyList_Type, &ended))
		return NULL;
	h = acquire_source(handle, SOURCES);
	result = h ? released(h, fill_rows(h, &rows, &infos, ended)) : NULL;
	PyBuffer_Release(&rows);
	PyBuffer_Release(&infos);
	return result;
}

/* ---- loans ---- */

static PyObject *take_loan(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	PyObject *handle, *owner, *object = NULL;
	struct handle *h;

	if (!PyArg_ParseTuple(arguments, "OO", &handle, &owner) ||
	    !(h = acquire_source(handle, READER)))
		return NULL;
	while (!object && !PyErr_Occurred() && fill(h, 1) > 0) {
		struct loan *loan = loan_create(h, owner);

		if (!loan)
			break;
		loan->sample = h->batch->samples[h->batch->at++];
		return_done(h);
		if (loan->sample.info.valid_data)
			object =
				object_of(h->node, &loan->sample, image_of(h, &loan->sample), loan);
		Py_DECREF((PyObject *)loan);
	}
	return released(h, object || PyErr_Occurred() ? object : Py_NewRef(Py_None));
}

PyMethodDef take_functions[] = {
	{"take", take, METH_VARARGS},
	{"take_rows", take_rows, METH_VARARGS},
	{"take_loan", take_loan, METH_VARARGS},
	{"take_reply", take_reply, METH_O},
	{"repliers", repliers, METH_O},
	{"lookup_instance", lookup_instance, METH_VARARGS},
	{"access", access_selected, METH_VARARGS},
	{"deserialize", deserialize, METH_VARARGS},
	{0},
};
