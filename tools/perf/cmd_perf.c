/* SPDX-License-Identifier: Apache-2.0 */
/* `apus perf`: its options and its endpoints; see perf.h. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "tools/apus/commands.h"
#include "toolkit/common/endpoint.h"
#include "toolkit/common/losses.h"
#include "toolkit/common/private_file.h"
#include "toolkit/common/terminal.h"
#include "tools/perf/perf.h"
#include "toolkit/common/words.h"

#define OPTION(name, argument, help, kind, field, min, max) \
	OPTION_ROW(name, argument, help, kind, 0, offsetof(struct perf_values, field), min, max)

static const struct option options[] = {
	OPTION("size", "SIZE", "ping, pub: bytes of a sample, 20 or more (default: 64)",
	       OPTION_TEXT, size, 0, 0),
	OPTION("keys", "N", "ping, pub: instances, written in turn (default: 1)", OPTION_NUMBER,
	       keys, 1, 1 << 24),
	OPTION("rate", "HZ", "ping, pub: samples a second (default: as many as possible)",
	       OPTION_RATE, period_ns, 0, 0),
	OPTION("filter", "EXPR", "pong, sub: take only the samples that satisfy it", OPTION_TEXT,
	       filter, 0, 0),
	OPTION("param", "V", "value of %0, then of %1 … in the filter", OPTION_LIST, parameters, 0,
	       0),
	OPTION("qos", "K=V,...", "QoS words (default: reliable and keep_all)", OPTION_TEXT, qos, 0,
	       0),
	OPTION("poll", NULL, "poll from this thread instead of sleeping; uses a whole core",
	       OPTION_FLAG, poll, 0, 0),
	OPTION("split", NULL, "pub and sub, both: split the latency into sender, wire and receiver",
	       OPTION_FLAG, split, 0, 0),
	OPTION("count", "N", "end after N samples", OPTION_NUMBER, count, 1, INT64_MAX),
	OPTION("duration", "S", "end after S seconds (default for ping and pub: 10)",
	       OPTION_SECONDS, duration_ns, 0, 0),
	OPTION("warm-up", "S", "ping: first send for S seconds without measuring (default: 0.2)",
	       OPTION_SECONDS, warm_up_ns, 0, 0),
	OPTION("wait-matched", "N", "pub: first wait for N readers (default: 1)", OPTION_NUMBER,
	       readers, 0, 65536),
	OPTION("timeout", "S", "longest wait for the other side (default for ping and pub: 30)",
	       OPTION_SECONDS, timeout_ns, 0, 0),
	OPTION("topic", "NAME", "keeps several measurements apart (default: Perf)", OPTION_TEXT,
	       topic, 0, 0),
	OPTION("json", NULL, "print the results as one JSON object", OPTION_FLAG, json, 0, 0),
	OPTION("hgrm", "FILE", "ping, sub: write the latencies in HdrHistogram's text format",
	       OPTION_TEXT, hgrm, 0, 0),
	SESSION_OPTIONS(struct perf_values),
};

static const struct role {
	const char *name;
	const char *writes, *reads; /* endings of the topic names; NULL: no such endpoint */
	bool sends, measures;
	int (*run)(struct perf *perf);
} roles[] = {
	{"ping", "Ping", "Pong", true, true, perf_ping},
	{"pong", "Pong", "Ping", false, false, perf_pong},
	{"pub", "", NULL, true, false, perf_pub},
	{"sub", NULL, "", false, true, perf_sub},
};

static const struct apus_type octets = {.kind = APUS_KIND_SEQUENCE,
					.size_bytes = sizeof(struct apus_sequence),
					.align_bytes = alignof(struct apus_sequence),
					.element = &apus_type_octet};
static const struct apus_member members[] = {
	{"key", &apus_type_uint32, offsetof(struct perf_sample, key), 0, .key = true},
	{"percent", &apus_type_uint32, offsetof(struct perf_sample, percent), 1},
	{"late_ns", &apus_type_int64, offsetof(struct perf_sample, late_ns), 2},
	{"data", &octets, offsetof(struct perf_sample, data), 3},
};

/* The descriptor with its serialisation programs, as the IDL back-end would generate it. */
static const struct apus_type *sample_type(void)
{
	static struct apus_op ops[2][APUS_OPS_MAX];
	static struct apus_type type = {"apus::Perf",
					APUS_KIND_STRUCT,
					.size_bytes = sizeof(struct perf_sample),
					.align_bytes = alignof(struct perf_sample),
					.members = members,
					.member_count = sizeof(members) / sizeof(members[0])};

	if (!type.ops_xcdr1 && apus_type_program(&type, APUS_XCDR1, ops[0]) &&
	    apus_type_program(&type, APUS_XCDR2, ops[1])) {
		type.ops_xcdr1 = ops[0];
		type.ops_xcdr2 = ops[1];
	}
	return &type;
}

