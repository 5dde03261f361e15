/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a settings file means the same however it was saved or spelt, the environment applies in
 * the documented order, and each value knows its origin.
 * Method: the public API, with temporary files and variables of this process.
 */
#include <apus/apus.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

static char path[] = "/tmp/apus-test-load-XXXXXX";
static char error[512], warning[512];
static struct apus_config *config;

static void remember(void *, enum apus_log_level, const char *message)
{
	snprintf(warning, sizeof(warning), "%s", message);
}

static int renew(void **)
{
	apus_config_destroy(config);
	config = apus_config_create();
	warning[0] = 0;
	return !config || clearenv();
}

static void save(const char *content, size_t bytes)
{
	FILE *file = fopen(path, "we");

	assert_non_null(file);
	assert_int_equal(fwrite(content, 1, bytes, file), bytes);
	assert_int_equal(fclose(file), 0);
}

static int load(const char *content)
{
	save(content, strlen(content));
	return apus_config_load(config, path, error, sizeof(error));
}

static void assert_value(const char *name, const char *expected)
{
	char value[256];

	assert_int_equal(apus_config_get(config, name, value, sizeof(value)), 0);
	assert_string_equal(value, expected);
}

static void assert_origin(const char *name, int kind, const char *ending)
{
	char place[256];

	assert_int_equal(apus_config_origin(config, name, place, sizeof(place)), kind);
	assert_true(strlen(place) >= strlen(ending));
	assert_string_equal(place + strlen(place) - strlen(ending), ending);
}

static void line_ends_and_marks_do_not_matter(void **state)
{
	static const char *const files[] = {
		"# note\ndomain = 7\nlease = 9s\n",
		"# note\r\ndomain = 7\r\nlease = 9s\r\n",
		"# note\rdomain = 7\rlease = 9s",
		"\xef\xbb\xbf; note\nDomain\t=\t\"7\" # seven\n\xef\xbb\xbf LEASE='9 S'",
		"[Application]\ndomain\u00a0=\u00a07\nlease=9000MS\n[WORKER]\ndomain=8\n",
	};

	for (size_t i = 0; i < COUNT(files); i++) {
		renew(state);
		assert_int_equal(load(files[i]), 0);
		assert_value("domain", "7");
		assert_value("lease", "9s");
		assert_origin("lease", APUS_ORIGIN_FILE, ":3");
	}
}

static void utf16_is_read(void **state)
{
	static const unsigned short text[] = u"\ufeffparticipant.name = Z\u00fcrich \U0001f426\r\n";

	for (size_t high = 0; high < 2; high++) {
		char bytes[sizeof(text)];

		for (size_t i = 0; i < COUNT(text); i++) {
			bytes[2 * i + high] = (char)(text[i] >> 8);
			bytes[2 * i + 1 - high] = (char)text[i];
		}
		renew(state);
		save(bytes, sizeof(bytes) - 2);
		assert_int_equal(apus_config_load(config, path, NULL, 0), 0);
		assert_value("participant.name", "Z\u00fcrich \U0001f426");
	}
}

static void values_have_several_spellings(void **)
{
	static const char *const cases[][3] = {
		{"filtering", "False", "off"},        {"filtering", "YES", "on"},
		{"multicast", "true", "on"},          {"multicast", "Discovery", "discovery"},
		{"dpdk.hugepages", "off", "no"},      {"uring.sqpoll", "false", "no"},
		{"uring.sqpoll", "0", "0"},           {"participant.index", "AUTO", "auto"},
		{"interfaces", "Auto", "auto"},       {"interfaces", "Eth0", "Eth0"},
		{"participant.name", "True", "True"}, {"lease", "Inf", "inf"},
		{"sample.bytes", "16M", "16777216"},  {"sample.bytes", "1.5 KiB", "1536"},
		{"sample.bytes", "64kb", "65536"},    {"memory.budget_mib", "4G", "4096"},
	};
	static const char *const refused[][2] = {
		{"sample.bytes", "1.000"},
		{"sample.bytes", "1,024"},
		{"sample.bytes", "0.1K"},
		{"sample.bytes", "1T"},
		{"sample.bytes", "1..5K"},
		{"sample.bytes", "M"},
		{"sample.bytes", "16 384"},
		{"history.samples", "1M"},
		{"worker.idle", "true"},
		{"memory.budget_mib", "1K"},
		{"sample.bytes", "99999999999999999999999T"},
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		assert_int_equal(apus_config_set(config, cases[i][0], cases[i][1], NULL, 0), 0);
		assert_value(cases[i][0], cases[i][2]);
	}
	for (size_t i = 0; i < COUNT(refused); i++) {
		assert_int_equal(apus_config_set(config, refused[i][0], refused[i][1], NULL, 0),
				 APUS_EINVAL);
		assert_non_null(strstr(apus_last_error(APUS_EINVAL), refused[i][1]));
	}
}

static void quotes_protect_text(void **)
{
	assert_int_equal(load("participant.name = \" desk #4 \"\"A\"\" \" # note\npeers = ''"), 0);
	assert_value("participant.name", " desk #4 \"A\" ");
	assert_int_equal(load("participant.name = Ann's desk"), 0);
	assert_value("participant.name", "Ann's desk");
	assert_int_equal(load("participant.name = \"open"), APUS_EINVAL);
	assert_int_equal(load("peers = \"a\", \"b\""), APUS_EINVAL);
	assert_non_null(strstr(error, ":1: peers: put one pair of quotes around the whole value"));
}

