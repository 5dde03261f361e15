/* SPDX-License-Identifier: Apache-2.0 */
/* What an implementation provides to camera.c. It uses its default settings and QoS, and ends the program on failure. */
#ifndef BENCH_CAMERA_H
#define BENCH_CAMERA_H

#include <stdint.h>

void camera_join(void);
void *camera_open(const char *topic, bool is_writer);
void camera_write(void *writer, int64_t written_ns, uint8_t *data, uint32_t bytes);
/** Returns the time stamp of the next sample, or 0 if none comes within `timeout_ns`. */
int64_t camera_take(void *reader, int64_t timeout_ns);

#endif
