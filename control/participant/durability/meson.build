# SPDX-License-Identifier: Apache-2.0
control_sources += files(
  'answer.c',
  'historical.c',
  'holdings.c',
  'position.c',
  'request.c',
  'writer.c',
)
