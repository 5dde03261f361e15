/* SPDX-License-Identifier: Apache-2.0 */
/* Matching compiled patterns; see the header. */
#include "dataplane/filter/pattern.h"

#include <string.h>

static uint16_t element_at(const uint8_t *elements, uint32_t index)
{
	uint16_t element;

	memcpy(&element, elements + 2 * (size_t)index, sizeof(element));
	return element;
}

uint32_t apus_dp_next_character(const uint8_t **text, const uint8_t *end)
{
	const uint8_t *first = (*text)++;
	uint32_t code = *first;
	ptrdiff_t bytes;

	if (code < 0xc2 || code > 0xf4)
		return code;
	bytes = 2 + (code >= 0xe0) + (code >= 0xf0);
	for (ptrdiff_t i = 1; i < bytes; i++) {
		if (i == end - first || (first[i] & 0xc0) != 0x80)
			return *first;
		code = code << 8 | first[i];
	}
	*text = first + bytes;
	return code;
}

/* The start of the last character of [text, end), which is not empty. */
static const uint8_t *last_character(const uint8_t *text, const uint8_t *end)
{
	const uint8_t *first = end - 1, *behind;

	while (first > text && end - first < 4 && (*first & 0xc0) == 0x80)
		first--;
	behind = first;
	apus_dp_next_character(&behind, end);
	return behind == end ? first : end - 1;
}

static const uint8_t *set_of(const uint8_t *data, const struct apus_dp_segment *s, uint16_t element)
{
	return data + s->at + 2 * (size_t)s->length +
	       (size_t)(element - APUS_DP_ELEMENT_ANY - 1) * sizeof(struct apus_dp_charset);
}

static bool has_long_character(const uint8_t *data, const uint8_t *set_bytes, uint32_t code)
{
	struct apus_dp_charset set;
	uint32_t range[2];

	memcpy(&set, set_bytes, sizeof(set));
	for (size_t i = 0; i < set.range_count; i++) {
		memcpy(range, data + set.ranges_at + i * sizeof(range), sizeof(range));
		if (code >= range[0] && code <= range[1])
			return !set.is_inverted;
	}
	return set.is_inverted;
}

bool apus_dp_element_matches(const uint8_t *data, const struct apus_dp_segment *s, uint32_t index,
			     uint32_t code)
{
	const uint16_t element = element_at(data + s->at, index);

	if (element <= APUS_DP_ELEMENT_ANY)
		return element == code || element == APUS_DP_ELEMENT_ANY;
	if (code > UINT8_MAX)
		return has_long_character(data, set_of(data, s, element), code);
	return set_of(data, s, element)[code >> 3] >> (code & 7) & 1;
}

/* Matches a segment with varying characters at the start of [text, end). Returns its end, or NULL. */
static inline const uint8_t *skip_elements(const uint8_t *data, const struct apus_dp_segment *s,
					   const uint8_t *text, const uint8_t *end)
{
	for (uint32_t i = 0; i < s->length; i++) {
		const uint16_t element = element_at(data + s->at, i);

		if (text == end)
			return NULL;
		if (element < APUS_DP_ELEMENT_ANY
			    ? *text++ != element
			    : !apus_dp_element_matches(data, s, i,
						       apus_dp_next_character(&text, end)))
			return NULL;
	}
	return text;
}

/* Matches a segment at the start of [text, end), or behind a run at its first place. Returns its end, or
 * NULL. The text has at least the segment's length. */
static const uint8_t *skip_segment(const uint8_t *data, const struct apus_dp_segment *s,
				   bool is_behind_run, const uint8_t *text, const uint8_t *end)
{
	const uint8_t *found;

	if (s->flags & APUS_DP_SEGMENT_WILD) {
		while (!(found = skip_elements(data, s, text, end)) && is_behind_run &&
		       (size_t)(end - text) > s->length)
			apus_dp_next_character(&text, end);
		return found;
	}
	if (!is_behind_run)
		return memcmp(data + s->at, text, s->length) == 0 ? text + s->length : NULL;
	found = memmem(text, (size_t)(end - text), data + s->at, s->length);
	return found ? found + s->length : NULL;
}

