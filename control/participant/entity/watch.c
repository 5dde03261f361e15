/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Watch lists (apus/watch.h). A list is announced as the SQL filter `member IN (…)`.
 *
 * A durable reader also announces the keys that it has added, so that writers send their current values
 * (builtin/refilter.h). Discovery may skip a version of the record, so a key counts as added until all
 * writers have acknowledged it.
 */
#include "control/participant/entity/watch.h"

#include "base/shared/cancel.h"
#include "base/error.h"
#include "control/participant/entity/check.h"
#include "control/participant/entity/reader_kind.h"
#include "base/thread.h"
#include "control/filter/keys.h"
#include "control/participant/durability/durability.h"
#include "control/participant/builtin/refilter.h"
#include "wire/cdr/access.h"
#include "wire/cdr/cdr.h"

#include <apus/predicate.h>
#include <apus/watch.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define REMOVAL_BUCKETS 2048

struct key {
	char *literal; /* in SQL */
	size_t bytes;
	bool is_added;
};

struct keys {
	struct key *at; /* sorted */
	size_t count;
};

struct condition {
	char *expression; /* NULL: none */
	char *parameters[APUS_CTL_FILTER_PARAMETERS_MAX];
	uint32_t parameter_count;
};

struct apus_ctl_watch_list {
	pthread_mutex_t lock; /* comes before the participant's */
	char *member;
	const struct apus_type *type; /* of the member */
	bool takes_numbers, wants_values;
	uint64_t additions;
	uint64_t confirmed; /* the additions whose keys no longer count as added */
	struct apus_mono
		removed[REMOVAL_BUCKETS]; /* when a key with that hash last left the list */
	struct keys keys;
	struct condition condition;
	struct apus_dp_predicate *by_key; /* the reader's inbox.watch_list */
};

enum edit { ADD, REMOVE, REPLACE };

/* ---- keys ------------------------------------------------------------------------------------ */

/* The digits of a decimal integer, or NULL for any other text. */
static const char *digits_of(const char *key)
{
	const char *digits = key + (*key == '-' || *key == '+');

	return *digits && !digits[strspn(digits, "0123456789")] ? digits : NULL;
}

/* The label of an enum that a key gives by name or by value, or NULL. */
static const struct apus_label *label_of(const struct apus_type *type, const char *key)
{
	const long long value = digits_of(key) ? strtoll(key, NULL, 10) : INT64_MAX;

	for (uint32_t i = 0; type->kind == APUS_KIND_ENUM && i < type->label_count; i++)
		if (type->labels[i].value == value || strcmp(type->labels[i].name, key) == 0)
			return &type->labels[i];
	return NULL;
}

#define MISFIT "key \"%.80s\" does not fit member %s: "

static int check_integer(const struct apus_ctl_watch_list *list, const char *key)
{
	const uint8_t kind = list->type->kind;
	const bool is_signed = kind == APUS_KIND_INT8 || kind == APUS_KIND_INT16 ||
			       kind == APUS_KIND_INT32 || kind == APUS_KIND_INT64;
	const size_t bits = kind == APUS_KIND_BITMASK ? list->type->bit_bound
						      : 8 * apus_wire_scalar_bytes(list->type);
	const unsigned long long max = UINT64_MAX >> (64 - bits + is_signed),
				 below = is_signed ? max + 1 : 0;
	const char *digits = digits_of(key);

	errno = 0;
	if (digits && strtoull(digits, NULL, 10) <= (*key == '-' ? below : max) && errno == 0)
		return 0;
	return apus_fail(APUS_EFILTER, MISFIT "it takes decimal integers from %s%llu to %llu", key,
			 list->member, is_signed ? "-" : "", below, max);
}

