/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Support for the C++ types of `apus-idlc --cpp`. Applications call nothing in this file.
 *
 * The library serialises C structs only. So each generated type has a Mapping, whose `Native` has
 * the layout of the C struct. <apus/cpp/convert.hpp> converts between the two.
 */
#ifndef APUS_CPP_VALUE_HPP
#define APUS_CPP_VALUE_HPP

#if __cplusplus < 201703L
#error "the C++ interface of Apus needs C++17 or later: compile with -std=c++17"
#endif

#include <apus/type.h>

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace apus::detail
{

/**
 * A specialisation has the descriptor as `type()`. Unless `T` has the C layout itself, it also has
 * `each(value, native, convert)`, which calls `convert` with each pair of members.
 */
template <class T> struct Mapping {
	using Native = T;
};
template <class T> using Native = typename Mapping<T>::Native;

/* The shapes of <apus/type.h>, with their element types. */
template <size_t bound> struct Chars {
	char text[bound + 1];
};
template <class Element> struct Elements {
	uint32_t length, capacity;
	const Element *data;
};

/** An array, of any number of dimensions, with one value in all its elements. */
template <class T, class Element> constexpr T filled(Element element)
{
	if constexpr (std::is_same_v<T, Element>) {
		return element;
	} else {
		T array{};

		for (auto &row : array)
			row = filled<typename T::value_type>(element);
		return array;
	}
}

/** The value of an @external member. A null pointer stands for the default value. */
template <class T> const T &pointee(const std::shared_ptr<T> &pointer)
{
	static const T absent{};

	return pointer ? *pointer : absent;
}

/** Makes a case of a union the current one. It keeps its value if it is that already. */
template <size_t idx, class Cases> void select_case(Cases &cases)
{
	if (cases.index() != idx)
		cases.template emplace<idx>();
}

} // namespace apus::detail

template <class T> auto apus_type_of(T **) -> decltype(apus::detail::Mapping<T>::type())
{
	return apus::detail::Mapping<T>::type();
}

#endif