/* Where a segment must begin to reach to the end of [text, end), which has at least its length. */
static const uint8_t *start_of_last(const uint8_t *data, const struct apus_dp_segment *s,
				    const uint8_t *text, const uint8_t *end)
{
	if (!(s->flags & APUS_DP_SEGMENT_WILD))
		return end - s->length;
	for (uint32_t i = s->length; i > 0 && end > text; i--)
		end = end[-1] < 0x80 || element_at(data + s->at, i - 1) < APUS_DP_ELEMENT_ANY
			      ? end - 1
			      : last_character(text, end);
	return end;
}

/* Matches one part against the whole of [text, end). */
static bool match_part(const uint8_t *data, const struct apus_dp_segment *s, const uint8_t *text,
		       const uint8_t *end)
{
	for (;; s++) {
		const bool is_behind_run = s->flags & APUS_DP_SEGMENT_STAR;
		const bool is_last = s->flags & APUS_DP_SEGMENT_PART_END;

		if ((size_t)(end - text) < s->length)
			return false;
		if (is_last && is_behind_run)
			text = start_of_last(data, s, text, end);
		text = skip_segment(data, s, is_behind_run && !is_last, text, end);
		if (!text || is_last)
			return text && text == end;
	}
}

static bool match_alternative(const uint8_t *data, const struct apus_dp_segment *s,
			      const uint8_t *text, const uint8_t *end)
{
	for (;;) {
		const uint8_t *slash = NULL;
		bool last;

		if ((s->flags & APUS_DP_SEGMENT_SLASHED) && text < end)
			slash = memchr(text, '/', (size_t)(end - text));
		if (!match_part(data, s, text, slash ? slash : end))
			return false;
		while (!(s->flags & APUS_DP_SEGMENT_PART_END))
			s++;
		last = s->flags & APUS_DP_SEGMENT_END;
		if (last || !slash)
			return last && !slash;
		text = slash + 1;
		s++;
	}
}

bool apus_dp_pattern_match(const uint8_t *data, const struct apus_dp_segment *segments,
			   uint32_t segment_count, const uint8_t *text, size_t text_bytes)
{
	uint32_t i = 0;

	while (i < segment_count) {
		if (match_alternative(data, &segments[i], text, text + text_bytes))
			return true;
		while (!(segments[i++].flags & APUS_DP_SEGMENT_END))
			;
	}
	return false;
}

static bool elements_valid(const uint8_t *data, uint32_t data_bytes,
			   const struct apus_dp_segment *s)
{
	uint64_t room = data_bytes - s->at, sets;

	if (s->length > APUS_DP_WILD_LENGTH_MAX || room < 2 * (uint64_t)s->length)
		return false;
	sets = (room - 2 * (uint64_t)s->length) / sizeof(struct apus_dp_charset);
	for (uint32_t i = 0; i < s->length; i++) {
		uint16_t element = element_at(data + s->at, i);
		struct apus_dp_charset set;

		if (element > APUS_DP_ELEMENT_ANY + sets)
			return false;
		if (element <= APUS_DP_ELEMENT_ANY)
			continue;
		memcpy(&set, set_of(data, s, element), sizeof(set));
		if (set.range_count > APUS_DP_SET_RANGES_MAX ||
		    set.ranges_at + 2 * sizeof(uint32_t) * set.range_count > data_bytes)
			return false;
	}
	return true;
}

bool apus_dp_pattern_valid(const uint8_t *data, uint32_t data_bytes,
			   const struct apus_dp_segment *segments, uint32_t segment_count)
{
	for (uint32_t i = 0; i < segment_count; i++) {
		const struct apus_dp_segment *s = &segments[i];

		if (s->at > data_bytes)
			return false;
		if (s->flags & APUS_DP_SEGMENT_WILD ? !elements_valid(data, data_bytes, s)
						    : s->length > data_bytes - s->at)
			return false;
		if ((s->flags & APUS_DP_SEGMENT_END) && !(s->flags & APUS_DP_SEGMENT_PART_END))
			return false;
	}
	return segment_count > 0 && segments[segment_count - 1].flags & APUS_DP_SEGMENT_END;
}
