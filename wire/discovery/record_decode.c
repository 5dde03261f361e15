/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decoding of participant records, keys and liveliness messages, and the walk all record decoders
 * share. Endpoint records are in wire/discovery/record_endpoint.c.
 */
#include "wire/rtps/quirks.h"
#include "wire/discovery/record_walk.h"

#define DEFAULT_LEASE_NS   (INT64_C(100) * 1000000000) /* RTPS 2.5 table 9.14 */
#define ENTITY_PARTICIPANT 0x000001c1u
#define RTPS_MAJOR         2
#define SHM_BYTES          24 /* of APUS_PID_SHM; later versions may append to it */

/* Calls fn for each parameter and applies the must-understand rule (RTPS 2.5 §9.6.3.1). */
enum apus_wire_verdict apus_wire_record_walk(const uint8_t *payload, size_t payload_bytes,
					     apus_wire_param_fn *fn, void *context)
{
	struct apus_wire_plist list;
	struct apus_wire_param param;
	enum apus_wire_plist_step step;
	enum apus_wire_verdict verdict = apus_wire_plist_open(&list, payload, payload_bytes);
	bool refused = false;

	if (verdict != APUS_WIRE_ACCEPT)
		return verdict;
	while ((step = apus_wire_plist_next(&list, &param)) == APUS_WIRE_PLIST_PARAM) {
		struct apus_wire_value value = apus_wire_value_of(&param);

		verdict = fn(context, apus_wire_param_id(&param), &value);
		if (verdict == APUS_WIRE_MALFORMED || apus_wire_value_bad(&value))
			return APUS_WIRE_MALFORMED;
		if (verdict == APUS_WIRE_SKIP && apus_wire_param_refuses(&param))
			refused = true;
	}
	if (step == APUS_WIRE_PLIST_BAD)
		return APUS_WIRE_MALFORMED;
	return refused ? APUS_WIRE_SKIP : APUS_WIRE_ACCEPT;
}

void apus_wire_record_guid(struct apus_wire_value *value, struct apus_guid *guid_out)
{
	const uint8_t *bytes = apus_wire_value_bytes(value, sizeof(guid_out->bytes));

	if (bytes)
		memcpy(guid_out->bytes, bytes, sizeof(guid_out->bytes));
}

bool apus_wire_prefix_is_unknown(const struct apus_guid *guid)
{
	static const struct apus_guid none;

	return memcmp(guid->bytes, none.bytes, sizeof(struct apus_prefix)) == 0;
}

bool apus_wire_is_participant_guid(const struct apus_guid *guid)
{
	return !apus_wire_prefix_is_unknown(guid) &&
	       apus_guid_eid(guid).value == ENTITY_PARTICIPANT;
}

/* True for a locator one could send to. Both vendors also announce kind 16 (shared memory). */
static bool locator_usable(const struct apus_locator *locator)
{
	static const uint8_t zeros[16];
	size_t skip = locator->kind == APUS_LOCATOR_UDPV4 ? 12 : 0;

	return (locator->kind == APUS_LOCATOR_UDPV4 || locator->kind == APUS_LOCATOR_UDPV6) &&
	       locator->port > 0 && locator->port <= UINT16_MAX &&
	       memcmp(locator->address + skip, zeros, sizeof(zeros) - skip) != 0;
}

enum apus_wire_verdict apus_wire_record_locator(struct apus_wire_value *value,
						struct apus_wire_locators *list)
{
	struct apus_locator locator = apus_wire_value_locator(value);

	if (apus_wire_value_bad(value))
		return APUS_WIRE_MALFORMED;
	if (!locator_usable(&locator) || list->count == APUS_WIRE_LOCATORS_MAX)
		list->skipped_count++;
	else
		list->at[list->count++] = locator;
	return APUS_WIRE_ACCEPT;
}

/* --- Participants -------------------------------------------------------------------------------- */

struct participant_walk {
	struct apus_wire_participant_record *record;
	struct apus_guid guid;
	/* The vendor, which says which of these counts, may come later in the list. */
	uint32_t apus_product, cyclone_product, fastdds_product;
	struct apus_wire_value properties;
	bool has_guid, has_properties;
	bool foreign; /* of a later protocol, or with a domain tag that cannot be ours */
};

