/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Serialised samples of any type, for recorders, bridges and stores.
 *
 * A raw reader passes on every change of every matched writer, in that writer's order and with its
 * bytes untouched. It has no history, so it has no limit on instances, and it does not merge
 * disposes and unregisters or arbitrate ownership. apus_write_raw() sends such a change again.
 * Neither needs the topic's type: apus_type_opaque() stands in for it.
 */
#ifndef APUS_RAW_H
#define APUS_RAW_H

#include <apus/participant.h>
#include <apus/user_data.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Bytes of a key hash (RTPS 2.5 §9.6.4.8). */
#define APUS_KEY_HASH_BYTES 16

/** One change of one writer. apus_write_raw() ignores the first three fields. */
struct apus_raw_sample {
	struct apus_guid writer;
	int64_t seq;
	int64_t reception_time_ns; /**< wall clock, as from apus_reception_wall_time() */
	int64_t source_time_ns;    /**< wall clock of the writer; INT64_MIN: none, or now */
	const void *payload;       /**< CDR with its encapsulation header; NULL: none */
	uint32_t payload_bytes;
	uint8_t kind;            /**< enum apus_change */
	bool key_only;           /**< the payload holds only the key */
	const uint8_t *key_hash; /**< APUS_KEY_HASH_BYTES, or NULL if the writer sent none */
};

/**
 * A descriptor for an endpoint whose type is not known. Set `type_name` in the endpoint's options,
 * and use the endpoint only through the calls of this header. The endpoint announces no type
 * information, so it matches by type name. `keyed` must agree with the topic's other endpoints.
 * Static storage; any thread.
 */
APUS_API const struct apus_type *apus_type_opaque(bool keyed);

/* ---- reading ---- */

struct apus_raw_reader;

/**
 * The callbacks of a raw reader. They run one at a time under the worker lock, on the thread that
 * receives. They must not call into the library, except for apus_raw_key() and the calls
 * that describe a sample. Receiving waits for them,
 * and a reliable writer gets its acknowledgement after on_sample has returned.
 */
struct apus_raw_handler {
	/** Gets one change, which is valid during the call. */
	void (*on_sample)(void *user, const struct apus_raw_sample *sample);
	/** May be NULL. Is asked first; false refuses the change. A reliable writer offers it again
	 *  after apus_raw_reader_resume(). From a best-effort writer it is lost. */
	bool (*has_room)(void *user, uint32_t payload_bytes);
	void *user;
};

/** What a raw reader did not pass on. */
struct apus_raw_losses {
	uint64_t lost;      /**< all of it: lost in transport, refused for good, or too large */
	uint64_t too_large; /**< of these, the samples above the QoS's max_sample_bytes */
};

/**
 * Creates a raw reader; destroy it before its participant. It has no history, so it takes
 * no filter_class, last_value, watch, resume or coherent subscriber. The raw readers of a subscriber with ordered
 * access at group scope pass a publisher's changes on in the order in which they were written. The handler is copied, and may be called before
 * this call returns. A filter needs the real type, and passes the samples that it cannot read.
 * Of the QoS, only the policies that decide matching, max_sample_bytes and max_matches have an effect. Any thread. Returns as apus_reader_new().
 */
APUS_API int apus_raw_reader_new(struct apus_participant *participant,
				 const struct apus_reader_options *options,
				 const struct apus_raw_handler *handler,
				 struct apus_raw_reader **reader_out);
/** Deletes the reader; no callback runs afterwards. NULL is allowed. Any thread. */
APUS_API void apus_raw_reader_destroy(struct apus_raw_reader *reader);
/** Asks for the changes that has_room refused. Any thread; may run the callbacks. */
APUS_API void apus_raw_reader_resume(struct apus_raw_reader *reader);
/** Fills in the totals since creation. Returns 0 or APUS_ECLOSED. Any thread. */
APUS_API int apus_raw_reader_losses(struct apus_raw_reader *reader,
				    struct apus_raw_losses *losses_out);

/**
 * Returns a sample in the layout of XTypes. That is the sample itself, unless Fast DDS has sent it and
 * lays `type` out differently. A converted copy lacks the members that the type lacks. If the sample
 * does not fit the type, or the type is NULL, the call returns the sample itself, and the reader warns once.
 * Call it only inside on_sample, with that callback's sample; the result lasts as long. May allocate.
 */
APUS_API const struct apus_raw_sample *
apus_raw_sample_standard(const struct apus_raw_sample *sample, const struct apus_type *type);

/** True if Fast DDS may lay a type out otherwise than XTypes, in APUS_XCDR1 or APUS_XCDR2. False for NULL. Any thread. */
APUS_API bool apus_type_differs_in_fast_dds(const struct apus_type *type, int representation);

