/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A generated function while it is printed.
 *
 * The position in the body is the variable `at` plus a constant. Values of fixed size only add to
 * the constant, and such a run has one check against `end`. Numbers that are adjacent both in memory
 * and on the wire become one copy. A branch, a loop or a variable length ends the run.
 *
 * Variables are numbered: vN points to a value, nN is a number, sN a position and mN a member header.
 */
#ifndef APUS_IDLC_CODEC_FUNCTION_H
#define APUS_IDLC_CODEC_FUNCTION_H

#include "tools/idlc/codec/codec.h"
#include "wire/cdr/cdr.h"

#define CODEC_PRINTF __attribute__((format(printf, 2, 3)))

enum codec_job { CODEC_ENCODE, CODEC_DECODE, CODEC_SKIP };

/** What is known of the position: it is `residue` modulo `modulus`, a power of two. */
struct codec_phase {
	size_t modulus, residue;
	bool is_padded; /* the encoder has written zeros up to the next multiple of 4 */
};
#define CODEC_ALIGNED(bytes) ((struct codec_phase){.modulus = (bytes)})

/** A value in memory: `offset` bytes behind the pointer v`variable`. */
struct codec_place {
	int variable;
	size_t offset;
};

/** A short C expression. */
struct codec_text {
	char text[64];
};

struct codec_function {
	struct codec_file *file;
	enum codec_job job;
	int version; /* of XCDR */
	struct codec_phase phase;
	size_t offset; /* of the position from `at` */
	int origin;    /* the sN that alignment refers to inside an XCDR1 member; 0: the body */
	int variables, depth;
	struct codec_line *lines;
	size_t line_count;
	size_t check_idx; /* the line that checks the open run; 0: none */
	struct {
		struct codec_place place;
		size_t offset, bytes;
	} copy; /* not printed yet, because it may grow */
};

/** Prints the code for one value. */
typedef void codec_value_fn(struct codec_function *f, const struct apus_type *type,
			    struct codec_place place);
/** Prints the code for one member of the struct or union at `object`. */
typedef void codec_member_fn(struct codec_function *f, const struct apus_member *m,
			     struct codec_place object);

/* ---- function.c: text and positions ---- */

void *codec_allocated(void *memory);
struct codec_function codec_begin(struct codec_file *file, enum codec_job job, int version);
/** Writes the function to its file under this signature, and frees it. */
CODEC_PRINTF void codec_end(struct codec_function *f, const char *format, ...);

CODEC_PRINTF void codec_line(struct codec_function *f, const char *format, ...);
/** Ends the run, and prints a line that may open or close a block, or use `at` as the position. */
CODEC_PRINTF void codec_flow(struct codec_function *f, const char *format, ...);
/** Prints a call that returns the new position or an error. */
CODEC_PRINTF void codec_advance(struct codec_function *f, const char *format, ...);

struct codec_text codec_address(struct codec_place place);
struct codec_text codec_position(const struct codec_function *f);
struct codec_place codec_inside(struct codec_place place, size_t offset);

/** Aligns for a number of this size, which must follow. An encoder writes zeros. */
void codec_align(struct codec_function *f, size_t bytes);
/** Adds bytes to the run. Returns their address. */
struct codec_text codec_reserve(struct codec_function *f, size_t bytes);
/** Aligns, and loads a number from the body. Returns the N of its variable. */
int codec_load(struct codec_function *f, size_t bytes);
/** Copies between memory and the body, in the direction of the job. */
void codec_copy(struct codec_function *f, struct codec_place place, size_t bytes);
/** Passes n`count` elements of `bytes` each. Returns the address of the first. */
struct codec_text codec_reserve_many(struct codec_function *f, int count, size_t bytes);
/** Keeps only what also holds for `other`, where two branches meet. */
void codec_join(struct codec_function *f, struct codec_phase other);

/** These stand around the value behind a member header, where XCDR1 restarts its alignment. The first
 *  returns the argument of the second. */
int codec_enter_member(struct codec_function *f);
void codec_leave_member(struct codec_function *f, int outer_origin);

/* ---- structure.c: what the jobs have in common ---- */

bool codec_has_dheader(const struct codec_function *f, const struct apus_type *type);
/** If any number of such elements can be copied as a block, returns its alignment; else 0. */
size_t codec_block_align(const struct codec_function *f, const struct apus_type *element);
/** The bits that a boolean or bitmask may use; 0 if every value of the scalar is valid. */
unsigned int codec_valid_bits(const struct apus_type *type);
/** How many members from `idx` on are unbounded strings that one call handles. */
uint32_t codec_string_run(const struct codec_function *f, const struct apus_type *type,
			  uint32_t idx);
/** Loops over n`count` elements. */
void codec_loop(struct codec_function *f, const struct apus_type *element, struct codec_place first,
		int count, codec_value_fn *print);
/** Loads the discriminator of the union at `place` from memory. Returns its variable. */
int codec_discriminator(struct codec_function *f, const struct apus_type *type,
			struct codec_place place);
/** Selects the case of a union by n`discriminator`. */
void codec_switch(struct codec_function *f, const struct apus_type *type, struct codec_place place,
		  int discriminator, codec_member_fn *print);
/** Prints a nested collection, struct or union in line if it is small, and otherwise a call. */
void codec_nested(struct codec_function *f, const struct apus_type *type, struct codec_place place,
		  codec_value_fn *print);

/* ---- encode.c, decode.c, key.c ---- */

void codec_print_encoder(struct codec_file *file, const struct apus_type *type, int version);
void codec_print_decoder(struct codec_file *file, const struct apus_type *type, int version);
/** True if the type has a key, and one that the library can use. */
bool codec_has_key(const struct apus_type *type);
void codec_print_key_of_payload(struct codec_file *file, const struct apus_type *type, int version);
void codec_print_key_of_sample(struct codec_file *file, const struct apus_type *type);

/** Checks the encapsulation header, and declares `body`, `at` and `end`. */
void codec_open_payload(struct codec_function *f, const struct apus_type *type);
/** Reads a DHEADER. Returns the N of the position where its object stops, which is not checked yet. */
int codec_read_dheader(struct codec_function *f);
/** Reads a member header that lies before the position `end`. Returns the N of its variable. */
int codec_read_header(struct codec_function *f, const char *end);
/** Reads the length of a string or sequence, and checks its bound. Returns the N of its variable. */
int codec_read_length(struct codec_function *f, const struct apus_type *type);

#endif
