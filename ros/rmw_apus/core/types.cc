/* SPDX-License-Identifier: Apache-2.0 */
/* See types.hpp. A null descriptor stands for what Apus cannot describe. */
#include "core/types.hpp"

namespace rmw_apus
{

static size_t round_up(size_t bytes, size_t align_bytes)
{
	return (bytes + align_bytes - 1) / align_bytes * align_bytes;
}

apus_type *Types::add(uint8_t kind, size_t size_bytes, size_t align_bytes, size_t bound,
		      const apus_type *element)
{
	apus_type &type = parts_.emplace_back();

	type.kind = kind;
	type.size_bytes = static_cast<uint32_t>(size_bytes);
	type.align_bytes = static_cast<uint32_t>(align_bytes);
	type.bound = static_cast<uint32_t>(bound);
	type.element = element;
	return &type;
}

const apus_type *Types::add_element(const Field &field)
{
	apus_type *wstring;

	switch (field.kind) {
	case kind_idl_only: return nullptr;
	case APUS_KIND_STRUCT: return add_struct(*field.nested);
	case APUS_KIND_STRING:
		return field.string_bound
			       ? add(field.kind, field.string_bound + 1, 1, field.string_bound)
			       : add(field.kind, sizeof(char *), alignof(char *));
	case kind_wstring:
		wstring = add(APUS_KIND_SEQUENCE, sizeof(apus_sequence), alignof(apus_sequence),
			      field.string_bound, &apus_type_uint32);
		wstring->name = "wstring";
		return wstring;
	default: return add(field.kind, field.stride_bytes, field.stride_bytes);
	}
}

const apus_type *Types::add_member(const Field &field)
{
	const apus_type *element = add_element(field);

	if (!element || field.shape == Field::single)
		return element;
	if (field.shape == Field::array)
		return add(APUS_KIND_ARRAY, element->size_bytes * field.count, element->align_bytes,
			   field.count, element);
	return add(APUS_KIND_SEQUENCE, sizeof(apus_sequence), alignof(apus_sequence), field.count,
		   element);
}

const apus_type *Types::add_struct(const Layout &layout)
{
	const auto [found, is_new] = structs_.try_emplace(layout.dds_name);
	Struct &entry = found->second;
	apus_type &type = entry.type;
	size_t bytes = 0;

	if (!is_new)
		return entry.is_valid ? &type : nullptr;
	type.align_bytes = 1;
	for (const Field &field : layout.fields) {
		apus_member &member = entry.members.emplace_back();

		member.type = add_member(field);
		if (!member.type)
			return nullptr;
		member.name = entry.names.emplace_back(field.name).c_str();
		member.key = field.is_key;
		member.id = type.member_count++;
		member.offset_bytes =
			static_cast<uint32_t>(round_up(bytes, member.type->align_bytes));
		bytes = size_t{member.offset_bytes} + member.type->size_bytes;
		type.align_bytes = std::max(type.align_bytes, member.type->align_bytes);
	}
	type.name = found->first.c_str();
	type.kind = APUS_KIND_STRUCT;
	type.members = entry.members.data();
	type.size_bytes = static_cast<uint32_t>(round_up(bytes, type.align_bytes));
	entry.is_valid = apus_type_check(&type) == 0;
	/* The check refuses this flag unless the native sample is the wire format. */
	type.plain_xcdr1 = true;
	type.plain_xcdr1 = apus_type_check(&type) == 0;
	return entry.is_valid ? &type : nullptr;
}

const apus_type *Types::describe(const Layout &layout)
{
	const std::lock_guard hold(lock_);
	const apus_type *type = add_struct(layout);

	for (const Field &field : layout.fields)
		if (!type && field.is_key)
			throw Error(APUS_ENOTSUP,
				    "Apus cannot read the key of " + layout.dds_name +
					    "; avoid char, wchar and long double in a keyed type");
	return type ? type : apus_type_opaque(false);
}

} // namespace rmw_apus