static enum apus_wire_verdict read_entity_name(struct apus_wire_value *value,
					       struct apus_wire_participant_record *record)
{
	size_t bytes;
	const char *name = apus_wire_value_string(value, &bytes);

	if (!name)
		return APUS_WIRE_MALFORMED;
	if (bytes > APUS_WIRE_NAME_BYTES)
		bytes = APUS_WIRE_NAME_BYTES;
	memcpy(record->name, name, bytes);
	record->name[bytes] = '\0';
	return APUS_WIRE_ACCEPT;
}

/* Another vendor may mean something else by this parameter, so a value that does not fit is no error. */
static void read_process(struct apus_wire_value value, struct apus_wire_participant_record *record)
{
	const uint32_t id = apus_wire_value_u32(&value);
	size_t bytes;
	const char *name = apus_wire_value_string(&value, &bytes);

	if (!name)
		return;
	record->process_id = id;
	memset(record->program, 0, sizeof(record->program));
	memcpy(record->program, name, strnlen(name, APUS_WIRE_PROGRAM_BYTES));
}

/* Returns 0 unless the text is a number that fits. */
static uint32_t process_id_of(const char *text)
{
	uint64_t id = 0;

	for (; *text >= '0' && *text <= '9' && id <= UINT32_MAX; text++)
		id = 10 * id + (uint64_t)(*text - '0');
	return *text || id > UINT32_MAX ? 0 : (uint32_t)id;
}

static void copy_name(char name_out[APUS_WIRE_PROGRAM_BYTES + 1], const char *text, size_t bytes)
{
	memset(name_out, 0, APUS_WIRE_PROGRAM_BYTES + 1);
	memcpy(name_out, text, bytes < APUS_WIRE_PROGRAM_BYTES ? bytes : APUS_WIRE_PROGRAM_BYTES);
}

/* Interop: the names are those of Cyclone DDS, Fast DDS and Connext. Fast DDS appends ":ID" to the host. */
static void read_process_property(const char *name, const char *text,
				  struct apus_wire_participant_record *record)
{
	const char *slash = strrchr(text, '/'), *file = slash ? slash + 1 : text;

	if (strcmp(name, "__Pid") == 0 || strcmp(name, "fastdds.physical_data.process") == 0 ||
	    strcmp(name, "dds.sys_info.process_id") == 0)
		record->process_id = process_id_of(text);
	else if (strcmp(name, "__ProcessName") == 0 ||
		 strcmp(name, "dds.sys_info.executable_filepath") == 0)
		copy_name(record->program, file, strlen(file));
	else if (strcmp(name, "__Hostname") == 0 ||
		 strcmp(name, "fastdds.physical_data.host") == 0 ||
		 strcmp(name, "dds.sys_info.hostname") == 0)
		copy_name(record->host, text, strcspn(text, ":"));
}

/* The properties only inform people, so a list that is cut short is no error. */
static void read_process_properties(struct apus_wire_value value,
				    struct apus_wire_participant_record *record)
{
	for (uint32_t count = apus_wire_value_u32(&value); count > 0; count--) {
		size_t bytes;
		const char *name = apus_wire_value_string(&value, &bytes);
		const char *text = apus_wire_value_string(&value, &bytes);

		if (!name || !text)
			return;
		read_process_property(name, text, record);
	}
}

/* Another vendor may mean something else by this parameter too. */
static struct apus_wire_dead read_dead(struct apus_wire_value value)
{
	struct apus_wire_dead dead = {0};
	const uint32_t count = apus_wire_value_u32(&value);

	while (dead.count < count && dead.count < APUS_WIRE_DEAD_MAX)
		dead.tags[dead.count++] = apus_wire_value_u32(&value);
	return apus_wire_value_bad(&value) ? (struct apus_wire_dead){0} : dead;
}

static enum apus_wire_verdict read_domain_tag(struct apus_wire_value *value,
					      struct participant_walk *walk)
{
	size_t bytes;
	const char *tag = apus_wire_value_string(value, &bytes);

	if (!tag)
		return APUS_WIRE_MALFORMED;
	memset(walk->record->domain_tag, 0, sizeof(walk->record->domain_tag));
	if (bytes > APUS_WIRE_NAME_BYTES)
		walk->foreign = true;
	else
		memcpy(walk->record->domain_tag, tag, bytes);
	return APUS_WIRE_ACCEPT;
}

