/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `<<` for the structs, unions and enums of `apus-idlc --cpp`, and for their samples:
 *
 *	[name: "north", phase: FILLING, levels: {417, 420}, remark: null]
 */
#ifndef APUS_CPP_PRINT_HPP
#define APUS_CPP_PRINT_HPP

#include <apus/cpp/value.hpp>

#include <ostream>

namespace apus::detail
{

/** Generated for each type. An enum has `label(value)`, which is NULL for a value without one.
 *  A struct or union has `members(value, visit)`, which calls `visit(name, member)`. */
template <class T, class = void> struct Text {
	using Missing = void;
};
template <class T, class = void> inline constexpr bool has_text = true;
template <class T> inline constexpr bool has_text<T, typename Text<T>::Missing> = false;

struct Printer {
	template <class T> void operator()(const T &value) const { print(value, 0); }
	void operator()(bool value) const { out << (value ? "true" : "false"); }
	void operator()(char value) const { quote(std::string(1, value), '\''); }
	void operator()(wchar_t value) const { quote(std::wstring(1, value), '\''); }
	void operator()(const std::string &value) const { quote(value, '"'); }
	void operator()(const std::wstring &value) const { quote(value, '"'); }
	template <class T, size_t count> void operator()(const std::array<T, count> &value) const
	{
		list<T>(value);
	}
	template <class T> void operator()(const std::vector<T> &value) const { list<T>(value); }
	template <class T> void operator()(const std::optional<T> &value) const
	{
		if (value)
			(*this)(*value);
		else
			out << "null";
	}
	template <class T> void operator()(const std::shared_ptr<T> &value) const
	{
		(*this)(pointee(value));
	}

	template <class T>
	auto print(const T &value, int) const
		-> decltype(Text<T>::print(std::declval<std::ostream &>(), value))
	{
		Text<T>::print(out, value);
	}
	template <class T> void print(const T &value, long) const
	{
		if constexpr (std::is_arithmetic_v<T>) {
			out << +value;
		} else if constexpr (std::is_enum_v<T>) {
			if (const char *label = Text<T>::label(value))
				out << label;
			else
				out << static_cast<int32_t>(value);
		} else {
			const char *separator = "";

			out << '[';
			Text<T>::members(value, [&](const char *name, const auto &member) {
				out << std::exchange(separator, ", ") << name << ": ";
				(*this)(member);
			});
			out << ']';
		}
	}
	template <class T, class Range> void list(const Range &range) const
	{
		const char *separator = "";

		out << '{';
		for (size_t i = 0; i < range.size(); i++) {
			out << std::exchange(separator, ", ");
			(*this)(static_cast<const T &>(range[i]));
		}
		out << '}';
	}
	/* Wide text becomes UTF-8. A peer's control characters must not reach a terminal. */
	template <class Char> void quote(const std::basic_string<Char> &text, char mark) const
	{
		out << mark;
		for (size_t at = 0; at < text.size(); at++) {
			using traits = std::char_traits<Char>;
			/* In UTF-8, a control from U+0080 to U+009F is 0xc2 and its own code. */
			const bool is_pair = sizeof(Char) == 1 &&
					     traits::to_int_type(text[at]) == 0xc2 &&
					     traits::to_int_type(text[at + 1]) >> 5 == 4;
			at += is_pair;
			const auto code = static_cast<uint32_t>(traits::to_int_type(text[at]));
			const int more = sizeof(Char) > 1
						 ? (code > 0x7f) + (code > 0x7ff) + (code > 0xffff)
						 : 0;

			if (code < ' ' || code == 0x7f || is_pair || (more && code < 0xa0)) {
				out << "\\x"
				    << "0123456789abcdef"[code >> 4]
				    << "0123456789abcdef"[code & 15];
				continue;
			}
			if (code == '\\' || code == static_cast<uint32_t>(mark))
				out << '\\';
			out << static_cast<char>(more ? 0xff80U >> more | code >> 6 * more : code);
			for (int i = more; i-- > 0;)
				out << static_cast<char>(0x80 | (code >> 6 * i & 0x3f));
		}
		out << mark;
	}

	std::ostream &out;
};

/* Both operands of the operator are converted, so any `<<` of the application is a better match. */
struct Output {
	Output(std::ostream &stream) noexcept : out(stream) {}

	std::ostream &out;
};
struct Printable {
	template <class T, class = std::enable_if_t<has_text<T>>>
	Printable(const T &given) noexcept
	    : value(std::addressof(given)), print([](std::ostream &out, const void *at) {
		      Printer{out}(*static_cast<const T *>(at));
	      })
	{
	}

	const void *value;
	void (*print)(std::ostream &, const void *);
};

} // namespace apus::detail

/* Lookup finds the operator through the stream. In the namespace of an IDL module it would hide the
 * application's global operators from code in that namespace. */
namespace std
{

inline ostream &operator<<(apus::detail::Output to, apus::detail::Printable what)
{
	what.print(to.out, what.value);
	return to.out;
}

} // namespace std

#endif
