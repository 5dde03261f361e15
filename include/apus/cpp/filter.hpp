/* SPDX-License-Identifier: Apache-2.0 */
/* Content filters with typed parameters. <apus/filter.h> describes the language. */
#ifndef APUS_CPP_FILTER_HPP
#define APUS_CPP_FILTER_HPP

#include <apus/cpp/qos.hpp>
#include <apus/cpp/result.hpp>
#include <apus/filter.h>

#include <charconv>
#include <string_view>
#include <type_traits>

namespace apus
{

/**
 * An expression and the values of %0, %1 and so on: numbers, bools, chars, enums and strings.
 * A string is always one value, whatever quotes it holds. The default Filter passes every sample.
 */
class Filter
{
public:
	Filter() = default;
	template <class... Values>
	explicit Filter(std::string expression, const Values &...values)
	    : expression_(std::move(expression)), parameters_{literal(values)...}, is_set_(true)
	{
	}

	/** Takes the values of the parameters from a range. */
	template <class Range>
	[[nodiscard]] static Filter with(std::string expression, const Range &values)
	{
		Filter filter(std::move(expression));

		for (const auto &value : values)
			filter.parameters_.push_back(literal(value));
		return filter;
	}
	/** `member IN (values)`, for a range of any length. An empty range passes nothing. */
	template <class Range>
	[[nodiscard]] static Filter in(const std::string &member, const Range &values)
	{
		std::string list;

		for (const auto &value : values)
			list.append(list.empty() ? "" : ",").append(literal(value));
		return Filter(list.empty() ? member + " IS NULL AND " + member + " IS NOT NULL"
					   : member + " IN (" + list + ")");
	}

	/** NULL for the default Filter. */
	const char *expression() const noexcept { return is_set_ ? expression_.c_str() : nullptr; }
	const std::vector<std::string> &parameters() const noexcept { return parameters_; }

private:
	static std::string quote(std::string_view text)
	{
		std::string quoted = "'";

		for (char c : text)
			quoted.append(c == '\'' ? 2 : 1, c);
		return quoted + "'";
	}

	template <class Value> static std::string literal(const Value &value)
	{
		if constexpr (std::is_same_v<Value, bool>) {
			return value ? "TRUE" : "FALSE";
		} else if constexpr (std::is_same_v<Value, char>) {
			return quote({&value, 1});
		} else if constexpr (std::is_enum_v<Value>) {
			return std::to_string(static_cast<std::underlying_type_t<Value>>(value));
		} else if constexpr (std::is_integral_v<Value>) {
			return std::to_string(value);
		} else if constexpr (std::is_floating_point_v<Value>) {
			/* to_chars() loses no digit and ignores the locale. */
			char text[32];

			return {text,
				std::to_chars(text, text + sizeof(text), static_cast<double>(value),
					      std::chars_format::general)
					.ptr};
		} else {
			static_assert(std::is_convertible_v<const Value &, std::string_view>,
				      "a filter parameter is a number, bool, char, enum or string");
			return quote(value);
		}
	}

	std::string expression_;
	std::vector<std::string> parameters_;
	bool is_set_ = false;
};

/** Keys of a watch list: strings, chars, integers or enums, in braces or from any range. */
class Keys
{
public:
	Keys() = default;
	Keys(std::initializer_list<std::string> keys) : texts_(keys) {}
	template <class Key,
		  class = std::enable_if_t<std::is_integral_v<Key> || std::is_enum_v<Key>>>
	Keys(std::initializer_list<Key> keys)
	{
		add(keys);
	}
	template <class Range, class = decltype(std::begin(std::declval<const Range &>())),
		  class = std::enable_if_t<!std::is_convertible_v<const Range &, std::string_view>>>
	Keys(const Range &keys)
	{
		add(keys);
	}

	[[nodiscard]] std::vector<const char *> native() const { return detail::c_strings(texts_); }
	[[nodiscard]] uint32_t size() const noexcept
	{
		return static_cast<uint32_t>(texts_.size());
	}

private:
	template <class Range> void add(const Range &keys)
	{
		for (const auto &key : keys) {
			using Key = std::decay_t<decltype(key)>;

			if constexpr (std::is_same_v<Key, char>)
				texts_.emplace_back(1, key);
			else if constexpr (std::is_enum_v<Key>)
				texts_.push_back(std::to_string(static_cast<int64_t>(key)));
			else if constexpr (std::is_integral_v<Key>)
				texts_.push_back(std::to_string(key));
			else
				texts_.emplace_back(key);
		}
	}

	std::vector<std::string> texts_;
};

namespace detail
{

/** A Filter as arguments of a C call, with room for the compiler's complaint. */
struct FilterCall {
	explicit FilterCall(const Filter &filter)
	    : expression(filter.expression()), parameters(c_strings(filter.parameters())),
	      count(static_cast<uint32_t>(parameters.size()))
	{
	}

	Error error_of(int code) const
	{
		if (code != APUS_EFILTER || !expression || !error.reason[0])
			return Error(code);
		return {code, std::string("filter \"") + expression + "\", position " +
				      std::to_string(error.position) + ": " + error.reason};
	}

	const char *expression;
	std::vector<const char *> parameters;
	uint32_t count;
	apus_filter_error error = {};
};

} // namespace detail

} // namespace apus

#endif
