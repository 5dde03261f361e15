/* SPDX-License-Identifier: Apache-2.0 */
/* Certificates, signed documents and their rules. */
#include "control/security/subject.h"
#include "tests/control/security/rig.h"
#include "tools/keys/authority.h"

#include <setjmp.h>
#include <unistd.h>

#include <cmocka.h>

#define XML    "enclaves/a/permissions.xml"
#define SIGNED "enclaves/a/permissions.p7s"

static char why[APUS_SEC_WHY_BYTES];

static void assert_refused(const char *reason)
{
	assert_null(enclave_load("enclaves/a", NULL, 0, why));
	if (!strstr(why, reason))
		fail_msg("\"%s\" lacks \"%s\"", why, reason);
}

static void missing_and_damaged_files_are_named(void **)
{
	static const char *const names[] = {
		"identity_ca.cert.pem", "permissions_ca.cert.pem", "cert.pem", "key.pem",
		"governance.p7s",       "permissions.p7s"};

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(names); i++) {
		const struct path path = path_in("enclaves/a", names[i]);

		assert_int_equal(rename(path.text, "kept"), 0);
		assert_refused(names[i]);
		store_text(path.text, "nonsense");
		assert_refused(names[i]);
		assert_int_equal(rename("kept", path.text), 0);
	}
	create_key("enclaves/a/key.pem", false);
	assert_refused("key.pem is not the key");
	assert_int_equal(symlink("nowhere", "enclaves/a/crl.pem"), 0);
	assert_refused("cannot read crl.pem");
}

static void only_the_ca_may_sign_documents(void **)
{
	rig_replace(SIGNED, "DENY", "ALLOW");
	assert_refused("no valid signature");
	assert_int_equal(rename("public/permissions_ca.cert.pem", "kept"), 0);
	assert_int_equal(rename("enclaves/b/cert.pem", "public/permissions_ca.cert.pem"), 0);
	assert_int_equal(rename("enclaves/b/key.pem", "private/permissions_ca.key.pem"), 0);
	sign_document(XML, SIGNED);
	assert_int_equal(rename("kept", "public/permissions_ca.cert.pem"), 0);
	assert_refused("permissions.p7s of CN=/a: it has no valid signature");
	assert_int_equal(rename("enclaves/b/permissions.p7s", SIGNED), 0);
	assert_refused("no grant has the subject CN=/a");
}

static void expired_and_revoked_certificates_are_refused(void **)
{
	certify("enclaves/a/cert.pem", "enclaves/a/key.pem", NULL, time(NULL) - 9, false);
	assert_refused(" cert.pem of CN=/a expired on");
	KEYS("renew", ".", "a");
	certify("public/ca.cert.pem", "private/ca.key.pem", NULL, time(NULL) - 9, true);
	KEYS("sign", ".", "a");
	assert_refused("identity_ca.cert.pem of CN=/a expired on");
	certify("public/identity_ca.cert.pem", "private/ca.key.pem", NULL, time(NULL) + DAY_SECONDS,
		true);
	assert_refused("permissions_ca.cert.pem of CN=/a expired on");
	assert_int_equal(link("enclaves/a/cert.pem", "kept"), 0);
	KEYS("renew", ".", "a");
	KEYS("revoke", ".", "b", "a");
	assert_refused("revoked");
	assert_int_equal(rename("kept", "enclaves/a/cert.pem"), 0);
	assert_refused("revoked");
}

static void a_certificate_of_another_ca_is_refused(void **)
{
	assert_int_equal(rename("public/ca.cert.pem", "kept"), 0);
	create_key("private/ca.key.pem", false);
	certify("public/ca.cert.pem", "private/ca.key.pem", "Apus CA", time(NULL) + 999, true);
	certify("enclaves/a/cert.pem", "enclaves/a/key.pem", NULL, time(NULL) + 999, false);
	assert_int_equal(rename("kept", "public/ca.cert.pem"), 0);
	assert_refused("does not vouch");
}

