# SPDX-License-Identifier: Apache-2.0
control_sources += files(
  'config.c',
  'dpdk_interfaces.c',
  'filter.c',
  'idle.c',
  'limits.c',
  'load.c',
  'profiles.c',
  'qos_words.c',
  'ros_security.c',
  'spelling.c',
)