/* One list of words serves both endpoints of a ping or pong. A reader of theirs takes from it what
 * must agree between a writer and a reader. */
static int read_qos(const struct perf *p, const struct role *role, bool for_writer,
		    struct apus_qos *qos_out)
{
	static struct qos_words words;
	struct qos_error error;
	bool is_writer = role->writes != NULL;
	struct apus_config *settings;
	const int rc = session_settings(&p->values.session, &settings);

	if (rc != EXIT_DONE)
		return rc;
	qos_words_init(&words, is_writer);
	words.qos.reliability = APUS_RELIABLE;
	words.qos.history = APUS_KEEP_ALL;
	if (qos_words_parse_for(&words, apus_config_profiles(settings), NULL, p->values.qos,
				is_writer, &error) != 0) {
		complain("--qos, position %zu: %s", error.position, error.reason);
		point_at(p->values.qos, error.position, error.length);
		return EXIT_USAGE;
	}
	*qos_out = words.qos;
	if (is_writer && !for_writer) {
		qos_out->strength = qos_out->transport_priority = 0;
		qos_out->autodispose = true;
		qos_out->batch_bytes = 0;
		qos_out->batch_delay_ns = 0;
	}
	return EXIT_DONE;
}

static int create_endpoint(struct perf *p, const struct role *role, bool is_writer)
{
	struct apus_qos qos;
	char topic[512];
	const struct apus_writer_options wo = {sizeof(wo), topic, sample_type(), .qos = &qos};
	const struct apus_reader_options ro = {.size = sizeof(ro),
					       .topic = topic,
					       .type = sample_type(),
					       .qos = &qos,
					       .filter_expression = p->values.filter,
					       .filter_parameters = p->values.parameters.items,
					       .filter_parameter_count =
						       p->values.parameters.count};
	int rc = read_qos(p, role, is_writer, &qos);

	snprintf(topic, sizeof(topic), "%s%s", p->values.topic,
		 is_writer ? role->writes : role->reads);
	if (rc == EXIT_DONE)
		rc = endpoint_check_topic(topic);
	if (rc != EXIT_DONE)
		return rc;
	p->is_reliable =
		endpoint_overridden(&p->values.session, topic, is_writer, qos).reliability ==
		APUS_RELIABLE;
	rc = is_writer ? apus_writer_new(p->session.participant, &wo, &p->writer)
		       : apus_reader_new(p->session.participant, &ro, &p->reader);
	return rc == 0 ? EXIT_DONE : complain_failed("%s", apus_last_error(rc));
}

static int create_endpoints(struct perf *p, const struct role *role)
{
	int rc = role->writes ? create_endpoint(p, role, true) : EXIT_DONE;

	return rc == EXIT_DONE && role->reads ? create_endpoint(p, role, false) : rc;
}

static int check_words(const struct perf_values *v, const struct role *role)
{
	struct apus_filter_error error;

	if (!role->sends && (v->size || v->keys || v->period_ns))
		return complain(
			"--size, --keys and --rate are for ping and pub; %s takes what comes",
			role->name);
	if (v->filter && role->sends)
		return complain("--filter is for pong and sub");
	if (v->split && role->writes && role->reads)
		return complain("--split is for pub and sub, which measure one-way latency");
	if (v->hgrm && !role->measures)
		return complain("--hgrm is for ping and sub, which measure latency");
	if (v->filter && apus_filter_check(sample_type(), v->filter, v->parameters.items,
					   v->parameters.count, &error) == APUS_EFILTER)
		return endpoint_complain_filter(v->filter, &error);
	return v->filter ? EXIT_DONE : check_filter_syntax(NULL, &v->parameters);
}

/* The data is random, so that no link or recorder can compress it. */
static int make_sample(struct perf *p)
{
	uint64_t bytes = 64, state = 1;
	int rc = read_size("size", p->values.size,
			   PERF_HEADER_BYTES + (p->values.split ? SPLIT_BYTES : 0), 128 << 20,
			   &bytes);
	uint8_t *data = rc == EXIT_DONE ? malloc(bytes) : NULL;

	if (!data)
		return rc == EXIT_DONE ? complain_failed("no memory") : rc;
	for (uint64_t i = 0; i < bytes; i++) {
		state = state * UINT64_C(6364136223846793005) + 1;
		data[i] = (uint8_t)(state >> 56);
	}
	p->sample.data = (struct apus_sequence){(uint32_t)bytes - PERF_HEADER_BYTES, 0, data};
	return EXIT_DONE;
}

