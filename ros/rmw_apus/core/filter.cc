/* SPDX-License-Identifier: Apache-2.0 */
/* See filter.hpp. Apus parses the expression afterwards, so text that is not understood stays as it is. */
#include "core/filter.hpp"

#include <algorithm>
#include <charconv>
#include <cstring>

namespace rmw_apus
{

static bool is_digit(char c)
{
	return c >= '0' && c <= '9';
}

static bool is_in_word(char c)
{
	return is_digit(c) || ((c | ' ') >= 'a' && (c | ' ') <= 'z') ||
	       (c && std::strchr("_.[]%+-", c));
}

/* A token is a quoted text, a word (a path, keyword, number or parameter), or one other character. */
static std::string_view token_at(std::string_view text, size_t at)
{
	size_t end = at + 1;

	if (at >= text.size())
		return {};
	if (text[at] == '\'' || text[at] == '`')
		end = std::min(text.find('\'', end), text.size()) + 1;
	else
		while (is_in_word(text[at]) && end < text.size() && is_in_word(text[end]))
			end++;
	return text.substr(at, end - at);
}

/* The last field that a path such as `points[0].x` names, or null. */
static const Field *find_field(const Layout &layout, std::string_view path)
{
	const std::string_view name = path.substr(0, path.find_first_of(".["));
	const size_t dot = path.find('.');

	for (const Field &field : layout.fields) {
		if (name != field.name)
			continue;
		const Field *inner = field.nested && dot != std::string_view::npos
					     ? find_field(*field.nested, path.substr(dot + 1))
					     : nullptr;

		return inner ? inner : &field;
	}
	return nullptr;
}

template <class Number> static bool parse(std::string_view text, Number &number_out)
{
	const auto [end, error] =
		std::from_chars(text.data(), text.data() + text.size(), number_out);

	return error == std::errc() && end == text.data() + text.size();
}

static std::string as_float32(std::string_view token, const std::vector<std::string> &parameters)
{
	std::string_view value = token;
	char text[32];
	size_t idx = 0;
	float number = 0;

	if (token[0] == '%' && parse(token.substr(1), idx) && idx < parameters.size())
		value = parameters[idx];
	if (value.find_first_of(".eE") == std::string_view::npos || !parse(value, number))
		return std::string(token);
	return {text,
		std::to_chars(text, std::end(text), double{number}, std::chars_format::scientific)
			.ptr};
}

std::string Filter::adapted(const Layout &layout) const
{
	const Field *latest = nullptr;
	std::string result;

	for (size_t at = 0; at < expression.size();) {
		const std::string_view token = token_at(expression, at);
		const Field *field = find_field(layout, token);

		at += token.size();
		/* A value may stand in front of its field, as in `0.1 < x`. */
		if (!field && is_in_word(token[0]))
			field = find_field(layout,
					   token_at(expression,
						    expression.find_first_not_of("<>=! \t\n", at)));
		latest = field ? field : latest;
		if (latest && latest->kind == APUS_KIND_FLOAT32)
			result += as_float32(token, parameters);
		else
			result += token;
	}
	return result;
}

std::vector<const char *> Filter::parameter_pointers() const
{
	std::vector<const char *> pointers;

	pointers.reserve(parameters.size());
	for (const std::string &parameter : parameters)
		pointers.push_back(parameter.c_str());
	return pointers;
}

} // namespace rmw_apus
