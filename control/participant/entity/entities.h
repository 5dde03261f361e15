/* SPDX-License-Identifier: Apache-2.0 */
/* The application's writers, readers, groups and filter classes. */
#ifndef APUS_CONTROL_PARTICIPANT_ENTITY_ENTITIES_H
#define APUS_CONTROL_PARTICIPANT_ENTITY_ENTITIES_H

#include "control/participant/core/participant.h"

/** The state of this folder. The participant's lock guards it. */
struct apus_ctl_entities {
	/* The last entity key of each kind. A kind counts by itself, so its keys are dense. */
	uint32_t group_key, reader_key, writer_key;
	struct apus_mono row_last; /* when the last endpoint was created */
	uint32_t row_count;        /* endpoints created in quick succession */
	struct apus_publisher *publishers;
	struct apus_subscriber *subscribers;
	struct apus_event_queue *event_queues;
	struct apus_ctl_filter_class *filter_classes;
	struct apus_ctl_loss {
		/* Of the last writer that has ended with a loss; "": none. */
		char topic[APUS_WIRE_NAME_BYTES + 1];
		bool is_unstored; /* no store has the samples; otherwise a reader lacks them */
	} loss;
	struct apus_profiles *profiles; /* one reference, or NULL; constant, so it needs no lock */
};

/** filter.c: compiles for a class of the application; `user` is the participant. Under lock. Returns 0,
 *  APUS_ENOENT (no such class), what its compile() returns, APUS_ENOMEM. */
int apus_ctl_domain_compile_custom(void *user, const char *class_name,
				   const struct apus_filter_source *source, uint32_t context,
				   struct apus_dp_predicate **predicate_out);
/** Whether a class of that name is built in or registered. Under lock. */
bool apus_ctl_domain_knows_class(const struct apus_participant *p, const char *name);
/** Destroys all classes; nothing is compiled any more. */
void apus_ctl_domain_drop_classes(struct apus_participant *p);

/** endpoint.c: the QoS of an endpoint as it is created: with the presentation of its group, and capacities it
 *  leaves open from the configuration; what the type bounds is bounded by it. Returns 0 or as apus_writer_new(). */
int apus_ctl_complete_writer_qos(const struct apus_participant *p,
				 const struct apus_writer_options *o, struct apus_qos *qos);
int apus_ctl_complete_reader_qos(const struct apus_participant *p,
				 const struct apus_reader_options *o, struct apus_qos *qos);
/** qos.c: announces a reader with other GROUP_DATA. Under the control lock. */
int apus_ctl_reader_set_group_data(struct apus_reader *reader, struct apus_bytes group_data);
/** writer.c: deletes all writers and readers that are left. */
void apus_ctl_domain_delete_entities(struct apus_participant *p);
/** loss.c: follows a writer's wait for its readers and stores. Under lock. */
void apus_ctl_note_loss(struct apus_writer *w, bool has_given_up, bool ends_with_participant);
/** loss.c: returns 0, or APUS_ELOST with its message. */
int apus_ctl_report_loss(const struct apus_ctl_loss *loss);

/** groups.c: checks that an endpoint may join the group its options name, and gives its QoS the group's
 *  presentation. Returns 0 or APUS_EINVAL. */
int apus_ctl_join_publisher(const struct apus_participant *p, const struct apus_writer_options *o,
			    struct apus_qos *qos);
int apus_ctl_join_subscriber(const struct apus_participant *p, const struct apus_reader_options *o,
			     struct apus_qos *qos);

#endif
