/* SPDX-License-Identifier: Apache-2.0 */
/* Rights that begin and end, on a clock that the tests move, and the keys of those who have lost them. */
#include "tests/control/security/rig.h"
#include "tools/keys/authority.h"

#include <setjmp.h>

#include <cmocka.h>

#define ENCRYPT (PROTECTED | ENCRYPTED)

static const struct {
	const char *path, *key;
	bool is_ca;
} certificates[] = {{"enclaves/a/cert.pem", "enclaves/a/key.pem", false},
		    {"public/identity_ca.cert.pem", "private/ca.key.pem", true},
		    {"public/permissions_ca.cert.pem", "private/ca.key.pem", true}};

static time_t offset;

/* This replaces the C library's function for OpenSSL too. */
__attribute__((visibility("default"))) time_t time(time_t *time_out)
{
	const time_t now = 1800000000 + offset;

	if (time_out)
		*time_out = now;
	return now;
}

static int set_up(void **state)
{
	offset = 0;
	setenv("TZ", "XYZ-9", true);
	tzset();
	return rig_open(state);
}

static void reissue(size_t i, time_t seconds)
{
	certify(certificates[i].path, certificates[i].key, NULL, time(NULL) + seconds,
		certificates[i].is_ca);
	KEYS("sign", ".", "a", "b");
}

static void assert_sessions_end_after(time_t seconds)
{
	rig_connect(0, ENCRYPT, 0);
	offset += seconds - 1;
	rig_wait(1);
	assert_true(rig_arrives(rig_secret(WRITER)));
	offset++;
	rig_wait(1);
	assert_false(nodes[0].has_peer || nodes[1].has_peer);
	assert_false(rig_arrives(rig_secret(WRITER)));
	assert_false(rig_run());
}

static void a_session_ends_with_the_first_certificate(void **)
{
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(certificates); i++) {
		reissue(i, 1000);
		assert_sessions_end_after(1000);
		reissue(i, DAY_SECONDS);
	}
}

static void a_session_ends_with_the_grant(void **)
{
	for (int i = 0; i < 2; i++)
		certify(i ? "enclaves/b/cert.pem" : "enclaves/a/cert.pem",
			i ? "enclaves/b/key.pem" : "enclaves/a/key.pem", NULL,
			time(NULL) + 200 * DAY_SECONDS, false);
	assert_sessions_end_after(100 * DAY_SECONDS);
}

static void a_certificate_is_not_valid_before_its_start(void **)
{
	char why[APUS_SEC_WHY_BYTES];

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(certificates); i++) {
		offset = DAY_SECONDS + 1;
		reissue(i, DAY_SECONDS);
		offset = 0;
		assert_null(enclave_load("enclaves/a", NULL, 0, why));
		assert_non_null(strstr(why, "is not valid before"));
		reissue(i, DAY_SECONDS);
	}
}

static void a_revocation_ends_a_session(void **)
{
	rig_connect(0, ENCRYPT, 0);
	KEYS("revoke", ".", strrchr(nodes[0].s->enclave->folder, '/') + 1);
	rig_wait(1);
	assert_false(nodes[1].has_peer);
	assert_false(rig_arrives(rig_secret(WRITER)));
}

static void removing_the_revocation_list_readmits_no_peer(void **state)
{
	char path[PATH_MAX + 16];

	a_revocation_ends_a_session(state);
	snprintf(path, sizeof(path), "%s/crl.pem", nodes[1].s->enclave->folder);
	assert_int_equal(remove(path), 0);
	rig_wait(2);
	assert_non_null(nodes[1].s->enclave->lists);
	rig_run();
	assert_false(nodes[1].has_peer);
}

struct master_keys {
	struct material participant, submessages, payloads;
};

static struct master_keys master_keys(void)
{
	return (struct master_keys){nodes[0].s->participant->key->material,
				    rig_local(WRITER)->key->material,
				    rig_local(WRITER)->payload_key->material};
}

static int count_changed(struct master_keys old)
{
	const struct master_keys now = master_keys();

	return !!memcmp(old.participant.master, now.participant.master, SECRET_BYTES) +
	       !!memcmp(old.submessages.master, now.submessages.master, SECRET_BYTES) +
	       !!memcmp(old.payloads.master, now.payloads.master, SECRET_BYTES);
}

static struct datagram held;

static void hold_back(struct datagram *d)
{
	if (held.length || d->length < 400 || d->bytes[36] != SEC_PREFIX ||
	    memcmp(d->bytes + 8, &nodes[0].s->prefix, 12) != 0)
		return;
	held = *d;
	d->length = 0;
}