static void doubtful_documents_are_refused(void **)
{
	static const char *const edits[][4] = {
		{XML, "<not_before>2", "<not_before>9", "is not valid before"},
		{XML, "<not_after>2", "<not_after>1", "expired on"},
		{XML, "<min>0", "<min>1", "may not join domain 0"},
		{XML, "<min>0", "<min>x", "is no domain id"},
		{XML, "<allow_rule>", "<deny_rul/><allow_rule>", "cannot contain <deny_rul>"},
		{XML, "<dds>", "<!DOCTYPE dds [<!ENTITY a 'b'>]><dds>", "XML line"},
		{"enclaves/governance.xml", "ENCRYPT", "ENCRIPT", "is no value"},
		{"enclaves/governance.xml", "<min>0", "<min>1", "covers domain 0"},
		{"enclaves/governance.xml", "false", "TRUE", "allow_unauthenticated_participants"},
	};

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(edits); i++) {
		rig_replace(edits[i][0], edits[i][1], edits[i][2]);
		KEYS("sign", ".", "a");
		assert_refused(edits[i][3]);
		rig_replace(edits[i][0], edits[i][2], edits[i][1]);
	}
}

static const char permissions[] =
	"<dds><permissions><grant><subject_name> CN = x, O=a\\, b </subject_name>"
	"<validity><not_before>1970-01-01T01:00:00</not_before>"
	"<not_after>1970-01-01T04:00:00+02:00</not_after></validity>"
	"<deny_rule><domains><id>3</id></domains>"
	"<publish><topics><topic>rt/cmd</topic></topics></publish>"
	"<subscribe><topics><topic>*</topic></topics>"
	"<partitions><partition>A9</partition></partitions></subscribe></deny_rule>"
	"<allow_rule><domains><id_range><min>2</min><max>4</max></id_range></domains>"
	"<publish><topics><topic>rt/*</topic></topics></publish>"
	"<subscribe><topics><topic>rt/*</topic></topics>"
	"<partitions><partition>A*</partition><partition>B?</partition></partitions></subscribe>"
	"</allow_rule><default>DENY</default></grant></permissions></dds>";

static void the_first_rule_that_applies_decides(void **)
{
	static const struct {
		bool is_allowed, is_writer;
		uint32_t domain;
		const char *topic, *partitions[2];
	} rows[] = {
		{true, true, 2, "rt/cmd"},
		{false, true, 3, "rt/cmd"},
		{true, true, 4, "rt/a/b"},
		{false, true, 1, "rt/a"},
		{false, true, 5, "rt/a"},
		{false, true, 2, "other"},
		{false, true, 2, "rt/a", {"A"}},
		{true, false, 3, "rt/cmd", {"A1", "B1"}},
		{false, false, 3, "rt/a"},
		{false, false, 3, "rt/a", {"A1", "C"}},
		{false, false, 3, "rt/a", {"A1", "A9"}},
		{false, false, 3, "rt/a", {"A*"}},
		{true, false, 2, "rt/a", {"A*"}},
		{false, false, 2, "rt/a", {"B*"}},
	};
	struct element *tree = document_parse(span_of(permissions), why);
	const struct element *grant;
	time_t end;

	setenv("TZ", "XYZ-9", true);
	tzset();
	assert_null(grant_find(tree, "CN=x,O=a\\, b", 3599, &end, why));
	assert_null(grant_find(tree, "CN=x,O=a\\, b", 7200, &end, why));
	assert_null(grant_find(tree, "CN=x", 3600, &end, why));
	assert_null(grant_find(tree, "CN=xy,O=a\\, b", 3600, &end, why));
	assert_non_null(grant = grant_find(tree, "O=a\\, b,CN=x", 3600, &end, why));
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(rows); i++) {
		const struct apus_sec_endpoint e = {{{0}},
						    rows[i].is_writer,
						    rows[i].topic,
						    rows[i].partitions,
						    !!rows[i].partitions[0] +
							    !!rows[i].partitions[1]};

		if (grant_allows(grant, rows[i].domain, &e, why) != rows[i].is_allowed)
			fail_msg("row %zu", i);
	}
	xml_free(tree);
}

