/* SPDX-License-Identifier: Apache-2.0 */
/* Outgoing datagrams; see out.h. */
#include "dataplane/core/out.h"

/* INFO_DST (16), INFO_TS (12): what may precede a submessage. */
#define CONTEXT_BYTES 28
/* DATA without payload: header, ids, sequence number, inline QoS with key hash, status and sentinel. */
#define DATA_BYTES 96
/* What marks add to inline QoS: three numbers and a related sample under two ids. */
#define MARKS_BYTES (3 * 12 + 2 * 28)

void apus_dp_out_init(struct apus_dp_out *out, struct apus_dp_queue *queue,
		      const struct apus_prefix *own, uint32_t packet_bytes)
{
	out->queue = queue;
	out->own = *own;
	out->pack_bytes = packet_bytes >= APUS_DP_OUT_PACK_LARGE_BYTES
				  ? APUS_DP_OUT_PACK_LARGE_BYTES
				  : APUS_DP_OUT_PACK_BYTES;
	out->copy_bytes = packet_bytes >= APUS_DP_OUT_PACK_LARGE_BYTES
				  ? APUS_DP_OUT_COPY_LARGE_BYTES
				  : APUS_DP_OUT_COPY_BYTES;
	out->packet_bytes = packet_bytes;
	out->arena_bytes = APUS_DP_OUT_ARENA_BYTES;
	out->mtu = (struct apus_dp_path_mtu){.piece_bytes = UINT32_MAX, .piece_count = 1};
	out->count = 0;
	out->used = 0;
	out->open = false;
	out->interface_idx = -1;
}

static void close_datagram(struct apus_dp_out *out)
{
	struct apus_dp_tx *tx = &out->tx[out->count];
	const struct apus_wire_builder *b = &out->builder;

	if (!out->open)
		return;
	out->open = false;
	if (out->may_send && out->has_dest && !apus_dp_addr_is_multicast(&tx->to) &&
	    !out->may_send(out->may_send_user, &out->dest, apus_wire_datagram_bytes(b))) {
		apus_counter_add(&out->withheld, 1);
		return;
	}
	out->used += (b->length + 7) & ~7u;
	tx->interface_idx = out->interface_idx;
	tx->iov_count = 1;
	tx->iov[0] = (struct iovec){b->bytes, b->length};
	if (out->split) {
		tx->iov[0].iov_len = out->split;
		tx->iov[1] = (struct iovec){(void *)out->external, b->external_bytes};
		tx->iov_count = 2;
		if (b->length > out->split)
			tx->iov[tx->iov_count++] =
				(struct iovec){b->bytes + out->split, b->length - out->split};
	}
	apus_counter_add(&out->datagrams, 1);
	apus_counter_add(&out->bytes, apus_wire_datagram_bytes(b));
	if (++out->count == APUS_DP_OUT_BURST)
		apus_dp_out_flush(out);
}

void apus_dp_out_interface(struct apus_dp_out *out, int16_t interface_idx)
{
	close_datagram(out);
	out->interface_idx = interface_idx;
}

/* A queue may have a frame ready for a single datagram like the last one. Returns false if it has not. */
static bool send_in_place(struct apus_dp_out *out)
{
	struct apus_dp_queue *q = out->queue;
	const struct apus_dp_rest all = {.from = out->tx[0].iov[0].iov_base,
					 .bytes = (uint32_t)out->tx[0].iov[0].iov_len};

	if (!q->ops->tx_place || out->tx[0].iov_count != 1 ||
	    all.bytes > APUS_DP_OUT_BUFFER_BYTES || out->interface_idx >= 0 ||
	    !q->ops->tx_place(q, &out->tx[0].to, all.bytes))
		return false;
	q->ops->tx_built(q, all, 0);
	return true;
}

void apus_dp_out_send(struct apus_dp_out *out)
{
	uint32_t n;

	close_datagram(out);
	n = out->count;
	if (n == 0) /* closing filled the burst, which left */
		return;
	out->count = 0;
	out->used = 0;
	/* What the queue drops is lost on the way: reliable streams repair it like any other loss.
	 * Only samples, which have a timestamp, use a ready frame: an acknowledgement in between would
	 * spoil it for them. */
	if (n > 1 || out->timestamp.ns == APUS_WALL_NONE.ns || !send_in_place(out))
		(void)apus_dp_queue_tx(out->queue, out->tx, (int)n);
	out->bursts++;
}

