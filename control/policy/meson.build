# SPDX-License-Identifier: Apache-2.0
control_sources += files(
  'locators.c',
  'partition.c',
  'qos.c',
)
