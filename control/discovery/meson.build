# SPDX-License-Identifier: Apache-2.0
control_sources += files(
  'address.c',
  'discovery.c',
  'path.c',
  'peer.c',
  'send.c',
  'server.c',
  'sweep.c',
)
