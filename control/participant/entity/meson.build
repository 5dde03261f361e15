# SPDX-License-Identifier: Apache-2.0
control_sources += files(
  'entities.c',
  'filter.c',
  'groups.c',
  'qos.c',
)