/* A filter may compare a member with a value that it never has, but such a key is a mistake. */
static int check_key(const struct apus_ctl_watch_list *list, const char *key)
{
	const struct apus_type *type = list->type;

	switch (type->kind) {
	case APUS_KIND_STRING:
		return !type->bound || strlen(key) <= type->bound
			       ? 0
			       : apus_fail(APUS_EFILTER, MISFIT "it holds at most %u bytes", key,
					   list->member, type->bound);
	case APUS_KIND_CHAR:
		return strlen(key) == 1 ? 0
					: apus_fail(APUS_EFILTER, MISFIT "it holds one byte", key,
						    list->member);
	case APUS_KIND_ENUM:
		return label_of(type, key) ? 0
					   : apus_fail(APUS_EFILTER,
						       MISFIT "the enum has no such label or value",
						       key, list->member);
	case APUS_KIND_FLOAT32:
	case APUS_KIND_FLOAT64:
		return digits_of(key)
			       ? 0
			       : apus_fail(APUS_EFILTER, MISFIT "a key must be a decimal integer",
					   key, list->member);
	default: return list->takes_numbers ? check_integer(list, key) : 0;
	}
}

/* Keys of the same value get the same literal. */
static char *make_literal(const struct apus_ctl_watch_list *list, const char *key)
{
	const struct apus_label *label = label_of(list->type, key);
	const char *digits = digits_of(key);
	char *literal, *at;

	if (label)
		return asprintf(&literal, "%d", (int)label->value) < 0 ? NULL : literal;
	literal = at = malloc(2 * strlen(key) + 3);
	if (!literal)
		return NULL;
	if (list->takes_numbers && digits) {
		while (digits[0] == '0' && digits[1])
			digits++;
		sprintf(literal, "%s%s", *key == '-' && *digits != '0' ? "-" : "", digits);
		return literal;
	}
	for (*at++ = '\''; *key; *at++ = *key++)
		if (*key == '\'')
			*at++ = '\'';
	memcpy(at, "'", 2);
	return literal;
}

/* Numbers without a sign come in the order of their values, which spares the compiler its sort. */
static int compare_keys(const void *a, const void *b)
{
	const struct key *x = a, *y = b;

	if (x->bytes != y->bytes && *x->literal != '\'' && *y->literal != '\'')
		return x->bytes < y->bytes ? -1 : 1;
	return strcmp(x->literal, y->literal);
}