static enum apus_wire_verdict read_user_data(const struct apus_wire_value *value,
					     struct apus_wire_participant_record *record)
{
	const struct apus_bytes announced = apus_wire_record_octets(*value);

	memset(record->user_data, 0, apus_wire_participant_record_data(record).bytes);
	record->user_data_bytes = announced.bytes;
	if (announced.bytes)
		memcpy(record->user_data, announced.data,
		       apus_wire_participant_record_data(record).bytes);
	return APUS_WIRE_ACCEPT;
}

/* Whether it is ours is known at the end of the list: of another vendor, any length is right. */
static enum apus_wire_verdict read_shm(struct apus_wire_value *value, struct apus_wire_shm *shm)
{
	struct apus_wire_value rest = *value;
	uint64_t half;

	if (!apus_wire_value_bytes(&rest, SHM_BYTES))
		return APUS_WIRE_ACCEPT;
	shm->version = apus_wire_value_u16(value);
	shm->user = apus_wire_value_u32(value);
	half = apus_wire_value_u32(value);
	shm->host = half << 32 | apus_wire_value_u32(value);
	half = apus_wire_value_u32(value);
	shm->directory = half << 32 | apus_wire_value_u32(value);
	return APUS_WIRE_ACCEPT;
}

static enum apus_wire_verdict participant_locator(struct apus_wire_participant_record *record,
						  uint16_t id, struct apus_wire_value *value)
{
	switch (id) {
	case APUS_PID_DEFAULT_UNICAST_LOCATOR:
		return apus_wire_record_locator(value, &record->default_unicast);
	case APUS_PID_DEFAULT_MULTICAST_LOCATOR:
		return apus_wire_record_locator(value, &record->default_multicast);
	case APUS_PID_METATRAFFIC_UNICAST_LOCATOR:
		return apus_wire_record_locator(value, &record->metatraffic_unicast);
	case APUS_PID_METATRAFFIC_MULTICAST_LOCATOR:
		return apus_wire_record_locator(value, &record->metatraffic_multicast);
	case APUS_PID_MANUAL_LIVELINESS_COUNT:
	case APUS_PID_BUILTIN_ENDPOINT_QOS:
	case APUS_PID_KEY_HASH: return APUS_WIRE_ACCEPT;
	default: return APUS_WIRE_SKIP;
	}
}

/* These three take the cursor by value: another vendor may use the parameter id for anything. */
static uint32_t read_features(struct apus_wire_value value)
{
	return apus_wire_value_u32(&value);
}

static uint32_t read_product(struct apus_wire_value value)
{
	const uint8_t *bytes = apus_wire_value_bytes(&value, 4);

	return bytes ? APUS_WIRE_PRODUCT(bytes[0], bytes[1], bytes[2]) : 0;
}

static uint32_t read_cyclone_product(struct apus_wire_value value)
{
	unsigned int parts[3] = {0};
	const char *text;
	size_t bytes;

	apus_wire_value_bytes(&value, 5 * sizeof(uint32_t));
	text = apus_wire_value_string(&value, &bytes);
	text = text ? strchr(text, '/') : NULL;
	for (int i = 0; text && i < 3 && (i == 0 || *text == '.'); i++)
		for (text++; *text >= '0' && *text <= '9'; text++)
			parts[i] = (parts[i] * 10 + (unsigned int)(*text - '0')) & UINT8_MAX;
	return APUS_WIRE_PRODUCT(parts[0], parts[1], parts[2]);
}

static uint32_t product_of(const struct participant_walk *walk)
{
	switch (walk->record->vendor) {
	case APUS_WIRE_VENDOR: return walk->apus_product;
	case APUS_WIRE_VENDOR_CYCLONE: return walk->cyclone_product;
	case APUS_WIRE_VENDOR_FASTDDS: return walk->fastdds_product;
	default: return 0;
	}
}

static enum apus_wire_verdict participant_param(void *context, uint16_t id,
						struct apus_wire_value *value)
{
	struct participant_walk *walk = context;
	struct apus_wire_participant_record *record = walk->record;

