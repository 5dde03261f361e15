# SPDX-License-Identifier: Apache-2.0
subdir('core')
subdir('shm')
subdir('net')
subdir('builtin')
subdir('durability')
subdir('status')
subdir('entity')
subdir('service')
control_sources += files(
  'diagnose.c',
  'nic.c',
  'participant.c',
  'relay_host.c',
)
