# SPDX-License-Identifier: Apache-2.0
control_sources += files(
  'dscp.c',
  'groups.c',
  'locators.c',
  'partition.c',
  'path_size.c',
  'qos.c',
)