/* ---- writing ---- */

/**
 * Writes a change as it is. The payload is not checked against the type or against the offered
 * representation. A writer with a real type takes the instance from the payload. An opaque writer
 * takes it from `key_hash`, and treats all changes without one as one instance. Its disposes and
 * unregisters may have a key hash and no payload; readers get those over the network only, which stores use.
 * Blocks and returns as apus_write(); APUS_EINVAL if the change names nothing. Any thread.
 */
APUS_API int apus_write_raw(struct apus_writer *writer, const struct apus_raw_sample *sample);

/** The identity of an instance, in the forms in which writers send it. */
struct apus_raw_key_forms {
	uint8_t hash[APUS_KEY_HASH_BYTES];            /**< as RTPS specifies it */
	uint8_t fast_dds_hash[APUS_KEY_HASH_BYTES];   /**< as Fast DDS 2 computes it */
	uint8_t fast_dds_3_hash[APUS_KEY_HASH_BYTES]; /**< as Fast DDS 3 does */
	uint32_t payload_bytes;
	uint8_t payload[2560]; /**< a key-only payload, in the representation of the sample */
};

/**
 * Finds the instance of a change that has a payload, for a keyed type.
 * Returns 0, APUS_EINVAL (no payload or no key), APUS_EENCODING (not of this type) or APUS_ELIMIT
 * (the key exceeds 1,024 bytes). Any thread; does not block or allocate.
 */
APUS_API int apus_raw_key(const struct apus_type *type, const struct apus_raw_sample *sample,
			  struct apus_raw_key_forms *key_out);

/* ---- types that can be stored ---- */

/** The built-in type that has the `minimal_hash` of an endpoint, or NULL. NULL is allowed. Any thread. */
APUS_API const struct apus_type *apus_type_builtin_of_hash(const uint8_t *minimal_hash);

/**
 * Like apus_type_lookup(), but the descriptor is the caller's and holds the type's TypeObjects in
 * `type_information` and `type_mapping`. From these two apus_type_build() makes it again later.
 */
APUS_API int apus_type_fetch(struct apus_participant *participant, const struct apus_guid *endpoint,
			     int64_t timeout_ns, const struct apus_type **type_out);
/**
 * Builds a descriptor from a TypeInformation and a TypeMapping (XTypes 1.3 §7.6.3.2), which are
 * copied and may be untrusted. Returns 0, APUS_EENCODING, APUS_ENOTSUP (a type that a descriptor
 * cannot express), APUS_ELIMIT or APUS_ENOMEM. Any thread.
 */
APUS_API int apus_type_build(const void *information, size_t information_bytes, const void *mapping,
			     size_t mapping_bytes, const struct apus_type **type_out);
/** Frees a descriptor of these two calls, after every participant that used it. NULL is allowed. */
APUS_API void apus_type_free(const struct apus_type *type);
/** Writes the scoped name that the type has in the text of apus_type_to_idl(). Returns as that call. Any thread. */
APUS_API int apus_type_idl_name(const struct apus_type *type, char *text_out, size_t text_bytes);

/* ---- internal: for the recorder and the store ---- */

/** From now on, raw readers with is_recorder or defers_acks match a writer of Fast DDS only after
 *  apus_raw_settle_type(). Call it before they are created. Any thread. NULL is ignored. */
APUS_API void apus_raw_await_types(struct apus_participant *participant);
/** Names the type with which the caller converts a remote writer's samples; NULL: none. Those readers then match
 *  the writer, unless a conversion could misread it. Keeps no pointer, and ignores an unknown writer. Any thread. */
APUS_API void apus_raw_settle_type(struct apus_participant *participant,
				   const struct apus_guid *writer, const struct apus_type *type);

/** The counters whose names start with "record.". */
enum apus_recorder_counter {
	APUS_RECORDER_SAMPLES,
	APUS_RECORDER_BYTES,
	APUS_RECORDER_MISSED,
	APUS_RECORDER_WAITING_BYTES,
	APUS_RECORDER_PARTS,
	APUS_RECORDER_DELETED_PARTS,
	APUS_RECORDER_DISK_BYTES,
	APUS_RECORDER_INCIDENTS,
};

/** Sets a counter. The participant reports these counters from the first call on. Returns 0 or APUS_EINVAL.
 *  One thread at a time; does not block. */
APUS_API int apus_recorder_set_counter(struct apus_participant *participant,
				       enum apus_recorder_counter counter, uint64_t value);

#ifdef __cplusplus
}
#endif

#endif
