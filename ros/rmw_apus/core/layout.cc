/* SPDX-License-Identifier: Apache-2.0 */
/* Reads rosidl's introspection tables; see layout.hpp. */
#include "core/layout.hpp"

#include <rcutils/error_handling.h>
#include <rosidl_runtime_c/string.h>
#include <rosidl_runtime_c/u16string.h>
#include <rosidl_typesupport_introspection_c/identifier.h>
#include <rosidl_typesupport_introspection_c/service_introspection.h>
#include <rosidl_typesupport_introspection_cpp/field_types.hpp>
#include <rosidl_typesupport_introspection_cpp/identifier.hpp>
#include <rosidl_typesupport_introspection_cpp/service_introspection.hpp>

#include "core/version.hpp"

namespace rmw_apus
{

namespace cpp = rosidl_typesupport_introspection_cpp;

/* The kind and the size of an element. The size of a struct is left to the caller. */
static std::pair<uint8_t, size_t> element_of(uint8_t type_id, bool is_cpp)
{
	switch (type_id) {
	case cpp::ROS_TYPE_BOOLEAN: return {APUS_KIND_BOOL, 1};
	case cpp::ROS_TYPE_OCTET: return {APUS_KIND_OCTET, 1};
	case cpp::ROS_TYPE_INT8: return {APUS_KIND_INT8, 1};
	case cpp::ROS_TYPE_UINT8: return {APUS_KIND_UINT8, 1};
	case cpp::ROS_TYPE_INT16: return {APUS_KIND_INT16, 2};
	case cpp::ROS_TYPE_UINT16: return {APUS_KIND_UINT16, 2};
	case cpp::ROS_TYPE_INT32: return {APUS_KIND_INT32, 4};
	case cpp::ROS_TYPE_UINT32: return {APUS_KIND_UINT32, 4};
	case cpp::ROS_TYPE_INT64: return {APUS_KIND_INT64, 8};
	case cpp::ROS_TYPE_UINT64: return {APUS_KIND_UINT64, 8};
	case cpp::ROS_TYPE_FLOAT: return {APUS_KIND_FLOAT32, 4};
	case cpp::ROS_TYPE_DOUBLE: return {APUS_KIND_FLOAT64, 8};
	case cpp::ROS_TYPE_CHAR: return {kind_idl_only, 1};
	case cpp::ROS_TYPE_WCHAR: return {kind_idl_only, 2};
	case cpp::ROS_TYPE_LONG_DOUBLE: return {kind_idl_only, sizeof(long double)};
	case cpp::ROS_TYPE_STRING:
		return {APUS_KIND_STRING,
			is_cpp ? sizeof(std::string) : sizeof(rosidl_runtime_c__String)};
	case cpp::ROS_TYPE_WSTRING:
		return {kind_wstring,
			is_cpp ? sizeof(std::u16string) : sizeof(rosidl_runtime_c__U16String)};
	case cpp::ROS_TYPE_MESSAGE: return {APUS_KIND_STRUCT, 0};
	default:
		throw Error(APUS_ENOTSUP,
			    "a field has the unknown type id " + std::to_string(type_id));
	}
}

/* A struct of numbers of one size has no padding, in memory or on the wire. */
static void measure(Field &field)
{
	if (field.kind == APUS_KIND_STRING || field.kind == kind_wstring) {
		field.least_bytes = sizeof(uint32_t);
	} else if (!field.nested) {
		field.least_bytes = field.stride_bytes;
		field.unit_bytes = field.kind == APUS_KIND_BOOL ? 0 : field.stride_bytes;
	} else {
		field.stride_bytes = field.nested->size_bytes;
		field.unit_bytes = field.nested->fields.at(0).unit_bytes;
		for (const Field &part : field.nested->fields) {
			const bool is_sequence = part.shape == Field::sequence;

			field.least_bytes +=
				is_sequence ? sizeof(uint32_t) : part.least_bytes * part.count;
			if (is_sequence || part.unit_bytes != field.unit_bytes)
				field.unit_bytes = 0;
		}
	}
}

/* The scope is "pkg__msg" in C, and "pkg::msg" in C++. */
static std::string dds_name_of(std::string scope, const char *name, bool is_cpp)
{
	const size_t at = scope.rfind(is_cpp ? "::" : "__");
	char dds_name[APUS_ROS_NAME_BYTES];

	if (at != std::string::npos)
		scope.replace(at, 2, "/");
	return apus_ros_dds_type_name((scope + "/" + name).c_str(), dds_name);
}

static bool is_set(const bool *flag)
{
	return flag && *flag;
}

/* Since Lyrical a uint8[] is a rosidl::Buffer. The size also rules out containers that have no such flag. */
static bool is_byte_vector(const Field &field, const cpp::MessageMembers &members, size_t idx)
{
	const size_t end = idx + 1 < members.member_count_ ? members.members_[idx + 1].offset_
							   : members.size_of_;

	return field.shape == Field::sequence && !field.count &&
	       (field.kind == APUS_KIND_UINT8 || field.kind == APUS_KIND_OCTET) &&
	       !is_set(RMW_APUS_FLAG(members.members_[idx], is_rosidl_buffer_)) &&
	       end - field.offset_bytes == sizeof(std::vector<uint8_t>);
}

template <class Members> static Layout read_members(const Members *members)
{
	constexpr bool is_cpp = std::is_same_v<Members, cpp::MessageMembers>;
	Layout layout{dds_name_of(members->message_namespace_, members->message_name_, is_cpp),
		      is_cpp, members->size_of_, std::vector<Field>(members->member_count_)};

	for (size_t i = 0; i < layout.fields.size(); i++) {
		const auto &member = members->members_[i];
		Field &field = layout.fields[i];

		field.name = member.name_;
		std::tie(field.kind, field.stride_bytes) = element_of(member.type_id_, is_cpp);
		if (member.is_array_)
			field.shape = member.array_size_ && !member.is_upper_bound_
					      ? Field::array
					      : Field::sequence;
		field.count = member.is_array_ ? member.array_size_ : 1;
		field.string_bound = member.string_upper_bound_;
		field.offset_bytes = member.offset_;
		/* Jazzy's tables have keys too, but its middlewares ignore them. */
		field.is_key = RMW_SINCE(7, 8, 2) && is_set(RMW_APUS_FLAG(member, is_key_));
		field.size = member.size_function;
		field.get = member.get_const_function;
		field.get_mutable = member.get_function;
		field.fetch = member.fetch_function;
		field.assign = member.assign_function;
		if constexpr (is_cpp) {
			field.resize_cpp = member.resize_function;
			field.is_byte_vector = is_byte_vector(field, *members, i);
		} else {
			field.resize_c = member.resize_function;
		}
		if (field.kind == APUS_KIND_STRUCT)
			field.nested = std::make_unique<Layout>(
				read_members(static_cast<const Members *>(member.members_->data)));
		measure(field);
	}
	return layout;
}

/* Calls `read` with the tables for C or for C++, whichever the type support has. */
template <class C, class Cpp, class Support, class Read>
static auto introspect(const Support *support, Read read)
{
	if (const Support *found =
		    support->func(support, rosidl_typesupport_introspection_c__identifier))
		return read(static_cast<const C *>(found->data));
	rcutils_reset_error();
	if (const Support *found = support->func(support, cpp::typesupport_identifier))
		return read(static_cast<const Cpp *>(found->data));
	rcutils_reset_error();
	throw Error(
		APUS_ENOTSUP,
		"the type has no introspection; build its package with rosidl_typesupport_introspection_c and _cpp");
}

Layout layout_of(const rosidl_message_type_support_t *support)
{
	return introspect<rosidl_typesupport_introspection_c__MessageMembers, cpp::MessageMembers>(
		support, [](auto *members) { return read_members(members); });
}

static std::string hash_of([[maybe_unused]] const rosidl_service_type_support_t *support)
{
#if RMW_SINCE(7, 9, 1)
	char *text;

	if (rosidl_stringify_type_hash(support->get_type_hash_func(support),
				       rcutils_get_default_allocator(), &text) != RCUTILS_RET_OK)
		throw std::bad_alloc();
	return Owned<char, free>(text).get();
#else
	return "";
#endif
}

ServiceLayout layout_of(const rosidl_service_type_support_t *support)
{
	return introspect<rosidl_typesupport_introspection_c__ServiceMembers, cpp::ServiceMembers>(
		support, [&](auto *members) {
			return ServiceLayout{read_members(members->request_members_),
					     read_members(members->response_members_),
					     hash_of(support)};
		});
}

} // namespace rmw_apus
