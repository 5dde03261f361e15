# SPDX-License-Identifier: Apache-2.0
control_sources += files(
  'net.c',
  'port.c',
  'relay.c',
)
