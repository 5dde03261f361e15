# SPDX-License-Identifier: Apache-2.0
# A folder uses only the folders above it in this list. snapshot/ has headers only.
dataplane_sources = []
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
# The path of a sample is long, and its loops mostly run once. Register allocation for each loop, and
# joining neighbouring fields into vectors, cost that path about 3 % more instructions.
dataplane_tuning = cc.get_id() == 'gcc' ? ['-fira-region=one', '-fno-tree-slp-vectorize'] : []
dataplane_lib = static_library('apus_dataplane', dataplane_sources,
  include_directories: root, dependencies: [liburing, xxhash, threads], pic: true,
  c_args: dataplane_tuning + (liburing.found() ? ['-DAPUS_HAVE_URING'] : []))