/* The revoked enclave is a third one, which may have been a reader and have left. */
static void a_revocation_replaces_the_keys(void **)
{
	struct master_keys old;
	struct datagram earlier;

	KEYS("create", ".", "c");
	rig_connect(ENCRYPT | ORIGIN, ENCRYPT | ORIGIN, ENCRYPT);
	old = master_keys();
	earlier = rig_secret(WRITER);
	KEYS("renew", ".", "a", "b");
	rig_wait(1);
	assert_int_equal(count_changed(old), 0);
	KEYS("revoke", ".", "c");
	rig_wait(1);
	assert_int_equal(count_changed(old), 3);
	assert_true(rig_run());
	assert_true(rig_arrives(rig_secret(WRITER)));
	assert_false(rig_arrives(earlier));
	assert_int_equal(nodes[0].evictions + nodes[1].evictions, 0);
}

static void late_keys_do_not_displace_newer_ones(void **)
{
	rig_connect(0, ENCRYPT, ENCRYPT);
	rig_meddle = hold_back;
	for (int i = 0; i < 2; i++) {
		exchange_limit_keys(nodes[0].s, time(NULL));
		exchange_renew_keys(nodes[0].s);
		exchange_poll(nodes[0].s, rig_peer(0));
	}
	assert_true(held.length > 0);
	assert_true(rig_run());
	assert_null(rig_receive(1, 0, &held));
	assert_true(rig_arrives(rig_secret(WRITER)));
}

static void the_expiry_of_a_peer_that_has_left_replaces_the_keys(void **)
{
	struct master_keys old;

	rig_connect(ENCRYPT, ENCRYPT, ENCRYPT);
	old = master_keys();
	peer_destroy(nodes[0].s, rig_peer(0));
	rig_wait(1);
	assert_int_equal(count_changed(old), 0);
	offset = 100 * DAY_SECONDS;
	rig_wait(1);
	assert_int_equal(count_changed(old), 3);
}

static void keys_that_another_vendor_holds_stay_with_a_warning(void **)
{
	struct master_keys old;

	KEYS("create", ".", "c");
	rig_connect(ENCRYPT, ENCRYPT, ENCRYPT);
	old = master_keys();
	rig_peer(0)->vendor = APUS_WIRE_VENDOR_FASTDDS;
	KEYS("revoke", ".", "c");
	rig_wait(1);
	assert_int_equal(count_changed(old), 0);
	assert_non_null(strstr(last_warning, "cannot be replaced"));
}

static void settle(void)
{
	for (int i = 0; i < 3; i++) {
		rig_wait(1);
		(void)rig_run();
	}
}

static char *name_of(int at)
{
	return strrchr(nodes[at].s->enclave->folder, '/') + 1;
}

static struct path file_of(int at, enum file file)
{
	return path_in(nodes[at].s->enclave->folder, file_names[file]);
}

static void no_other_file_delays_a_revocation(void **state)
{
	for (enum file file = 0; file < FILES; file++) {
		if (file == CRL)
			continue;
		rig_connect(0, ENCRYPT, 0);
		KEYS("revoke", ".", name_of(0));
		store_text(file_of(1, file).text, "nonsense");
		rig_wait(1);
		assert_false(nodes[1].has_peer);
		assert_non_null(strstr(last_warning, file_names[file]));
		assert_int_equal(rig_close(state) | rig_open(state), 0);
	}
}

static void a_stale_list_readmits_no_peer(void **state)
{
	char *stale;

	assert_true(revoke_enclave(NULL, false));
	stale = load_text(CRL_FILE);
	a_revocation_ends_a_session(state);
	store_text(CRL_FILE, stale);
	free(stale);
	settle();
	assert_null(rig_peer(1)->identity);
	assert_non_null(strstr(nodes[1].s->enclave->sources[CRL].problem, "outdated"));
}

static void a_list_from_the_future_revokes_at_once(void **)
{
	rig_connect(0, ENCRYPT, 0);
	offset = 9 * DAY_SECONDS;
	KEYS("revoke", ".", name_of(0));
	offset = 0;
	rig_wait(1);
	assert_false(nodes[1].has_peer);
}

static void lose_some(struct datagram *d)
{
	static unsigned int seed = 1;

	if (rand_r(&seed) % 5 == 0)
		d->length = 0;
}

