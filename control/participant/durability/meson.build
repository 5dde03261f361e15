# SPDX-License-Identifier: Apache-2.0
control_sources += files(
  'answer.c',
  'historical.c',
  'received.c',
  'position.c',
  'request.c',
  'writer.c',
)
