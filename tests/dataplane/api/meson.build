# SPDX-License-Identifier: Apache-2.0
# With a clock of its own: see there.
test('dataplane-api-blocking', executable('test_blocking', 'test_blocking.c',
  link_args: ['-Wl,--wrap=clock_gettime', '-Wl,--wrap=ppoll'], dependencies: rig_dep), suite: 'unit')
