/* SPDX-License-Identifier: Apache-2.0 */
/* What differs between the releases of ROS. CMake defines the version of rmw; without ROS it is 0. */
#ifndef RMW_APUS_CORE_VERSION_HPP
#define RMW_APUS_CORE_VERSION_HPP

#include <type_traits>

#ifndef RMW_APUS_RMW_VERSION
#define RMW_APUS_RMW_VERSION 0
#endif

/** Humble has rmw 6.1, Jazzy 7.3, Kilted 7.8, and Lyrical 7.10. */
#define RMW_SINCE(major, minor, patch) \
	(RMW_APUS_RMW_VERSION >= (major)*1000000 + (minor)*1000 + (patch))

namespace rmw_apus
{

/** A flag that only some releases have in a struct, or null. `select` is valid only where the flag exists. */
template <class Struct, class Select> auto optional_flag(Struct &object, Select select)
{
	if constexpr (std::is_invocable_v<Select, Struct &>)
		return select(object);
	else
		return static_cast<bool *>(nullptr);
}

} // namespace rmw_apus

#define RMW_APUS_FLAG(object, name) \
	rmw_apus::optional_flag(object, [](auto &in) -> decltype(&in.name) { return &in.name; })

#endif
