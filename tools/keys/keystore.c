/* SPDX-License-Identifier: Apache-2.0 */
/* The layout and the documents of a keystore; see keystore.h. */
#include "tools/keys/keystore.h"

#include "tools/common/terminal.h"
#include "tools/keys/authority.h"

#include <ctype.h>
#include <errno.h>
#include <ftw.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CA_DAYS        10950
#define NAME_BYTES_MAX 63 /* a common name has 64, with the leading slash */
#define DATE_FORMAT    "%Y-%m-%dT%H:%M:%S"
#define END_TAG        "<not_after>"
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

static bool exists(const char *path)
{
	return access(path, F_OK) == 0;
}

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

/* The link is relative, so the keystore can move. */
static void link_into(const char *folder, const char *shared)
{
	struct path target = path_in("..", shared);

	for (const char *slash = folder; (slash = strchr(slash + 1, '/'));)
		target = path_in("..", target.text);
	if (exists(shared))
		make_link(target.text, path_in(folder, strrchr(shared, '/') + 1).text);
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

static void sign_permissions(const struct keys_options *o, const char *folder)
{
	(void)o;
	sign_document(path_in(folder, "permissions.xml").text,
		      path_in(folder, "permissions.p7s").text);
}

static void create_enclave(const struct keys_options *o, const char *folder)
{
	static const struct option_list all = {.items = {"*"}, .count = 1};
	const char *name = strchr(folder, '/') ? strchr(folder, '/') : "/";
	const bool is_limited = o->publish.count || o->subscribe.count;
	const time_t end = time(NULL) + o->days * DAY_SECONDS;
	struct draft d;

	if (exists(path_in(folder, "cert.pem").text))
		exit(complain_failed("%s exists; renew it, or edit its permissions.xml and sign it",
				     folder));
	make_folders(folder, 0755);
	link_into(folder, "public/identity_ca.cert.pem");
	link_into(folder, "public/permissions_ca.cert.pem");
	link_into(folder, "enclaves/governance.p7s");
	link_into(folder, CRL_FILE);
	fprintf(begin_draft(&d),
		"<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<dds><permissions><grant name=\"%s\">\n"
		"  <subject_name>CN=%s</subject_name>\n  <validity><not_before>",
		name, name);
	print_date(d.file, time(NULL) - DAY_SECONDS);
	fputs("</not_before>" END_TAG, d.file);
	print_date(d.file, end);
	fputs("</not_after></validity>\n  <allow_rule>\n    " DOMAINS "\n", d.file);
	print_topics(d.file, "publish", is_limited ? &o->publish : &all);
	print_topics(d.file, "subscribe", is_limited ? &o->subscribe : &all);
	fputs("  </allow_rule>\n  <default>DENY</default>\n</grant></permissions></dds>\n", d.file);
	store_draft(&d, folder, "permissions.xml");
	sign_permissions(o, folder);
	if (!exists(path_in(folder, "key.pem").text))
		create_key(path_in(folder, "key.pem").text, o->rsa);
	certify(path_in(folder, "cert.pem").text, path_in(folder, "key.pem").text, name, end,
		false);
}

/* earlier.pem keeps the replaced certificates, because a revocation must cover them too. */
static void renew_enclave(const struct keys_options *o, const char *folder)
{
	const struct path cert = path_in(folder, "cert.pem"),
			  earlier = path_in(folder, "earlier.pem");
	const time_t end = time(NULL) + o->days * DAY_SECONDS;
	char *text, *rest, *tag;
	bool is_revoked;
	struct draft d;

	(void)certificate_end(cert.text, &is_revoked);
	if (is_revoked)
		exit(complain_failed("%s is revoked; delete it and create it with a new key",
				     folder));
	begin_draft(&d);
	for (int i = !exists(earlier.text); i < 2; i++, free(text))
		fputs(text = load_text(i ? cert.text : earlier.text), d.file);
	store_draft(&d, folder, "earlier.pem");
	text = load_text(path_in(folder, "permissions.xml").text);
	begin_draft(&d);
	for (rest = text; (tag = strstr(rest, END_TAG)); rest = strchrnul(tag + 1, '<')) {
		fprintf(d.file, "%.*s" END_TAG, (int)(tag - rest), rest);
		print_date(d.file, end);
	}
	fputs(rest, d.file);
	free(text);
	store_draft(&d, folder, "permissions.xml");
	sign_permissions(o, folder);
	certify(cert.text, path_in(folder, "key.pem").text, NULL, end, false);
}

static int link_list(const char *path, const struct stat *info, int kind, struct FTW *place)
{
	(void)info, (void)place;
	if (kind == FTW_D && exists(path_in(path, "cert.pem").text))
		link_into(path, CRL_FILE);
	return 0;
}

static void revoke_enclave(const struct keys_options *o, const char *folder)
{
	bool is_revoked;

	(void)o;
	(void)certificate_end(path_in(folder, "cert.pem").text, &is_revoked);
	if (!is_revoked && exists(path_in(folder, "earlier.pem").text))
		revoke_certificates(path_in(folder, "earlier.pem").text);
	if (!is_revoked)
		revoke_certificates(path_in(folder, "cert.pem").text);
	if (nftw("enclaves", link_list, 16, FTW_PHYS) != 0)
		give_up("read", "enclaves");
}

static void print_end(const char *path, time_t end, bool is_revoked)
{
	print_date(stdout, end);
	if (is_revoked || end <= time(NULL))
		printf("Z  %10s  %s\n", is_revoked ? "revoked" : "expired", path);
	else
		printf("Z  %5lld days  %s\n", (long long)((end - time(NULL)) / DAY_SECONDS), path);
}

static int list_file(const char *path, const struct stat *info, int kind, struct FTW *place)
{
	const char *name = path + place->base, *suffix = strstr(name, "cert.pem");
	struct tm date = {0};
	bool is_revoked;

	(void)info;
	if (kind == FTW_F && suffix && strcmp(suffix, "cert.pem") == 0) {
		const time_t end = certificate_end(path, &is_revoked);

		print_end(path, end, is_revoked);
	} else if (kind == FTW_F && strcmp(name, "permissions.p7s") == 0) {
		char *text = load_text(path);

		for (const char *tag = text; (tag = strstr(tag, END_TAG)); tag++)
			if (strptime(tag, END_TAG " " DATE_FORMAT, &date))
				print_end(path, timegm(&date), false);
		free(text);
	}
	return 0;
}

static void list_folder(const struct keys_options *o, const char *folder)
{
	(void)o;
	if (nftw(folder, list_file, 16, FTW_PHYS) != 0)
		give_up("read", folder);
}

static bool is_valid_name(const char *name)
{
	for (const char *c = name; *c; c++)
		if (*c == '/' ? c[1] == '/' || (!c[1] && c != name)
			      : !isalnum((unsigned char)*c) && !strchr("_-", *c))
			return false;
	return *name && strlen(name + (*name == '/')) <= NAME_BYTES_MAX;
}

int keystore_run(const struct keys_options *o, int count, char **words)
{
	enum { CREATE, LIST, SIGN, RENEW, REVOKE, ACTIONS };
	static const struct {
		const char *name;
		void (*apply)(const struct keys_options *o, const char *folder);
	} actions[ACTIONS] = {{"create", create_enclave},
			      {"list", list_folder},
			      {"sign", sign_permissions},
			      {"renew", renew_enclave},
			      {"revoke", revoke_enclave}};
	int action = 0;

	while (action < ACTIONS && strcmp(words[0], actions[action].name) != 0)
		action++;
	if (action == ACTIONS)
		return complain("%s: the actions are create, list, sign, renew and revoke",
				words[0]);
	if (action >= RENEW && count == 2)
		return complain("%s needs the name of an enclave", words[0]);
	if (action != CREATE && (o->publish.count || o->subscribe.count))
		return complain(
			"--publish and --subscribe are for create; edit permissions.xml and sign it");
	for (int i = 2; i < count; i++)
		if (!is_valid_name(words[i]))
			return complain(
				"%s: a name has up to %d letters, digits, _ and -, with / between its parts",
				words[i], NAME_BYTES_MAX);
	if (action == CREATE)
		make_folders(words[1], 0755);
	if (chdir(words[1]) != 0)
		give_up("enter", words[1]);
	if (action == CREATE)
		create_authority(o);
	if (action == SIGN)
		sign_document("enclaves/governance.xml", "enclaves/governance.p7s");
	if (action == LIST)
		list_folder(o, "public");
	if (action == LIST && count == 2)
		list_folder(o, "enclaves");
	for (int i = 2; i < count; i++) {
		const char *name = words[i] + (words[i][0] == '/');
		const struct path folder = path_in("enclaves", name);

		actions[action].apply(o, *name ? folder.text : "enclaves");
	}
	return EXIT_DONE;
}
