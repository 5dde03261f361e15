/* SPDX-License-Identifier: Apache-2.0 */
/* The parsers of DDS Security. The first byte chooses one. Some inputs are sealed with the keys of
 * an authenticated peer, or laid over a valid message, to reach what lies behind the first checks. */
#include "tests/control/security/rig.h"
#include "tools/keys/authority.h"

#define INPUT_BYTES_MAX 8192

static struct datagram sample, request, documents[2];

static void keep(struct datagram *d, struct span bytes)
{
	memcpy(d->bytes, bytes.at, d->length = bytes.bytes);
}

static void set_up(void)
{
	rig_open(NULL);
	rig_govern(0, PROTECTED, PROTECTED | ENCRYPTED);
	rig_start();
	(void)rig_receive(0, 0, &nodes[1].announcement);
	request = rig_sample(0, EID_STATELESS_WRITER, encoded(&rig_peer(0)->mailbox.out));
	rig_match(WRITER, READER);
	rig_peer(1)->challenge[0] ^= 1; /* the Request counts as new */
	sample = rig_sample(0, WRITER, (struct span){(const uint8_t *)SECRET, sizeof(SECRET)});
	sample = rig_seal(0, 1, &sample);
	for (int i = 0; i < 2; i++) {
		char *text =
			load_text(i ? "enclaves/a/permissions.xml" : "enclaves/governance.xml");

		keep(&documents[i], span_of(text));
		free(text);
	}
	rig_close(NULL);
}

/* Each three bytes of the input are a position and its new value. */
static struct datagram changed(struct datagram d, struct span input)
{
	for (size_t i = 0; i + 3 <= input.bytes; i += 3)
		d.bytes[apus_wire_load_u16(input.at + i, true) % d.length] = input.at[i + 2];
	return d;
}

static void parse_document(struct span text)
{
	struct element *tree = document_parse(text, last_warning);
	const struct element *grant;
	struct governance g;

	if (!tree)
		return;
	if (governance_read(tree, 0, &g, last_warning))
		(void)governance_topic(&g, "Topic", &(struct topic_rule){0}, last_warning);
	grant = grant_find(tree, "CN=/a", time(NULL), &(time_t){0}, last_warning);
	if (grant)
		(void)grant_allows(grant, 0, &(struct apus_sec_endpoint){.topic = "Topic"},
				   last_warning);
	xml_free(tree);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct message message;
	struct datagram d;
	struct span input;
	struct key *key;

	if (!nodes[0].s)
		set_up();
	if (size < 2 || size > INPUT_BYTES_MAX)
		return 0;
	input = (struct span){data + 1, size - 1};
	d = sample;
	key = data[0] & 1
		      ? rig_peer(0)->channel.seal_key
		      : ((struct local *)table_find(&nodes[0].s->locals, number_row(WRITER)))->key;
	switch (data[0] / 2 % 5) {
	case 0:
		(void)message_parse(input, &message);
		parse_document(input);
		return 0;
	case 1:
		d = changed(documents[data[0] & 1], input);
		parse_document((struct span){d.bytes, d.length});
		return 0;
	case 2: d = changed(data[0] & 1 ? request : sample, input); break;
	case 3:
		d.length = (size_t)(seal_for_channel(key, input, d.bytes + APUS_WIRE_HEADER_BYTES) -
				    d.bytes);
		break;
	default:
		memcpy(d.bytes + APUS_WIRE_HEADER_BYTES, input.at, input.bytes);
		d.length = APUS_WIRE_HEADER_BYTES + input.bytes;
	}
	stateless_refill(nodes[1].s, true);
	(void)rig_receive(1, 0, &d);
	return 0;
}
