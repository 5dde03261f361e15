/* SPDX-License-Identifier: Apache-2.0 */
#include <apus/apus.h>
#include <stdio.h>

int main(void)
{
	struct apus_participant *participant;
	struct apus_endpoint_options options = {.topic = "Square", .type = &apus_shape_type,
						.filter_expression = "color = 'RED'"};
	struct apus_reader *reader;
	struct apus_sample sample;
	struct apus_shape shape;

	if (apus_participant_create(NULL, &participant, NULL, 0) != 0 ||
	    apus_reader_create(participant, &options, &reader) != 0)
		return 1;
	while (apus_reader_wait(reader, 10000000000) == 0) {
		while (apus_take(reader, &sample, 1, NULL) == 1) {
			if (sample.info.valid_data &&
			    apus_type_decode(&apus_shape_type, sample.payload, sample.payload_bytes,
					     false, &shape, NULL, 0) >= 0)
				printf("%s %d %d\n", shape.color, shape.x, shape.y);
			apus_return(reader, &sample, 1);
		}
	}
	apus_participant_destroy(participant);
	return 0;
}
