/* SPDX-License-Identifier: Apache-2.0 */
/* The steps that create, change and delete endpoints. Only this folder includes it. */
#ifndef APUS_CONTROL_PARTICIPANT_ENTITY_ENDPOINT_H
#define APUS_CONTROL_PARTICIPANT_ENTITY_ENDPOINT_H

#include "control/participant/entity/entities.h"

/* endpoint.c */

/** Which instance of a filter class evaluates for the endpoints of a worker. */
uint32_t apus_ctl_filter_context(const struct apus_participant *p,
				 const struct apus_dp_worker *worker);
/** The representation that an endpoint writes. */
int apus_ctl_representation_of(const struct apus_qos *qos);
/** Room for a payload and its header: as the QoS says, else the type's bound, else as configured. A
 *  reader can trust the bound only if no writer can have a longer version of the type. */
uint32_t apus_ctl_payload_bytes(const struct apus_participant *p, const struct apus_type *type,
				const struct apus_qos *qos, bool is_writer);
/** Refuses a type whose samples all have one size, if that is too large. */
int apus_ctl_check_room(const struct apus_participant *p, const char *topic,
			const struct apus_type *type, const struct apus_qos *qos, bool is_writer);
/** Records the cause if a step of creating an endpoint has not done so. */
int apus_ctl_explain(const struct apus_participant *p, const char *topic,
		     const struct apus_qos *qos, bool is_writer, int rc);
/** Makes the endpoint's discovery record, in p->scratch. */
int apus_ctl_make_record(struct apus_participant *p,
			 const struct apus_wire_endpoint_source *source);
/** Counts `last`, the latest key of its kind, up. */
struct apus_guid apus_ctl_next_guid(struct apus_participant *p, uint32_t *last, uint32_t kind);
/** Announces and admits an endpoint. Needs the lock, and takes the control worker's. */
int apus_ctl_announce(struct apus_participant *p, struct apus_wire_endpoint_record *record,
		      const struct apus_ctl_local *local, struct apus_ctl_endpoint **endpoint_out);
/** Undoes apus_ctl_announce(). */
void apus_ctl_withdraw(struct apus_participant *p, struct apus_ctl_endpoint *endpoint);
/** Publishes a new endpoint, at once or with the next ones. Needs the lock. */
void apus_ctl_note_created(struct apus_participant *p, const struct apus_ctl_endpoint *e);
/** True if the matches of a worker may wait for their first sample without shared memory. */
bool apus_ctl_allows_idle(const struct apus_participant *p, const struct apus_dp_worker *worker);

/* dispose.c */

/** Disposes the instances of a writer that is being deleted, if it has autodispose. The time of each
 *  successful dispose is added to `*linger_until`. The caller holds no lock. Returns false if it gives up. */
bool apus_ctl_dispose_instances(struct apus_writer *w, struct apus_mono *linger_until);

/* reader_filter.c */

/** The filter of a reader, by its class; the name of another class needs the lock. NULL: no filter. */
int apus_ctl_compile_for(struct apus_participant *p, const struct apus_reader *r, const char *topic,
			 const char *type_name, const char *expression,
			 const char *const *parameters, uint32_t count,
			 struct apus_dp_predicate **predicate_out, struct apus_filter_error *error);
/** Gives that filter (may be NULL) a filter of keys, if the reader gets the disposes of unknown instances. */
int apus_ctl_add_key_filter(const struct apus_participant *p, const struct apus_reader *r,
			    const char *expression, const char *const *parameters, uint32_t count,
			    struct apus_dp_predicate *predicate);
/** The name of a filter that the application has not named. */
void apus_ctl_generate_filter_name(const struct apus_reader *r, const char *topic,
				   char name_out[APUS_WIRE_NAME_BYTES + 1]);
/** False for a reader that needs the samples which its filter rejects. */
bool apus_ctl_announces_filter(const struct apus_reader *r);

#endif
