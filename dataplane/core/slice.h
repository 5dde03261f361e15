/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Work that grows with a history runs in slices, so that no call holds the worker lock for long. A
 * slice counts its steps and reads no clock. What is left continues from a timer.
 */
#ifndef APUS_DATAPLANE_CORE_SLICE_H
#define APUS_DATAPLANE_CORE_SLICE_H

/** Samples or instances in a slice. At two cache misses each they take about 100 µs. */
#define APUS_DP_SLICE 512
/** From the start of a slice to the earliest start of the next. */
#define APUS_DP_SLICE_PERIOD_NS 50000

#endif