	switch (id) {
	case APUS_PID_PARTICIPANT_GUID:
		apus_wire_record_guid(value, &walk->guid);
		walk->has_guid = true;
		return apus_wire_accept_if(apus_wire_is_participant_guid(&walk->guid));
	case APUS_PID_PROTOCOL_VERSION:
		record->version_major = apus_wire_value_u8(value);
		record->version_minor = apus_wire_value_u8(value);
		walk->foreign |= record->version_major != RTPS_MAJOR;
		return APUS_WIRE_ACCEPT;
	case APUS_PID_VENDOR_ID:
		record->vendor = (uint16_t)(apus_wire_value_u8(value) << 8);
		record->vendor |= apus_wire_value_u8(value);
		return APUS_WIRE_ACCEPT;
	case APUS_PID_DOMAIN_ID:
		record->domain = apus_wire_value_u32(value);
		record->has_domain = true;
		return APUS_WIRE_ACCEPT;
	case APUS_PID_DOMAIN_TAG: return read_domain_tag(value, walk);
	case APUS_PID_USER_DATA: return read_user_data(value, record);
	case APUS_PID_PARTICIPANT_LEASE_DURATION:
		record->lease_ns = apus_wire_value_duration_ns(value);
		return APUS_WIRE_ACCEPT;
	case APUS_PID_BUILTIN_ENDPOINT_SET:
		record->builtin_endpoints = apus_wire_value_u32(value);
		return APUS_WIRE_ACCEPT;
	case APUS_PID_EXPECTS_INLINE_QOS:
		record->expects_inline_qos = apus_wire_value_bool(value);
		return APUS_WIRE_ACCEPT;
	case APUS_PID_ENTITY_NAME: return read_entity_name(value, record);
	case APUS_PID_VERSION: walk->apus_product = read_product(*value); return APUS_WIRE_ACCEPT;
	case APUS_PID_FASTDDS_VERSION:
		walk->fastdds_product = read_product(*value);
		return APUS_WIRE_ACCEPT;
	case APUS_PID_CYCLONE_VERSION:
		walk->cyclone_product = read_cyclone_product(*value);
		/* Interop: Fast DDS 2 announces no version. From 2.12.0 on, it sends its network
		 * configuration under this id. */
		if (!walk->fastdds_product)
			walk->fastdds_product = APUS_WIRE_PRODUCT(2, 12, 0);
		return APUS_WIRE_ACCEPT;
	case APUS_PID_FEATURES: record->features = read_features(*value); return APUS_WIRE_ACCEPT;
	case APUS_PID_PROCESS: read_process(*value, record); return APUS_WIRE_ACCEPT;
	case APUS_PID_PROPERTY_LIST:
		walk->properties = *value;
		walk->has_properties = true;
		return APUS_WIRE_ACCEPT;
	case APUS_PID_DEAD: record->dead = read_dead(*value); return APUS_WIRE_ACCEPT;
	case APUS_PID_SHM: return read_shm(value, &record->shm);
	default: return participant_locator(record, id, value);
	}
}

enum apus_wire_verdict apus_wire_participant_decode(const uint8_t *payload, size_t payload_bytes,
						    struct apus_wire_participant_record *record_out)
{
	struct participant_walk context = {.record = record_out};
	enum apus_wire_verdict verdict;

	memset(record_out, 0, sizeof(*record_out));
	record_out->lease_ns = DEFAULT_LEASE_NS;
	verdict = apus_wire_record_walk(payload, payload_bytes, participant_param, &context);
	if (verdict != APUS_WIRE_ACCEPT)
		return verdict;
	if (!context.has_guid)
		return APUS_WIRE_MALFORMED;
	record_out->prefix = apus_guid_prefix(&context.guid);
	record_out->product = product_of(&context);
	if (record_out->vendor != APUS_WIRE_VENDOR || record_out->shm.version == 0)
		memset(&record_out->shm, 0, sizeof(record_out->shm));
	if (record_out->vendor != APUS_WIRE_VENDOR || record_out->process_id == 0) {
		record_out->process_id = 0;
		memset(record_out->program, 0, sizeof(record_out->program));
	}
	if (record_out->vendor != APUS_WIRE_VENDOR && context.has_properties)
		read_process_properties(context.properties, record_out);
	return context.foreign ? APUS_WIRE_SKIP : APUS_WIRE_ACCEPT;
}

