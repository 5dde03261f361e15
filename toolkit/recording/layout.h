/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How DDS data lies in an MCAP file; docs/guides/recording.md has the table.
 *
 * Each writer has a channel whose messages are its payloads, untouched, so that any MCAP tool can
 * decode them. Disposes and unregisters are no samples of the topic's type. They go to a second
 * channel, as messages of the type InstanceEvent. The end of a writer is a copy of its channel with the key
 * LAYOUT_ENDED and without messages, so that a bag of ROS gets no topic of a foreign type.
 *
 * Tools that rewrite a file drop channels without messages, and renumber the others. So each channel describes
 * its writer in full, and the next channel with messages repeats an end in LAYOUT_DEPARTED.
 *
 * A part begins with the last values of earlier parts, on channels with the key LAYOUT_CARRIED.
 */
#ifndef APUS_TOOLKIT_RECORDING_LAYOUT_H
#define APUS_TOOLKIT_RECORDING_LAYOUT_H

/* Keys of a channel's metadata. */
#define LAYOUT_TOPIC            "dds.topic"
#define LAYOUT_TYPE             "dds.type"
#define LAYOUT_KEYED            "dds.keyed"
#define LAYOUT_WRITER           "dds.writer"
#define LAYOUT_STREAM           "dds.stream"
#define LAYOUT_ENDED            "dds.ended"
#define LAYOUT_DEPARTED         "dds.departed"
#define LAYOUT_CARRIED          "dds.carried"
#define LAYOUT_QOS              "dds.qos"
#define LAYOUT_PARTITION        "dds.partition.%u"
#define LAYOUT_SEQUENCE_HIGH    "dds.sequence_high"
#define LAYOUT_TYPE_INFORMATION "dds.type_information"
#define LAYOUT_TYPE_MAPPING     "dds.type_mapping"
#define LAYOUT_EVENTS_OF        "dds.events_of"
#define LAYOUT_POLICY_DATA(idx) \
	((const char *const[]){"dds.user_data", "dds.topic_data", "dds.group_data"}[idx])

#define LAYOUT_EVENTS_SUFFIX "/_instance_events"
#define LAYOUT_EVENT_TYPE    "apus::InstanceEvent"
#define LAYOUT_EVENT_IDL                                       \
	"module apus {\n"                                      \
	"  @final struct InstanceEvent {\n"                    \
	"    octet kind; // 1 dispose, 2 unregister, 3 both\n" \
	"    boolean key_only;\n"                              \
	"    boolean has_key_hash;\n"                          \
	"    octet reserved;\n"                                \
	"    octet key_hash[16];\n"                            \
	"    sequence<octet> payload;\n"                       \
	"  };\n"                                               \
	"};\n"

/** Offsets in an InstanceEvent, which is little-endian XCDR1 with its encapsulation header. */
enum {
	EVENT_KIND = 4,
	EVENT_KEY_ONLY = 5,
	EVENT_HAS_KEY_HASH = 6,
	EVENT_KEY_HASH = 8,
	EVENT_PAYLOAD_LENGTH = 24,
	EVENT_PAYLOAD = 28,
};

/** A kind beside enum apus_change. Up to release 0.7, files have it as an InstanceEvent, for exclusive writers. */
#define KIND_WRITER_ENDED 4

#endif
