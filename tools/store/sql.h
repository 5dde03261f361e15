/* SPDX-License-Identifier: Apache-2.0 */
/* What the files behind database.h share. */
#ifndef APUS_TOOLS_STORE_SQL_H
#define APUS_TOOLS_STORE_SQL_H

#include <sqlite3.h>

#include "tools/store/database.h"

/** The prepared statement of a string literal, with numbers for its first parameters. */
#define STATEMENT(d, sql, ...)                                \
	sql_statement(d, sql, (const int64_t[]){__VA_ARGS__}, \
		      sizeof((const int64_t[]){__VA_ARGS__}) / sizeof(int64_t))

/** Returns NULL after a complaint, which SQLite's calls and those below accept. */
sqlite3_stmt *sql_statement(struct database *d, const char *sql, const int64_t *numbers,
			    size_t count);
/** Binds a GUID or key hash, which is borrowed. Returns the statement. */
sqlite3_stmt *sql_bind_id(sqlite3_stmt *s, int parameter, const void *id);
/** Reads one; zeros if the column has another size. */
void sql_read_id(sqlite3_stmt *s, int column, void *id_out);
/** Steps to the next row. At the end it resets the statement and returns false. */
bool sql_next(struct database *d, sqlite3_stmt *s);
/** Runs a statement. Returns the first column of its first row, or 0. */
int64_t sql_run(struct database *d, sqlite3_stmt *s);
/** The same for a text that is not kept prepared. */
int64_t sql_number(struct database *d, const char *sql);

bool shelves_load(struct database *d, struct catalog *catalog);
bool origins_init(struct database *d);
/** Completes the calls of database_edit_origin(). */
void origins_save(struct database *d);
bool samples_init(struct database *d);
/** Completes the calls of database_put(): inserts their rows, and applies their depths. */
void samples_trim(struct database *d);

#endif
