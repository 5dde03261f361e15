# SPDX-License-Identifier: Apache-2.0
control_sources += files(
  'backlog.c',
  'bundle.c',
  'host_groups.c',
  'introduction.c',
  'membership.c',
  'mtu.c',
  'nat.c',
  'net.c',
  'paths.c',
  'peers.c',
  'port.c',
  'probe.c',
  'race.c',
  'relay.c',
  'times.c',
)
