/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An application with generated types (fleet.idl). It sends one sample of each
 * type between two participants, in both representations, and checks what arrives. It may use only
 * what the baseline has. test_programs.py builds and runs it.
 */
#include "fleet.h"

#include <apus/apus.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PATIENCE_NS      INT64_C(30000000000)
#define CHECK(condition) check(condition, #condition, __LINE__)

static struct apus_participant *sender, *receiver;

static void check(bool holds, const char *text, int line)
{
	if (holds)
		return;
	fprintf(stderr, "fleet_program.c:%d: false: %s\n", line, text);
	exit(1);
}

/* What `received` points to lives as long as the participants. */
static void transfer(const struct apus_type *type, int16_t representation, const char *filter,
		     const void *sent, void *received)
{
	struct apus_qos qos;
	char topic[64];
	const struct apus_writer_options out = {
		.size = sizeof(out), .topic = topic, .type = type, .qos = &qos};
	const struct apus_reader_options in = {.size = sizeof(in),
					       .topic = topic,
					       .type = type,
					       .qos = &qos,
					       .filter_expression = filter,
					       .value_bytes = 1024};
	struct apus_sample_info info;
	struct apus_writer *writer;
	struct apus_reader *reader;

	snprintf(topic, sizeof(topic), "%s/%d", strrchr(type->name, ':') + 1, representation);
	apus_qos_writer_default(&qos);
	qos.durability = APUS_TRANSIENT_LOCAL;
	qos.representations[0] = representation;
	qos.representation_count = 1;
	CHECK(apus_type_check(type) == 0);
	CHECK(apus_writer_new(sender, &out, &writer) == 0);
	CHECK(apus_reader_new(receiver, &in, &reader) == 0);
	CHECK(apus_write(writer, sent) == 0);
	CHECK(apus_reader_wait(reader, PATIENCE_NS) == 0);
	CHECK(apus_take_next(reader, received, &info, NULL) == 1);
	CHECK(info.valid_data);
}

static void transfer_tick(int16_t representation)
{
	struct fleet_Tick sent = {.id = UINT64_MAX, .price = 99.5, .size = -3, .venue = 7}, got;

	transfer(&fleet_Tick_type, representation, "price > 99", &sent, &got);
	CHECK(got.id == UINT64_MAX && got.price == 99.5 && got.size == -3 && got.venue == 7);
}

static void transfer_robot(int16_t representation)
{
	struct fleet_Leg legs[] = {{"left", 1.5}, {"right", -2}}, tail = {"tail", 0.25};
	double path[] = {0.5, -1};
	int32_t battery = 80;
	struct fleet_Robot got,
		sent = {
			.name = "r2",
			.mode = fleet_RUN,
			.flags = fleet_Flags_LOUD,
			.legs = {.length = 2, .data = legs},
			.goal = {._d = fleet_RUN, ._u.path = {.length = 2, .data = path}},
			.battery = &battery,
			.tail = &tail,
			.pose = {{1, 2}, {3, 4}},
		};

	transfer(&fleet_Robot_type, representation, "legs[1].name = 'right'", &sent, &got);
	CHECK(strcmp(got.name, "r2") == 0 && got.mode == fleet_RUN);
	CHECK(got.flags == fleet_Flags_LOUD && got.pose[1][0] == 3);
	CHECK(got.legs.length == 2 && ((struct fleet_Leg *)got.legs.data)[1].angle == -2);
	CHECK(got.goal._d == fleet_RUN && got.goal._u.path.length == 2);
	CHECK(((double *)got.goal._u.path.data)[1] == -1);
	CHECK(got.battery && *got.battery == 80 && strcmp(got.tail->name, "tail") == 0);
}

static void transfer_note(int16_t representation)
{
	struct fleet_Note sent = {.channel = 4, .text = "hello", .is_urgent = true}, got;

	transfer(&fleet_Note_type, representation, NULL, &sent, &got);
	CHECK(got.channel == 4 && strcmp(got.text, "hello") == 0 && got.is_urgent);
}

int main(void)
{
	CHECK(apus_participant_create(NULL, &sender, NULL, 0) == 0);
	CHECK(apus_participant_create(NULL, &receiver, NULL, 0) == 0);
	for (int16_t representation = APUS_XCDR1; representation <= APUS_XCDR2;
	     representation += 2) {
		transfer_tick(representation);
		transfer_robot(representation);
		transfer_note(representation);
	}
	CHECK(apus_participant_destroy(receiver) == 0 && apus_participant_destroy(sender) == 0);
	return 0;
}
