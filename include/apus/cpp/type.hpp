/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The tie between a struct and its descriptor. A generated header declares apus_type_of() for each
 * of its structs, and argument-dependent lookup finds it. <apus/cpp/value.hpp> has it for C++ types.
 */
#ifndef APUS_CPP_TYPE_HPP
#define APUS_CPP_TYPE_HPP

#include <apus/cpp/convert.hpp>
#include <apus/type.h>

#include <type_traits>

/**
 * Ties `T` to `descriptor`, for a hand-written descriptor. Use
 * it in the namespace of `T`. It defines a template, so it stays valid when a regenerated header
 * declares the same function.
 */
#define APUS_DECLARE_TYPE(T, descriptor)                                     \
	template <class = void>                                              \
	inline const struct apus_type *apus_type_of(std::add_pointer_t<T> *) \
	{                                                                    \
		return &(descriptor);                                        \
	}                                                                    \
	static_assert(std::is_trivially_copyable_v<T>, "a topic type is a C struct")

APUS_DECLARE_TYPE(apus_shape, apus_shape_type);
APUS_DECLARE_TYPE(apus_shape_extended, apus_shape_extended_type);
APUS_DECLARE_TYPE(apus_blob, apus_blob_type);

namespace apus
{

/** Whether `T` has a descriptor. The second pointer level keeps derived classes from matching. */
template <class T, class = void> inline constexpr bool is_topic_type = false;
template <class T>
inline constexpr bool
	is_topic_type<T, std::void_t<decltype(apus_type_of(static_cast<T **>(nullptr)))>> = true;

template <class T> const apus_type *type_of() noexcept
{
	static_assert(is_topic_type<T>,
		      "T has no descriptor: generate it with apus-idlc, or use APUS_DECLARE_TYPE");
	return apus_type_of(static_cast<T **>(nullptr));
}

} // namespace apus

#endif
