# SPDX-License-Identifier: Apache-2.0
control_sources += files(
  'admit.c',
  'candidates.c',
  'graph.c',
  'inconsistent.c',
  'keep.c',
  'match.c',
  'observer.c',
  'report.c',
  'room.c',
  'visit.c',
)