/* Bytes of the arena for one datagram. */
static uint32_t room_of(const struct apus_dp_out *out)
{
	return out->pack_bytes > APUS_DP_OUT_BUFFER_BYTES ? out->pack_bytes
							  : APUS_DP_OUT_BUFFER_BYTES;
}

static void open_datagram(struct apus_dp_out *out, const struct apus_dp_addr *to)
{
	uint32_t room = room_of(out);

	close_datagram(out);
	if (out->arena_bytes - out->used < room)
		apus_dp_out_flush(out);
	out->tx[out->count].to = *to;
	out->open = true;
	out->has_dest = false;
	out->timestamp = APUS_WALL_NONE;
	out->split = 0;
	apus_wire_begin(&out->builder, out->arena + out->used, room, &out->own);
}

/* May a submessage for `dest` join the open datagram? Under guard, only one for the same participant. */
static bool joins(const struct apus_dp_out *out, const struct apus_prefix *dest)
{
	if (!out->may_send)
		return true;
	return dest ? out->has_dest && apus_prefix_equal(&out->dest, dest) : !out->has_dest;
}

/* True if `bytes` more fit the open datagram. The first submessage may be as large as the buffer. */
static APUS_ALWAYS_INLINE bool fits(const struct apus_dp_out *out, const struct apus_dp_addr *to,
				    const struct apus_prefix *dest, uint32_t bytes)
{
	return out->open && joins(out, dest) && apus_dp_addr_equal(&out->tx[out->count].to, to) &&
	       !out->split && out->builder.length + bytes + CONTEXT_BYTES <= out->pack_bytes;
}

static APUS_ALWAYS_INLINE void set_dest(struct apus_dp_out *out, const struct apus_prefix *dest)
{
	if (!dest) {
		if (out->has_dest)
			apus_wire_info_dst(&out->builder, NULL);
		out->has_dest = false;
		return;
	}
	if (out->has_dest && apus_prefix_equal(&out->dest, dest))
		return;
	apus_wire_info_dst(&out->builder, dest);
	out->has_dest = true;
	out->dest = *dest;
}

struct apus_wire_builder *apus_dp_out_at(struct apus_dp_out *out, const struct apus_dp_addr *to,
					 const struct apus_prefix *dest, uint32_t bytes)
{
	/* Behind an external payload a heartbeat may still follow in the same datagram. */
	bool behind = out->open && out->split && joins(out, dest) &&
		      apus_dp_addr_equal(&out->tx[out->count].to, to) &&
		      out->builder.length + bytes + CONTEXT_BYTES <= out->builder.capacity &&
		      apus_wire_datagram_bytes(&out->builder) + bytes + CONTEXT_BYTES <=
			      (out->tx[out->count].ticket ? out->packet_bytes
							  : APUS_DP_DATAGRAM_MAX_BYTES);

	if (!behind && !fits(out, to, dest, bytes))
		open_datagram(out, to);
	set_dest(out, dest);
	return &out->builder;
}

static void set_timestamp(struct apus_dp_out *out, struct apus_wall timestamp)
{
	if (out->timestamp.ns == timestamp.ns)
		return;
	apus_wire_info_ts(&out->builder, timestamp);
	out->timestamp = timestamp;
}

/* Begins a place for a payload of so many bytes; true if it is to be copied. */
static APUS_ALWAYS_INLINE bool place_payload(struct apus_dp_out *out, const struct apus_dp_addr *to,
					     const struct apus_prefix *dest,
					     struct apus_wall timestamp, uint32_t payload_bytes,
					     const struct apus_wire_inline_out *qos,
					     bool has_ticket)
{
	bool marked = qos->coherent_seq || qos->group_seq || qos->related_guid;
	uint32_t bytes = DATA_BYTES + (marked ? MARKS_BYTES : 0) + qos->filter_info_bytes +
			 qos->qos_list_bytes + apus_wire_padded(payload_bytes);
	/* The longest inline QoS leaves no room to copy the longest payload. */
	bool copy = !has_ticket && payload_bytes <= out->copy_bytes &&
		    APUS_WIRE_HEADER_BYTES + CONTEXT_BYTES + bytes <= room_of(out);

	if (!fits(out, to, dest, copy ? bytes : out->pack_bytes))
		open_datagram(out, to);
	set_dest(out, dest);
	set_timestamp(out, timestamp);
	return copy;
}

