/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a sample's inline QoS says of it beside key and state: the coherent set it belongs to, its place among
 * its publisher's changes, the sample it answers. Both halves of the data plane keep it with the sample.
 */
#ifndef APUS_DATAPLANE_MARKS_H
#define APUS_DATAPLANE_MARKS_H

#include <apus/identity.h>
#include <apus/participant.h>

#include "wire/rtps/message.h"

/** All zero: nothing was said. Numbers from the wire are untrusted, and only ever compared. */
struct apus_dp_marks {
	apus_seq coherent_seq; /* the set's first number; APUS_WIRE_SEQ_UNKNOWN: a set ends */
	union {
		apus_seq group_coherent_seq; /* the set's first number in its publisher's count */
		int64_t deadline_ns;         /* outside a set; see apus_dp_marks_deadline() */
	};
	apus_seq group_seq;              /* this change's number in that count */
	struct apus_guid related_writer; /* valid if related_seq */
	apus_seq related_seq;            /* or an original identity: wire/rtps/original.h */
};

/** True for a related identity that names a sample, or an endpoint without a sequence number,
 *  and for an original identity. */
static inline bool apus_dp_is_related(const struct apus_guid *guid, apus_seq seq)
{
	static const struct apus_guid unknown;

	return seq > 0 || apus_wire_is_original(seq) ||
	       (seq == APUS_WIRE_SEQ_UNKNOWN && !apus_guid_equal(guid, &unknown));
}

/** The deadline of a request, by the monotonic clock of this host (base/host_clock.h); 0: none. It is untrusted. */
static inline int64_t apus_dp_marks_deadline(const struct apus_dp_marks *marks)
{
	return marks && !marks->coherent_seq ? marks->deadline_ns : 0;
}

/** The marks of a change that repeats change `seq` of `writer`. The tag is 0 unless a store sends it. */
static inline struct apus_dp_marks apus_dp_marks_original(const struct apus_guid *writer,
							  apus_seq seq, uint32_t tag)
{
	return (struct apus_dp_marks){.related_writer = *writer,
				      .related_seq = apus_wire_original_pack(seq, tag)};
}

/** The identity that the application sees. */
static inline struct apus_sample_identity
apus_dp_identity_of(const struct apus_guid *sender, apus_seq seq, const struct apus_dp_marks *marks)
{
	if (!marks || !apus_wire_is_original(marks->related_seq))
		return (struct apus_sample_identity){*sender, seq};
	return (struct apus_sample_identity){marks->related_writer,
					     apus_wire_original_seq(marks->related_seq)};
}

/** Completes a sample's info. An original identity replaces the sender's. */
static inline void apus_dp_marks_show(const struct apus_dp_marks *marks,
				      struct apus_sample_info *info)
{
	info->related_writer = marks->related_writer;
	info->related_seq = marks->related_seq;
	if (APUS_LIKELY(marks->related_seq >= 0) || !apus_wire_is_original(marks->related_seq))
		return;
	info->writer = marks->related_writer;
	info->seq = apus_wire_original_seq(marks->related_seq);
	info->related_writer = (struct apus_guid){{0}};
	info->related_seq = 0;
}

/** As received, into marks that are all zero: most samples say nothing, and then nothing is written. */
static inline void apus_dp_marks_read(const struct apus_wire_inline_qos *qos,
				      struct apus_dp_marks *marks)
{
	if (!qos->list)
		return;
	marks->coherent_seq = qos->coherent_seq;
	marks->group_coherent_seq = qos->coherent_seq ? qos->group_coherent_seq : 0;
	marks->group_seq = qos->group_seq;
	if (qos->has_related && apus_dp_is_related(&qos->related_guid, qos->related_seq)) {
		marks->related_writer = qos->related_guid;
		marks->related_seq = qos->related_seq;
	}
}

/** True if there is something to say. */
static inline bool apus_dp_marks_any(const struct apus_dp_marks *marks)
{
	return marks->coherent_seq || marks->group_seq || marks->related_seq;
}

/** The inline QoS that sends the marks. `marks` must live as long as the result. */
static inline struct apus_wire_inline_out apus_dp_marks_qos(const struct apus_dp_marks *marks)
{
	return (struct apus_wire_inline_out){
		.coherent_seq = marks->coherent_seq,
		.group_coherent_seq = marks->coherent_seq ? marks->group_coherent_seq : 0,
		.group_seq = marks->group_seq,
		.related_guid = marks->related_seq ? &marks->related_writer : NULL,
		.related_seq = marks->related_seq};
}

/** A DATA without payload and without a change of state that ends a coherent set. */
static inline bool apus_dp_marks_end(const struct apus_dp_marks *marks)
{
	return marks->coherent_seq == APUS_WIRE_SEQ_UNKNOWN;
}

#endif
