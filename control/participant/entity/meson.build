# SPDX-License-Identifier: Apache-2.0
control_sources += files(
  'check.c',
  'create.c',
  'entities.c',
  'filter.c',
  'fit.c',
  'groups.c',
  'qos.c',
  'raw.c',
  'reader_limits.c',
  'replier.c',
  'requester.c',
  'resume.c',
  'service.c',
  'user_data.c',
  'watch.c',
  'writer_limits.c',
)
