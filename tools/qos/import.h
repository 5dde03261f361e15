/* SPDX-License-Identifier: Apache-2.0 */
/* Converts XML QoS profiles into those of a settings file. */
#ifndef APUS_TOOLS_QOS_IMPORT_H
#define APUS_TOOLS_QOS_IMPORT_H

/** Prints the profiles of the files on stdout, and the losses on stderr. Returns an exit code. */
int qos_import(char *const *paths, int count, bool is_strict);

#endif
