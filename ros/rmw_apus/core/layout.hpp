/* SPDX-License-Identifier: Apache-2.0 */
/* Where the fields of a ROS message lie in memory, in one form for C and C++ messages. */
#ifndef RMW_APUS_CORE_LAYOUT_HPP
#define RMW_APUS_CORE_LAYOUT_HPP

#include <rosidl_runtime_c/message_type_support_struct.h>
#include <rosidl_runtime_c/service_type_support_struct.h>

#include <vector>

#include "core/error.hpp"

namespace rmw_apus
{

struct Layout;

struct Field {
	enum Shape { single, array, sequence };

	const char *name;
	uint8_t kind; /* of an element: enum apus_kind, or one of the two below */
	Shape shape;
	bool is_key;
	bool is_byte_vector; /* known to be a std::vector<uint8_t> */
	size_t count;        /* of an array, or the bound of a sequence; 0: none */
	size_t string_bound; /* 0: none */
	size_t offset_bytes;
	size_t stride_bytes; /* of an element in memory */
	size_t unit_bytes; /* not 0: an element is only numbers of this size, and is copied as it is */
	size_t least_bytes; /* of an element on the wire */
	std::unique_ptr<const Layout> nested;

	/* The accessors of a sequence. C and C++ have one resize function each. */
	size_t (*size)(const void *);
	const void *(*get)(const void *, size_t);
	void *(*get_mutable)(void *, size_t);
	void (*fetch)(const void *, size_t, void *);
	void (*assign)(void *, size_t, const void *);
	bool (*resize_c)(void *, size_t);
	void (*resize_cpp)(void *, size_t);
};

constexpr uint8_t kind_wstring = 254;
/** char, wchar and long double of IDL, which a .msg file cannot express. */
constexpr uint8_t kind_idl_only = 255;

/** Valid while the library with the type support is loaded. */
struct Layout {
	std::string dds_name;
	bool is_cpp;
	size_t size_bytes;
	std::vector<Field> fields;
};

struct ServiceLayout {
	Layout request, response;
	std::string type_hash{}; /* of the whole service; empty if this ROS announces none */
};

/** Both throw APUS_ENOTSUP if the type has no introspection. */
Layout layout_of(const rosidl_message_type_support_t *support);
ServiceLayout layout_of(const rosidl_service_type_support_t *support);

} // namespace rmw_apus

#endif