static void mistakes_are_pointed_out(void **state)
{
	assert_int_equal(load("sample_bytes = 100"), APUS_EINVAL);
	assert_non_null(strstr(error, "did you mean sample.bytes?"));
	assert_int_equal(load("domain = 1\n[application]\ndomain = 2"), 0);
	apus_log_flush();
	assert_string_equal(warning, "");
	renew(state);
	assert_int_equal(load("peers = a\npeers = b"), 0);
	apus_log_flush();
	assert_non_null(strstr(warning, ":2: peers replaces the value of line 1"));
	setenv("APUS_DOMIAN", "3", 1);
	setenv("APUS_HOME", "/opt", 1);
	assert_int_equal(apus_config_load_environment(config, NULL, 0), 0);
	apus_log_flush();
	assert_non_null(strstr(warning, "APUS_DOMIAN names no setting; did you mean APUS_DOMAIN?"));
}

static void variables_override_the_file(void **)
{
	static const char text[] = "domain = 1\nlease = 8s\n";

	save(text, strlen(text));
	setenv("APUS_CONFIG", path, 1);
	setenv("APUS_DOMAIN", "2", 1);
	setenv("APUS_LEASE", "", 1);
	setenv("APUS_WORKER_COUNT", "many", 1);
	assert_int_equal(apus_config_load_environment(config, error, sizeof(error)), APUS_EINVAL);
	assert_non_null(strstr(error, "APUS_WORKER_COUNT: worker.count: 'many'"));
	assert_origin("domain", APUS_ORIGIN_DEFAULT, "");
	unsetenv("APUS_WORKER_COUNT");
	assert_int_equal(apus_config_load_variables(config, NULL, 0), 0);
	assert_origin("lease", APUS_ORIGIN_DEFAULT, "");
	assert_int_equal(apus_config_load_environment(config, NULL, 0), 0);
	assert_value("domain", "2");
	assert_value("lease", "8s");
	assert_origin("domain", APUS_ORIGIN_ENVIRONMENT, "APUS_DOMAIN");
	assert_origin("lease", APUS_ORIGIN_FILE, ":2");
	assert_int_equal(apus_config_set(config, "lease", "8s", NULL, 0), 0);
	assert_origin("lease", APUS_ORIGIN_CALL, "");
}

static void each_setting_has_a_variable_of_its_own(void **state)
{
	const struct apus_setting *s;

	for (size_t i = 0; (s = apus_config_describe(i)); i++) {
		char variable[128];

		snprintf(variable, sizeof(variable), "APUS_%s", s->name);
		for (char *c = variable + 5; *c; c++)
			*c = (char)(*c == '.' ? '_' : *c >= 'a' ? *c - 'a' + 'A' : *c);
		renew(state);
		setenv(variable, "\1", 1);
		assert_int_equal(apus_config_load_variables(config, error, sizeof(error)),
				 APUS_EINVAL);
		assert_non_null(strstr(error, s->name));
	}
}

static void only_a_null_configuration_reads_the_environment(void **)
{
	struct apus_participant *p = NULL;
	char report[8192];

	setenv("APUS_CONFIG", "/nonexistent/apus.conf", 1);
	assert_int_equal(apus_participant_create(NULL, &p, NULL, 0), APUS_EINVAL);
	assert_non_null(
		strstr(apus_last_error(APUS_EINVAL), "APUS_CONFIG: /nonexistent/apus.conf"));
	assert_int_equal(apus_config_set(config, "interfaces", "lo", NULL, 0), 0);
	assert_int_equal(apus_config_set(config, "domain", "201", NULL, 0), 0);
	assert_int_equal(apus_participant_create(config, &p, NULL, 0), 0);
	apus_participant_destroy(p);
	unsetenv("APUS_CONFIG");
	setenv("APUS_INTERFACES", "lo", 1);
	setenv("APUS_DOMAIN", "201", 1);
	setenv("APUS_WORKER_COUNT", "2", 1);
	assert_int_equal(apus_participant_create(NULL, &p, report, sizeof(report)), 0);
	assert_int_equal(apus_participant_worker_count(p), 2);
	apus_participant_destroy(p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(line_ends_and_marks_do_not_matter, renew),
		cmocka_unit_test_setup(utf16_is_read, renew),
		cmocka_unit_test_setup(values_have_several_spellings, renew),
		cmocka_unit_test_setup(quotes_protect_text, renew),
		cmocka_unit_test_setup(mistakes_are_pointed_out, renew),
		cmocka_unit_test_setup(variables_override_the_file, renew),
		cmocka_unit_test_setup(each_setting_has_a_variable_of_its_own, renew),
		cmocka_unit_test_setup(only_a_null_configuration_reads_the_environment, renew),
	};
	int failed;

	close(mkstemp(path));
	apus_set_log_handler(remember, NULL, APUS_LOG_WARNING);
	failed = cmocka_run_group_tests(tests, NULL, NULL);
	apus_config_destroy(config);
	unlink(path);
	return failed;
}
