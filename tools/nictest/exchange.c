/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Requests and replies; see checks.h. A datagram is a header of little-endian words with its own hash,
 * and bytes that follow from its id. So a receiver can tell a corrupt datagram from a lost one.
 */
#include "tools/nictest/checks.h"

#include <endian.h>
#include <unistd.h>

#define MAGIC 0x31746e41u /* "Ant1" */
/* Requests in flight: few enough for the smallest ring. */
#define WINDOW    24
#define GRACE_NS  (2 * NS_PER_MS)
#define REPEAT_NS (20 * NS_PER_MS)
/* The pause after each attempt doubles. A switch may need seconds to learn a group. */
#define ATTEMPTS       5
#define GROUP_ATTEMPTS 7
/* The longest check of a peer that keeps answering. */
#define STEP_NS   (120 * NS_PER_SEC)
#define FENCE_BIT 0x80000000u

enum word { W_MAGIC, W_ID, W_REPLY_BYTES, W_GROUP, W_STATUS, W_HASH = W_STATUS + 6, WORDS };

static_assert(WORDS * 4 == NT_HEADER_BYTES &&
	      sizeof(struct nt_status) == sizeof(uint32_t[W_HASH - W_STATUS]));

static uint32_t mix(uint32_t state, uint32_t value)
{
	state = (state ^ value) * 0x9e3779b1u;
	return state ^ state >> 15;
}

static uint32_t hash_of(const uint32_t words[WORDS])
{
	uint32_t hash = 0;

	for (int i = 0; i < W_HASH; i++)
		hash = mix(hash, words[i]);
	return hash;
}

static uint8_t byte_at(uint32_t id, uint32_t offset)
{
	return (uint8_t)mix(id << 16, offset);
}

struct apus_nic_address nt_group(const struct nic_test *t, bool of_first, uint32_t group)
{
	struct apus_nic_address addr = {
		{[12] = 239, 255, (uint8_t)((of_first ? 160 : 176) + group / 256), (uint8_t)group},
		(uint16_t)(t->options.port + 1)};

	if (t->is_ipv6) {
		addr.ip[0] = 0xff;
		addr.ip[1] = 0x15;
	}
	return addr;
}

static void transmit(struct nic_test *t, struct apus_nic_queue *q, struct apus_nic_address to,
		     uint32_t id, const struct nt_probe *p)
{
	const uint32_t bytes =
		p->request_bytes > NT_HEADER_BYTES ? p->request_bytes : NT_HEADER_BYTES;
	uint32_t words[WORDS] = {MAGIC, id, p->reply_bytes, p->group};

	memcpy(&words[W_STATUS], &t->own, sizeof(t->own));
	words[W_HASH] = hash_of(words);
	for (size_t i = 0; i < WORDS; i++)
		words[i] = htole32(words[i]);
	memcpy(t->datagram, words, sizeof(words));
	for (uint32_t i = NT_HEADER_BYTES; i < bytes; i++)
		t->datagram[i] = byte_at(id, i);
	apus_nic_send(t->nic, q, &to, t->datagram, bytes, bytes > NT_HEADER_BYTES);
}

/* Returns whether the header is sound. */
static bool parse(struct nic_test *t, const struct apus_nic_datagram *rx, uint32_t words[WORDS])
{
	uint32_t at = NT_HEADER_BYTES;

	if (memcmp(rx->from.ip, t->peer.ip, sizeof(t->peer.ip)) != 0 || rx->length < at)
		return false;
	memcpy(words, rx->bytes, at);
	for (size_t i = 0; i < WORDS; i++)
		words[i] = le32toh(words[i]);
	if (words[W_MAGIC] != MAGIC)
		return false;
	while (at < rx->length && rx->bytes[at] == byte_at(words[W_ID], at))
		at++;
	t->own.corrupt_count += at < rx->length || words[W_HASH] != hash_of(words);
	return words[W_HASH] == hash_of(words) && words[W_REPLY_BYTES] <= sizeof(t->datagram) &&
	       words[W_GROUP] <= NIC_GROUPS_MAX;
}

/* Each attempt has its own id, so that a duplicate cannot make up for a loss. */
static void on_reply(struct nic_test *t, uint32_t number, uint32_t bytes)
{
	struct nt_probe *p = &t->probes[number / GROUP_ATTEMPTS];
	const uint32_t bit = 1u << number % GROUP_ATTEMPTS;

	t->duplicate_count += (p->answered & bit) != 0;
	t->reply_count += (p->answered & bit) == 0;
	p->answered |= bit;
	p->received_bytes = bytes;
}

static void on_datagram(struct apus_nic_queue *q, const struct apus_nic_datagram *rx, void *user)
{
	struct nic_test *t = user;
	uint32_t words[WORDS];

	if (!parse(t, rx, words))
		return;
	if (words[W_STATUS] >= t->theirs.step)
		memcpy(&t->theirs, &words[W_STATUS], sizeof(t->theirs));
	t->clock_counts[rx->clock] += q != t->server;
	if (q == t->server) {
		if (rx->from.port !=
		    t->peer.port) /* two servers would answer each other for ever */
			transmit(t, q,
				 words[W_GROUP] ? nt_group(t, !t->is_first, words[W_GROUP])
						: rx->from,
				 words[W_ID],
				 &(struct nt_probe){.request_bytes = words[W_REPLY_BYTES]});
	} else if (words[W_ID] == (t->fence | FENCE_BIT)) {
		t->answered_fence = t->fence;
	} else if (words[W_ID] - t->first_id < t->probe_count * GROUP_ATTEMPTS) {
		on_reply(t, words[W_ID] - t->first_id, rx->length);
	}
}

