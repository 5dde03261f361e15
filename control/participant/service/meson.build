# SPDX-License-Identifier: Apache-2.0
control_sources += files(
  'events.c',
  'failures.c',
  'pending.c',
  'replier.c',
  'requester.c',
  'service.c',
)
