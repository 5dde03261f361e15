# SPDX-License-Identifier: Apache-2.0
# A folder uses only the folders above it in this list. snapshot/ has headers only.
dataplane_sources = []
subdir('io')
subdir('filter')
subdir('core')
subdir('whc')
subdir('rhc')
subdir('reader')
subdir('writer')
subdir('lazy')
subdir('worker')
subdir('api')
dataplane_lib = static_library('apus_dataplane', dataplane_sources,
  include_directories: root, dependencies: [liburing, xxhash, threads], pic: true,
  c_args: liburing.found() ? ['-DAPUS_HAVE_URING'] : [])