static enum apus_wire_verdict server_param(void *context, uint16_t id,
					   struct apus_wire_value *value)
{
	for (uint32_t count = id == APUS_PID_PROPERTY_LIST ? apus_wire_value_u32(value) : 0;
	     count > 0; count--) {
		size_t bytes;
		const char *name = apus_wire_value_string(value, &bytes);
		const char *text = apus_wire_value_string(value, &bytes);

		if (!name || !text)
			return APUS_WIRE_MALFORMED;
		if (strcmp(name, "PARTICIPANT_TYPE") == 0)
			*(bool *)context =
				strcmp(text, "SERVER") == 0 || strcmp(text, "BACKUP") == 0;
	}
	return APUS_WIRE_ACCEPT;
}

bool apus_wire_participant_is_server(const uint8_t *payload, size_t payload_bytes)
{
	bool is_server = false;

	(void)apus_wire_record_walk(payload, payload_bytes, server_param, &is_server);
	return is_server;
}

/* --- Keys and liveliness ------------------------------------------------------------------------- */

struct key_walk {
	uint16_t id;
	bool found;
	struct apus_guid guid;
};

static enum apus_wire_verdict key_param(void *context, uint16_t id, struct apus_wire_value *value)
{
	struct key_walk *walk = context;

	if (id != walk->id)
		return APUS_WIRE_ACCEPT; /* whatever it is, a key is still a key */
	apus_wire_record_guid(value, &walk->guid);
	walk->found = true;
	return APUS_WIRE_ACCEPT;
}

static enum apus_wire_verdict decode_key(const uint8_t *payload, size_t payload_bytes, uint16_t id,
					 struct apus_guid *guid_out)
{
	struct key_walk context = {.id = id};
	enum apus_wire_verdict verdict =
		apus_wire_record_walk(payload, payload_bytes, key_param, &context);

	if (verdict != APUS_WIRE_ACCEPT)
		return verdict;
	if (!context.found || apus_wire_prefix_is_unknown(&context.guid))
		return APUS_WIRE_MALFORMED;
	*guid_out = context.guid;
	return APUS_WIRE_ACCEPT;
}

enum apus_wire_verdict apus_wire_participant_key_decode(const uint8_t *payload,
							size_t payload_bytes,
							struct apus_guid *guid_out)
{
	return decode_key(payload, payload_bytes, APUS_PID_PARTICIPANT_GUID, guid_out);
}

enum apus_wire_verdict apus_wire_endpoint_key_decode(const uint8_t *payload, size_t payload_bytes,
						     struct apus_guid *guid_out)
{
	return decode_key(payload, payload_bytes, APUS_PID_ENDPOINT_GUID, guid_out);
}

enum apus_wire_verdict apus_wire_liveliness_decode(const uint8_t *payload, size_t payload_bytes,
						   struct apus_wire_liveliness *message_out)
{
	struct apus_wire_value value;
	struct apus_wire_liveliness message;
	const uint8_t *prefix, *kind;
	uint32_t data_bytes;

	if (payload_bytes < 4)
		return APUS_WIRE_MALFORMED;
	if (payload[0] != 0 || payload[1] > 3)
		return APUS_WIRE_SKIP;
	value = apus_wire_value_make(payload + 4, payload_bytes - 4, (payload[1] & 1) != 0);
	prefix = apus_wire_value_bytes(&value, sizeof(message.prefix.bytes));
	kind = apus_wire_value_bytes(&value, 4);
	data_bytes = apus_wire_value_u32(&value);
	apus_wire_value_bytes(&value, data_bytes);
	if (apus_wire_value_bad(&value))
		return APUS_WIRE_MALFORMED;
	memcpy(message.prefix.bytes, prefix, sizeof(message.prefix.bytes));
	message.kind = apus_wire_load_u32(kind, false);
	if (message.kind != APUS_WIRE_LIVELINESS_AUTOMATIC &&
	    message.kind != APUS_WIRE_LIVELINESS_MANUAL)
		return APUS_WIRE_SKIP;
	*message_out = message;
	return APUS_WIRE_ACCEPT;
}
