/* SPDX-License-Identifier: Apache-2.0 */
/* Captures the arguments of a printf call, and formats them later; see message.h. */
#include "base/message.h"

#include "base/shared/utf8.h"

#include <stdio.h>
#include <string.h>

/* A string leaves this much room for the arguments that follow it. */
#define RESERVE_BYTES 96

/* One conversion of a format. */
struct conversion {
	const char *start; /* the percent sign */
	int prefix_bytes;  /* from there to the size: flags, width and precision */
	int precision;     /* -1: none */
	bool takes_precision;
	bool is_long;
	char letter;
	const char *end;
};

union number {
	long long integer;
	double real;
};

/* Finds the first conversion in `format`. Returns false if there is none. */
static bool next_conversion(const char *format, struct conversion *c)
{
	const char *at = strchr(format, '%');

	if (!at)
		return false;
	*c = (struct conversion){.start = at++, .precision = -1};
	at += strspn(at, "-+ #0123456789");
	if (*at == '.') {
		c->takes_precision = *++at == '*';
		at += c->takes_precision;
		for (c->precision = 0; *at >= '0' && *at <= '9'; at++)
			c->precision = c->precision * 10 + (*at - '0');
	}
	c->prefix_bytes = (int)(at - c->start);
	for (; *at == 'h' || *at == 'l' || *at == 'z'; at++)
		c->is_long |= *at != 'h';
	c->letter = *at;
	c->end = at + 1;
	return *at != 0;
}

static bool is_real(char letter)
{
	return letter == 'e' || letter == 'f' || letter == 'g';
}

static bool put(struct apus_message *m, const void *from, size_t bytes)
{
	if (bytes > sizeof(m->arguments) - m->argument_bytes)
		return false;
	memcpy(m->arguments + m->argument_bytes, from, bytes);
	m->argument_bytes += (uint32_t)bytes;
	return true;
}

static bool put_string(struct apus_message *m, const char *text, int precision)
{
	size_t room = sizeof(m->arguments) - m->argument_bytes;
	size_t most = room > 2 * RESERVE_BYTES ? room - RESERVE_BYTES : room / 2;

	if (!text)
		text = "(null)";
	if (precision >= 0 && (size_t)precision < most)
		most = (size_t)precision;
	return put(m, text, strnlen(text, most)) && put(m, "", 1);
}

static_assert(sizeof(long) == sizeof(long long), "l, ll, z and p are all read as long long");

void apus_message_capture(struct apus_message *message, const char *format, va_list arguments)
{
	struct conversion c;
	bool fits = true;

	message->format = format;
	message->argument_bytes = 0;
	for (; fits && next_conversion(format, &c); format = c.end) {
		union number n;

		if (c.letter == '%')
			continue;
		if (c.takes_precision)
			c.precision = va_arg(arguments, int);
		if (c.letter == 's') {
			fits = put_string(message, va_arg(arguments, const char *), c.precision);
			continue;
		}
		if (is_real(c.letter))
			n.real = va_arg(arguments, double);
		else if (c.is_long || c.letter == 'p')
			n.integer = va_arg(arguments, long long);
		else if (c.letter == 'd' || c.letter == 'i')
			n.integer = va_arg(arguments, int);
		else
			n.integer = (long long)va_arg(arguments, unsigned);
		fits = put(message, &n, sizeof(n));
	}
}

/* Text under construction. `at` always points to a NUL before `end`. */
struct output {
	char *at, *end;
};

static void append(struct output *out, const char *text, size_t bytes)
{
	size_t room = (size_t)(out->end - out->at) - 1;

	if (bytes > room)
		bytes = room;
	memcpy(out->at, text, bytes);
	out->at += bytes;
	*out->at = 0;
}

static void append_escaped(struct output *out, const char *text)
{
	while (*text) {
		const size_t length = apus_utf8_printable(text);
		char escape[8];

		if (length)
			append(out, text, length);
		else
			append(out, escape,
			       (size_t)snprintf(escape, sizeof(escape), "\\x%02x", (uint8_t)*text));
		text += length ? length : 1;
	}
}

static void append_number(struct output *out, const struct conversion *c, union number n)
{
	char format[24], text[64];

	snprintf(format, sizeof(format), "%.*s%s%c", c->prefix_bytes, c->start,
		 is_real(c->letter) ? "" : "ll", c->letter);
	if (is_real(c->letter))
		snprintf(text, sizeof(text), format, n.real);
	else if (c->letter == 'c')
		snprintf(text, sizeof(text), "%c", (int)n.integer);
	else if (c->letter == 'p')
		snprintf(text, sizeof(text), "%#llx", (unsigned long long)n.integer);
	else
		snprintf(text, sizeof(text), format, n.integer);
	append_escaped(out, text);
}

void apus_message_format(const struct apus_message *message, char *text_out, size_t text_bytes)
{
	const char *argument = message->arguments, *end = argument + message->argument_bytes;
	const char *format = message->format;
	struct output out = {text_out, text_out + text_bytes};
	struct conversion c;

	*text_out = 0;
	for (; next_conversion(format, &c); format = c.end) {
		union number n;

		append(&out, format, (size_t)(c.start - format));
		if (c.letter == '%') {
			append(&out, "%", 1);
		} else if (argument == end) {
			append(&out, "?", 1);
		} else if (c.letter == 's') {
			append_escaped(&out, argument);
			argument += strlen(argument) + 1;
		} else {
			memcpy(&n, argument, sizeof(n));
			argument += sizeof(n);
			append_number(&out, &c, n);
		}
	}
	append(&out, format, strlen(format));
}
