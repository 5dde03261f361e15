/* SPDX-License-Identifier: Apache-2.0 */
/* The constructors of writers and readers, with all the structs that their options point to. */
#ifndef APUS_OPTIONS_H
#define APUS_OPTIONS_H

#include <apus/raw.h>
#include <apus/reader.h>
#include <apus/resume.h>
#include <apus/writer.h>

#endif