static void refer_payload(struct apus_dp_out *out, const uint8_t *payload,
			  struct apus_dp_ticket *ticket)
{
	out->split = out->builder.length;
	out->external = payload;
	out->tx[out->count].ticket = ticket;
	if (ticket)
		ticket->burst = out->bursts;
}

static void put_frag(struct apus_dp_out *out, const struct apus_dp_addr *to,
		     const struct apus_prefix *dest, struct apus_wall timestamp,
		     struct apus_wire_data_frag_out *frag, struct apus_dp_ticket *ticket)
{
	bool copy =
		place_payload(out, to, dest, timestamp, frag->payload_bytes, &frag->qos, ticket);
	const uint8_t *payload = frag->payload;

	if (!copy)
		frag->payload = NULL;
	if (apus_wire_data_frag(&out->builder, frag) == 0 && !copy)
		refer_payload(out, payload, ticket);
}

/* Sends each piece of `whole` in a datagram of its own. */
static void put_pieces(struct apus_dp_out *out, const struct apus_dp_addr *to,
		       const struct apus_prefix *dest, struct apus_wall timestamp,
		       const struct apus_wire_data_frag_out *whole)
{
	const uint32_t size = out->mtu.piece_bytes;

	for (uint32_t at = 0; at < whole->payload_bytes; at += size) {
		struct apus_wire_data_frag_out piece = *whole;

		piece.first += at / size;
		piece.count = 1;
		piece.fragment_bytes = (uint16_t)size;
		piece.payload += at;
		piece.payload_bytes =
			whole->payload_bytes - at < size ? whole->payload_bytes - at : size;
		put_frag(out, to, dest, timestamp, &piece, NULL);
	}
}

void apus_dp_out_frag(struct apus_dp_out *out, const struct apus_dp_addr *to,
		      const struct apus_prefix *dest, struct apus_wall timestamp,
		      struct apus_wire_data_frag_out *frag, struct apus_dp_ticket *ticket)
{
	const struct apus_dp_path_mtu *mtu = &out->mtu;

	if (mtu->piece_count > 1) {
		frag->first = (frag->first - 1) * mtu->piece_count + 1;
		frag->count = (uint16_t)((frag->payload_bytes - 1) / mtu->piece_bytes + 1);
		frag->fragment_bytes = (uint16_t)mtu->piece_bytes;
	}
	if (frag->count > 1 && !apus_dp_path_is_wide(mtu, to))
		put_pieces(out, to, dest, timestamp, frag);
	else
		put_frag(out, to, dest, timestamp, frag, ticket);
}

/* Returns false, and sends nothing, if the host takes the sample in one datagram. */
static APUS_NOINLINE bool put_in_pieces(struct apus_dp_out *out, const struct apus_dp_addr *to,
					const struct apus_prefix *dest, struct apus_wall timestamp,
					const struct apus_wire_data_out *data)
{
	const struct apus_wire_data_frag_out whole = {.reader = data->reader,
						      .writer = data->writer,
						      .seq = data->seq,
						      .first = 1,
						      .sample_bytes = data->payload_bytes,
						      .payload = data->payload,
						      .payload_bytes = data->payload_bytes,
						      .key_only = data->key_only,
						      .qos = data->qos};

	if (apus_dp_path_is_wide(&out->mtu, to))
		return false;
	put_pieces(out, to, dest, timestamp, &whole);
	return true;
}

void apus_dp_out_data(struct apus_dp_out *out, const struct apus_dp_addr *to,
		      const struct apus_prefix *dest, struct apus_wall timestamp,
		      struct apus_wire_data_out *data, struct apus_dp_ticket *ticket)
{
	const uint8_t *payload = data->payload;
	bool copy;

	if (APUS_UNLIKELY(data->payload_bytes > out->mtu.piece_bytes) &&
	    put_in_pieces(out, to, dest, timestamp, data))
		return;
	copy = place_payload(out, to, dest, timestamp, data->payload_bytes, &data->qos, ticket);
	if (!copy)
		data->payload = NULL;
	if (apus_wire_data(&out->builder, data) == 0 && !copy)
		refer_payload(out, payload, ticket);
}
