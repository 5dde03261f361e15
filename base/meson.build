# SPDX-License-Identifier: Apache-2.0
base_lib = static_library('apus_base',
  ['biased_lock.c', 'error.c', 'fresh.c', 'host_clock.c', 'log.c', 'message.c', 'lock.c', 'lock_share.c', 'machine.c', 'process_lock.c', 'quick_clock.c', 'result.c', 'thread.c'],
  include_directories: root, dependencies: threads, pic: true)
