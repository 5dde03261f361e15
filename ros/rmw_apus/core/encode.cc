/* SPDX-License-Identifier: Apache-2.0 */
/* Serialises a message in two passes, of which the first only counts and checks; see codec.hpp. */
#include <rosidl_runtime_c/string.h>
#include <rosidl_runtime_c/u16string.h>

#include <cstring>

#include "core/codec.hpp"

namespace rmw_apus
{

namespace
{

template <bool writes> class Output
{
      public:
	Output(bool is_cpp, uint8_t *fields) : is_cpp_(is_cpp), fields_(fields)
	{
	}

	/* Returns the bytes so far. */
	size_t put_message(const Layout &layout, const void *message)
	{
		for (const Field &field : layout.fields) {
			const void *member =
				static_cast<const uint8_t *>(message) + field.offset_bytes;

			if (field.shape == Field::sequence)
				put_sequence(field, member);
			else
				put_elements(field, member, field.count);
		}
		return at_;
	}

      private:
	void put([[maybe_unused]] const void *data, size_t bytes, size_t unit_bytes)
	{
		const size_t padding = -at_ & (unit_bytes - 1) & 7;

		if constexpr (writes) {
			std::memset(fields_ + at_, 0, padding);
			std::memcpy(fields_ + at_ + padding, data, bytes);
		}
		at_ += padding + bytes;
	}

	void put_word(size_t value)
	{
		const auto word = static_cast<uint32_t>(value);

		put(&word, sizeof(word), sizeof(word));
	}

	static void check_bound(const Field &field, size_t length, size_t bound)
	{
		const size_t max = bound ? bound : UINT32_MAX - 1;

		if (!writes && length > max)
			throw Error(APUS_EENCODING,
				    std::string("the field ") + field.name + " has a length of " +
					    std::to_string(length) + ", above its bound of " +
					    std::to_string(max));
	}

	void put_string(const Field &field, const void *member)
	{
		const auto *c = static_cast<const rosidl_runtime_c__String *>(member);
		const auto *cpp = static_cast<const std::string *>(member);
		const size_t length = is_cpp_ ? cpp->size() : c->size;

		check_bound(field, length, field.string_bound);
		put_word(length + 1);
		if (length)
			put(is_cpp_ ? cpp->data() : c->data, length, 1);
		put("", 1, 1);
	}

	/* Interop: ROS sends four bytes for each UTF-16 code unit, and no terminator. */
	void put_wstring(const Field &field, const void *member)
	{
		const auto *c = static_cast<const rosidl_runtime_c__U16String *>(member);
		const auto *cpp = static_cast<const std::u16string *>(member);
		const size_t length = is_cpp_ ? cpp->size() : c->size;

		check_bound(field, length, field.string_bound);
		put_word(length);
		for (size_t i = 0; i < length; i++)
			put_word(is_cpp_ ? (*cpp)[i] : c->data[i]);
	}

	void put_elements(const Field &field, const void *first, size_t count)
	{
		if (field.unit_bytes || field.kind == APUS_KIND_BOOL)
			return put(first, count * field.stride_bytes,
				   field.unit_bytes ? field.unit_bytes : 1);
		for (size_t i = 0; i < count; i++) {
			const void *element =
				static_cast<const uint8_t *>(first) + i * field.stride_bytes;

			if (field.nested)
				put_message(*field.nested, element);
			else if (field.kind == APUS_KIND_STRING)
				put_string(field, element);
			else
				put_wstring(field, element);
		}
	}

	/* The elements of a std::vector<bool> have no address. */
	void put_sequence(const Field &field, const void *member)
	{
		const size_t count = field.size(member);

		check_bound(field, count, field.count);
		put_word(count);
		if (count && field.kind != APUS_KIND_BOOL)
			return put_elements(field, field.get(member, 0), count);
		for (size_t i = 0; i < count; i++) {
			bool value;

			field.fetch(member, i, &value);
			put(&value, 1, 1);
		}
	}

	bool is_cpp_;
	uint8_t *fields_;
	size_t at_ = 0;
};

} // namespace

Encoder::Encoder(const Layout &layout, const void *message) : apus_encoder{}, layout_(layout)
{
	static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "the header says CDR_LE");
	static const uint8_t header[encapsulation_bytes] = {0, 1, 0, 0};

	user = message;
	payload_bytes =
		sizeof(header) + Output<false>(layout.is_cpp, nullptr).put_message(layout, message);
	encode = [](const apus_encoder *encoder, void *payload_out) {
		const Layout &type = static_cast<const Encoder *>(encoder)->layout_;

		std::memcpy(payload_out, header, sizeof(header));
		Output<true>(type.is_cpp, static_cast<uint8_t *>(payload_out) + sizeof(header))
			.put_message(type, encoder->user);
	};
}

} // namespace rmw_apus