static void the_first_topic_rule_decides_and_one_is_needed(void **)
{
	struct topic_rule rule;
	struct enclave *e;

	rig_replace("enclaves/governance.xml", "<topic_expression>*", "<topic_expression>a*");
	rig_replace("enclaves/governance.xml", "</topic_rule>",
		    "</topic_rule><topic_rule><topic_expression>[ab]*</topic_expression>"
		    "<enable_discovery_protection>0</enable_discovery_protection>"
		    "<enable_liveliness_protection>0</enable_liveliness_protection>"
		    "<enable_read_access_control>0</enable_read_access_control>"
		    "<enable_write_access_control>0</enable_write_access_control>"
		    "<metadata_protection_kind>NONE</metadata_protection_kind>"
		    "<data_protection_kind>NONE</data_protection_kind></topic_rule>");
	KEYS("sign", ".");
	assert_non_null(e = enclave_load("enclaves/a", NULL, 0, why));
	assert_true(governance_topic(&e->governance, "a1", &rule, why) && rule.metadata);
	assert_true(governance_topic(&e->governance, "b1", &rule, why) && !rule.metadata);
	assert_false(governance_topic(&e->governance, "c1", &rule, why));
	enclave_free(e);
}

static void a_subject_has_many_spellings(void **)
{
	static const char subject[] =
		"emailAddress=a@b,CN=/arm,OU=x,OU=y,OU=z,O=M\xc3\xbcller\\, Inc.";
	static const char *const same[] = {
		"O = \"M\\C3\\BCller, Inc.\", OU = z, OU = y, OU = x, CN = /arm, emailAddress = a@b",
		"/O=M\\xC3\\xBCller, Inc./OU=z/OU=y/OU=x/CN=\\/arm/emailAddress=a@b",
		"cn=/arm; E=a@b; ou=x+ou=y+ou=z; organizationName=M\xc3\xbcller, Inc.",
		"1.2.840.113549.1.9.1=#1603614062,\n OID.2.5.4.3=/arm\n OU=x,OU=y,OU=z,O=M\\c3\\bcller\\2c Inc."};
	static const char *const different[][2] = {{"CN=a", "CN=A"},
						   {"CN=a,O=b", "CN=b,O=a"},
						   {"CN=a,O=b", "CN=a\\,O=b"},
						   {"CN=a,O=b", "CN=\"a,O=b\""},
						   {"/CN=a/O=b", "CN=a/O=b"},
						   {"CN=a", "CN=a\\00b"},
						   {"CN=a", "CN=a\\ "},
						   {"CN=a,CN=a", "CN=a,O=a"},
						   {"", ""},
						   {"DC=a,DC=b,DC=c", "DC=b,DC=a,DC=c"},
						   {"CN=a", "CN=\\#0c0161"},
						   {"CN=a", "CN=a\\"}};

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(same); i++)
		if (!subject_equal(same[i], subject))
			fail_msg("%s", same[i]);
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(different); i++)
		if (subject_equal(different[i][0], different[i][1]))
			fail_msg("%s", different[i][1]);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, rig_open, rig_close)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_subject_has_many_spellings),
		TEST(missing_and_damaged_files_are_named),
		TEST(only_the_ca_may_sign_documents),
		TEST(expired_and_revoked_certificates_are_refused),
		TEST(a_certificate_of_another_ca_is_refused),
		TEST(doubtful_documents_are_refused),
		TEST(the_first_topic_rule_decides_and_one_is_needed),
		cmocka_unit_test(the_first_rule_that_applies_decides),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
