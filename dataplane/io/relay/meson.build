# SPDX-License-Identifier: Apache-2.0
dataplane_sources += files(
  'client.c',
  'host.c',
  'ledger.c',
  'queue.c',
  'realtime.c',
  'serve.c',
  'state.c',
)
