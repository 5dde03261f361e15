/* SPDX-License-Identifier: Apache-2.0 */
/* The layout and the documents of a keystore; see keystore.h. */
#include "tools/keys/keystore.h"

#include "toolkit/common/terminal.h"
#include "tools/keys/authority.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define NAME_BYTES_MAX 63 /* a common name has 64, with the leading slash */
#define DATE_FORMAT    "%Y-%m-%dT%H:%M:%S"
#define DOMAINS        "<domains><id_range><min>0</min><max>230</max></id_range></domains>"

static const char governance[] =
	"<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
	"<dds><domain_access_rules><domain_rule>\n"
	"  " DOMAINS "\n"
	"  <allow_unauthenticated_participants>false</allow_unauthenticated_participants>\n"
	"  <enable_join_access_control>true</enable_join_access_control>\n"
	"  <discovery_protection_kind>ENCRYPT</discovery_protection_kind>\n"
	"  <liveliness_protection_kind>ENCRYPT</liveliness_protection_kind>\n"
	"  <rtps_protection_kind>ENCRYPT</rtps_protection_kind>\n"
	"  <topic_access_rules><topic_rule>\n"
	"    <topic_expression>*</topic_expression>\n"
	"    <enable_discovery_protection>true</enable_discovery_protection>\n"
	"    <enable_liveliness_protection>true</enable_liveliness_protection>\n"
	"    <enable_read_access_control>true</enable_read_access_control>\n"
	"    <enable_write_access_control>true</enable_write_access_control>\n"
	"    <metadata_protection_kind>ENCRYPT</metadata_protection_kind>\n"
	"    <data_protection_kind>NONE</data_protection_kind>\n"
	"  </topic_rule></topic_access_rules>\n"
	"</domain_rule></domain_access_rules></dds>\n";

static void make_folders(const char *path, mode_t mode)
{
	struct path copy = path_in(path, "");

	for (char *slash = copy.text; (slash = strchr(slash + 1, '/')); *slash = '/') {
		*slash = '\0';
		if (mkdir(copy.text, mode) != 0 && errno != EEXIST)
			give_up("create", copy.text);
	}
}

static void make_link(const char *target, const char *path)
{
	if (symlink(target, path) != 0 && errno != EEXIST)
		give_up("create", path);
}

static void create_authority(const struct keys_options *o)
{
	make_folders("public", 0755);
	make_folders("private", 0700);
	make_folders("enclaves", 0755);
	if (!exists("public/identity_ca.cert.pem")) {
		if (!exists("private/ca.key.pem"))
			create_key("private/ca.key.pem", o->rsa);
		if (!exists("public/ca.cert.pem"))
			certify("public/ca.cert.pem", "private/ca.key.pem", "Apus CA",
				time(NULL) + CA_DAYS * DAY_SECONDS, true);
		make_link("ca.key.pem", "private/permissions_ca.key.pem");
		make_link("ca.key.pem", "private/identity_ca.key.pem");
		make_link("ca.cert.pem", "public/permissions_ca.cert.pem");
		make_link("ca.cert.pem", "public/identity_ca.cert.pem");
	}
	if (exists("enclaves/governance.p7s"))
		return;
	if (!exists("enclaves/governance.xml"))
		store_text("enclaves/governance.xml", governance);
	sign_document("enclaves/governance.xml", "enclaves/governance.p7s");
}

static void print_date(FILE *to, time_t when)
{
	char text[32];

	strftime(text, sizeof(text), DATE_FORMAT, gmtime_r(&when, &(struct tm){0}));
	fputs(text, to);
}

static void print_topics(FILE *to, const char *action, const struct option_list *topics)
{
	if (topics->count == 0)
		return;
	fprintf(to, "    <%s>\n      <topics>\n", action);
	for (uint32_t i = 0; i < topics->count; i++) {
		fputs("        <topic>", to);
		for (const char *c = topics->items[i]; *c; c++)
			fprintf(to, strchr("<>&", *c) ? "&#%d;" : "%c", *c);
		fputs("</topic>\n", to);
	}
	fprintf(to,
		"      </topics>\n      <partitions><partition>*</partition></partitions>\n    </%s>\n",
		action);
}

struct draft {
	FILE *file;
	char *text;
	size_t bytes;
};

static FILE *begin_draft(struct draft *d)
{
	d->file = open_memstream(&d->text, &d->bytes);
	if (!d->file)
		give_up("allocate", "memory");
	return d->file;
}

