# SPDX-License-Identifier: Apache-2.0
control_sources += files(
  'participant.c',
)