/* A pong serves one ping after the other, so the death of a ping is no loss of its writer. */
static int report_losses(struct perf *p, const struct role *role, int rc)
{
	struct reader_losses losses;

	if (!p->reader && rc == EXIT_DONE)
		rc = losses_check_stored(p->session.participant, p->writer);
	if (!p->reader)
		return losses_check_writer(p->writer) != EXIT_DONE ? EXIT_FAILED : rc;
	losses = losses_of_reader(p->reader, p->is_reliable);
	if (!role->sends)
		losses_report(&losses);
	else if (p->lost > 0 && rc != EXIT_FAILED)
		complain("%" PRIu64 " of %" PRIu64 " samples have no answer; for all answers, keep "
			 "the default QoS and give the pong no filter",
			 p->lost, p->sent);
	return rc;
}

static int measure(struct perf *p, const struct role *role, FILE *hgrm)
{
	int rc = session_open(&p->session, &p->values.session, "apus perf");

	if (rc != EXIT_DONE)
		return rc;
	rc = create_endpoints(p, role);
	if (rc == EXIT_DONE && p->values.split &&
	    !(p->split = split_create(p->session.participant, p->writer)))
		rc = complain_failed("no memory");
	if (rc == EXIT_DONE) {
		session_report(&p->session, &p->values.session);
		rc = role->run(p);
		perf_report(p, hgrm);
		fflush(stdout);
		rc = report_losses(p, role, rc);
	}
	session_close(&p->session);
	free(p->split);
	return rc;
}

static const struct role *find_role(const char *name)
{
	for (size_t i = 0; i < sizeof(roles) / sizeof(roles[0]); i++)
		if (strcmp(name, roles[i].name) == 0)
			return &roles[i];
	return NULL;
}

int perf_embed(struct perf *perf, const char *role)
{
	const struct role *found = find_role(role);
	int rc = found ? make_sample(perf) : EXIT_USAGE;

	perf->is_embedded = true;
	if (rc == EXIT_DONE)
		rc = create_endpoints(perf, found);
	if (rc == EXIT_DONE)
		rc = found->run(perf);
	apus_writer_destroy(perf->writer);
	apus_reader_destroy(perf->reader);
	free(perf->sample.data.data);
	return rc;
}

static int run(const struct command *command, int argc, char **argv)
{
	static struct perf p = {.values = {.topic = "Perf",
					   .qos = "",
					   .duration_ns = -1,
					   .warm_up_ns = NS_PER_SEC / 5,
					   .timeout_ns = -1,
					   .readers = 1}};
	const struct role *role = NULL;
	FILE *hgrm = NULL;
	int words, rc;

	session_options_default(&p.values.session);
	rc = options_parse(command, argc, argv, &p.values, &words);
	if (rc != EXIT_DONE)
		return rc < 0 ? EXIT_DONE : rc;
	if (words == 1)
		role = find_role(argv[0]);
	if (!role)
		return complain("one role is wanted: apus perf %s", command->words);
	p.role = role->name;
	if (p.values.timeout_ns < 0)
		p.values.timeout_ns = role->sends ? 30 * NS_PER_SEC : APUS_INFINITE_NS;
	p.values.session.drives = p.values.poll;
	p.values.session.takes_times = p.values.split;
	rc = check_words(&p.values, role);
	if (rc == EXIT_DONE)
		rc = make_sample(&p);
	/* The settings decide who may read the file. */
	if (rc == EXIT_DONE && p.values.hgrm)
		rc = session_settings(&p.values.session, &(struct apus_config *){NULL});
	if (rc == EXIT_DONE && p.values.hgrm &&
	    (!(hgrm = fopen(p.values.hgrm, "we")) || keep_private(fileno(hgrm)) != 0))
		rc = complain_failed("--hgrm %s: %s", p.values.hgrm, strerror(errno));
	if (rc == EXIT_DONE)
		rc = measure(&p, role, hgrm);
	if (hgrm && fclose(hgrm) != 0)
		rc = complain_failed("--hgrm %s: %s", p.values.hgrm, strerror(errno));
	free(p.sample.data.data);
	return rc;
}

const struct command cmd_perf = {
	"perf",
	"ping|pong|pub|sub [OPTIONS]",
	"Measure latency and throughput between processes or hosts.",
	"Start pong, then ping, for round trips. Start sub, then pub, for throughput and one-way latency,\n"
	"which needs synchronised clocks. --set chooses the transport. With --rate, latency counts from\n"
	"when a sample was due, which corrects for coordinated omission. Without it, ping sends its next\n"
	"sample when the answer arrives.\n\n"
	"A filter can use the members key and percent; \"percent < 10\" passes a tenth of the samples.\n\n" ENDPOINT_QOS_HELP,
	options,
	sizeof(options) / sizeof(options[0]),
	run,
};
