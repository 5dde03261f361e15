/* SPDX-License-Identifier: Apache-2.0 */
/* Deserialises a hostile payload; see codec.hpp. No memory is taken for elements that the payload lacks. */
#include <rosidl_runtime_c/string_functions.h>
#include <rosidl_runtime_c/u16string_functions.h>

#include <algorithm>
#include <cstring>

#include "core/codec.hpp"

namespace rmw_apus
{

namespace
{

struct Malformed {
};

class Input
{
      public:
	Input(bool is_cpp, bool swaps, const uint8_t *fields, size_t bytes)
	    : is_cpp_(is_cpp), swaps_(swaps), fields_(fields), bytes_(bytes)
	{
	}

	void get_message(const Layout &layout, void *message)
	{
		for (const Field &field : layout.fields) {
			uint8_t *member = static_cast<uint8_t *>(message) + field.offset_bytes;

			if (field.shape == Field::sequence)
				get_sequence(field, member);
			else
				get_elements(field, member, field.count);
		}
	}

      private:
	const uint8_t *take(size_t bytes, size_t unit_bytes = 1)
	{
		at_ += (-at_ & (unit_bytes - 1) & 7) + bytes;
		if (at_ > bytes_)
			throw Malformed();
		return fields_ + at_ - bytes;
	}

	uint32_t get_word()
	{
		uint32_t word;

		std::memcpy(&word, take(sizeof(word), sizeof(word)), sizeof(word));
		asm("" : "+r"(word)); /* keeps the compiler from reading the payload again */
		return swaps_ ? __builtin_bswap32(word) : word;
	}

	size_t get_length(size_t bound, size_t least_bytes)
	{
		const size_t length = get_word();

		if ((bound && length > bound) || length > (bytes_ - at_) / least_bytes)
			throw Malformed();
		return length;
	}

	void get_string(const Field &field, void *member)
	{
		const size_t bytes = get_length(field.string_bound ? field.string_bound + 1 : 0, 1);
		const size_t length = bytes ? bytes - 1 : 0;
		const auto *text = reinterpret_cast<const char *>(take(bytes));

		if (bytes && text[length])
			throw Malformed();
		if (is_cpp_)
			static_cast<std::string *>(member)->assign(text, length);
		else if (!rosidl_runtime_c__String__assignn(
				 static_cast<rosidl_runtime_c__String *>(member), text, length))
			throw std::bad_alloc();
	}

	void get_wstring(const Field &field, void *member)
	{
		std::u16string text(get_length(field.string_bound, sizeof(uint32_t)), 0);

		for (char16_t &unit : text)
			unit = static_cast<char16_t>(get_word());
		if (is_cpp_)
			*static_cast<std::u16string *>(member) = std::move(text);
		else if (!rosidl_runtime_c__U16String__assignn(
				 static_cast<rosidl_runtime_c__U16String *>(member),
				 reinterpret_cast<const uint16_t *>(text.data()), text.size()))
			throw std::bad_alloc();
	}

	void get_elements(const Field &field, uint8_t *first, size_t count)
	{
		const size_t bytes = count * field.stride_bytes;

		if (field.unit_bytes) {
			std::memcpy(first, take(bytes, field.unit_bytes), bytes);
			for (size_t at = 0; swaps_ && at < bytes; at += field.unit_bytes)
				std::reverse(first + at, first + at + field.unit_bytes);
			return;
		}
		for (uint8_t *element = first; element < first + bytes;
		     element += field.stride_bytes) {
			if (field.nested)
				get_message(*field.nested, element);
			else if (field.kind == APUS_KIND_BOOL)
				*element = *take(1) != 0;
			else if (field.kind == APUS_KIND_STRING)
				get_string(field, element);
			else
				get_wstring(field, element);
		}
	}

	void get_sequence(const Field &field, void *member)
	{
		const size_t count = get_length(field.count, field.least_bytes);

		/* Resizing would first clear all the pixels of an image. */
		if (field.is_byte_vector) {
			const uint8_t *data = take(count);

			return static_cast<std::vector<uint8_t> *>(member)->assign(data,
										   data + count);
		}
		if (is_cpp_)
			field.resize_cpp(member, count);
		else if (field.size(member) != count && !field.resize_c(member, count))
			throw std::bad_alloc();
		if (count && field.kind != APUS_KIND_BOOL)
			return get_elements(
				field, static_cast<uint8_t *>(field.get_mutable(member, 0)), count);
		for (size_t i = 0; i < count; i++) {
			const bool value = *take(1) != 0;

			field.assign(member, i, &value);
		}
	}

	bool is_cpp_, swaps_;
	const uint8_t *fields_;
	size_t bytes_, at_ = 0;
};

} // namespace

bool decode(const Layout &layout, const void *payload, size_t payload_bytes, void *message_out,
	    size_t fields_offset)
{
	const auto *bytes = static_cast<const uint8_t *>(payload);

	if (payload_bytes < fields_offset || bytes[0] != 0 || bytes[1] > 1)
		return false;
	try {
		Input(layout.is_cpp, bytes[1] == 0, bytes + fields_offset,
		      payload_bytes - fields_offset)
			.get_message(layout, message_out);
	} catch (const Malformed &) {
		return false;
	}
	return true;
}

} // namespace rmw_apus
