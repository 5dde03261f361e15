/* SPDX-License-Identifier: Apache-2.0 */
/* `apus keys list`: when each certificate, grant and revocation list expires. */
#include "toolkit/common/terminal.h"
#include "tools/keys/authority.h"

#include <ftw.h>
#include <string.h>

#define DATE_FORMAT "%Y-%m-%dT%H:%M:%S"

static void print_end(const char *path, time_t end, bool is_listed)
{
	const long long left = end - time(NULL);
	char date[32] = "";
	struct tm fields;

	if (gmtime_r(&end, &fields))
		strftime(date, sizeof(date), DATE_FORMAT, &fields);
	if (is_listed || left <= 0)
		printf("%sZ  %10s  %s\n", date, is_listed ? "revoked" : "expired", path);
	else if (left < DAY_SECONDS)
		printf("%sZ  %5lld:%02lld h  %s\n", date, left / 3600, left / 60 % 60, path);
	else
		printf("%sZ  %5lld days  %s\n", date, left / DAY_SECONDS, path);
}

static void print_asn1_end(const char *path, const ASN1_TIME *end, bool is_listed)
{
	struct tm date;

	if (end && ASN1_TIME_to_tm(end, &date))
		print_end(path, timegm(&date), is_listed);
}

static void list_certificates(const char *path)
{
	STACK_OF(X509) *all = load_certificates(path);

	for (int i = 0; i < sk_X509_num(all); i++)
		print_asn1_end(path, X509_get0_notAfter(sk_X509_value(all, i)),
			       is_revoked(sk_X509_value(all, i), path));
	sk_X509_pop_free(all, X509_free);
}

static void list_lists(const char *path)
{
	STACK_OF(X509_CRL) *all = load_lists(path);

	if (!all)
		give_up("read", path);
	for (int i = 0; i < sk_X509_CRL_num(all); i++)
		print_asn1_end(path, X509_CRL_get0_nextUpdate(sk_X509_CRL_value(all, i)), false);
	sk_X509_CRL_pop_free(all, X509_CRL_free);
}

/* A date without a zone is in UTC. */
static void list_grants(const char *path)
{
	char *text = read_document(path, NULL);

	if (!text)
		complain("%s is no signed document", path);
	for (const char *at = text; at && (at = next_end_date(at));) {
		struct tm date = {0}, zone = {0};
		const char *rest = strptime(at, " " DATE_FORMAT, &date);

		if (!rest)
			continue;
		(void)strptime(rest + strspn(rest, ".0123456789"), "%z", &zone);
		print_end(path, timegm(&date) - zone.tm_gmtoff, false);
	}
	free(text);
}

/* True for a link to a file in public/, which is listed under its own name. */
static bool is_alias(const char *path)
{
	char real[PATH_MAX];

	return realpath(path, real) &&
	       is_same_file(path, path_in("public", strrchr(real, '/') + 1).text) &&
	       strcmp(path, path_in("public", strrchr(real, '/') + 1).text) != 0;
}

static int list_file(const char *path, const struct stat *, int kind, struct FTW *place)
{
	const char *name = path + place->base, *suffix = strstr(name, "cert.pem");

	if (kind != FTW_F || is_alias(path))
		return 0;
	if (suffix && strcmp(suffix, "cert.pem") == 0)
		list_certificates(path);
	else if (strcmp(name, "crl.pem") == 0)
		list_lists(path);
	else if (strcmp(name, "permissions.p7s") == 0)
		list_grants(path);
	return 0;
}

void list_folder(const char *folder)
{
	if (nftw(folder, list_file, 16, 0) != 0)
		give_up("read", folder);
}