static void a_renewal_waits_for_its_start_and_keeps_session_and_keys(void **)
{
	struct master_keys old;

	rig_connect(ENCRYPT, ENCRYPT, ENCRYPT);
	old = master_keys();
	offset = 50 * DAY_SECONDS;
	create_key("enclaves/a/key.pem", false);
	KEYS("renew", ".", "a", "b");
	offset = 0;
	settle();
	assert_non_null(strstr(last_warning, TOO_EARLY));
	assert_int_equal(apus_counter_get(&nodes[0].s->left.certificate), 100 * DAY_SECONDS);
	assert_int_equal(apus_counter_get(&nodes[0].s->left.grant), 150 * DAY_SECONDS);
	offset = 50 * DAY_SECONDS;
	rig_meddle = lose_some;
	for (int i = 0; i < 20; i++)
		settle();
	offset = 140 * DAY_SECONDS;
	settle();
	assert_non_null(strstr(last_warning, "in 10 days"));
	assert_int_equal(nodes[0].evictions + nodes[1].evictions + count_changed(old), 0);
	assert_true(rig_arrives(rig_secret(WRITER)));
}

static void an_offer_needs_its_key_its_subject_and_its_session(void **)
{
	for (int lie = 0; lie < 3; lie++) {
		struct enclave *e;

		rig_connect(0, ENCRYPT, 0);
		e = nodes[0].s->enclave;
		if (lie == 0) {
			nodes[0].s->enclave =
				enclave_load(nodes[1].s->enclave->folder, NULL, 0, last_warning);
			enclave_free(e);
		} else if (lie == 1) {
			EVP_PKEY_free(e->private_key);
			e->private_key = EVP_PKEY_dup(nodes[1].s->enclave->private_key);
		} else {
			rig_peer(0)->challenge[0] ^= 1;
		}
		rig_peer(0)->renewal.is_owed = true;
		settle();
		assert_non_null(strstr(rig_peer(1)->problem,
				       lie ? "not signed with the key" : "another subject"));
	}
}

static void an_offer_waits_for_its_ca(void **)
{
	char *cas = load_text("public/ca.cert.pem");

	KEYS("create", ".", "c");
	KEYS("revoke", ".", "c");
	rig_connect(0, ENCRYPT, 0);
	KEYS("add-ca", ".");
	store_text(file_of(1, IDENTITY_CA).text, cas);
	free(cas);
	KEYS("renew", ".", name_of(0));
	settle();
	assert_non_null(strstr(rig_peer(1)->problem, "not accepted yet"));
	assert_false(drop_ca());
	store_text(file_of(1, IDENTITY_CA).text, cas = load_text("public/ca.cert.pem"));
	free(cas);
	KEYS("renew", ".", name_of(1));
	settle();
	KEYS("drop-ca", ".");
	settle();
	assert_int_equal(sk_X509_num(nodes[1].s->enclave->cas[IDENTITY_CA]), 1);
	assert_int_equal(sk_X509_CRL_num(nodes[1].s->enclave->lists), 1);
	assert_int_equal(nodes[0].evictions + nodes[1].evictions, 0);
	assert_true(rig_arrives(rig_secret(WRITER)));
}

static void permissions_that_withdraw_the_domain_end_the_session(void **)
{
	for (int at = 0; at < 2; at++) {
		struct path xml;

		rig_connect(0, ENCRYPT, 0);
		xml = path_in(nodes[at].s->enclave->folder, "permissions.xml");
		rig_replace(xml.text, "<min>0", "<min>1");
		KEYS("sign", ".", name_of(at));
		settle();
		assert_false(nodes[at].has_peer);
		assert_non_null(strstr(rig_peer(!at)->problem, "may not join"));
		rig_replace(xml.text, "<min>1", "<min>0");
		KEYS("sign", ".", name_of(at));
		settle();
		assert_true(rig_run());
	}
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, rig_close)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(permissions_that_withdraw_the_domain_end_the_session),
		TEST(no_other_file_delays_a_revocation),
		TEST(a_stale_list_readmits_no_peer),
		TEST(a_list_from_the_future_revokes_at_once),
		TEST(a_renewal_waits_for_its_start_and_keeps_session_and_keys),
		TEST(an_offer_needs_its_key_its_subject_and_its_session),
		TEST(an_offer_waits_for_its_ca),
		TEST(a_session_ends_with_the_first_certificate),
		TEST(a_session_ends_with_the_grant),
		TEST(a_certificate_is_not_valid_before_its_start),
		TEST(a_revocation_ends_a_session),
		TEST(removing_the_revocation_list_readmits_no_peer),
		TEST(a_revocation_replaces_the_keys),
		TEST(late_keys_do_not_displace_newer_ones),
		TEST(the_expiry_of_a_peer_that_has_left_replaces_the_keys),
		TEST(keys_that_another_vendor_holds_stay_with_a_warning),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
