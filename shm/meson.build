# SPDX-License-Identifier: Apache-2.0
shm_lib = static_library('apus_shm', ['area.c', 'segment.c', 'sparse.c', 'reserve.c', 'log.c', 'tickets.c', 'group.c', 'kernel.c', 'link.c', 'packets.c', 'bell.c'],
  include_directories: root, dependencies: threads, pic: true)
