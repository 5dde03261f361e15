# SPDX-License-Identifier: Apache-2.0
dataplane_sources += files(
  'congestion.c',
  'congestion/estimator.c',
  'congestion/policer.c',
  'congestion/window.c',
  'flights.c',
  'merge.c',
  'mirror.c',
  'path.c',
)
