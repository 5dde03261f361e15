/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The drop copy prints each confirmed message of the journal. It keeps no position: a restart begins behind the last
 * number that it has printed.
 *
 * Usage: drop_copy LAST_NUMBER
 */
#include "system.h"

int main(int argc, char **argv)
{
	const int64_t last = argc > 1 ? strtoll(argv[1], NULL, 10) : 0;
	struct apus_reader *journal = follow_journal(join(), last + 1);

	setlinebuf(stdout);
	for (;;) {
		struct apus_sample_info info;
		struct Message message;

		if (must(apus_take_next(journal, &message, &info, NULL)) == 0) {
			must(apus_reader_resume_state(
				journal)); /* fails if retention was quicker */
			apus_reader_wait(journal, APUS_SECOND_NS);
		} else if (info.valid_data && id_of(&message)) {
			printf("%" PRId64 " %" PRId64 " %s\n", info.seq, id_of(&message),
			       message.body._d == ACCEPTED ? "accepted" : "rejected");
		}
	}
}
