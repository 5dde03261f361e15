/* SPDX-License-Identifier: Apache-2.0 */
/* Distinguished names; see subject.h. */
#include "control/security/subject.h"

#include "control/security/common.h"

#include <ctype.h>
#include <openssl/objects.h>

#define ATTRIBUTES_MAX 32
#define TYPE_BYTES     80
#define BLANKS         " \t\r\n"

struct name {
	struct attribute {
		char oid[TYPE_BYTES];
		struct span value;
	} attributes[ATTRIBUTES_MAX]; /* sorted by type, and otherwise as written */
	size_t count;
	uint8_t *values;
};

static ASN1_OBJECT *object_of(const char *word)
{
	static const char *const aliases[][2] = {{"E", "emailAddress"},
						 {"EMAIL", "emailAddress"},
						 {"S", "ST"},
						 {"T", "title"},
						 {"G", "GN"}};
	static const int usual[] = {NID_commonName,
				    NID_countryName,
				    NID_localityName,
				    NID_stateOrProvinceName,
				    NID_organizationName,
				    NID_organizationalUnitName,
				    NID_domainComponent,
				    NID_userId,
				    NID_streetAddress,
				    NID_serialNumber,
				    NID_surname,
				    NID_givenName,
				    NID_title,
				    NID_postalCode,
				    NID_dnQualifier,
				    NID_pkcs9_emailAddress};

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(aliases); i++)
		if (strcasecmp(word, aliases[i][0]) == 0)
			word = aliases[i][1];
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(usual); i++)
		if (strcasecmp(word, OBJ_nid2sn(usual[i])) == 0 ||
		    strcasecmp(word, OBJ_nid2ln(usual[i])) == 0)
			return OBJ_nid2obj(usual[i]);
	return OBJ_txt2obj(word + (strncasecmp(word, "OID.", 4) == 0 ? 4 : 0), false);
}

/* Reads "TYPE =", and returns where the value starts, or NULL. */
static const char *take_type(const char *at, char oid_out[TYPE_BYTES])
{
	char word[TYPE_BYTES] = "";
	ASN1_OBJECT *object;
	int bytes = 0;

	for (at += strspn(at, BLANKS);
	     bytes < TYPE_BYTES - 1 && (isalnum((uint8_t)*at) || *at == '.' || *at == '-');)
		word[bytes++] = *at++;
	at += strspn(at, BLANKS);
	object = *at == '=' ? object_of(word) : NULL;
	bytes = object ? OBJ_obj2txt(oid_out, TYPE_BYTES, object, true) : 0;
	ASN1_OBJECT_free(object);
	return bytes > 0 && bytes < TYPE_BYTES ? at + 1 + strspn(at + 1, BLANKS) : NULL;
}

static bool take_hex(const char **at, size_t skipped, uint8_t *out)
{
	const uint8_t *digits = (const uint8_t *)*at + skipped;

	if (!isxdigit(digits[0]) || !isxdigit(digits[1]))
		return false;
	*out = (uint8_t)(16 * OPENSSL_hexchar2int(digits[0]) + OPENSSL_hexchar2int(digits[1]));
	*at += skipped + 2;
	return true;
}

/* Reads "#" and a DER string in hex, if that stands here. Returns the end of the output. */
static uint8_t *take_der(const char **at, uint8_t *out)
{
	const char *end = *at + 1;
	ASN1_STRING *string;
	uint8_t *text = NULL;
	long bytes = 0;

	if (**at != '#')
		return out;
	while (take_hex(&end, 0, out + bytes))
		bytes++;
	string = d2i_ASN1_PRINTABLE(NULL, &(const uint8_t *){out}, bytes);
	bytes = string ? ASN1_STRING_to_UTF8(&text, string) : 0;
	if (bytes > 0 && bytes <= end - *at) {
		out = mempcpy(out, text, (size_t)bytes);
		*at = end;
	}
	OPENSSL_free(text);
	ASN1_STRING_free(string);
	return out;
}

/* A separator counts only before another attribute, as some tools print "O=Acme, Inc." unquoted. */
static struct span take_value(const char **at, const char *separators, uint8_t *start)
{
	uint8_t *out = take_der(at, start), *end = out;
	bool is_quoted = **at == '"';
	char oid[TYPE_BYTES];

	*at += is_quoted;
	while (**at && (is_quoted || !strchr(separators, **at) || !take_type(*at + 1, oid))) {
		const bool is_escape = **at == '\\' && (*at)[1];
		const size_t blanks = is_quoted ? 0 : strspn(*at, **at == '\n' ? BLANKS : " \t\r");

		if (blanks) {
			out = mempcpy(out, *at, blanks);
			*at += blanks;
		} else if (is_quoted && **at == '"') {
			is_quoted = false;
			++*at;
		} else if (is_escape && take_hex(at, (*at)[1] == 'x' ? 2 : 1, out)) {
			end = ++out;
		} else {
			*out = (uint8_t)(*at)[is_escape];
			*at += 1 + is_escape;
			end = ++out;
		}
	}
	return (struct span){start, (size_t)(end - start)};
}

static bool parse(const char *text, struct name *n)
{
	const char *separators = *text == '/' ? "/+" : ",;+\n", *at = text + (*text == '/');

	n->values = malloc(strlen(text) + 1);
	for (; n->values && n->count < ATTRIBUTES_MAX; at++) {
		struct attribute a;
		size_t i = n->count++;

		at = take_type(at, a.oid);
		if (!at)
			return false;
		a.value = take_value(&at, separators, n->values + (at - text));
		for (; i > 0 && strcmp(n->attributes[i - 1].oid, a.oid) > 0; i--)
			n->attributes[i] = n->attributes[i - 1];
		n->attributes[i] = a;
		if (!*at)
			return true;
	}
	return false;
}

static bool are_equal(const struct attribute *a, const struct attribute *b, size_t count)
{
	bool forwards = true, backwards = true;

	for (size_t i = 0, first = 0, end = 0; i < count; i++) {
		first = i == end ? i : first;
		while (end < count && strcmp(a[end].oid, a[i].oid) == 0)
			end++;
		if (strcmp(a[i].oid, b[i].oid) != 0)
			return false;
		forwards &= span_equal(a[i].value, b[i].value);
		backwards &= span_equal(a[i].value, b[first + end - 1 - i].value);
	}
	return forwards || backwards;
}

bool subject_equal(const char *a, const char *b)
{
	struct name x = {.count = 0}, y = {.count = 0};
	const bool is_equal = parse(a, &x) && parse(b, &y) && x.count == y.count &&
			      are_equal(x.attributes, y.attributes, x.count);

	free(x.values);
	free(y.values);
	return is_equal;
}
