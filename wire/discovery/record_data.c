/* SPDX-License-Identifier: Apache-2.0 */
/* USER_DATA, TOPIC_DATA and GROUP_DATA in records. Their contents never reject a record. */
#include "wire/discovery/record_walk.h"

struct apus_bytes apus_wire_record_octets(struct apus_wire_value value)
{
	const uint32_t bytes = apus_wire_value_u32(&value);
	const uint8_t *data = apus_wire_value_bytes(&value, bytes);

	return (struct apus_bytes){.data = data, .bytes = data ? bytes : 0};
}

/* Sets the fields one by one: records are compared by their bytes, padding included. */
static void store(struct apus_wire_endpoint_record *record, struct apus_bytes value,
		  struct apus_wire_octets *out)
{
	if (value.bytes == 0)
		return;
	out->truncated = value.bytes > APUS_ENDPOINT_DATA_BYTES_MAX;
	out->kept.offset = record->text_bytes;
	out->kept.bytes = (uint16_t)(out->truncated ? APUS_ENDPOINT_DATA_BYTES_MAX : value.bytes);
	memcpy(record->text + record->text_bytes, value.data, out->kept.bytes);
	record->text_bytes += out->kept.bytes;
	record->text[record->text_bytes++] = '\0';
}

void apus_wire_record_store_data(struct apus_wire_endpoint_record *record,
				 const struct apus_endpoint_data *data)
{
	store(record, data->user_data, &record->user_data);
	store(record, data->topic_data, &record->topic_data);
	store(record, data->group_data, &record->group_data);
}

static struct apus_bytes view(const struct apus_wire_endpoint_record *record,
			      const struct apus_wire_octets *octets)
{
	return (struct apus_bytes){apus_wire_record_text(record, octets->kept), octets->kept.bytes,
				   octets->truncated};
}

struct apus_endpoint_data
apus_wire_endpoint_record_data(const struct apus_wire_endpoint_record *record)
{
	return (struct apus_endpoint_data){view(record, &record->user_data),
					   view(record, &record->topic_data),
					   view(record, &record->group_data)};
}

struct apus_bytes
apus_wire_participant_record_data(const struct apus_wire_participant_record *record)
{
	const bool truncated = record->user_data_bytes > APUS_WIRE_PARTICIPANT_DATA_BYTES;

	return (struct apus_bytes){
		record->user_data,
		truncated ? APUS_WIRE_PARTICIPANT_DATA_BYTES : record->user_data_bytes, truncated};
}
