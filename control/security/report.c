/* SPDX-License-Identifier: Apache-2.0 */
/* Tells the operator what expires when, which files wait, and which peers are refused. */
#include "control/security/state.h"

#define MINUTE INT64_C(60)
#define HOUR   (60 * MINUTE)
#define DAY    (24 * HOUR)
/* A list often lasts only 30 days, so its warning starts later. */
#define WARNING_DAYS      30
#define LIST_WARNING_DAYS 7
/* This try leaves after 1.75 s, while `apus doctor` listens. The log waits for one more. */
#define UNANSWERED_TRIES 4

struct report {
	const struct enclave *e;
	apus_sec_finding_fn *visit;
	void *user;
	time_t ends[FILES]; /* the first of each file */
};

static void report_end(struct report *r, enum file file, const X509_NAME *name, time_t end)
{
	const long long left = end - time(NULL);
	const long long unit = left >= 2 * DAY ? DAY : left >= 2 * HOUR ? HOUR : 1;
	const bool is_near = left < (file == CRL ? LIST_WARNING_DAYS : WARNING_DAYS) * DAY;
	char text[APUS_SEC_WHY_BYTES], *subject = name_text(name);

	explain(text, "%s/%s %s on %s", r->e->folder, file_names[file],
		left > 0 ? "expires" : "expired", date_text(end).text);
	if (left > 0)
		explain(text, "%s, in %lld %s", text, left / unit,
			unit == DAY    ? "days"
			: unit == HOUR ? "hours"
				       : "s");
	explain(text, "%s (%s)%s", text, subject ? subject : "", is_near ? "; renew it" : "");
	r->visit(r->user, "enclave", text, is_near);
	if (!r->ends[file] || end < r->ends[file])
		r->ends[file] = end;
	free(subject);
}

static void report_certificates(struct report *r, enum file file, const STACK_OF(X509) * all)
{
	for (int i = 0; i < sk_X509_num(all); i++) {
		const X509 *c = sk_X509_value(all, i);

		report_end(r, file, X509_get_subject_name(c), time_of(X509_get0_notAfter(c)));
	}
}

static void report_problem(const struct report *r, const char *problem, const char *consequence)
{
	char text[APUS_SEC_WHY_BYTES];

	explain(text, "%s: %s; %s", r->e->folder, problem, consequence);
	if (*problem)
		r->visit(r->user, "enclave", text, true);
}

static void report_lists(struct report *r)
{
	const struct enclave *e = r->e;
	char text[APUS_SEC_WHY_BYTES];

	for (int i = 0; i < sk_X509_CRL_num(e->lists); i++) {
		const X509_CRL *list = sk_X509_CRL_value(e->lists, i);

		report_end(r, CRL, X509_CRL_get_issuer(list), list_end(list));
	}
	for (int i = 0; e->lists && i < sk_X509_num(e->cas[IDENTITY_CA]); i++) {
		const X509 *ca = sk_X509_value(e->cas[IDENTITY_CA], i);
		char *subject = name_text(X509_get_subject_name(ca));

		explain(text, "crl.pem has no list that %s has signed", subject ? subject : "a CA");
		if (!list_find(e->lists, ca))
			report_problem(r, text,
				       "add one, because that CA's revocations are unknown");
		free(subject);
	}
}

static void report_enclave(const struct apus_sec *s, struct report *r)
{
	const struct enclave *e = r->e;
	char text[APUS_SEC_WHY_BYTES];
	uint32_t outdated = 0;

	for (int i = 0; i < FILES; i++)
		report_problem(r, e->sources[i].problem, "the earlier version stays in use");
	report_problem(r, e->self_problem, "the last valid version stays in use");
	if (!identity_may_join(e, e->self, text))
		report_problem(r, text, "it has no peers until new permissions allow that");
	if (e->is_key_exposed)
		report_problem(r, "every user may read key.pem", "run chmod 600 on it");
	report_certificates(r, CERT, e->self->chain);
	report_end(r, PERMISSIONS, X509_get_subject_name(e->self->certificate),
		   e->self->ends[PERMISSIONS]);
	report_certificates(r, IDENTITY_CA, e->cas[IDENTITY_CA]);
	report_certificates(r, PERMISSIONS_CA, e->cas[PERMISSIONS_CA]);
	report_lists(r);
	for (uint32_t i = 0; i < s->peers.count; i++) {
		const struct peer *peer = s->peers.rows[i].item;

		outdated += peer->renewal.is_owed && !peer->has_extensions;
	}
	explain(text, "peers of another vendor (%u) know only the earlier credentials", outdated);
	if (outdated)
		report_problem(r, text, "restart this program before those expire");
}

void report_findings(struct apus_sec *s, apus_sec_finding_fn *visit, void *user)
{
	report_enclave(s, &(struct report){s->enclave, visit, user});
	for (uint32_t i = 0; i < s->peers.count; i++) {
		const struct peer *peer = s->peers.rows[i].item;
		char text[APUS_SEC_WHY_BYTES];

		explain(text, "a peer has not completed the handshake; %s",
			stateless_silence_cause(peer));
		if (peer->problem[0])
			visit(user, "peer", peer->problem, true);
		else if (!peer->identity &&
			 (peer->rank == RANK_FOREIGN || peer->mailbox.tries >= UNANSWERED_TRIES) &&
			 peer != s->self)
			visit(user, "peer", text, true);
	}
	if (s->former_problem[0])
		visit(user, "former peer", s->former_problem, false);
}

static void log_finding(void *user, const char *, const char *text, bool is_problem)
{
	const struct apus_sec *s = user;

	(is_problem ? s->host.warn : s->host.inform)(text);
}

static time_t sooner(time_t a, time_t b)
{
	return a < b ? a : b;
}

/* Reminders come daily, and more often as an end nears. */
static void remind(struct apus_sec *s, time_t now)
{
	struct report r = {s->enclave, log_finding, s};

	report_enclave(s, &r);
	memcpy(s->ends, r.ends, sizeof(s->ends));
	s->next_reminder = now + DAY;
	for (int i = 0; i < FILES; i++) {
		const time_t left = r.ends[i] - now;

		if (left > 0)
			s->next_reminder = sooner(s->next_reminder,
						  now + (left > 10 * MINUTE ? left / 2 : left));
	}
}

static void set_left(struct apus_counter *gauge, time_t left)
{
	apus_counter_add(gauge, (uint64_t)(left > 0 ? left : 0) - apus_counter_get(gauge));
}

void report_sweep(struct apus_sec *s, bool has_news)
{
	const time_t now = time(NULL);

	if (has_news || now >= s->next_reminder || now < s->next_reminder - DAY)
		remind(s, now);
	set_left(&s->left.certificate, s->ends[CERT] - now);
	set_left(&s->left.grant, s->ends[PERMISSIONS] - now);
	set_left(&s->left.ca, sooner(s->ends[IDENTITY_CA], s->ends[PERMISSIONS_CA]) - now);
	set_left(&s->left.crl, (s->ends[CRL] ? s->ends[CRL] : END_OF_TIME) - now);
}
