# SPDX-License-Identifier: Apache-2.0
control_sources += files(
  'departure.c',
  'participant.c',
  'predecessors.c',
  'reclaim.c',
)