static int receive(struct nic_test *t, struct apus_nic_queue *q)
{
	return q ? apus_nic_receive(q, on_datagram, t) : 0;
}

static void look_around(struct nic_test *t)
{
	if (session_now_ns() < t->look_due_ns)
		return;
	t->look_due_ns = session_now_ns() + REPEAT_NS;
	if (t->options.is_stopped && t->options.is_stopped(t->options.user))
		t->is_stopped = t->is_lost = true;
	if (t->watches_carrier) {
		t->has_carrier = apus_nic_has_carrier(t->nic);
		t->has_lost_carrier |= !t->has_carrier;
	}
}

void nt_serve(struct nic_test *t, int64_t ns)
{
	const int64_t end_ns = session_now_ns() + ns;

	do {
		int n = receive(t, t->server);

		for (uint32_t i = 0; i < t->client_count; i++)
			n += receive(t, t->clients[i]);
		look_around(t);
		if (n == 0 && !t->spins)
			usleep(500);
	} while (session_now_ns() < end_ns && !t->is_lost);
}

static void request(struct nic_test *t, uint32_t idx, int attempt)
{
	transmit(t, t->clients[t->probes[idx].client_idx], t->peer,
		 t->first_id + idx * GROUP_ATTEMPTS + (uint32_t)attempt, &t->probes[idx]);
	t->sent_count++;
}

static void begin_exchange(struct nic_test *t, uint32_t count)
{
	t->first_id += t->probe_count * GROUP_ATTEMPTS;
	t->probe_count = count;
	t->sent_count = t->reply_count = t->duplicate_count = 0;
}

/* Each client is another flow, so a dead queue of a NIC cannot keep the hosts apart. */
bool nt_meet(struct nic_test *t)
{
	const int64_t end_ns = session_now_ns() + t->options.timeout_ns;

	begin_exchange(t, t->client_count);
	for (uint32_t i = 0; !t->is_lost; i = (i + 1) % t->client_count) {
		struct apus_nic_queue *client = t->clients[i];

		if (t->probes[i].received_bytes) {
			t->clients[i] = t->clients[0];
			t->clients[0] = client;
			return true;
		}
		t->probes[i].client_idx = i;
		request(t, i, 0);
		nt_serve(t, REPEAT_NS / 2);
		t->is_lost |= session_now_ns() >= end_ns && t->reply_count == 0;
	}
	return false;
}

void nt_send_status(struct nic_test *t)
{
	transmit(t, t->clients[0], t->peer, t->fence | FENCE_BIT, &(struct nt_probe){0});
}

/* The pauses grow, so that the requests do not overflow the queue of a peer that stalls. */
bool nt_fence(struct nic_test *t)
{
	const int64_t begun_ns = session_now_ns();
	int64_t due_ns = 0;

	for (t->fence++; t->answered_fence != t->fence && !t->is_lost;) {
		const int64_t waited_ns = session_now_ns() - begun_ns;

		if (waited_ns >= due_ns) {
			nt_send_status(t);
			due_ns = waited_ns + REPEAT_NS + waited_ns / 8;
		}
		nt_serve(t, 0);
		t->is_lost |= waited_ns >= t->patience_ns;
	}
	return !t->is_lost;
}

bool nt_step(struct nic_test *t)
{
	const int64_t end_ns = session_now_ns() + STEP_NS + t->options.timeout_ns;

	if (t->is_lost)
		return false;
	nt_count_checksums(t);
	t->own.step++;
	nt_send_status(t);
	while (t->theirs.step < t->own.step && nt_fence(t)) {
		nt_serve(t, REPEAT_NS);
		t->is_lost |= session_now_ns() >= end_ns;
	}
	return !t->is_lost;
}

/* Returns how many of these probes still have no reply after at most `ns`. */
static uint32_t await_replies(struct nic_test *t, uint32_t from, uint32_t to, int64_t ns)
{
	const int64_t end_ns = session_now_ns() + ns;

	for (;; nt_serve(t, 0)) {
		uint32_t missing = 0;

		for (uint32_t i = from; i < to; i++)
			missing += t->probes[i].received_bytes == 0;
		if (missing == 0 || t->is_lost || session_now_ns() >= end_ns)
			return missing;
	}
}

uint32_t nt_exchange(struct nic_test *t, uint32_t count)
{
	const int attempts = t->probes[0].group ? GROUP_ATTEMPTS : ATTEMPTS;
	uint32_t missing = count;

	begin_exchange(t, count);
	for (int attempt = 0; attempt < attempts && missing > 0; attempt++) {
		for (uint32_t from = 0, to = 0; to < count && !t->is_lost; from = to) {
			for (const uint32_t most = t->sent_count + WINDOW;
			     to < count && t->sent_count < most; to++)
				if (t->probes[to].received_bytes == 0)
					request(t, to, attempt);
			if (await_replies(t, from, to, GRACE_NS) > 0)
				nt_fence(t);
		}
		missing = await_replies(t, 0, count, REPEAT_NS << attempt);
	}
	return missing;
}