/* The number of keys that come before `key`. */
static size_t position_of(struct keys keys, const struct key *key)
{
	size_t low = 0, high = 1;

	/* The search widens from the front, so that merging two long lists is linear. */
	for (; high <= keys.count && compare_keys(&keys.at[high - 1], key) < 0; high *= 2)
		low = high;
	for (high = high > keys.count ? keys.count : high - 1; low < high;) {
		const size_t middle = low + (high - low) / 2;

		if (compare_keys(&keys.at[middle], key) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static void free_keys(struct keys keys)
{
	for (size_t i = 0; i < keys.count; i++)
		free(keys.at[i].literal);
	free(keys.at);
}

/* The caller frees `*out`, also after an error. */
static int make_keys(const struct apus_ctl_watch_list *list, const char *const *texts,
		     uint32_t count, enum edit edit, struct keys *out)
{
	size_t distinct = 0;

	*out = (struct keys){calloc((size_t)count + 1, sizeof(*out->at)), 0};
	if (!out->at)
		return APUS_ENOMEM;
	for (; out->count < count; out->count++) {
		if (!texts || !texts[out->count])
			return apus_fail(APUS_EINVAL, "key %zu of the watch list is NULL",
					 out->count);
		if (edit != REMOVE && check_key(list, texts[out->count]) != 0)
			return APUS_EFILTER;
		out->at[out->count].literal = make_literal(list, texts[out->count]);
		if (!out->at[out->count].literal)
			return APUS_ENOMEM;
		out->at[out->count].bytes = strlen(out->at[out->count].literal);
	}
	qsort(out->at, count, sizeof(*out->at), compare_keys);
	for (size_t i = 0; i < count; i++) {
		if (distinct && compare_keys(&out->at[distinct - 1], &out->at[i]) == 0)
			free(out->at[i].literal);
		else
			out->at[distinct++] = out->at[i];
	}
	out->count = distinct;
	return 0;
}

/* Moves the first `count` keys of one set to the end of another. */
static void move_keys(struct keys *to, struct keys *from, size_t count)
{
	memcpy(to->at + to->count, from->at, count * sizeof(*to->at));
	to->count += count;
	from->at += count;
	from->count -= count;
}

/* Appends each old key to `next` or `removed`, which share the literals. The given keys that are new
 * join `next`, and get `is_added` in both sets. Returns their number. */
static size_t merge(struct keys old, struct keys given, enum edit edit, struct keys *next,
		    struct keys *removed)
{
	struct keys *unnamed = edit == REPLACE ? removed : next;
	size_t added = 0;

	for (struct key *key = given.at; key < given.at + given.count; key++) {
		move_keys(unnamed, &old, position_of(old, key));
		if (old.count && compare_keys(old.at, key) == 0) {
			move_keys(edit == REMOVE ? removed : next, &old, 1);
		} else if (edit != REMOVE) {
			key->is_added = true;
			next->at[next->count++] = *key;
			added++;
		}
	}
	move_keys(unnamed, &old, old.count);
	return added;
}

/* ---- the filter ------------------------------------------------------------------------------ */

static void free_condition(const struct condition *c)
{
	free(c->expression);
	for (uint32_t i = 0; i < c->parameter_count; i++)
		free(c->parameters[i]);
}

/* The caller frees `*out`, also after an error. */
static int make_condition(const struct apus_participant *p, const struct apus_reader_options *o,
			  struct condition *out)
{
	struct apus_dp_predicate *predicate;
	const int rc =
		apus_ctl_domain_compile(p, o->type, o->filter_expression, o->filter_parameters,
					o->filter_parameter_count, &predicate, o->filter_error);

	*out = (struct condition){0};
	if (rc != 0 || !o->filter_expression)
		return rc;
	apus_ctl_filter_free(predicate);
	for (uint32_t i = 0; i < o->filter_parameter_count; i++) {
		out->parameters[out->parameter_count++] = strdup(o->filter_parameters[i]);
		if (!out->parameters[i])
			return APUS_ENOMEM;
	}
	out->expression = strdup(o->filter_expression);
	return out->expression ? 0 : APUS_ENOMEM;
}

/* The whole filter or, without a condition, the text of the added keys. Returns NULL without memory. */
static char *make_text(const struct apus_ctl_watch_list *list, struct keys keys,
		       const struct condition *condition)
{
	const char *expression = condition ? condition->expression : NULL;
	/* The constant covers the words and the two numbers. */
	size_t bytes = 96 + 2 * strlen(list->member) + (expression ? strlen(expression) : 0);
	char *text, *at, *first;

	for (size_t i = 0; i < keys.count; i++)
		bytes += keys.at[i].bytes + 1;
	text = at = malloc(bytes);
	if (!text)
		return NULL;
	if (!condition)
		at += sprintf(at, "%ju/%ju ", (uintmax_t)list->additions,
			      (uintmax_t)list->confirmed);
	first = at + sprintf(at, "%s IN (", list->member);
	at = first;
	for (size_t i = 0; i < keys.count; i++) {
		if (condition || keys.at[i].is_added) {
			at = mempcpy(at, keys.at[i].literal, keys.at[i].bytes);
			*at++ = ',';
		}
	}
	if (at > first) {
		at = stpcpy(at - 1, ")");
	} else {
		at -= strlen(" IN (");
		at += sprintf(at, " IS NULL AND %s IS NOT NULL", list->member);
	}
	if (expression)
		sprintf(at, " AND (%s)", expression);
	return text;
}

static int blame_key(const char *topic, const char *text, const struct apus_filter_error *error)
{
	return apus_fail(APUS_EFILTER, "the watch list of reader \"%s\", at %.*s: %s", topic,
			 error->length < 80 ? (int)error->length : 80,
			 text + strnlen(text, error->position), error->reason);
}

static int64_t install(struct apus_reader *r, struct keys keys, const struct condition *c)
{
	const bool has_added = r->watch->additions != 0;
	char *text = make_text(r->watch, keys, c),
	     *added = has_added ? make_text(r->watch, keys, NULL) : NULL;
	struct apus_filter_error error = {0};
	int64_t result = APUS_ENOMEM;

	if (text && (added || !has_added))
		result = apus_ctl_reader_set_filter(r, text, (const char *const *)c->parameters,
						    c->parameter_count, added, &error);
	if (result == APUS_EFILTER)
		result = blame_key(r->topic, text, &error);
	free(text);
	free(added);
	return result;
}

/* `*out` is NULL if the member is not part of the key. */
static int compile_by_key(const struct apus_participant *p, const struct apus_type *type,
			  const struct apus_ctl_watch_list *list, struct keys keys,
			  struct apus_dp_predicate **out)
{
	const struct apus_ctl_filter_limits limits = apus_ctl_domain_filter_limits(p);
	char *text = make_text(list, keys, &(struct condition){0});
	const int rc =
		text ? apus_ctl_filter_compile_for_keys(type, text, &limits, out) : APUS_ENOMEM;

	free(text);
	return rc;
}

/* Returns the previous predicate. */
static struct apus_dp_predicate *swap_by_key(struct apus_reader *r, struct apus_dp_predicate *next)
{
	struct apus_dp_predicate *previous = r->watch->by_key;

	apus_dp_worker_take_turn(r->worker);
	r->dp->inbox.watch_list = r->watch->by_key = next;
	apus_dp_worker_end_turn(r->worker);
	return previous;
}

/* The reader needs the new list when it applies the filter, to forget the other instances. */
static int64_t install_keys(struct apus_reader *r, struct keys keys)
{
	struct apus_dp_predicate *other = NULL;
	int64_t result = 0;

	if (r->watch->by_key)
		result = compile_by_key(r->participant, r->type, r->watch, keys, &other);
	if (result < 0)
		return result;
	other = swap_by_key(r, other);
	result = install(r, keys, &r->watch->condition);
	apus_ctl_filter_free(result < 0 ? swap_by_key(r, other) : other);
	return result;
}

/* ---- changes --------------------------------------------------------------------------------- */

static struct apus_mono *removal_of(struct apus_ctl_watch_list *list, const struct key *key)
{
	return &list->removed[XXH3_64bits(key->literal, key->bytes) % REMOVAL_BUCKETS];
}

/* The reader drops a value that it has had already, unless that may have been before its key left. */
static void expect_values(struct apus_reader *r, struct keys given)
{
	struct apus_mono *since = &r->dp->inbox.repeats_since;
	int64_t removed_ns = 0;

	for (size_t i = 0; i < given.count; i++)
		if (given.at[i].is_added)
			removed_ns =
				apus_seq_max(removed_ns, removal_of(r->watch, &given.at[i])->ns);
	apus_ctl_historical_expect(r, ++r->watch->additions);
	apus_dp_worker_take_turn(r->worker);
	since->ns = apus_seq_max(since->ns, removed_ns + 1);
	apus_dp_worker_end_turn(r->worker);
}

static void note_removals(struct apus_reader *r, struct keys removed)
{
	struct apus_mono now;

	/* Samples are timed by either clock. */
	apus_dp_worker_take_turn(r->worker);
	now.ns = apus_seq_max(apus_quick_mono(&r->worker->clock).ns, apus_mono_now().ns);
	apus_dp_worker_end_turn(r->worker);
	for (size_t i = 0; i < removed.count; i++)
		*removal_of(r->watch, &removed.at[i]) = now;
}

static struct keys room_for(size_t count)
{
	return (struct keys){malloc((count + 1) * sizeof(struct key)), 0};
}

/* On success the list takes the literals of the new keys out of `given`. */
static int apply(struct apus_reader *r, struct keys given, enum edit edit)
{
	struct apus_ctl_watch_list *list = r->watch;
	struct keys next = room_for(list->keys.count + given.count);
	struct keys removed = room_for(edit == REPLACE ? list->keys.count : given.count);
	int64_t result = 0;
	size_t added;

	if (!next.at || !removed.at) {
		free(next.at);
		free(removed.at);
		return APUS_ENOMEM;
	}
	if (list->additions && apus_ctl_refilter_poll(r) != APUS_ETIMEDOUT) {
		list->confirmed = list->additions;
		for (size_t i = 0; i < list->keys.count; i++)
			list->keys.at[i].is_added = false;
	}
	added = merge(list->keys, given, edit, &next, &removed);
	if (added && list->wants_values)
		expect_values(r, given);
	if (added || removed.count)
		result = install_keys(r, next);
	if (added && list->wants_values && result < 0)
		apus_ctl_historical_expect(r, --list->additions);
	if (result < 0) {
		free(next.at);
		free(removed.at);
		return (int)result;
	}
	if (removed.count)
		note_removals(r, removed);
	for (size_t i = 0; i < given.count; i++)
		if (given.at[i].is_added)
			given.at[i].literal = NULL;
	free_keys(removed);
	free(list->keys.at);
	list->keys = next;
	return 0;
}

static int change(struct apus_reader *r, const char *const *keys, uint32_t count, enum edit edit)
{
	struct keys given;
	int rc;

	if (!r || !r->watch)
		return apus_fail(APUS_EINVAL,
				 "the reader has no watch list; create it with the option `watch`");
	if (!apus_dp_alive(r->fork_count))
		return APUS_ECLOSED;
	rc = make_keys(r->watch, keys, count, edit, &given);
	pthread_mutex_lock(&r->watch->lock);
	if (rc == 0)
		rc = apply(r, given, edit);
	pthread_mutex_unlock(&r->watch->lock);
	free_keys(given);
	return rc;
}

int apus_reader_watch(struct apus_reader *reader, const char *const *keys, uint32_t key_count)
{
	APUS_DEFER_CANCEL;

	return change(reader, keys, key_count, ADD);
}

int apus_reader_unwatch(struct apus_reader *reader, const char *const *keys, uint32_t key_count)
{
	APUS_DEFER_CANCEL;

	return change(reader, keys, key_count, REMOVE);
}

int apus_reader_set_watch_list(struct apus_reader *reader, const char *const *keys,
			       uint32_t key_count)
{
	APUS_DEFER_CANCEL;

	return change(reader, keys, key_count, REPLACE);
}

int64_t apus_reader_set_filter(struct apus_reader *reader, const char *expression,
			       const char *const *parameters, uint32_t parameter_count,
			       struct apus_filter_error *error_out)
{
	APUS_DEFER_CANCEL;
	struct condition condition;
	int64_t result;

	if (!reader || !reader->watch || !apus_dp_alive(reader->fork_count))
		return apus_ctl_reader_set_filter(reader, expression, parameters, parameter_count,
						  NULL, error_out);
	result = make_condition(
		reader->participant,
		&(struct apus_reader_options){.type = reader->type,
					      .filter_expression = expression,
					      .filter_parameters = parameters,
					      .filter_parameter_count = parameter_count,
					      .filter_error = error_out},
		&condition);
	pthread_mutex_lock(&reader->watch->lock);
	if (result == 0)
		result = install(reader, reader->watch->keys, &condition);
	free_condition(result < 0 ? &condition : &reader->watch->condition);
	if (result >= 0)
		reader->watch->condition = condition;
	pthread_mutex_unlock(&reader->watch->lock);
	return result;
}

/* ---- life ------------------------------------------------------------------------------------ */

static const char *only_key(const struct apus_type *type)
{
	const char *name = NULL;
	uint32_t count = 0;

	for (uint32_t i = 0; i < type->member_count; i++)
		if (type->members[i].key && count++ == 0)
			name = type->members[i].name;
	return count == 1 ? name : NULL;
}

static int choose_member(struct apus_ctl_watch_list *list, const struct apus_reader_options *o,
			 const char *member)
{
	const struct apus_value zero = {.kind = APUS_VALUE_SIGNED};
	struct apus_predicate *test = NULL;
	struct apus_filter_error error = {0};
	struct apus_wire_path_error path_error;
	struct apus_wire_path path;
	int rc;

	if (!member || !*member)
		return apus_fail(member ? APUS_EFILTER : APUS_EINVAL,
				 "reader \"%s\": %s; name the member of the watch list", o->topic,
				 member ? "the member is an empty string"
					: "the type has no single key member");
	list->takes_numbers =
		apus_predicate_compare(o->type, member, APUS_EQUAL, &zero, &test, NULL) == 0;
	rc = list->takes_numbers ? 0 : apus_predicate_is_null(o->type, member, &test, &error);
	apus_predicate_free(test);
	if (rc != 0)
		return rc == APUS_EFILTER ? blame_key(o->topic, member, &error) : rc;
	if (apus_wire_path_resolve(o->type, member, strlen(member), &path, &path_error) != 0)
		return apus_fail(APUS_EFILTER, "the watch list of reader \"%s\", at %.80s: %s",
				 o->topic, member, path_error.reason);
	list->type = path.leaf;
	list->member = strdup(member);
	return list->member ? 0 : APUS_ENOMEM;
}

static int create(struct apus_participant *p, struct apus_reader_options o,
		  struct apus_ctl_reader_kind kind, struct apus_ctl_watch_list *list,
		  struct apus_reader **reader_out)
{
	char *text = make_text(list, list->keys, &list->condition);
	struct apus_filter_error error = {0};
	int rc = 0;

	if (!text)
		return APUS_ENOMEM;
	o.filter_expression = text;
	o.filter_parameter_count = list->condition.parameter_count;
	o.filter_error = &error;
	/* A last-value reader keeps the values of all keys itself, and a resuming one follows a stream. */
	list->wants_values = !o.last_value && !o.resume && o.qos &&
			     o.qos->durability != APUS_VOLATILE &&
			     o.qos->reliability == APUS_RELIABLE;
	if (!o.last_value)
		rc = compile_by_key(p, o.type, list, list->keys, &list->by_key);
	kind.watch_list = list->by_key;
	if (rc == 0)
		rc = apus_ctl_reader_create_resuming(p, &o, kind, reader_out);
	if (rc == 0 && apus_dp_durable_awaits_owner(*reader_out) &&
	    apus_ctl_historical_follow(*reader_out) < 0) {
		apus_reader_destroy(*reader_out);
		*reader_out = NULL;
		rc = APUS_ENOMEM;
	}
	if (rc == 0)
		(*reader_out)->watch = list;
	else if (rc == APUS_EFILTER)
		rc = blame_key(o.topic, text, &error);
	free(text);
	return rc;
}

int apus_ctl_reader_create_watching(struct apus_participant *participant,
				    const struct apus_reader_options *options,
				    struct apus_ctl_reader_kind kind,
				    struct apus_reader **reader_out)
{
	APUS_DEFER_CANCEL;
	const struct apus_watch_list *watch = options->watch;
	struct apus_ctl_watch_list *list;
	int rc;

	if (!watch)
		return apus_ctl_reader_create_resuming(participant, options, kind, reader_out);
	rc = apus_ctl_check_reader(participant, options, reader_out);
	if (rc != 0)
		return rc;
	if (options->filter_class && strcmp(options->filter_class, APUS_CTL_FILTER_CLASS) != 0)
		return apus_fail(
			APUS_EINVAL,
			"reader \"%s\": a watch list needs the filter class " APUS_CTL_FILTER_CLASS,
			options->topic);
	list = calloc(1, sizeof(*list));
	if (!list)
		return APUS_ENOMEM;
	apus_mutex_init(&list->lock, PTHREAD_MUTEX_NORMAL);
	rc = choose_member(list, options, watch->member ? watch->member : only_key(options->type));
	if (rc == 0)
		rc = make_condition(participant, options, &list->condition);
	if (rc == 0)
		rc = make_keys(list, watch->keys, watch->key_count, ADD, &list->keys);
	if (rc == 0)
		rc = create(participant, *options, kind, list, reader_out);
	if (rc != 0)
		apus_ctl_watch_free(list);
	return rc;
}

void apus_ctl_watch_free(struct apus_ctl_watch_list *list)
{
	if (!list)
		return;
	free_keys(list->keys);
	free_condition(&list->condition);
	apus_ctl_filter_free(list->by_key);
	free(list->member);
	pthread_mutex_destroy(&list->lock);
	free(list);
}
