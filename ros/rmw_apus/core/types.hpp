/* SPDX-License-Identifier: Apache-2.0 */
/* Apus's descriptors of ROS messages, for type hashes, filters and loans. They are as in <apus/ros_types.h>. */
#ifndef RMW_APUS_CORE_TYPES_HPP
#define RMW_APUS_CORE_TYPES_HPP

#include <list>
#include <map>
#include <mutex>

#include "core/layout.hpp"

namespace rmw_apus
{

/** Must outlive the participant that uses its descriptors. */
class Types
{
      public:
	/** The opaque type if no .msg file can express the message. */
	const apus_type *describe(const Layout &layout);

      private:
	struct Struct {
		apus_type type{};
		std::vector<apus_member> members;
		std::list<std::string> names;
		bool is_valid = false;
	};

	const apus_type *add_struct(const Layout &layout);
	const apus_type *add_element(const Field &field);
	const apus_type *add_member(const Field &field);
	apus_type *add(uint8_t kind, size_t size_bytes, size_t align_bytes, size_t bound = 0,
		       const apus_type *element = nullptr);

	std::mutex lock_;
	std::map<std::string, Struct> structs_;
	std::list<apus_type> parts_;
};

/** True if messages of this type are loaned. Apus copies smaller ones anyway. */
inline bool can_loan(const Layout &layout, const apus_type *type)
{
	return type->plain_xcdr1 && type->size_bytes == layout.size_bytes &&
	       layout.size_bytes >= 512;
}

} // namespace rmw_apus

#endif
