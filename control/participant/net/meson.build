# SPDX-License-Identifier: Apache-2.0
control_sources += files(
  'bundle.c',
  'net.c',
  'peers.c',
  'port.c',
  'relay.c',
)
