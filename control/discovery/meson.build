# SPDX-License-Identifier: Apache-2.0
control_sources += files(
  'discovery.c',
  'server.c',
)