static void store_draft(struct draft *d, const char *folder, const char *name)
{
	if (fclose(d->file) != 0)
		give_up("write", name);
	store_text(path_in(folder, name).text, d->text);
	free(d->text);
}

static void sign_permissions(const char *folder)
{
	sign_document(path_in(folder, "permissions.xml").text,
		      path_in(folder, "permissions.p7s").text);
}

static void check_key(const char *folder, const EVP_PKEY *requested)
{
	EVP_PKEY *key = try_key(path_in(folder, "key.pem").text);

	/* Certificates are public, so a new one would readmit whoever has the revoked key. */
	if ((requested || key) && is_revoked_key(requested ? requested : key))
		exit(complain_failed(
			"the key for %s is revoked; delete its key.pem and make a new request",
			folder));
	/* A copy of the enclave would put a stale key.pem over the host's own. */
	if (key && requested && EVP_PKEY_eq(key, requested) != 1)
		exit(complain_failed("%s/key.pem is not the key of the request; delete it first",
				     folder));
	EVP_PKEY_free(key);
}

static void create_enclave(const struct keys_options *o, const char *folder, EVP_PKEY *requested)
{
	static const struct option_list all = {.items = {"*"}, .count = 1};
	const char *name = strchr(folder, '/') ? strchr(folder, '/') : "/";
	const bool is_limited = o->publish.count || o->subscribe.count;
	const time_t end = time(NULL) + o->days * DAY_SECONDS;
	struct draft d;

	if (exists(path_in(folder, "cert.pem").text))
		exit(complain_failed("%s exists; renew it, or edit its permissions.xml and sign it",
				     folder));
	check_key(folder, requested);
	make_folders(folder, 0755);
	if (!link_into(folder, role_files[FOR_IDENTITY].certificates) ||
	    !link_into(folder, role_files[FOR_PERMISSIONS].certificates) ||
	    !link_into(folder, "enclaves/governance.p7s") || !link_into(folder, CRL_FILE))
		give_up("create links in", folder);
	fprintf(begin_draft(&d),
		"<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<dds><permissions><grant name=\"%s\">\n"
		"  <subject_name>CN=%s</subject_name>\n  <validity><not_before>",
		name, name);
	print_date(d.file, time(NULL) - DAY_SECONDS);
	fputs("</not_before><not_after>", d.file);
	print_date(d.file, end);
	fputs("</not_after></validity>\n  <allow_rule>\n    " DOMAINS "\n", d.file);
	print_topics(d.file, "publish", is_limited ? &o->publish : &all);
	print_topics(d.file, "subscribe", is_limited ? &o->subscribe : &all);
	fputs("  </allow_rule>\n  <default>DENY</default>\n</grant></permissions></dds>\n", d.file);
	store_draft(&d, folder, "permissions.xml");
	sign_permissions(folder);
	if (requested) {
		certify_key(path_in(folder, "cert.pem").text, requested, name, end, false);
		return;
	}
	if (!exists(path_in(folder, "key.pem").text))
		create_key(path_in(folder, "key.pem").text, o->rsa);
	certify(path_in(folder, "cert.pem").text, path_in(folder, "key.pem").text, name, end,
		false);
}

/* earlier.pem keeps the replaced certificates, because a revocation must cover them too. */
static void renew_enclave(const struct keys_options *o, const char *folder, EVP_PKEY *requested)
{
	const struct path cert = path_in(folder, "cert.pem"),
			  earlier = path_in(folder, "earlier.pem");
	const time_t end = time(NULL) + o->days * DAY_SECONDS;
	const char *rest, *date;
	char *text;
	X509 *present = load_certificate(cert.text);
	EVP_PKEY *key;
	struct draft d;

	if (is_revoked(present, cert.text))
		exit(complain_failed("%s is revoked; delete it and create it with a new key",
				     folder));
	X509_free(present);
	check_key(folder, requested);
	begin_draft(&d);
	for (int i = !exists(earlier.text); i < 2; i++, free(text))
		fputs(text = load_text(i ? cert.text : earlier.text), d.file);
	store_draft(&d, folder, "earlier.pem");
	text = load_text(path_in(folder, "permissions.xml").text);
	begin_draft(&d);
	for (rest = text; (date = next_end_date(rest)); rest = strchrnul(date, '<')) {
		fprintf(d.file, "%.*s", (int)(date - rest), rest);
		print_date(d.file, end);
	}
	fputs(rest, d.file);
	free(text);
	store_draft(&d, folder, "permissions.xml");
	sign_permissions(folder);
	key = try_key(path_in(folder, "key.pem").text);
	certify_key(cert.text, requested ? requested : key, NULL, end, false);
	EVP_PKEY_free(key);
}

