# SPDX-License-Identifier: Apache-2.0
# Endpoints joined by a wire in memory, with a clock that the test sets.
rig_dep = declare_dependency(dependencies: [apus_internal_dep, cmocka],
  link_with: static_library('rig', 'support/wire_pair.c', 'support/fan.c',
    dependencies: apus_internal_dep.partial_dependency(compile_args: true, includes: true)))

subdir('io')
subdir('filter')
subdir('memory')
subdir('core')
subdir('flow')
subdir('whc')
subdir('rhc')
subdir('reader')
subdir('writer')
subdir('worker')
subdir('api')