static bool is_valid_name(const char *name)
{
	for (const char *c = name; *c; c++)
		if (*c == '/' ? c[1] == '/' || (!c[1] && c != name)
			      : !isalnum((unsigned char)*c) && !strchr("_-", *c))
			return false;
	return *name && strlen(name + (*name == '/')) <= NAME_BYTES_MAX;
}

enum action { CREATE, LIST, SIGN, RENEW, REVOKE, REQUEST, ADD_CA, DROP_CA, ACTIONS };

static int check_words(const struct keys_options *o, enum action action, int count, char **words)
{
	if (action == ACTIONS)
		return complain(
			"%s: the actions are create, list, sign, renew, revoke, request, add-ca and drop-ca",
			words[0]);
	if ((action == RENEW || action == REVOKE) && count == 2)
		return complain("%s needs the name of an enclave", words[0]);
	if (action >= REQUEST && count > 2)
		return complain("%s takes only a folder", words[0]);
	if (o->request && ((action != CREATE && action != RENEW) || count != 3))
		return complain("--request is for create or renew, with one name");
	if (o->earlier && action != REVOKE)
		return complain("--earlier is for revoke");
	if (action != CREATE && (o->publish.count || o->subscribe.count))
		return complain(
			"--publish and --subscribe are for create; edit permissions.xml and sign it");
	for (int i = 2; i < count; i++)
		if (!is_valid_name(words[i]))
			return complain(
				"%s: a name has up to %d letters, digits, _ and -, with / between its parts",
				words[i], NAME_BYTES_MAX);
	return EXIT_DONE;
}

static bool apply_to_keystore(const struct keys_options *o, enum action action, bool has_names)
{
	switch (action) {
	case CREATE: create_authority(o); break;
	case SIGN: return sign_governance();
	case ADD_CA: return add_ca(o->rsa);
	case DROP_CA: return drop_ca();
	case REQUEST:
		if (exists("key.p11") && !exists("key.pem"))
			exit(complain_failed(
				"the key is behind key.p11; make the request with `openssl req`"));
		if (!exists("key.pem"))
			create_key("key.pem", o->rsa);
		print_request("key.pem");
		break;
	case LIST:
		if (exists("cert.pem")) { /* an enclave on its host */
			list_folder(".");
			break;
		}
		list_folder("public");
		if (!has_names)
			list_folder("enclaves");
		break;
	default: break;
	}
	return true;
}

static bool apply_to_enclave(const struct keys_options *o, enum action action, const char *folder,
			     EVP_PKEY *requested)
{
	switch (action) {
	case CREATE: create_enclave(o, folder, requested); break;
	case RENEW: renew_enclave(o, folder, requested); break;
	case SIGN: sign_permissions(folder); break;
	case REVOKE: return revoke_enclave(folder, o->earlier);
	default: list_folder(folder); break;
	}
	return true;
}

int keystore_run(const struct keys_options *o, int count, char **words)
{
	static const char *const names[ACTIONS] = {"create", "list",    "sign",   "renew",
						   "revoke", "request", "add-ca", "drop-ca"};
	enum action action = CREATE;
	EVP_PKEY *requested;
	FILE *lock;
	bool ok;

	while (action < ACTIONS && strcmp(words[0], names[action]) != 0)
		action++;
	if (check_words(o, action, count, words) != EXIT_DONE)
		return EXIT_USAGE;
	requested = o->request ? read_request(o->request) : NULL;
	if (action == CREATE || action == REQUEST)
		make_folders(words[1], 0755);
	if (chdir(words[1]) != 0)
		give_up("enter", words[1]);
	/* Of two revocations at once, one would otherwise overwrite the other. */
	lock = open_file(".");
	(void)flock(fileno(lock), LOCK_EX);
	ok = apply_to_keystore(o, action, count > 2);
	for (int i = 2; i < count; i++) {
		const char *name = words[i] + (words[i][0] == '/');
		const struct path folder = path_in("enclaves", name);

		ok &= apply_to_enclave(o, action, *name ? folder.text : "enclaves", requested);
	}
	fclose(lock);
	EVP_PKEY_free(requested);
	return ok ? EXIT_DONE : EXIT_FAILED;
}
